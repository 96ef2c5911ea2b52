"""The kubectl plugin of 0.3.0, a bash script that users have installed, works with today's agent. These tests ignore USHER_PLUGIN."""
import tarfile

import pytest
from bed import call
from bed.client import encode, read_keys
from bed.everyday import assert_member_replaced, members, result_of
from bed.process import wait_until
from bed.releases import LAST_WITH_SCRIPT, file_of
from bed.restore import COMPLETE, Cluster, archives_of, assert_replaced, put, put_on_disk

pytestmark = pytest.mark.one_version


@pytest.fixture
def script(tmp_path):
    path = tmp_path / "kubectl-usher"
    path.write_text(file_of(LAST_WITH_SCRIPT, "plugin/kubectl-usher"))
    path.chmod(0o755)
    return path


def result(site, *arguments):
    """Runs a command that must succeed, and returns its JSON result."""
    done = site.kubectl.usher(*arguments, "-o", "json")
    assert done.code == 0 and result_of(done)["ok"], done.output
    return result_of(done)


def test_inspection_and_maintenance(bed, install, script):
    west = install(bed.set(1))
    west.kubectl.plugin, pod = script, west.pods[0]
    revision = put(pod, "deleted")
    call(pod.client, "/v3/kv/deleterange", {"key": encode("deleted")})

    assert result(west, "status")["cluster"]["voters"] == 1
    assert [one["name"] for one in result(west, "version")["pods"]] == [pod.name]
    assert result(west, "verify")["reason"] == "verify-same"
    assert "Next: " in result(west, "explain", "data-torn")["text"]
    assert result(west, "changes")["largest_delete"]
    result(west, "undelete", "deleted", f"--to-revision={revision}", "--yes")
    result(west, "defrag", "--keep=1", "--yes")
    assert "deleted" in read_keys(pod.client)
    result(west, "report", "report.tar.gz")
    with tarfile.open(west.folder / "report.tar.gz") as report:
        assert [entry.size for entry in report if entry.name.endswith("/problems.txt")] == [0]


@pytest.mark.slow
def test_replace_approve_and_remove_member(bed, install, script):
    first, replaced, lost = pods = bed.set(3)
    west = install(pods, env={"USHER_STALE_DATA": "refuse"})
    west.kubectl.plugin = script
    put(first, "kept")
    before = members(first)

    assert west.kubectl.usher("replace", replaced.name, "--yes").code == 3, "the pod asks for a permit to archive its data"
    result(west, "approve", replaced.name, "--yes")
    result(west, "replace", replaced.name, "--wait")
    assert_member_replaced(west, replaced, before)

    west.lose_nodes(lost)
    removal = "remove-member", lost.flags["name"], "--yes"
    wait_until(lambda: west.kubectl.usher(*removal, "--dry-run").code == 0, "the member is known to be dead", 90, every=1)
    assert result(west, *removal)["members"] == [before[lost.peer]]
    assert set(members(first)) == {first.peer, replaced.peer}


@pytest.mark.slow
def test_snapshot_restore_and_rescue(bed, install, script):
    pods = bed.set(2)
    west = install(pods)
    west.kubectl.plugin = script
    put(pods[0], "kept")
    result(west, "snapshot", "save", "etcd.db")
    put(pods[0], "later")
    original = Cluster.of(pods[0])

    assert west.kubectl.usher("restore", "--from=etcd.db", "--yes").outcome == COMPLETE
    assert_replaced(original, pods, has=["kept"], lacks=["later"])
    assert archives_of(pods[0])
    result(west, "archives", pods[0].name, "--delete-replaced", "--yes")
    assert not archives_of(pods[0])

    put_on_disk(pods, "on-the-volume")
    restored = Cluster.of(pods[0])
    west.replace_volumes(pods[0])
    wait_until(lambda: pods[0].probe()[0] == 503 and not west.is_ready(pods[1]), "the quorum is lost")
    assert west.kubectl.usher("rescue", "--yes").outcome == COMPLETE
    assert_replaced(restored, pods, has=["kept", "on-the-volume"])


@pytest.mark.slow
def test_migrate(bed, deploy_site, script):
    source = bed.set(2, "west")
    target = bed.set(2, "east", join=source, bootstrap="never")
    west, east = deploy_site(source).start(), deploy_site(target)
    east.kubectl.plugin = script
    put(source[0], "kept")
    original = Cluster.of(source[0])
    migrate = "migrate", "--from-namespace=west", "--to-namespace=east"

    assert result(east, *migrate, "--snapshot=before.db")["status"] == "paused"
    assert set(members(target[0])) == {pod.peer for pod in source + target}
    assert result(east, *migrate, "--clients=moved")["status"] == "complete"
    assert west.replicas == 0 and set(members(target[0])) == {pod.peer for pod in target}
    assert Cluster.of(target[0]).id == original.id and "kept" in read_keys(target[0].client)
