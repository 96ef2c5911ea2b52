"""`kubectl usher values` before a real API server: what it reads of the sets that people have, and that charts/etcd takes it."""
import json
import os
import re
import subprocess
from pathlib import Path

import charts
import pytest
import shapes
import yaml
from bed.plugin import PLUGIN
from object_fields import as_json_list


@pytest.fixture
def person(api, namespace):
    """Types it for what is in the namespace: (exit status, the values, the file, what was said beside it)."""
    def types(*words):
        context = api.kubectl("config", "current-context").strip()
        done = subprocess.run([f"{PLUGIN}-values", "--from", context, "-n", namespace, *words], capture_output=True, text=True, timeout=100, check=False,
                              env={**os.environ, **api.env()})
        print(done.stdout, done.stderr)
        return done.returncode, yaml.safe_load(done.stdout), done.stdout, re.sub(r"(?m)^  .* \(\d+s\)\n", "", done.stderr)  # without progress
    types.api, types.space = api, namespace
    return types


def apply(person, found):
    """StatefulSets, Services and ConfigMaps, in the person's namespace; nothing runs."""
    for item in found:
        item["metadata"]["namespace"] = person.space
    wanted = [item for item in found if item["kind"] in ("StatefulSet", "Service", "ConfigMap")]
    person.api.kubectl("apply", "-f", "-", input=as_json_list(wanted))


def taken(person, text, tmp_path):
    """The pod that charts/etcd makes of it."""
    (tmp_path / "east.yaml").write_text(text)
    found = charts.objects("-f", str(tmp_path / "east.yaml"), "-n", person.space)
    return charts.only(found, "StatefulSet"), charts.pod_of(found)


def flags_of(pod):
    return next(container for container in pod["containers"] if container["name"] == "etcd")["command"]


def test_a_release_of_this_chart(person, tmp_path):
    """With certificates, a password, its own flags, and more members: all of it comes again, under another name."""
    apply(person, charts.objects("-n", person.space, "--set", "replicaCount=5,tls.client.enabled=true,tls.client.existingSecret=server,tls.client.clientCertAuth=true",
                                 "--set", "tls.peer.enabled=true,tls.peer.existingSecret=peer,auth.enabled=true,auth.existingSecret=root,persistence.size=12Gi",
                                 "--set", "extraArgs={--quota-backend-bytes=4294967296,--heartbeat-interval=300},image.tag=v3.5.9,usher.image.repository=mine/usher",
                                 "--set", "resources.requests.cpu=2"))
    code, values, text, said = person()
    assert code == 0 and said.count("\n") == 2 and "--values FILE" in said and "--prepare" in said
    assert values["image"]["tag"] == "v3.5.9" and values["usher"]["image"]["repository"] == "mine/usher" and values["persistence"]["size"] == "12Gi"
    assert values["tls"]["client"] == {"enabled": True, "existingSecret": "server", "clientCertAuth": True}
    assert values["tls"]["peer"] == {"enabled": True, "existingSecret": "peer", "clientCertAuth": True}
    assert values["auth"] == {"enabled": True, "user": "root", "existingSecret": "root", "existingSecretKey": "password", "jwt": {"enabled": False}}
    assert len(values["join"]["endpoints"]) == 5
    assert values["join"]["endpoints"][4] == f"https://etcd-4.etcd-headless.{person.space}.svc.cluster.local:2379"
    pod_set, pod = taken(person, text, tmp_path)
    assert pod_set["metadata"]["name"] == "etcd-b" and pod_set["spec"]["replicas"] == 5
    assert {"name": "migration-signal", "configMap": {"name": "etcd-b-may-start"}} in pod["volumes"]
    assert pod_set["metadata"]["annotations"]["etcd-usher.io/from-set"] == "etcd"
    finished = charts.objects("-f", str(tmp_path / "east.yaml"), "--set-json", "join.endpoints=[]")
    assert charts.only(finished, "StatefulSet")["spec"]["replicas"] == 5 and "migration-signal" not in str(finished)
    assert {"--quota-backend-bytes=4294967296", "--heartbeat-interval=300"} <= set(flags_of(pod))
    assert "cpu: " not in text and pod["containers"][0]["resources"]["requests"]["cpu"] == "2"


