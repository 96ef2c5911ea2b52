"""A stand-in for the Kubernetes API on the bed's own loopback addresses: pods that end, and the StatefulSet that they belong to. It knows what the usher
asks for, and the controller's part is played by the test."""
import datetime
import http.server
import json
import shutil
import ssl
import subprocess
import tempfile
import threading
import time
from pathlib import Path


class KubeApi:
    """Its pods are told of it, and have not started yet. `ends` holds those with a deletionTimestamp; `events` what was told about them. Without
    `allows` it refuses each question, as when the Role is gone."""

    def __init__(self, bed, pods, set_name="etcd", number=250):
        self.pods, self.set_name, self.replicas, self.events = {pod.name: pod for pod in pods}, set_name, len(pods), []
        self.policy, self.allows, self.delay_s = "Parallel", True, 0
        self.ends, self.account, self.address = {}, bed.folder / f"account-{number}", bed.address(number)
        self.set_uid = f"the-set-{pods[0].set_name}"  # no two sets in the world have the same
        self.account.mkdir()
        (self.account / "token").write_text("a-token")
        (self.account / "namespace").write_text(pods[0].set_name)
        key, certificate = self.account / "key", self.account / "ca.crt"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", key, "-out", certificate, "-days", "2",
                        "-subj", "/CN=api", "-addext", f"subjectAltName=IP:{self.address}"], check=True, capture_output=True, timeout=60)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.server = http.server.ThreadingHTTPServer((self.address, 0), self.handler())
        self.server.daemon_threads = True
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        # In Kubernetes the data lies on a mounted volume, or nothing starts.
        self.volumes = Path(tempfile.mkdtemp(prefix="usher-volumes-", dir="/dev/shm"))
        for pod in pods:
            pod.env_extra.update(self.env())
            pod.data = self.volumes / pod.name
            pod.data.mkdir()

    def env(self):
        return {"KUBERNETES_SERVICE_HOST": self.address, "KUBERNETES_SERVICE_PORT": str(self.server.server_port),
                "USHER_SERVICE_ACCOUNT_DIR": str(self.account)}

    def close(self):
        self.server.shutdown()
        self.server.server_close()
        shutil.rmtree(self.volumes, ignore_errors=True)

    # -- what the controller and kubectl do --
    def delete(self, pod, grace=60):
        self.ends[pod.name] = (pod.uid, time.time() + grace, grace)

    def end(self, pod, grace=60):
        """The pod is deleted, and ends as the kubelet ends it."""
        self.delete(pod, grace)
        pod.stop()
        self.ends.pop(pod.name)

    def restart(self, pod, grace=60):
        self.end(pod, grace)
        return pod.start()

    # -- what it answers --
    def pod_json(self, pod):
        metadata = {"name": pod.name, "namespace": pod.set_name, "uid": pod.uid, "labels": {},
                    "ownerReferences": [{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": self.set_name, "uid": self.set_uid, "controller": True}]}
        uid, until, grace = self.ends.get(pod.name, ("", 0, 0))
        if uid == pod.uid:
            metadata["deletionTimestamp"] = datetime.datetime.fromtimestamp(until, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
            metadata["deletionGracePeriodSeconds"] = grace
        mounts = [{"name": "data", "mountPath": str(pod.data)}]
        state = {"running": {}} if pod.etcd is not None and pod.etcd.is_running else {"waiting": {"reason": "CrashLoopBackOff"}}
        return {"kind": "Pod", "apiVersion": "v1", "metadata": metadata, "status": {"containerStatuses": [{"name": "etcd", "state": state}]},
                "spec": {"nodeName": f"node-of-{pod.name}", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
                         "containers": [{"name": "etcd", "volumeMounts": mounts}]}}

    def answer(self, path):
        name = path.rsplit("/", 1)[1]
        if not self.allows:
            return 403, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "Forbidden", "message": "by the test", "code": 403}
        if "/pods/" in path and name in self.pods and self.pods[name].uid:
            return 200, self.pod_json(self.pods[name])
        if "/statefulsets/" in path and name == self.set_name:
            return 200, {"kind": "StatefulSet", "apiVersion": "apps/v1", "metadata": {"name": name, "uid": self.set_uid}, "spec": {"replicas": self.replicas, "podManagementPolicy": self.policy},
                         "status": {"replicas": len(self.pods)}}
        kind = "pods" if "/pods/" in path else "statefulsets"
        return 404, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": "NotFound", "details": {"name": name, "kind": kind}, "code": 404}

    def handler(self):
        api = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def log_message(self, *_):
                pass

            def say(self, code, body):
                text = json.dumps(body).encode()
                self.send_response(code)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            def do_GET(self):
                time.sleep(api.delay_s)
                self.say(*api.answer(self.path.split("?")[0]))

            def do_POST(self):
                event = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                api.events.append((event.get("reason"), event.get("message", event.get("note"))))
                self.say(201, event)

        return Handler
