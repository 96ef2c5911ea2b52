"""Data that was damaged while its etcd was down, as after a power cut on a bad disk: a lost volume that is still there."""
import pytest
from bed.bulk_writes import put_small_keys
from bed.damage import garble, keep_starting


def break_database(pod):
    """From its first page after the two that name the root: whatever is there, etcd needs some of it."""
    path = pod.data / "member/snap/db"
    garble(path, 2 * 4096, path.stat().st_size // 2)


def cut_database(pod):
    with open(pod.data / "member/snap/db", "r+b") as file:
        file.truncate(3 * 4096)


def break_wal(pod):
    path = sorted((pod.data / "member/wal").glob("*.wal"))[-1]
    garble(path, len(path.read_bytes().rstrip(b"\0")) // 2, 4096)


def archives(pod):
    return [path.name for path in pod.data.iterdir() if "archive" in path.name and path.is_dir()]


def lines(pod, word):
    return [line for line in (pod.folder / "sidecar.log").read_text(errors="replace").splitlines() if word in line]


@pytest.mark.parametrize("damage", [break_database, pytest.param(cut_database, marks=pytest.mark.slow), break_wal])
def test_damaged_data_is_a_lost_volume(bed, damage):
    """Two others have all of it: the copy is moved aside, kept, and the pod joins anew by itself."""
    pods = bed.grow(bed.set(3, leave="asked"))
    put_small_keys(pods[0])
    bed.settle(pods)
    hurt, before = pods[2], pods[2].member_id
    hurt.stop()
    damage(hurt)
    hurt.start()
    keep_starting(hurt, lambda: hurt.probe()[0] == 200, lambda: f"it joins anew: {hurt.probe('/readyz?verbose')}")
    assert hurt.member_id != before and len(archives(hurt)) == 1, archives(hurt)
    assert lines(hurt, "archive-damaged")
    bed.check(pods)


def test_damaged_data_stays_while_nobody_can_spare_it(bed):
    """One of two: without it there is no quorum, and this may be all that is left."""
    pods = bed.grow(bed.set(2, leave="asked"))
    put_small_keys(pods[0])
    hurt = pods[1]
    hurt.stop()
    break_wal(hurt)
    hurt.start()
    keep_starting(hurt, lambda: lines(hurt, "data-damaged-wait"), "it says that the others cannot spare it")
    assert not archives(hurt)


def test_a_wrong_flag_costs_no_volume(bed):
    """An etcd that ends at each start for another reason: the data is whole, and nobody touches it."""
    pods = bed.grow(bed.set(3, leave="asked"))
    hurt, before = pods[2], pods[2].member_id
    hurt.stop()
    hurt.etcd_flags = ["--auto-compaction-mode=nonsense", "--auto-compaction-retention=1"]
    hurt.start()
    keep_starting(hurt, lambda: lines(hurt, "etcd-not-up"), "it says that the data is whole")
    assert not archives(hurt) and before in [int(member["ID"]) for member in bed.members(pods[0])]
    hurt.etcd_flags = []
    keep_starting(hurt, lambda: hurt.probe()[0] == 200, "with the right flag it is ready")
    assert hurt.member_id == before
    bed.check(pods)
