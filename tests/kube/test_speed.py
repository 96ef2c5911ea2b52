"""Times a scale-down and the deletion of the leader's pod, and counts failed writes, beside plain etcd in the same run (docs/performance.md).

USHER_SPEED_ROUNDS=50 tests/run-pytest -s -m slow tests/kube/test_speed.py -k go_client

The times are printed and not asserted, because they depend on the machine. USHER_SPEED_VALUES overrides chart values: `key=value,key=value`.
USHER_SPEED_LOGS=1 prints what the stopping pods logged. USHER_SPEED_BASELINE=sidecar gives plain etcd an idle sidecar and a hook, and `none` omits it.
"""
import collections
import concurrent.futures
import contextlib
import json
import os
import re
import statistics
import subprocess
import time

import api_client
import pytest
from plain_etcd import IdleSidecar, PlainEtcd
from production import PASSWORD, Production
from release import Release, call, client_address

pytestmark = pytest.mark.slow
ROUNDS = int(os.environ.get("USHER_SPEED_ROUNDS", "2"))
SETTLE_S = 5.5  # etcd refuses a membership change for 5 s after a member has connected
SURPLUS = ("etcd-3", "etcd-4")
BASELINES = {"plain": {"plain etcd": PlainEtcd}, "sidecar": {"idle sidecar": IdleSidecar}, "none": {}}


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


def etcd_state(pod):
    return next((found["state"] for found in pod["status"].get("containerStatuses", []) if found["name"] == "etcd"), {})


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


def report(results):
    for (scenario, name), rounds in sorted(results.items()):
        errors = collections.Counter(error[:100] for _, summary in rounds for error in summary["errors"])
        print(f"\n{scenario}, {name}: {len(rounds)} rounds, {sum(bool(summary['errors']) for _, summary in rounds)} with a failed write; "
              f"{errors.total()} of {sum(summary['writes'] for _, summary in rounds)} writes failed: {dict(errors)}; "
              f"{sum(summary['panicked'] for _, summary in rounds)} rounds with a panic of etcd")
        for step in rounds[0][0]:
            seconds = [steps[step] for steps, _ in rounds]
            print(f"  {step:26} median {statistics.median(seconds):5.2f} s, from {min(seconds):5.2f} to {max(seconds):5.2f}")


def run_scenario(release, scenario, pods, client):
    with logs_of(release, pods) as lines, client(release, pods[-1]) as summary:
        began = time.time()
        steps = scenario(release)
    if os.environ.get("USHER_SPEED_LOGS") == "1":
        print(f"began at {time.strftime('%T', time.gmtime(began))}{f'{began % 1:.3f}'[1:]}", *lines, sep="\n")
    return steps, {**summary, "panicked": any(" panic: " in line for line in lines)}


def measure(releases, client, prepare=lambda release: None):
    """The releases grow together, and are timed one after the other. `client(release, pod)` writes while that pod's member stops."""
    results = collections.defaultdict(list)
    try:
        for number in range(ROUNDS):
            with concurrent.futures.ThreadPoolExecutor() as pool:
                list(pool.map(grow, releases.values()))
                prepared = pool.map(prepare, releases.values())
                time.sleep(SETTLE_S)
                list(prepared)
            for scenario, pods in ((scale_down, SURPLUS), (delete_leader, ["etcd-0"])):
                for name, release in releases.items():
                    steps, summary = run_scenario(release, scenario, pods, client)
                    results[scenario.__name__, name].append((steps, summary))
                    print(number + 1, scenario.__name__, name, {step: round(seconds, 2) for step, seconds in steps.items()}, summary, flush=True)
    finally:
        report(results)
    agent = releases["etcd-usher"]
    agent.check(3)
    scaled, deleted = ([summary for _, summary in results[scenario, "etcd-usher"]] for scenario in ("scale_down", "delete_leader"))
    assert not [summary for summary in scaled + deleted if summary["panicked"]]
    assert not [error for summary in scaled for error in summary["errors"]]
    # Raft drops a write that reaches the leader during a leadership transfer. If a follower has forwarded it, it times out.
    assert not [error for summary in deleted for error in summary["errors"] if not re.search("raft proposal dropped|request timed out", error)]
    assert not [event for reason in ("FailedPreStopHook", "FailedPostStartHook", "FailedKillPod") for event in agent.events(reason)]


@pytest.fixture
def releases(lab, namespace):
    values = ",".join(filter(None, ["usher.installBy=hook", os.environ.get("USHER_SPEED_VALUES")]))
    lab.kubectl("create", "namespace", f"{namespace}-plain")
    baselines = BASELINES[os.environ.get("USHER_SPEED_BASELINE", "plain")]
    yield {"etcd-usher": Release(lab, namespace).install(3, "--set", values),
           **{name: baseline(lab, f"{namespace}-plain").install(3) for name, baseline in baselines.items()}}
    lab.kubectl("delete", "namespace", f"{namespace}-plain", "--wait=false")


def test_with_the_go_client(releases):
    measure(releases, go_client)


def test_with_kube_apiserver(lab, releases):
    api_client.load_image(lab)
    servers = {}
    measure(releases, lambda release, _: servers[release].writing(), lambda release: servers.update({release: api_client.ApiServer(release)}))
