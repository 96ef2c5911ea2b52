"""Ceph's S3 gateway on one loopback address, with one monitor and one OSD in memory.

It has the keys of s3_server.py. A bucket policy gives each the permissions that it has there, which are those of the manual."""
import base64
import hashlib
import json
import socket
import subprocess
import uuid

from bed.bed import ROOT
from bed.process import Process, wait_until
from s3_server import KEY, OWNER, RIGHTS, WRITER

ADMIN, PORT = ("AKIAADMIN", "secret-of-the-admin"), 7480
CONFIGURATION = """[global]
fsid = {fsid}
mon host = v2:{ip}:3300
public addr = {ip}
cluster addr = {ip}
ms bind msgr1 = false
ms mon client mode = crc
auth cluster required = none
auth service required = none
auth client required = none
run dir = {folder}
crash dir = {folder}
admin socket =
log file =
mon cluster log file = /dev/null
mon data = {folder}/mon
mon data avail crit = 1
paxos propose interval = 0.1
osd data = {folder}/osd
osd objectstore = memstore
osd crush chooseleaf type = 0
osd pool default size = 1
osd pool default pg num = 1
rgw rados pool pg num min = 1
rgw data = {folder}
rgw thread pool size = 16
rgw frontends = beast endpoint={ip}:{port}
"""
VERSIONING = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
LOCK = ("<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>"
        "<Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")


class CephServer:
    def __init__(self, ip, folder):
        self.ip, self.folder, self.url, self.processes = ip, folder, f"http://{ip}:{PORT}", []
        self.variables = {"CEPH_CONF": str(folder / "ceph.conf"), "PATH": "/usr/bin:/bin"}

    def run(self, *words):
        done = subprocess.run(words, env=self.variables, capture_output=True, text=True, timeout=300)
        assert done.returncode == 0, done
        return done.stdout

    def serve(self, program, *flags):
        self.processes.append(Process([program, "-d", *flags], self.folder / f"{program}.log", self.variables))

    def listens(self):
        with socket.socket() as connection:
            return connection.connect_ex((self.ip, PORT)) == 0

    def start(self):
        subprocess.run([ROOT / "tests/tools/deps", "ceph"], check=True, timeout=1800)
        fsid, osd, monmap = str(uuid.uuid4()), str(uuid.uuid4()), self.folder / "monmap"
        (self.folder / "osd").mkdir(parents=True)
        (self.folder / "ceph.conf").write_text(CONFIGURATION.format(fsid=fsid, ip=self.ip, folder=self.folder, port=PORT))
        self.run("monmaptool", "--create", "--fsid", fsid, "--addv", "a", f"[v2:{self.ip}:3300]", monmap)
        self.run("ceph-mon", "--id=a", "--mkfs", "--monmap", monmap)
        self.serve("ceph-mon", "--id=a")
        self.run("ceph", "osd", "new", osd)
        self.run("ceph-osd", "--id=0", "--mkfs", "--osd-uuid", osd)
        self.serve("ceph-osd", "--id=0")
        self.serve("radosgw")
        wait_until(self.listens, self.processes[-1].tail, 300, every=0.5)
        for name, secret in ADMIN, KEY, WRITER, OWNER:
            self.run("radosgw-admin", "user", "create", f"--uid={name}", f"--display-name={name}", f"--access-key={name}", f"--secret-key={secret}")

    def close(self):
        for process in self.processes:
            process.kill()

    def env(self, key=WRITER):
        return {"AWS_ENDPOINT_URL_S3": self.url, "AWS_ACCESS_KEY_ID": key[0], "AWS_SECRET_ACCESS_KEY": key[1]}

    def request(self, method, path, body="", headers=()):
        """As the buckets' owner. `path` may have one of curl's ranges, such as [001-100]."""
        headers = [*headers, f"Content-MD5: {base64.b64encode(hashlib.md5(body.encode()).digest()).decode()}", "Content-Type: text/plain",
                   f"x-amz-content-sha256: {hashlib.sha256(body.encode()).hexdigest()}"]
        return self.run("curl", "-sS", "--fail-with-body", "--fail-early", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", ":".join(ADMIN), "-X", method,
                        *(f"-H{header}" for header in headers), "--data-raw", body, f"{self.url}/{path}")

    def add_bucket(self, name, is_versioned=False, is_locked=False):
        self.request("PUT", name, headers=["x-amz-bucket-object-lock-enabled: true"] if is_locked else [])
        if is_versioned:
            self.request("PUT", f"{name}?versioning=", VERSIONING)
        if is_locked:
            self.request("PUT", f"{name}?object-lock=", LOCK)
        statements = [{"Effect": "Allow", "Principal": {"AWS": [f"arn:aws:iam:::user/{user}"]}, "Action": [f"s3:{right}" for right in rights],
                       "Resource": [f"arn:aws:s3:::{name}", f"arn:aws:s3:::{name}/*"]} for user, rights in RIGHTS.items()]
        self.request("PUT", f"{name}?policy=", json.dumps({"Version": "2012-10-17", "Statement": statements}))
