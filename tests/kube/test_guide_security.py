"""docs/security.md on a release with the production values: the switch to JWT, and a change of root's password. Run with -s to see the figures."""
import json
import os
import signal
import subprocess

import pytest
from release import client, probe
from release_credentials import etcdctl
from s3_server import KEY

pytestmark = [pytest.mark.slow, pytest.mark.extended]
GUIDE = "docs/security.md"


def install_with_backups(cluster, s3_url, settings):
    cluster.release.kubectl("create", "secret", "generic", "s3", f"--from-literal=AWS_ACCESS_KEY_ID={KEY[0]}", f"--from-literal=AWS_SECRET_ACCESS_KEY={KEY[1]}")
    backups = f"snapshots.to=s3://backups/{cluster.release.namespace},snapshots.changes=1s,snapshots.s3.secretName=s3,snapshots.s3.endpoint={s3_url}"
    cluster.install(f"{backups},{settings}").use_generated_credentials()
    cluster.release.lab.wait(lambda: cluster.release.events("AuthEnabled"), "authentication is enabled", 120, 1)
    return backups


def uses_jwt(release):
    login = {"name": "root", "password": client.ROOT_PASSWORD[0]}
    return [client.post(address, "/v3/auth/authenticate", login, 20)["token"].count(".") == 2 for address in release.addresses()]


def wait_for_backup(release):
    revision = int(client.call(release.addresses()[0], "/v3/kv/put", {"key": "YQ=="}, 20)["header"]["revision"])

    def restorable():
        status = json.loads(probe(release.addresses()[0].rsplit(":", 1)[0], "/status?own")[1])
        return (status["snapshots"] or {}).get("changes", {}).get("restorable_revision", 0)
    release.lab.wait(lambda: restorable() >= revision, f"revision {revision} is backed up", 120, 1)


def test_a_release_switches_to_jwt(cluster, s3_url):
    backups = install_with_backups(cluster, s3_url, "auth.jwt.enabled=false")
    release, upgrade = cluster.release, f"helm upgrade etcd charts/etcd -f charts/etcd/values-production.yaml --set {backups}"
    generation = release.lab.get("statefulset", "etcd", "-n", release.namespace)["metadata"]["generation"]
    cluster.type(upgrade)
    assert release.lab.get("statefulset", "etcd", "-n", release.namespace)["metadata"]["generation"] == generation
    assert uses_jwt(release) == [False] * 3

    with cluster.writing("switch to JWT"):
        cluster.guide(GUIDE).run("Switch to JWT")
    assert uses_jwt(release) == [True] * 3 and not release.events("RestartHoldExpired")
    wait_for_backup(release)
    cluster.type("helm test etcd")


def test_the_jwt_key_is_replaced(cluster, s3_url):
    install_with_backups(cluster, s3_url, "replicaCount=3")
    release, key = cluster.release, cluster.secret("etcd-jwt", "jwt.key")
    pods = release.uids()
    with cluster.writing("replace the JWT key"):
        cluster.guide(GUIDE).run("Replace the JWT key")
    assert cluster.secret("etcd-jwt", "jwt.key") != key and release.uids() != pods
    assert uses_jwt(release) == [True] * 3 and not release.events("RestartHoldExpired")
    wait_for_backup(release)


def test_the_password_of_root_is_changed(cluster, s3_url):
    install_with_backups(cluster, s3_url, "replicaCount=3")
    release, old = cluster.release, client.ROOT_PASSWORD[0]
    with subprocess.Popen(["kubectl-usher", "change-password", "root", "--yes"], env=cluster.env, start_new_session=True) as interrupted:
        try:
            release.lab.wait(lambda: len(release.ready()) < 3, "the first restart")
        finally:
            os.killpg(interrupted.pid, signal.SIGTERM)
    new = cluster.secret("etcd-auth", "password")
    assert cluster.secret("etcd-auth", "password.previous") == old != new

    walk = cluster.guide(GUIDE)
    walk.run("Change root's password", answer="y")
    assert new not in walk.said and list(release.lab.get("secret", "etcd-auth", "-n", release.namespace)["data"]) == ["password"]
    with pytest.raises(RuntimeError, match="authentication failed"):
        uses_jwt(release)
    client.ROOT_PASSWORD[:] = [new]
    wait_for_backup(release)
    assert "OK" in etcdctl(release, "put", "a", "b") and not release.events("AccessRefused")


def test_the_password_of_root_is_changed_by_hand(cluster, s3_url):
    install_with_backups(cluster, s3_url, "replicaCount=3")
    walk, release, old = cluster.guide("docs/security.md"), cluster.release, client.ROOT_PASSWORD[0]
    assert uses_jwt(release) == [True] * 3
    with cluster.writing("store both passwords"):
        walk.run("Change root's password by hand / Store both passwords")
    new, pods = cluster.secret("etcd-auth", "password"), release.uids()
    repeated = walk.shell("\n".join(walk.guide.block("Change root's password by hand / Store both passwords").lines))
    assert repeated.returncode != 0 and [cluster.secret("etcd-auth", key) for key in ("password", "password.previous")] == [new, old]
    wait_for_backup(release)

    walk.run("Change root's password by hand / Change it in etcd")
    with pytest.raises(RuntimeError, match="authentication failed"):
        uses_jwt(release)
    client.ROOT_PASSWORD[:] = [new]
    wait_for_backup(release)
    release.kubectl("exec", "etcd-1", "-c", "usher", "--", "etcd-usher", "snapshot", f"s3://backups/{release.namespace}")
    assert release.uids() == pods and len(release.ready()) == 3 and not release.events("AccessRefused")
    release.delete_pod("etcd-0")
    assert "OK" in etcdctl(release, "put", "a", "b")
    cluster.type("helm test etcd")
