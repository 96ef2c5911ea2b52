"""A stand-in for the Kubernetes API server, on a loopback address of the test's own: one StatefulSet, its pods, and moods."""
import datetime
import http.server
import json
import socket
import ssl
import subprocess
import threading
import time

from .process import wait_until

GRACE_S = 60


def is_open(ip):
    with socket.socket() as knock:
        return knock.connect_ex((ip, 2379)) == 0


class KubeApi:
    """The set `name` of the pods of one bed. `mood(path)` may answer instead: (status, headers), or None to go on."""

    def __init__(self, bed, name="etcd", replicas=0, start=0, ip=None):
        self.bed, self.name, self.replicas, self.start = bed, name, replicas, start
        self.is_gone, self.mood, self.grace_s, self.volume = False, lambda path: None, GRACE_S, {"persistentVolumeClaim": {"claimName": "data"}}
        self.namespace_is_terminating, self.policy = False, "Parallel"
        self.ending, self.missing, self.asked, self.events = {}, set(), [], []
        self.ip, self.folder = ip or bed.address(200), bed.folder / "service-account"
        self._make_account()
        family = socket.AF_INET6 if ":" in self.ip else socket.AF_INET
        self.server = type("Server", (http.server.ThreadingHTTPServer,), {"address_family": family})((self.ip, 0), self._handler())
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.folder / "ca.crt", self.folder / "server.key")
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()

    def _make_account(self):
        self.folder.mkdir()
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2", "-subj",
                        "/CN=api", "-addext", f"subjectAltName=IP:{self.ip}", "-keyout", self.folder / "server.key", "-out",
                        self.folder / "ca.crt"], check=True, capture_output=True, timeout=60)
        (self.folder / "token").write_text("some-token")
        (self.folder / "namespace").write_text("space")

    @property
    def env(self):
        return {"KUBERNETES_SERVICE_HOST": self.ip, "KUBERNETES_SERVICE_PORT": str(self.server.server_port), "USHER_SERVICE_ACCOUNT_DIR": str(self.folder)}

    # -- what happens to pods --
    def start_pod(self, pod, **sidecar_env):
        """init knows nothing of this API: it would ask for a mounted volume."""
        pod.env_extra = {}
        pod.new_life()
        result = pod.init()
        assert result.returncode == 0, result.stderr
        self.ending.pop(pod.name, None)
        self.missing.discard(pod.name)
        pod.start_etcd()
        wait_until(lambda: is_open(pod.ip), f"{pod.name}'s etcd listens")
        pod.env_extra = {**self.env, **sidecar_env}
        pod.start_sidecar()
        return pod

    def delete(self, pod):
        until = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=self.grace_s)
        self.ending[pod.name] = until.strftime("%Y-%m-%dT%H:%M:%SZ")

    def end(self, pod):
        """As controller and kubelet: the pod is deleted, its hook runs, its containers stop, it is gone."""
        self.delete(pod)
        pod.stop()
        self.missing.add(pod.name)

    # -- what it says --
    def _answer(self, path):
        kind, name = path.split("/")[-2:]
        if kind == "statefulsets" and name == self.name and not self.is_gone:
            return 200, {"kind": "StatefulSet", "apiVersion": "apps/v1", "metadata": {"name": name, "uid": "set-uid"},
                         "spec": {"replicas": self.replicas, "ordinals": {"start": self.start}, "podManagementPolicy": self.policy},
                         "status": {"replicas": self._created()}}
        pod = next((pod for pod in self.bed.pods if kind == "pods" and pod.name == name and pod.uid and name not in self.missing), None)
        if pod is None:
            return 404, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "message": f'{kind} "{name}" not found',
                         "details": {"name": name, "kind": kind}, "code": 404}
        metadata = {"name": name, "uid": pod.uid, "ownerReferences": [
            {"apiVersion": "apps/v1", "kind": "StatefulSet", "name": self.name, "uid": "set-uid", "controller": True}]}
        if name in self.ending:
            metadata.update(deletionTimestamp=self.ending[name], deletionGracePeriodSeconds=self.grace_s)
        return 200, {"kind": "Pod", "apiVersion": "v1", "metadata": metadata, "spec": {
            "nodeName": f"node-of-{name}", "terminationGracePeriodSeconds": self.grace_s, "volumes": [{"name": "data", **self.volume}],
            "containers": [{"name": "etcd", "volumeMounts": [{"name": "data", "mountPath": str(pod.data)}]}]}}

    def _created(self):
        return len([pod for pod in self.bed.pods if pod.uid and pod.name not in self.missing and pod.name.startswith(self.name + "-")])

    def _handler(api):  # noqa: N805 (two objects in one class would be two called self)
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def say(self, status, body, headers=None):
                text = json.dumps(body).encode()
                self.send_response(status)
                for key, value in {"Content-Type": "application/json", "Content-Length": len(text), **(headers or {})}.items():
                    self.send_header(key, str(value))
                self.end_headers()
                self.wfile.write(text)

            def do_GET(self):
                refusal = api.mood(self.path)
                api.asked.append((time.monotonic(), self.path, refusal[0] if refusal else 200))
                if refusal:
                    self.say(refusal[0], {"kind": "Status", "message": "by the test", "code": refusal[0]}, refusal[1])
                else:
                    self.say(*api._answer(self.path))

            def do_POST(self):
                body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))))
                if api.namespace_is_terminating:
                    self.say(403, {"kind": "Status", "reason": "Forbidden", "code": 403, "details": {"causes": [{"reason": "NamespaceTerminating"}]},
                                   "message": "unable to create new content in namespace space because it is being terminated"})
                    return
                api.events.append(body["reason"])
                self.say(201, body)
        return Handler
