"""A rolling restart that begins while a member is away. With podManagementPolicy Parallel the controller does not wait for it: it takes the highest pod at
once."""
import time

import pytest
from release import Release, assert_writes_continue

LONG = {"terminationGracePeriodSeconds": "300", "usher__leaveTimeoutSeconds": "280"}  # the chart's own; waited out by nobody here


@pytest.fixture
def release(lab, namespace):
    yield Release(lab, namespace)
    lab.kubectl("uncordon", "n1")


def test_roll_while_a_member_is_away(release):
    """etcd-0 finds no node. The end of etcd-2 waits, the two that are left go on taking writes, and the roll goes on when etcd-0 is back."""
    release.install(3, **LONG)
    writer, away = release.write(), release.uid("etcd-0")
    release.kubectl("cordon", "n1")
    release.end_pods("etcd-0")
    release.lab.wait(lambda: release.uids().get("etcd-0", away) != away, "etcd-0 waits for a node")
    release.kubectl("rollout", "restart", "statefulset/etcd")
    release.lab.wait(lambda: release.events("RestartHeld"), "the restart is held back, and an event says so")
    assert "etcd-0" in release.events("RestartHeld")[0]["message"]
    release.stays(lambda: release.leaving() == ["etcd-2"], "etcd-2 waits", 8)
    assert_writes_continue(writer)
    assert release.leaving() == ["etcd-2"], "the cluster stood still meanwhile"
    release.kubectl("uncordon", "n1")
    release.wait_rolled()
    release.check(3, writer)


@pytest.mark.parametrize("policy", ["Parallel", "OrderedReady"])
def test_all_pods_are_deleted_at_once(release, policy):
    """Under OrderedReady the controller makes the lowest pod first, and none beside one that ends: whoever waits for a higher one waits in vain."""
    release.install(3, podManagementPolicy=policy, **LONG)
    writer, before, began = release.write(), release.ids(), time.monotonic()
    release.delete_pods()
    print(f"{policy}: all pods are new and ready after {time.monotonic() - began:.0f} s")
    release.check(3, writer)
    assert release.ids() == before


def test_the_namespace_is_deleted(lab):
    """Its StatefulSet and the rights of its pods go with it, in any order: nobody will make a pod that another one waits for."""
    name = f"test-{time.time_ns() // 1000000 % 10 ** 9}"
    lab.kubectl("create", "namespace", name)
    Release(lab, name).install(3, **LONG)
    began = time.monotonic()
    lab.kubectl("delete", "namespace", name, "--wait=false")
    lab.wait(lambda: not lab.kubectl("get", "pods", "-n", name, "--ignore-not-found"), "its pods are gone", 150, 1)
    print(f"the namespace's pods are gone after {time.monotonic() - began:.0f} s")
