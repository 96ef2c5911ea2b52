"""Volumes that were restored from a backup form a quorum. The member with newer data keeps that data until an operator decides."""
import json
import shutil
import time

import pytest
from bed import Writer, call, client
from bed.auth import enable_auth
from bed.client import read_keys
from bed.logs import log_of
from bed.process import unless_refused, wait_until
from bed.restore import COMPLETE, Cluster, assert_replaced, put, put_on_disk
from bed.waits import assert_writes_continue, leader_of

REASON = "cluster-is-older"
NEWER_WRITES = 60


def write(pod, count, prefix):
    for number in range(count):
        wait_until(lambda: unless_refused(lambda: put(pod, f"{prefix}-{number}")), "a write")


def write_newer_data(pods):
    write(pods[0], NEWER_WRITES, "filler")
    put_on_disk(pods, "newer")


def overtake(pod):
    write(pod, 2 * NEWER_WRITES, "diverged")


def back_up(pods, name="backup"):
    for pod in pods:
        shutil.copytree(pod.data, pod.folder / name)


def put_back(pods, name="backup"):
    for pod in pods:
        shutil.rmtree(pod.data)
        (pod.folder / name).rename(pod.data)


def kill(pods):
    for pod in pods:
        pod.kill()


def start(pods):
    for pod in pods:
        pod.start()
    for pod in pods:
        pod.wait_ready()


def mark_of(pod):
    return json.loads((pod.data / "usher.json").read_text()).get("rollback")


def wait_for_mark(pod):
    """Returns the ID of the marked member."""
    return wait_until(lambda: mark_of(pod), "the rollback mark")["member-id"]


def assert_a_new_pod_waits(pod):
    pod.kill()
    pod.new_life()
    result = pod.init("--timeout=2s")
    assert result.returncode == 4 and REASON in result.stderr, result.stderr
    assert all(way_out in result.stderr for way_out in ("archive=", "--from-volume"))
    return result.stderr


@pytest.fixture
def pods(bed):
    """Three running members. The first two have a backup that lacks the key "newer"."""
    pods = bed.grow(bed.set(3, leave="asked"))
    kill(pods)
    back_up(pods[:2])
    start(pods)
    write_newer_data(pods)
    return pods


@pytest.mark.parametrize("stopped", ["pod", pytest.param("etcd", marks=pytest.mark.slow)])
def test_the_wait_outlasts_writes_restarts_and_an_outage(bed, pods, stopped):
    *old, newest = pods
    newest.etcd.kill()
    kill(pods if stopped == "pod" else old)
    put_back(old)
    start(old)
    if stopped == "pod":
        newest.begin()
    member = wait_for_mark(newest)

    overtake(old[0])
    if stopped == "etcd":
        newest.await_iterations(3)
    else:
        time.sleep(3)  # init publishes no count of its polls
    assert newest.launch()["state"] == "hold"
    assert_a_new_pod_waits(newest)
    newest.permit(f"start={member}")
    assert "start= permit is not used" in assert_a_new_pod_waits(newest)
    kill(old)
    assert_a_new_pod_waits(newest)
    start(old)

    newest.permit(f"archive={member}")
    newest.start_and_wait()
    bed.check(pods)
    archive, = newest.data.glob("usher-archive-*")
    assert b"newer" in (archive / "member/snap/db").read_bytes()


def test_it_rejoins_once_the_right_volumes_are_back(bed, pods):
    *old, newest = pods
    kill(pods)
    back_up(old, "current")
    put_back(old)
    start(old)
    newest.begin()
    member = wait_for_mark(newest)
    kill(pods)
    put_back(old, "current")

    start(old)
    newest.permit(f"archive={member}")
    newest.start_and_wait()

    bed.check(pods)
    assert "newer" in read_keys(old[0].client) and newest.member_id != int(member, 16)


def deploy_two_histories(bed, deploy, pods):
    *old, newest = pods
    cluster = deploy(pods).start()
    bed.settle(pods)
    cluster.lose_nodes(*pods)
    back_up(old)
    cluster.return_nodes(*pods)
    cluster.wait_ready()
    write_newer_data(pods)
    cluster.lose_nodes(*pods)
    put_back(old)
    cluster.return_nodes(*old)
    cluster.wait_ready(old).return_nodes(newest)
    wait_for_mark(newest)
    overtake(old[0])
    return cluster


@pytest.mark.slow
def test_a_rescue_does_not_choose_between_the_histories(bed, deploy):
    *old, newest = pods = bed.set(3)
    cluster = deploy_two_histories(bed, deploy, pods)
    put_on_disk(old, "last")
    cluster.replace_volumes(old[1])
    wait_until(lambda: "two histories" in str(log_of(old[0], "restore-advice")), "the advice", 120)

    refused = cluster.kubectl.usher("rescue", "--yes")
    assert refused.outcome == (3, REASON) and f"--gone={newest.name}" in refused.output
    assert cluster.kubectl.usher("rescue", f"--gone={newest.name}", "--yes").outcome == COMPLETE
    assert "last" in read_keys(old[0].client)


