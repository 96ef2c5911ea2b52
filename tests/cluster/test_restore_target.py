"""Restoring a running or lost cluster to its newest change, a revision or a time, with TLS and authentication."""
import datetime
import gzip
import json
import shutil
import subprocess

import pytest
from bed import client
from bed.auth import accepts_login
from bed.bed import USHER
from bed.logs import log_of
from bed.process import unless_refused, wait_until
from bed.restore import COMPLETE, Cluster, nothing_changes, put, put_on_disk, save_snapshot
from bed.restore_steps import check_restore, run_restore
from bed.root_password import CURRENT, RESET_PASSWORD, start_with_auth
from bed.tls import Authority, tls_pod
from history_workload import Workload, assert_keys, state_at
from s3_server import KEY, Refusal

BUMP = 1_000_000_000


def secure_pods(bed, count, set_name="west"):
    authority = Authority(bed.folder, f"{set_name}-ca")
    (bed.folder / "password").write_text(CURRENT)
    client.ROOT_PASSWORD[:] = [CURRENT]
    server = authority.server([bed.address(number) for number in range(1, 8)])
    flags = {**authority.client(), "user": "root", "password_file": bed.folder / "password"}
    pods = [tls_pod(bed, authority, server, f"etcd-{i}", set_name=set_name, **flags) for i in range(count)]
    for pod in pods:
        pod.flags["endpoints"] = ",".join(other.secure for other in pods)
    return pods


def start_with_backup(bed, deploy, count=1, location=None, **env):
    """Returns when the continuous backup follows a snapshot that has the user root."""
    folder = bed.folder / "backups"
    folder.mkdir()
    west = start_with_auth(deploy(secure_pods(bed, count)))
    west.scale_to_zero()
    west.location, west.backups = location or f"file:{folder}", folder
    west.env |= {"USHER_SNAPSHOT_EVERY": "6h", "USHER_SNAPSHOT_TO": west.location, "USHER_SNAPSHOT_CHANGES": "1s", **env}
    west.start()
    wait_until(lambda: put(west.pods[0], "probe") and ranges(west), "the first segment is uploaded", every=1)
    return west


def ranges(west):
    listed = west.exec(west.pods[0], "snapshot", west.location, "--list", "--output=json")
    return json.loads(listed.stdout).get("changes", {}).get("ranges", [])


def shipped(west):
    """The cluster's keys, once the backup has them."""
    state = state_at(west.pods[0].client)
    wait_until(lambda: any(span["last_revision"] == state.revision for span in ranges(west)), lambda: (state.revision, ranges(west)), every=0.5)
    return state


def assert_restored(west, expected, above=0):
    """`above` is a revision that clients have seen. etcd 3.4 cannot raise revisions."""
    client.HEADERS_OF.clear()
    found = state_at(west.pods[-1].client)
    assert_keys(found, expected)
    assert found.revision >= max(above, expected.revision) + BUMP or west.pods[0].version == "3.4"


@pytest.mark.every_version
def test_a_running_cluster_goes_back_to_a_time_and_then_forward_on_its_old_timeline(bed, deploy):
    west = start_with_backup(bed, deploy)
    pod, = west.pods
    workload = Workload(pod.client, seed=5)
    workload.run(30)
    early, moment = shipped(west), datetime.datetime.now().astimezone().isoformat()
    workload.run(30)
    late, old = shipped(west), Cluster.of(pod)
    with nothing_changes(west):
        plan = west.exec(pod, "restore", west.location, f"--to-time={moment}", "--dry-run").stdout.decode()
        assert f"Revision {early.revision}, received at" in plan, plan
        assert "\n> target " in plan and plan.count("\n  changes ") == 1 and "newer than the chosen" not in plan, plan
        assert run_restore(west, f"--to-revision={late.revision + 1}") == (3, "target-not-in-backup")
    assert west.kubectl.usher("restore", "--from", west.location, f"--to-time={moment}", "--yes").outcome == COMPLETE
    assert_restored(west, early, above=late.revision)
    first = Cluster.of(pod)
    for same in f"--to-time={moment}", f"--to-revision={early.revision}":
        assert run_restore(west, same) == COMPLETE and Cluster.of(pod) == first != old
    assert run_restore(west, f"--to-revision={late.revision}") == COMPLETE
    assert_restored(west, late, above=first.revision)


@pytest.mark.slow
def test_two_histories_are_refused_before_anything_stops(bed, deploy):
    west = start_with_backup(bed, deploy)
    shipped(west)
    segment = max(west.backups.glob("changes-*/*.gz"))
    assert west.exec(west.pods[0], "snapshot", west.location).returncode == 0
    segment.write_bytes(gzip.compress(gzip.decompress(segment.read_bytes()).replace(b"probe", b"other")))
    with nothing_changes(west):
        assert run_restore(west) == (3, "backup-diverged")
    assert run_restore(west, source=f"file:{max(west.backups.glob('etcd-2*'))}") == COMPLETE


