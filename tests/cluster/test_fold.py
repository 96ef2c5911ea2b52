"""Snapshots that were rewound or folded, restored in a real etcd and compared with the original's keys at that revision."""
import random
import shutil
import struct
import subprocess

import pytest

import snapshot_files
from bed import client
from bed.bed import USHER
from bed.client import call, post
from bed.process import wait_until
from history_workload import EVERYTHING, UNKNOWN_TTL, State, Workload, assert_keys, assert_snapshot, b64, leases_of, restored, state_at

BRANCH_CHILDREN = 123  # keys of 17 bytes in a page of 4096
LEAF_VALUE = b64(b"x" * 3900)  # one such record fills a leaf


def save(address, file):
    """The command copies a snapshot whose revision is the target. One more write makes it rewind to every revision so far."""
    call(address, "/v3/kv/put", {"key": b64(b"later")}, 60)
    subprocess.run([USHER, "snapshot", file, f"--endpoints=http://{address}"], check=True, timeout=300)
    return file


def write(source, revision, out):
    out.unlink(missing_ok=True)
    return subprocess.run([USHER, "snapshot", source, f"--to-revision={revision}", f"--write={out}"], capture_output=True, text=True, timeout=300)


def rewind(source, revision):
    out = source.with_name(f"revision-{revision}.db")
    done = write(source, revision, out)
    assert done.returncode == 0, done.stdout + done.stderr
    return out


def assert_unreachable(source, revision, oldest):
    out = source.with_name("refused.db")
    done = write(source, revision, out)
    assert done.returncode != 0 and str(oldest) in done.stdout + done.stderr and not out.exists(), done


def bump_of(bed):
    return 0 if bed.version == "3.4" else 1_000_000


