"""Restores without Kubernetes: `etcd-usher restore` with a set record in a shared file, and the permit restore=CLUSTER_ID."""
import json
import os
import subprocess

import pytest
from bed.bed import etcd_binary
from bed.process import wait_until
from bed.restore import Cluster, assert_replaced, is_archived, put, put_on_disk
from bed.stateful_set import environment_of


def usher(machine, *words):
    """Runs a command with the machine's settings, while etcd is restarted whenever it exits, as systemd does."""
    with subprocess.Popen([machine.usher, *words], env={"PATH": os.environ["PATH"], **environment_of(machine)}, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, text=True) as command:
        def has_exited():
            for other in machine.bed.pods:
                if not other.etcd.is_running and other.sidecar.is_running:
                    other.start_etcd()
            return command.poll() is not None
        try:
            wait_until(has_exited, f"etcd-usher {words[0]} exits", 180, every=0.2)
        finally:
            command.kill()
        return command.returncode, command.stdout.read()


def restore(machine, *words):
    """Returns the exit code and the reason."""
    code, output = usher(machine, "restore", "--output=json", *words)
    return code, json.loads(output)["reason"]


@pytest.mark.slow
def test_restore_and_rescue_with_a_record_file(bed):
    etcd_binary(bed.version, "etcdutl")
    first, second = machines = bed.grow(bed.set(2))
    put_on_disk(machines, "kept")
    snapshot = bed.folder / "snapshot.db"
    assert usher(first, "snapshot", snapshot)[0] == 0
    put_on_disk(machines, "later")
    original = Cluster.of(first)
    assert usher(second, "restore", snapshot)[0] == 2, "neither a terminal nor --yes"
    assert restore(second, snapshot, "--dry-run") == (0, "restore-checked") and "restore" not in bed.record()
    assert usher(second, "restore", snapshot, "--yes")[0] == 0
    restored = assert_replaced(original, machines, has=["kept"], lacks=["later"])
    assert all(is_archived(machine, "later") for machine in machines)
    assert restore(first, snapshot, "--yes") == (3, "restore-repeated"), "it was written to since"
    assert Cluster.of(first) == restored

    put_on_disk(machines, "on-the-volume")
    second.kill()
    assert usher(first, "restore", "--from-volume", f"--gone={second.name}", "--yes")[0] == 0
    assert_replaced(restored, [first], has=["kept", "on-the-volume"])


@pytest.mark.slow
@pytest.mark.versions("3.5", "3.6", "3.7")  # 3.4 cannot raise revisions
def test_a_cluster_that_was_created_from_a_snapshot(bed):
    """Its revisions were raised without a request. The record must remember that, even if all data is lost."""
    etcd_binary(bed.version, "etcdutl")
    source, = bed.grow(bed.set(1, "source"))
    put(source, "kept")
    snapshot = bed.folder / "snapshot.db"
    assert usher(source, "snapshot", snapshot)[0] == 0
    source.kill()
    machine, = bed.grow(bed.set(1, restore_from=f"file:{snapshot}"))
    wait_until(lambda: "restore" in bed.record(), bed.record)
    created = Cluster.of(machine)
    machine.kill()
    machine.lose_volume()
    bed.record_path("west").write_text(json.dumps({**bed.record(), "permit": f"restore={created.id}"}))
    assert_replaced(created, [machine.start_and_wait()], has=["kept"])


@pytest.mark.every_version
def test_the_permit_twice_never_lowers_the_revision(bed):
    """Both times from the same snapshot, so the same bump alone would lead to the same revision."""
    etcd_binary(bed.version, "etcdutl")
    machine, = bed.grow(bed.set(1))
    put(machine, "kept")
    snapshot = bed.folder / "snapshot.db"
    assert usher(machine, "snapshot", snapshot)[0] == 0
    machine.flags["restore-from"] = f"file:{snapshot}"
    for key in ("before-the-first", "before-the-second"):
        put_on_disk([machine], key)
        old = Cluster.of(machine)
        machine.kill()
        bed.record_path("west").write_text(json.dumps({**bed.record(), "permit": f"restore={old.id}"}))
        assert_replaced(old, [machine.start_and_wait()], has=["kept"], lacks=[key])
    assert is_archived(machine, "before-the-first") and is_archived(machine, "before-the-second") and "permit" not in bed.record()
