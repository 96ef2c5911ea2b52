"""Waits that outlast an election."""
from .process import WaitExpired, unless_refused, wait_until


def assert_eventually(condition, what, limit=120.0):
    """For a safety property that may take a moment to show, such as a quorum. A violation is a failed assertion, which CI never retries.

    A request that etcd refuses is repeated. Returns the condition's value.
    """
    try:
        return wait_until(lambda: unless_refused(condition), what, limit)
    except WaitExpired as expired:
        raise AssertionError(str(expired)) from None


def assert_ready(pods):
    """A single probe can fail after an election, or while the disk is slow."""
    assert_eventually(lambda: all(pod.probe()[0] == 200 for pod in pods), lambda: [pod.probe("/readyz?verbose") for pod in pods])


def assert_writes_continue(writer, count=20):
    """The members that the writer uses have a quorum."""
    before = len(writer.acknowledged)
    assert_eventually(lambda: len(writer.acknowledged) > before + count, f"etcd acknowledges {count} more writes")


def leader_of(pods):
    """The pod that the first one names as its leader, once that pod agrees. The pods after the leader are not asked."""
    def confirmed_leader():
        leader = pods[0].status().get("leader")
        for pod in pods:
            status = pod.status()
            if status["header"]["member_id"] == leader:
                return pod if status.get("leader") == leader else None
        return None
    return wait_until(lambda: unless_refused(confirmed_leader), "one of the pods is the leader")
