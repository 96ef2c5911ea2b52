"""What `status` says about the backup is true of the location, or is marked as unverified."""
import json
import re
import subprocess
import time

import pytest
from backup_directory import take_snapshot, write_snapshot
from backup_status import await_location_state
from bed.bed import USHER
from bed.logs import log_of
from bed.process import wait_until
from bed.restore import put
from bed.status import page_of, snapshot_status
from continuous_backup import assert_restorable, await_backup, changes, plain_pods, secure_pods, snapshots_in_bucket, start_secure_pods
from s3_server import KEY, WRITER, Refusal, S3Server

pytestmark = pytest.mark.slow


def readers(bed, server, size):
    """They list the location every ten seconds, and no scheduled snapshot follows the first within 80 s."""
    pods = secure_pods(bed, server, size)
    for pod in pods:
        pod.env_extra |= {**server.env(KEY), "USHER_SNAPSHOT_EVERY": "80s"}
    return start_secure_pods(bed, pods)


@pytest.mark.parametrize("deleted", ["", "/changes-"], ids=["everything", "the-segments"])
def test_lost_files_are_reported_and_replaced(bed, s3, deleted):
    pods = readers(bed, s3, 2)
    revision = put(pods[0], "saved")
    await_backup(pods, revision)
    await_location_state(pods, "verified", revision)
    s3.room = -1  # uploads fail, so that the loss can be observed
    for name in [name for name in list(s3.objects["backups"]) if deleted in name]:
        del s3.objects["backups"][name]
    await_location_state(pods, "incomplete")
    wait_until(lambda: all(changes(pod)["restorable_revision"] < revision for pod in pods), "no member calls the revision restorable")
    assert "incomplete: " in page_of(pods[0])
    warnings = [entry for pod in pods for entry in log_of(pod, "snapshot-missing")]
    assert "share the same directory" in str(warnings), "a directory that the pods do not share looks the same as deleted files"

    s3.room = None
    await_location_state(pods, "verified", revision)
    assert_restorable(bed, s3, await_backup(pods))


@pytest.mark.parametrize("key", [KEY, WRITER], ids=["may-list", "write-only"])
def test_another_endpoint_is_another_location(bed, s3, key):
    pods, new = start_secure_pods(bed, secure_pods(bed, s3, 2)), S3Server(bed.address(211))
    try:
        for pod in reversed(pods):
            pod.stop()
            pod.env_extra |= new.env(key)
            pod.start_and_wait()
        assert_restorable(bed, new, await_backup(pods))
    finally:
        new.close()


def test_write_only_credentials_leave_the_location_unverified(bed, s3):
    pod, = start_secure_pods(bed, secure_pods(bed, s3, 1))
    problem = wait_until(lambda: snapshot_status(pod)["location"]["problem"], "a listing has failed")
    assert "AccessDenied" in problem and snapshot_status(pod)["location"]["state"] == "unverified"
    assert "unverified: " in page_of(pod)
    warnings = json.loads(pod.probe("/status?own")[1])["warnings"]
    assert all(re.match(r"etcd 3[\d.]+ \(", warning) for warning in warnings), "the only warnings are about known bugs of this etcd version"
    assert len(snapshots_in_bucket(s3)) <= 2  # the second is for `auth enable`


def test_a_script_that_moves_each_snapshot_away_causes_few_more(bed):
    folder = bed.folder / "backups"
    folder.mkdir()
    pod, = bed.set(1, leave="asked")
    pod.env_extra |= {"USHER_SNAPSHOT_EVERY": "40s", "USHER_SNAPSHOT_TO": f"file:{folder}"}
    pod.start_and_wait()
    seen, end = set(), time.monotonic() + 35
    while time.monotonic() < end:
        for file in folder.glob("*.db"):
            seen.add(file.name)
            file.unlink()
        time.sleep(0.02)
    assert 2 <= len(seen) <= 5, seen


