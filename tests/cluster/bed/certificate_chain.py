"""Certificates with a chosen lifetime and issuer, mounted like a Secret."""
import subprocess
import time


class Certificate:
    """A CA, or with `pod` a certificate for the addresses of all pods. It is self-signed without `signer`.

    With `subject`, it has no authority key identifier, so only its signature shows which CA issued it."""

    def __init__(self, bed, name, days, signer=None, pod=None, subject=None):
        self.path, self.key = bed.folder / f"{name}.crt", bed.folder / f"{name}.key"
        addresses = "".join(f"IP:{each.ip}," for each in bed.pods)
        extensions = ["basicConstraints=critical,CA:FALSE", f"subjectAltName={addresses}IP:127.0.0.1"] if pod else []
        extensions += ["authorityKeyIdentifier=none"] if subject else []
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1",
                        "-nodes", "-subj", f"/O={subject or name}", "-days", str(days), "-keyout", self.key, "-out", self.path,
                        *(["-CA", signer.path, "-CAkey", signer.key] if signer else []),
                        *(word for extension in extensions for word in ("-addext", extension))],
                       check=True, capture_output=True, timeout=60)


def mount(bed, trusted, chain):
    """Replaces all files at once, as the kubelet does."""
    folder = bed.folder / f"tls-{time.monotonic_ns()}"
    folder.mkdir()
    (folder / "ca.crt").write_bytes(b"".join(authority.path.read_bytes() for authority in trusted))
    (folder / "tls.crt").write_bytes(b"".join(link.path.read_bytes() for link in chain))
    (folder / "tls.key").write_bytes(chain[0].key.read_bytes())
    (bed.folder / "next").symlink_to(folder)
    (bed.folder / "next").rename(bed.folder / "tls")


def use_tls(bed, pod):
    """Mutual TLS on both ports. The test itself uses a plain third port."""
    tls, url = bed.folder / "tls", f"https://{pod.ip}:2379"
    pod.client, pod.peer = f"{pod.ip}:2377", f"https://{pod.ip}:2380"
    pod.flags |= {"client-url": url, "local-endpoint": url, "cacert": tls / "ca.crt", "cert": tls / "tls.crt",
                  "key": tls / "tls.key", "endpoints": ",".join(f"https://{other.ip}:2379" for other in bed.pods)}
    pod.etcd_flags = [f"--listen-client-urls={url},http://{pod.client}"]
    for port in ("", "peer-"):
        pod.etcd_flags += [f"--{port}cert-file={tls}/tls.crt", f"--{port}key-file={tls}/tls.key",
                           f"--{port}trusted-ca-file={tls}/ca.crt", f"--{port}client-cert-auth"]
