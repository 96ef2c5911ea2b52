"""Every release reads the backups of earlier ones. stored-backup/ has an encrypted snapshot and two segments of format 1: never regenerate it."""
import shutil
import subprocess
from pathlib import Path

import pytest
from bed.bed import USHER
from history_workload import Record, State, assert_snapshot

STORED = Path(__file__).parent / "stored-backup"
NEWEST = {b"leased": Record(b"1", 3, 3, 1, 7), b"marker": Record(b"marker", 2, 5, 2, 0), b"\xff\0": Record(b"\0v", 4, 4, 1, 0)}
BEFORE_THE_DELETE = NEWEST | {key: Record(b"\0v", 4, 4, 1, 0) for key in (b"/a/1", b"/a/2")}


@pytest.mark.parametrize(("target", "expected"), [([], State(6, NEWEST)), (["--to-revision=5"], State(5, BEFORE_THE_DELETE))], ids=["newest", "time"])
def test_a_backup_of_segment_format_1_is_restored(bed, target, expected):
    location, file = shutil.copytree(STORED / "location", bed.folder / "location"), bed.folder / "written.db"
    subprocess.run([USHER, "snapshot", f"file:{location}", f"--write={file}", f"--decryption-key={STORED / 'test-only.key'}", *target],
                   env={}, check=True, timeout=60)
    assert assert_snapshot(bed, file, expected) == {7: 3600}
