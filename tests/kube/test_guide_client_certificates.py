"""docs/client-certificates.md on pods, with a real kube-apiserver as the client."""
import contextlib
import http.client
import json
import re
import ssl
import subprocess

import cert_manager
import pytest
from api_client import HEADERS, IMAGE, load_image
from guide_cluster import Cluster
from guides import type_line
from production import Production

pytestmark = [pytest.mark.slow, pytest.mark.extended]
GUIDE = "docs/client-certificates.md"
SECRET = "etcd-user-tenant-a"
CONFIG_MAPS = "/api/v1/namespaces/default/configmaps"
OWN_FLAGS = ["--tls-cert-file=/keys/root.crt", "--tls-private-key-file=/keys/root.key", "--service-account-key-file=/keys/root.crt",
             "--service-account-signing-key-file=/keys/root.key", "--service-account-issuer=https://tests", "--token-auth-file=/keys/tokens",
             "--authorization-mode=RBAC", "--service-cluster-ip-range=192.0.2.0/24", "--advertise-address=$(POD_IP)"]
MOUNT = {"name": "etcd", "mountPath": "/etc/etcd-client"}


def start_pod(release, container, *volumes):
    name = container["name"]
    release.kubectl("delete", "pod", name, "--ignore-not-found", "--grace-period=1")
    release.kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {
        "containers": [container], "volumes": [{"name": "etcd", "secret": {"secretName": SECRET}}, *volumes]}}))
    release.kubectl("wait", "--for=condition=Ready", f"pod/{name}", "--timeout=120s")


