"""`kubectl usher inject --adoption` on pods: the check reads the running etcd, and an adopted pod never bootstraps."""
import contextlib

import pytest
import yaml
from manifest_installation import MANIFESTS, Installation
from member_lists import members_of
from release import call, encode, probe

pytestmark = pytest.mark.slow

CONFIGURATION = """
name: kv-0
data-dir: /data/etcd
listen-client-urls: http://0.0.0.0:2379
listen-peer-urls: http://0.0.0.0:2380
advertise-client-urls: http://kv-0.kv:2379
initial-advertise-peer-urls: http://kv-0.kv:2380
initial-cluster: kv-0=http://kv-0.kv:2380
initial-cluster-token: hunter2
enable-grpc-gateway: true
quota-backend-bytes: 33554432
grpc-keepalive-timeout: 30000000000
"""


def quotas(release):
    return {int(call(address, "/v3/maintenance/status")["dbSizeQuota"]) for address in release.addresses()}


def has_key(release):
    return call(release.addresses()[0], "/v3/kv/range", {"key": encode("kept")}).get("count") == "1"


def test_a_script_is_replaced_and_every_member_survives_the_removal(town, namespace, tmp_path):
    installation = Installation(town, namespace, tmp_path, MANIFESTS["marker-file"])
    release, manifest = installation.release, installation.manifest
    installation.install()
    release.delete_pod("kv-1")  # it now runs without the flags of a bootstrap
    release.wait_serving()
    assert "ETCD_QUOTA_BACKEND_BYTES=$(?" in installation.inject(code=3)

    said = installation.adopt()
    assert "permission to create pods/exec." in said and "hunter2" not in said + installation.adoption.read_text()
    manifest.spec["replicas"] = 4
    installation.apply(installation.inject())
    release.wait_rolled().check(4)
    members = members_of(release)
    assert sorted(members) == [f"member{ordinal}" for ordinal in range(4)] and quotas(release) == {33554432}

    installation.remove_agent()
    release.wait_serving()
    assert members_of(release) == members and quotas(release) == {33554432}
    replace_by_hand(release, "kv-3", "member3")


def replace_by_hand(release, pod, name):
    """What `etcdctl member remove` and `member add` do after a lost volume. The new member needs --initial-cluster."""
    url, old = f"http://{pod}.kv:2380", members_of(release)[name]

    def is_listed_after(path, body):
        """etcd refuses a change for some seconds after a restart. If the leader was removed, a request can time out, and still take effect."""
        with contextlib.suppress(RuntimeError, TimeoutError):
            call(release.address("kv-0"), f"/v3/cluster/member/{path}", body)
        with contextlib.suppress(RuntimeError, TimeoutError):
            return any(url in member["peerURLs"] for member in call(release.address("kv-0"), "/v3/cluster/member/list")["members"])
        return None
    release.lab.wait(lambda: is_listed_after("remove", {"ID": old}) is False, f"{name} is removed")
    release.lab.wait(lambda: is_listed_after("add", {"peerURLs": [url]}), f"{name} is added")
    release.lose_volume(pod)
    release.lab.wait(lambda: members_of(release).get(name, old) != old, f"{name} has started")


def test_a_configuration_file_is_read_without_a_shell(town, namespace, tmp_path):
    installation = Installation(town, namespace, tmp_path, MANIFESTS["bare-names"])
    release, manifest = installation.release, installation.manifest
    manifest.spec["replicas"] = 1
    manifest.etcd["command"] = ["etcd", "--config-file=/etc/kv/etcd.yaml"]
    manifest.etcd["env"].append({"name": "ETCD_MAX_TXN_OPS", "value": "1"})  # etcd ignores it, and must go on doing so
    manifest.etcd["volumeMounts"].append({"name": "file", "mountPath": "/etc/kv"})
    manifest.etcd["securityContext"] = {"capabilities": {"drop": ["ALL"]}, "allowPrivilegeEscalation": False}
    manifest.pod.update(volumes=[{"name": "file", "secret": {"secretName": "file"}}], securityContext={"runAsUser": 1001, "fsGroup": 1001})
    release.kubectl("create", "secret", "generic", "file", f"--from-literal=etcd.yaml={CONFIGURATION}")
    members = installation.install()
    started = release.pods()["kv-0"]["status"]["containerStatuses"]

    said = installation.adopt()
    assert "pods/ephemeralcontainers" in said and "hunter2" not in said + installation.adoption.read_text()
    assert release.pods()["kv-0"]["status"]["containerStatuses"] == started
    assert yaml.safe_load(installation.adoption.read_text())["etcd"]["variables"]["ETCD_MAX_TXN_OPS"] == ""
    installation.apply(installation.inject())
    release.wait_rolled().scale(2).check(2)
    assert members.items() < members_of(release).items() and quotas(release) == {33554432}


