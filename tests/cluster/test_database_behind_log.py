"""After a power cut, a member's database is older than its WAL. The agents' advice keeps the writes, or states their loss first."""
import json
import shutil
import time

import pytest
from bed.client import read_keys
from bed.logs import log_of
from bed.process import wait_until
from bed.restore import COMPLETE, put, put_on_disk
from bed.volumes import add_wal_volume
from mixed_volumes import REPLAYING_VERSIONS, copy_wal, stated_loss

pytestmark = [pytest.mark.slow, pytest.mark.every_version]

LATE_KEYS = {f"late-{number}" for number in range(150)} | {"last", "last-flushed"}
LOSSES = (len(LATE_KEYS), len(LATE_KEYS) + 1)  # the old database may also lack "early-flushed" (put_on_disk)


def back_off(pod):
    """As the kubelet does, waits before it restarts an etcd that has exited."""
    start_etcd, started_at = pod.start_etcd, [0.0]

    def start_if_due():
        if time.monotonic() - started_at[0] > 4:
            started_at[0] = time.monotonic()
            start_etcd()
    pod.start_etcd = start_if_due


def cut_power(bed, deploy, size, damaged, is_empty=False, snapshot_count=20):
    """Leaves the nodes down. The first `damaged` databases lack LATE_KEYS."""
    pods = bed.set(size)
    for pod in pods:
        pod.etcd_flags = [f"--snapshot-count={snapshot_count}"]
    west = deploy(pods).start()
    put_on_disk(pods, "early")
    old = {pod: (pod.data / "member/snap/db").read_bytes() for pod in pods[:damaged]}
    for number in range(150):
        put(pods[0], f"late-{number}")
    put_on_disk(pods, "last")
    west.lose_nodes(*pods)
    for pod in pods:
        back_off(pod)
    for pod, database in old.items():
        (pod.data / "member/snap/db").write_bytes(b"" if is_empty else database)
    return west


def await_entry(pod, reason):
    return wait_until(lambda: log_of(pod, reason), f"{pod.name} reports {reason}", 120, every=0.5)[0]


def run(west, pod, *words):
    done = west.exec(pod, *words)
    return done.returncode, " ".join((done.stdout + done.stderr).decode().split())


@pytest.mark.versions(*REPLAYING_VERSIONS)
@pytest.mark.parametrize("size, damaged, is_empty", [(1, 1, False), (1, 1, True), (3, 2, False), (3, 3, False)],
                         ids=["only_older", "only_empty", "two_of_three", "three_of_three"])
def test_the_advised_replay_keeps_every_write(bed, deploy, size, damaged, is_empty):
    west = cut_power(bed, deploy, size, damaged, is_empty)
    west.return_nodes(*west.pods)
    for pod in west.pods[:damaged]:
        assert "`etcd-usher replay-wal`" in await_entry(pod, "data-damaged-wait")["next"]
        assert not log_of(pod, "etcd-ends")
    refused = west.kubectl.usher("rescue", "--yes")
    assert refused.outcome[0] == 3 and "replay-wal" in refused.output, refused.output

    for pod in west.pods[:damaged]:
        code, output = run(west, pod, "replay-wal")
        assert code == 0 or log_of(pod, "archive-damaged"), output  # the first ones may have formed a quorum
    west.wait_ready()
    assert all(LATE_KEYS | {"early"} <= read_keys(pod.client) for pod in west.pods)
    bed.check_hashes(west.pods)
    assert run(west, west.pods[0], "replay-wal")[0] == 3, "it must not touch the files of a running etcd"


@pytest.mark.versions(*REPLAYING_VERSIONS)
def test_a_corrupt_database_is_named_and_each_step_leads_to_the_restart(bed, deploy):
    """The kubelet waits up to five minutes before it restarts etcd, so the user sees the state after the replay for long."""
    west = cut_power(bed, deploy, size=1, damaged=0)
    pod, = west.pods
    database = pod.data / "member/snap/db"
    database.write_bytes(b"\xff" * database.stat().st_size)
    west.return_nodes(pod)
    await_entry(pod, "data-damaged-wait")
    start_etcd, pod.start_etcd = pod.start_etcd, lambda: None

    def status():
        return " ".join(west.kubectl.usher("status").output.split())
    wait_until(lambda: "the database is corrupt" in status() and "`etcd-usher replay-wal`" in status(), status)

    for _ in range(2):
        code, output = run(west, pod, "replay-wal")
        assert code == 0 and "at its next start" in output, output
    refused = west.kubectl.usher("rescue", "--yes")
    assert refused.outcome[0] == 3, refused.output
    code, output = run(west, pod, "snapshot", bed.folder / "saved.db", "--from-volume")
    assert code == 1 and "is empty" in output and "until etcd has restarted" in output, output

    pod.start_etcd = start_etcd
    west.wait_ready()
    assert LATE_KEYS | {"early"} <= read_keys(pod.client)
    assert "replay-wal" not in status()


