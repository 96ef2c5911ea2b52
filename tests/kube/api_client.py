"""A real kube-apiserver that stores its objects in a release, through the release's Service, and a client that writes to it."""
import contextlib
import http.client
import json
import ssl
import threading

from lab.image import make_image, people
from lab.machine import command
from production import Production

IMAGE = "usher-lab-apiserver:1"
HEADERS = {"Authorization": "Bearer writer", "Content-Type": "application/json"}
# The API server has one connection to etcd for each resource. With eight, one nearly always leads to a member that is removed.
RESOURCES = [*(f"/api/v1/namespaces/default/{name}" for name in ("configmaps", "secrets", "serviceaccounts", "endpoints", "resourcequotas")),
             "/apis/coordination.k8s.io/v1/namespaces/default/leases", "/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles",
             "/apis/rbac.authorization.k8s.io/v1/clusterroles"]
FLAGS = ["--etcd-cafile=/keys/ca.crt", "--etcd-certfile=/keys/root.crt", "--etcd-keyfile=/keys/root.key", "--tls-cert-file=/keys/root.crt",
         "--tls-private-key-file=/keys/root.key", "--service-account-key-file=/keys/root.crt", "--service-account-signing-key-file=/keys/root.key",
         "--service-account-issuer=https://tests", "--token-auth-file=/keys/tokens", "--authorization-mode=RBAC",
         "--service-cluster-ip-range=192.0.2.0/24", "--advertise-address=$(POD_IP)"]


def load_image(lab):
    """Also issues the certificate with which the API server is etcd's user root."""
    lab.load_image(make_image(IMAGE, {"/kube-apiserver": lab.bin / "kube", **people()}, ["/kube-apiserver"], into=lab.folder / "images"))
    Production.get().authority.issue("root", "root", "serverAuth,clientAuth")
    command("tee", Production.get().authority.folder / "tokens", text="writer,writer,1,system:masters\n")


class ApiServer:
    def __init__(self, release):
        """Replaces the release's API server, whose connections would all lead to the members that outlived the last round."""
        release.kubectl("delete", "pod", "apiserver", "--ignore-not-found", "--grace-period=0", "--force")
        release.kubectl("delete", "secret", "apiserver", "--ignore-not-found")
        Production.get().authority.files(release, "apiserver", **{name: name for name in ("ca.crt", "root.crt", "root.key", "tokens")})
        container = {"name": "apiserver", "image": IMAGE, "volumeMounts": [{"name": "keys", "mountPath": "/keys"}],
                     "env": [{"name": "POD_IP", "valueFrom": {"fieldRef": {"fieldPath": "status.podIP"}}}],
                     "args": [f"--etcd-servers=https://{release.name}.{release.namespace}.svc.{release.lab.domain}:2379", *FLAGS]}
        release.kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "apiserver"}, "spec": {
            "containers": [container], "volumes": [{"name": "keys", "secret": {"secretName": "apiserver"}}]}}))
        release.kubectl("wait", "--for=condition=Ready", "pod/apiserver", "--timeout=120s")
        self.host = release.lab.pod_ip("apiserver", release.namespace)
        self.context = ssl.create_default_context(cafile=Production.get().authority.folder / "ca.crt")
        self.context.check_hostname = False
        release.lab.wait(lambda: not any(map(self.write, RESOURCES)), lambda: f"the API server writes: {release.log('apiserver', 'apiserver')[-2000:]}", 120)

    def write(self, resource):
        """Creates an object. Returns the error, or None."""
        with contextlib.closing(http.client.HTTPSConnection(self.host, 6443, context=self.context, timeout=10)) as connection:
            try:
                connection.request("POST", resource, json.dumps({"metadata": {"generateName": "write-"}}), HEADERS)
                reply = connection.getresponse()
                return None if reply.status == 201 else json.load(reply)["message"]
            except (OSError, http.client.HTTPException) as error:
                return str(error)

    @contextlib.contextmanager
    def writing(self):
        """Writes every 50 ms, to each resource in turn. Yields the summary, which is complete after the block."""
        summary, stopped = {"writes": 0, "errors": []}, threading.Event()

        def run():
            while not stopped.wait(0.05):
                summary["writes"] += 1
                summary["errors"] += filter(None, [self.write(RESOURCES[summary["writes"] % len(RESOURCES)])])
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        try:
            yield summary
        finally:
            stopped.set()
            thread.join()
