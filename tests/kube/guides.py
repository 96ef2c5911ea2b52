"""The guides as tests read them: blocks of shell lines under their headings, run word by word, and a book of which ones were run.

A block is known by where it stands, as "heading / words in bold at the start of the paragraph before it", such as
"3. Install the target as joiners / Back". ```sh is run, ```yaml that begins with `# NAME.yaml` is written to that file, and ```text is
what the block before it prints: each of its lines must be found again, with other numbers, and "..." stands for anything.
```sh that begins with `kubectl usher merge-values` is the edit of its place. It runs before the other commands there, or by itself.
"""
import json
import os
import pty
import re
import selectors
import shlex
import shutil
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path

import yaml
from lab import make_image, with_libraries
from lab.image import people
from release import ROOT, wait_until
from bed.plugin import PLUGIN  # release.py completes the path

READ_ME = ("README.md", "charts/etcd/README.md", "manifests/README.md")
ALL = (*READ_ME, "docs/across-clusters.md", "docs/applications.md", "docs/backup-restore.md", "docs/client-certificates.md",
       "docs/disaster-recovery.md", "docs/drop-in.md", "docs/from-bitnami.md",
       "charts/dropins/procedure.md",
       "docs/from-old-etcd.md", "docs/kubernetes.md", "docs/maintenance.md", "docs/migrate-between-clusters.md", "docs/migrate-manually.md",
       "docs/migration-details.md", "docs/monitoring.md",
       "docs/on-call.md", "docs/permits.md", "docs/production.md", "docs/restore.md", "docs/restore-test.md", "docs/rotate-certificates.md",
       "docs/plugin.md", "docs/scaling.md", "docs/security.md", "docs/storage.md", "docs/tls.md", "docs/troubleshooting.md", "docs/undo-a-delete.md",
       "docs/tutorial.md", "docs/upgrades.md")
BY_MACHINES = ("docs/from-kubeadm.md", "docs/migrate-machines.md", "docs/without-kubernetes.md")  # typed on machines, by tests/cluster/test_guide*.py
NOT_RUN = {  # blocks that no test runs as they stand, and why
    ("docs/without-kubernetes.md", "Install / Debian package"): "tests/packages/install-purge has its lines, in a system of their own",
    ("docs/tutorial.md", "1. Create a Kubernetes cluster / Build the agent's image"): "the lab takes the place of kind",
    ("docs/tutorial.md", "7. Clean up / Delete the Kubernetes cluster"): "the lab takes the place of kind",
    ("README.md", "Try it"): "make's own families, not a cluster's commands: .ci and `make check` run them",
}
TOOLS = ("kubectl", "helm", "etcdctl", "etcdutl")
EDIT = "kubectl usher merge-values "
LIMIT_S = 600  # for one block
QUESTION = re.compile(rb'\[y/N\] |Type "?yes"?[a-z ]*: ')  # the plugin's confirmation, and the agent's


@dataclass
class Block:
    where: str
    lines: list = field(default_factory=list)
    shown: list = field(default_factory=list)
    edit: str = ""

    def commands(self):
        """Whole commands: a line that ends with a backslash goes on in the next."""
        return [line for line in "\n".join(self.lines).replace("\\\n", " ").splitlines() if line.strip() and not line.lstrip().startswith("#")]


class Guide:
    def __init__(self, name):
        self.name, self.blocks, self.files, self.strays = name, [], {}, []
        self.text = (ROOT / name).read_text(encoding="utf-8")
        self.words = re.findall(r"`([A-Z][A-Z_-]+)`", "\n".join(re.findall(r"^\| (`[A-Z].*?) \|", self.text, re.M)))
        self._parse(self.text.splitlines())

    def _parse(self, lines):
        kind = heading = part = ""
        inside, was_blank, last = False, True, None
        for line in lines:
            if line.startswith("```"):
                inside, kind = not inside, line[3:].strip() if not inside else ""
                name = None
                if kind == "sh":
                    last = self._block(heading, part)
            elif inside and kind == "sh":
                name = name or line
                if name.startswith(EDIT):
                    last.edit += line + "\n"
                else:
                    last.lines.append(line)
            elif inside and kind == "text":
                last.shown.append(line)
            elif inside and kind == "yaml":
                name = name or line.removeprefix("# ")
                self.files[name] = self.files.get(name, "") + line + "\n"
            elif line.startswith("#"):
                heading, part = line.lstrip("# "), ""
            elif was_blank and (bold := re.match(r"\*\*(.+?)\*\*", line)):
                part = bold.group(1).rstrip(":.")
            if kind != "sh" and re.match(rf"(    |\$ )?({'|'.join(TOOLS)}) ", line):
                self.strays.append(line.strip())
            was_blank = not line.strip()

    def _block(self, heading, part):
        where = f"{heading} / {part}" if part else heading
        found = next((block for block in self.blocks if block.where == where), None)
        if found is None:
            self.blocks.append(found := Block(where))
        return found

    def block(self, where):
        found = [block for block in self.blocks if block.where == where]
        assert found, f"{self.name} has no block {where!r}, but {[block.where for block in self.blocks]}"
        return found[0]


