"""--snapshot-keep together with continuous backup."""
import subprocess

import pytest
from bed import call
from bed.bed import USHER
from bed.process import wait_until
from bed.restore import put
from test_continuous_backup import await_backup, plain_pods


@pytest.mark.slow
def test_unscheduled_snapshots_do_not_use_up_the_retention(bed):
    """Two snapshots at an interval of 6 h should reach at least 6 h back."""
    folder = bed.folder / "backups"
    pod, = plain_pods(bed, folder, 1)
    pod.env_extra["USHER_SNAPSHOT_KEEP"] = "2"
    await_backup([pod.start_and_wait()])
    early = put(pod, "early")
    await_backup([pod], early)
    for role in ("one", "two"):
        compacted, before = put(pod, role), set(folder.glob("etcd-2*"))
        await_backup([pod], compacted)
        call(pod.client, "/v3/kv/compaction", {"revision": compacted, "physical": True}, timeout=30)
        call(pod.client, "/v3/auth/role/add", {"name": role})
        wait_until(lambda: set(folder.glob("etcd-2*")) - before, "a snapshot saves the role", 120)
    await_backup([pod])
    subprocess.run([USHER, "snapshot", f"file:{folder}", f"--to-revision={early}", f"--write={bed.folder / 'early.db'}"], env={}, check=True, timeout=120)
