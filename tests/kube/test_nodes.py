"""With the production values, no node holds a quorum. If one does, the status and a metric name it."""
import subprocess

import pytest
from bed.plugin import PLUGIN
from lab import Lab
from release import CHART, VALUES, Release, probe

pytestmark = pytest.mark.slow


@pytest.fixture
def release():
    with Lab() as lab:
        lab.up(nodes=3)
        lab.load_usual_images()
        yield Release(lab, "default", plain=True)


def apply(release, verb, *settings):
    flags = [f"--set={setting}" for setting in (*(f"{key}={value}" for key, value in VALUES.items()), "resources=null", *settings)]
    release.lab.helm(verb, "etcd", CHART, "-f", CHART / "values-production.yaml", *flags)


def status(release):
    done = subprocess.run([PLUGIN, "status"], env=release.lab.env(), capture_output=True, text=True, timeout=120, check=False)
    return " ".join(done.stdout.split())


def wait_for_metric(release, sample):
    host = release.pods()["etcd-0"]["status"]["podIP"]
    release.lab.wait(lambda: f"etcd_usher_node_has_quorum{sample}" in probe(host, "/metrics")[1], f"the sample {sample}", 120, 1)


def test_too_few_nodes_then_a_drain_then_a_shared_node(release):
    """The volumes are emptyDirs, because the lab's persistent volumes cannot follow a pod to another node."""
    lab = release.lab
    lab.kubectl("cordon", "n3")
    apply(release, "install", "persistence.enabled=false")
    lab.wait(lambda: "separateNodes=preferred" in status(release), "the status says what to set", 180, 2)
    lab.kubectl("uncordon", "n3")
    release.wait_ready(3)
    assert sorted(map(release.node_of, release.pods())) == [1, 2, 3]
    wait_for_metric(release, '{node_name="none"} 0')

    drained, uid = f"n{release.node_of('etcd-2')}", release.uid("etcd-2")
    lab.kubectl("drain", drained, "--delete-emptydir-data", "--force", "--ignore-daemonsets", limit=300)
    lab.wait(lambda: release.uids().get("etcd-2", uid) != uid and "etcd-2 is Pending" in status(release), "etcd-2 waits for its own node", 120, 2)

    apply(release, "upgrade", "persistence.enabled=false", "separateNodes=preferred")
    lab.kubectl("delete", "pod", "etcd-2", "--wait=false", "--ignore-not-found")  # the controller may be replacing it already
    release.wait_rolled()
    nodes = [release.node_of(pod) for pod in release.pods()]
    shared = f"n{max(nodes, key=nodes.count)}"
    lab.wait(lambda: f"nodes {shared} has 2 of 3 voters" in status(release), "the status names the node", 120, 2)
    wait_for_metric(release, f'{{node_name="{shared}"}} 1')
