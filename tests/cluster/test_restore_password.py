"""Snapshots whose passwords are not the agent's: the refusal, and --reset-root-password."""
import subprocess

import pytest
from bed import client
from bed.auth import accepts_login
from bed.bed import etcd_binary
from bed.client import call, read_keys
from bed.logs import log_of
from bed.process import wait_until
from bed.restore import COMPLETE, Cluster, assert_replaced, nothing_changes, put, put_on_disk, staged_files
from bed.restore_steps import check_restore
from bed.root_password import CURRENT, LOST, RESET_PASSWORD, start_with_auth

# Names on both sides of "root", and long enough for a tree of three levels.
CROWD = [f"{first}{number:03}".ljust(900, "x") for first in ("app", "root", "web") for number in range(12)] + ["roo"]


def add_user(pod, name, password):
    secret = {"password": password} if password else {"options": {"no_password": True}}
    call(pod.client, "/v3/auth/user/add", {"name": name, **secret}, timeout=20)
    if name in ("root", "usher"):
        call(pod.client, "/v3/auth/user/grant", {"user": name, "role": "root"}, timeout=20)


def lost_cluster(bed, users, has_auth=True):
    """Returns the snapshot of a cluster with the key "kept". `users` maps names to passwords, or to None."""
    etcd_binary(bed.version, "etcdutl")
    source, = bed.grow(bed.set(1, "source"))
    put(source, "kept")
    for name, password in users.items():
        add_user(source, name, password)
    if has_auth:
        call(source.client, "/v3/auth/enable", timeout=20)
    source.etcd.stop()
    source.kill()
    snapshot = bed.folder / "snapshot.db"
    subprocess.run([source.usher, "snapshot", snapshot, "--from-volume", f"--data-dir={source.data}"], check=True)
    return snapshot


def new_pods(bed, count=1, user="root", **flags):
    (bed.folder / "password").write_text(f"{CURRENT}\n")
    client.ROOT_PASSWORD[:] = [CURRENT]
    return bed.set(count, user=user, password_file=bed.folder / "password", **flags)


@pytest.mark.every_version
def test_a_running_cluster_is_restored_with_the_current_password(bed, deploy):
    """The variable is left over from an installation, and does not stand for the flag."""
    snapshot = lost_cluster(bed, {"root": LOST, "app": "its own", **dict.fromkeys(CROWD)})
    original, pods = snapshot.read_bytes(), new_pods(bed, 2)
    west = start_with_auth(deploy(pods, env={"USHER_RESET_ROOT_PASSWORD": "true"}))
    with nothing_changes(west):
        code, refusal = check_restore(west, snapshot)
        assert (code, refusal["reason"]) == (3, "restore-cannot-bootstrap") and RESET_PASSWORD in refusal["message"]
        plans = [check_restore(west, snapshot, RESET_PASSWORD)[1]["plan"] for _ in range(2)]
        assert plans[0] == plans[1] != refusal["plan"]
        assert b"the password of root will be" in west.exec(pods[0], "restore", snapshot, RESET_PASSWORD, "--dry-run").stdout
    done = west.kubectl.usher("restore", "--from", snapshot, RESET_PASSWORD, "--yes")
    assert done.outcome == COMPLETE and "estart all clients" in done.output.splitlines()[-2], "simple tokens hang"
    restored = Cluster.of(pods[0])
    for pod in pods:
        assert "kept" in read_keys(pod.client)
        assert accepts_login(pod, "root", CURRENT) and accepts_login(pod, "app", "its own") and not accepts_login(pod, "root", LOST)
    assert snapshot.read_bytes() == original
    assert west.kubectl.usher("restore", "--from", snapshot, RESET_PASSWORD, "--yes").outcome == COMPLETE
    assert Cluster.of(pods[0]).id == restored.id


@pytest.mark.parametrize("native_sidecar", [True, False], ids=["sidecar", "init"])
def test_a_refused_bootstrap_continues_with_the_option(bed, deploy, native_sidecar):
    """The agent's user is not root here, and both get the password."""
    snapshot = lost_cluster(bed, {"root": LOST, "usher": LOST})
    original, (pod,) = snapshot.read_bytes(), new_pods(bed, user="usher")
    west = deploy([pod], native_sidecar=native_sidecar, env={"USHER_RESTORE_FROM": f"file:{snapshot}"})
    west.replicas = 1
    wait_until(lambda: "restore.resetRootPassword" in str(log_of(pod, "no-snapshot")), "the log names the value")
    west.scale_to_zero()
    west.env["USHER_RESET_ROOT_PASSWORD"] = "true"
    west.start()
    assert "kept" in read_keys(pod.client) and accepts_login(pod, "usher", CURRENT) and not accepts_login(pod, "root", LOST)
    wait_until(lambda: not staged_files([pod]), "the copy is deleted")
    assert snapshot.read_bytes() == original


@pytest.mark.slow
@pytest.mark.parametrize("user, users", [("root", {"root": None}), ("usher", {"root": LOST})],
                         ids=["no-password", "no-user"])