@pytest.mark.versions("3.7")
def test_without_a_replay_the_loss_is_stated_before_the_advised_restore(bed, deploy):
    west = cut_power(bed, deploy, size=1, damaged=1)
    pod, = west.pods
    west.return_nodes(pod)
    await_entry(pod, "data-damaged-wait")
    assert west.kubectl.usher("rescue", "--yes").outcome[0] == 3
    code, output = run(west, pod, "replay-wal")
    assert code == 3 and stated_loss(output) in LOSSES and "--from-volume" in output, output

    file = bed.folder / "saved.db"
    code, output = run(west, pod, "snapshot", file, "--from-volume")
    assert code == 0 and stated_loss(output) in LOSSES, output
    refused = west.kubectl.usher("restore", "--from", file, "--yes")
    assert refused.outcome == (3, "rescue-unread") and "--allow-older" in refused.output
    assert west.kubectl.usher("restore", "--from", file, "--allow-older", "--yes").outcome == COMPLETE
    assert "early" in read_keys(pod.client)


def test_a_quorum_replaces_the_member(bed, deploy):
    west = cut_power(bed, deploy, size=3, damaged=1)
    west.return_nodes(*west.pods)
    assert "older than the Raft log" in json.dumps(await_entry(west.pods[0], "archive-damaged"))
    west.wait_ready()
    assert LATE_KEYS <= read_keys(west.pods[0].client)


def test_a_rescue_counts_the_writes_that_only_the_wal_has(bed, deploy):
    """The database only lags, which is no damage. A wrong flag keeps etcd from replaying the WAL."""
    west = cut_power(bed, deploy, size=1, damaged=1, snapshot_count=10000)
    pod, = west.pods
    pod.etcd_flags = ["--auto-compaction-mode=nonsense", "--auto-compaction-retention=1"]
    west.return_nodes(pod)
    assert "intact" not in json.dumps(await_entry(pod, "etcd-ends"))
    unconfirmed = west.kubectl.usher("rescue")
    assert unconfirmed.outcome == (2, "restore-checked"), unconfirmed.output
    assert stated_loss(" ".join(unconfirmed.output.split())) in LOSSES, unconfirmed.output
    pod.etcd_flags = []
    west.wait_ready()
    assert LATE_KEYS <= read_keys(pod.client)


@pytest.mark.versions(*REPLAYING_VERSIONS)
def test_a_missing_database_is_rebuilt(bed, deploy):
    west = cut_power(bed, deploy, size=1, damaged=0)
    pod, = west.pods
    (pod.data / "member/snap/db").unlink()
    west.return_nodes(pod)
    assert "`etcd-usher replay-wal`" in json.dumps(await_entry(pod, "data-unreadable"))
    assert run(west, pod, "replay-wal")[0] == 0
    west.wait_ready()
    assert LATE_KEYS | {"early"} <= read_keys(pod.client)


def test_a_lost_data_volume_is_rebuilt_from_the_wal_volume(bed, deploy):
    pod, = bed.set(1)
    add_wal_volume(pod)
    west = deploy([pod]).start()
    put_on_disk([pod], "early")
    west.replace_volumes(pod)  # only the data volume
    await_entry(pod, "data-unreadable")
    assert run(west, pod, "replay-wal")[0] == 0
    west.wait_ready()
    assert "early" in read_keys(pod.client)


def test_a_database_that_is_newer_than_the_wal_is_restored_with_every_write(bed, deploy):
    pod, = bed.set(1)
    west = deploy([pod]).start()
    copy_wal(pod.data / "member/wal", bed.folder / "old-wal")
    for key in LATE_KEYS:
        put(pod, key)
    put_on_disk([pod], "newest")
    west.lose_nodes(pod)
    shutil.rmtree(pod.data / "member/wal")
    (bed.folder / "old-wal").rename(pod.data / "member/wal")
    west.return_nodes(pod)

    file = bed.folder / "saved.db"
    wait_until(lambda: west.has_started(pod) and run(west, pod, "snapshot", file, "--from-volume")[0] == 0, "a snapshot", every=1)
    restored = west.kubectl.usher("restore", "--from", file, "--yes")
    assert restored.outcome == COMPLETE, restored.output
    assert LATE_KEYS | {"newest"} <= read_keys(pod.client)
