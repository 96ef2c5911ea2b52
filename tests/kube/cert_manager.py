"""cert-manager's real controllers in the lab. Its admission webhook does not run, so only the CRDs' schemas validate its objects."""
import json
import time

from lab.lab import tool


def start(lab):
    built = tool("build-cert-manager")
    lab.kubectl("apply", "--server-side", "-f", built / "crds")
    lab.kubectl("wait", "--for=condition=Established", "-f", built / "crds", "--timeout=120s")
    lab.control.start("cert-manager", built / "cert-manager", lab.kubeconfig)


def create_self_signed_issuer(release, name):
    issuer = {"apiVersion": "cert-manager.io/v1", "kind": "Issuer", "metadata": {"name": name}, "spec": {"selfSigned": {}}}
    release.kubectl("apply", "-f", "-", input=json.dumps(issuer))


def certificates(release):
    return {found["metadata"]["name"]: found for found in release.lab.get("certificates", "-n", release.namespace)["items"]}


def revisions(release):
    """Certificate -> how often it was issued. Waits until cert-manager has accepted the current spec of each."""
    def settled():
        found = certificates(release)
        return all(map(is_settled, found.values())) and {name: certificate["status"]["revision"] for name, certificate in found.items()}
    return release.lab.wait(settled, lambda: f"issued certificates: {certificates(release)}", 120, 1)


def is_settled(certificate):
    status = certificate.get("status", {})
    conditions = [(found["type"], found["status"], found.get("observedGeneration")) for found in status.get("conditions", [])]
    return "revision" in status and conditions == [("Ready", "True", certificate["metadata"]["generation"])]


def renew(release, name):
    """What `cmctl renew` does."""
    before = revisions(release)[name]
    issuing = {"type": "Issuing", "status": "True", "reason": "ManuallyTriggered", "lastTransitionTime": time.strftime("%FT%TZ", time.gmtime())}
    release.kubectl("patch", "certificate", name, "--subresource=status", "--type=json", "-p",
                    json.dumps([{"op": "add", "path": "/status/conditions/-", "value": issuing}]))
    release.lab.wait(lambda: revisions(release)[name] > before, f"{name} is renewed", 120, 1)
