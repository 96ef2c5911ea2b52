"""The secrets Job distributes no CA that etcd cannot use. The API server is a mock on the loopback address."""
import base64
import json
import re
import ssl
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

import charts

CURVE = "-newkey ec -pkeyopt ec_paramgen_curve:"
IS_CA = "-addext basicConstraints=critical,CA:TRUE"
EXPLICIT = f"{CURVE}P-256 -pkeyopt ec_param_enc:explicit {IS_CA}"


class Api(BaseHTTPRequestHandler):
    def reply(self, code, body):
        text = json.dumps(body).encode()
        self.send_response(code)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        kind, name = self.path.split("?")[0].split("/")[-2:]
        if name in self.server.objects:
            return self.reply(200, self.server.objects[name])
        self.reply(404, {"kind": "Status", "reason": "NotFound", "code": 404, "details": {"name": name, "kind": kind}})

    def do_PUT(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.objects[body["metadata"]["name"]] = body
        self.reply(200, body)

    do_POST = do_PUT


class Job:
    def __init__(self, folder):
        self.folder = folder
        self.certificate(f"{CURVE}P-256 {IS_CA} -addext subjectAltName=IP:127.0.0.1", "ca")
        (folder / "token").write_text("token")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(folder / "ca.crt", folder / "ca.key")
        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Api)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.objects = self.server.objects = {}
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()

    def certificate(self, options, name="new"):
        (self.folder / "empty.cnf").write_text("[req]\ndistinguished_name=req\n")
        charts.output_of("openssl", "req", "-x509", "-config", "empty.cnf", *options.split(), "-nodes", "-subj",
                         f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.crt", cwd=self.folder)
        return (self.folder / f"{name}.crt").read_bytes()

    def run(self, code=0):
        env = {"KUBERNETES_SERVICE_HOST": "127.0.0.1", "KUBERNETES_SERVICE_PORT": str(self.server.server_port),
               "USHER_SERVICE_ACCOUNT_DIR": str(self.folder)}
        done = charts.run(charts.AGENT, "secrets", "--pod-namespace=n", "--inventory=inventory", "--ca-secret=ca",
                          "--peer-secret=peer", "--hosts=etcd", env=env, limit=60)
        assert done.returncode == code, done.stderr
        return done.stderr

    def get(self, secret, key):
        return base64.b64decode(self.objects[secret]["data"][key])

    def put(self, key, value):
        self.objects["ca"]["data"][key] = base64.b64encode(value).decode()

    def trust(self, certificate):
        self.put("ca.crt", self.get("ca", "ca.crt") + certificate)


@pytest.fixture
def job(tmp_path):
    job = Job(tmp_path)
    job.run()
    yield job
    job.server.shutdown()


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
    job.objects["inventory"]["data"]["ca"] = job.get("ca", "ca.crt").decode()
    del job.objects["peer"]
    job.run()
    assert "peer" in job.objects


def test_the_documented_ca_signs_whatever_the_defaults_of_openssl(job):
    guide = Path(charts.ROOT, "docs/tls.md").read_text()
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
