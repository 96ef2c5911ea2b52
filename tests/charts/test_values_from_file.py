"""`kubectl usher values --values`: the target of a migration has the source's values. Helm, kubectl and the API server are real."""
import json

import charts
import pytest
import yaml
from chart_values import PRODUCTION_FILE
from bed.plugin import PLUGIN
from object_fields import ingress_rules, job_settings

OWN = {
    "usher": {"image": {"repository": "mine/usher"}}, "auth": {"users": [{"name": "shop", "read": ["/shop/"]}]},
    "nodeSelector": {"pool": "etcd"}, "tolerations": [{"key": "dedicated", "operator": "Exists"}], "imagePullSecrets": ["regcred"], "serviceMesh": "out",
    "podSecurityContext": {"runAsUser": None}, "quotaBackendBytes": 4294967296, "podAnnotations": {"team": "{{ .Release.Name }}"},
    "metrics": {"enabled": True}, "snapshots": {"to": "s3://backups/prod", "changes": "10s", "s3": {"secretName": "bucket"}},
    "restoreTest": {"enabled": True, "decryptionKeySecret": "test-key"},
}


@pytest.fixture
def source(sites):
    """Returns a function that installs the source with the production values and the given ones."""
    def install(values):
        sites.file = sites.folder / "west.yaml"
        sites.file.write_text(yaml.safe_dump(values))
        sites.flags = ("--values", f"{PRODUCTION_FILE},{sites.file}")
        sites.env["PATH"] += f":{sites.api.bin}"
        done = charts.run("helm", "--kube-context=west", "install", "etcd", charts.CHART, "-n", sites.namespace, *sites.flags, env=sites.env)
        assert done.returncode == 0, done.stderr
        return sites
    return install


def test_the_detached_target_equals_the_source(source):
    west = source(OWN)
    joining = west.values("--to=east", "--peer-cidrs=10.0.0.0/8", *west.flags)
    assert not {"password-secret", "jwt-secret"} & job_settings(joining).keys() and len(ingress_rules(joining, "etcd-b")) == 4
    for name in ("etcd-ca", "etcd-auth", "etcd-jwt", "etcd-users", "regcred", "bucket", "test-key"):
        assert west.text.count(f" get secret {name} ") == 1, west.text
    assert "-tls " not in west.text and "other values" not in west.warnings

    detached = charts.objects("-n", west.namespace, "-f", "-", input=west.text.partition("\njoin:")[0])
    expected = charts.objects("-n", west.namespace, *west.flags, "--set=fullnameOverride=etcd-b,separateNodes=required,auth.jwt.enabled=true")
    assert charts.pod_of(detached) == charts.pod_of(expected)
    assert [item["kind"] for item in expected if item not in detached] == ["StatefulSet", "Job", "CronJob"], "an annotation and the old names are new"
    assert job_settings(detached).keys() == job_settings(expected).keys(), "a recovery generates all Secrets again"


def test_the_running_source_decides_what_auto_means(source):
    west = source({"separateNodes": "preferred", "auth": {"jwt": {"enabled": False}}, "image": {"tag": "v3.5.37"}})
    west.values("--values", PRODUCTION_FILE)
    values = yaml.safe_load(west.text)
    assert (values["separateNodes"], values["auth"]["jwt"]["enabled"], values["image"]["tag"]) == ("preferred", False, "v3.5.37")
    assert "under: auth, image, separateNodes." in west.warnings


def test_what_belongs_to_the_source_is_named_and_left_out(source):
    west = source({"advertise": {"peerUrl": "https://$(POD_NAME).west.example:2380"}, "usher": {"setRecord": "west-record"},
                   "serviceAccount": {"name": "west-account"}, "restore": {"from": "file:/west.db"}, "persistence": {"storageClass": "fast"}})
    assert "west" not in json.dumps(west.values("--to=west", *west.flags))
    for name in ("advertise.peerUrl", "usher.setRecord", "serviceAccount.name", "restore", "persistence.storageClass"):
        assert name in west.warnings


def test_a_second_migration_to_another_namespace(source):
    old_name = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "etcd"}, "spec": {"ports": [{"port": 2379}]}}
    west = source({"fullnameOverride": "etcd-b", "extraObjects": [old_name]})
    target = west.values("--to=west", "--to-namespace", west.other_namespace, *west.flags)
    assert sorted(item["metadata"]["name"] for item in target if item["kind"] == "Service") == ["etcd", "etcd-b", "etcd-headless"]
    former = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": west.namespace}}, "podSelector": {}}
    assert ingress_rules(target)[1]["from"] == [{"podSelector": {}}, former]


def test_without_the_file_the_secrets_stay_generated(source):
    west = source({"replicaCount": 3})
    west.values("--to=east")
    assert "--values FILE" in west.warnings and "clientFrom" in west.warnings
    assert {"password-secret", "jwt-secret"} <= job_settings(west.target("--set-json=join.endpoints=[]")).keys()


def test_values_that_cannot_be_compared_with_the_release_get_a_warning(source):
    west = source({"replicaCount": 3})
    west.values("--to=east", *west.flags)
    assert "not checked" not in west.warnings
    west.api.kubectl("delete", "secrets", "-n", west.namespace, "-l", "owner=helm")
    west.values("--to=east", *west.flags)
    assert "Helm release cannot be read" in west.warnings


def test_an_unusable_file_gives_no_values(source):
    west = source({"replicaCount": 3})
    for content, code in (("", 2), ("tls: [", 1)):
        west.file.write_text(content)
        done = charts.run(PLUGIN, "values", "--from=west", "-n", west.namespace, *west.flags, env=west.env)
        assert (done.returncode, done.stdout) == (code, "") and "west.yaml" in done.stderr, done.stderr
