"""Slow and stalled disks, made with strace's delay of fsync. Run with -s to see the write latencies."""
import json
import signal
import statistics
import time

import pytest
from bed import call
from bed.client import encode
from bed.disks import STALLED_MS, metric, slow_disk, writes_to
from bed.kube_api import KubeApi
from bed.process import strace_delay, wait_until
from test_orders import leader_of
from test_restart_edges import start_hook, wait_until_held
from test_restarts import api, exit_code, said  # noqa: F401 (a fixture)
from test_tls_and_auth import Authority, enable_auth, secret, tls_set  # noqa: F401 (a fixture)


def disk_seen_by(observer, pod):
    members = json.loads(observer.probe("/status")[1])["cluster"]["members"]
    return next(member["disk"] for member in members if member["name"] == pod.name)


def median_write_ms(pod):
    durations = []
    for _ in range(15):
        began = time.monotonic()
        call(pod.client, "/v3/kv/put", {"key": encode("timed"), "value": encode("x")}, timeout=20)
        durations.append((time.monotonic() - began) * 1000)
    return statistics.median(durations)


def leader_moves(pods):
    return sum(metric(pod, "leader_moves_total") for pod in pods)


def fast_leader_set(bed):
    pods = bed.set(3)
    for pod in pods:
        pod.etcd_flags = ["--election-timeout=2000"]
        pod.env_extra["USHER_LEADER_DISK"] = "fast"
    bed.grow(pods)
    return pods


def test_a_stalled_member_is_named_and_does_not_count(bed, api):  # noqa: F811
    leader = leader_of(bed.pods)
    stalled, drained = [pod for pod in bed.pods if pod is not leader]
    with writes_to([leader]) as writer:
        with slow_disk(stalled, STALLED_MS):
            wait_until(lambda: metric(stalled, "disk_stalled") == 1, stalled.sidecar.tail)
            assert "stalled" in stalled.probe("/readyz?verbose")[1] and said(stalled, "disk-stalled")
            wait_until(lambda: disk_seen_by(leader, stalled)["state"] == "stalled", "the leader's agent knows it")
            assert metric(leader, "fault_tolerance_voters") == 0
            api.delete(drained, 600)
            hook = start_hook(drained)
            wait_until_held(drained, hook, "restart-quorum", stalled.name)
        assert exit_code(hook, 90) == 0
        wait_until(lambda: metric(leader, "fault_tolerance_voters") == 1, "the stall is over")
    bed.check(bed.pods, writer)


@pytest.mark.slow
def test_a_stall_lasts_while_the_metrics_time_out(bed):
    pods = bed.grow(bed.set(3))
    leader = leader_of(pods)
    stalled = next(pod for pod in pods if pod is not leader)
    with writes_to([leader]), slow_disk(stalled, STALLED_MS):
        wait_until(lambda: metric(stalled, "disk_stalled") == 1, stalled.sidecar.tail)
        stalled.etcd.popen.send_signal(signal.SIGSTOP)
        time.sleep(12)  # the agent tries to read the metrics every 5 s
        is_still_stalled = metric(stalled, "disk_stalled") == 1
        stalled.etcd.popen.kill()
    assert is_still_stalled
    wait_until(lambda: metric(stalled, "disk_stalled") != 1, "an etcd that has exited is not stalled")
    assert not [line for line in said(stalled, "disk-stalled") if "resolved" in line]


@pytest.mark.slow
def test_a_second_stall_with_tls_and_authentication(bed, secret):  # noqa: F811
    authority = Authority(bed.folder, "ca")
    pods = tls_set(bed, authority, 3, authority.client(), leave="proven", user="root", password_file=secret)
    with KubeApi.of(pods) as kube:
        bed.grow(pods)
        enable_auth(pods[0])
        leader = leader_of(pods)
        stalled, drained = [pod for pod in pods if pod is not leader]
        with writes_to([leader]):
            with slow_disk(stalled, STALLED_MS):
                wait_until(lambda: metric(stalled, "disk_stalled") == 1, stalled.sidecar.tail)
            wait_until(lambda: metric(stalled, "disk_stalled") == 0, "the first stall is over")
            with slow_disk(stalled, STALLED_MS):
                wait_until(lambda: metric(stalled, "disk_stalled") == 1, "the second stall is reported")
                wait_until(lambda: disk_seen_by(leader, stalled)["state"] == "stalled", leader.sidecar.tail)
                kube.delete(drained, 600)
                hook = start_hook(drained)
                wait_until_held(drained, hook, "restart-quorum", stalled.name)
            assert exit_code(hook, 90) == 0


def test_a_slow_learner_is_named_before_its_promotion(bed):
    voter, learner = bed.set(2)
    voter.etcd_flags = learner.etcd_flags = ["--election-timeout=2000"]
    voter.start_and_wait()
    learner.wrap = ["strace", "-D", "--seccomp-bpf", *strace_delay(120)]
    with writes_to([voter]):
        learner.start_and_wait()
    log = (learner.folder / "sidecar.log").read_text()
    assert log.index('"reason":"disk-slow"') < log.index("was promoted to a voter")
    assert not said(voter, "disk-slow")


@pytest.mark.slow
def test_the_leadership_leaves_a_slow_disk_once(bed):
    pods = fast_leader_set(bed)
    slow = leader_of(pods)
    others = [pod for pod in pods if pod is not slow]
    with writes_to(others) as writer:
        normal = median_write_ms(others[0])
        with slow_disk(slow, 200):
            began, delayed = time.monotonic(), median_write_ms(others[0])
            wait_until(lambda: leader_of(others[:1] + pods) is not slow, slow.sidecar.tail)
            took, after = time.monotonic() - began, median_write_ms(others[0])
            assert disk_seen_by(slow, slow)["fsync_seconds"] >= 0.05 and said(slow, "leader-disk-slow")  # a mean that may include fast ones
        print(f"median write {normal:.1f} ms; slow leader {delayed:.1f} ms; after {took:.0f} s {after:.1f} ms")
        wait_until(lambda: metric(slow, "disk_slow") == 0, "the disk has recovered")
        leader = leader_of(pods)
        with slow_disk(leader, 200):  # the slowness follows the leadership
            wait_until(lambda: metric(leader, "disk_slow") == 1, leader.sidecar.tail)
            time.sleep(15)
        assert leader_moves(pods) == 1
    bed.check(pods, writer)


@pytest.mark.slow
def test_the_leadership_stays_if_all_disks_are_slow(bed):
    pods = fast_leader_set(bed)
    with writes_to(pods), slow_disk(pods[0], 200), slow_disk(pods[1], 200), slow_disk(pods[2], 200):
        wait_until(lambda: all(metric(pod, "disk_slow") == 1 for pod in pods), "all agents report their disks")
        time.sleep(15)
        assert leader_moves(pods) == 0
