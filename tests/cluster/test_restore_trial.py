"""The old cluster is abandoned only after etcd has served the restored data. Any earlier failure brings it back."""
import json
import shutil
import signal
import threading

import pytest
from bed import client
from bed.bed import unless_refused
from bed.client import call
from bed.grpc_port import serve_only_grpc
from bed.logs import log_of
from bed.process import wait_until
from bed.releases import programs_of
from bed.restore import COMPLETE, Cluster, archives_of, assert_replaced, put, put_on_disk, save_snapshot, staged_files
from bed.restore_steps import assert_old_cluster_continues, start_with_snapshot
from bed.tls import Authority, tls_set

WITHDRAWN = (1, "restore-withdrawn")


@pytest.fixture(name="password_file")
def password_file_fixture(bed):
    yield bed.folder / "password"
    client.ROOT_PASSWORD.clear()
    client.HEADERS_OF.clear()


def restore(west, snapshot, *flags):
    return west.kubectl.usher("restore", "--from", snapshot, "--yes", *flags)


def assert_no_file_is_left(pods):
    wait_until(lambda: not staged_files(pods), lambda: staged_files(pods))


def enable_auth(pod, password):
    call(pod.client, "/v3/auth/user/add", {"name": "root", "password": password}, timeout=20)
    call(pod.client, "/v3/auth/user/grant", {"user": "root", "role": "root"}, timeout=20)
    call(pod.client, "/v3/auth/enable", {}, timeout=20)
    client.ROOT_PASSWORD.append(password)


@pytest.mark.every_version
def test_the_others_serve_during_the_trial_and_its_data_is_used(bed, deploy):
    pods = bed.set(3)
    west, snapshot, original = start_with_snapshot(deploy, pods)
    seen = {}

    def look():
        seen["others_run"] = [pod.etcd.is_running for pod in pods[1:]]
        seen["write"] = unless_refused(lambda: put(pods[1], "during-the-trial"))
        seen["inode"] = (pods[0].data / ".usher-tried/member/snap/db").stat().st_ino
    west.api.when_request_is("pending", look)
    assert restore(west, snapshot).outcome == COMPLETE
    assert seen["others_run"] == [True, True] and seen["write"]
    assert (pods[0].data / "member/snap/db").stat().st_ino == seen["inode"]
    assert_replaced(original, pods, has=["kept"], lacks=["later", "during-the-trial"])
    assert_no_file_is_left(pods)


def test_an_etcd_that_cannot_start_stops_no_other_member(bed, deploy):
    """The fault shows only at the next start, as a certificate that was deleted does. The second restore succeeds."""
    pods = bed.set(3)
    west, snapshot, original = start_with_snapshot(deploy, pods)
    others = [pod.etcd for pod in pods[1:]]
    pods[0].etcd_flags = [f"--peer-cert-file={bed.folder}/missing.crt", f"--peer-key-file={bed.folder}/missing.key"]
    failed = restore(west, snapshot)
    assert failed.outcome == WITHDRAWN and "missing.crt" in failed.output
    assert all(etcd.is_running for etcd in others)
    pods[0].etcd_flags = []
    assert_old_cluster_continues(west, original)
    assert_no_file_is_left(pods)
    assert restore(west, snapshot).outcome == COMPLETE
    assert_replaced(original, pods, has=["kept"], lacks=["later"])


def test_a_container_that_is_killed_during_the_trial(bed, deploy):
    """As at its memory limit."""
    pods = bed.set(1)
    west, snapshot, original = start_with_snapshot(deploy, pods)
    run = west.kubectl.start_usher("restore", "--from", snapshot, "--yes")
    wait_until((pods[0].plan / "etcd-restore-trial").exists, lambda: run.output, 120, every=0.005)
    state = json.loads((pods[0].data / "usher.json").read_text())
    pods[0].etcd.kill()
    result = run.wait()
    assert state["stopped-for-restore"], "an unreadable set record would have started the old data during the trial"
    assert result.outcome == WITHDRAWN and "memory limit" in result.output
    assert_old_cluster_continues(west, original)