def test_an_outdated_cluster_id_is_corrected_in_the_file(town, namespace, tmp_path):
    installation = Installation(town, namespace, tmp_path, MANIFESTS["bare-names"])
    release, file = installation.release, installation.adoption
    members = installation.install()
    installation.adopt()
    installation.apply(installation.inject())
    release.wait_rolled().check(3)

    correct = file.read_text()
    file.write_text(correct.replace(yaml.safe_load(correct)["clusterID"], "abc"))
    installation.apply(installation.inject())
    release.await_log("kv-2", "in an adoption file: clusterID")
    town.wait(lambda: "(foreign-cluster)" in installation.run("status").stdout, "status names the cause", 60, 2)
    file.write_text(correct)
    installation.apply(installation.inject())
    release.end_pods("kv-2")
    release.wait_rolled().check(3)
    assert members_of(release) == members


def test_a_forgotten_post_renderer_with_an_empty_dir_ends_in_a_restore(town, namespace, tmp_path):
    installation = Installation(town, namespace, tmp_path, MANIFESTS["empty-dir"])
    release = installation.release
    members = installation.install()
    call(release.wait_serving()[0], "/v3/kv/put", {"key": encode("kept"), "value": encode("x")})
    installation.adopt("--checked=ephemeral-data", f"--snapshot={tmp_path}/before.db")
    installation.apply(installation.inject())
    for pod in sorted(members, reverse=True):
        installation.approve_replacement(pod)
    release.wait_rolled().check(3)

    installation.apply(installation.manifest.text())
    release.kubectl("delete", "pods", "--all", "--force", "--grace-period=0")  # in place of the grace period
    town.wait(lambda: members_of(release) == members, "the chart has bootstrapped a cluster with the first IDs again")

    release.kubectl("scale", "statefulset/kv", "--replicas=0")
    town.wait(lambda: not release.pods(), "the pods are gone")
    installation.apply(installation.inject())
    release.await_log("kv-0", '"reason":"wait-for-cluster"')
    installation.usher("restore", f"--from={tmp_path}/before.db", "--yes")
    release.check(3)
    assert has_key(release)


def test_a_pod_without_the_data_waits_for_a_restore_or_a_new_cluster(town, namespace, tmp_path):
    def wait_for_refusal():
        def status():
            address = release.pods().get("kv-0", {}).get("status", {}).get("podIP")
            return probe(address, "/status")[1] if address else ""
        town.wait(lambda: '"wait-for-cluster"' in status(), "kv-0 waits for its cluster", every=1)
        assert cluster_id() in status() and not release.ready()

    def cluster_id():
        return yaml.safe_load(installation.adoption.read_text())["clusterID"]

    installation = Installation(town, namespace, tmp_path, MANIFESTS["empty-dir"])
    release, manifest = installation.release, installation.manifest
    manifest.spec["replicas"] = 1
    manifest.etcd["command"] = [word.split(",")[0] for word in manifest.etcd["command"]]
    installation.install()
    call(release.wait_serving()[0], "/v3/kv/put", {"key": encode("kept"), "value": encode("x")})
    installation.adopt("--checked=ephemeral-data", f"--snapshot={tmp_path}/before.db")
    installation.apply(installation.inject())
    wait_for_refusal()

    installation.usher("restore", f"--from={tmp_path}/before.db", "--yes")
    release.check(1)
    assert has_key(release)
    assert f"a restore has replaced {cluster_id()}" in installation.adopt()

    release.kubectl("delete", "statefulset/kv", "configmap/kv-usher", "--cascade=foreground")
    installation.apply(installation.inject())
    wait_for_refusal()
    installation.apply(installation.inject("--new-cluster"))
    release.end_pods("kv-0", "--force", "--grace-period=0")  # with an emptyDir, it would try for 280 s to remove a member
    release.wait_rolled().check(1)
    assert not has_key(release)
    assert "pass --new-cluster" in installation.adopt(code=3)
    installation.adopt("--new-cluster")