def allow_shared_nodes(values):
    """The labs of the guides have one node. test_nodes.py installs the production values unchanged."""
    values.write_text(values.read_text(encoding="utf-8").replace("separateNodes: auto", "separateNodes: preferred"), encoding="utf-8")


def merged(values, changes):
    if not isinstance(values, dict) or not isinstance(changes, dict):
        return changes
    return values | {key: merged(values.get(key), change) for key, change in changes.items()}


def merge_into(path, changes):
    path.write_text(yaml.safe_dump(merged(yaml.safe_load(path.read_text()), changes)))


def run_answering(command, answer, timeout, **options):
    """Like subprocess.run with captured text, but standard input is a terminal, on which `answer` is typed at each confirmation.
    Nothing is typed ahead, because an earlier `kubectl exec -i` could consume it."""
    keyboard, terminal = pty.openpty()
    with open(keyboard, "wb", 0) as keys, open(terminal, "rb", 0) as stdin, selectors.DefaultSelector() as selector, \
            subprocess.Popen(command, stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, **options) as process:
        printed, answered, deadline = {process.stdout: b"", process.stderr: b""}, 0, time.monotonic() + timeout
        for stream in printed:
            selector.register(stream, selectors.EVENT_READ)
        while selector.get_map():
            if time.monotonic() >= deadline:
                process.kill()
                raise subprocess.TimeoutExpired(command, timeout, *printed.values())
            for ready, _ in selector.select(deadline - time.monotonic()):
                piece = os.read(ready.fd, 65536)
                printed[ready.fileobj] += piece
                if not piece:
                    selector.unregister(ready.fileobj)
            asked = sum(len(QUESTION.findall(text)) for text in printed.values())
            keys.write(f"{answer}\n".encode() * (asked - answered))
            answered = asked
        texts = [text.decode(errors="replace").replace("\r\n", "\n") for text in printed.values()]
        return subprocess.CompletedProcess(command, process.wait(timeout), *texts)


class Walk:
    """One person who follows a guide: a folder with a copy of the tree's charts, a kubeconfig, words for the guide's own words."""

    ran = {}  # (guide, block) -> how often, in this session
    bash = ("bash", "-euo", "pipefail")

    def __init__(self, guide, folder, env, words, limit=LIMIT_S):
        self.guide, self.folder, self.env, self.words, self.limit = Guide(guide), Path(folder), env, words, limit
        self.said = ""  # all that the last block printed
        for part in ("charts", "manifests"):
            shutil.copytree(ROOT / part, self.folder / part, dirs_exist_ok=True)
        allow_shared_nodes(self.folder / "charts/etcd/values-production.yaml")
        self.guide.words = self.guide.words or list(words)  # a README has no list of its words
        unknown = set(words) - set(self.guide.words)
        assert not unknown, f"{guide} has no table row for {unknown}"
        for name, text in self.guide.files.items():
            if name.endswith(".yaml"):
                (self.folder / name).write_text(self.filled(text))

    def filled(self, text):
        for word in sorted(self.words, key=len, reverse=True):
            text = re.sub(rf"(?<![A-Z_-]){word}(?![A-Z_]|-[A-Z])", self.words[word], text)
        return text

    def shell(self, text, answer=None):
        command, options = [*self.bash, "-c", text], {"cwd": self.folder, "env": {**os.environ, **self.env}, "timeout": self.limit}
        if answer is not None:
            return run_answering(command, answer, **options)
        return subprocess.run(command, capture_output=True, text=True, check=False, **options)

    def save_values(self):
        """What docs/kubernetes.md advises for a release that was installed without a values file."""
        done = self.shell("helm get values etcd -o yaml >values.yaml")
        assert done.returncode == 0, done.stderr
        merge_into(self.folder / "values.yaml", {"scaledBy": "kubectl"})

    def edit(self, where):
        if text := self.filled(self.guide.block(where).edit):
            done = self.shell(text.replace("kubectl usher", shlex.quote(str(PLUGIN)), 1))  # not every test has the plugin on its PATH
            assert done.returncode == 0, f"{self.guide.name}: {where}: {text}{done.stderr}"

    def fill_in(self, name, **words):
        """Replaces the placeholders in a file that the user has copied."""
        self.words.update(words)
        (self.folder / name).write_text(self.filled((self.folder / name).read_text()))

    def run(self, where, wait_s=0, answer=None, **words):
        """All lines of the block, each by the shell of a person: an exit status other than 0 fails, and so does what is shown and not seen.
        With `wait_s`, a block that only reads is repeated for up to that long, until it prints what is shown.
        `answer` is typed at each confirmation: "y" for the plugin, "yes" for the agent."""
        self.words.update(words)
        block = self.guide.block(where)
        print(f"\n== {self.guide.name}: {where}")
        self.edit(where)
        text = self.filled("\n".join(block.lines))
        left = [word for word in self.guide.words if re.search(rf"(?<![A-Z_-]){word}(?![A-Z_]|-[A-Z])", text)]
        assert not left, f"nothing was put in the place of {left} in: {text}"

        def attempt():
            done = self.shell(text) if answer is None else self.shell(text, answer)
            self.said = done.stdout + done.stderr
            print(f"{text}\n{self.said}")
            missing = [line for line in block.shown if line.strip() not in ("", "...") and not is_seen(self.filled(line), self.said)]
            return None if wait_s and missing else (done, self.said, missing)
        done, said, missing = wait_until(attempt, lambda: f"{self.guide.name}: {where} prints {block.shown}, and not: {self.said}", wait_s, 1)
        assert done.returncode == 0, f"{self.guide.name}: {where}: exit status {done.returncode}\n{text}\n{said}"
        assert not missing, f"{self.guide.name}: {where}: not seen: {missing}\nbut: {said}"
        key = (self.guide.name, where)
        self.ran[key] = self.ran.get(key, 0) + 1
        return done.stdout


