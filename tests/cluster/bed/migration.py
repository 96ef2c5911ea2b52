"""Extends the simulated StatefulSet and kubectl with what `kubectl usher move` needs: two namespaces, nodes and pod addresses."""
import contextlib

import pytest

from .everyday import DeletableSet, EverydayKubectl
from .kubectl import TEMPORARY_POD


class MigratingSet(DeletableSet):
    def find(self, kind, name):
        if kind == "nodes":
            return {"kind": "Node", "metadata": {"name": name}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}}
        return super().find(kind, name)

    def _stateful_set_object(self):
        found = super()._stateful_set_object()
        template = found["spec"]["template"]["spec"]
        template["containers"][0]["args"] = self.pods[0].etcd_flags
        return found

    def _pod_object(self, pod):
        found = super()._pod_object(pod)
        found["status"]["podIP"] = pod.ip.strip("[]")
        return found


class MigrationKubectl(EverydayKubectl):
    """Passes calls for another namespace to the kubectl in `sites` that has it."""

    def __init__(self, stateful_set, sites):
        super().__init__(stateful_set)
        self.sites, self.allowed_changes = sites, {"annotate", "scale"}
        sites[stateful_set.namespace] = self

    def _in_namespace(self, namespace):
        return self.sites.get(namespace, self)

    def _delete(self, arguments):
        if arguments[1] != TEMPORARY_POD:
            return super()._delete(arguments)
        self.temporary_pod = None
        return 0, b"", b""


@pytest.fixture(name="deploy_site")
def deploy_site_fixture(bed):
    """deploy_site(PODS) returns a StatefulSet with 0 replicas. The `kubectl` of each reaches all of them, by their namespaces."""
    sites = {}
    with contextlib.ExitStack() as cleanup:
        def deploy_site(pods, **options):
            stateful_set = MigratingSet(pods, bed.address(200), **options)
            cleanup.callback(stateful_set.close)
            stateful_set.kubectl = cleanup.enter_context(contextlib.closing(MigrationKubectl(stateful_set, sites)))
            return stateful_set
        yield deploy_site
