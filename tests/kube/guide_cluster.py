"""A release with the chart's production values, for the tests of the guides about a running cluster."""
import contextlib
import ssl
import time

import guides
from bed.plugin import PLUGIN
from counting_writer import CountingWriter
from release import Release, assert_no_outage, client

TLS_GUIDE = "docs/tls.md"
MAX_DROPPED = 3  # writes in one procedure; docs/performance.md has the rate, which is far lower


class Cluster:
    """Three members with the production values, except for `settings`, and a user who follows the manual."""

    def __init__(self, lab, namespace, folder):
        self.release, self.folder = Release(lab, namespace), folder
        self.env = guides.kubeconfig(folder / "kubeconfig", namespace, town=lab)
        self.env["PATH"] = f"{PLUGIN.parent}:{self.env['PATH']}"
        self.shell = self.guide(TLS_GUIDE).shell

    def guide(self, name, **words):
        return guides.Walk(name, self.folder, self.env, words)

    def type(self, line):
        done = self.shell(line)
        assert done.returncode == 0, (line, done.stdout, done.stderr)

    def install(self, settings):
        self.type(f"helm install etcd charts/etcd -f charts/etcd/values-production.yaml --set {settings}")
        self.guide(TLS_GUIDE).save_values()
        self.release.wait_ready(3)
        return self

    def use_generated_credentials(self):
        (self.folder / "ca.crt").write_text(self.secret("etcd-ca", "ca.crt"))
        self.trust("ca.crt")
        client.ROOT_PASSWORD[:] = [self.secret("etcd-auth", "password")]
        return self

    def secret(self, name, key):
        return self.release.kubectl("get", "secret", name, "-o", f'go-template={{{{index .data "{key}" | base64decode}}}}')

    def trust(self, file):
        context = ssl.create_default_context(cafile=self.folder / file)
        context.check_hostname = False  # members are addressed by their pod IPs
        client.TLS[:] = [context]

    def refuses(self, settings, heading):
        done = self.shell(f"helm upgrade etcd charts/etcd --reuse-values --set {settings}")
        assert done.returncode != 0 and f'"{heading}"' in done.stderr, done.stderr

    def urls(self, kind):
        return {url.split(":")[0] for member in self.release.members() for url in member[kind]}

    @contextlib.contextmanager
    def writing(self, what, replaced=0):
        """No write may fail, except one that is in flight at a member when that member is removed. A leadership transfer may drop some."""
        began, writer = time.monotonic(), CountingWriter(self.release)
        try:
            yield
            seconds = time.monotonic() - began
            self.release.check(3, writer)
        finally:
            writer.stop()
        print(f"FIGURES {what}: {seconds:.0f} s, {len(writer.acknowledged)} writes, {len(writer.failed)} failed, {writer.reconnects} reconnects, "
              f"{len(writer.reset_at_stop)} reset by a stopping etcd, {writer.dropped} dropped, longest gap {writer.longest_gap:.1f} s {writer.failed}")
        assert len(writer.failed) <= replaced, writer.failed
        assert writer.dropped <= MAX_DROPPED
        assert_no_outage(writer)