def test_the_old_data_stays_stopped_while_the_record_is_unreadable(bed, deploy):
    """The API fails while etcd shuts down for the trial. Another site would take a running etcd for no restore."""
    west, snapshot, original = start_with_snapshot(deploy, bed.set(1))
    pod, = west.pods
    west.api.mood = lambda path: (500, {}) if "configmaps" in path and log_of(pod, "restore-stopping") else None
    run = west.kubectl.start_usher("restore", "--from", snapshot, "--yes")
    wait_until(lambda: log_of(pod, "record-not-readable") or log_of(pod, "start-unseen"), lambda: run.output)
    assert not log_of(pod, "start-unseen")
    west.api.mood = lambda path: None
    assert west.kubectl.usher("restore", "--wait").outcome == COMPLETE
    assert_replaced(original, [pod], has=["kept"], lacks=["later"])


def test_with_tls_and_authentication_twice(bed, password_file, deploy):
    """The certificate does not name the loopback address of the trial."""
    password_file.write_text("secret")
    authority = Authority(bed.folder, "ours")
    pods = tls_set(bed, authority, 2, authority.client(), user="agent", password_file=password_file)
    west = deploy(pods).start()
    call(pods[0].client, "/v3/auth/user/add", {"name": "agent", "password": "secret"}, timeout=20)
    enable_auth(pods[0], "of-root")
    call(pods[0].client, "/v3/auth/user/grant", {"user": "agent", "role": "root"}, timeout=20)
    put(pods[0], "kept")
    snapshot = save_snapshot(west, "snapshot.db")
    for flags in ([], ["--again"]):
        client.HEADERS_OF.clear()
        put(pods[0], "later")
        before = Cluster.of(pods[0])
        assert restore(west, snapshot, *flags).outcome == COMPLETE
        client.HEADERS_OF.clear()
        assert Cluster.of(pods[1]).id != before.id and "later" not in client.read_keys(pods[1].client)


@pytest.mark.versions("3.5", "3.6", "3.7")  # 3.4 has no --listen-client-http-urls
def test_a_client_port_that_serves_only_grpc(bed, deploy):
    pod, = bed.set(1)
    serve_only_grpc(pod, f"http://{pod.ip}:2379")
    west, snapshot, original = start_with_snapshot(deploy, [pod])

    assert restore(west, snapshot).outcome == COMPLETE
    assert Cluster.of(pod).id != original.id


def test_a_user_without_the_root_role_fails_the_trial(bed, password_file, deploy):
    """Its password is right, so no check of the file objects. It could not add the other members."""
    password_file.write_text("secret")
    pods = bed.set(1, user="agent", password_file=password_file)
    west = deploy(pods).start()
    call(pods[0].client, "/v3/auth/user/add", {"name": "agent", "password": "secret"}, timeout=20)
    enable_auth(pods[0], "of-root")
    put_on_disk(pods, "after-the-users")
    snapshot = bed.folder / "snapshot.db"
    wait_until(lambda: west.exec(pods[0], "snapshot", snapshot, "--from-volume").returncode == 0, "a copy", every=1)
    call(pods[0].client, "/v3/auth/user/grant", {"user": "agent", "role": "root"}, timeout=20)
    put(pods[0], "later")
    original = Cluster.of(pods[0])
    failed = restore(west, snapshot)
    assert failed.outcome == WITHDRAWN and "permission denied" in failed.output
    assert_old_cluster_continues(west, original)


@pytest.mark.versions("3.6")
def test_a_snapshot_that_was_taken_during_a_downgrade(bed, deploy):
    """No member can join while a downgrade is enabled."""
    pods = bed.set(2)
    west = deploy(pods).start()
    put(pods[0], "kept")
    wait_until(lambda: unless_refused(lambda: call(pods[0].client, "/v3/maintenance/downgrade",
                                                   {"action": "ENABLE", "version": "3.5"}, timeout=20)), "a downgrade")
    wait_until(lambda: all(pod.status()["storageVersion"].startswith("3.5") for pod in pods), "the storage is 3.5")
    original = Cluster.of(pods[0])
    assert restore(west, save_snapshot(west, "snapshot.db")).outcome == COMPLETE
    assert_replaced(original, pods, has=["kept"])


