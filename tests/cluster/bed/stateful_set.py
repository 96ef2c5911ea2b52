"""A StatefulSet of real processes. This module simulates the controller, the kubelet and the API server; kubectl.py adds kubectl.

The agent, the launcher and etcd are real, and are configured through the environment, as in the chart."""
import base64
import functools
import json
import os
import subprocess
import threading
import time
import uuid

import pytest

from .bed import etcd_binary
from .kube_api import KubeApi, failure, pod_object, stateful_set_object
from .process import Process, wait_until

RECORD = "etcd-usher"
CLUSTER_ID = "etcd-usher.io/cluster-id"
# In Kubernetes the agent accepts only a data directory on a mounted volume.
MOUNT = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--mount", "sh", "-c", 'mount --rbind "$0" "$0" && exec "$@"']


@functools.cache
def can_mount():
    return subprocess.run([*MOUNT, "/tmp", "true"], capture_output=True, timeout=60).returncode == 0


def environment_of(pod):
    """The pod's flags as USHER_* variables, which the commands that run in the pod inherit."""
    flags = (flag.removeprefix("--").split("=", 1) for flag in pod.common())
    return {**{"USHER_" + name.upper().replace("-", "_"): value for name, value in flags}, "USHER_LISTEN": f"{pod.ip}:2383", **pod.env()}


def kill_with(command, container):
    while command.returncode is None and container.is_running:
        time.sleep(0.05)
    command.kill()


def merged(target, patch):
    """A JSON merge patch (RFC 7386)."""
    if not isinstance(patch, dict):
        return patch
    result = {**target, **{key: merged(target.get(key, {}), value) for key, value in patch.items()}}
    return {key: value for key, value in result.items() if value is not None}


def pod_template(env, secret=(), native_sidecar=True):
    variables = [{"name": name, "value": str(value)} for name, value in env.items()]
    variables += [{"name": name, "valueFrom": {"secretKeyRef": {"name": "credentials", "key": name}}} for name in secret]
    agent, init, etcd = {"name": "usher", "image": "etcd-usher", "env": variables}, {"name": "usher-init", "env": variables}, {"name": "etcd"}
    spec = {"initContainers": [init], "containers": [etcd, agent]}
    if native_sidecar:
        spec = {"initContainers": [{"name": "usher-install"}, agent], "containers": [etcd]}
    return {"metadata": {"labels": {"app": "etcd"}}, "spec": spec}


def stateful_set_spec(replicas, template):
    return {"replicas": replicas, "podManagementPolicy": "Parallel", "serviceName": "etcd", "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
            "template": template}


class ApiServer(KubeApi):
    """Adds the set record, a ConfigMap with compare-and-swap, and takes all other objects from the StatefulSet.

    The record is served under any name, so that a test can tell the requests of one pod from those of the others."""

    def __init__(self, stateful_set, address):
        super().__init__(stateful_set.bed, ip=address)
        self.stateful_set, self.lock, self.triggers, self.write_faults = stateful_set, threading.RLock(), {}, {}
        self.config_map = {"kind": "ConfigMap", "apiVersion": "v1", "metadata": {"name": RECORD, "uid": str(uuid.uuid4()), "resourceVersion": "1"}}
        (self.folder / "namespace").write_text(stateful_set.namespace)

    def update_record(self, config_map):
        """Returns the status code and the body. The UID and the resourceVersion in `config_map` are preconditions."""
        with self.lock:
            given, current = config_map["metadata"], self.config_map["metadata"]
            if any(given.get(key, current[key]) != current[key] for key in ("uid", "resourceVersion")):
                return failure(409, "Conflict", f'Operation cannot be fulfilled on configmaps "{RECORD}": the object has been modified',
                               name=RECORD, kind="configmaps")
            updated = merged(self.config_map, {"data": None, "metadata": {"annotations": None}})
            updated = merged(updated, {"data": config_map.get("data") or None, "metadata": {"annotations": given.get("annotations") or None}})
            if updated != self.config_map:
                self.config_map = merged(updated, {"metadata": {"resourceVersion": str(int(current["resourceVersion"]) + 1)}})
            return 200, self.config_map

    def patch_record(self, patch):
        with self.lock:
            return self.update_record(merged(self.config_map, patch))

    def write_record(self, data):
        """Replaces the data, and with it the annotation that repeats the cluster ID."""
        self.update_record({"metadata": {"annotations": merged({}, {CLUSTER_ID: data.get("cluster-id")})}, "data": data})

    def recreate_record(self, data):
        """As `kubectl replace --force`: the ConfigMap gets a new UID."""
        with self.lock:
            version = int(self.config_map["metadata"]["resourceVersion"]) + 1
            self.config_map = merged(self.config_map, {"metadata": {"uid": str(uuid.uuid4()), "resourceVersion": str(version)}})
            self.write_record(data)

    def when_request_is(self, state, action):
        """Runs `action` once: after the restore request was stored with this state, and before any agent can read that."""
        self.triggers[state] = action

    def answer_write_of(self, state, code, is_stored):
        """The next write of a restore request with this state gets this status code."""
        self.write_faults[state] = code, is_stored

    def _replace(self, config_map):
        state = json.loads(config_map.get("data", {}).get("restore", "{}")).get("state")
        code, is_stored = self.write_faults.pop(state, (None, True))
        answer = self._store(config_map) if is_stored else None
        return answer if code is None else (code, {"kind": "Status", "code": code})

    def _store(self, config_map):
        with self.lock:
            code, body = self.update_record(config_map)
            if code == 200:
                self.triggers.pop(self.stateful_set.request.get("state"), lambda: None)()
            return code, body

    def _find(self, resource, name):
        return self.stateful_set.find(resource, RECORD if resource == "configmaps" else name)

    def _handler(self):
        replace = self._replace

        class Handler(super()._handler()):
            def do_PUT(self):
                self.say(*replace(json.loads(self.rfile.read(int(self.headers["Content-Length"])))))
        return Handler


