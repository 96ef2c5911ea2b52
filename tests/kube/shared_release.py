"""One release for several tests of a module, which saves an installation for each."""
import time

from production import Production
from release import Release, call, encode


class ReusedRelease(Release):
    """Shows a test only the events and restarts since `begin_test()`."""

    earlier_events, earlier_restarts = frozenset(), {}

    def begin_test(self):
        if not self.plain:
            Production.get().prepare(self)
        # Each Writer starts at the same key, so the keys of an earlier test would hide a lost write.
        call(self.addresses()[0], "/v3/kv/deleterange", {"key": encode("key-"), "range_end": encode("key.")}, 20)
        self.earlier_events = {version_of(event) for event in self.lab.items("events", self.namespace)}
        self.earlier_restarts = {(uid, name): self.container(pod, name)["restartCount"] for pod, uid in self.uids().items() for name in ("usher", "etcd")}

    def events(self, reason):
        return [event for event in super().events(reason) if version_of(event) not in self.earlier_events]

    def restarts(self, pod, name):
        return super().restarts(pod, name) - self.earlier_restarts.get((self.uid(pod), name), 0)


def version_of(event):
    """The kubelet updates an event that recurs, instead of creating another."""
    return event["metadata"]["uid"], event["metadata"]["resourceVersion"]


class SharedRelease:
    """The first test that needs the release installs it, so any test can run alone. A test that passes must leave three ready members, and the
    installed values. After a test that does not pass, the release is deleted, and the next test installs another."""

    def __init__(self, lab, install=lambda release: release.install(3)):
        self.lab, self.install, self.release = lab, install, None

    def lend(self, request):
        """The body of a fixture: `yield from shared.lend(request)`."""
        is_intact = False
        try:
            if self.release is None:
                self.release = ReusedRelease(self.lab, f"shared-{time.time_ns() // 1000000 % 10 ** 9}")
                self.lab.kubectl("create", "namespace", self.release.namespace)
                self.install(self.release)
            self.release.begin_test()
            yield self.release
            is_intact = request.node.report is not None and request.node.report.passed
        finally:
            if not is_intact:
                print(self.lab.tails())
                print(self.release.kubectl("describe", "pods", check=False))
                self.close()

    def close(self):
        release, self.release = self.release, None
        if release is not None:
            self.lab.kubectl("delete", "namespace", release.namespace, "--wait=false", "--ignore-not-found")