@pytest.mark.slow
def test_a_confirmation_covers_the_revision_that_was_shown(bed, deploy):
    west = start_with_backup(bed, deploy)
    shown = shipped(west)
    plan = check_restore(west, west.location)[1]["plan"]
    put(west.pods[0], "after the check")
    later = shipped(west)
    with nothing_changes(west):
        assert run_restore(west, f"--expect-plan={plan}", f"--to-revision={later.revision}") == (3, "restore-changed")
    assert run_restore(west, f"--expect-plan={plan}") == COMPLETE
    assert_restored(west, shown, above=later.revision)


@pytest.mark.slow
def test_all_volumes_are_lost(bed, deploy, s3):
    """Three members, an encrypted backup in S3, and a lost password."""
    right, wrong = bed.folder / "right.key", bed.folder / "wrong.key"
    for key in right, wrong:
        subprocess.run(["age-keygen", "-o", key], check=True, capture_output=True)
    recipient = subprocess.run(["age-keygen", "-y", right], check=True, capture_output=True, text=True).stdout.strip()
    west = start_with_backup(bed, deploy, 3, "s3://backups/west", USHER_SNAPSHOT_RECIPIENTS=recipient, **s3.env(KEY))
    Workload(west.pods[0].client, seed=6).run(60)
    newest = shipped(west)
    snapshot = max(name for name in s3.objects["backups"] if name.endswith(".db.gz.age"))
    (bed.folder / "password").write_text("a new one")
    client.ROOT_PASSWORD[:] = ["a new one"]
    west.replace_volumes(*west.pods)
    log = west.pods[0].folder / "sidecar.log"
    wait_until(lambda: f"restore --from {west.location} " in log.read_text(), "the log advises the location, not a snapshot", 120)
    flags = RESET_PASSWORD, f"--decryption-key={right}"
    with nothing_changes(west):
        assert run_restore(west, RESET_PASSWORD) == (3, "snapshot-key-missing")
        assert run_restore(west, RESET_PASSWORD, f"--decryption-key={wrong}") == (3, "snapshot-key-wrong")
        code, older = check_restore(west, f"s3://backups/{snapshot}", *flags)
        assert (code, older["reason"]) == (3, "restore-older") and f"--to-revision={newest.revision}" in older["message"], older
        assert run_restore(west, *flags, f"--to-revision={newest.revision - 1}") == (3, "restore-older")
    assert west.kubectl.usher("restore", "--from", west.location, *flags, "--yes").outcome == COMPLETE
    assert_restored(west, newest)
    assert accepts_login(west.pods[0], "root", "a new one")


@pytest.mark.slow
def test_a_gap_is_refused_before_anything_stops_and_the_advice_works(bed, deploy):
    west = start_with_backup(bed, deploy)
    states = [put(west.pods[0], f"key-{number}") and shipped(west) for number in range(3)]
    west.scale_to_zero()
    lost, = west.backups.glob(f"changes-*/*-{states[1].revision:019}-*")
    lost.write_bytes(lost.read_bytes()[:-5])

    east = deploy(secure_pods(bed, 1, "east"), bed.address(201), env={"USHER_RESTORE_FROM": west.location})
    east.replicas = 1
    advice = f"etcd-usher snapshot {west.location} --to-revision={states[0].revision} --write=NAME.db"
    wait_until(lambda: advice in str(log_of(east.pods[0], "no-snapshot")), lambda: log_of(east.pods[0], "no-snapshot"))
    east.scale_to_zero()
    subprocess.run([USHER, *advice.split()[1:]], cwd=west.backups, check=True)
    east.env["USHER_RESTORE_FROM"] += "/NAME.db"
    assert_restored(east.start(), states[0])

    east.location = west.location
    with nothing_changes(east):
        assert run_restore(east) == (3, "backup-gap")


@pytest.mark.slow
def test_a_new_cluster_starts_from_the_newest_change(bed, deploy):
    west = start_with_backup(bed, deploy)
    Workload(west.pods[0].client, seed=7).run(30)
    newest = shipped(west)
    assert_restored(deploy(secure_pods(bed, 1, "east"), bed.address(201), env={"USHER_RESTORE_FROM": west.location}).start(), newest)


