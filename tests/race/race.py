#!/usr/bin/python3
"""Times etcd-usher beside etcd operators, on the pods of one lab. `make race` runs this; README.md has the method."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tarfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/kube"))
from contenders import Usher  # noqa: E402
from lab import Lab, etcd_image, make_image, usher_image  # noqa: E402
from lab.image import people  # noqa: E402
from lab.lab import BUILD  # noqa: E402
from options import parse  # noqa: E402
from report import report  # noqa: E402
from rows import schedule  # noqa: E402
from turn import WRITER_IMAGE, Turn  # noqa: E402
from watch import Watch  # noqa: E402

NODES = 3


def script(path, *arguments):
    """Returns what a script of the project prints. It reports its own progress and errors."""
    done = subprocess.run([ROOT / path, *arguments], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"race: {path} failed with status {done.returncode}")
    return done.stdout.strip()


def revision_of(source):
    if not (source / ".git").exists():  # git would describe an enclosing repository
        return "an unknown revision"
    done = subprocess.run(["git", "-C", source, "describe", "--always", "--dirty", "--exclude=*"], capture_output=True, text=True, check=False)
    return done.stdout.strip() or "an unknown revision"


class Race:
    def __init__(self, options):
        """Builds everything first, because a compiler would disturb the measurements."""
        self.options, self.etcd_release = options, script("tests/tools/etcd-release", "3.6")
        self.writer = Path(script("tests/race/build-writer"))
        self.image_file = script("tests/kube/prepare")  # empty without a container engine
        # At this verbosity the kubelet logs its relists, and kube-proxy its syncs.
        self.lab, self.watch, self.usher_image = Lab(node_flags=["--v=2"]), None, None

    def setup_text(self):
        image = f"the image in {Path(self.image_file).name}" if self.image_file else "**the release programs, not the static image** (no container engine)"
        values = f"the chart values `{self.options.values}`" if self.options.values else "the chart's defaults"
        lines = [f"etcd-usher at {revision_of(ROOT)}, with {values} and {image}",
                 *(f"{operator.project} at {given.program_revision}, with the manifests of {revision_of(given.checkout)}"
                   for operator, given in self.options.operators.items()),
                 f"etcd {self.etcd_release}, Kubernetes {self.lab.kubernetes}, {NODES} nodes on {len(os.sched_getaffinity(0))} cores"]
        return "".join(f"- {line}\n" for line in lines)

    def load_images(self):
        lab, into = self.lab, self.lab.folder / "images"
        ours = self.image_file or usher_image(BUILD, into=into)
        with tarfile.open(ours) as archive:
            self.usher_image = json.load(archive.extractfile("manifest.json"))[0]["RepoTags"][0]
        etcd_names = " ".join(f"{repository}:v{self.etcd_release}" for repository in ("gcr.io/etcd-development/etcd", "quay.io/coreos/etcd"))
        lab.load_image(ours)
        lab.load_image(etcd_image(lab.etcd, lab.bin / "etcdctl", etcd_names, into=into))
        lab.load_image(make_image(WRITER_IMAGE, {**people(), "/writer": self.writer}, ["/writer"], into=into))

    def install_operators(self):
        lab = self.lab
        for operator, given in self.options.operators.items():
            image = f"{operator.name}-operator:race"
            lab.load_image(make_image(image, {**people(), "/manager": given.program}, ["/manager"], "65532:65532", into=lab.folder / "images"))
            operator.install(lab, given.checkout, image)
        lab.wait(lambda: all(each["status"].get("availableReplicas") for each in lab.get("deployments", "-A")["items"]), "the operators run", 120, 1)

    def save_node_logs(self):
        logs = self.options.results / "logs"
        for node in self.lab.nodes.values():
            for name in ("containerd", "kubelet", "proxy"):
                shutil.copy(node.log(name), logs / f"{node.name}-{name}.log")
            for path in node.folder.glob("log/pods/*-system_*/*/*.log"):  # the operators
                shutil.copy(path, logs / "_".join(path.parts[-3:]))

    def run(self):
        options = self.options
        (options.results / "logs").mkdir(parents=True)
        (options.results / "setup.md").write_text(self.setup_text())
        print(self.setup_text(), flush=True)
        with self.lab:
            self.lab.up(nodes=NODES)
            try:
                self.watch = Watch(self.lab, options.results / "api.jsonl")
                self.load_images()
                self.install_operators()
                os.sync()  # otherwise the write-back of the images delays the first contender's fsync
                for number in range(1, options.rounds + 1):
                    for contender in (Usher, *options.operators):
                        Turn(self, contender, number).run(schedule(options.rows, options.repeat))
            finally:
                self.save_node_logs()


def main():
    options = parse()
    if options.check:
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("race: terminated"))  # so that the lab is removed
    race = Race(options)
    try:
        race.run()
    finally:  # an interrupted race still reports the runs that it finished
        status = report(options.results)
    return status


if __name__ == "__main__":
    sys.exit(main())
