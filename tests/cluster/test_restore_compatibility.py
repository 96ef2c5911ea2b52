"""Today's plugin with pods of the first release, and that release's plugin with today's pods. All programs are the real ones."""
import pytest
from bed.process import wait_until
from bed.restore import Cluster, assert_replaced, deploy_fixture, is_archived, nothing_changes, put, put_on_disk, save_snapshot  # noqa: F401
from test_rolled_back import programs_of
from test_versions import needs

pytestmark = [pytest.mark.slow, pytest.mark.one_version]  # building the first release takes a minute
FIRST_RELEASE = "e1081cf"
CHANGES_OF_THE_OLD_SEQUENCE = {"annotate", "scale", "set", "patch"}


def deploy_with_old_pods(bed, deploy, size, old_ordinals):
    pods = bed.set(size)
    for ordinal in old_ordinals:
        pods[ordinal].programs = programs_of(FIRST_RELEASE)
    return deploy(pods).start()


def restore_then_rescue(west):
    pods, kubectl = west.pods, west.kubectl
    kubectl.allowed_changes = CHANGES_OF_THE_OLD_SEQUENCE
    put(pods[0], "kept")
    snapshot = save_snapshot(west, "snapshot.db")
    put_on_disk(pods, "later")
    original = Cluster.of(pods[0])
    assert kubectl.usher("restore", "--from", snapshot, "--yes").code == 0
    assert_replaced(original, pods, has=["kept"], lacks=["later"])
    assert all(is_archived(pod, "later") for pod in pods) and "scale" in kubectl.changes

    put_on_disk(pods, "on-the-volume")
    restored = Cluster.of(pods[0])
    west.replace_volumes(pods[0])
    wait_until(lambda: pods[0].probe()[0] == 503 and not west.is_ready(pods[1]), "the quorum is lost")
    assert kubectl.usher("rescue", "--yes").code == 0
    assert_replaced(restored, pods, has=["kept", "on-the-volume"])
    assert "permit" not in west.record and west.replicas == len(pods)


@pytest.mark.parametrize("old_ordinals", [(0, 1), (0,), (1,)], ids=["all-old", "first-old", "second-old"])
def test_new_plugin_and_old_pods(bed, deploy, old_ordinals):
    needs("3.6")
    bed.version = "3.6"  # with 3.4, the first release's rescue waits for the members of the cluster that was restored
    west = deploy_with_old_pods(bed, deploy, 2, old_ordinals)
    restore_then_rescue(west)
    assert "etcd-usher.io/restoring" not in west.annotations


def test_old_plugin_and_new_pods(bed, deploy):
    plugin = programs_of(FIRST_RELEASE).parents[1] / "plugin/kubectl-usher"
    west = deploy(bed.set(2)).start()
    west.kubectl.plugin = plugin
    restore_then_rescue(west)


def test_new_plugin_refuses_what_is_unsafe_with_old_pods(bed, deploy):
    west = deploy_with_old_pods(bed, deploy, 1, [0])
    snapshot, template, usher = save_snapshot(west, "snapshot.db"), dict(west.env), west.kubectl.usher
    truncated = bed.folder / "truncated.db"
    truncated.write_bytes(snapshot.read_bytes()[:-100])
    unsafe = {
        "whenScaled": ({"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}, {}),
        "partition": ({"updateStrategy": {"rollingUpdate": {"partition": 1}}}, {}),
        "USHER_BOOTSTRAP": ({}, {"USHER_BOOTSTRAP": "never"}),
        "USHER_EXPECT_CLUSTER_ID": ({}, {"USHER_EXPECT_CLUSTER_ID": west.record["cluster-id"]}),
    }
    with nothing_changes(west):
        for setting, (spec, env) in unsafe.items():
            west.spec, west.env = spec, template | env
            for command in (["restore", "--from", snapshot], ["rescue"]):
                refused = usher(*command, "--yes")
                assert refused.code == 3 and setting in refused.output
        west.spec, west.env = {}, template
        for arguments in (["--from", truncated], ["--from", "file:/nowhere"], ["--join"], ["--wait"], ["--cancel"]):
            assert usher("restore", *arguments, "--yes").code == 3
        assert usher("restore", "--from", snapshot).code == 2
        assert usher("restore", "--from", snapshot, "--dry-run").code == 0
