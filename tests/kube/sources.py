"""The sources of a migration between two clusters. Each installs three members, and prepares what the target needs beforehand."""
import contextlib
import json
from pathlib import Path

from certificates import Authority
from lab.machine import command
from lab.pki import KEY
from release import call, client

PASSWORD = "pass word"
TIMING = [{"name": "ETCD_HEARTBEAT_INTERVAL", "value": "200"}, {"name": "ETCD_ELECTION_TIMEOUT", "value": "2000"},
          {"name": "ETCD_BCRYPT_COST", "value": "4"}]


def client_context(authority):
    """etcd's JSON gateway refuses a client certificate with a common name while authentication is on."""
    folder = authority.folder
    command("openssl", "req", "-x509", *KEY, "-CA", folder / "ca.crt", "-CAkey", folder / "ca.key", "-keyout", folder / "writer.key", "-out",
            folder / "writer.crt", "-days", 30, "-subj", "/O=tests", "-addext", "basicConstraints=critical,CA:FALSE")
    return authority.client("writer")


@contextlib.contextmanager
def production(source, target, folder):
    """A release of the chart with mutual TLS for clients and peers, authentication, and its timing in ETCD_ variables."""
    authority = Authority(folder / "authority")
    for release in (source, target):
        authority.secret(release, "server")
        authority.secret(release, "peer")
        release.kubectl("create", "secret", "generic", "root", f"--from-literal=password={PASSWORD}")
    values = {"tls.client.enabled": "true", "tls.client.existingSecret": "server", "tls.client.clientCertAuth": "true", "tls.peer.enabled": "true",
              "tls.peer.existingSecret": "peer", "auth.enabled": "true", "auth.existingSecret": "root"}
    (folder / "west.yaml").write_text(json.dumps({"extraEnv": TIMING}))
    client.TLS.append(client_context(authority))
    try:
        source.install(3, "-f", folder / "west.yaml", **values)
        address = source.addresses()[0]
        call(address, "/v3/auth/user/add", {"name": "root", "password": PASSWORD}, 20)
        call(address, "/v3/auth/user/grant", {"user": "root", "role": "root"}, 20)
        call(address, "/v3/auth/enable", {}, 20)
        client.ROOT_PASSWORD.append(PASSWORD)
        yield
    finally:
        for setting in (client.TLS, client.ROOT_PASSWORD, client.HEADERS_OF):
            setting.clear()


@contextlib.contextmanager
def plain(source, target, folder):
    """A release of the chart without TLS or authentication."""
    source.install(3, **{"extraArgs[0]": "--quota-backend-bytes=4294967296"})
    yield


@contextlib.contextmanager
def foreign(source, target, folder):
    """A StatefulSet without an agent, which starts etcd from a shell."""
    source.selector = "app=etcd"
    source.kubectl("apply", "-f", Path(__file__).parent / "own-set.yaml")
    source.wait_ready(3)
    yield
