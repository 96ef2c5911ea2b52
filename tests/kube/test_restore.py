"""Restores where Kubernetes makes a difference: other shapes of pods, no pods at all, and dead nodes. test_disaster.py has the long scenario."""
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from lab import Lab
from release import ONE_POD_PER_NODE, Release, call, client, encode, read_keys
from restores import Shell, advice_in, cluster_id, lose_volumes, workload

RESTORE = "kubectl usher restore --from etcd.db --yes"
EXTENDED = [pytest.mark.slow, pytest.mark.extended]


def put(release, key):
    call(release.address("etcd-0"), "/v3/kv/put", {"key": encode(key), "value": encode("x")}, 20)


def install_and_save(release, folder, replicas=3, **values):
    """The snapshot etcd.db has the key `saved`; the cluster also has `later`."""
    shell = Shell(release.lab, release.namespace, folder)
    release.install(replicas, **values)
    put(release, "saved")
    shell.save_snapshot()
    put(release, "later")
    return shell


def gone_flag_in(refusal):
    return re.search(r"--gone=[\w,-]+", refusal).group(0)


def check_restored(release, old_cluster, replicas=3, keys=("saved",)):
    release.check(replicas)
    assert cluster_id(release) != old_cluster
    assert read_keys(release.address("etcd-0")) & {"saved", "later"} == set(keys)


@pytest.mark.parametrize("values", [
    pytest.param({}, id="default"),
    pytest.param({"usher.mode": "plain"}, id="plain-sidecar", marks=EXTENDED),
    pytest.param({"podManagementPolicy": "OrderedReady", "updateStrategy.type": "OnDelete"}, id="ordered-ready", marks=EXTENDED),
    pytest.param({"persistence.enabled": "false"}, id="empty-dir", marks=EXTENDED),
    pytest.param({"usher.leaveBy": "leave-first"}, id="leave-first", marks=EXTENDED)])
def test_a_running_cluster_is_restored_in_its_pods(lab, namespace, tmp_path, values):
    release = Release(lab, namespace)
    shell = install_and_save(release, tmp_path, **values)
    old, before = cluster_id(release), workload(release)
    shell.run(RESTORE)
    check_restored(release, old)
    assert workload(release) == before
    assert not [pod for pod in release.pods() if '"refuse: ' in release.log(pod)]


@pytest.mark.slow
@pytest.mark.extended
def test_deleting_the_pod_ends_the_restart_back_off(lab, namespace, tmp_path):
    """The kubelet delays the second restart of a container, and so the trial. The deleted pod is the one that bootstraps, and runs the command."""
    def is_backing_off():
        return "running" not in release.container("etcd-0", "etcd")["state"]
    release = Release(lab, namespace)
    shell = install_and_save(release, tmp_path)
    shell.run(RESTORE)
    old, uid = cluster_id(release), release.uid("etcd-0")
    put(release, "later")
    with ThreadPoolExecutor() as pool:
        restore = pool.submit(shell.run, f"{RESTORE} --again")
        lab.wait(is_backing_off, "the restore waits for etcd's container", 120)
        release.end_pods("etcd-0")
        assert "Done." in restore.result()
    check_restored(release, old)
    assert release.uid("etcd-0") != uid


@pytest.mark.slow
@pytest.mark.extended
def test_pods_that_wait_in_their_init_container_are_restored(lab, namespace, tmp_path):
    """No sidecar runs, so no agent answers on the network."""
    release = Release(lab, namespace)
    shell = install_and_save(release, tmp_path, usher__mode="plain")
    old = cluster_id(release)
    lose_volumes(release, "etcd-0", "etcd-1", "etcd-2")
    lab.wait(lambda: all(release.log(pod, "usher-init") for pod in release.pods()), "all init containers run", 180, 1)
    shell.run(RESTORE)
    check_restored(release, old)


@pytest.mark.slow
def test_ordered_ready_starts_only_the_first_pod_after_the_loss(lab, namespace, tmp_path):
    """The other pods do not exist until the first is ready, so the user has to declare their volumes lost."""
    release = Release(lab, namespace)
    shell = install_and_save(release, tmp_path, podManagementPolicy="OrderedReady")
    old = cluster_id(release)
    release.kubectl("delete", "pvc", "--all", "--wait=false")
    release.end_pods("--all", "--grace-period=0", "--force")
    lab.wait(lambda: list(release.pods()) == ["etcd-0"] and release.log("etcd-0"), "only etcd-0 runs", 180, 1)
    shell.run(f"{RESTORE} {gone_flag_in(shell.run(RESTORE, 3))}")
    check_restored(release, old)


