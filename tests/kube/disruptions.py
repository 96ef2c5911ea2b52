"""A scale-down and the deletion of the leader's pod under a writing client, for test_failed_writes.py and tests/bench/pods.py."""
import collections
import contextlib
import json
import os
import subprocess
import time

from plain_etcd import PlainEtcd
from production import PASSWORD, Production
from release import call, client_address, etcd_state

SURPLUS = ("etcd-3", "etcd-4")
# `steps` has the seconds from the command to each step, `errors` those of the failed writes, and `log` what the stopping pods logged.
Outcome = collections.namedtuple("Outcome", "steps writes errors log")


@contextlib.contextmanager
def go_client(release, pod):
    """Writes through the Service, starting at `pod`. Yields the summary, which is complete after the block."""
    service = release.lab.items("services", release.namespace)
    address = next(found["spec"]["clusterIP"] for found in service if found["metadata"]["name"] == release.name)
    command = ["nsenter", "-n", "-t", release.lab.nodes[1].pid, release.lab.bin / "writer", f"https://{address}:2379", release.member_id(pod),
               Production.get().authority.folder, PASSWORD]
    summary = {}
    with subprocess.Popen(list(map(str, command)), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline() == "connected\n"
        yield summary
        summary.update(json.loads(process.communicate(timeout=30)[0]))


@contextlib.contextmanager
def logs_of(release, pods):
    """Yields a list that has their containers' new log lines after the block. The files are opened first, because the kubelet deletes them."""
    folders = [release.lab.nodes[1].folder / f"log/pods/{release.namespace}_{pod}_{release.uid(pod)}" for pod in pods]
    lines = []
    with contextlib.ExitStack() as stack:
        files = {path: stack.enter_context(open(path, errors="replace")) for folder in folders for path in folder.glob("*/*.log")}
        assert len(files) >= len(pods), folders
        for file in files.values():
            file.seek(0, os.SEEK_END)
        yield lines
        lines += sorted(f"{line.rstrip()} [{path.parents[1].name.split('_')[1]} {path.parent.name}]" for path, file in files.items() for line in file)


class Clock:
    """Records when each step was first seen, in seconds from its creation."""

    def __init__(self, lab):
        self.lab, self.began, self.steps = lab, time.monotonic(), {}

    def run(self, observe):
        """`observe` returns, for each step, whether it has happened. Polls until all have."""
        def is_over():
            seen = observe()
            for step in filter(seen.get, seen):
                self.steps.setdefault(step, time.monotonic() - self.began)
            return seen.keys() <= self.steps.keys()
        self.lab.wait(is_over, lambda: f"all steps; so far {self.steps}", 120, 0.05)
        return self.steps


def serves(pod):
    try:
        return "podIP" in pod["status"] and bool(call(client_address(pod), "/v3/kv/range", {"key": "YQ==", "count_only": True}, timeout=0.5))
    except (OSError, RuntimeError):
        return False


def scale_down(release):
    ids, first = [str(release.member_id(pod)) for pod in SURPLUS], release.address("etcd-0")
    clock = Clock(release.lab)
    if isinstance(release, PlainEtcd):
        for member in reversed(ids):
            release.change_members("remove", {"ID": member})
    release.scale(3, wait=False)

    def observe():
        pods = [pod for name, pod in release.pods().items() if name in SURPLUS]
        return {"members removed": "members removed" in clock.steps or len(call(first, "/v3/cluster/member/list")["members"]) == 3,
                "etcd reported as exited": all("terminated" in etcd_state(pod) for pod in pods), "pods gone": not pods}
    return clock.run(observe)


def delete_leader(release):
    old, clock = release.uid("etcd-0"), Clock(release.lab)
    release.end_pods("etcd-0")

    def observe():
        pod = release.pods().get("etcd-0")
        is_new = pod is not None and pod["metadata"]["uid"] != old
        return {"old pod gone": pod is None or is_new, "new pod has an address": is_new and "podIP" in pod["status"],
                "serving": is_new and serves(pod), "ready": is_new and "etcd-0" in release.ready()}
    return clock.run(observe)


def grow(release):
    release.kubectl("delete", "pvc", *(f"data-{pod}" for pod in SURPLUS), "--ignore-not-found")
    if isinstance(release, PlainEtcd):
        release.grow(5)
    else:
        release.scale(5).wait_serving()
    for address in release.addresses():
        release.members([address])  # logs in, which the leadership transfer needs
    release.lead("etcd-0")


def disrupt(release, disruption, client):
    """Runs `scale_down` or `delete_leader`. `client(release, pod)` writes while that pod's member stops."""
    pods = SURPLUS if disruption is scale_down else ["etcd-0"]
    with logs_of(release, pods) as log, client(release, pods[-1]) as summary:
        steps = disruption(release)
    return Outcome(steps, summary["writes"], summary["errors"], log)


def has_panicked(outcome):
    return any(" panic: " in line for line in outcome.log)
