"""The namespace of a production release is deleted, and only the bucket is left.

Everything that is typed comes from the guide, or from what a command printed. Run with -s to see it, and the times.
"""
import base64
import json
import re
import shutil
import time

import guides
import pytest
from bed.plugin import PLUGIN
from release import Release
from release_credentials import etcdctl
from restores import cluster_id, delete_namespace
from s3_server import KEY

pytestmark = [pytest.mark.slow, pytest.mark.extended]
GUIDE, LOCATION = "docs/disaster-recovery.md", "s3://backups/prod"


def password(release):
    return base64.b64decode(release.lab.get("secret", "etcd-auth", "-n", release.namespace)["data"]["password"])


def write_values(walk, own):
    shutil.copy(walk.folder / "charts/etcd/values-production.yaml", walk.folder / "values.yaml")
    guides.merge_into(walk.folder / "values.yaml", own)


def install(release, walk, *flags):
    """With the values alone, as a GitOps tool does."""
    release.lab.helm("install", "etcd", walk.folder / "charts/etcd", "-n", release.namespace, "-f", walk.folder / "values.yaml", *flags)


def wait_for_auth(release):
    release.wait_ready(3)
    release.lab.wait(lambda: release.events("AuthEnabled"), "authentication is enabled", 120, 1)


def wait_for_own_backup(release):
    """The interval is six hours, so this is the first snapshot of the cluster."""
    suffix = f"{cluster_id(release):x}.db"
    release.lab.wait(lambda: suffix in release.record()["data"].get("snapshot", ""), "the cluster's backup", 120, 1)


def lose_namespace(release, walk, key):
    """Backs up one more key first. Returns the lost cluster's ID and password."""
    etcdctl(release, "put", key, "kept")
    release.kubectl("exec", "etcd-0", "-c", "usher", "--", "etcd-usher", "snapshot", LOCATION)
    lost = cluster_id(release), password(release)
    delete_namespace(release.lab, release.namespace)
    walk.run("Without GitOps / Prepare")
    return lost


def check_recovered(release, walk, lost, keys):
    release.wait_ready(3)
    assert cluster_id(release) != lost[0] and password(release) != lost[1]
    assert etcdctl(release, "get", "--prefix", "", "--keys-only").split() == keys
    assert "app" in etcdctl(release, "user", "list").split()
    wait_for_own_backup(release)
    assert f"{cluster_id(release):x}.db" in walk.run("After the recovery")
    release.lab.helm("test", "etcd", "-n", release.namespace)


def test_the_bucket_is_enough(town, namespace, s3_url, tmp_path):
    env = guides.kubeconfig(tmp_path / "kubeconfig", namespace, town=town)
    env["PATH"] = f"{PLUGIN.parent}:{env['PATH']}"
    walk = guides.Walk(GUIDE, tmp_path, env, {"NAMESPACE": namespace, "CREDENTIALS": "s3.env", "LOCATION": LOCATION})
    (tmp_path / "s3.env").write_text(f"AWS_ACCESS_KEY_ID={KEY[0]}\nAWS_SECRET_ACCESS_KEY={KEY[1]}\n")
    backups = {"to": LOCATION, "s3": {"endpoint": s3_url, "secretName": "etcd-backup"}}
    write_values(walk, {"snapshots": backups})
    release = Release(town, namespace)
    release.kubectl("create", "secret", "generic", "etcd-backup", f"--from-env-file={tmp_path / 's3.env'}")
    install(release, walk)
    wait_for_auth(release)
    etcdctl(release, "user", "add", "app:its own")

    lost = lose_namespace(release, walk, "a")
    install(release, walk)
    wait_for_auth(release)
    snapshot = re.findall(rf"s3://\S+{lost[0]:x}\.db", walk.run("With GitOps / List"))[-1]
    refused = walk.shell(f"kubectl usher restore --from {snapshot} --yes")
    assert refused.returncode == 3 and "--reset-root-password" in refused.stdout + refused.stderr, refused
    began = time.monotonic()
    walk.run("With GitOps / Restore", answer="y", SNAPSHOT=snapshot)
    print(f"recovered by a restore in {time.monotonic() - began:.0f} s")
    check_recovered(release, walk, lost, ["a"])

    lost, began = lose_namespace(release, walk, "b"), time.monotonic()
    walk.run("Without GitOps / Install")
    print(f"recovered by an installation in {time.monotonic() - began:.0f} s")
    check_recovered(release, walk, lost, ["a", "b"])

    lost = lose_namespace(release, walk, "c")
    install(release, walk, "--set", "restore.resetRootPassword=false")
    town.wait(lambda: "restore.resetRootPassword" in release.log("etcd-0"), "the log names the value", 180, 1)
    print(release.log("etcd-0").splitlines()[-1])
    walk.run("Without GitOps / If the pods do not become ready")
    check_recovered(release, walk, lost, ["a", "b", "c"])


