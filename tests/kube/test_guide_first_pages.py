"""Runs the pages that a new user reads first: the README, the production checklist and the on-call page."""
import contextlib
import json
import re
import shutil

import foreign_charts
import guides
import pytest
import yaml
from agent_containers import REGISTRY
from bed.plugin import PLUGIN
from prometheus_kinds import add_prometheus_kinds
from release import Release, assert_eventually, assert_writes_continue, claims, client
from s3_server import KEY

README, CHECKLIST, ON_CALL = "README.md", "docs/production.md", "docs/on-call.md"


def compare_only_states(walk, where):
    """Any member may lead, and any pod may answer. That pod may not have the figures of a member that has just joined."""
    block = walk.guide.block(where)
    block.shown = [re.sub(r"^[> ] (etcd-\d +\w+) +(leader|voter) .*  ", r"\1 ... ", line) for line in block.shown]


def test_readme(town, namespace, env, tmp_path):
    shutil.copytree(PLUGIN.parent, tmp_path / "plugin", symlinks=True)
    walk, release = guides.Walk(README, tmp_path, env, {"YOUR": REGISTRY, "CHART": str(foreign_charts.OWN.path)}), Release(town, namespace, plain=True)
    compare_only_states(walk, "Install it on Kubernetes")
    printed = walk.run("Install it on Kubernetes")
    assert re.findall(r"^quorum +(\d) voters", printed, re.M) == ["3", "5", "3"]
    release.check(3)

    (tmp_path / "values.yaml").write_text(json.dumps(foreign_charts.OWN.values))
    stateful_set, = (found for found in yaml.safe_load_all(walk.run("Keep your own chart")) if found and found["kind"] == "StatefulSet")
    assert f"{REGISTRY}/etcd-usher:" in json.dumps(stateful_set["spec"]["template"]["spec"]["initContainers"])


@pytest.mark.slow
@pytest.mark.extended
def test_production_checklist(town, namespace, env, s3_url, tmp_path):
    add_prometheus_kinds(town)
    (tmp_path / "s3.env").write_text(f"AWS_ACCESS_KEY_ID={KEY[0]}\nAWS_SECRET_ACCESS_KEY={KEY[1]}\n")
    words = {"YOUR": REGISTRY, "LOCATION": "s3://backups/checklist", "ENDPOINT": s3_url, "CREDENTIALS": "s3.env"}
    walk = guides.Walk(CHECKLIST, tmp_path, env, words)
    walk.run("Create the backup key")
    main_key, test_key = re.findall(r"age1\w+", walk.said)
    walk.run("Write the values")
    walk.fill_in("values.yaml", PUBLIC_KEY=main_key, TEST_KEY=test_key)
    walk.run("Write the values / Create the Secrets")
    guides.merge_into(tmp_path / "values.yaml", {"separateNodes": "preferred"})  # the lab has one node
    release = Release(town, namespace, plain=True)

    walk.run("Install")
    town.wait(lambda: release.events("AuthEnabled"), "authentication is enabled", 120, 1)
    walk.run("Verify / The members")
    assert "refuses clients without credentials" in release.log("etcd-test", "auth")

    def etcdctl(*arguments):
        return release.kubectl("exec", "etcd-0", "-c", "etcd", "--", "etcdctl", *arguments)
    town.wait(lambda: "shop" in etcdctl("user", "list").split(), "the application's user exists", 120, 1)
    assert "https://etcd-0" in etcdctl("member", "list") and "http://" not in etcdctl("member", "list")
    revision = json.loads(etcdctl("put", "/shop/first", "kept", "-w", "json"))["header"]["revision"]
    town.wait(lambda: f"restorable up to revision {revision}" in walk.shell("kubectl usher status").stdout, "the write is uploaded", 120, 2)
    assert ".db.gz.age" in walk.run("Verify / The backup")
    walk.run("Verify / The restore test")
    assert "1 of its 1 keys" in release.kubectl("logs", "job/etcd-first-test")

    agent, = (found for found in release.pods()["etcd-0"]["spec"]["initContainers"] if found["name"] == "usher")
    assert {"name": "USHER_SNAPSHOT_KEEP_FOR", "value": f"{30 * 24 * 3600}s"} in agent["env"]
    assert "EtcdContinuousBackupBehind" in release.kubectl("get", "prometheusrule", "etcd", "-o", "json")
    assert "etcd" in release.kubectl("get", "podmonitors", "-o", "name")