class StatefulSet:
    """The StatefulSet "etcd", made of pods of a bed. A test may change these at any time:

    annotations    of the StatefulSet
    spec           further fields of its spec, such as updateStrategy
    env, secret    variables of the pod template, given directly or through a Secret; a pod reads both when it starts
    """

    def __init__(self, pods, api_address, native_sidecar=True, env=None):
        if not can_mount():
            pytest.skip("needs a mount namespace")
        self.pods, self.bed, self.namespace, self.native_sidecar = pods, pods[0].bed, pods[0].set_name, native_sidecar
        self.replicas, self.annotations, self.spec, self.uid = 0, {}, {}, str(uuid.uuid4())
        self.env, self.secret = {"USHER_SET_RECORD": f"configmap:{RECORD}", **(env or {})}, {}
        self.unschedulable, self.terminating = set(), set()  # an unschedulable pod stays Pending: the node of its volume is gone
        self.running = {}  # pod -> container name -> the agent's process
        self.commands = []  # the processes of exec()
        self.claimed_at = dict.fromkeys(pods, time.time() - 86400)
        self.folder, self.is_closed = self.bed.folder / f"{self.namespace}-control-plane-{self.uid}", False
        self.folder.mkdir()
        self.api = ApiServer(self, api_address)
        for pod in pods:
            etcd_binary(pod.version, "etcdutl")
            pod.flags |= {"name": f"{self.namespace}-{pod.name}", "leave": None}
        self.kubelets = [threading.Thread(target=self._run_pods_of_slot, args=(pod,), daemon=True) for pod in pods]
        for kubelet in self.kubelets:
            kubelet.start()

    def close(self):
        self.is_closed = True
        for kubelet in self.kubelets:
            kubelet.join(60)
        for command in self.commands:
            command.kill()
        self.api.close()

    # -- what a test does --
    def start(self):
        self.replicas = len(self.pods)
        return self.wait_ready()

    def wait_ready(self, pods=None):
        pods = pods or self.pods
        wait_until(lambda: all(map(self.is_ready, pods)), lambda: [pod.probe("/readyz?verbose") for pod in pods], 150, every=0.3)
        return self

    def scale_to_zero(self):
        self.replicas = 0
        wait_until(lambda: not self.running, "all pods have terminated")

    def lose_nodes(self, *pods):
        self.unschedulable.update(pods)
        wait_until(lambda: not set(pods) & set(self.running), "the pods are killed")

    def return_nodes(self, *pods):
        self.unschedulable.difference_update(pods)
        wait_until(lambda: all(map(self.has_started, pods)), "the pods run")

    def replace_volumes(self, *pods):
        """As `kubectl delete pvc` and `kubectl delete pod`: the pods start again with empty volumes."""
        self.lose_nodes(*pods)
        for pod in pods:
            self._new_claim(pod)
        self.return_nodes(*pods)

    @property
    def record(self):
        return self.api.config_map.get("data", {})

    @property
    def request(self):
        return json.loads(self.record.get("restore", "{}"))

    def has_started(self, pod):
        """Whether the pod's first container has a process. A pod is listed in `running` before that."""
        return pod in self.running and (pod.starting or pod.sidecar or pod.etcd) is not None

    def is_ready(self, pod):
        return pod in self.running and pod not in self.terminating and pod.probe()[0] == 200

    def command(self, pod, *words):
        """The command line and the environment of `etcd-usher WORDS` in the agent's container."""
        return [*pod.wrap, *MOUNT, pod.folder, pod.usher, *map(str, words)], {"PATH": os.environ["PATH"], **pod.env_extra}

    def exec(self, pod, *words, stdin=b""):
        """`etcd-usher WORDS` in the agent's container. As in Kubernetes, the command is killed when that container exits."""
        container = self.running.get(pod, {}).get(self.agent_container(pod))
        line, env = self.command(pod, *words)
        command = subprocess.Popen(line, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.commands.append(command)
        if container is not None:
            threading.Thread(target=kill_with, args=(command, container), daemon=True).start()
        out, err = command.communicate(stdin, timeout=240)
        return subprocess.CompletedProcess(words, command.returncode if command.returncode >= 0 else 137, out, err)

    def agent_container(self, pod):
        """The name of the container in which the agent runs now, or None."""
        return next((name for name, process in list(self.running.get(pod, {}).items()) if process.is_running), None)

    def environment(self, pod):
        return {**environment_of(pod), **self.api.env, **self.env, **self.secret}

    # -- the controller and the kubelet --
    def _is_wanted(self, pod):
        return self.pods.index(pod) < self.replicas

    def _has_node(self, pod):
        return pod not in self.unschedulable and not self.is_closed

    def _new_claim(self, pod):
        pod.lose_volume()
        self.claimed_at[pod] = time.time()

    def _run_pods_of_slot(self, pod):
        while not self.is_closed:
            if self._is_wanted(pod) and self._has_node(pod):
                self._run_pod(pod)
            time.sleep(0.1)

    def _run_pod(self, pod):
        pod.new_life()
        pod.env_extra, pod.starting, pod.sidecar, pod.etcd = {}, None, None, None
        pod.env_extra = self.environment(pod)
        self.running[pod] = {}
        while self._is_wanted(pod) and self._has_node(pod):
            self._start_containers(pod)
            time.sleep(0.1)
        if self._has_node(pod):
            self._terminate(pod)
        pod.kill()
        del self.running[pod]
        self.terminating.discard(pod)

    def _start_agent(self, pod, container, log, *words):
        self.running[pod][container] = Process([*pod.wrap, *MOUNT, pod.folder, pod.usher, *words], pod.folder / log, pod.env_extra)
        return self.running[pod][container]

    def _start_containers(self, pod):
        if not self.native_sidecar:
            if pod.starting is None or pod.starting.popen.poll():  # an init container that has failed is restarted
                pod.starting = self._start_agent(pod, "usher-init", "init.log", "init")
            if pod.starting.popen.poll() != 0:
                return
        pod.sidecar = pod.sidecar or self._start_agent(pod, "usher", "sidecar.log", "sidecar", *(["--with-init"] if self.native_sidecar else []))
        if (pod.etcd is None or not pod.etcd.is_running) and (pod.plan / "launch").exists():
            pod.start_etcd()

    def _terminate(self, pod):
        self.api.delete(pod)
        self.terminating.add(pod)
        if pod.etcd is not None and pod.etcd.is_running:
            subprocess.run([pod.launcher, "leave"], env=pod.env_extra, capture_output=True, timeout=120)
        for process in filter(None, (pod.etcd, pod.sidecar, pod.starting)):
            process.stop()
        if self.spec.get("persistentVolumeClaimRetentionPolicy", {}).get("whenScaled") == "Delete":
            self._new_claim(pod)

    # -- the objects of the API --
    def existing_pods(self):
        return [pod for pod in self.pods if pod in self.running or self._is_wanted(pod)]

    def names(self, resource):
        return {"pods": [pod.name for pod in self.pods], "persistentvolumeclaims": [f"data-{pod.name}" for pod in self.pods], "statefulsets": ["etcd"],
                "configmaps": [RECORD], "secrets": ["credentials"]}.get(resource, [])

    def find(self, resource, name):
        pod = next((pod for pod in self.pods if name in (pod.name, f"data-{pod.name}")), None)
        if resource == "statefulsets" and name == "etcd":
            return self._stateful_set_object()
        if resource == "pods" and pod in self.existing_pods():
            return self._pod_object(pod)
        if resource == "persistentvolumeclaims" and pod:
            created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.claimed_at[pod]))
            return {"kind": "PersistentVolumeClaim", "metadata": {"name": name, "uid": str(self.claimed_at[pod]), "creationTimestamp": created},
                    "status": {"phase": "Bound"}}
        if resource == "configmaps" and name == RECORD:
            with self.api.lock:
                return self.api.config_map
        if resource == "secrets" and name == "credentials":
            return {"kind": "Secret", "metadata": {"name": name}, "data": {key: base64.b64encode(text.encode()).decode() for key, text in self.secret.items()}}
        return None

    def _stateful_set_object(self):
        spec = stateful_set_spec(self.replicas, pod_template(self.env, self.secret, self.native_sidecar)) | self.spec
        return stateful_set_object({"name": "etcd", "namespace": self.namespace, "uid": self.uid, "annotations": self.annotations}, spec,
                                   created=len(self.existing_pods()), ready=sum(map(self.is_ready, self.pods)))

    def _pod_object(self, pod):
        metadata = {"name": pod.name, "uid": pod.uid or "pending", **(self.api.deletions.get(pod.uid, {}) if pod in self.terminating else {})}
        spec = pod_template(self.env, self.secret, self.native_sidecar)["spec"]
        spec["containers"][0] |= {"command": [str(pod.launcher)], "volumeMounts": [{"name": "data", "mountPath": str(pod.data)}]}
        spec |= {"terminationGracePeriodSeconds": self.api.grace_s, "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": f"data-{pod.name}"}}]}
        if pod not in self.unschedulable:
            spec["nodeName"] = f"node-of-{pod.name}"
        found = pod_object({"name": "etcd", "uid": self.uid}, metadata, spec, self.is_ready(pod))
        if pod not in self.running:
            found["status"]["phase"] = "Pending"
        return found
