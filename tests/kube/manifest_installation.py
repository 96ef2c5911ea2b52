"""Installs a rendered manifest with an etcd StatefulSet, and adds or removes the agent with `kubectl usher inject`."""
import os
import re
import subprocess
from pathlib import Path

import guides
from bed.plugin import PLUGIN
from member_lists import members_of
from release import call, probe
from rendered_manifest import NAMESPACE, Manifest, ManifestRelease

FOLDERS = [Path(__file__).with_name("manifests"), *filter(None, [os.environ.get("USHER_MANIFESTS")])]
MANIFESTS = {path.stem: path for folder in FOLDERS for path in sorted(Path(folder).glob("*.yaml"))}


class Installation:
    def __init__(self, lab, namespace, folder, path):
        images = path.with_suffix(".tar")
        if images.exists():
            lab.load_image(images.resolve())
        self.manifest = Manifest(path.read_text(), namespace, keeps_image=images.exists())
        flags = path.with_suffix(".flags")
        self.flags = flags.read_text().replace(NAMESPACE, namespace).splitlines() if flags.exists() else []
        self.adoption = folder / "usher.yaml"
        self.env = {**os.environ, **guides.kubeconfig(folder / "kubeconfig", namespace, lab=lab)}
        self.release = ManifestRelease(lab, namespace, self.manifest)
        self.manifest.create_certificates(self.release, folder)

    def run(self, *words, text=""):
        done = subprocess.run([PLUGIN, *words], input=text, env=self.env, capture_output=True, text=True, timeout=400)
        print(done.stderr)
        return done

    def usher(self, *words, text="", code=0):
        done = self.run(*words, text=text)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout if code == 0 else done.stdout + done.stderr

    def inject(self, *flags, code=0):
        return self.usher("inject", "--image=etcd-usher:test", *self.flags, *flags, text=self.manifest.text(), code=code)

    def apply(self, text):
        self.release.kubectl("apply", "-f", "-", input=text)

    def install(self):
        """Returns the members."""
        self.apply(self.manifest.text())
        self.release.wait_ready(self.manifest.spec["replicas"])
        self.release.lab.wait(lambda: len(list(filter(None, members_of(self.release)))) == len(self.release.pods()), "a cluster without an agent")
        return members_of(self.release)

    def adopt(self, *flags, code=0):
        """Runs the check, which saves the adoption file. From then on, `inject` gets only that file."""
        said = self.inject("--check", f"--adoption={self.adoption}", *flags, code=code)
        if code == 0:
            self.flags = [f"--adoption={self.adoption}"]
        return said

    def register_peer_url(self):
        """Follows the check's advice for a single member with etcd's default peer URL."""
        advice = self.adopt(code=3)
        assert "etcdctl member update" in advice
        url = re.search(r"https?://\S+:\d+", advice[advice.index("found no member with the peer URL"):])[0]
        (member,) = self.release.members()
        call(self.release.addresses()[0], "/v3/cluster/member/update", {"ID": member["ID"], "peerURLs": [url]})

    def approve_replacement(self, pod):
        def is_waiting():
            address = self.release.pods().get(pod, {}).get("status", {}).get("podIP")
            return address and '"lost-unproven"' in probe(address, "/status")[1]
        self.release.lab.wait(is_waiting, f"{pod} asks for a permit", every=1)
        self.usher("approve", pod, "--yes")

    def remove_agent(self):
        """As in docs/drop-in.md."""
        self.apply(self.inject("--without-agent"))
        self.release.wait_rolled()
        self.release.kubectl("delete", "serviceaccount,role,rolebinding,configmap,networkpolicy", "-l", f"etcd-usher.io/set={self.manifest.name}")
