"""Adapts any rendered manifest with an etcd StatefulSet to the lab. etcd's command, variables, probes and volumes stay as they are."""
import re
from pathlib import PurePosixPath

import yaml
from certificates import Authority
from production import client_context
from release import Release, call, client

NAMESPACE = "inject-namespace"  # render with this one
IMAGE = "quay.io/coreos/etcd:v3.6.18"
SHELL_IMAGE = "etcd-with-shell:1"
TLS_FILES = {"trusted.ca.file": "ca.crt", "cert.file": "tls.crt", "key.file": "tls.key"}


def runs_etcd(container):
    return "etcd" in container["image"]


class ManifestRelease(Release):
    """The test's client uses etcd's JSON gateway, which --listen-client-http-urls moves to another port."""

    def __init__(self, lab, namespace, manifest):
        super().__init__(lab, namespace, manifest.name)
        self.selector, self.port = manifest.selector, manifest.gateway_port()

    def _gateway(self, address):
        return f"{address.rsplit(':', 1)[0]}:{self.port}"

    def address(self, pod):
        return self._gateway(super().address(pod))

    def addresses(self):
        return [self._gateway(address) for address in super().addresses()]

    @staticmethod
    def same_hash(addresses):
        """Compares the keys themselves, because the gateway of etcd 3.4 has no hash of a revision."""
        everything = {"key": "AA==", "range_end": "AA=="}
        revision = min(int(call(address, "/v3/kv/range", {**everything, "count_only": True})["header"]["revision"]) for address in addresses)
        first, *others = (call(address, "/v3/kv/range", {**everything, "revision": str(revision)})["kvs"] for address in addresses)
        return all(keys == first for keys in others)

    def wait_serving(self, others=()):
        addresses = [address for release in (self, *others) for address in release.addresses()]
        self.lab.wait(lambda: all(map(responds, addresses)), f"all of {addresses} respond", 120)
        return addresses


def responds(address):
    try:
        return bool(client.call(address, "/v3/maintenance/status"))
    except (OSError, RuntimeError):
        return False


class Manifest:
    """Other workloads are left out, because the lab lacks their images."""

    def __init__(self, text, namespace, keeps_image=False):
        found = [item for item in yaml.safe_load_all(text.replace(NAMESPACE, namespace)) if item]
        self.statefulset = next(item for item in found if item["kind"] == "StatefulSet" and any(map(runs_etcd, item["spec"]["template"]["spec"]["containers"])))
        self.objects = [item for item in found if self._is_needed(item)] + [self.statefulset]
        self.name, self.spec = self.statefulset["metadata"]["name"], self.statefulset["spec"]
        self.pod = self.spec["template"]["spec"]
        self.etcd = next(filter(runs_etcd, self.pod["containers"]))
        self.selector = ",".join(f"{key}={value}" for key, value in self.spec["selector"]["matchLabels"].items()) + ",statefulset.kubernetes.io/pod-name"
        self.is_persistent = bool(self.spec.get("volumeClaimTemplates"))
        assert not any("hostPath" in volume for volume in self.pod.get("volumes") or []), "a hostPath would write to this machine: render with claims"
        if not keeps_image:
            self._replace_image()
        self._forbid_pulls()
        self._fit_one_node()

    def _is_needed(self, item):
        if item["kind"] in ("ConfigMap", "Secret", "ServiceAccount"):
            return item["metadata"]["name"] in str(self.statefulset)
        return item["kind"] in ("Service", "NetworkPolicy")

    def _replace_image(self):
        has_script = PurePosixPath((self.etcd.get("command") or ["etcd"])[0]).name == "sh"
        self.etcd["image"] = SHELL_IMAGE if has_script else IMAGE

    def _forbid_pulls(self):
        """A foreign manifest names real registries. If the lab lacks an image, its pod must fail without a request to them."""
        for container in [*(self.pod.get("initContainers") or []), *self.pod["containers"]]:
            container["imagePullPolicy"] = "Never"

    def _fit_one_node(self):
        self.etcd["resources"] = {}
        for field in ("affinity", "nodeSelector", "topologySpreadConstraints", "priorityClassName"):
            self.pod.pop(field, None)
        for claim in self.spec.get("volumeClaimTemplates") or []:
            claim["spec"].pop("storageClassName", None)

    def text(self):
        return yaml.safe_dump_all(self.objects)

    def _settings(self):
        variables = [f"{entry['name']}={entry.get('value')}" for entry in self.etcd.get("env") or []]
        return " ".join([*(self.etcd.get("command") or []), *(self.etcd.get("args") or []), *variables])

    def gateway_port(self):
        for setting in ("listen.client.http.urls", "listen.client.urls"):
            if found := re.search(rf"(?i){setting}[= ][^\s,]*:(\d+)", self._settings()):
                return int(found[1])
        return 2379

    def _tls_files_in(self, volume):
        """Key of the Secret -> the file of an Authority that etcd expects there."""
        folders = [PurePosixPath(mount["mountPath"]) for mount in self.etcd["volumeMounts"] if mount["name"] == volume["name"]]
        return {path.name: file for setting, file in TLS_FILES.items()
                for path in map(PurePosixPath, re.findall(rf"(?i){setting}[= ](\S+)", self._settings())) if path.parent in folders}

    def create_certificates(self, release, folder):
        """In place of cert-manager or a hook. One certificate names five pods, and the test's client uses it too. Returns its Authority."""
        services = [item["metadata"]["name"] for item in self.objects if item["kind"] == "Service"]
        domains = [*services, *(f"{service}.{release.namespace}{end}" for service in services for end in ("", ".svc", ".svc.cluster.local"))]
        pods = [f"{self.name}-{ordinal}" for ordinal in range(5)]
        authority = Authority(folder / "authority")
        authority.issue("tls", "root", "serverAuth,clientAuth", [*pods, *domains, *(f"{pod}.{domain}" for pod in pods for domain in domains)])
        secrets = {}
        for volume in self.pod.get("volumes") or []:
            if "secret" in volume:
                secrets.setdefault(volume["secret"]["secretName"], {}).update(self._tls_files_in(volume))
        rendered = {item["metadata"]["name"] for item in self.objects if item["kind"] == "Secret"}
        for name in secrets.keys() - rendered:
            authority.files(release, name, **secrets[name])
        if re.search(r"(?i)listen.client.urls[= ]https", self._settings()):
            client.TLS[:] = [client_context(authority)]
        return authority
