"""A confirmation covers the situation that it was given in, and exit code 0 means that the cluster has the data."""
import json
import time

import pytest
from bed.client import read_keys
from bed.process import wait_until
from bed.restore import (COMPLETE, Cluster, assert_replaced, deploy_fixture, nothing_changes,  # noqa: F401
                         printed_command, put, put_on_disk, save_snapshot)


def status_of(pod):
    return json.loads(pod.probe("/status?own")[1] or "{}")


def test_the_same_snapshot_after_later_writes_is_not_reported_as_restored(bed, deploy):
    west = deploy(bed.set(1)).start()
    restore = ("restore", "--from", save_snapshot(west, "snapshot.db"), "--yes")
    assert west.kubectl.usher(*restore).outcome == COMPLETE
    with nothing_changes(west):
        assert west.kubectl.usher(*restore).outcome == COMPLETE
        put(west.pods[0], "later")
        assert west.kubectl.usher(*restore).outcome == (3, "restore-repeated")
    assert west.kubectl.usher(*restore, "--again").outcome == COMPLETE
    assert "later" not in read_keys(west.pods[0].client)


@pytest.mark.slow
def test_an_outage_that_ends_during_the_checks_ends_the_restore(bed, deploy):
    pods = bed.set(2)
    west = deploy(pods).start()
    older = save_snapshot(west, "older.db")
    put_on_disk(pods, "kept")
    west.lose_nodes(pods[1])
    wait_until(lambda: status_of(pods[0]).get("last_data"), "the survivor reports its volume")
    asked = []
    answer = west.api._answer
    west.api._answer = lambda path: (asked.append(path), answer(path))[1]
    run = west.kubectl.start_usher("restore", "--from", older, "--yes")
    wait_until(lambda: sum("pods/etcd-1" in path for path in asked) >= 3, "the command has observed the outage")
    west.return_nodes(pods[1])
    assert run.wait().outcome == (3, "restore-changed") and not west.request
    west.wait_ready()
    assert "kept" in read_keys(pods[0].client)


@pytest.mark.slow
def test_the_command_in_the_status_is_accepted_as_printed(bed, deploy):
    pods = bed.set(3)
    west = deploy(pods).start()
    put_on_disk(pods, "kept")
    original = Cluster.of(pods[0])
    west.lose_nodes(*pods[1:])
    advice, = wait_until(lambda: [text for text in status_of(pods[0])["warnings"] if "`kubectl usher" in text],
                         "the status names a command", every=0.5)
    assert "split brain" in advice
    began = time.monotonic()
    assert west.kubectl.usher(*printed_command(advice), "--yes").outcome == COMPLETE
    print(f"the rescue took {time.monotonic() - began:.1f} s")
    assert_replaced(original, pods[:1], has=["kept"])


@pytest.mark.slow
def test_the_advice_knows_a_snapshot_that_the_record_does_not(bed, deploy):
    pods = bed.set(2)
    backups = bed.folder / "backups"
    backups.mkdir()
    west = deploy(pods, env={"USHER_SNAPSHOT_EVERY": "24h", "USHER_SNAPSHOT_TO": f"file:{backups}"}).start()
    wait_until(lambda: "snapshot" in west.record, "the first scheduled snapshot", 120)
    put(pods[0], "kept")
    assert west.exec(pods[0], "snapshot", f"file:{backups}").returncode == 0
    original = Cluster.of(pods[0])
    west.replace_volumes(*pods)
    advice = wait_until(lambda: [text for text in status_of(pods[0]).get("warnings", []) if "`kubectl usher" in text],
                        "the status names a command", every=0.5)
    assert west.kubectl.usher(*printed_command(advice[0]), "--yes").outcome == COMPLETE
    assert_replaced(original, pods, has=["kept"])
