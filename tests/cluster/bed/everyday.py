"""Extends the simulated StatefulSet and kubectl with what `kubectl usher replace` and `approve` need: deletions and the permit."""
import contextlib
import json
import os
import pty

import pytest

from .client import read_keys
from .kubectl import TEMPORARY_POD, Kubectl
from .kubectl_server import SUCCESS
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
    """Allows deletions and patches, and records them in more detail."""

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

    def _delete(self, arguments):
        if arguments[1] == TEMPORARY_POD:
            return super()._delete(arguments)
        if self._find_named(arguments) and "--dry-run=server" not in arguments:
            self.changes.append(f"delete {arguments[0]} {arguments[1]}")
            (self.set.delete_pod if arguments[0] == "pod" else self.set.deleted_claims.add)(self._pod(arguments[1]))
        return SUCCESS

    def _patch(self, arguments):
        self.changes.append(f"permit {self._patch_record(arguments)['data']['permit']}")
        return SUCCESS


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


def refusal(west, *arguments):
    done = west.kubectl.usher(*arguments, "-y", "-o", "json")
    return done.code, result_of(done).get("reason")


def assert_member_replaced(west, pod, before):
    """Only this pod has a new member, and it serves the data. Does not wait: success was reported."""
    after = members(pod)
    assert {url for url in before if before[url] != after[url]} == {pod.peer} and len(after) == len(before)
    assert not any(member.get("isLearner") for member in pod.bed.members(pod)) and "kept" in read_keys(pod.client)
    return after
