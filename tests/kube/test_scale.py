"""Installing, scaling, rolling, pausing: what people do with kubectl and helm, on a real cluster."""
import os
import statistics
import time
from datetime import datetime

import pytest
from release import Release


@pytest.fixture
def release(lab, namespace):
    return Release(lab, namespace)


def test_install_and_scale(release):
    """1 -> 3 -> 5 -> 2 while a client writes; each member that goes leaves first, and each seat is one pod's."""
    release.install(1)
    release.check(1)
    writer = release.write()
    release.scale(3)
    assert len(release.members()) == 3
    release.scale(5)
    release.scale(2)
    release.check(2, writer)
    assert release.names() == ["etcd-0", "etcd-1"]
    assert len(release.events("Left")) == 3 and len(release.events("Promoted")) == 4
    assert not release.events("FailedPreStopHook")


def timeline(release, pod, container, since):
    """The container's log, as (seconds after `since`, line)."""
    lines = (line.split(" ", 1) for line in release.kubectl("logs", pod, "-c", container, "--timestamps").splitlines())
    return [(datetime.fromisoformat(stamp).timestamp() - since, text) for stamp, text in lines]


def scale_up(release):
    """Returns the seconds until five pods are ready, and the floor: the start of the new pods' containers plus etcd's 5 s between two adds."""
    began = time.time()
    release.scale(5)
    took = time.time() - began
    logs = {(pod, container): timeline(release, pod, container, began) for pod in ("etcd-3", "etcd-4") for container in ("usher", "etcd")}
    for (pod, container), lines in logs.items():
        for seconds, text in lines:
            if container == "usher" or not text.startswith("{"):
                print(f"{seconds:6.2f} {pod} {text[:200]}")
    return took, min(logs[pod, "etcd"][0][0] for pod in ("etcd-3", "etcd-4")) + 5


@pytest.mark.slow
def test_scale_up_and_down_repeatedly(release):
    """USHER_SCALE_ROUNDS times from 3 to 5 to 3, alternately with new and with existing volumes. Every scale-down ends without a warning, long
    before the grace period. `pytest -s` shows the times."""
    release.plain = True  # the default chart
    release.install(3, terminationGracePeriodSeconds=300, usher__leaveTimeoutSeconds=280)
    writer = release.write()
    release.lab.wait(lambda: len(writer.acknowledged) > 200, "the leader has compacted its log, so that new members need a snapshot")
    rounds = {"new": [], "existing": []}
    for number in range(int(os.environ.get("USHER_SCALE_ROUNDS", "4"))):
        volumes = "existing" if number % 2 else "new"
        if volumes == "new":
            release.kubectl("delete", "pvc", "data-etcd-3", "data-etcd-4", "--ignore-not-found")
        up, floor = scale_up(release)
        assert not any(release.restarts(pod, "etcd") for pod in ("etcd-3", "etcd-4"))
        began = time.monotonic()
        release.scale(3)  # fails after release.limit, which is less than the grace period
        rounds[volumes].append((up, up / floor, time.monotonic() - began))
        print(f"round {number + 1}, {volumes} volumes: up in {up:.1f} s, floor {floor:.1f} s; down in {rounds[volumes][-1][2]:.1f} s")
        assert not release.events("FailedPreStopHook") and not release.events("FailedKillPod")
    for volumes, times in rounds.items():
        ups, ratios, downs = zip(*times)
        print(f"{volumes} volumes: up in {statistics.median(ups):.1f} s (at most {max(ups):.1f}), {statistics.median(ratios):.2f} times the floor; "
              f"down in {statistics.median(downs):.1f} s (at most {max(downs):.1f})")
    release.check(3, writer)
    print(f"{len(writer.acknowledged)} writes, {writer.failures} failed, longest gap {writer.longest_gap:.1f} s")


def test_roll(release):
    """A rolling restart: the same members come back, nobody leaves."""
    release.install(3)
    before = {pod: (release.member_id(pod), release.uid(pod)) for pod in release.pods()}
    writer = release.write()
    release.kubectl("rollout", "restart", "statefulset/etcd")
    release.wait_rolled()
    release.check(3, writer)
    for pod, (member, uid) in before.items():
        assert release.member_id(pod) == member and release.uid(pod) != uid
    assert not release.events("Left")


def test_pause(release):
    """Replicas 0 and back: everybody keeps the seat and the data."""
    release.install(3)
    writer = release.write()
    release.lab.wait(lambda: len(writer.acknowledged) > 50, "some writes")
    before = {pod: release.member_id(pod) for pod in release.pods()}
    release.scale(0)
    release.scale(3)
    release.check(3, writer)
    assert {pod: release.member_id(pod) for pod in release.pods()} == before
    assert not release.events("Left")
