"""Follows docs/tutorial.md, and compares the output with the page line by line. Run with -s to see the output."""
import re
import shutil

import guides
import pytest
from bed.plugin import PLUGIN
from release import Release

GUIDE = "docs/tutorial.md"
VARYING = (  # what differs from run to run. Counts and revisions do not
    (r"^[a-z].* \(\d+s\)$", ""),  # the plugin's progress messages
    (r"\b[0-9a-f]{12,16}\b|(?<=revision etcd-)\w+", "ID"),
    (r"^this pod +etcd-\d", "this pod POD"),
    (r"\b[\d.]+ [kKM]?B\b|\b\d+ %", "SIZE"),
    (r"\s+", " "),
    (r"^>? ?(etcd-\d ID) (?:voter|leader) (.* SIZE) \d+ \d+", r"\1 ROLE \2 LAG CLIENTS"),
)


def normalized(line):
    for pattern, replacement in VARYING:
        line = re.sub(pattern, replacement, line.strip())
    return line


def matches(shown, output):
    """The same lines in the same order, except where the page has a line `...`."""
    pattern = "".join(r"(?:.*\n)*" if line == "..." else re.escape(normalized(line)) + "\n" for line in shown if line.strip())
    return re.fullmatch(pattern, "".join(normalized(line) + "\n" for line in output.splitlines() if normalized(line))) is not None


class Reader(guides.Walk):
    """One terminal: the PATH lasts from block to block, and both output streams are interleaved."""

    def __init__(self, folder, env, namespace):
        super().__init__(GUIDE, folder, env, {})
        shutil.copytree(PLUGIN.parent, folder / "plugin")
        self.namespace, self.shown = namespace, {}
        for block in self.guide.blocks:  # Walk's own comparison ignores the order and all numbers
            self.shown[block.where], block.shown = block.shown, []

    def shell(self, text, answer=None):
        done = super().shell(f'exec 2>&1\n{text}\nprintf %s "$PATH" >path', answer)
        if done.returncode == 0:
            self.env["PATH"] = (self.folder / "path").read_text()
        return done

    def run(self, where, **words):
        output = super().run(where, **words).replace(self.namespace, "default")
        assert matches(self.shown[where], output), f"{where}: the page shows other output than:\n{output}"
        return output


def leader_in(status):
    (leader,) = re.findall(r"(etcd-\d) +\w+ +leader ", status)
    return leader


def load_image_as_kind_does(lab):
    (image,) = re.findall(r"kind load docker-image (\S+)", guides.Guide(GUIDE).text)
    for node in lab.nodes.values():
        built = next(name for name in node.run("ctr", "-n", "k8s.io", "images", "ls", "-q").split() if name.endswith("etcd-usher:test"))
        node.run("ctr", "-n", "k8s.io", "images", "tag", "--force", built, built.replace("etcd-usher:test", image))


def connect_application(reader):
    application = guides.Walk("docs/applications.md", reader.folder, reader.env, {})
    application.save_values()
    application.run("1. Add the user")
    application.run("2. Require authentication")
    application.run("3. Give the Secret to the application")


@pytest.mark.slow
def test_the_tutorial_shows_the_real_output(town, namespace, tmp_path):
    load_image_as_kind_does(town)
    reader = Reader(tmp_path, guides.kubeconfig(tmp_path / "kubeconfig", namespace, **{"kind-usher": town}), namespace)
    release = Release(town, namespace, plain=True)

    reader.run("1. Create a Kubernetes cluster / Add the plugin")
    reader.run("2. Install etcd / Install the chart")
    reader.run("2. Install etcd / Look at the members")
    members = release.ids()
    reader.run("3. Write some keys")
    reader.run("4. Scale up and down / Scale up")
    reader.run("4. Scale up and down / Scale down")

    release.lead("etcd-0")  # it usually leads already
    assert leader_in(reader.run("5. Kill the leader")) != "etcd-0"
    assert release.ids() == members

    reader.run("6. Undo a delete / Delete the keys")
    reader.run("6. Undo a delete / Find the revision")
    reader.run("6. Undo a delete / Bring the keys back", answer="y")
    connect_application(reader)
    reader.run("7. Clean up / Uninstall")
    release.kubectl("delete", "deployment/shop", "secret/etcd-user-shop", "secret/etcd-users", "secret/etcd-auth", "configmap/etcd-secrets")
    town.wait(lambda: not release.kubectl("get", "pods", "-o", "name"), "the application's pod is gone", 120)
    left = release.kubectl("get", "all,pvc,configmap,secret,role,rolebinding,serviceaccount", "-o", "name").split()
    assert sorted(left) == ["configmap/kube-root-ca.crt", "serviceaccount/default"]


@pytest.mark.parametrize("output, is_same", [
    ("cluster 1b4cdd359f0f64\n\n3  voters\nOK\n", True),
    ("cluster 1b4cdd359f0f64\n3 voters\nwaiting\nOK\n", True),
    ("cluster 1b4cdd359f0f64\n2 voters\nOK\n", False),
    ("cluster 1b4cdd359f0f64\nOK\n3 voters\n", False),
    ("cluster 1b4cdd359f0f64\n3 voters\nOK\nWARNING\n", False)])
def test_only_what_varies_is_ignored(output, is_same):
    assert matches(["cluster f485527cbbfe36d7", "3 voters", "...", "OK"], output) == is_same