def summary():
    """What was run in this session, for its last lines."""
    blocks = {(name, block.where): len(block.commands()) for name in ALL for block in Guide(name).blocks}
    ran = sum(count for key, count in blocks.items() if key in Walk.ran)
    yield f"guides: {ran} of {sum(blocks.values())} commands run, {len(Walk.ran)} of {len(blocks)} blocks, in {len(ALL)} documents"
    for (name, where), why in NOT_RUN.items():
        yield f"never run: {name}: {where} ({len(Guide(name).block(where).commands())} commands): {why}"


def kubeconfig(path, namespace, **labs):
    """One file with a context for each lab, in that namespace, the first of them the current one."""
    parts = {name: json.loads(Path(lab.kubeconfig).read_text(encoding="utf-8")) for name, lab in labs.items()}
    path.write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": next(iter(labs)),
        "clusters": [{"name": name, "cluster": part["clusters"][0]["cluster"]} for name, part in parts.items()],
        "users": [{"name": name, "user": part["users"][0]["user"]} for name, part in parts.items()],
        "contexts": [{"name": name, "context": {"cluster": name, "user": name, "namespace": namespace}} for name in parts]}))
    path.chmod(0o600)
    return {**next(iter(labs.values())).env(), "KUBECONFIG": str(path)}


def load_images(lab):
    lab.load_usual_images()
    name_images(lab)


def name_images(lab):
    """Also tags the usual images with the chart's default names, which most tests install. test_guides_covered.py checks that no page relies on that."""
    values = yaml.safe_load((ROOT / "charts/etcd/values.yaml").read_text(encoding="utf-8"))
    names = {"etcd-usher:test": values["usher"]["image"], "quay.io/coreos/etcd:v3.6.18": values["image"]}
    for node in lab.nodes.values():
        known = node.run("ctr", "-n", "k8s.io", "images", "ls", "-q").split()
        for name, wanted in names.items():
            full = next(found for found in known if found.endswith(name))
            node.run("ctr", "-n", "k8s.io", "images", "tag", full, f"{wanted['repository']}:{wanted['tag']}")


def with_shell(lab, etcd=None):
    """etcd (the lab's, unless another is named) and a shell, as older images have it."""
    programs = {"/usr/local/bin/etcd": etcd or lab.etcd, "/usr/local/bin/etcdctl": lab.bin / "etcdctl"}
    files = {**people(), **with_libraries(*map(shutil.which, ("dash", "rm", "cat"))), **programs, "/bin/sh": shutil.which("dash")}
    lab.load_image(make_image("etcd-with-shell:1", files, into=lab.folder / "images"))


def is_seen(line, text):
    """Is there such a line, whatever its IDs, numbers, and blanks are?"""
    words = []
    for piece in re.split(r"(\.\.\.|\b[0-9a-f]{13,16}\b|(?<![-\w])\d+(?:\.\d+)*[smh]*|\s+|[-+]{4,})", line.strip()):
        if piece == "...":
            words.append(".*")
        elif re.fullmatch(r"[0-9a-f]{13,16}", piece):
            words.append(r"[0-9a-f]{12,16}")
        elif re.fullmatch(r"\d+(\.\d+)*[smh]*", piece):
            words.append(r"[\d.]+[smh]*[\d.smh]*")
        elif re.fullmatch(r"[-+]{4,}", piece):
            words.append(r"[-+]+")
        else:
            words.append(r"\s+" if piece.isspace() else re.escape(piece))
    return re.search("".join(words), text) is not None


def type_line(walk, line):
    """Runs a command that is not in the guide. It must succeed. Returns its output."""
    done = walk.shell(line)
    assert done.returncode == 0, (line, done.stdout, done.stderr)
    return done.stdout + done.stderr
