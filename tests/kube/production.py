"""The default settings of the tests on pods: mutual TLS for clients and peers, authentication, and etcd's timing in ETCD_ variables."""
import json
import tempfile
from pathlib import Path

from bed import client
from certificates import Authority
from lab.machine import command
from lab.pki import KEY

PASSWORD = "pass word"
ELECTION_TIMEOUT_MS = 2000
VALUES = {
    "tls": {"client": {"enabled": True, "existingSecret": "server", "clientCertAuth": True}, "peer": {"enabled": True, "existingSecret": "peer"}},
    "auth": {"enabled": True, "existingSecret": "root"},
    "extraEnv": [{"name": "ETCD_HEARTBEAT_INTERVAL", "value": "200"}, {"name": "ETCD_ELECTION_TIMEOUT", "value": str(ELECTION_TIMEOUT_MS)},
                 {"name": "ETCD_BCRYPT_COST", "value": "4"}],
}


class Production:
    """One CA for all releases of a test process, so that any two can form a cluster."""
    instance = None

    def __init__(self):
        self.temporary = tempfile.TemporaryDirectory(prefix="usher-production-")
        folder = Path(self.temporary.name)
        self.authority = Authority(folder / "authority")
        self.values_file = folder / "values.yaml"
        self.values_file.write_text(json.dumps(VALUES))
        self.context = client_context(self.authority)

    @classmethod
    def get(cls):
        cls.instance = cls.instance or cls()
        return cls.instance

    def prepare(self, release):
        """Creates the Secrets that VALUES names, and makes the test's own requests use TLS and log in, until `reset_client()`."""
        if not release.kubectl("get", "secret", "root", "--ignore-not-found"):
            self.authority.secret(release, "server")
            self.authority.secret(release, "peer")
            release.kubectl("create", "secret", "generic", "root", f"--from-literal=password={PASSWORD}")
        client.TLS[:] = [self.context]
        client.ROOT_PASSWORD[:] = [PASSWORD]


def client_context(authority):
    """etcd's JSON gateway refuses a client certificate with a common name while authentication is on."""
    folder = authority.folder
    command("openssl", "req", "-x509", *KEY, "-CA", folder / "ca.crt", "-CAkey", folder / "ca.key", "-keyout", folder / "writer.key", "-out",
            folder / "writer.crt", "-days", 30, "-subj", "/O=tests", "-addext", "basicConstraints=critical,CA:FALSE")
    return authority.client("writer")


def is_auth_enabled(address):
    try:
        client.post(address, "/v3/auth/authenticate", {"name": "root", "password": PASSWORD}, 20)
    except RuntimeError as error:
        if "authentication is not enabled" in str(error):
            return False
        raise
    return True


def enable_auth(address):
    """The release may have joined a cluster that has it, or have found its volumes again."""
    if is_auth_enabled(address):
        return
    client.call(address, "/v3/auth/user/add", {"name": "root", "password": PASSWORD}, 20)
    client.call(address, "/v3/auth/user/grant", {"user": "root", "role": "root"}, 20)
    client.call(address, "/v3/auth/enable", {}, 20)
    assert is_auth_enabled(address)


def reset_client():
    for setting in (client.TLS, client.ROOT_PASSWORD, client.HEADERS_OF):
        setting.clear()