def test_a_separate_wal_directory_and_an_init_container(bed, deploy):
    """The pod waits in its init container, which has to exit so that the launcher can run the trial."""
    pods = bed.set(1)
    (pods[0].folder / "wal").mkdir()
    pods[0].flags["wal-dir"] = pods[0].folder / "wal/log"
    west = deploy(pods, native_sidecar=False).start()
    put(pods[0], "kept")
    snapshot, original = save_snapshot(west, "snapshot.db"), Cluster.of(pods[0])
    west.lose_nodes(pods[0])
    shutil.rmtree(pods[0].flags["wal-dir"])
    west.replace_volumes(pods[0])
    assert restore(west, snapshot).outcome == COMPLETE
    assert_replaced(original, pods, has=["kept"])
    assert [path.name for path in (pods[0].folder / "wal").iterdir()] == ["log"]


@pytest.mark.slow
def test_a_member_that_does_not_stop_ends_the_request(bed, deploy):
    """Nothing but the agents runs after the request."""
    pods = bed.set(3)
    west, snapshot, original = start_with_snapshot(deploy, pods)
    west.api.when_request_is("pending", lambda: pods[2].sidecar.signal(signal.SIGSTOP))
    run = west.kubectl.start_usher("restore", "--from", snapshot, "--yes")
    wait_until(lambda: west.request.get("state") == "pending", lambda: run.output, 120)
    run.signal(signal.SIGKILL)
    wait_until(lambda: west.request["state"] == "withdrawn", lambda: west.request, 150, every=0.5)
    assert "etcd-2 has not confirmed" in west.request["why"]
    wait_until(lambda: unless_refused(lambda: put(pods[0], "served")), "the old cluster serves")
    pods[2].sidecar.signal(signal.SIGCONT)
    assert_old_cluster_continues(west, original)


@pytest.mark.slow
@pytest.mark.parametrize("is_graceful", [True, False], ids=["terminating", "gone"])
def test_a_scale_down_while_the_members_stop(bed, deploy, is_graceful):
    """The members cannot leave without a quorum, so the old cluster could not continue."""
    pods = bed.set(3)
    west, snapshot, original = start_with_snapshot(deploy, pods)
    west.api.grace_s = 15

    def scale_down():
        west.replicas = 1
        if not is_graceful:
            west.unschedulable.update(pods[1:])
    west.api.when_request_is("pending", scale_down)
    assert restore(west, snapshot).outcome == COMPLETE
    assert_replaced(original, pods[:1], has=["kept"], lacks=["later"])


@pytest.mark.slow
def test_a_pod_that_restarts_during_its_trial(bed, deploy):
    pods = bed.set(3)
    west, snapshot, original = start_with_snapshot(deploy, pods)

    def restart():
        wait_until((pods[0].plan / "etcd-restore-trial").exists, "the trial runs", 120, every=0.005)
        pods[0].kill()
        west.lose_nodes(pods[0])
        west.return_nodes(pods[0])
    restarting = threading.Thread(target=restart)
    restarting.start()
    assert restore(west, snapshot).outcome == COMPLETE
    restarting.join()
    assert_replaced(original, pods, has=["kept"], lacks=["later"])
    assert_no_file_is_left(pods)


@pytest.mark.slow
def test_agents_of_cf6b3d6_keep_serving_and_then_follow(bed, deploy):
    pods = bed.set(3)
    for pod in pods[1:]:
        pod.programs = programs_of("cf6b3d6")
    west, snapshot, original = start_with_snapshot(deploy, pods)
    served = []
    west.api.when_request_is("pending", lambda: served.append(unless_refused(lambda: put(pods[1], "during"))))
    assert restore(west, snapshot).outcome == COMPLETE and served[0]
    assert_replaced(original, pods, has=["kept"], lacks=["later", "during"])
    assert all(map(archives_of, pods))
