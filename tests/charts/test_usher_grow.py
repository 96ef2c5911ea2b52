"""`kubectl usher grow` is interrupted at each of its changes, and repeated. The API server and its controllers are real, and no pod runs."""
import contextlib
import copy
import json
import os
import signal
import subprocess

import pytest
from bed.plugin import PLUGIN

LABELS = {"app": "etcd"}
PODS = ["etcd-0", "etcd-1"]
FINALIZER = "example.com/hold"
RESTRICTED = {"runAsNonRoot": True, "allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}

# Each pattern of the shell matches one changing call.
CHANGES = {"expansion": "*patch\\ pvc*", "recreation": "*replace\\ --force*", "owners": "*patch\\ statefulset*managedFields*"}

# A kubectl that stops before or after one call, until the test has sent its signal.
KUBECTL = """#!/bin/sh
pause() {{
    : >{folder}/paused
    until [ -e {folder}/signalled ]; do sleep 0.05; done
}}
case "$*" in *--dry-run*) exec {kubectl} "$@" ;; {pattern}) ;; *) exec {kubectl} "$@" ;; esac
[ {moment} != before ] || pause
{kubectl} "$@" || exit
[ {moment} != after ] || pause
"""


def claim_template(name, size):
    """The annotation makes the lab provision a volume although there is no node."""
    return {"metadata": {"name": name, "annotations": {"volume.kubernetes.io/selected-node": "any"}},
            "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}}


def manifest(wal_size, pod_labels):
    containers = [{"name": name, "image": name, "securityContext": RESTRICTED} for name in ("etcd", "usher")]
    return {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "etcd"},
            "spec": {"replicas": len(PODS), "podManagementPolicy": "Parallel", "serviceName": "etcd", "selector": {"matchLabels": LABELS},
                     "persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Delete"},
                     "template": {"metadata": {"labels": LABELS | pod_labels}, "spec": {"containers": containers}},
                     "volumeClaimTemplates": [claim_template("data", "1Gi"), claim_template("wal", wal_size)]}}


class Release:
    """A StatefulSet that was applied on the server's side, as Helm 4 does. Its claims are bound."""

    def __init__(self, api, namespace, folder):
        self.api, self.namespace, self.folder = api, namespace, folder
        self.apply(manifest("1Gi", {"removed": "later"}))
        api.wait(lambda: [claim["status"]["phase"] for claim in self.claims()] == ["Bound"] * 4 and self.owns_its_pods(), "the claims are bound")
        self.first_spec, self.first_uids = self.stateful_set()["spec"], self.uids()

    def kubectl(self, *words, **options):
        return self.api.kubectl("-n", self.namespace, *words, **options)

    def apply(self, stateful_set):
        self.kubectl("apply", "--server-side", "--field-manager=helm", "-f", "-", input=json.dumps(stateful_set))

    def stateful_set(self):
        return self.api.get("statefulset", "etcd", "-n", self.namespace)

    def claims(self):
        return self.api.items("persistentvolumeclaims", self.namespace)

    def uids(self):
        """Of the pods and claims that are not being deleted."""
        items = self.api.items("pods", self.namespace) + self.claims()
        return {item["metadata"]["name"]: item["metadata"]["uid"] for item in items if "deletionTimestamp" not in item["metadata"]}

    def owns_its_pods(self):
        owners = [owner["uid"] for pod in self.api.items("pods", self.namespace) for owner in pod["metadata"].get("ownerReferences", [])]
        return owners == [self.stateful_set()["metadata"]["uid"]] * len(PODS)

    def pause_at(self, change, moment):
        (self.folder / "kubectl").write_text(KUBECTL.format(folder=self.folder, kubectl=self.api.bin / "kubectl", pattern=CHANGES[change], moment=moment))
        (self.folder / "kubectl").chmod(0o755)

    @contextlib.contextmanager
    def growing(self):
        """Runs the plugin in a process group of its own, as a shell does."""
        env = self.api.env()
        command = ["env", "--default-signal", PLUGIN, "grow", "2Gi", "--volume", "wal", "--yes", "-n", self.namespace]
        with subprocess.Popen(command, env=env | {"PATH": f"{self.folder}:{env['PATH']}"}, text=True, start_new_session=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                yield process
            finally:
                (self.folder / "signalled").touch()
                if process.returncode is None:  # until it is reaped, its ID cannot be reused
                    os.killpg(process.pid, signal.SIGKILL)

    def repeat_and_check(self):
        self.api.wait(self.owns_its_pods, "the StatefulSet has adopted its pods")
        with self.growing() as process:
            output = process.communicate(timeout=120)[0]
        assert process.returncode == 0, output
        self.api.wait(self.owns_its_pods, "the StatefulSet has adopted its pods")

        expected = copy.deepcopy(self.first_spec)
        expected["volumeClaimTemplates"][1]["spec"]["resources"]["requests"]["storage"] = "2Gi"
        assert self.stateful_set()["spec"] == expected
        assert self.uids() == self.first_uids
        sizes = {claim["metadata"]["name"]: claim["status"]["capacity"]["storage"] for claim in self.claims()}
        assert sizes == {f"{volume}-{pod}": size for volume, size in (("data", "1Gi"), ("wal", "2Gi")) for pod in PODS}

        # An upgrade removes a field only if no other manager owns it.
        self.apply(manifest("2Gi", {}))
        assert self.stateful_set()["spec"]["template"]["metadata"]["labels"] == LABELS


@pytest.fixture
def release(api, namespace, tmp_path):
    return Release(api, namespace, tmp_path)


@pytest.mark.parametrize("moment", ["before", "after"])
@pytest.mark.parametrize("change", CHANGES)
def test_grow_resumes_after_ctrl_c(api, release, change, moment):
    release.pause_at(change, moment)
    with release.growing() as process:
        api.wait((release.folder / "paused").exists, "the plugin has reached the call")
        os.killpg(process.pid, signal.SIGINT)
        (release.folder / "signalled").touch()
        output = process.communicate(timeout=120)[0]
    assert process.returncode == 130 and "kubectl usher grow 2Gi --volume wal --yes" in output, output
    release.repeat_and_check()


@pytest.mark.parametrize("received", [signal.SIGINT, signal.SIGHUP, signal.SIGTERM], ids=lambda received: received.name)
def test_a_signal_loses_no_statefulset(api, release, received):
    """The signal arrives between the deletion and the creation, where a finalizer keeps kubectl waiting."""
    release.kubectl("patch", "statefulset", "etcd", "--type=merge", "-p", json.dumps({"metadata": {"finalizers": [FINALIZER]}}))
    with release.growing() as process:
        api.wait(lambda: "deletionTimestamp" in (metadata := release.stateful_set()["metadata"]) and metadata["finalizers"] == [FINALIZER],
                 "the pods are orphaned")
        os.killpg(process.pid, received)
        release.kubectl("patch", "statefulset", "etcd", "--type=merge", "-p", '{"metadata":{"finalizers":null}}')
        output = process.communicate(timeout=120)[0]
    assert process.returncode != 0 and release.kubectl("get", "statefulsets", "-o", "name"), output
    release.repeat_and_check()


def test_a_quota_that_the_statefulset_fills_does_not_stop_grow(api, release):
    release.kubectl("create", "quota", "sets", "--hard=count/statefulsets.apps=1")
    api.wait(lambda: api.get("resourcequota", "sets", "-n", release.namespace)["status"].get("used"), "the quota is counted")
    release.repeat_and_check()
