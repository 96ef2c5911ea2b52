"""A StatefulSet for the fake kubectl that has no controller: the test runs its pods, and decides what the API reports about them."""
import contextlib
import os
import subprocess
import uuid

import pytest

from .kube_api import GRACE_S, deletion, pod_object, stateful_set_object
from .kubectl import Kubectl
from .stateful_set import environment_of, pod_template, stateful_set_spec


class ManualSet:
    """The StatefulSet "etcd". A test may change these at any time:

    replicas, annotations  of the StatefulSet
    has_agent              whether the pod template has the agent's container; set it before show()
    env                    further variables of the commands that run in its pods
    template_env           the variables that the pod template shows
    programs               the folder of another build, whose agent runs those commands
    objects                all other objects, by resource and name
    """

    def __init__(self, bed, namespace, pods):
        self.namespace, self.pods, self.uid = namespace, list(pods), str(uuid.uuid4())
        self.replicas, self.annotations, self.has_agent, self.env, self.programs, self.objects = len(self.pods), {}, True, {}, None, {}
        self.template_env = {}
        self.folder = bed.folder / f"{namespace}-control-plane-{self.uid}"
        self.folder.mkdir()
        # All sites have this Service, so the plugin publishes no DNS names.
        self.add({"kind": "Service", "metadata": {"name": "etcd", "uid": self.uid}})

    def add(self, item):
        self.objects = {**self.objects, (f"{item['kind'].lower()}s", item["metadata"]["name"]): item}

    def remove(self, resource, name):
        self.objects = {key: item for key, item in self.objects.items() if key != (resource, name)}

    def show(self, pod, is_ready=True, is_terminating=False, node="node", waiting=None):
        """`waiting` is why the pod's init container does not run."""
        metadata = {"name": pod.name, "uid": pod.uid, **(deletion(GRACE_S) if is_terminating else {})}
        found = pod_object({"name": "etcd", "uid": self.uid}, metadata, self._template()["spec"] | {"nodeName": node}, is_ready)
        found["status"] |= {"podIP": pod.ip, **({"initContainerStatuses": [{"state": {"waiting": {"reason": waiting}}}]} if waiting else {})}
        self.add(found)

    def show_node(self, name, ready="True"):
        self.add({"kind": "Node", "metadata": {"name": name}, "status": {"conditions": [{"type": "Ready", "status": ready}]}})

    def _template(self):
        return pod_template(self.template_env) if self.has_agent else {"spec": {"containers": [{"name": "etcd"}]}}

    # -- what kubectl uses --
    def names(self, resource):
        return ["etcd"] if resource == "statefulsets" else [name for kind, name in self.objects if kind == resource]

    def find(self, resource, name):
        if (resource, name) != ("statefulsets", "etcd"):
            return self.objects.get((resource, name))
        metadata = {"name": name, "namespace": self.namespace, "uid": self.uid, "annotations": self.annotations}
        return stateful_set_object(metadata, stateful_set_spec(self.replicas, self._template()), created=len(self.names("pods")))

    def agent_container(self, pod):
        return "usher" if pod.sidecar is not None and pod.sidecar.is_running else None

    def environment(self, pod):
        return environment_of(pod) | self.env

    def command(self, pod, *words):
        return [*pod.wrap, self.programs / pod.usher.name if self.programs else pod.usher, *words], {"PATH": os.environ["PATH"], **self.environment(pod)}

    def exec(self, pod, *words, stdin=b""):
        line, env = self.command(pod, *words)
        return subprocess.run(line, env=env, input=stdin, capture_output=True, timeout=240)


@pytest.fixture(name="context")
def context_fixture(bed):
    """context(NAME, PODS) returns a ManualSet that shows these pods as ready. The `kubectl` of each reaches all of them, by their contexts."""
    contexts = {}
    with contextlib.ExitStack() as cleanup:
        def context(name, pods=(), has_agent=True):
            manual_set = ManualSet(bed, name, pods)
            manual_set.has_agent = has_agent
            manual_set.show_node("node")
            for pod in pods:
                manual_set.show(pod)
            contexts[name] = manual_set.kubectl = cleanup.enter_context(contextlib.closing(Kubectl(manual_set)))
            manual_set.kubectl.contexts, manual_set.kubectl.allowed_changes = contexts, {"annotate", "scale"}
            return manual_set
        yield context
