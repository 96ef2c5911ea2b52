"""Backups with the pod's own identity, as the charts configure them."""
import os
import shutil

import pytest

import charts

BUCKET = ["--set", "snapshots.every=6h,snapshots.to=s3://backups/etcd"]
ANNOTATION, ROLE = "eks.amazonaws.com/role-arn", "arn:aws:iam::111122223333:role/etcd-backup"


def agents_of(found):
    agents = [container for name, container in charts.containers_of(charts.pod_of(found)).items() if name in ("usher", "usher-init")]
    assert agents
    return agents


@pytest.mark.parametrize("identity, kubernetes", [("web-identity", "1.34.0"), ("container", "1.28.0"), ("ec2", "1.34.0"), ("gke", "1.34.0")])
def test_an_identity_needs_no_secret(identity, kubernetes):
    """The init container restores, so it needs the same variables as the sidecar."""
    found = charts.objects(*BUCKET, "--set", f"snapshots.s3.identity={identity},snapshots.s3.stsEndpoint=https://sts.example", kubernetes=kubernetes)
    for container in agents_of(found):
        env = charts.env_of(container)
        assert env["USHER_S3_IDENTITY"] == identity and env["AWS_ENDPOINT_URL_STS"] == "https://sts.example"
        assert not {"AWS_ACCESS_KEY_ID", "USHER_S3_CREDENTIALS"} & set(env)


def test_the_role_annotation_is_enough():
    found = charts.objects(*BUCKET, "--set-json", f'serviceAccount.annotations={{"{ANNOTATION}": "{ROLE}"}}', "--set", "networkPolicy.enabled=true")
    account = charts.only(found, "ServiceAccount")["metadata"]
    assert account["annotations"][ANNOTATION] == ROLE and charts.pod_of(found)["serviceAccountName"] == account["name"]
    assert all("USHER_S3_IDENTITY" not in charts.env_of(container) for container in agents_of(found))
    assert charts.only(found, "NetworkPolicy")["spec"]["policyTypes"] == ["Ingress"], "an egress policy would have to allow the credential services"


@pytest.mark.parametrize("values, expected", [
    ("snapshots.s3.region=eu-1", "or set snapshots.s3.identity"),
    ("snapshots.s3.identity=ec2,snapshots.s3.secretName=backup", "the Secret would always be used"),
    ("snapshots.s3.identity=gke,snapshots.s3.sse=AES256", "set the bucket's default key"),
    ("snapshots.s3.identity=irsa", "/snapshots/s3/identity")])
def test_refusals(values, expected):
    assert expected in charts.refusal(*BUCKET, "--set", values)


def test_the_library_annotates_its_service_account(tmp_path):
    shutil.copytree(os.path.join(charts.CHART, "charts", "etcd-usher"), tmp_path / "charts" / "etcd-usher")
    (tmp_path / "Chart.yaml").write_text("apiVersion: v2\nname: host\nversion: 1.0.0\n")
    (tmp_path / "values.yaml").write_text(f"usher: {{serviceAccountAnnotations: {{{ANNOTATION}: '{ROLE}'}}}}\n")
    (tmp_path / "templates").mkdir()
    (tmp_path / "templates" / "account.yaml").write_text('{{ include "etcd-usher.serviceAccount" . }}\n')
    account = charts.only(charts.objects(chart=str(tmp_path)), "ServiceAccount")
    assert account["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep", ANNOTATION: ROLE}
