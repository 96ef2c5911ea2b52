"""`kubectl usher values` for a source that was installed with values-production.yaml. A real kubectl talks to a mock API server on loopback."""
import base64
import json
import os
import re
import shutil
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import charts
import pytest
import yaml
from test_backup_encryption import RECIPIENTS

PLUGIN = Path(charts.ROOT, "plugin/kubectl-usher")
PRODUCTION = str(Path(charts.CHART, "values-production.yaml"))
GROUPS = {"v1": {"secrets": "Secret", "services": "Service", "pods": "Pod", "persistentvolumeclaims": "PersistentVolumeClaim"},
          "apps/v1": {"statefulsets": "StatefulSet"}, "batch/v1": {"cronjobs": "CronJob"}, "networking.k8s.io/v1": {"networkpolicies": "NetworkPolicy"}}
KINDS = {plural: kind for kinds in GROUPS.values() for plural, kind in kinds.items()}
SECRETS = {"etcd-ca": ("kubernetes.io/tls", {"tls.crt": "the CA", "tls.key": "the key of the CA", "ca.crt": "the bundle"}),
           "etcd-auth": ("Opaque", {"password": "the password"}), "etcd-jwt": ("Opaque", {"jwt.key": "the key"})}


class Api(BaseHTTPRequestHandler):
    """Discovery, get, list and create for the kinds in GROUPS."""

    def log_message(self, *_):
        pass

    def reply(self, code, body):
        data = json.dumps(body).encode()
        self.send_response(code)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(data)))
        self.end_headers()
        self.wfile.write(data)

    def refuse(self, code, reason):
        self.reply(code, {"apiVersion": "v1", "kind": "Status", "status": "Failure", "reason": reason, "code": code})

    def do_GET(self):
        path = self.path.split("?")[0]
        self.server.paths.append(path)
        version = path.split("/", 2)[-1]
        if path == "/api":
            return self.reply(200, {"kind": "APIVersions", "versions": ["v1"]})
        if path == "/apis":
            groups = [{"name": name.split("/")[0], "versions": [{"groupVersion": name, "version": "v1"}]} for name in GROUPS if "/" in name]
            return self.reply(200, {"kind": "APIGroupList", "groups": groups})
        if path == "/openapi/v2":  # an empty protobuf document: kubectl validates nothing
            self.send_response(200)
            return self.end_headers()
        if version in GROUPS:
            resources = [{"name": plural, "kind": kind, "namespaced": True, "verbs": ["get", "list", "create"]} for plural, kind in GROUPS[version].items()]
            return self.reply(200, {"kind": "APIResourceList", "groupVersion": version, "resources": resources})
        match = re.search(r"/namespaces/([^/]+)/(\w+)(?:/([^/]+))?$", path)
        if match and match[2] in self.server.forbidden:
            return self.refuse(403, "Forbidden")
        items = [item for item in self.server.objects if match and (item["metadata"]["namespace"], item["kind"]) == (match[1], KINDS[match[2]])]
        if match and not match[3]:
            return self.reply(200, {"apiVersion": "v1", "kind": "List", "items": items})
        named = [item for item in items if item["metadata"]["name"] == match[3]]
        return self.reply(200, named[0]) if named else self.refuse(404, "NotFound")

    def do_POST(self):
        item = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.objects.append(item)
        self.reply(201, item)


def encoded(data):
    return {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}


class Sites:
    def __init__(self, folder, west, east):
        self.folder, self.west, self.east = folder, west, east
        servers = {"west": west, "east": east}
        (folder / "config").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "contexts": [{"name": name, "context": {"cluster": name}} for name in servers],
            "clusters": [{"name": name, "cluster": {"server": f"http://127.0.0.1:{server.server_port}"}} for name, server in servers.items()]}))
        kubectl = charts.kubectl_path() or shutil.which("kubectl") or pytest.skip("there is no kubectl")
        self.env = {"PATH": f"{os.path.dirname(kubectl)}:{os.environ['PATH']}", "HOME": str(folder), "KUBECONFIG": str(folder / "config"), "BASH_COMPAT": "3.2"}

    def install_source(self, *words):
        self.source = charts.objects("-n", "prod", "-f", PRODUCTION, "--set", "usher.image.repository=mine/usher,auth.jwt.enabled=true", *words)
        self.west.objects += self.source + [{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": "prod", "uid": "1"}, "type": kind,
                                             "data": encoded(data)} for name, (kind, data) in SECRETS.items()]

    def values(self, *words):
        """Returns the objects of the target."""
        done = charts.run(PLUGIN, "values", "--from", "west", "-n", "prod", *words, env=self.env)
        assert done.returncode == 0, done.stderr
        self.text, self.warnings = done.stdout, done.stderr
        (self.folder / "east.yaml").write_text(self.text)
        return self.target()

    def target(self, *words):
        space = "other" if "-n other" in self.text else "prod"
        return charts.objects("-n", space, *words, "-f", str(self.folder / "east.yaml"))

    def run_printed_commands(self):
        commands = re.findall(r"^#   (.*)", self.text, re.M)
        for command in commands:
            assert f"  {command}\n" in self.warnings
            subprocess.run(["bash", "-o", "pipefail", "-c", command], env=self.env, check=True, timeout=60)
        return commands


