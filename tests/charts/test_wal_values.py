"""What `persistence.wal` renders. tests/kube/test_guide_wal_volume.py runs it on pods."""
import pytest

import charts

ENABLED = ("--set", "persistence.wal.enabled=true")


@pytest.mark.parametrize("mode, names", [("native", {"etcd", "usher"}), ("plain", {"etcd", "usher", "usher-init"})])
def test_etcd_and_the_agent_share_the_wal_directory(mode, names):
    containers = charts.containers_of(charts.pod_of(charts.objects(*ENABLED, "--set", f"usher.mode={mode}")))
    mount = {"name": "wal", "mountPath": "/var/lib/etcd-wal"}
    assert {name for name, container in containers.items() if mount in container["volumeMounts"]} == names
    assert "--wal-dir=/var/lib/etcd-wal/wal" in containers["etcd"]["command"]
    assert {charts.env_of(containers[name])["USHER_WAL_DIR"] for name in names - {"etcd"}} == {"/var/lib/etcd-wal/wal"}


def test_each_volume_has_its_own_size_class_and_selector():
    found = charts.objects(*ENABLED, "--set", "persistence.storageClass=slow,persistence.selector.matchLabels.disk=data,persistence.labels.team=a",
                           "--set", "persistence.wal.size=2GB,persistence.wal.storageClass=fast,persistence.wal.selector.matchLabels.disk=wal")
    claims = charts.only(found, "StatefulSet")["spec"]["volumeClaimTemplates"]
    assert [(claim["metadata"]["name"], claim["metadata"]["labels"]["team"], claim["spec"]["resources"]["requests"]["storage"],
             claim["spec"]["storageClassName"], claim["spec"]["selector"]["matchLabels"]["disk"]) for claim in claims] == [
        ("data", "a", "8Gi", "slow", "data"), ("wal", "a", "2G", "fast", "wal")]


def test_unusable_values_are_refused():
    assert "needs persistence.enabled" in charts.refusal(*ENABLED, "--set", "persistence.enabled=false")
    assert 'persistence.wal.size is "big"' in charts.refusal(*ENABLED, "--set", "persistence.wal.size=big")
