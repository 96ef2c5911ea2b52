"""The status, the metrics and a restart hold agree on a member's health, also where they cannot simply ask it."""
import json
import signal
import socket
import time

import pytest
from bed.auth import enable_auth
from bed.certificate_chain import Certificate, mount, use_tls
from bed.disks import STALLED_MS, metric, slow_disk, writes_to
from bed.kube_api import KubeApi
from bed.lifecycle import assert_stays_held, exit_code, start_hook, wait_until_held
from bed.logs import messages_of
from bed.process import wait_until
from bed.restore import COMPLETE, put, save_snapshot
from bed.status import members_seen_by, seen_by
from bed.tls import Authority, tls_set
from bed.waits import leader_of

pytestmark = pytest.mark.slow
SURVEY_S = 30  # MEMBERS_SURVEY_EVERY_MS


def wait_for_healthy_voters(pod, count, limit=SURVEY_S + 15):
    wait_until(lambda: metric(pod, "healthy_voters") == count, f"{pod.name} counts {count} healthy voters", limit, 0.5)


def wait_for_health(observer, pod, is_healthy):
    wait_until(lambda: seen_by(observer, pod)["is_healthy"] is is_healthy, lambda: seen_by(observer, pod), 20, 0.5)


@pytest.fixture
def hidden(bed):
    """The API of three pods. The last advertises a client URL on which nothing listens."""
    pods = bed.set(3, leave="proven")
    pods[2].flags["client-url"] = f"http://{bed.address(240)}:2379"
    for pod in pods:
        pod.flags["endpoints"] = f"http://{pods[0].client}"
        pod.etcd_flags = ["--election-timeout=2000"]
    with KubeApi.of(pods) as kube:
        bed.grow(pods)
        wait_for_healthy_voters(pods[1], 3)
        yield kube


def test_an_unreachable_member_is_healthy_only_while_it_runs(bed, hidden):
    _, observer, unreachable = bed.pods
    assert seen_by(observer, unreachable)["is_healthy"]
    unreachable.kill()
    wait_for_health(observer, unreachable, False)
    wait_for_healthy_voters(bed.pods[0], 2)


def test_the_status_of_a_held_pod_follows_an_unreachable_member(bed, hidden):
    """A pod does not survey the others while it terminates."""
    _, held, unreachable = bed.pods
    unreachable.kill()
    hidden.delete(held, 600)
    hook = start_hook(held)
    wait_until_held(held, hook, "restart-quorum", unreachable.name)
    wait_for_health(held, unreachable, False)
    held.await_iterations(2)  # the polls of the hold are now newer than the survey for the status
    assert metric(held, "healthy_voters") == 2
    unreachable.start()
    assert exit_code(hook, 60) == 0


def test_an_unreachable_member_is_not_healthy_without_a_quorum(bed, hidden):
    leader, observer, unreachable = bed.pods
    leader.kill()
    unreachable.kill()
    wait_for_healthy_voters(observer, 0, 20)


def test_a_silent_member_that_stays_connected_costs_no_readiness(bed, hidden):
    """The survey waits for its status, and then for its traffic. Each takes a second."""
    leader, _, silent = bed.pods
    with socket.create_server((bed.address(240), 2379)), writes_to([leader]), slow_disk(silent, STALLED_MS):
        until = time.monotonic() + SURVEY_S + 10
        while time.monotonic() < until:
            assert leader.probe()[0] == 200, leader.probe("/readyz?verbose")
            time.sleep(0.1)
        assert metric(leader, "healthy_voters") == 2


def test_a_stalled_member_without_an_agent_is_behind(bed):
    """Its status request either reports an old index, or blocks behind a backend commit."""
    pods = bed.grow(bed.set(3))
    leader = leader_of(pods)
    stalled = next(pod for pod in pods if pod is not leader)
    stalled.sidecar.kill()
    wait_for_healthy_voters(leader, 3)
    with writes_to([leader]):
        with slow_disk(stalled, STALLED_MS):
            wait_for_healthy_voters(leader, 2, 2 * SURVEY_S + 15)
            assert seen_by(leader, stalled)["is_behind"], "the first status contradicts the metrics"
            assert metric(leader, "healthy_voters") == 2
        wait_for_health(leader, stalled, True)


