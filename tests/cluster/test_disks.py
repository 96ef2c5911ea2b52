"""Slow and stalled disks, made with strace's delay of fsync. Run with -s to see the write latencies."""
import json
import signal
import time

import pytest
from bed.auth import enable_auth
from bed.disks import STALLED_MS, fast_leader_set, median_write_ms, metric, slow_disk, writes_to
from bed.kube_api import KubeApi
from bed.lifecycle import exit_code, start_hook, wait_until_held
from bed.logs import messages_of
from bed.process import strace_delay, wait_until
from bed.status import page_of
from bed.tls import Authority, tls_set
from bed.waits import leader_of


def disk_seen_by(observer, pod):
    members = json.loads(observer.probe("/status")[1])["cluster"]["members"]
    return next(member["disk"] for member in members if member["name"] == pod.name)


def leader_moves(pods):
    return sum(metric(pod, "leader_moves_total") for pod in pods)


def test_a_stalled_member_is_named_and_does_not_count(bed, running_api):
    leader = leader_of(bed.pods)
    stalled, drained = [pod for pod in bed.pods if pod is not leader]
    with writes_to([leader]) as writer:
        with slow_disk(stalled, STALLED_MS):
            wait_until(lambda: metric(stalled, "disk_stalled") == 1, stalled.sidecar.tail)
            assert "stalled" in stalled.probe("/readyz?verbose")[1]
            stalled.await_reason("disk-stalled")
            assert "network" in messages_of(stalled, "disk-stalled")[0], "a network that drops large packets looks the same"
            wait_until(lambda: disk_seen_by(leader, stalled)["state"] == "stalled", "the leader's agent knows it")
            assert metric(leader, "fault_tolerance_voters") == 0
            running_api.delete(drained, 600)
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
        stalled.await_iterations()
        is_still_stalled = metric(stalled, "disk_stalled") == 1
        stalled.etcd.popen.kill()
    assert is_still_stalled
    wait_until(lambda: metric(stalled, "disk_stalled") != 1, "an etcd that has exited is not stalled")
    assert not [line for line in messages_of(stalled, "disk-stalled") if "resolved" in line]


@pytest.mark.slow
def test_a_second_stall_with_tls_and_authentication(bed, secret):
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
    assert not messages_of(voter, "disk-slow")


@pytest.mark.slow
def test_the_disk_of_a_learner_that_cannot_catch_up_is_named(bed):
    voter, learner = bed.set(2)
    voter.start_and_wait()
    learner.wrap = ["strace", "-D", "--seccomp-bpf", *strace_delay(1200)]
    with writes_to([voter]):
        learner.start()
        wait_until(lambda: "may never catch up" in str(messages_of(learner, "disk-slow")), learner.sidecar.tail, 120)
        wait_until(lambda: disk_seen_by(voter, learner)["state"] == "slow", lambda: page_of(voter))
        wait_until(lambda: "has a slow disk" in page_of(voter), lambda: page_of(voter))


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
            assert disk_seen_by(slow, slow)["fsync_seconds"] >= 0.05  # a mean that may include fast ones
            slow.await_reason("leader-disk-slow")
        print(f"median write {normal:.1f} ms; slow leader {delayed:.1f} ms; after {took:.0f} s {after:.1f} ms")
        wait_until(lambda: metric(slow, "disk_slow") == 0, "the disk has recovered")
        leader = leader_of(pods)
        with slow_disk(leader, 200):  # the slowness follows the leadership
            wait_until(lambda: metric(leader, "disk_slow") == 1, leader.sidecar.tail)
            time.sleep(15)
            leader.await_iterations()
        assert leader_moves(pods) == 1
    bed.check(pods, writer)


@pytest.mark.slow
def test_the_leadership_stays_if_all_disks_are_slow(bed):
    pods = fast_leader_set(bed)
    with writes_to(pods), slow_disk(pods[0], 200), slow_disk(pods[1], 200), slow_disk(pods[2], 200):
        wait_until(lambda: all(metric(pod, "disk_slow") == 1 for pod in pods), "all agents report their disks")
        time.sleep(15)
        for pod in pods:
            pod.await_iterations()
        assert leader_moves(pods) == 0
