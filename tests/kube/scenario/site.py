"""One Helm release in a namespace of its own, and the shell of the user who operates it."""
import re
import ssl

import guides
import yaml
from release import ROOT, Release, client
from restores import Shell

CHART = ROOT / "charts/etcd"
MEMBERS = 3


def read_yaml(path):
    return yaml.safe_load(path.read_text(encoding="utf-8"))


class RenamedWalk(guides.Walk):
    """The manual assumes a StatefulSet named etcd, but the target of a migration is named etcd-b."""

    def __init__(self, guide, site):
        self.name = site.name
        super().__init__(guide, site.folder, site.shell.env, {})

    def filled(self, text):
        return re.sub(r"(?<=statefulset[ /])etcd\b|\betcd(?=-(?:ca|secrets|server-tls|peer-tls|\d)\b)", self.name, super().filled(text))


class Site(Release):
    """The Helm release is always named etcd. `name` is that of its StatefulSet, and `values` is the user's values file."""

    def __init__(self, lab, namespace, folder, name="etcd"):
        super().__init__(lab, namespace)
        self.name, self.folder, self.values = name, folder, {}
        folder.mkdir()
        self.shell = Shell(lab, namespace, folder)
        self.run = self.shell.run

    def walk(self, guide):
        return RenamedWalk(guide, self)

    def apply(self, verb, chart=CHART, values=None):
        """Runs `helm install` or `helm upgrade` with the site's values, unless others are given."""
        (self.folder / "values.yaml").write_text(yaml.safe_dump(values or self.values))
        self.run(f"helm {verb} etcd {chart} -f values.yaml >/dev/null")

    def roll_out(self, chart=CHART, values=None):
        self.apply("upgrade", chart, values)
        self.run(f"kubectl rollout status statefulset/{self.name} --timeout=10m")
        self.wait_ready(MEMBERS)

    def secret(self, suffix, key):
        return self.kubectl("get", "secret", f"{self.name}-{suffix}", "-o", f'go-template={{{{index .data "{key}" | base64decode}}}}')

    def configure_clients(self):
        """Gives the test's clients the generated CA and password."""
        client.TLS[:] = [trusting(self.secret("ca", "ca.crt"))]
        client.ROOT_PASSWORD[:] = [self.secret("auth", "password")]


def trusting(certificates):
    context = ssl.create_default_context(cadata=certificates)
    context.check_hostname = False  # members are addressed by their pod IPs
    return context
