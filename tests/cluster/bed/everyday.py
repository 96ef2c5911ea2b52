"""Extends the simulated StatefulSet and kubectl with what `kubectl usher replace` and `approve` need: deletions, logs and the permit."""
import contextlib
import json
import os
import pty

import pytest

from .kubectl import Kubectl
from .process import wait_until
from .stateful_set import StatefulSet


class DeletableSet(StatefulSet):
    """A deleted claim is replaced when its pod is gone. The new claim lets an unschedulable pod start on another node."""

    def __init__(self, *arguments, **options):
        self.deleted_pods, self.deleted_claims = set(), set()
        super().__init__(*arguments, **options)

    def delete_pod(self, pod):
        if pod in self.running:
            self.deleted_pods.add(pod)
        else:
            pod.uid = None
            self._replace_deleted_claim(pod)

    def find(self, kind, name):
        found = super().find("persistentvolumeclaims" if kind == "pvcs" else kind, name)
        if found and kind == "pvcs":
            found["metadata"]["uid"] = str(next(time for pod, time in self.claimed_at.items() if name == f"data-{pod.name}"))
        if found and kind == "pods":
            template = self._stateful_set_object()["spec"]["template"]["spec"]
            found["spec"]["initContainers"] = template["initContainers"]
            found["spec"]["containers"] += template["containers"][1:]
        return found

    def _is_wanted(self, pod):
        return super()._is_wanted(pod) and pod not in self.deleted_pods

    def _run_pod(self, pod):
        super()._run_pod(pod)
        if pod in self.deleted_pods:
            self._replace_deleted_claim(pod)
            self.deleted_pods.discard(pod)

    def _replace_deleted_claim(self, pod):
        if pod in self.deleted_claims:
            self.deleted_claims.discard(pod)
            self._new_claim(pod)
            self.unschedulable.discard(pod)


class EverydayKubectl(Kubectl):
    """`intercept`, if set, gets the verb and the arguments of each call first. It may return the reply: exit code, stdout and stderr."""

    intercept = None

    def answer_prompt(self, reply, *arguments, meanwhile=lambda: None):
        keyboard, terminal = pty.openpty()
        try:
            run = self.start_usher(*arguments, stdin=terminal)
            wait_until(lambda: "[y/N] " in run.output, lambda: run.output, 120)
            meanwhile()
            os.write(keyboard, reply)
            return run.wait()
        finally:
            os.close(keyboard)
            os.close(terminal)

    def _run(self, verb, arguments, stdin):
        reply = self.intercept and self.intercept(verb, arguments)
        if reply:
            return reply
        if verb == "logs":
            return self._logs(arguments)
        if verb == "delete":
            return self._delete(arguments)
        if verb == "patch":
            return self._patch(json.loads(arguments[-1]))
        return super()._run(verb, arguments, stdin)

    def _pod(self, name):
        return next(pod for pod in self.set.pods if name in (pod.name, f"data-{pod.name}"))

    def _logs(self, arguments):
        log = self._pod(arguments[0]).folder / ("init.log" if "usher-init" in arguments else "sidecar.log")
        if not log.exists():
            return 1, b"", b"the container has not started\n"
        count = int(arguments[-1].removeprefix("--tail="))
        return 0, b"".join(log.read_bytes().splitlines(keepends=True)[-count:]), b""

    def _delete(self, arguments):
        if "--dry-run=server" not in arguments:
            self.changes.append(f"delete {arguments[0]} {arguments[1]}")
            (self.set.delete_pod if arguments[0] == "pod" else self.set.deleted_claims.add)(self._pod(arguments[1]))
        return 0, b"", b""

    def _patch(self, patch):
        with self.set.api.lock:
            if patch["metadata"]["resourceVersion"] != self.set.api.config_map["metadata"]["resourceVersion"]:
                return 1, b"", b"Error from server (Conflict)\n"
            self.changes.append(f"permit {patch['data']['permit']}")
            self.set.api.write_record({key: value for key, value in (self.set.record | patch["data"]).items() if value is not None})
        return 0, b"", b""


@pytest.fixture(name="install")
def install_fixture(bed):
    """install(PODS) returns a StatefulSet whose pods are ready; its attribute `kubectl` runs the plugin."""
    with contextlib.ExitStack() as cleanup:
        def install(pods, **options):
            stateful_set = DeletableSet(pods, bed.address(200), **options)
            cleanup.callback(stateful_set.close)
            stateful_set.kubectl = cleanup.enter_context(contextlib.closing(EverydayKubectl(stateful_set)))
            return stateful_set.start()
        yield install


def members(pod):
    """Peer URL -> member ID, as this pod's etcd lists them."""
    return {member["peerURLs"][0]: f"{int(member['ID']):x}" for member in pod.bed.members(pod)}


def result_of(done):
    """The object that `-o json` printed."""
    return json.loads([line for line in done.output.splitlines() if line.startswith("{")][-1])


@contextlib.contextmanager
def untouched(stateful_set, witness):
    before = members(witness), list(stateful_set.kubectl.changes)
    yield
    assert (members(witness), stateful_set.kubectl.changes) == before
