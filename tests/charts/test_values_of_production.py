"""`kubectl usher values` for a source that was installed with values-production.yaml. kubectl and the API server are real."""
import charts
import pytest
import yaml
from chart_values import PRODUCTION_FILE, RECIPIENTS
from bed.plugin import PLUGIN
from migration_sites import SECRETS, Objects
from object_fields import encoded, ingress_rules, job_settings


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
    _, clients, peers, metrics = ingress_rules(target)
    assert [clients, metrics] == ingress_rules(sites.source)[1:]
    assert peers["from"] == [{"ipBlock": {"cidr": "10.1.0.0/16"}}, {"ipBlock": {"cidr": "fd00::/48"}}]
    assert charts.pod_of(sites.target("-f", PRODUCTION_FILE)) == charts.pod_of(target), "the file also works on top of the production values"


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
    for target in (sites.values("--to", "east"), sites.target("-f", PRODUCTION_FILE)):
        assert [word for word in charts.containers_of(charts.pod_of(target))["etcd"]["command"] if "auth-token" in word] == flags
        assert "jwt-secret" not in job_settings(target)
    assert "auth-token" not in sites.warnings


def test_within_one_namespace(sites):
    sites.install_source("--set", "networkPolicy.peerFrom[0].ipBlock.cidr=10.7.0.0/16")
    target = sites.values("--to", "west")
    sites.run_printed_commands()
    assert not {(item["kind"], item["metadata"]["name"]) for item in target} & {(item["kind"], item["metadata"]["name"]) for item in sites.west.objects}
    kept, added = ingress_rules(target)[2]["from"]
    assert kept == {"ipBlock": {"cidr": "10.7.0.0/16"}} and ingress_rules(sites.west.objects, "etcd-migration")[0]["from"] == [added]
    for found in (sites.source, target):
        assert added["podSelector"]["matchLabels"].items() <= charts.only(found, "StatefulSet")["spec"]["template"]["metadata"]["labels"].items()


def test_what_cannot_be_copied_is_reported(sites):
    sites.install_source("--set", "snapshots.to=s3://backups/etcd,snapshots.s3.secretName=s3")
    assert len(ingress_rules(sites.values())) == 3, "without address ranges, the peer port stays closed"
    for fact in ("--peer-cidrs", "s3://backups/etcd"):
        assert fact in sites.text and fact in sites.warnings
    assert "--context TARGET_CONTEXT" in sites.text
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