@pytest.mark.slow
def test_two_targets_in_one_snapshot_are_two_restores(bed, deploy):
    west = start_with_auth(deploy(secure_pods(bed, 1)))
    workload = Workload(west.pods[0].client, seed=8)
    first, second, last = [state_at(west.pods[0].client, workload.run(15)) for _ in range(3)]
    snapshot = save_snapshot(west, "etcd.db")
    assert run_restore(west, f"--to-revision={first.revision}", source="-", stdin=snapshot.read_bytes()) == COMPLETE
    assert_restored(west, first, above=last.revision)
    restored = Cluster.of(west.pods[0])
    assert run_restore(west, f"--to-revision={first.revision}", source=snapshot) == COMPLETE and Cluster.of(west.pods[0]) == restored
    for flags, expected in ([f"--to-revision={second.revision}"], second), ([], last):
        assert run_restore(west, *flags, source=snapshot) == COMPLETE
        assert_restored(west, expected)


@pytest.mark.slow
def test_a_rescue_is_rewound(bed, deploy):
    west = start_with_auth(deploy(secure_pods(bed, 3)))
    wanted = state_at(west.pods[0].client, Workload(west.pods[0].client, seed=9).run(20))
    last = put_on_disk(west.pods, "unwanted")
    west.replace_volumes(*west.pods[1:])
    target = f"--to-revision={wanted.revision}"
    wait_until(lambda: check_restore(west, "--from-volume", target)[1]["reason"] == "restore-older", lambda: check_restore(west, "--from-volume", target))
    assert run_restore(west, target, "--allow-older", source="--from-volume") == COMPLETE
    assert_restored(west, wanted, above=last)
    restored = Cluster.of(west.pods[0])
    assert run_restore(west, target, "--allow-older", source="--from-volume") == COMPLETE and Cluster.of(west.pods[0]) == restored


@pytest.mark.slow
def test_a_rescue_with_write_only_credentials_knows_of_newer_changes(bed, deploy, s3):
    west = start_with_backup(bed, deploy, 3, "s3://backups/west", **s3.env(KEY))
    survivor, older = west.pods[0], bed.folder / "older"
    west.scale_to_zero()
    shutil.copytree(survivor.data / "member", older)
    west.env |= s3.env()
    west.start()
    newest = [put(survivor, f"only-in-the-backup-{number}") for number in range(3)][-1]
    progress = survivor.data / "usher-changes.json"
    wait_until(lambda: json.loads(progress.read_text())["progress"]["restorable_revision"] == newest, progress.read_text)
    west.lose_nodes(*west.pods)
    shutil.rmtree(survivor.data / "member")
    older.rename(survivor.data / "member")
    west.replace_volumes(*west.pods[1:])
    west.return_nodes(survivor)
    wait_until(lambda: check_restore(west, "--from-volume")[1]["reason"] == "restore-older", lambda: check_restore(west, "--from-volume"))
    assert f"the continuous backup in {west.location} (revision {newest}," in check_restore(west, "--from-volume")[1]["message"]


@pytest.mark.slow
def test_a_rescue_does_not_trust_a_partial_listing(bed, deploy, s3):
    west = start_with_backup(bed, deploy, 3, "s3://backups/west", **s3.env(KEY))
    others = west.pods[1:]
    put_on_disk(west.pods, "last")
    shipped(west)
    west.lose_nodes(*others)
    west.replace_volumes(*others)
    wait_until(lambda: check_restore(west, "--from-volume")[1]["reason"] == "restore-checked", lambda: check_restore(west, "--from-volume"), 90)

    s3.page = 1
    for flags, reason in ((), "restore-older"), (("--allow-older",), "restore-checked"):
        s3.faults.append(("GET .*continuation-token=.*prefix=west%2Fchanges-[0-9a-f]", Refusal(403, "AccessDenied", "Access Denied")))
        result = check_restore(west, "--from-volume", *flags)[1]
        assert result["reason"] == reason and not s3.faults, result


@pytest.mark.slow
@pytest.mark.versions("3.5")
def test_a_cluster_goes_back_to_the_previous_minor_version_with_its_later_writes(bed, deploy):
    """docs/upgrades.md, "Go back to the previous minor version"."""
    def restart_with(version):
        west.scale_to_zero()
        for pod in west.pods:
            pod.version = version
        west.replicas = len(west.pods)
    west = start_with_backup(bed, deploy, count=2)
    before_upgrade = max(west.backups.glob("*.db*"))
    restart_with("3.6")
    wait_until(lambda: unless_refused(lambda: west.pods[0].status()["storageVersion"].startswith("3.6")), "etcd has raised its version")
    put(west.pods[0], "after the upgrade")
    expected = shipped(west)
    restart_with("3.5")
    done = west.kubectl.usher("restore", "--from", f"file:{before_upgrade}", f"--to-revision={expected.revision}", "--yes")
    assert done.outcome == COMPLETE, done.output
    assert_restored(west, expected)
    assert west.pods[0].status()["version"].startswith("3.5")
