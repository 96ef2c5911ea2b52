"""Installing, scaling, rolling, pausing: what people do with kubectl and helm, on a real cluster."""
from release import assert_no_outage


def test_install_and_scale(release):
    """1 -> 3 -> 5 -> 2 -> 3 while a client writes; each member that goes leaves first, and each seat is one pod's. No etcd crashes as it
    joins, on a new volume or on the one that it left."""
    release.install(1)
    release.check(1)
    writer = release.write()
    release.scale(3)
    assert len(release.members()) == 3
    release.lab.wait(lambda: len(writer.acknowledged) > 200, "the leader has compacted its log, so that new members need a snapshot")
    release.scale(5)
    assert not any(release.restarts(pod, "etcd") for pod in ("etcd-3", "etcd-4"))
    release.scale(2)
    release.check(2)
    assert release.names() == ["etcd-0", "etcd-1"]
    assert len(release.await_events("Left", 3)) == 3 and len(release.await_events("Promoted", 4)) == 4
    release.scale(3)
    release.check(3, writer)
    assert_no_outage(writer)
    assert release.restarts("etcd-2", "etcd") == 0
    assert not release.events("FailedPreStopHook") and not release.events("FailedKillPod")


def test_roll(reused):
    """A rolling restart: the same members come back, nobody leaves."""
    release = reused
    before = {pod: (release.member_id(pod), release.uid(pod)) for pod in release.pods()}
    writer = release.write()
    release.kubectl("rollout", "restart", "statefulset/etcd")
    release.wait_rolled()
    release.check(3, writer)
    for pod, (member, uid) in before.items():
        assert release.member_id(pod) == member and release.uid(pod) != uid
    assert not release.events("Left")


def test_pause(reused):
    """Replicas 0 and back: everybody keeps the seat and the data."""
    release = reused
    writer = release.write()
    release.lab.wait(lambda: len(writer.acknowledged) > 50, "some writes")
    before = {pod: release.member_id(pod) for pod in release.pods()}
    release.scale(0)
    release.scale(3)
    release.check(3, writer)
    assert {pod: release.member_id(pod) for pod in release.pods()} == before
    assert not release.events("Left")