@pytest.fixture
def sites(tmp_path):
    servers = [ThreadingHTTPServer(("127.0.0.1", 0), Api) for _ in range(2)]
    for server in servers:
        server.objects, server.paths, server.forbidden = [], [], set()
        threading.Thread(target=server.serve_forever, daemon=True).start()
    yield Sites(tmp_path, *servers)
    for server in servers:
        server.shutdown()
        server.server_close()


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
    assert {"*.etcd-b-headless.prod.svc.cluster.local", "etcd", "etcd.prod.svc.cluster.local", "etcd.example.com"} <= hosts
    assert not [host for host in hosts if "etcd-headless" in host]
    _, clients, peers, metrics = rules_of(target)
    assert [clients, metrics] == rules_of(sites.source)[1:]
    assert peers["from"] == [{"ipBlock": {"cidr": "10.1.0.0/16"}}, {"ipBlock": {"cidr": "fd00::/48"}}]
    assert charts.pod_of(sites.target("-f", PRODUCTION)) == charts.pod_of(target), "the file also works on top of the production values"


def test_the_printed_commands_copy_the_secrets_and_open_the_source(sites):
    sites.install_source()
    target = sites.values("--to", "east", "--to-namespace", "other", "--peer-cidrs", "10.0.0.0/8")
    assert not [path for path in sites.west.paths if "/secrets" in path] and not sites.east.paths
    assert len(sites.run_printed_commands()) == 4
    for source, (kind, data) in SECRETS.items():
        name = source.replace("etcd", "etcd-b")
        assert charts.only(sites.east.objects, "Secret", name) == {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "namespace": "other"},
                                                                   "type": kind, "data": encoded(data)}
    job = job_settings(target)
    mounted = {volume["secret"]["secretName"] for volume in charts.pod_of(target)["volumes"] if "secret" in volume}
    assert mounted == {"etcd-b-auth", "etcd-b-jwt", job["server-secret"], job["peer-secret"]} and "etcd.other.svc.cluster.local" in job["hosts"].split(",")
    policy = charts.only(sites.west.objects, "NetworkPolicy", "etcd-migration")["spec"]
    assert policy["podSelector"] == charts.only(sites.source, "NetworkPolicy")["spec"]["podSelector"]
    assert policy["ingress"] == [{"from": [{"ipBlock": {"cidr": "10.0.0.0/8"}}], "ports": [{"port": 2379}, {"port": 2380}, {"port": 2383}]}]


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
    sites.west.forbidden = {"cronjobs", "networkpolicies"}
    sites.values()
    assert "CronJob etcd-secrets" in sites.warnings and "NetworkPolicies" in sites.warnings and "generate" not in yaml.safe_load(sites.text)["tls"]


def test_encrypted_continuous_backup_is_carried_over(sites):
    location = ("--set", "snapshots.to=s3://backups/etcd,snapshots.s3.secretName=s3")
    sites.install_source(*location, "--set", f"snapshots.changes=10s,snapshots.compress=true,snapshots.recipients={{{RECIPIENTS}}}")
    done = charts.run(PLUGIN, "values", "--from", "west", "-n", "prod", env=sites.env)
    assert yaml.safe_load(done.stdout)["snapshots"] == {"changes": "10s", "compress": True, "recipients": RECIPIENTS.split(",")}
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
    done = charts.run(PLUGIN, "values", "--from", "west", "-n", "prod", env=sites.env)
    assert (done.returncode, done.stdout) == (3, "") and f"tls.{which}.keepPlaintext" in done.stderr


@pytest.mark.parametrize("words", [("--peer-cidrs", "10.0.0.1"), ("--peer-cidrs", '10.0.0.0/8"}'), ("--to", "nowhere"), ("--to", "east", "--token", "x")])
def test_wrong_flags(sites, words):
    done = charts.run(PLUGIN, "values", "--from", "west", *words, env=sites.env)
    assert (done.returncode, done.stdout) == (2, "") and not sites.west.paths


def test_the_target_has_a_wal_volume_if_the_source_has_one(sites):
    sites.install_source("--set", "persistence.size=9Gi,persistence.wal.enabled=true,persistence.wal.size=3Gi")
    claims = charts.only(sites.values("--to", "east"), "StatefulSet")["spec"]["volumeClaimTemplates"]
    assert {claim["metadata"]["name"]: claim["spec"]["resources"]["requests"]["storage"] for claim in claims} == {"data": "9Gi", "wal": "3Gi"}