@pytest.mark.slow
@pytest.mark.extended
def test_without_pods_a_temporary_pod_checks_the_snapshot(lab, namespace, tmp_path):
    release = Release(lab, namespace)
    shell = install_and_save(release, tmp_path)
    old = cluster_id(release)
    release.scale(0)
    before = workload(release)
    (tmp_path / "cut.db").write_bytes((tmp_path / "etcd.db").read_bytes()[:-5000])
    assert "temporary pod" in shell.run("kubectl usher restore --from cut.db --yes", 3)
    refusal = shell.run(RESTORE, 3)
    assert "The snapshot is intact" in refusal
    lab.wait(lambda: not lab.items("pods", namespace), "the temporary pod is gone", 60)
    assert workload(release) == before
    shell.run(re.search(r"Scale it up first: (.*)N$", refusal, re.M).group(1) + "3")
    release.wait_ready(3)
    shell.run(RESTORE)
    check_restored(release, old)


@pytest.mark.slow
def test_two_nodes_die_with_their_disks(tmp_path):
    """Their pods stay Pending, as with local volumes. The survivor is the last pod."""
    with Lab(node_grace_s=20) as lab:
        lab.up(nodes=3)
        lab.load_usual_images()
        release = Release(lab, "default")
        shell = install_and_save(release, tmp_path, **ONE_POD_PER_NODE)
        old, lost = cluster_id(release), ("etcd-0", "etcd-1")
        nodes = [release.node_of(pod) for pod in lost]
        lab.wait(lambda: release.same_hash(release.addresses()) and "later" in read_keys(release.address("etcd-2")), "etcd-2 has all keys", 60)
        for node in nodes:
            lab.power_off(node)
        for node in nodes:
            lab.wait_node(node, ready=False)
        release.end_pods(*lost, "--grace-period=0", "--force")
        lab.wait(lambda: [pod["status"]["phase"] for pod in release.pods().values()] == ["Pending", "Pending", "Running"], "two pods are Pending", 120)

        command = lab.wait(lambda: advice_in(release.log("etcd-2")), "the log names a command", 180, 1)
        gone = gone_flag_in(command)
        assert gone_flag_in(shell.run(f"{command.replace(gone, '')} --yes", 3)) == gone
        assert sorted(gone.removeprefix("--gone=").split(",")) == list(lost) and cluster_id(release) == old
        assert "Done." in shell.run(f"{command} --yes")
        client.HEADERS_OF.clear()  # the tokens belong to the old cluster
        assert release.names() == ["etcd-2"]

        for node in nodes:  # the lost pods return with the data of the old cluster
            lab.power_on(node)
        check_restored(release, old, keys=("saved", "later"))


@pytest.mark.slow
@pytest.mark.extended
def test_status_names_the_rescue_while_the_pods_of_dead_nodes_remain(tmp_path):
    """The lost pods look ready until Kubernetes notices, and nobody deletes them. The survivor is the last pod."""
    with Lab(node_grace_s=50) as lab:  # Kubernetes' default since 1.32
        lab.up(nodes=3)
        lab.load_usual_images()
        release, shell = Release(lab, "default").install(3, **ONE_POD_PER_NODE), Shell(lab, "default", tmp_path)
        old, survivor = cluster_id(release), release.address("etcd-2")
        for pod in ("etcd-0", "etcd-1"):
            lab.power_off(release.node_of(pod))
        command = lab.wait(lambda: re.search(r"`(kubectl usher rescue [^`\n]+)`", shell.run("kubectl usher status")), "status names a command", 180, 1)[1]
        shell.run(f"{command} --yes")
        client.HEADERS_OF.clear()  # the tokens belong to the old cluster
        assert [member["name"] for member in release.members([survivor])] == ["etcd-2"]
        assert int(call(survivor, "/v3/kv/put", {"key": encode("after")}, 20)["header"]["cluster_id"]) != old