class Tenant:
    """An API server with the flags of the guide."""

    def __init__(self, walk, release):
        self.release = release
        self.flags = [flag.replace("NAMESPACE", release.namespace) for flag in re.findall(r"(?m)^--etcd-.*", walk.guide.text)]
        load_image(release.lab)
        Production.get().authority.files(release, "apiserver", **{name: name for name in ("root.crt", "root.key", "tokens")})
        self.context = ssl.create_default_context(cafile=Production.get().authority.folder / "ca.crt")
        self.context.check_hostname = False  # the pod is addressed by its IP
        self.restart()

    def restart(self):
        start_pod(self.release, {"name": "apiserver", "image": IMAGE, "args": [*self.flags, *OWN_FLAGS],
                                 "env": [{"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
                                 "volumeMounts": [MOUNT, {"name": "keys", "mountPath": "/keys"}]},
                  {"name": "keys", "secret": {"secretName": "apiserver"}})
        self.host = self.release.lab.pod_ip("apiserver", self.release.namespace)
        self.await_status(200, "GET", "/readyz")

    def status(self, method, path, name=None):
        with contextlib.closing(http.client.HTTPSConnection(self.host, 6443, context=self.context, timeout=10)) as connection:
            try:
                connection.request(method, path, name and json.dumps({"metadata": {"name": name}}), HEADERS)
                return connection.getresponse().status
            except (OSError, http.client.HTTPException):
                return None

    def await_status(self, wanted, *request):
        self.release.lab.wait(lambda: self.status(*request) == wanted,
                              lambda: f"{request} gives {wanted}: {self.release.log('apiserver', 'apiserver')[-2000:]}", 180, 1)

    def write(self, name):
        self.release.lab.wait(lambda: self.status("POST", CONFIG_MAPS, name) in (201, 409), f"the API server writes {name}", 120, 1)


def save_certificate(cluster):
    for key in ("tls.crt", "tls.key"):
        (cluster.folder / f"tenant-{key}").write_text(cluster.secret(SECRET, key))
    return (cluster.folder / "tenant-tls.crt").read_text()


def with_saved_certificate(cluster, *words):
    """What etcdctl prints with the certificate alone. It addresses a member by its pod IP, which the server's certificate lacks."""
    done = subprocess.run([cluster.release.lab.bin / "etcdctl", f"--endpoints=https://{cluster.release.host('etcd-0')}:2379", "--insecure-skip-tls-verify",
                           "--cert=tenant-tls.crt", "--key=tenant-tls.key", *words], cwd=cluster.folder, capture_output=True, timeout=60)
    return (done.stdout + done.stderr).decode(errors="replace")


def assert_limited_to_its_prefix(cluster):
    assert "/tenant-a/namespaces/default" in with_saved_certificate(cluster, "get", "--prefix", "--keys-only", "/tenant-a/namespaces/")
    for request in (("put", "/tenant-b/key", "value"), ("get", "--prefix", "/"), ("user", "list")):
        assert "permission denied" in with_saved_certificate(cluster, *request), request

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(cluster.folder / "tenant-tls.crt", cluster.folder / "tenant-tls.key")
    with contextlib.closing(http.client.HTTPSConnection(cluster.release.host("etcd-0"), 2380, context=context, timeout=10)) as peer_port:
        with pytest.raises(OSError):
            peer_port.request("GET", "/members")
            peer_port.getresponse()
    cluster.release.lab.wait(lambda: "client certificate authentication failed" in cluster.release.log("etcd-0", "etcd"), "etcd names the refusal", 30)


def connect_tenant(cluster, settings):
    walk = cluster.install(settings).guide(GUIDE)
    walk.run("Add the user")
    assert not cluster.release.events("RestartHoldExpired")
    tenant = Tenant(walk, cluster.release)
    tenant.write("first")
    save_certificate(cluster)
    assert_limited_to_its_prefix(cluster)
    return walk, tenant


def test_an_api_server_through_a_rotation_a_restore_and_its_removal(town, namespace, tmp_path):
    cluster = Cluster(town, namespace, tmp_path)
    walk, tenant = connect_tenant(cluster, "replicaCount=3")
    first = save_certificate(cluster)
    for phase in ("trust", "sign", "finish"):
        cluster.type(f"kubectl usher rotate-ca {phase} --yes")
        tenant.write(f"after-{phase}")
        if phase != "finish":
            tenant.restart()
    assert "OK" not in with_saved_certificate(cluster, "put", "/tenant-a/old", "value", "--command-timeout=2s").split()
    assert save_certificate(cluster) != first

    cluster.type("kubectl usher snapshot save etcd.db")
    tenant.write("after-the-snapshot")
    cluster.type("kubectl usher restore --from etcd.db --yes")
    tenant.await_status(404, "GET", f"{CONFIG_MAPS}/after-the-snapshot")
    tenant.await_status(200, "GET", f"{CONFIG_MAPS}/after-finish")
    tenant.write("after-the-restore")
    cluster.release.wait_ready(3)
    assert_limited_to_its_prefix(cluster)

    cluster.type("kubectl usher merge-values values.yaml --remove auth.users.tenant-a && helm upgrade etcd charts/etcd -f values.yaml")
    cluster.type("kubectl wait job -l app.kubernetes.io/instance=etcd --for=condition=complete --timeout=2m")
    type_line(walk, "kubectl annotate pods --all --overwrite users-changed=again")  # spares the kubelet's delay
    town.wait(lambda: "permission denied" in with_saved_certificate(cluster, "get", "/tenant-a/namespaces/default"), "the user is deleted", 180, 2)
    assert "permission denied" in with_saved_certificate(cluster, "put", "/tenant-a/key", "value")
    assert tenant.status("POST", CONFIG_MAPS, "after-the-removal") == 500


def test_an_api_server_with_a_certificate_of_cert_manager(town, namespace, tmp_path):
    cert_manager.start(town)
    try:
        cluster = Cluster(town, namespace, tmp_path)
        connect_tenant(cluster, "tls.certManager.enabled=true")
        first = save_certificate(cluster)
        cert_manager.renew(cluster.release, "etcd-cert-tenant-a")
        cluster.type("kubectl create job renewed --from=cronjob/etcd-secrets && kubectl wait job/renewed --for=condition=complete --timeout=2m")
        assert first != save_certificate(cluster) == cluster.secret("etcd-cert-tenant-a", "tls.crt")
        assert_limited_to_its_prefix(cluster)
    finally:
        town.control.kill("cert-manager")