@pytest.mark.parametrize("is_production", [True, False], ids=["production", "defaults"])
def test_a_rehearsal_has_only_the_values_of_the_release(town, namespace, s3_url, tmp_path, is_production):
    env = guides.kubeconfig(tmp_path / "kubeconfig", namespace, town=town)
    env["PATH"] = f"{PLUGIN.parent}:{env['PATH']}"
    words = {"CREDENTIALS": "s3.env", "VALUES": "values.yaml", "LOCATION": LOCATION, "KEY_FILE": "backup.key", "REHEARSAL": f"{namespace}-copy"}
    walk = guides.Walk("docs/restore.md", tmp_path, env, words)
    (tmp_path / "s3.env").write_text(f"AWS_ACCESS_KEY_ID={KEY[0]}\nAWS_SECRET_ACCESS_KEY={KEY[1]}\n")
    recipient = walk.shell("age-keygen -o backup.key 2>/dev/null; age-keygen -y backup.key").stdout.strip()
    backups = {"to": LOCATION, "changes": "10s", "at": "02:30", "recipients": [recipient], "s3": {"endpoint": s3_url, "secretName": "etcd-backup"}}
    release = Release(town, namespace)
    release.kubectl("create", "secret", "generic", "etcd-backup", f"--from-env-file={tmp_path / 's3.env'}")
    if is_production:
        write_values(walk, {"snapshots": backups, "auth": {"users": [{"name": "shop", "readWrite": ["/shop/"]}]}})
        install(release, walk)
        wait_for_auth(release)
    else:
        (tmp_path / "values.yaml").write_text(json.dumps({"snapshots": backups}))
        install(release, walk, "--wait")
    revision = json.loads(etcdctl(release, "put", "first", "kept", "-w", "json"))["header"]["revision"]
    town.wait(lambda: f"restorable up to revision {revision}" in walk.shell("kubectl usher status").stdout, "the write is uploaded", 120, 2)

    walk.run("Rehearse a restore / Prepare")
    walk.run("Rehearse a restore / Install")
    assert re.search(r'"Count" : 1\b', walk.run("Rehearse a restore / Check"))
    assert ("https:" in etcdctl(Release(town, words["REHEARSAL"]), "member", "list")) == is_production
    listed = walk.shell(f"kubectl exec etcd-0 -c usher -- etcd-usher snapshot {LOCATION} --list --output=json").stdout
    assert {entry["cluster"] for entry in json.loads(listed)["snapshots"]} == {f"{cluster_id(release):x}"}
    walk.run("Rehearse a restore / Delete")


def test_backups_are_added_to_a_running_release(town, namespace, s3_url, tmp_path):
    env = guides.kubeconfig(tmp_path / "kubeconfig", namespace, town=town)
    walk = guides.Walk("docs/backup-restore.md", tmp_path, env, {"CREDENTIALS": "s3.env", "LOCATION": LOCATION})
    (tmp_path / "s3.env").write_text(f"AWS_ACCESS_KEY_ID={KEY[0]}\nAWS_SECRET_ACCESS_KEY={KEY[1]}\n")
    write_values(walk, {"snapshots": {"s3": {"endpoint": s3_url}}})
    release = Release(town, namespace)
    install(release, walk)
    wait_for_auth(release)
    assert "snapshot" not in release.record()["data"]
    walk.run("Scheduled backups")
    wait_for_own_backup(release)