def test_the_option_is_not_advised_where_it_cannot_help(bed, deploy, user, users):
    snapshot = lost_cluster(bed, users)
    west = deploy(new_pods(bed, user=user)).start()
    with nothing_changes(west):
        for words in ((), (RESET_PASSWORD,)):
            code, refusal = check_restore(west, snapshot, *words)
            assert (code, refusal["reason"]) == (3, "restore-cannot-bootstrap")
            assert "--user" in refusal["message"] and RESET_PASSWORD not in refusal["message"]


@pytest.mark.slow
@pytest.mark.parametrize("users", [{}, {"root": LOST}], ids=["no-root", "root"])
def test_a_snapshot_without_authentication(bed, deploy, users):
    """A root that exists gets the password, so that enabling authentication later does not lock the agent out."""
    snapshot = lost_cluster(bed, users, has_auth=False)
    pod, = new_pods(bed)
    deploy([pod], env={"USHER_RESTORE_FROM": f"file:{snapshot}", "USHER_RESET_ROOT_PASSWORD": "true"}).start()
    assert "kept" in read_keys(pod.client)
    if users:
        call(pod.client, "/v3/auth/enable", timeout=20)
    assert accepts_login(pod, "root", CURRENT) == bool(users)


def replace_password(stateful_set, password):
    """Only in the Secret. The pods restart, since the agents stay logged in until then."""
    (stateful_set.bed.folder / "password").write_text(password)
    stateful_set.lose_nodes(*stateful_set.pods)
    stateful_set.return_nodes(*stateful_set.pods)


@pytest.mark.slow
def test_a_cluster_that_refuses_the_agent_is_not_taken_for_an_outage(bed, deploy):
    """The release was reinstalled empty, and the user has put the old password back into the Secret."""
    snapshot = lost_cluster(bed, {"root": LOST})
    pods = new_pods(bed, 3)
    west = start_with_auth(deploy(pods))
    replace_password(west, LOST)
    wait_until(lambda: all(accepts_login(pod, "root", CURRENT) for pod in pods), "the cluster serves")
    old = Cluster.of(pods[0])
    with nothing_changes(west):
        code, result = check_restore(west, snapshot)
        assert (code, result["step"]) == (0, "confirm") and result["plan"].endswith("quorum"), result
        assert check_restore(west, "--from-volume")[1]["reason"] == "rescue-not-needed"
    assert west.kubectl.usher("restore", "--from", snapshot, "--yes").outcome == COMPLETE
    client.ROOT_PASSWORD[:] = [LOST]
    client.HEADERS_OF.clear()
    assert_replaced(old, pods, has=["kept"])


@pytest.mark.slow
def test_a_rescue_with_a_new_password(bed, deploy):
    """The quorum is lost, and so is the Secret."""
    pods = new_pods(bed, 2)
    west = start_with_auth(deploy(pods))
    put_on_disk(pods, "kept")
    old = Cluster.of(pods[0])
    west.replace_volumes(pods[1])
    replace_password(west, "a new one")
    refused = west.kubectl.usher("rescue", "--yes")
    assert refused.outcome == (3, "restore-cannot-bootstrap") and RESET_PASSWORD in refused.output
    assert west.kubectl.usher("rescue", RESET_PASSWORD, "--yes").outcome == COMPLETE
    client.ROOT_PASSWORD[:] = ["a new one"]
    client.HEADERS_OF.clear()
    assert_replaced(old, pods, has=["kept"])


@pytest.mark.slow
def test_the_command_does_not_use_its_token_of_the_old_cluster(bed, deploy):
    """etcd would wait for the Raft index in that token, which the restored cluster has not reached."""
    west = start_with_auth(deploy(new_pods(bed)))
    pod, snapshot = west.pods[0], bed.folder / "snapshot.db"
    assert west.exec(pod, "snapshot", snapshot).returncode == 0
    for number in range(100):
        put(pod, f"later-{number}")
    done = west.exec(pod, "restore", snapshot, "--yes", "--timeout=60s")
    assert done.returncode == 0 and b"timed out" not in done.stdout and b"auth token" not in done.stdout, done


def test_a_lost_password_is_reset_through_a_volume(bed, deploy):
    """docs/security.md, "If root's password is lost". The agents get another password while the cluster is paused, as in a reinstall."""
    pods = new_pods(bed, 3)
    west = start_with_auth(deploy(pods))
    backup = bed.folder / "backup.db"
    assert west.exec(pods[0], "snapshot", backup).returncode == 0
    put_on_disk(pods, "kept")
    west.scale_to_zero()
    (bed.folder / "password").write_text("generated again")
    west.replicas = 3
    wait_until(lambda: all("--reset-root-password" in str(log_of(pod, "login-refused")) for pod in pods), "the agents name the way out")
    planned = west.kubectl.usher("restore", "--from", backup, RESET_PASSWORD, "--dry-run")
    assert "a backup may lack all writes since" in planned.output, planned
    saved = west.exec(pods[0], "snapshot", "-", "--from-volume")
    assert saved.returncode == 0 and b"revision" in saved.stderr, saved.stderr
    (bed.folder / "volume.db").write_bytes(saved.stdout)
    done = west.kubectl.usher("restore", "--from", bed.folder / "volume.db", RESET_PASSWORD, "--yes")
    assert done.outcome == COMPLETE, done
    client.ROOT_PASSWORD[:] = ["generated again"]
    client.HEADERS_OF.clear()
    assert "kept" in read_keys(pods[0].client)