def test_the_interval_starts_at_the_time_of_day(bed):
    folder = bed.folder / "backups"
    folder.mkdir()
    moment_s = (int(time.time()) + 20) // 60 * 60 + 60
    pod, = bed.set(1, leave="asked")
    pod.env_extra |= {"USHER_SNAPSHOT_EVERY": "1d", "USHER_SNAPSHOT_AT": time.strftime("%H:%M", time.gmtime(moment_s)), "USHER_SNAPSHOT_TO": f"file:{folder}"}
    pod.start_and_wait()
    wait_until(lambda: len(list(folder.glob("*.db"))) == 2, "the first snapshot, and the scheduled one", 150)
    assert time.strftime("etcd-%Y%m%dT%H%M", time.gmtime(moment_s)) in max(folder.glob("*.db")).name


@pytest.mark.one_version
@pytest.mark.parametrize("code, reason", [("NoSuchBucket", "snapshot-not-found"), ("", "snapshot-unreadable")], ids=["the-store", "a-proxy"])
def test_only_the_stores_own_404_shows_that_there_is_no_backup(s3, code, reason):
    def run(*words):
        return subprocess.run([USHER, *words], env=s3.env(KEY), capture_output=True, text=True, timeout=60)
    s3.refuse = Refusal(404, code, "not found")
    checked = run("check-location", "s3://backups/etcd", "a1")
    assert (checked.returncode == 0) == ("does not exist" in run("snapshot", "s3://backups/etcd", "--list").stderr) == bool(code), checked
    assert json.loads(run("snapshot", "s3://backups/etcd", "--check", "--output=json").stdout)["reason"] == reason


@pytest.mark.one_version
def test_an_outage_of_the_store_proves_nothing_about_its_contents(bed, deploy, s3):
    west = deploy(bed.set(1), env={"USHER_SNAPSHOT_EVERY": "40s", "USHER_SNAPSHOT_TO": "s3://backups/etcd", **s3.env(KEY)}).start()
    pod, = west.pods
    await_location_state([pod], "verified")
    s3.objects["backups"][f"etcd/etcd-{time.strftime('%Y%m%dT%H%M%SZ', time.gmtime(time.time() + 1))}-9-{'f' * 16}.db"] = b""
    wait_until(lambda: log_of(pod, "snapshot-two-writers"), "the second writer is reported")
    s3.refuse = Refusal(503, "ServiceUnavailable", "down for maintenance")
    refused = west.kubectl.usher("restore", "--from", "s3://backups/etcd", "--yes")
    assert refused.outcome == (3, "snapshot-unreadable") and "down for maintenance" in refused.output, refused.output
    await_location_state([pod], "unverified")
    assert "two clusters write" in json.dumps(json.loads(pod.probe("/status?own")[1])["warnings"])


@pytest.mark.one_version
def test_damage_that_a_listing_shows_is_reported(bed):
    folder = bed.folder / "backups"
    pod, = plain_pods(bed, folder, 1)
    await_backup([pod.start_and_wait()])
    await_location_state([pod], "verified")
    first, = folder.glob("etcd-2*")
    assert time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(snapshot_status(pod)["location"]["oldest_restorable_at"])) in first.name

    revision = put(pod, "saved")
    await_backup([pod], revision)
    take_snapshot(pod, folder).write_bytes(b"")
    first.unlink()
    await_location_state([pod], "verified", revision)
    assert write_snapshot(bed, folder).get("revision") == revision
    pod.await_warning(f"and now has {revision}")

    newest = max(folder.glob("etcd-2*"))
    newest.rename(newest.with_name(newest.name.replace(f"Z-{revision}-", "Z-900-")))
    await_location_state([pod], "incomplete", 900)
    assert "etcd_usher_backup_restore_blocked 1\n" in pod.probe("/metrics")[1] and log_of(pod, "backup-not-restorable")
    wait_until(lambda: log_of(pod, "changes-diverged"), "the agent stops its uploads and its retention")