def test_a_set_of_ones_own(person, tmp_path):
    """Flags in a script, and an image that names no version: that is said, in the file and beside it."""
    own = Path(charts.ROOT, "tests/kube/own-set.yaml").read_text(encoding="utf-8")
    own = own.replace("--initial-cluster-state=new", "--initial-cluster-state=new --quota-backend-bytes 8589934592 --log-outputs=/log/etcd --snapshot-count=\"5000\"")
    apply(person, charts.objects_in(own))
    code, values, text, said = person()
    assert code == 0 and said.count("\n") == 2 and "values: image.tag: " in said and "--log-outputs=/log/etcd" in said
    assert all(line.split(": ", 1)[1] in text for line in said.splitlines())
    assert values["extraArgs"] == ["--quota-backend-bytes=8589934592", "--snapshot-count=5000"] and "extraObjects" not in values
    assert values["join"]["endpoints"][0] == f"http://etcd-0.etcd.{person.space}.svc:2379"
    taken(person, text, tmp_path)


@pytest.mark.parametrize("shape", ["BITNAMI_10", "BITNAMI_12"])
def test_bitnami(person, tmp_path, shape):
    chart = tmp_path / "chart"
    shapes.write_chart(chart, {"BITNAMI_10": "bitnami-8-10", "BITNAMI_12": "bitnami-11-12"}[shape])
    found = charts.objects("--set-string", "extraEnvVars[0].name=ETCD_QUOTA_BACKEND_BYTES,extraEnvVars[0].value=4294967296", chart=str(chart), release="db")
    apply(person, [*found, {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "db-etcd"}, "spec": {"selector": {"app": "etcd"}, "ports": [{"port": 2379}]}}])
    code, values, text, said = person()
    assert code == 0 and values["image"] == {"tag": "v3.6.4"}
    assert "--quota-backend-bytes=4294967296" in values["extraArgs"]
    if shape == "BITNAMI_10":
        assert said.count("\n") == 1 and "--prepare" in said
        assert values["auth"]["existingSecret"] == "db-etcd" and values["auth"]["existingSecretKey"] == "etcd-root-password"
    else:  # a file that this stand-in does not mount
        assert "values: auth: " in said and said.count("\n") == 1
    assert values["extraObjects"][0]["metadata"]["name"] == "db-etcd" and values["fullnameOverride"] == "db-etcd-b"
    taken(person, text, tmp_path)


@pytest.mark.parametrize("shape", ["KAMAJI", "CLOUDPIRATES"])
def test_other_charts(person, tmp_path, shape):
    apply(person, charts.objects_in(getattr(shapes, shape)))
    code, values, text, _ = person()
    assert code == 0 and "--auto-compaction-mode=periodic" in values["extraArgs"]
    taken(person, text, tmp_path)


def test_wrong_input(person):
    """One short sentence, and no file."""
    for words, wanted in (((), "no StatefulSet in the namespace"), (("--from-set=db",), "there is no StatefulSet db"), (("--from=nowhere",), "kubectl has no context"),
                          (("--size=3",), "no such flag"), (("etcd",), 'argument "etcd"')):
        code, values, _, said = person(*words)
        assert code in (2, 3) and values is None and wanted in said and said.count("\n") == 1 + ("--help`." in said), said
    own = json.loads(json.dumps(charts.objects_in(Path(charts.ROOT, "tests/kube/own-set.yaml").read_text(encoding="utf-8"))))
    own[0]["spec"]["template"]["spec"]["containers"][0].update(name="db", image="postgres:16")
    apply(person, own)
    assert "the StatefulSet etcd does not run etcd" in person("--from-set=etcd")[3]
    for name in ("one", "two"):
        own[0]["metadata"]["name"] = name
        own[0]["spec"]["template"]["spec"]["containers"][0]["image"] = "quay.io/coreos/etcd:v3.5.9"
        apply(person, own)
    assert "--from-set (one, two)" in person()[3]
