"""A confirmation covers the situation that it was given in, and exit code 0 means that the cluster has the data."""
import json
import signal
import time

import pytest
from bed.bed import unless_refused
from bed.client import read_keys
from bed.process import wait_until
from bed.restore import COMPLETE, Cluster, assert_replaced, nothing_changes, printed_command, put, put_on_disk, save_snapshot
from bed.status import own_status


def test_the_same_snapshot_after_later_writes_is_not_reported_as_restored(bed, deploy):
    west = deploy(bed.set(1)).start()
    restore = ("restore", "--from", save_snapshot(west, "snapshot.db"), "--yes")
    assert west.kubectl.usher(*restore).outcome == COMPLETE
    with nothing_changes(west):
        assert west.kubectl.usher(*restore).outcome == COMPLETE
        put(west.pods[0], "later")
        refused = west.kubectl.usher(*restore)
        assert refused.outcome == (3, "restore-repeated") and "--again" in refused.output and "--from-cluster" in refused.output
    assert west.kubectl.usher(*restore, "--again").outcome == COMPLETE
    assert "later" not in read_keys(west.pods[0].client)


@pytest.mark.slow
def test_an_outage_that_ends_during_the_checks_ends_the_restore(bed, deploy):
    pods = bed.set(2)
    west = deploy(pods).start()
    older = save_snapshot(west, "older.db")
    put_on_disk(pods, "kept")
    west.lose_nodes(pods[1])
    wait_until(lambda: own_status(pods[0]).get("last_data"), "the survivor reports its volume")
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
    advice, = wait_until(lambda: [text for text in own_status(pods[0])["warnings"] if "`kubectl usher" in text],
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
    advice = wait_until(lambda: [text for text in own_status(pods[0]).get("warnings", []) if "`kubectl usher" in text],
                        "the status names a command", every=0.5)
    assert west.kubectl.usher(*printed_command(advice[0]), "--yes").outcome == COMPLETE
    assert_replaced(original, pods, has=["kept"])


@pytest.mark.slow
def test_a_newer_volume_that_returns_during_the_trial_ends_the_rescue(bed, deploy):
    pods = bed.set(3)
    west = deploy(pods).start()
    put_on_disk(pods, "early")
    west.lose_nodes(pods[0])
    wait_until(lambda: unless_refused(lambda: put(pods[1], "probe")), "two members serve")
    put_on_disk(pods[1:], "acknowledged")
    west.lose_nodes(*pods[1:])
    west.return_nodes(pods[0])
    run = west.kubectl.start_usher("rescue", "--gone=etcd-1,etcd-2", "--yes")
    wait_until((pods[0].plan / "etcd-restore-trial").exists, lambda: run.output, 120, every=0.005)
    launcher = pods[0].etcd
    launcher.signal(signal.SIGSTOP)  # the trial of a large database takes this long
    west.return_nodes(pods[1])
    wait_until(lambda: own_status(pods[1]).get("last_data"), "the agent of etcd-1 reports its volume")
    launcher.signal(signal.SIGCONT)
    assert run.wait().outcome == (1, "restore-withdrawn")
    wait_until(lambda: unless_refused(lambda: put(pods[0], "served")), "the old cluster serves")
    assert "acknowledged" in read_keys(pods[0].client)


@pytest.mark.slow
def test_an_old_unfinished_restore_does_not_stand_for_a_new_one(bed, deploy):
    """A node fails during the first restore, and the command is interrupted. The second follows a month later."""
    pods, location = bed.set(3), f"file:{bed.folder}"
    west = deploy(pods).start()
    assert west.exec(pods[0], "snapshot", location).returncode == 0
    original = Cluster.of(pods[0])
    west.api.when_request_is("started", lambda: west.unschedulable.add(pods[2]))
    run = west.kubectl.start_usher("restore", "--from", location, "--yes")
    wait_until(lambda: west.record.get("cluster-id") not in (None, "", original.id), lambda: run.output, 90)
    west.wait_ready(pods[:2])
    run.signal(signal.SIGKILL)
    wait_until(lambda: all(command.poll() is not None for command in west.commands), "the command in the pod ends")
    west.replicas = 2
    with west.api.lock:
        request = west.request
        assert request["state"] == "started"
        west.api.write_record({**west.record, "restore": json.dumps(request | {"time": request["time"] - 30 * 86400})})
    put(pods[0], "precious")
    assert west.exec(pods[0], "snapshot", location).returncode == 0
    assert west.kubectl.usher("restore", "--from", location, "--yes").outcome == (3, "restore-repeated")
