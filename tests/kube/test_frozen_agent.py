"""A scale-down does not depend on the agents of the pods that leave."""
import pytest
from bed.waits import assert_eventually
from release import Release, assert_no_outage, assert_writes_continue

pytestmark = pytest.mark.slow


def scale_down_with_frozen_agent(release, replicas, pod):
    """A frozen agent ignores SIGTERM. It is killed after the removals, so that the test need not wait for the grace period."""
    staying = [f"etcd-{ordinal}" for ordinal in range(replicas)]
    addresses = [release.address(name) for name in staying]
    release.signal(pod, "usher", "SIGSTOP")
    release.scale(replicas, wait=False)
    assert_eventually(lambda: sorted(member["name"] for member in release.poll_members(addresses)) == staying, f"only {staying} are members")
    release.lab.wait(lambda: any(pod in event["message"] for event in release.events("GhostRemoved")), "another agent reports the removal")
    release.signal(pod, "usher", "SIGKILL")
    release.wait_ready(replicas)


@pytest.mark.parametrize("frozen", [pytest.param(None, marks=pytest.mark.extended), "etcd-1", pytest.param("etcd-4", marks=pytest.mark.extended)])
def test_three_to_five_to_one_to_three_loses_no_write(lab, namespace, frozen):
    """etcd-1 is the last to leave, and its removal needs its vote. The others wait for their turn behind etcd-4."""
    release = Release(lab, namespace).install(3, terminationGracePeriodSeconds=300, usher__leaveTimeoutSeconds=280)  # the chart's defaults
    writer = release.write()
    release.scale(5)
    assert_writes_continue(writer)

    if frozen:
        release.lead(frozen)
        scale_down_with_frozen_agent(release, 1, frozen)
    else:
        release.scale(1)
    assert release.names() == ["etcd-0"]
    assert_writes_continue(writer)

    release.scale(3)
    assert_writes_continue(writer)
    release.check(3, writer)
    assert_no_outage(writer)