@pytest.mark.slow
@pytest.mark.one_version
def test_the_pod_with_newer_data_is_named_and_not_replaced(bed, deploy):
    *old, newest = pods = bed.set(3)
    cluster = deploy_two_histories(bed, deploy, pods)
    wait_until(lambda: f"{newest.name} has newer data" in cluster.exec(old[0], "status", "--output=table").stdout.decode(), "the warning", every=2)

    def assert_refused():
        refused = cluster.exec(old[0], "replace", newest.name, "--new-volume", "--output=json")
        assert (refused.returncode, json.loads(refused.stdout)["reason"]) == (3, REASON), refused.stderr
    assert_refused()
    bed.remove_member(old[0], int(wait_for_mark(newest), 16))
    assert_refused()


@pytest.mark.slow
def test_a_restore_from_its_volume_keeps_the_newer_data(bed, deploy):
    *old, newest = pods = bed.set(3)
    cluster = deploy_two_histories(bed, deploy, pods)
    before, file = Cluster.of(old[0]), bed.folder / "newer.db"

    saved = cluster.exec(newest, "snapshot", file, "--from-volume")
    assert saved.returncode == 0, saved.stderr
    restored = cluster.kubectl.usher("restore", "--from", file, "--yes")

    assert restored.outcome == COMPLETE
    assert_replaced(before, pods, has=["newer"], lacks=["diverged-0"])


def test_a_copy_that_predates_a_member_never_counts_as_its_removal(bed):
    first, running, starting = pods = bed.set(3, leave="asked", set_record=None, bootstrap="once:etcd-0")
    first.start_and_wait().stop(hook=False)
    back_up([first])
    bed.grow(pods)
    write_newer_data(pods)
    kill(pods)
    put_back([first])
    start([running, starting])
    starting.kill()
    wait_until(lambda: not running.status().get("leader"), "the leader has stepped down")
    first.etcd_flags.append(f"--listen-peer-urls=http://{first.ip}:2390")  # vote requests would disturb its writes
    first.start()
    write(first, 1, "alone")
    starting.begin()
    for pod in (running, starting):
        wait_for_mark(pod)

    overtake(first)
    running.await_iterations(2)
    assert_a_new_pod_waits(starting)
    assert running.launch()["state"] == "start" and running.etcd.is_running

    first.kill()
    starting.start_and_wait()
    assert "newer" in read_keys(starting.client)
    wait_until(lambda: not mark_of(running) and not mark_of(starting), "the marks are removed")


@pytest.mark.slow
@pytest.mark.one_version
def test_old_copies_that_lack_the_member_cannot_elect_it(bed):
    *old, newest = pods = bed.set(3, leave="asked")
    bed.settle(bed.grow(old))
    kill(old)
    back_up(old)
    start(old)
    newest.start_and_wait()
    write_newer_data(pods)
    kill(pods)
    put_back(old)
    start(old)
    assert_a_new_pod_waits(newest)
    old[1].kill()
    assert_a_new_pod_waits(newest)


@pytest.mark.one_version
def test_a_member_that_serves_loses_its_mark(bed):
    """A running member gets one if it reaches old copies while its own cluster has no quorum."""
    pod, = bed.grow(bed.set(1, leave="asked"))
    pod.sidecar.kill()
    file = pod.data / "usher.json"
    state = json.loads(file.read_text())
    mark = {"cluster-id": state["cluster-id"], "member-id": f"{pod.member_id:x}"}
    file.write_text(json.dumps(state | {"rollback": mark, "rollback-lists-member": True}))
    pod.start_sidecar()
    wait_until(lambda: not mark_of(pod), "the mark is removed", 30)
    pod.kill()
    pod.start_and_wait()


def test_a_member_that_is_ahead_of_a_lagging_one_gets_no_mark(bed):
    """The others need an election to learn the last commit index of a killed leader."""
    pods = bed.grow(bed.set(3, leave="asked"))
    writer = Writer(lambda: [pod.client for pod in pods])
    writer.start()
    for _ in range(3):
        leader = leader_of(pods)
        assert_writes_continue(writer)
        leader.kill()
        leader.start_and_wait()
        assert not mark_of(leader)
    bed.check(pods, writer)


@pytest.mark.slow
@pytest.mark.every_version
def test_a_refused_login_neither_hides_a_rollback_nor_counts_as_one(bed, secret, monkeypatch):
    monkeypatch.setattr(client, "ROOT_PASSWORD", ["secret"])
    *old, newest = pods = bed.grow(bed.set(3, leave="asked", user="root", password_file=secret))
    enable_auth(pods[0])
    put_on_disk(pods, "older")
    kill(pods)
    back_up(old)
    client.HEADERS.clear()  # a token does not survive the restart
    start(pods)
    write_newer_data(pods)
    newest.kill()
    newest.flags["password-file"] = bed.folder / "other-password"
    newest.flags["password-file"].write_text("other")
    newest.start()
    wait_until(lambda: unless_refused(lambda: call(newest.client, "/v3/kv/range", {"key": "YQ=="})), "the member serves")
    assert not mark_of(newest)

    kill(pods)
    put_back(old)
    client.HEADERS_OF.clear()
    start(old)
    assert_a_new_pod_waits(newest)
    overtake(old[0])
    assert_a_new_pod_waits(newest)