def check_random_revisions(bed, seed, requests, count):
    pod, = bed.grow(bed.set(1))
    workload, chance = Workload(pod.client, seed), random.Random(seed)
    compacted = workload.run(requests // 4)
    call(pod.client, "/v3/kv/compaction", {"revision": compacted, "physical": True})
    newest = workload.run(requests)
    file, granted = save(pod.client, bed.folder / "base.db"), leases_of(pod.client)
    deletes = [revision for revision in workload.delete_revisions if revision > compacted]
    targets = [chance.choice(deletes), chance.randrange(compacted, newest), compacted, newest, *chance.sample(range(compacted, newest), count)]
    for number, revision in enumerate(targets[:count]):
        expected = state_at(pod.client, revision)
        ended = {record.lease: UNKNOWN_TTL for record in expected.keys.values() if record.lease in workload.revoked}
        assert assert_snapshot(bed, rewind(file, revision), expected, bump=0 if number % 2 else bump_of(bed)) == {**granted, **ended}
    assert_unreachable(file, compacted - 1, compacted)


def test_a_rewind_equals_the_original(bed):
    check_random_revisions(bed, seed=1, requests=160, count=2)


@pytest.mark.slow
def test_a_rewind_equals_the_original_at_many_revisions(bed):
    check_random_revisions(bed, seed=2, requests=800, count=10)


def fold(folder, revision):
    out = folder.with_name(f"{folder.name}-{revision}.db")
    done = write(f"file:{folder}", revision, out)
    assert done.returncode == 0 and "segment" in done.stdout, done
    return out


def check_continuous_backup(bed, seed, requests, count):
    """The last fold starts from the result of the first."""
    def wait_for_upload(revision):
        wait_until(lambda: any(int(path.name.split("-")[1]) >= revision for path in folder.glob("changes-*/*.gz")), f"revision {revision} is uploaded")
    pod, = bed.grow(bed.set(1))
    workload, folder, again = Workload(pod.client, seed), bed.folder / "backup", bed.folder / "again"
    workload.run(requests // 2)
    folder.mkdir()
    pod.sidecar.kill()
    pod.start_sidecar("--snapshot-every=6h", "--snapshot-changes=1s", f"--snapshot-to=file:{folder}")
    wait_until(lambda: workload.run(1) and list(folder.glob("*.db")) and list(folder.glob("changes-*/*.gz")), "the backup starts", every=0.3)
    first = workload.run(5) + 1
    wait_for_upload(workload.run(requests // 2))
    newest = workload.run(requests // 2)
    deletes = [revision for revision in workload.delete_revisions if first < revision < newest]
    states = [state_at(pod.client, revision) for revision in random.Random(seed).sample(range(first, newest), count) + deletes[-count:] + [newest]]
    live = leases_of(pod.client)
    wait_for_upload(newest)
    pod.kill()
    files = [fold(folder, state.revision) for state in states[:-1]]
    base = max(folder.glob("*.db")).name.split("-")
    shutil.copytree(folder, again, ignore=shutil.ignore_patterns("*.db"))
    shutil.copy(files[0], again / "-".join([*base[:2], str(states[0].revision), base[3]]))
    for number, (file, expected) in enumerate(zip([*files, fold(again, newest)], states)):
        leases = assert_snapshot(bed, file, expected, workload.ttls, bump=bump_of(bed) if number % 2 else 0)
        assert all(ttl == live.get(lease, ttl) for lease, ttl in leases.items())


@pytest.mark.every_version
def test_a_snapshot_and_its_segments_equal_the_original(bed):
    check_continuous_backup(bed, seed=8, requests=120, count=1)


@pytest.mark.slow
def test_a_snapshot_and_its_segments_equal_the_original_at_many_revisions(bed):
    check_continuous_backup(bed, seed=9, requests=600, count=4)


@pytest.mark.slow
@pytest.mark.every_version
def test_a_database_without_keys(bed):
    """At revision 1, and at a delete that was compacted. etcd 3.4 keeps no record of that."""
    pod, = bed.grow(bed.set(1))
    Workload(pod.client, seed=3).run(20)
    assert_snapshot(bed, rewind(save(pod.client, bed.folder / "used.db"), 1), State(1, {}))
    deleted = int(call(pod.client, "/v3/kv/deleterange", EVERYTHING)["header"]["revision"])
    call(pod.client, "/v3/kv/compaction", {"revision": deleted, "physical": True})
    file = rewind(save(pod.client, bed.folder / "emptied.db"), deleted)
    assert_snapshot(bed, file, State(deleted, {}))
    assert_snapshot(bed, file, State(deleted, {}), bump=1000, version="3.5" if bed.version == "3.4" else None)


@pytest.mark.slow
def test_the_snapshot_of_a_restored_cluster(bed):
    """It has etcdutl's empty record, and no revisions between the restored one and that record."""
    pod, = bed.grow(bed.set(1))
    target = Workload(pod.client, seed=4).run(60) - 5
    with restored(bed, rewind(save(pod.client, bed.folder / "first.db"), target), bump_of(bed)) as address:
        start = state_at(address)
        middle = state_at(address, Workload(address, seed=5).run(60) - 5)
        file = save(address, bed.folder / "second.db")
    assert_keys(start, state_at(pod.client, target))
    assert_unreachable(file, start.revision - 1, start.revision)
    for expected in start, middle:
        assert_snapshot(bed, rewind(file, expected.revision), expected, bump=bump_of(bed))


@pytest.mark.slow
@pytest.mark.parametrize("page_bytes", [16384, 65536])
def test_other_page_sizes(bed, page_bytes):
    """bbolt keeps the page size of an existing file, as an arm64 machine would have created it."""
    pod, = bed.grow(bed.set(1))
    seed = bed.folder / "seed.db"
    seed.write_bytes(snapshot_files.with_pages_of(page_bytes, rewind(save(pod.client, seed), 1).read_bytes()))
    with restored(bed, seed) as address:
        expected = state_at(address, Workload(address, seed=6).run(150) - 10)
        file = save(address, bed.folder / "base.db")
    assert struct.unpack_from("<I", file.read_bytes(), 24) == (page_bytes,)
    assert_snapshot(bed, rewind(file, expected.revision), expected)


def check_leaf_counts(bed, counts):
    """bbolt panics at a compaction below a branch with one child. Each key here is one leaf."""
    pod, = bed.grow(bed.set(1))
    revisions, written = [], 0
    for count in counts:
        while written < count:
            numbers = range(written, min(written + 100, count))
            puts = [{"request_put": {"key": b64(b"%06d" % number), "value": LEAF_VALUE}} for number in numbers]
            revision, written = int(call(pod.client, "/v3/kv/txn", {"success": puts}, 60)["header"]["revision"]), numbers.stop
        revisions.append(revision)
    file = save(pod.client, bed.folder / "base.db")
    for revision in revisions:
        out = rewind(file, revision)
        assert_snapshot(bed, out, state_at(pod.client, revision))
        out.unlink()


def test_one_leaf_more_than_a_branch_holds(bed):
    check_leaf_counts(bed, [BRANCH_CHILDREN + 1, BRANCH_CHILDREN + 2])


@pytest.mark.slow
def test_the_boundaries_of_the_lower_levels(bed):
    check_leaf_counts(bed, [1, 2, 3, *(branches * BRANCH_CHILDREN + more for branches in (1, 2) for more in range(3))])


@pytest.mark.slow
@pytest.mark.one_version
def test_the_boundaries_of_the_third_level(bed):
    check_leaf_counts(bed, [branches * BRANCH_CHILDREN + more for branches in (BRANCH_CHILDREN, BRANCH_CHILDREN + 1) for more in (1, 2)])


@pytest.mark.slow
def test_a_cluster_bootstraps_from_a_rewind_with_a_new_root_password(bed, monkeypatch):
    bed.etcd_of(bed.version, "etcdutl")
    source, = bed.grow(bed.set(1, "source"))
    expected = state_at(source.client, Workload(source.client, seed=7).run(60) - 5)
    for user in "root", "app":
        call(source.client, "/v3/auth/user/add", {"name": user, "password": f"old {user}"}, 20)
    for number in range(150):  # several pages of users
        call(source.client, "/v3/auth/user/add", {"name": f"{number:0100}", "options": {"no_password": True}}, 20)
    call(source.client, "/v3/auth/user/grant", {"user": "root", "role": "root"}, 20)
    call(source.client, "/v3/auth/enable", timeout=20)
    source.stop(hook=False)
    subprocess.run([USHER, "snapshot", bed.folder / "base.db", "--from-volume", f"--data-dir={source.data}"], check=True, timeout=60)
    (bed.folder / "password").write_text("new\n")
    monkeypatch.setattr(client, "ROOT_PASSWORD", ["new"])
    monkeypatch.setattr(client, "HEADERS_OF", {})
    pod, = bed.set(1, user="root", password_file=bed.folder / "password")
    pod.env_extra = {"USHER_RESTORE_FROM": f"file:{rewind(bed.folder / 'base.db', expected.revision)}", "USHER_RESET_ROOT_PASSWORD": "true"}
    pod.start_and_wait()
    assert_keys(state_at(pod.client), expected)
    assert post(pod.client, "/v3/auth/authenticate", {"name": "app", "password": "old app"}, 20)["token"]
    assert len(call(pod.client, "/v3/auth/user/list")["users"]) == 152
