"""`etcd-usher secrets` against a real API server, with the arguments and the permissions that the chart gives it."""
import base64
import json
import subprocess

import pytest

import charts
from test_api_server import helm, in_one, namespace  # noqa: F401 (namespace is a fixture)
from test_production import PRODUCTION, job_arguments

LEAVES = ("etcd-server-tls", "etcd-peer-tls")


class Job:
    def __init__(self, api, space, folder, *values):
        self.api, self.space, self.folder = api, space, folder
        found = charts.objects(*PRODUCTION, "--namespace", space, "--set", "auth.jwt.enabled=true", *values)
        self.arguments = job_arguments(found)
        self.kubectl("apply", "-f", "-", input=in_one([charts.only(found, kind, "etcd-secrets") for kind in ("ServiceAccount", "Role", "RoleBinding")]))
        cluster = json.loads(self.kubectl("config", "view", "--raw", "--flatten", "-o", "json"))["clusters"][0]["cluster"]
        (folder / "ca.crt").write_bytes(base64.b64decode(cluster["certificate-authority-data"]))
        (folder / "token").write_text(self.kubectl("create", "token", "etcd-secrets"))
        host, port = cluster["server"].removeprefix("https://").split(":")
        self.env = {"KUBERNETES_SERVICE_HOST": host, "KUBERNETES_SERVICE_PORT": port, "USHER_SERVICE_ACCOUNT_DIR": str(folder)}
        account = f"--as=system:serviceaccount:{space}:etcd-secrets"
        api.wait(lambda: "yes" in self.kubectl("auth", "can-i", "create", "secrets", account, check=False), "the Role is in effect", 60)

    def kubectl(self, *words, **how):
        return self.api.kubectl("-n", self.space, *words, **how)

    def start(self, *more):
        return subprocess.Popen([charts.AGENT, *self.arguments, *more], env=self.env, stderr=subprocess.PIPE, text=True)

    def run(self, *more, code=0):
        process = self.start(*more)
        said = process.communicate(timeout=60)[1]
        assert process.returncode == code, said
        return said

    def secrets(self):
        return {item["metadata"]["name"]: {key: base64.b64decode(value).decode() for key, value in item["data"].items()}
                for item in self.api.items("secrets", self.space)}

    def patch(self, name, data):
        self.kubectl("patch", "secret", name, "--patch-file=/dev/stdin", input=json.dumps({"stringData": data}))

    def openssl(self, *words, **files):
        for name, text in files.items():
            (self.folder / name).write_text(text)
        return charts.output_of("openssl", *words, cwd=self.folder)

    def new_certificate(self, days, *words):
        self.openssl("req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "new.key", "-out", "new.crt", "-days", str(days), *words)
        return {"tls.crt": (self.folder / "new.crt").read_text(), "tls.key": (self.folder / "new.key").read_text()}

    def verify(self, secret, host="etcd.{}.svc"):
        for purpose in ("sslserver", "sslclient"):
            self.openssl("verify", "-x509_strict", "-purpose", purpose, "-verify_hostname", host.format(self.space), "-verify_ip", "127.0.0.1",
                         "-CAfile", "bundle", "leaf", bundle=secret["ca.crt"], leaf=secret["tls.crt"])


@pytest.fixture
def job(api, namespace, tmp_path):  # noqa: F811
    return Job(api, namespace, tmp_path)


def test_concurrent_and_repeated_runs_create_one_ca(job):
    for process in [job.start() for _ in range(4)]:
        assert process.communicate(timeout=60) and process.returncode in (0, 1)
    said = job.run()
    secrets = job.secrets()
    for name in LEAVES:
        job.verify(secrets[name], "etcd-7.etcd-headless.{}.svc.cluster.local")
        assert secrets[name]["ca.crt"] == secrets["etcd-ca"]["tls.crt"]
    assert len(secrets["etcd-auth"]["password"]) == 48 and secrets["etcd-auth"]["password"] not in said
    assert len(bytes.fromhex(secrets["etcd-jwt"]["jwt.key"])) == 32 and secrets["etcd-jwt"]["jwt.key"] not in said
    assert job.run().count("is up to date") == 2 and job.secrets() == secrets


def test_certificates_are_renewed_and_nothing_else(job):
    job.run()
    before = job.secrets()
    job.openssl("version", signer=before["etcd-ca"]["tls.crt"], signer_key=before["etcd-ca"]["tls.key"])
    job.patch("etcd-peer-tls", job.new_certificate(100, "-subj", "/CN=etcd-peer", "-CA", "signer", "-CAkey", "signer_key"))
    assert "etcd-peer-tls: it expires soon" in job.run().replace('","seen":"', ": ")
    assert job.secrets()["etcd-server-tls"] == before["etcd-server-tls"]
    job.openssl("x509", "-checkend", str(360 * 86400), "-in", "leaf", leaf=job.secrets()["etcd-peer-tls"]["tls.crt"])
    job.kubectl("delete", "secret", "etcd-peer-tls")
    job.run("--hosts=etcd.example.com,127.0.0.1")
    after = job.secrets()
    for name in LEAVES:
        job.verify(after[name], "etcd.example.com")
    assert (after["etcd-ca"], after["etcd-auth"]) == (before["etcd-ca"], before["etcd-auth"])
    assert "neither a DNS name nor an IP address" in job.run("--hosts=https://etcd", code=1) and job.secrets() == after


@pytest.mark.parametrize("deleted", [["etcd-auth"], ["etcd-jwt"], ["etcd-ca"], ["etcd-ca", *LEAVES]], ids=["password", "jwt", "ca", "all-certificates"])
def test_a_deleted_password_or_ca_is_not_replaced(job, deleted):
    job.run()
    job.kubectl("delete", "secret", *deleted)
    before = job.secrets()
    assert "restore" in job.run(code=3) and job.secrets() == before


def test_a_new_ca_must_be_trusted_before_it_signs(job):
    job.run()
    old, new = job.secrets()["etcd-ca"], job.new_certificate(900, "-subj", "/CN=new", "-addext", "keyUsage=keyCertSign")
    both = old["tls.crt"] + new["tls.crt"]
    job.patch("etcd-ca", {**new, "ca.crt": both})
    assert "members would reject" in job.run(code=3)
    job.kubectl("delete", "secret", *LEAVES)
    assert "members would reject" in job.run(code=3)
    for step in ({**old, "ca.crt": both}, new, {"ca.crt": new["tls.crt"]}):
        job.patch("etcd-ca", step)
        job.run()
        job.verify(job.secrets()["etcd-peer-tls"])
    assert job.secrets()["etcd-peer-tls"]["ca.crt"] == new["tls.crt"]


def test_cert_manager_does_not_take_generated_secrets_over(job):
    job.run()
    with pytest.raises(AssertionError, match="would replace the Secret etcd-peer-tls"):
        helm(job.api, "install", "etcd", charts.CHART, "-n", job.space, "--dry-run=server", *PRODUCTION, "--set", "tls.certManager.enabled=true")
