"""`kubectl usher values` for a source that was installed with values-production.yaml. kubectl and the API server are real."""
import base64
import dataclasses
import json
import os
import re
import subprocess
import uuid
from pathlib import Path

import charts
import pytest
import yaml
from test_api_server import FOREIGN_KINDS
from test_backup_encryption import RECIPIENTS

PLUGIN = Path(charts.ROOT, "plugin/kubectl-usher")
PRODUCTION = str(Path(charts.CHART, "values-production.yaml"))
KINDS = "secrets,services,configmaps,serviceaccounts,roles,rolebindings,statefulsets,cronjobs,networkpolicies,poddisruptionbudgets"
SECRETS = {"etcd-ca": ("kubernetes.io/tls", {"tls.crt": "the CA", "tls.key": "the key of the CA", "ca.crt": "the bundle"}),
           "etcd-auth": ("Opaque", {"password": "the password"}), "etcd-jwt": ("Opaque", {"jwt.key": "the key"})}


def encoded(data):
    return {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}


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
        self.env = api.env() | {"PATH": f"{folder}:{os.environ['PATH']}", "KUBECONFIG": str(folder / "config"), "BASH_COMPAT": "3.2"}

    @property
    def requests(self):
        """The calls of kubectl that reach an API server."""
        return [call for call in (self.folder / "calls").read_text().splitlines() if not re.search(r"\bconfig (view|get-contexts)", call)]

    def install_source(self, *words):
        self.source = charts.objects("-n", self.namespace, "-f", PRODUCTION, "--set", "usher.image.repository=mine/usher,auth.jwt.enabled=true", *words)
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
            assert f"  {command}\n" in self.warnings
            subprocess.run(["bash", "-o", "pipefail", "-c", command], env=self.env, check=True, timeout=60)
        return commands


@pytest.fixture
def sites(api, tmp_path):
    sites = Sites(api, tmp_path)
    yield sites
    api.kubectl("delete", "namespace", sites.namespace, sites.other_namespace, "--wait=false")


def job_settings(found):
    return dict(word[2:].split("=", 1) for word in charts.only(found, "Job")["spec"]["template"]["spec"]["containers"][0]["args"][1:])


def rules_of(found, name=None):
    return charts.only(found, "NetworkPolicy", name)["spec"]["ingress"]


def test_the_target_has_the_settings_of_the_source(sites):
    sites.install_source("--set", "tls.extraHosts={etcd.example.com},tls.peer.allowedCn=etcd-peer,networkPolicy.metricsFrom[0].ipBlock.cidr=10.9.0.0/16")
    target = sites.values("--to", "east", "--peer-cidrs", "10.1.0.0/16,fd00::/48")
    old, new = (charts.containers_of(charts.pod_of(found)) for found in (sites.source, target))
    assert [word.replace("etcd-b-headless", "etcd-headless") for word in new["etcd"]["command"]] == old["etcd"]["command"]
    assert charts.env_of(new["etcd"]) == charts.env_of(old["etcd"]) and new["etcd"]["resources"] == old["etcd"]["resources"]
    for name in ("SHRINK_AT", "LEADER_DISK", "ENABLE_AUTH", "USER", "PASSWORD_FILE", "CACERT"):
        assert charts.env_of(new["usher"])[f"USHER_{name}"] == charts.env_of(old["usher"])[f"USHER_{name}"]
    job = job_settings(target)
    assert job["ca-secret"] == "etcd-b-ca" and "password-secret" not in job
    hosts = set(job["hosts"].split(","))
    assert {f"*.etcd-b-headless.{sites.namespace}.svc.cluster.local", "etcd", f"etcd.{sites.namespace}.svc.cluster.local", "etcd.example.com"} <= hosts
    assert not [host for host in hosts if "etcd-headless" in host]
    _, clients, peers, metrics = rules_of(target)
    assert [clients, metrics] == rules_of(sites.source)[1:]
    assert peers["from"] == [{"ipBlock": {"cidr": "10.1.0.0/16"}}, {"ipBlock": {"cidr": "fd00::/48"}}]
    assert charts.pod_of(sites.target("-f", PRODUCTION)) == charts.pod_of(target), "the file also works on top of the production values"


def test_the_printed_commands_copy_the_secrets_and_open_the_source(sites):
    sites.install_source()
    target = sites.values("--to", "east", "--to-namespace", sites.other_namespace, "--peer-cidrs", "10.0.0.0/8")
    assert sites.requests and not [call for call in sites.requests if " get secret" in call or "--context west " not in call]
    assert len(sites.run_printed_commands()) == 4
    copies = Objects(sites.api, sites.other_namespace)
    for source, (kind, data) in SECRETS.items():
        copy = charts.only(copies, "Secret", source.replace("etcd", "etcd-b"))
        assert (copy["type"], copy["data"]) == (kind, encoded(data))
    job = job_settings(target)
    mounted = {volume["secret"]["secretName"] for volume in charts.pod_of(target)["volumes"] if "secret" in volume}
    assert mounted == {"etcd-b-auth", "etcd-b-jwt", job["server-secret"], job["peer-secret"]}
    assert f"etcd.{sites.other_namespace}.svc.cluster.local" in job["hosts"].split(",")
    policy = charts.only(sites.west.objects, "NetworkPolicy", "etcd-migration")["spec"]
    assert policy["podSelector"] == charts.only(sites.source, "NetworkPolicy")["spec"]["podSelector"]
    assert policy["ingress"] == [{"from": [{"ipBlock": {"cidr": "10.0.0.0/8"}}], "ports": [{"port": port, "protocol": "TCP"} for port in (2379, 2380, 2383)]}]


