"""Certificates from a real cert-manager: issue, renewal, and the CA rotation of docs/rotate-certificates.md, under a writing client."""
import socket
import ssl
import time

import cert_manager
import pytest
from guide_cluster import Cluster
from release import ROOT, call, client

pytestmark = [pytest.mark.slow, pytest.mark.extended]
TLS = "docs/rotate-certificates.md"
HEADING = "Rotate the CA with cert-manager"
SETTINGS = "tls.certManager.enabled=true,tls.client.clientCertAuth=true,tls.peer.allowedCn=etcd"
LEAVES = {"etcd-server-tls": 2379, "etcd-peer-tls": 2380}
RELEASED = "cf6b3d6"


@pytest.fixture(scope="module")
def controllers(town):
    cert_manager.start(town)
    yield
    town.control.kill("cert-manager")


@pytest.fixture
def cluster(town, controllers, namespace, tmp_path):
    return Cluster(town, namespace, tmp_path)


def connect(cluster, ca_file=None):
    """The test's client logs in as root, and presents the current server certificate, which has no common name."""
    for key in ("ca.crt", "tls.crt", "tls.key"):
        (cluster.folder / key).write_text(cluster.secret("etcd-server-tls", key))
    context = ssl.create_default_context(cafile=cluster.folder / (ca_file or "ca.crt"))
    context.check_hostname = False  # members are addressed by their pod IPs
    context.load_cert_chain(cluster.folder / "tls.crt", cluster.folder / "tls.key")
    client.TLS[:] = [context]
    client.ROOT_PASSWORD[:] = [cluster.secret("etcd-auth", "password")]
    return context


def served(address, port):
    with socket.create_connection((address.rsplit(":", 1)[0], port), timeout=20) as plain, client.TLS[0].wrap_socket(plain) as secured:
        return secured.getpeercert(binary_form=True)


def wait_until_served(cluster):
    """Each member presents the certificates that are in the Secrets now. A changed annotation makes the kubelet update the volumes at once."""
    release = cluster.release
    wanted = {port: ssl.PEM_cert_to_DER_cert(cluster.secret(name, "tls.crt")) for name, port in LEAVES.items()}

    def is_served():
        release.kubectl("annotate", "pods", "-l", release.selector, "--overwrite", f"refreshed={time.time_ns()}")
        return all(served(address, port) == certificate for address in release.addresses() for port, certificate in wanted.items())
    release.lab.wait(is_served, "all members present the new certificates", 180, 2)


def test_certificates_are_issued_and_renewed(cluster):
    release = cluster.install(SETTINGS).release
    connect(cluster)
    pods = release.uids()
    with cluster.writing("renew the certificates"):
        cert_manager.renew(release, "etcd-ca")
        # The first issue is for the new duration, and the second is a renewal on schedule.
        cluster.type("helm upgrade etcd charts/etcd --reuse-values --set tls.certManager.duration=1h,tls.certManager.renewBefore=59m45s")
        release.lab.wait(lambda: min(cert_manager.revisions(release)[name] for name in LEAVES) >= 3, "a scheduled renewal", 120, 1)
        cluster.type("helm upgrade etcd charts/etcd --reuse-values --set tls.certManager.renewBefore=10m")
        cert_manager.revisions(release)
        wait_until_served(cluster)
        assert release.uids() == pods
        assert not any(release.restarts(pod, container) for pod in pods for container in ("etcd", "usher"))
        release.delete_pod("etcd-1")  # it loads the renewed CA, while the others keep the first
    cluster.type("helm test etcd")


@pytest.mark.parametrize("is_first", (True, False), ids=("first", "later"))
def test_the_ca_is_rotated(cluster, is_first):
    """The first rotation starts from the chart's CA. A later one starts from the state that the procedure leaves."""
    release = cluster.release
    if is_first:
        cluster.install(SETTINGS)
    else:
        cluster.guide(TLS, ISSUER="earlier")
        cluster.type("kubectl apply -f new-ca.yaml && kubectl wait --for=condition=Ready issuer/earlier --timeout=2m")
        release.kubectl("create", "configmap", "etcd-trust", f"--from-literal=ca.crt={cluster.secret('earlier', 'ca.crt')}")
        cluster.install(f"{SETTINGS},tls.caBundle.configMap=etcd-trust,tls.certManager.issuerRef.name=earlier")
    walk = cluster.guide(TLS, ISSUER="etcd-ca-2")
    connect(cluster)
    members = release.ids()
    with cluster.writing("rotate the CA with cert-manager"):
        walk.run("Rotate the CA with cert-manager / Create the new CA")
        for step in ("Create the new CA", "Switch the issuer", "Distrust the old CA"):
            walk.edit(f"{HEADING} / {step}")
            done = cluster.shell(walk.filled("\n".join(walk.guide.block(f"{HEADING} / {step}").lines)))
            assert done.returncode != 0, f"{step} ran too early"
            assert step != "Switch the issuer" or "not trusted by etcd-0, etcd-1, etcd-2" in done.stderr, done.stderr
        walk.save_values()
        old_client = connect(cluster, "rotation/both.crt")
        walk.run("Rotate the CA with cert-manager / Trust both CAs")
        walk.run("Rotate the CA with cert-manager / Switch the issuer")
        connect(cluster, "rotation/new.crt")
        walk.run("Rotate the CA with cert-manager / Distrust the old CA")
    assert release.ids() == members
    assert not release.events("RestartHoldExpired")
    release.scale(4).check(4)
    cluster.type("helm test etcd")
    client.TLS[:] = [old_client]
    for address in release.addresses():
        with pytest.raises(OSError):
            call(address, "/v3/maintenance/status")


def test_a_self_signed_issuer_starts_a_cluster(cluster):
    """Such a certificate is its own issuer, so it is invalid without a subject."""
    cert_manager.create_self_signed_issuer(cluster.release, "own")
    cluster.install("tls.certManager.enabled=true,tls.certManager.issuerRef.name=own")
    connect(cluster)
    cluster.release.check(3)


def test_an_upgrade_from_the_released_chart_reissues_nothing(cluster):
    release = cluster.release
    if cluster.shell(f"git -C {ROOT} cat-file -e {RELEASED}").returncode != 0:
        pytest.skip(f"commit {RELEASED} is not in this clone's history")
    cluster.guide(TLS, ISSUER="own")
    cluster.type(f"kubectl apply -f new-ca.yaml && mkdir released && git -C {ROOT} archive {RELEASED} charts | tar -x -C released")
    cluster.type("helm install etcd released/charts/etcd --set nodeSelector.no-such=node,tls.client.enabled=true,tls.peer.enabled=true,"
                 "tls.certManager.enabled=true,tls.certManager.issuerRef.name=own")

    def state():
        revisions = cert_manager.revisions(release)
        return revisions, [cert_manager.certificates(release)[name]["spec"] for name in LEAVES], [cluster.secret(name, "tls.crt") for name in LEAVES]
    before = state()
    for flag in ("--reuse-values", "--reset-then-reuse-values"):
        cluster.type(f"helm upgrade etcd charts/etcd {flag}")
        assert state() == before
