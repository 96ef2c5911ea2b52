"""The secrets Job distributes no CA that etcd cannot use. It runs here, against a real API server."""
import base64
import json
import re
import shutil
import uuid
from pathlib import Path

import pytest

import charts

CURVE = "-newkey ec -pkeyopt ec_paramgen_curve:"
IS_CA = "-addext basicConstraints=critical,CA:TRUE"
EXPLICIT = f"{CURVE}P-256 -pkeyopt ec_param_enc:explicit {IS_CA}"


class Job:
    def __init__(self, api, folder):
        self.api, self.folder, self.namespace = api, folder, f"secrets-{uuid.uuid4().hex[:8]}"
        self.kubectl("create", "namespace", self.namespace)
        self.kubectl("create", "serviceaccount", "job")
        self.kubectl("create", "rolebinding", "job", "--clusterrole=cluster-admin", f"--serviceaccount={self.namespace}:job")
        (folder / "token").write_text(self.kubectl("create", "token", "job"))
        shutil.copy(api.pki.ca, folder / "ca.crt")

    def kubectl(self, *words):
        return self.api.kubectl("-n", self.namespace, *words)

    def certificate(self, options, name="new"):
        (self.folder / "empty.cnf").write_text("[req]\ndistinguished_name=req\n")
        charts.output_of("openssl", "req", "-x509", "-config", "empty.cnf", *options.split(), "-nodes", "-subj",
                         f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.crt", cwd=self.folder)
        return (self.folder / f"{name}.crt").read_bytes()

    def run(self, code=0):
        env = {"KUBERNETES_SERVICE_HOST": self.api.addresses.control, "KUBERNETES_SERVICE_PORT": "6443",
               "USHER_SERVICE_ACCOUNT_DIR": str(self.folder)}
        done = charts.run(charts.AGENT, "secrets", f"--pod-namespace={self.namespace}", "--inventory=inventory", "--ca-secret=ca",
                          "--peer-secret=peer", "--hosts=etcd", env=env, limit=60)
        assert done.returncode == code, done.stderr
        return done.stderr

    def get(self, secret, key):
        secrets = {item["metadata"]["name"]: item for item in self.api.items("secrets", self.namespace)}
        return base64.b64decode(secrets[secret]["data"][key])

    def patch(self, kind, name, data):
        self.kubectl("patch", kind, name, "--type=merge", "-p", json.dumps({"data": data}))

    def put(self, key, value):
        self.patch("secret", "ca", {key: base64.b64encode(value).decode()})

    def trust(self, certificate):
        self.put("ca.crt", self.get("ca", "ca.crt") + certificate)


@pytest.fixture
def job(api, tmp_path):
    job = Job(api, tmp_path)
    job.run()
    yield job
    job.kubectl("delete", "namespace", job.namespace, "--wait=false")


@pytest.mark.parametrize("options, cause", [
    (EXPLICIT, "explicit curve parameters"),
    (f"{CURVE}secp256k1 {IS_CA}", "unsupported key"),
    (f"-newkey ed448 {IS_CA}", "unsupported key"),
    (f"{CURVE}P-256 {IS_CA} -set_serial -5", "negative serial"),
    (f"{CURVE}P-256 {IS_CA} -addext 1.2.3.4=critical,ASN1:NULL", "critical extension"),
    (f"{CURVE}P-256 -addext subjectKeyIdentifier=hash", "CA:TRUE"),
    (f"{CURVE}P-256 {IS_CA} -addext keyUsage=digitalSignature", "keyCertSign"),
])
def test_an_unusable_ca_is_not_distributed(job, options, cause):
    before = job.get("peer", "ca.crt")
    job.trust(job.certificate(options))
    message = job.run(code=3)
    assert cause in message and "certificate 2" in message
    assert job.get("peer", "ca.crt") == before


def test_a_private_key_is_not_distributed(job):
    job.trust(job.get("ca", "tls.key"))
    job.run(code=3)
    assert b"PRIVATE" not in job.get("peer", "ca.crt")


@pytest.mark.parametrize("options", [f"{CURVE}P-521 {IS_CA}", f"-newkey rsa:2048 {IS_CA}", f"{CURVE}P-256"])
def test_a_usable_ca_is_distributed(job, options):
    job.trust(certificate := job.certificate(options))
    job.run()
    assert certificate in job.get("peer", "ca.crt")


def test_a_ca_that_was_distributed_does_not_stop_renewals(job):
    job.trust(job.certificate(EXPLICIT))
    job.patch("configmap", "inventory", {"ca": job.get("ca", "ca.crt").decode()})
    job.kubectl("delete", "secret", "peer")
    job.run()
    assert job.get("peer", "tls.crt")


def test_the_documented_ca_signs_whatever_the_defaults_of_openssl(job):
    guide = Path(charts.ROOT, "docs/rotate-certificates.md").read_text()
    command = re.search(r"printf '%s.*?-out rotation/new.crt", guide, re.S)[0]
    command = command.replace("P-256", "P-256 -pkeyopt ec_param_enc:explicit")  # LibreSSL's default
    charts.output_of("sh", "-ec", f"mkdir rotation; {command}", cwd=job.folder)
    job.trust((job.folder / "rotation/new.crt").read_bytes())
    job.run()
    before = job.get("peer", "tls.crt")
    for kind in ("crt", "key"):
        job.put(f"tls.{kind}", (job.folder / f"rotation/new.{kind}").read_bytes())
    job.run()
    assert job.get("peer", "tls.crt") != before
