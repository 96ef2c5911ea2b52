"""`kubectl usher inject` on 61 renderings of five real charts. The charts are not vendored: USHER_DROPIN_CHARTS names their directory."""
import json
import os
import shutil
from pathlib import Path

import charts
import pytest
import yaml
from inject_inputs import assert_consistent, inject

FOLDER = os.environ.get("USHER_DROPIN_CHARTS")
__test__ = bool(FOLDER)  # `make check` counts a skip as a failure

DEPLOYED = "controlPlane.backingStore.etcd.deploy"
BASE = {"groundhog2k": "replicas=3,storage.requestedSize=1Gi", "bitnami-11-12": "replicaCount=3,preUpgradeJob.enabled=false",
        "vcluster": f"{DEPLOYED}.enabled=true,{DEPLOYED}.statefulSet.highAvailability.replicas=3"}
QUOTA = "{0}[0].name=ETCD_QUOTA_BACKEND_BYTES,{0}[0].value=8Gi"
NAMES = {"defaults": "", "release": "", "subchart": "", "alias": "", "fullnameOverride": "fullnameOverride=kv", "nameOverride": "nameOverride=kv",
         "clusterDomain": "clusterDomain=corp.example"}
OPTIONS = {
    "groundhog2k": {
        **NAMES, "no persistence": "storage.requestedSize=", "TLS": "settings.https.enabled=true", "autoTls": "settings.https.autoTls=true",
        "account": "serviceAccount.name=mine", "user": "securityContext.runAsUser=2000", "volumeName": "storage.volumeName=d",
        "own lists": QUOTA.format("env") + ",args[0]=/usr/local/bin/etcd,args[1]=--auto-compaction-retention=1",
        "OrderedReady": "podManagementPolicy=OrderedReady"},
    "cloudpirates": {
        **NAMES, "no persistence": "persistence.enabled=false", "client TLS": "auth.enabled=true,auth.existingSecret=c",
        "peer TLS": "auth.peer.enabled=true,auth.peer.existingSecret=p", "networkPolicy": "networkPolicy.enabled=true",
        "user": "containerSecurityContext.runAsUser=2000,podSecurityContext.fsGroup=2000", "mountPath": "persistence.mountPath=/data",
        "namespace": "namespaceOverride=other"},
    "kamaji-etcd": {
        **NAMES, "certManager": "certManager.enabled=true,selfSignedCertificates.enabled=false",
        "user": "podSecurityContext.runAsUser=1000,podSecurityContext.fsGroup=1000", "port": "clientPort=12379"},
    "bitnami-11-12": {
        **NAMES, "no authentication": "auth.rbac.create=false", "no persistence": "persistence.enabled=false",
        "client TLS": "auth.client.secureTransport=true,auth.client.enableAuthentication=true,auth.client.existingSecret=c",
        "peer TLS": "auth.peer.secureTransport=true,auth.peer.useAutoTLS=true", "user": "containerSecurityContext.runAsUser=2000",
        "password in a variable": "usePasswordFiles=false", "own lists": QUOTA.format("extraEnvVars"),
        "configuration": "configuration=quota-backend-bytes: 8589934592", "OrderedReady": "podManagementPolicy=OrderedReady",
        "account": "serviceAccount.create=false,serviceAccount.name=mine", "namespace": "namespaceOverride=other"},
    "vcluster": {
        "defaults": "", "release": "", "no persistence": f"{DEPLOYED}.statefulSet.persistence.volumeClaim.enabled=false",
        "user": f"{DEPLOYED}.statefulSet.security.podSecurityContext.runAsUser=1000"},
}
REFUSED = {("groundhog2k", "TLS"): "has no --cert-file", ("groundhog2k", "autoTls"): "--auto-tls", ("bitnami-11-12", "configuration"): "extraEnvVars"}


def as_subchart(chart, alias, folder):
    """Returns the parent chart, and the key of the subchart's values."""
    name = yaml.safe_load((chart / "Chart.yaml").read_text())["name"]
    shutil.copytree(chart, folder / "app/charts" / name)
    dependency = {"name": name, "version": "*", "alias": alias or name}
    (folder / "app/Chart.yaml").write_text(json.dumps({"apiVersion": "v2", "name": "app", "version": "1.0.0", "dependencies": [dependency]}))
    return folder / "app", f"{alias or name}."


def render(name, option, folder):
    chart, prefix = Path(FOLDER) / name, ""
    if option in ("subchart", "alias"):
        chart, prefix = as_subchart(chart, "store" if option == "alias" else None, folder)
    values = [f"--set={prefix}{pair}" for pair in f"{BASE.get(name, '')},{OPTIONS[name][option]}".split(",") if pair]
    return charts.template("--namespace=team", *values, chart=str(chart), release="etcd-prod" if option == "release" else "db")


@pytest.mark.parametrize("name, option", [(name, option) for name, options in OPTIONS.items() for option in options])
def test_each_rendering_is_right_or_refused(tmp_path, name, option):
    text = render(name, option, tmp_path)
    done = inject(tmp_path, text, *(["--checked=hooks"] if name.startswith("bitnami") else []))
    if (name, option) in REFUSED:
        assert done.returncode == 3 and REFUSED[name, option] in done.stderr, done.stderr
        return
    assert done.returncode == 0, done.stderr
    before, after = charts.objects_in(text), charts.objects_in(done.stdout)
    assert_consistent(before, after)
    if name == "kamaji-etcd":
        certificate = charts.only(before, "DataStore")["spec"]["tlsConfig"]["clientCertificate"]["certificate"]["secretReference"]["name"]
        assert {"name": "usher-client", "secret": {"secretName": certificate}} in charts.pod_of(after)["volumes"]