@contextlib.contextmanager
def two_pods_down(release):
    """Their successors stay Pending, as they do while their nodes are lost."""
    node = release.pods()["etcd-1"]["spec"]["nodeName"]
    release.lab.kubectl("cordon", node)
    try:
        release.end_pods("etcd-1", "etcd-2", "--force", "--grace-period=0")
        yield
    finally:
        release.lab.kubectl("uncordon", node)


@pytest.mark.slow
def test_on_call(town, namespace, env, tmp_path):
    walk, release = guides.Walk(ON_CALL, tmp_path, env, {}), Release(town, namespace).install(3)
    members = release.ids()
    compare_only_states(walk, "Start with the status")
    with two_pods_down(release):
        walk.run("Start with the status", wait_s=120)
        assert "kubectl usher status" in walk.run("Look up an alert or a reason")
        assert "Pending" in walk.run("The quorum is lost / Bring a pod back if you can")
        walk.run("Hand over")
    assert len(list(tmp_path.glob("*.tar.gz"))) == 1
    release.check(3)
    assert release.ids() == members


def wait_for_status(lab, walk, pattern):
    def status():
        return " ".join(walk.shell("kubectl usher status").stdout.split())
    lab.wait(lambda: re.search(pattern, status()), lambda: f"{pattern} in the status: {status()}", 120, 2)


@pytest.mark.slow
def test_on_call_after_a_scale_down_that_etcd_could_not_commit(town, namespace, env, tmp_path):
    """3 to 1, while two members get no CPU for the whole grace period."""
    walk, release = guides.Walk(ON_CALL, tmp_path, env, {}), Release(town, namespace).install(3)
    writer, members = release.write(), release.ids()
    assert_writes_continue(writer)
    for pod in ("etcd-1", "etcd-2"):
        release.signal(pod, "etcd", "SIGSTOP", to_all=True)
    release.scale(1, wait=False)
    town.wait(lambda: list(release.pods()) == ["etcd-0"], "the grace period ends", 120)
    wait_for_status(town, walk, "the removed pods are still voters .*scale the StatefulSet to at least 2")

    walk.run("The quorum is lost / After a scale-down")
    assert release.ids() == members
    assert_eventually(lambda: "still voters" not in walk.shell("kubectl usher status").stdout, "the status no longer reports the removed pods")
    release.scale(1)
    release.check(1, writer)


@pytest.mark.slow
def test_on_call_after_two_volumes_are_lost(town, namespace, env, tmp_path):
    walk, release = guides.Walk(ON_CALL, tmp_path, env, {}), Release(town, namespace).install(3)
    writer = release.write()
    assert_writes_continue(writer)
    writer.stop()
    release.check(3, writer)
    with two_pods_down(release):
        for pod in ("etcd-1", "etcd-2"):  # a pod whose claim has lost its volume stays Pending
            volume = claims(release)[f"data-{pod}"]["spec"]["volumeName"]
            town.kubectl("delete", "pv", volume, "--wait=false")
            town.kubectl("patch", "pv", volume, "--type=merge", "-p", json.dumps({"metadata": {"finalizers": None}}))
    wait_for_status(town, walk, "kubectl usher rescue --gone=etcd-[12],etcd-[12]")

    walk.run("The quorum is lost / If both volumes are lost for good", answer="y")
    client.HEADERS_OF.clear()  # the tokens belong to the old cluster
    assert release.names() == ["etcd-0"]
    walk.run("The quorum is lost / Only after that rescue or restore", answer="y")
    release.check(3, writer)
