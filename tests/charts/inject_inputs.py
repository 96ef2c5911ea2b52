"""Manifests for the tests of `kubectl usher inject`, and the means to run it and to judge its output."""
import copy
import os
import re
from pathlib import Path

import charts
import yaml
from bed.plugin import PLUGIN

IMAGE = "registry.example/etcd-usher:1"
PLAIN = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kv}
spec:
  replicas: 3
  serviceName: kv-peers
  podManagementPolicy: OrderedReady
  selector: {matchLabels: {app: kv}}
  template:
    metadata: {labels: {app: kv}}
    spec:
      containers:
        - {name: exporter, image: "exporter:1"}
        - name: store
          image: quay.io/coreos/etcd:v3.6.18
          command: [etcd]
          args:
            - --name=$(ME)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:12379
            - --advertise-client-urls=http://$(ME).kv-peers.team.svc.corp.example:12379
            - --initial-advertise-peer-urls=http://$(ME).kv-peers.team.svc.corp.example:2380
            - --initial-cluster=kv-0=http://kv-0.kv-peers.team.svc.corp.example:2380
            - --quota-backend-bytes=8589934592
          env: [{name: ME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          readinessProbe: {httpGet: {path: /health, port: 12379}}
          volumeMounts: [{name: disk, mountPath: /data}]
  volumeClaimTemplates: [{metadata: {name: disk}, spec: {resources: {requests: {storage: 8589934592}}}}]
---
apiVersion: v1
kind: Service
metadata: {name: kv-peers}
spec: {clusterIP: None, selector: {app: kv}}
"""


class Input:
    """PLAIN, to be changed by a test. Each method returns the input."""

    def __init__(self, name="kv"):
        self.objects = charts.objects_in(PLAIN.replace("kv", name))
        self.template = self.objects[0]["spec"]["template"]
        self.pod = self.template["spec"]
        self.etcd = self.pod["containers"][1]

    def text(self):
        return yaml.safe_dump_all(self.objects)

    def flags(self, **flags):
        """None removes a flag."""
        for name, value in flags.items():
            start = f"--{name.replace('_', '-')}="
            self.etcd["args"] = [word for word in self.etcd["args"] if not word.startswith(start)] + ([] if value is None else [start + value])
        return self

    def env(self, **variables):
        self.etcd["env"] += [{"name": name, "valueFrom" if isinstance(value, dict) else "value": value} for name, value in variables.items()]
        return self

    def container(self, **fields):
        self.etcd.update(fields)
        return self

    def spec(self, **fields):
        self.pod.update(fields)
        return self

    def secret(self, name, path):
        self.pod.setdefault("volumes", []).append({"name": name, "secret": {"secretName": name}})
        self.etcd["volumeMounts"].append({"name": name, "mountPath": path})
        return self

    def add(self, kind, name, **fields):
        self.objects.append({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, **fields})
        return self

    def job(self, script):
        return self.add("Job", "tidy", spec={"template": {"spec": {"containers": [{"name": "c", "command": ["sh", "-c", script]}]}}})

    def tls(self, **more):
        files = {"trusted_ca_file": "/tls/ca.crt", "cert_file": "/tls/tls.crt", "key_file": "/tls/tls.key"}
        return self.secret("tls", "/tls/").flags(listen_client_urls="https://0.0.0.0:12379", **{**files, **more})

    def bitnami(self, version="12.0.0"):
        """The image supplies the command, and all settings are variables."""
        variables = {"ETCD_" + name[2:].upper().replace("-", "_"): value for name, value in (word.split("=", 1) for word in self.etcd.pop("args"))}
        del self.etcd["command"]
        self.objects[0]["metadata"]["labels"] = {"helm.sh/chart": f"etcd-{version}"}
        return self.container(image="mirror.example/etcd:3.6.4-debian-12-r3", securityContext={"runAsUser": 1001}).env(
            BITNAMI_DEBUG="false", ALLOW_NONE_AUTHENTICATION="no", **variables)


def environment(folder, major=3):
    """Helm keeps its files in the folder."""
    programs = folder / f"helm{major}"
    if not programs.exists():
        programs.mkdir()
        (programs / "helm").symlink_to(charts.helm_path(major))
    homes = {f"HELM_{kind}_HOME": str(folder / f"helm {kind}") for kind in ("DATA", "CONFIG", "CACHE")}
    return {**os.environ, **homes, "PATH": f"{programs}:{os.environ['PATH']}", "KUBECONFIG": "/nonexistent", "GOMAXPROCS": "1"}


def inject(folder, text, *flags, major=3):
    return charts.run(PLUGIN, "inject", "--image", IMAGE, *flags, input=text, env=environment(folder, major))


def etcd_set(objects):
    return next(found for found in objects if found["kind"] == "StatefulSet" and "etcd" in str(found["spec"]["template"]["spec"]["containers"]))


def settings_of(container, objects):
    """A container's variables and flags as the pod NAME-7 in the namespace `team` gets them. This does not share code with the plugin."""
    fields = {"metadata.name": "NAME-7", "metadata.namespace": "team"}
    found = {}
    for source in container.get("envFrom") or []:
        found.update(charts.only(objects, "ConfigMap", source["configMapRef"]["name"])["data"])
    for entry in container.get("env") or []:
        reference = entry.get("valueFrom", {}).get("fieldRef", {}).get("fieldPath")
        found[entry["name"]] = fields.get(reference, "(a reference)") if "valueFrom" in entry else charts.expand(entry.get("value", ""), found)
    for word in container.get("command", []) + container.get("args", []):
        if flag := re.fullmatch(r"--([a-z-]+)=(.*)", word):
            found["ETCD_" + flag[1].upper().replace("-", "_")] = charts.expand(flag[2], found)
    return found


def location_of(container, path):
    """The volume that has the path, and the path within it."""
    mounts = [mount for mount in container["volumeMounts"] if Path(path).is_relative_to(mount["mountPath"])]
    mount = max(mounts, key=lambda found: len(found["mountPath"]))
    return mount["name"], Path(mount.get("subPath", "")) / Path(path).relative_to(mount["mountPath"])


def assert_agent_matches_etcd(pod, etcd, objects):
    agent = charts.containers_of(pod)["usher"]
    ours, theirs = settings_of(agent, objects), settings_of(etcd, objects)
    for name, own in (("NAME", "NAME"), ("INITIAL_ADVERTISE_PEER_URLS", "PEER_URL"), ("DATA_DIR", "DATA_DIR")):
        assert ours[f"USHER_{own}"] == theirs[f"ETCD_{name}"]
    assert ours["USHER_LOCAL_ENDPOINT"] == theirs["ETCD_LISTEN_CLIENT_URLS"].replace("0.0.0.0", "127.0.0.1")
    assert ("USHER_CACERT" in ours) == ours["USHER_LOCAL_ENDPOINT"].startswith("https")
    for path in (ours[name] for name in ("USHER_DATA_DIR", "USHER_CACERT", "USHER_PASSWORD_FILE") if name in ours):
        assert location_of(agent, path) == location_of(etcd, path)
    users = [{**(pod.get("securityContext") or {}), **(found.get("securityContext") or {})}.get("runAsUser", 0) for found in (agent, etcd)]
    assert users[0] == users[1]
    return ours, theirs


def assert_consistent(before, after):
    """The agent agrees with etcd, etcd has lost nothing, and nothing else has changed. Returns the agent's variables."""
    old, new = etcd_set(before), etcd_set(after)
    pod = new["spec"]["template"]["spec"]
    index, etcd = next((index, found) for index, found in enumerate(pod["containers"]) if "etcd-usher-exec" in found.get("command", [""])[0])
    ours, theirs = assert_agent_matches_etcd(pod, etcd, after)
    were = settings_of(old["spec"]["template"]["spec"]["containers"][index], before)
    assert "ETCD_ROOT_PASSWORD" not in theirs
    assert {name: value for name, value in were.items() if theirs.get(name) != value}.keys() <= {"ETCD_ROOT_PASSWORD"}
    if any(name.startswith("ETCD_ROOT_PASSWORD") for name in were):
        assert ours["USHER_USER"] == "root" and ours.keys() & {"ETCDCTL_PASSWORD", "USHER_PASSWORD_FILE"}

    volumes = {found["name"] for found in pod["volumes"]} | {found["metadata"]["name"] for found in new["spec"].get("volumeClaimTemplates", [])}
    assert {mount["name"] for found in charts.containers_of(pod).values() for mount in found.get("volumeMounts", [])} <= volumes
    binding = charts.only(after, "RoleBinding", f"{new['metadata']['name']}-usher")
    assert [subject["name"] for subject in binding["subjects"]] == [pod["serviceAccountName"]] != ["default"]
    assert binding["metadata"].get("namespace") == new["metadata"].get("namespace")

    expected = copy.deepcopy(before)
    etcd_set(expected)["spec"]["template"] = new["spec"]["template"]
    charts.only(expected, "Service", new["spec"]["serviceName"])["spec"]["publishNotReadyAddresses"] = True
    for policy, changed in zip(expected, after):
        if policy["kind"] == "NetworkPolicy" and policy != changed:
            policy["spec"].setdefault("ingress", []).append(changed["spec"]["ingress"][-1])
    assert after[:len(before)] == expected
    return ours


def kustomize(kubectl, folder, source, rendered, *flags):
    """Applies the patches that were made for `source` to `rendered`."""
    (folder / "rendered.yaml").write_text(rendered.text())
    (folder / "usher.yaml").write_text(inject(folder, source.text(), "--output=objects", *flags).stdout)
    (folder / "kustomization.yaml").write_text("resources: [rendered.yaml, usher.yaml]\n" + inject(folder, source.text(), "--output=patches", *flags).stdout)
    return charts.run(kubectl, "kustomize", folder)
