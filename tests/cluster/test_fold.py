"""Snapshots that were rewound or folded, restored in a real etcd and compared with the original's keys at that revision."""
import random
import subprocess

import pytest

from bed.bed import USHER, built_tool
from bed.client import call
from history_workload import UNKNOWN_TTL, Workload, assert_snapshot, leases_of, restored, state_at


def save(address, file):
    subprocess.run([USHER, "snapshot", file, f"--endpoints=http://{address}"], check=True, timeout=120)
    return file


def rewind(file, revision):
    out = file.with_name("out.db")
    subprocess.run([built_tool("fold_tool"), file, file, str(revision), out], check=True, timeout=120)
    return out


def bump_of(bed):
    return 0 if bed.version == "3.4" else 1_000_000


def test_rewind_to_random_revisions(bed):
    pod, = bed.grow(bed.set(1))
    workload, chance = Workload(pod.client, seed=1), random.Random(1)
    newest = workload.run(250)
    file, granted = save(pod.client, bed.folder / "base.db"), leases_of(pod.client)
    for revision, bump in (chance.randrange(2, newest), 0), (chance.choice(workload.delete_revisions), bump_of(bed)), (newest, 0):
        expected = state_at(pod.client, revision)
        ended = {record.lease: UNKNOWN_TTL for record in expected.keys.values() if record.lease in workload.revoked}
        assert assert_snapshot(bed, rewind(file, revision), expected, bump=bump) == {**granted, **ended}
