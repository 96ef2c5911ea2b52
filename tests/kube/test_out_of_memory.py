"""The advice for OOMKilled in docs/troubleshooting.md. tests/cluster/test_etcd_errors.py has the other errors of etcd."""
import subprocess

import pytest
from bed.client import call, encode
from bed.plugin import PLUGIN
from bed.process import unless_refused
from release import Release

pytestmark = [pytest.mark.slow, pytest.mark.extended]


def was_killed(release, pod):
    status = release.container(pod, "etcd")
    return any(status.get(state, {}).get("terminated", {}).get("reason") == "OOMKilled" for state in ("state", "lastState"))


def test_a_killed_member_returns_with_a_higher_limit(lab, namespace):
    release = Release(lab, namespace, plain=True).install(1, resources__limits__memory="64Mi")
    ids, address = release.ids(), release.address("etcd-0")
    call(address, "/v3/kv/put", {"key": encode("first"), "value": encode("kept")})

    def write_until_killed():
        """etcd keeps its last Raft entries in memory, and loads them again at its start."""
        unless_refused(lambda: call(address, "/v3/kv/put", {"key": encode("large"), "value": encode("x" * 10**6)}))
        return was_killed(release, "etcd-0")
    lab.wait(write_until_killed, "the kernel kills etcd", 180)
    said = subprocess.run([PLUGIN, "explain", "-"], input=release.kubectl("describe", "pod", "etcd-0"), capture_output=True, text=True, timeout=60)
    assert "OOMKilled: " in said.stdout and "raise resources.limits.memory" in said.stdout, said

    release.helm("upgrade", 1, resources__limits__memory="1Gi")
    release.end_pods("etcd-0")
    release.limit = 400  # the grace period of the failing pod
    lab.wait(lambda: "1Gi" in str(release.pods().get("etcd-0", {}).get("spec", {}).get("containers")), "the pod has the new limit", release.limit)
    release.check(1)
    assert release.ids() == ids and call(release.address("etcd-0"), "/v3/kv/range", {"key": encode("first")})["kvs"]