@pytest.mark.parametrize("values, flags", [
    ("auth.jwt.enabled=false", []), ("auth.jwt.ttl=2h", ["--auth-token=jwt,priv-key=/etc/etcd/jwt/jwt.key,sign-method=HS256,ttl=2h"])])
def test_the_target_has_the_tokens_of_the_source(sites, values, flags):
    sites.install_source("--set", values)
    for target in (sites.values("--to", "east"), sites.target("-f", PRODUCTION)):
        assert [word for word in charts.containers_of(charts.pod_of(target))["etcd"]["command"] if "auth-token" in word] == flags
        assert "jwt-secret" not in job_settings(target)
    assert "auth-token" not in sites.warnings


def test_within_one_namespace(sites):
    sites.install_source("--set", "networkPolicy.peerFrom[0].ipBlock.cidr=10.7.0.0/16")
    target = sites.values("--to", "west")
    sites.run_printed_commands()
    assert not {(item["kind"], item["metadata"]["name"]) for item in target} & {(item["kind"], item["metadata"]["name"]) for item in sites.west.objects}
    kept, added = rules_of(target)[2]["from"]
    assert kept == {"ipBlock": {"cidr": "10.7.0.0/16"}} and rules_of(sites.west.objects, "etcd-migration")[0]["from"] == [added]
    for found in (sites.source, target):
        assert added["podSelector"]["matchLabels"].items() <= charts.only(found, "StatefulSet")["spec"]["template"]["metadata"]["labels"].items()


def test_what_cannot_be_copied_is_reported(sites):
    sites.install_source("--set", "snapshots.to=s3://backups/etcd,snapshots.s3.secretName=s3")
    assert len(rules_of(sites.values())) == 3, "without address ranges, the peer port stays closed"
    for fact in ("--peer-cidrs", "s3://backups/etcd", "--context TARGET_CONTEXT"):
        assert fact in sites.text and fact in sites.warnings
    sites.allow_the_source_only("statefulsets,pods,services,persistentvolumeclaims")
    sites.values()
    assert "CronJob etcd-secrets" in sites.warnings and "NetworkPolicies" in sites.warnings and "generate" not in yaml.safe_load(sites.text)["tls"]


def test_encrypted_continuous_backup_is_carried_over(sites):
    location = ("--set", "snapshots.to=s3://backups/etcd,snapshots.s3.secretName=s3")
    sites.install_source(*location, "--set", f"snapshots.keepFor=30d,snapshots.changes=10s,snapshots.compress=true,snapshots.recipients={{{RECIPIENTS}}}")
    done = charts.run(PLUGIN, "values", "--from", "west", "-n", sites.namespace, env=sites.env)
    assert yaml.safe_load(done.stdout)["snapshots"] == {"changes": "10s", "compress": True, "recipients": RECIPIENTS.split(",")}
    assert "snapshots.every=6h" in done.stderr and f"snapshots.keepFor={30 * 86400}s" in done.stderr
    assert "snapshots.changes" in done.stderr and "snapshots.changes" in charts.helm("template", charts.CHART, "-f", "-", input=done.stdout).stderr
    target = charts.objects("-f", "-", *location, input=done.stdout)
    assert charts.env_of(charts.containers_of(charts.pod_of(target))["usher"])["USHER_SNAPSHOT_RECIPIENTS"] == RECIPIENTS


def test_a_certificate_of_the_user_beside_a_generated_one(sites):
    sites.install_source("--set", "tls.client.existingSecret=public,auth.existingSecret=root,networkPolicy.enabled=false")
    job = job_settings(sites.values("--to", "east"))
    values = yaml.safe_load(sites.text)
    assert "server-secret" not in job and job["peer-secret"] == "etcd-b-peer-tls" and "networkPolicy" not in values
    assert values["tls"]["client"]["existingSecret"] == "public" and values["auth"]["existingSecret"] == "root" and "get secret root " in sites.text


@pytest.mark.parametrize("which", ["client", "peer"])
def test_a_source_that_is_enabling_tls_is_refused(sites, which):
    sites.install_source("--set", f"tls.{which}.keepPlaintext=true")
    done = charts.run(PLUGIN, "values", "--from", "west", "-n", sites.namespace, env=sites.env)
    assert (done.returncode, done.stdout) == (3, "") and f"tls.{which}.keepPlaintext" in done.stderr


@pytest.mark.parametrize("words", [("--peer-cidrs", "10.0.0.1"), ("--peer-cidrs", '10.0.0.0/8"}'), ("--to", "nowhere"), ("--to", "east", "--token", "x")])
def test_wrong_flags(sites, words):
    done = charts.run(PLUGIN, "values", "--from", "west", *words, env=sites.env)
    assert (done.returncode, done.stdout) == (2, "") and not sites.requests


def test_the_target_has_a_wal_volume_if_the_source_has_one(sites):
    sites.install_source("--set", "persistence.size=9Gi,persistence.wal.enabled=true,persistence.wal.size=3Gi")
    claims = charts.only(sites.values("--to", "east"), "StatefulSet")["spec"]["volumeClaimTemplates"]
    assert {claim["metadata"]["name"]: claim["spec"]["resources"]["requests"]["storage"] for claim in claims} == {"data": "9Gi", "wal": "3Gi"}
