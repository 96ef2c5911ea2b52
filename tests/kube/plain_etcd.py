"""etcd in a StatefulSet without the agent, with the TLS and authentication of production.py. It shows what etcd and the kubelet cost alone."""
import json

from production import VALUES, Production, enable_auth
from release import VALUES as CHART_VALUES, Release, call


class PlainEtcd(Release):
    """Changes the membership as an operator would with etcdctl. Its pods have no probes, so they are ready once etcd's container runs."""

    def peer_url(self, pod):
        return f"https://{pod}.{self.name}-headless.{self.namespace}.svc.{self.lab.domain}:2380"

    def container_spec(self):
        flags = ["--name=$(POD_NAME)", "--data-dir=/data/etcd", "--listen-peer-urls=https://0.0.0.0:2380", "--listen-client-urls=https://0.0.0.0:2379",
                 f"--initial-advertise-peer-urls={self.peer_url('$(POD_NAME)')}",
                 f"--advertise-client-urls={self.peer_url('$(POD_NAME)').replace(':2380', ':2379')}"]
        for prefix in ("--", "--peer-"):
            flags += [f"{prefix}{flag}" for flag in ("cert-file=/tls/tls.crt", "key-file=/tls/tls.key", "trusted-ca-file=/tls/ca.crt", "client-cert-auth")]
        return {"name": "etcd", "image": f"{CHART_VALUES['image.repository']}:{CHART_VALUES['image.tag']}", "command": ["/usr/local/bin/etcd", *flags],
                "env": [{"name": "POD_NAME", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}, *VALUES["extraEnv"]],
                "envFrom": [{"configMapRef": {"name": self.name}}],
                "volumeMounts": [{"name": "data", "mountPath": "/data"}, {"name": "tls", "mountPath": "/tls"}]}

    def pod_spec(self):
        return {"enableServiceLinks": False, "containers": [self.container_spec()], "volumes": [{"name": "tls", "secret": {"secretName": "server"}}]}

    def apply(self, kind, name, version="v1", **fields):
        self.kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}))

    def set_initial_cluster(self, count, state):
        members = ",".join(f"{self.name}-{i}={self.peer_url(f'{self.name}-{i}')}" for i in range(count))
        self.apply("ConfigMap", self.name, data={"ETCD_INITIAL_CLUSTER": members, "ETCD_INITIAL_CLUSTER_STATE": state})

    def install(self, replicas=3):
        Production.get().prepare(self)
        labels = dict(pair.split("=") for pair in self.selector.split(","))
        service = {"selector": labels, "ports": [{"port": 2379}]}
        self.apply("Service", self.name, spec=service)
        self.apply("Service", f"{self.name}-headless", spec={**service, "clusterIP": "None", "publishNotReadyAddresses": True})
        self.set_initial_cluster(replicas, "new")
        claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "64Mi"}}}}
        self.apply("StatefulSet", self.name, "apps/v1", spec={
            "replicas": replicas, "serviceName": f"{self.name}-headless", "podManagementPolicy": "Parallel", "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": self.pod_spec()}, "volumeClaimTemplates": [claim]})
        enable_auth(self.wait_ready(replicas).wait_serving()[0])
        return self

    def change_members(self, verb, body):
        """Retries while etcd refuses, which it does for 5 s after a member has connected."""
        address = self.address(f"{self.name}-0")
        self.members([address])  # logs in

        def is_accepted():
            try:
                return call(address, f"/v3/cluster/member/{verb}", body, timeout=20)
            except RuntimeError as error:
                if "unhealthy cluster" not in str(error):
                    raise
                return False
        self.lab.wait(is_accepted, f"etcd accepts the member {verb}", 60, 0.1)

    def grow(self, replicas):
        for ordinal in range(len(self.pods()), replicas):
            self.change_members("add", {"peerURLs": [self.peer_url(f"{self.name}-{ordinal}")]})
            self.set_initial_cluster(ordinal + 1, "existing")
            self.scale(ordinal + 1).wait_serving()


class IdleSidecar(PlainEtcd):
    """Adds a native sidecar and a preStop hook that do nothing. It shows what the kubelet needs for any pod of that shape."""

    def pod_spec(self):
        pod = super().pod_spec()
        pod["containers"][0]["lifecycle"] = {"preStop": {"exec": {"command": ["/usr/local/bin/etcd", "--version"]}}}
        sidecar = {"name": "idle", "restartPolicy": "Always", "image": self.lab.pause_name}
        return {**pod, "initContainers": [sidecar]}
