"""The step `rotate-ca` (docs/rotate-certificates.md, "Rotate the CA")."""
import socket
import ssl

from release import client

from .site import trusting

CLIENT_PORT, PEER_PORT = 2379, 2380


def rotate_ca(scenario):
    """Afterwards, no member presents a certificate of the old CA, and no member accepts one."""
    site = scenario.site
    walk, old_ca = site.walk("docs/rotate-certificates.md"), site.secret("ca", "ca.crt")
    walk.run("Rotate the CA / Trust a new CA", answer="y")
    new_ca = site.secret("ca", "next.crt")
    old_peer = as_peer(site, new_ca)
    client.TLS[:] = [trusting(site.secret("server-tls", "ca.crt"))]
    walk.run("Rotate the CA / Sign with the new CA", answer="y")
    walk.run("Rotate the CA / Distrust the old CA", answer="y")
    client.TLS[:] = [trusting(new_ca)]

    new_peer = as_peer(site, new_ca)
    for pod in site.pods():
        host = site.host(pod)
        assert tls_error(host, CLIENT_PORT, trusting(old_ca)) == "CERTIFICATE_VERIFY_FAILED", f"{pod} presents a certificate of the old CA"
        assert tls_error(host, PEER_PORT, old_peer) == "TLSV1_ALERT_UNKNOWN_CA", f"{pod} accepts a peer of the old CA"
        assert tls_error(host, PEER_PORT, new_peer) is None, f"{pod} refuses a peer of the new CA"


def as_peer(site, trusted):
    """A TLS context that presents the peer certificate which the site has now."""
    file = site.folder / "peer.pem"
    file.write_text(site.secret("peer-tls", "tls.crt") + site.secret("peer-tls", "tls.key"))
    context = trusting(trusted)
    context.load_cert_chain(file)
    return context


def tls_error(host, port, context):
    """OpenSSL's name for the failure of a handshake, or None."""
    context.maximum_version = ssl.TLSVersion.TLSv1_2  # with TLS 1.3, the client's handshake ends before the server has checked its certificate
    try:
        with socket.create_connection((host, port), 20) as connection, context.wrap_socket(connection):
            return None
    except ssl.SSLError as error:
        return error.reason
