"""A value as people type it renders the same objects as its canonical form."""
import pytest

import charts

BUCKET = "snapshots: {to: 's3://b/p', s3: {secretName: s3}, %s}"
ISSUER = "tls: {client: {enabled: true, %s}, certManager: {enabled: true, issuerRef: {name: own}, %s}}"


def render(values):
    return charts.objects("-f", "-", input=values)


@pytest.mark.parametrize("form, typed, canonical", [
    ("usher: {shrinkAt: '02:00-04:00', defragAt: %s, janitorAfter: %s}", ("off", "off"), ("'off'", "'off'")),
    (BUCKET % "every: %s, changes: %s", ("off", "off"), ("'off'", "'off'")),
    (BUCKET % "every: %s, changes: %s", ("1.5h", "1m30s"), ("5400s", "90s")),
    ("usher: {janitorAfter: %s, ghostAfter: %s}", ("1d12h", "1.5s"), ("129600s", "1500ms")),
    ("quotaBackendBytes: %s\npersistence: {size: %s}", ("1.5Gi", "8GB"), ("1610612736", "8G")),
    ("quotaBackendBytes: %s\npersistence: {size: %s}", ("8GB", "8 GiB"), ("8000000000", "8Gi")),
    ("autoCompaction: {retention: %s}", "1d", "86400s"),
    ("autoCompaction: {retention: %s}", "off", "''"),
    ("join: {endpoints: ['%s']}", "west:2379", "http://west:2379"),
    ("join: {tlsSecret: s, endpoints: ['%s']}", "[fd00::1]:2379", "https://[fd00::1]:2379"),
    (ISSUER % ("", "duration: %s"), "90d", "7776000s"),
])
def test_typed_values(form, typed, canonical):
    assert render(form % typed) == render(form % canonical)


def test_the_server_certificate_has_a_subject_and_no_common_name():
    spec = charts.only(render(ISSUER % ("", "")), "Certificate")["spec"]
    assert spec["subject"] == {"organizations": ["etcd"]} and "commonName" not in spec


def test_a_common_name_never_becomes_the_agents_user():
    assert charts.only(render(ISSUER % ("", "commonName: a")), "Certificate")["spec"]["commonName"] == "a"
    with pytest.raises(AssertionError, match="needs tls.usher.existingSecret"):
        render(ISSUER % ("clientCertAuth: true", "commonName: a"))
