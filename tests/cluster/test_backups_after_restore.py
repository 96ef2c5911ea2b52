"""Scheduled snapshots across a restore, which the sidecars outlive."""
import json

from bed.process import wait_until
from bed.restore import COMPLETE, Cluster, deploy_fixture, put  # noqa: F401


def snapshots_of(pod):
    return json.loads(pod.probe("/status?own")[1])["snapshots"]


def wait_for_backup(pods, backups):
    """Returns the serving cluster's snapshot, once every agent reports it. None may report another one meanwhile."""
    suffix = f"-{Cluster.of(pods[0]).id:0>16}.db"

    def reported():
        lasts = [snapshots_of(pod)["last"] for pod in pods]
        assert all(last["place"].endswith(suffix) for last in lasts if last), lasts
        return all(lasts)
    wait_until(reported, "every agent reports a snapshot of this cluster", 90)
    return sorted(backups.glob(f"*{suffix}"))[-1]


def test_each_restored_cluster_is_backed_up_at_once_and_the_earlier_snapshots_stay(bed, deploy):
    backups = bed.folder / "backups"
    backups.mkdir()
    pods = bed.set(3)
    west = deploy(pods)
    west.env |= {"USHER_SNAPSHOT_EVERY": "24h", "USHER_SNAPSHOT_TO": f"file:{backups}", "USHER_SNAPSHOT_KEEP": "1"}
    west.start()
    taken = [wait_for_backup(pods, backups)]
    for key in ("first", "second"):
        put(pods[0], key)
        restored = west.kubectl.usher("restore", "--from", f"file:{taken[-1]}", "--allow-older", "--yes")
        assert restored.outcome == COMPLETE
        taken.append(wait_for_backup(pods, backups))
    assert all(path.exists() for path in taken) and len(set(taken)) == 3, sorted(backups.iterdir())
