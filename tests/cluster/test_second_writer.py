"""A second cluster is created from production's values plus --restore-from, so it inherits production's backup location."""
import json
import subprocess

import pytest
from bed.bed import USHER
from bed.client import read_keys
from bed.process import wait_until
from bed.releases import programs_of
from bed.restore import COMPLETE, Cluster, deploy_fixture, put  # noqa: F401
from history_workload import restored
from s3_server import KEY, WRITER
from test_backup_histories import next_second
from test_continuous_backup import LOCATION, await_backup, s3  # noqa: F401

pytestmark = pytest.mark.slow


def two_writers(pod):
    return [warning for warning in json.loads(pod.probe("/status?own")[1])["warnings"] if "two clusters write" in json.dumps(warning)]


def snapshots_of(folder, pod):
    return sorted(folder.glob(f"etcd-*-{Cluster.of(pod).id:0>16}.db*"))


def start_production(bed, deploy, every="6h", **more):
    folder = bed.folder / "backups"
    folder.mkdir()
    values = {"USHER_SNAPSHOT_EVERY": every, "USHER_SNAPSHOT_TO": f"file:{folder}", **more}
    production = deploy(bed.set(1, "production"), env=values).start()
    production.folder, production.location, production.values = folder, f"file:{folder}", values
    wait_until(lambda: "snapshot" in production.record, "the first snapshot")
    write_and_save(production, production, "customer")
    return production


def write_and_save(production, site, key):
    put(site.pods[0], key)
    next_second()
    saved = site.exec(site.pods[0], "snapshot", production.location)
    assert saved.returncode == 0, saved.stderr


def start_from_backup(bed, deploy, production, name, size=1, **more):
    site = deploy(bed.set(size, name), env=production.values | {"USHER_RESTORE_FROM": production.location, **more}).start()
    wait_until(lambda: "snapshot" in site.record, f"the first snapshot of {name}")
    return site


def test_a_restore_in_production_does_not_take_the_copys_data(bed, deploy):
    production = start_production(bed, deploy)
    staging = start_from_backup(bed, deploy, production, "staging")
    write_and_save(production, staging, "test-data")
    named = snapshots_of(production.folder, staging.pods[0])[-1]

    done = production.kubectl.usher("restore", "--from", production.location, "--yes")
    assert done.outcome == COMPLETE, done.output
    assert "is a copy" in done.output and named.name in done.output
    assert read_keys(production.pods[0].client) & {"customer", "test-data"} == {"customer"}

    assert production.kubectl.usher("restore", "--from", f"file:{named}", "--yes").outcome == COMPLETE
    assert "test-data" in read_keys(production.pods[0].client)


def test_both_warn_and_a_recovery_takes_productions_data(bed, deploy):
    """Production writes nothing after the copy began. It lists the location every ten seconds."""
    production = start_production(bed, deploy, every="80s")
    staging = start_from_backup(bed, deploy, production, "staging")
    wait_until(lambda: two_writers(production.pods[0]) and two_writers(staging.pods[0]), "both clusters warn")
    assert "this cluster is a copy" in json.dumps(two_writers(staging.pods[0]))
    assert Cluster.of(staging.pods[0]).id in json.dumps(two_writers(production.pods[0]))
    production.scale_to_zero()
    write_and_save(production, staging, "test-data")

    recovered = start_from_backup(bed, deploy, production, "recovered")
    assert read_keys(recovered.pods[0].client) & {"customer", "test-data"} == {"customer"}
    write_and_save(production, recovered, "after-the-recovery")
    write_and_save(production, staging, "more-test-data")
    checked = recovered.exec(recovered.pods[0], "snapshot", production.location, "--check", "--output=json")
    assert json.loads(checked.stdout)["place"] == f"file:{snapshots_of(production.folder, recovered.pods[0])[-1]}"


def test_a_restore_into_an_empty_cluster_is_a_rehearsal_too(bed, deploy):
    production = start_production(bed, deploy)
    staging = deploy(bed.set(1, "staging"), env=production.values).start()
    assert staging.kubectl.usher("restore", "--from", production.location, "--yes").outcome == COMPLETE
    wait_until(lambda: snapshots_of(production.folder, staging.pods[0]), "the copy's first snapshot")
    write_and_save(production, production, "later")
    write_and_save(production, staging, "test-data")
    checked = staging.exec(staging.pods[0], "snapshot", production.location, "--check", "--output=json")
    assert json.loads(checked.stdout)["place"] == f"file:{snapshots_of(production.folder, production.pods[0])[-1]}"


@pytest.mark.parametrize("day, chosen", [("05", "a"), ("12", None)])
def test_a_copy_that_has_long_outlived_its_original_is_not_passed_over(bed, day, chosen):
    """The files are empty, so the check fails, and names the one that it read."""
    original, copy = f"etcd-20260102T000000Z-9-{'a' * 16}.db", f"etcd-202601{day}T000000Z-9-{'c' * 16}.db"
    (bed.folder / "backups/lineage").mkdir(parents=True)
    for name in (original, copy, f"lineage/{'c' * 16}-20260101T000001Z-from-{'a' * 16}-20260101T000000Z.gz"):
        (bed.folder / "backups" / name).touch()
    done = subprocess.run([USHER, "snapshot", f"file:{bed.folder}/backups", "--check", "--output=json"], capture_output=True, text=True, timeout=60)
    result = json.loads(done.stdout)
    assert original in result["message"] and (result["reason"] == "snapshot-ambiguous") == (copy in result["message"]) == (chosen is None), result