def test_a_stall_holds_a_restart_although_the_password_is_wrong(bed, secret):
    """Only the terminating pod has the wrong password. The stalled member's agent needs the right one to notice."""
    authority = Authority(bed.folder, "ca")
    pods = tls_set(bed, authority, 3, authority.client(), leave="proven", user="root", password_file=secret)
    leader, stalled, drained = pods
    drained.flags["password-file"] = bed.folder / "wrong-password"
    drained.flags["password-file"].write_text("wrong")
    for pod in pods:
        pod.etcd_flags.append("--election-timeout=2000")
    with KubeApi.of(pods) as kube:
        bed.grow(pods)
        wait_until(lambda: all(len(json.loads((pod.data / "usher.json").read_text())["voters"]) == 3 for pod in pods),
                   "all agents know three voters")
        enable_auth(leader)
        wait_until(lambda: messages_of(drained, "login-refused"), drained.sidecar.tail)
        with writes_to([leader]):
            with slow_disk(stalled, STALLED_MS):
                wait_until(lambda: metric(stalled, "disk_stalled") == 1, stalled.sidecar.tail)
                wait_for_health(drained, stalled, False)
                kube.delete(drained, 600)
                hook = start_hook(drained)
                wait_until_held(drained, hook, "restart-quorum")
                assert_stays_held(drained, hook, 3)
            assert exit_code(hook, 90) == 0


def test_the_indexes_of_a_replaced_cluster_leave_no_member_behind(bed, deploy):
    """The sidecars outlive the restore, and the restored cluster counts its Raft entries from the start."""
    pods = bed.set(3)
    west = deploy(pods)
    west.start()
    for number in range(200):
        put(pods[0], f"key-{number}")
    snapshot = save_snapshot(west, "before.db")
    wait_for_healthy_voters(pods[0], 3)
    time.sleep(SURVEY_S)
    pods[0].await_iterations()
    assert [member["is_healthy"] for member in members_seen_by(pods[0])] == [True] * 3
    assert west.kubectl.usher("restore", "--from", f"file:{snapshot}", "--allow-older", "--yes").outcome == COMPLETE
    until = time.monotonic() + SURVEY_S + 10
    while time.monotonic() < until:
        assert not any(member["is_behind"] for member in members_seen_by(pods[0]))
        time.sleep(1)
    assert metric(pods[0], "healthy_voters") == 3


@pytest.fixture
def untrusted(bed):
    """The API of three pods whose peer CA was replaced while they ran.

    A hold ends if the pod's own etcd is down for ten election timeouts. That must be far longer than a test pauses it."""
    pods = bed.set(3, leave="proven")
    old, new = Certificate(bed, "old", 3650), Certificate(bed, "new", 3650)
    mount(bed, [old], [Certificate(bed, "first", 90, old, pods[0])])
    for pod in pods:
        use_tls(bed, pod)
        pod.etcd_flags.append("--election-timeout=6000")
    with KubeApi.of(pods) as kube:
        bed.grow(pods)
        mount(bed, [new], [Certificate(bed, "second", 91, new, pods[0])])
        wait_until(lambda: all(metric(pod, "peer_certificate_untrusted") == 1 for pod in pods), "all agents warn")
        yield kube


@pytest.mark.one_version
def test_deleting_all_pods_together_loads_a_new_peer_ca(bed, untrusted):
    for pod in bed.pods:
        untrusted.delete(pod, 10)
    hooks = {pod: start_hook(pod) for pod in bed.pods}
    while hooks:
        wait_until(lambda: any(hook.poll() is not None for hook in hooks.values()), "the next pod is released", 15)
        released = next(pod for pod, hook in hooks.items() if hook.poll() is not None)
        del hooks[released]
        released.kill()
        released.start()
    for pod in bed.pods:
        pod.wait_ready()
    wait_until(lambda: all(metric(pod, "peer_certificate_untrusted") == 0 for pod in bed.pods), "no agent warns")
    bed.check(bed.pods)


@pytest.mark.one_version
def test_a_certificate_check_without_a_response_does_not_release_the_hold(bed, untrusted):
    """The peer port is silent for longer than the interval between two checks."""
    held = next(pod for pod in bed.pods if pod is not leader_of(bed.pods))
    untrusted.delete(held, 600)
    hook = start_hook(held)
    wait_until_held(held, hook, "peer-certificate-untrusted", "delaying this restart")
    held.etcd.signal(signal.SIGSTOP)
    time.sleep(8)
    held.await_iterations()
    held.etcd.signal(signal.SIGCONT)
    assert_stays_held(held, hook, 1)
    hook.kill()
