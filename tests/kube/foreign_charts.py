"""Installs etcd charts that know nothing about the agent: other-chart, and the real ones in USHER_DROPIN_CHARTS. All images are stand-ins."""
import os
import shutil
from pathlib import Path
from typing import Callable, NamedTuple

from certificates import Authority
from lab import etcd_image, make_image, with_libraries
from lab.image import people
from production import ELECTION_TIMEOUT_MS, PASSWORD, Production, client_context
from release import ROOT, client

REAL_CHARTS = os.environ.get("USHER_DROPIN_CHARTS")
TIMING = [{"name": "ETCD_HEARTBEAT_INTERVAL", "value": "200"}, {"name": "ETCD_ELECTION_TIMEOUT", "value": str(ELECTION_TIMEOUT_MS)},
          {"name": "ETCD_BCRYPT_COST", "value": "4"}]
BITNAMI_SCRIPTS = {"entrypoint": b"#!/bin/sh\nunset ETCD_ROOT_PASSWORD_FILE\nexec etcd\n",
                   "healthcheck": b'#!/bin/sh\nexec etcdctl endpoint health --user="root:$(cat "$ETCD_ROOT_PASSWORD_FILE")"\n'}


class Chart(NamedTuple):
    path: Path
    values: dict
    prepare: Callable  # (release, folder): creates the Secrets, and sets up the test's own client
    has_auth: bool = False
    statefulset: str = "db-etcd"
    selector: str = "app.kubernetes.io/instance=db"


def production_secrets(release, _):
    Production.get().prepare(release)


def root_password(*_):
    client.ROOT_PASSWORD[:] = [PASSWORD]


def only_certificates(release, folder):
    production_secrets(release, folder)
    client.ROOT_PASSWORD.clear()


def kamaji_secrets(release, folder):
    """In place of the chart's hook, which needs cfssl. The certificates name five pods, so that the cluster can grow."""
    authority = Authority(folder / "authority")
    pods = [f"{release.name}-{number}.{release.name}.{release.namespace}.svc.cluster.local" for number in range(5)]
    authority.issue("server", "etcd", "serverAuth,clientAuth", [*pods, "etcd-server"])
    authority.issue("peer", "etcd", "serverAuth,clientAuth", pods)
    authority.issue("tls", "root", "clientAuth")
    authority.files(release, f"{release.name}-certs", **{"ca.crt": "ca.crt", "server.pem": "server.crt", "server-key.pem": "server.key",
                                                         "peer.pem": "peer.crt", "peer-key.pem": "peer.key"})
    authority.files(release, f"{release.name}-root-client-certs", **{"tls.crt": "tls.crt", "tls.key": "tls.key"})
    client.TLS[:] = [client_context(authority)]
    client.ROOT_PASSWORD[:] = [PASSWORD]


OWN = Chart(ROOT / "tests/kube/other-chart", {"replicas": 3}, production_secrets, has_auth=True, selector="app=etcd")


def real_charts():
    if not REAL_CHARTS:
        return {}
    folder = Path(REAL_CHARTS)
    tls = {"enabled": True, "existingSecret": "server", "peer": {"enabled": True, "existingSecret": "peer"}}
    return {
        "bitnami": Chart(folder / "bitnami-11-12", {
            "replicaCount": 3, "image": {"tag": "3.6.18"}, "auth": {"rbac": {"rootPassword": PASSWORD}}, "preUpgradeJob": {"enabled": False},
            "resourcesPreset": "none", "readinessProbe": {"initialDelaySeconds": 5}, "extraEnvVars": TIMING}, root_password, has_auth=True),
        "cloudpirates": Chart(folder / "cloudpirates", {"image": {"tag": "v3.6.18"}, "auth": tls}, only_certificates),
        "groundhog2k": Chart(folder / "groundhog2k", {"replicas": 3, "image": {"tag": "v3.6.18"}, "storage": {"requestedSize": "64Mi"}, "env": TIMING},
                             lambda *_: None),
        "kamaji": Chart(folder / "kamaji-etcd", {"image": {"tag": "v3.6.18"}, "datastore": {"enabled": False}}, kamaji_secrets, has_auth=True,
                        statefulset="db-kamaji-etcd"),
    }


def load_stand_ins(lab):
    """Under the names that the real charts use. The scripts only start etcd and probe it."""
    into, etcdctl = lab.folder / "images", lab.bin / "etcdctl"
    shell = dict(people())
    for name in ("sh", "cat", "mkdir", "chmod"):
        shell.update({**with_libraries(shutil.which(name)), f"/bin/{name}": Path(shutil.which(name)).resolve()})
    bitnami = {**shell, "/usr/local/bin/etcd": lab.etcd, "/usr/local/bin/etcdctl": etcdctl}
    for name, text in BITNAMI_SCRIPTS.items():
        (into / name).write_bytes(text)
        (into / name).chmod(0o755)
        bitnami[f"/opt/bitnami/scripts/etcd/{name}.sh"] = into / name
    lab.load_image(make_image("docker.io/bitnami/etcd:3.6.18", bitnami, ["/opt/bitnami/scripts/etcd/entrypoint.sh"], "1001", into=into))
    lab.load_image(make_image("docker.io/library/busybox:stable", shell, into=into))
    lab.load_image(etcd_image(lab.etcd, etcdctl, "gcr.io/etcd-development/etcd:v3.6.18", into=into))