def test_a_recovered_cluster_is_no_copy_and_is_recovered_again(bed, deploy):
    """With three members, the one that read the backup need not take the first snapshot."""
    production = start_production(bed, deploy, USHER_SNAPSHOT_CHANGES="1s")
    parent = Cluster.of(production.pods[0]).id
    production.scale_to_zero()
    recovered = start_from_backup(bed, deploy, production, "recovered", size=3)
    await_backup(recovered.pods, put(recovered.pods[0], "after-the-recovery"))
    for pod in recovered.pods:
        wait_until(lambda: json.loads(pod.probe("/status?own")[1])["snapshots"]["location"]["state"] == "verified", "the location is verified")
        assert not two_writers(pod)
    assert list(production.folder.glob(f"lineage/{Cluster.of(recovered.pods[0]).id:0>16}-*-from-{parent:0>16}-*"))
    recovered.scale_to_zero()
    again = start_from_backup(bed, deploy, production, "again")
    assert {"customer", "after-the-recovery"} <= read_keys(again.pods[0].client)


def test_a_deleted_rehearsal_is_not_in_the_way_after_retention(bed, deploy):
    production = start_production(bed, deploy, every="3s", USHER_SNAPSHOT_KEEP="2")
    drill = start_from_backup(bed, deploy, production, "drill", USHER_SNAPSHOT_EVERY="6h")
    stray, = snapshots_of(production.folder, drill.pods[0])
    drill.scale_to_zero()
    wait_until(lambda: min(production.folder.glob("*.db")) == stray, "retention has deleted the earlier snapshots")
    done = production.kubectl.usher("restore", "--from", production.location, "--dry-run")
    assert done.code == 0 and stray.name not in done.output, done.output
    listed = production.exec(production.pods[0], "snapshot", production.location, "--list", "--output=json")
    assert [entry["place"] for entry in json.loads(listed.stdout)["snapshots"] if entry.get("is_copy")] == [f"file:{stray}"]

    wait_until(lambda: list(production.folder.glob("lineage/*-copy.gz")), "production has recorded the copy")
    production.scale_to_zero()
    older = subprocess.run([programs_of("efef1dad") / "etcd-usher", "snapshot", production.location, "--list"], capture_output=True, timeout=60)
    assert older.returncode == 0 and b"lineage" not in older.stdout
    for file in set(production.folder.glob("*.db")) - {stray}:
        file.unlink()
    refused = subprocess.run([USHER, "snapshot", production.location, "--check"], capture_output=True, text=True, timeout=60)
    assert refused.returncode != 0 and "those of a copy" in refused.stderr and stray.name in refused.stderr


def test_segments_reveal_a_copy_with_write_only_credentials_and_encryption(bed, deploy, s3):  # noqa: F811
    key = bed.folder / "backup.key"
    subprocess.run(["age-keygen", "-o", key], check=True, capture_output=True, timeout=30)
    recipient = subprocess.run(["age-keygen", "-y", key], check=True, capture_output=True, text=True, timeout=30).stdout.strip()
    values = {"USHER_SNAPSHOT_EVERY": "6h", "USHER_SNAPSHOT_CHANGES": "1s", "USHER_SNAPSHOT_TO": LOCATION, "USHER_SNAPSHOT_RECIPIENTS": recipient}
    production = deploy(bed.set(1, "production"), api_address=bed.address(201), env=values | s3.env(WRITER)).start()
    await_backup(production.pods, put(production.pods[0], "customer"))
    staging = deploy(bed.set(1, "staging"), api_address=bed.address(202),
                     env=values | s3.env(KEY) | {"USHER_RESTORE_FROM": LOCATION, "USHER_DECRYPTION_KEY": str(key)}).start()
    await_backup(staging.pods, put(staging.pods[0], "test-data"))
    next_second()
    revision = put(production.pods[0], "later")
    await_backup(production.pods, revision)
    await_backup(staging.pods, put(staging.pods[0], "more-test-data"))

    for flags in ([], [f"--to-revision={revision}"], [f"--to-time={next_second():%FT%TZ}"]):
        file = bed.folder / f"written-{len(list(bed.folder.glob('written-*')))}.db"
        done = subprocess.run([USHER, "snapshot", LOCATION, f"--write={file}", f"--decryption-key={key}", "--output=json", *flags], env=s3.env(KEY),
                              capture_output=True, text=True, timeout=120)
        assert json.loads(done.stdout).get("revision") == revision, done
    with restored(bed, file) as address:
        assert read_keys(address) & {"customer", "later", "test-data"} == {"customer", "later"}


def test_changes_by_time_are_those_of_the_cluster_that_is_asked(bed, deploy):
    production = start_production(bed, deploy, USHER_SNAPSHOT_CHANGES="1s")
    staging = start_from_backup(bed, deploy, production, "staging")
    await_backup(staging.pods)
    since = f"--from-time={next_second():%FT%TZ}"
    sites = {"test-data": staging, "real-data": production}
    for key, site in sites.items():
        await_backup(site.pods, put(site.pods[0], key))
    for key, site in sites.items():
        for flags in [since], [since, f"--to-time={next_second():%FT%TZ}"]:
            done = site.exec(site.pods[0], "changes", *flags)
            assert [name for name in sites if name.encode() in done.stdout] == [key], done
