"""`certificate` in auth.users: what the chart renders, and what its Job writes to a real API server."""
import json

import charts
import pytest
from api_releases import Release
from chart_values import PRODUCTION
from secrets_job import Job

USERS = ("--set-json", 'auth.users=[{"name": "tenant", "readWrite": ["/tenant/"], "certificate": true}, {"name": "shop"}]')
ENABLED = ("--set", "tls.client.clientCertAuth=true,tls.peer.allowedHostname=localhost", *USERS)
CERT_MANAGER = ("--set", "tls.certManager.enabled=true")


@pytest.mark.parametrize("values, expected", [
    ("tls.client.enabled=false,tls.client.clientCertAuth=false", "needs tls.client.enabled"),
    ("tls.client.existingSecret=mine", "Issue it yourself"),
    ("tls.peer.allowedHostname=", "Set tls.peer.allowedHostname=localhost"),
    ("tls.peer.allowedCn=etcd-peer", "keep only one"),
    ("tls.peer.allowedHostname=,tls.peer.allowedCn=tenant", "that name is tls.peer.allowedCn"),
    ("tls.certManager.enabled=true,tls.certManager.renewBefore=47h", "renewBefore to at least 48h")])
def test_refusals(values, expected):
    assert expected in charts.refusal(*PRODUCTION, *ENABLED, "--set", values)


def test_the_notes_say_who_cannot_log_in(notes):
    assert "the chart issues none for shop" in notes(*PRODUCTION, *ENABLED)
    assert "etcd ignores the certificate of tenant" in notes(*PRODUCTION, *ENABLED, "--set", "tls.client.clientCertAuth=false")


def test_an_agent_from_an_older_chart_is_refused(api, namespace, tmp_path):
    release = Release(api, namespace, tmp_path)
    release.install(*PRODUCTION, "--set", "tls.peer.allowedHostname=localhost")
    api.kubectl("annotate", "statefulset", "etcd", "-n", namespace, "--overwrite", "etcd-usher.io/agent-level=3")
    assert "lacks `certificate` in auth.users" in release.refusal(*PRODUCTION, *ENABLED)
    release.upgrade(*PRODUCTION, *ENABLED, "--set", "usher.image.tag=newer")


def describe(job, secret):
    job.openssl("verify", "-x509_strict", "-purpose", "sslclient", "-CAfile", "bundle", "leaf", bundle=secret["ca.crt"], leaf=secret["tls.crt"])
    assert job.openssl("pkey", "-in", "key", "-pubout", key=secret["tls.key"]) == job.openssl("x509", "-in", "leaf", "-noout", "-pubkey")
    return job.openssl("x509", "-in", "leaf", "-noout", "-text")


def test_the_generated_ca_issues_and_renews_a_certificate(api, namespace, tmp_path):
    job = Job(api, namespace, tmp_path, *ENABLED)
    assert "PRIVATE KEY" not in job.run()
    first = job.secrets()
    text = describe(job, first["etcd-user-tenant"])
    assert "CN = tenant" in text and "Server Authentication" not in text and "Alternative Name" not in text
    assert first["etcd-user-tenant"]["ETCDCTL_KEY"] == "/etc/etcd-client/tls.key" and "tls.key" not in first["etcd-user-shop"]
    assert "certificate" not in json.loads(first["etcd-users"]["users.json"])["users"]["tenant"]
    job.run()
    assert job.secrets() == first

    (tmp_path / "signer.crt").write_text(first["etcd-ca"]["tls.crt"])
    (tmp_path / "signer.key").write_text(first["etcd-ca"]["tls.key"])
    signed = ("-CA", "signer.crt", "-CAkey", "signer.key")
    for cause, pair in {"it expires soon": job.new_certificate(100, "-subj", "/CN=tenant", *signed),
                        "it has another common name": job.new_certificate(300, "-subj", "/CN=shop", *signed),
                        "it was signed by another CA": job.new_certificate(300, "-subj", "/CN=tenant"),
                        "its certificate or key is unusable": {"tls.key": "damaged"}}.items():
        job.patch("etcd-user-tenant", pair)
        assert cause in job.run()
        assert "CN = tenant" in describe(job, job.secrets()["etcd-user-tenant"])


def test_a_certificate_of_cert_manager_is_copied_and_delays_no_password(api, namespace, tmp_path):
    certificate = charts.only(charts.objects(*PRODUCTION, *ENABLED, *CERT_MANAGER), "Certificate", "etcd-cert-tenant")["spec"]
    assert (certificate["commonName"], certificate["secretName"]) == ("tenant", "etcd-cert-tenant") and "server auth" not in certificate["usages"]
    job = Job(api, namespace, tmp_path, *ENABLED, *CERT_MANAGER)
    for name in ("etcd-server-tls", "etcd-cert-tenant"):
        job.kubectl("create", "secret", "generic", name, "--from-literal=tls.crt=")
    job.patch("etcd-server-tls", {"ca.crt": job.new_certificate(300, "-subj", "/CN=the CA")["tls.crt"]})
    assert "kubectl describe certificate etcd-cert-tenant" in job.run(code=1)
    assert "tenant" in job.secrets()["etcd-users"]["users.json"]

    for common_name, code in (("tenant", 0), ("tenant", 0), ("root", 1)):
        issued = job.new_certificate(90, "-subj", f"/CN={common_name}")
        job.patch("etcd-cert-tenant", issued)
        job.run(code=code)
        assert (issued.items() <= job.secrets()["etcd-user-tenant"].items()) == (code == 0)
