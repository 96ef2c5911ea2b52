"""What `helm upgrade` refuses, against a real API server. There is no node, so the tests set the pods' readiness themselves."""
import json

import pytest

import charts
from api_releases import helm


@pytest.mark.parametrize("which", ("peer", "client"))
def test_tls_takes_two_complete_rollouts(running, which):
    running.install()
    assert f'docs/tls.md, "Enable {which} TLS"' in running.upgrade(f"tls.{which}.enabled=true")
    assert not running.upgrade(f"tls.{which}.enabled=true,tls.{which}.keepPlaintext=true")
    running.restart("etcd-2")
    assert "from etcd-0, etcd-1." in running.upgrade(f"tls.{which}.keepPlaintext=false")
    running.restart("etcd-1")
    running.restart("etcd-0")
    assert not running.upgrade(f"tls.{which}.keepPlaintext=false")
    running.restart("etcd-2")
    assert f"disabling {which} TLS" in running.upgrade(f"tls.{which}.enabled=false")
    assert not running.upgrade(f"tls.{which}.keepPlaintext=true")


def test_the_agents_keep_their_password_while_one_enables_authentication(running):
    running.install("auth.enabled=true,auth.generatePassword=true,auth.autoEnable=true", replicas=2)
    without_password = "auth.enabled=false,auth.generatePassword=false,auth.autoEnable=false"
    assert "`etcdctl auth disable`" in running.upgrade(without_password)
    assert not running.upgrade("auth.autoEnable=false")
    running.restart("etcd-1")
    assert 'docs/tls.md, "Roll back"' in running.upgrade(without_password)
    running.restart("etcd-0")
    assert not running.upgrade(without_password)


def test_a_client_certificate_can_replace_the_password(running):
    running.install("auth.enabled=true,auth.generatePassword=true,auth.autoEnable=true,tls.client.enabled=true,tls.client.clientCertAuth=true", replicas=1)
    assert not running.upgrade("auth.enabled=false,auth.generatePassword=false,auth.autoEnable=false")


def test_a_release_keeps_the_name_of_its_statefulset(running):
    running.install("fullnameOverride=etcd", replicas=1)
    for settings in ("fullnameOverride=etcd-b", "fullnameOverride=,nameOverride=store"):
        assert "delete the StatefulSet etcd," in running.upgrade(settings)
    assert not running.upgrade("fullnameOverride=etcd-b,checkUpgrade=false")


def test_a_target_is_detached_only_after_it_has_joined(running):
    helm(running.api, "install", "etcd", charts.CHART, "-n", running.namespace, "--set", "join.waitForMigration=true,join.endpoints={http://old:2379}")
    detach = ("upgrade", "etcd", charts.CHART, "-n", running.namespace, "--reset-values")
    assert "empty cluster" in charts.helm(*detach, kubeconfig=str(running.api.kubeconfig)).stderr
    running.kubectl("patch", "configmap", "etcd-usher", "-p", json.dumps({"data": {"cluster-id": "c1"}}))
    helm(running.api, *detach)


def test_a_target_admits_the_source_until_its_members_are_removed(running):
    release = ("etcd", charts.CHART, "-n", running.namespace, "--set", "networkPolicy.enabled=true")
    helm(running.api, "install", *release, "--set", "join.waitForMigration=true,join.endpoints={http://old:2379},join.peerFrom[0].ipBlock.cidr=10.1.0.0/16")
    running.kubectl("patch", "configmap", "etcd-usher", "-p", json.dumps({"data": {"cluster-id": "c1", "others": "true"}}))
    assert "no longer admit them" in charts.helm("upgrade", *release, kubeconfig=str(running.api.kubeconfig)).stderr
    running.kubectl("patch", "configmap", "etcd-usher", "-p", json.dumps({"data": {"others": "false"}}))
    helm(running.api, "upgrade", *release)


def test_an_upgrade_that_ends_the_backups_says_so(running):
    running.install("snapshots.to=s3://backups/prod,snapshots.s3.secretName=s3", replicas=1)
    for settings, is_ended in (("snapshots.keep=5", False), ("snapshots.keep=null,snapshots.to=,snapshots.s3.secretName=", True)):
        assert not running.upgrade(settings)
        assert ("this upgrade ends backups" in running.api.helm("get", "notes", "etcd", "-n", running.namespace)) == is_ended


