"""The source and the target of a migration on one API server, for the tests of `kubectl usher values`."""
import dataclasses
import json
import os
import re
import subprocess
import uuid

import charts
from api_releases import FOREIGN_KINDS
from chart_values import PRODUCTION_FILE
from bed.plugin import PLUGIN
from object_fields import encoded

KINDS = "secrets,services,configmaps,serviceaccounts,roles,rolebindings,statefulsets,cronjobs,networkpolicies,poddisruptionbudgets"
SECRETS = {"etcd-ca": ("kubernetes.io/tls", {"tls.crt": "the CA", "tls.key": "the key of the CA", "ca.crt": "the bundle"}),
           "etcd-auth": ("Opaque", {"password": "the password"}), "etcd-jwt": ("Opaque", {"jwt.key": "the key"})}


class Objects(list):
    """The objects in a namespace when it was read."""

    def __init__(self, api, namespace):
        super().__init__(api.get(KINDS, "-n", namespace)["items"])
        self.api, self.namespace = api, namespace

    def append(self, item):
        create(self.api, self.namespace, [item])


def create(api, namespace, items):
    items = [charts.without(item, "metadata.namespace") for item in items]
    api.kubectl("create", "-n", namespace, "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))


@dataclasses.dataclass
class Site:
    api: object
    namespace: str

    @property
    def objects(self):
        return Objects(self.api, self.namespace)


class Sites:
    """Two contexts of one API server. Each has a user of its name, and only east has access to `other_namespace`."""

    def __init__(self, api, folder):
        self.api, self.folder = api, folder
        self.namespace, self.other_namespace = (f"{name}-{uuid.uuid4().hex[:8]}" for name in ("prod", "other"))
        self.west = self.east = Site(api, self.namespace)
        for namespace, users in ((self.namespace, ["west", "east"]), (self.other_namespace, ["east"])):
            api.kubectl("create", "namespace", namespace)
            api.kubectl("create", "rolebinding", "users", "-n", namespace, "--clusterrole=cluster-admin", *(f"--user={user}" for user in users))
        config = json.loads(api.kubeconfig.read_text())
        (folder / "config").write_text(json.dumps(config | {
            "current-context": "", "users": [{"name": name, "user": config["users"][0]["user"] | {"as": name}} for name in ("west", "east")],
            "contexts": [{"name": name, "context": {"cluster": "lab", "user": name}} for name in ("west", "east")]}))
        (folder / "calls").touch()
        (folder / "kubectl").write_text(f'#!/bin/sh\nprintf "%s\\n" "$*" >>{folder}/calls\nexec {api.bin}/kubectl "$@"\n')
        (folder / "kubectl").chmod(0o755)
        self.env = api.env() | {"PATH": f"{folder}:{os.environ['PATH']}", "KUBECONFIG": str(folder / "config")}

    @property
    def requests(self):
        """The calls of kubectl that reach an API server."""
        return [call for call in (self.folder / "calls").read_text().splitlines() if not re.search(r"\bconfig (view|get-contexts)", call)]

    def install_source(self, *words):
        self.source = charts.objects("-n", self.namespace, "-f", PRODUCTION_FILE, "--set", "usher.image.repository=mine/usher,auth.jwt.enabled=true", *words)
        secrets = [{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "type": kind, "data": encoded(data)}
                   for name, (kind, data) in SECRETS.items()]
        create(self.api, self.namespace, [item for item in self.source if item["kind"] not in {*FOREIGN_KINDS, "Pod"}] + secrets)

    def allow_the_source_only(self, resources):
        self.api.kubectl("create", "role", "west", "-n", self.namespace, "--verb=get,list", f"--resource={resources}")
        self.api.kubectl("create", "rolebinding", "west", "-n", self.namespace, "--role=west", "--user=west")
        self.api.kubectl("delete", "rolebinding", "users", "-n", self.namespace)

    def values(self, *words):
        """Returns the objects of the target."""
        done = charts.run(PLUGIN, "values", "--from", "west", "-n", self.namespace, *words, env=self.env)
        assert done.returncode == 0, done.stderr
        self.text, self.warnings = done.stdout, done.stderr
        (self.folder / "east.yaml").write_text(self.text)
        return self.target()

    def target(self, *words):
        space = self.other_namespace if f"-n {self.other_namespace}" in self.text else self.namespace
        return charts.objects("-n", space, *words, "-f", str(self.folder / "east.yaml"))

    def run_printed_commands(self):
        commands = re.findall(r"^#   (.*)", self.text, re.M)
        for command in commands:
            assert command not in self.warnings and f"in the file's comments ({len(commands)})" in self.warnings
            subprocess.run(["bash", "-o", "pipefail", "-c", command], env=self.env, check=True, timeout=60)
        return commands
