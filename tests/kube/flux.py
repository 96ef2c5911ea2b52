"""Flux's real helm-controller and source-controller in the lab. A Helm repository on the control machine takes the place of Git."""
import json

import yaml
from lab.lab import tool
from release import ROOT

REPOSITORY_PORT = 9080
DAEMONS = ("helm-repository", "source-controller", "helm-controller")


def start(lab, folder, charts):
    built = tool("build-controller", "flux")
    lab.kubectl("apply", "--server-side", "-f", built / "crds")
    lab.kubectl("wait", "--for=condition=Established", "-f", built / "crds", "--timeout=120s")
    (folder / "artifacts").mkdir()
    lab.helm("package", *charts, "--destination", folder / "repository")
    lab.helm("repo", "index", folder / "repository")
    lab.control.start("helm-repository", "/usr/bin/python3", "-m", "http.server", "-b", "127.0.0.1", "-d", folder / "repository", REPOSITORY_PORT)
    flags, env = ("--metrics-addr=0", "--health-addr=0"), {"KUBECONFIG": str(lab.kubeconfig)}
    lab.control.start("source-controller", built / "source-controller", *flags, f"--storage-path={folder}/artifacts",
                      "--storage-addr=127.0.0.1:9090", "--storage-adv-addr=127.0.0.1:9090", env=env)
    lab.control.start("helm-controller", built / "helm-controller", *flags, env=env)


def stop(lab):
    for name in DAEMONS:
        lab.control.kill(name)


class HelmRelease:
    """The HelmRelease of manifests/gitops, for a chart of that repository. `spec` is what the user keeps in Git."""

    def __init__(self, release, chart):
        self.release = release
        _, self.recipe = yaml.safe_load_all((ROOT / "manifests/gitops/flux-helmrelease.yaml").read_text())
        self.recipe["metadata"]["namespace"] = release.namespace
        self.spec = self.recipe["spec"]
        self.spec |= {"interval": "10s", "chart": {"spec": {"chart": chart, "sourceRef": {"kind": "HelmRepository", "name": "charts"}}}}
        release.kubectl("apply", "-f", "-", input=json.dumps({
            "apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "HelmRepository", "metadata": {"name": "charts"},
            "spec": {"url": f"http://127.0.0.1:{REPOSITORY_PORT}", "interval": "1h"}}))

    def commit(self):
        self.release.kubectl("apply", "-f", "-", input=json.dumps(self.recipe))

    def conditions(self):
        """Those of the current spec, by type."""
        found = self.release.lab.get("helmrelease", "etcd", "-n", self.release.namespace)
        return {condition["type"]: condition for condition in found.get("status", {}).get("conditions", [])
                if condition["observedGeneration"] == found["metadata"]["generation"]}

    def sync(self, until="Ready"):
        self.commit()
        self.release.lab.wait(lambda: self.conditions().get(until, {}).get("status") == "True", lambda: f"{until}: {self.conditions()}", 240, 1)