def test_a_single_member_enables_tls_at_once(running):
    running.install(replicas=1)
    assert "Enable peer TLS" in running.upgrade("tls.peer.enabled=true,replicaCount=3")
    assert not running.upgrade("tls.peer.enabled=true,tls.client.enabled=true")


def test_a_single_member_with_peers_elsewhere_does_not(running):
    running.install(replicas=1)
    running.kubectl("patch", "configmap", "etcd-usher", "--type=merge", "-p", '{"data":{"others":"true"}}')
    assert "Enable peer TLS" in running.upgrade("tls.peer.enabled=true")
    assert not running.upgrade("tls.peer.enabled=true,checkUpgrade=false")


def test_another_secret_keeps_a_ca(running):
    old, new = (f"-----BEGIN CERTIFICATE-----\n{text}\n-----END CERTIFICATE-----\n" for text in ("b2xk", "bmV3"))
    for name, bundle in (("old", old), ("new", new), ("both", new + old.replace("\n", "\r\n"))):
        running.kubectl("create", "secret", "generic", name, f"--from-literal=ca.crt={bundle}")
    running.install("tls.peer.enabled=true,tls.peer.existingSecret=old")
    assert "Rotate the CA" in running.upgrade("tls.peer.existingSecret=new")
    assert "Rotate the CA" in running.upgrade("tls.peer.existingSecret="), "a generated CA is a new one"
    assert not running.upgrade("tls.peer.existingSecret=both")
    assert not running.upgrade("tls.peer.existingSecret=new,checkUpgrade=false")
    assert not running.upgrade("tls.peer.existingSecret=old,checkUpgrade=true"), "no ready pod uses the Secret that is given up"


def test_a_paused_cluster_keeps_its_peer_urls(running):
    running.install(replicas=0)
    assert not running.upgrade("tls.peer.enabled=true"), "it has never had members"
    running.kubectl("patch", "configmap", "etcd-usher", "--type=merge", "-p", '{"data":{"cluster-id":"cdf818194e3a8c32"}}')
    assert "scaled to 0" in running.upgrade("tls.peer.keepPlaintext=true")
    assert not running.upgrade("tls.client.enabled=true")


def test_no_version_is_skipped(running):
    running.install("image.tag=v3.5.25")
    assert "etcd-0 (3.5.25)" in running.upgrade("image.tag=v3.6.18")
    assert not running.upgrade("image.tag=v3.5.26")
    assert "Upgrade etcd" in running.upgrade("image.tag=v3.6.18"), "the rollout has not begun"
    for number in range(3):
        running.restart(f"etcd-{number}")
    assert "Upgrade etcd" in running.upgrade("image.tag=v3.7.5")
    assert not running.upgrade("image.tag=v3.6.18")
    assert not running.upgrade("image.tag=v3.5.26")


def test_volumes_change_only_with_a_new_statefulset(running):
    running.install("persistence.size=0.5Gi,persistence.storageClass=-", replicas=0)
    assert not running.upgrade("persistence.size=512Mi")
    assert "Grow the volumes" in running.upgrade("persistence.size=1G")
    assert "set persistence.size=512Mi" in running.upgrade("persistence.size=512M")
    assert "Change the storage class" in running.upgrade("persistence.storageClass=fast")
    running.kubectl("delete", "statefulset", "etcd", "--cascade=orphan")
    assert not running.upgrade("persistence.size=1G,persistence.storageClass=fast")


def test_a_wal_volume_cannot_be_added(running):
    running.install(replicas=0)
    assert "has no WAL volume" in running.upgrade("persistence.wal.enabled=true")
    assert not running.upgrade("persistence.wal.size=1Gi"), "the size of a disabled volume has no effect"


def test_a_wal_volume_cannot_be_removed_or_changed(running):
    running.install("persistence.wal.enabled=true,persistence.wal.size=1Gi", replicas=0)
    assert "has a WAL volume" in running.upgrade("persistence.wal.enabled=false")
    assert not running.upgrade("persistence.wal.size=1024Mi")
    problems = running.upgrade("persistence.size=9Gi,persistence.wal.size=2Gi,persistence.wal.storageClass=fast")
    assert all(f"- persistence.{name} is" in problems for name in ("size", "wal.size", "wal.storageClass")), problems
