"""(u), (v), (x) and (y): the chart on pods, in the Kubernetes lab (docs/performance.md).

For (u) and (v), USHER_SPEED_ROUNDS sets the rounds, USHER_SPEED_VALUES overrides chart values (`key=value,key=value`), and USHER_SPEED_LOGS=1 prints
what the stopping pods logged. USHER_SPEED_BASELINE=sidecar gives plain etcd an idle sidecar and a hook, and `none` omits it.
"""
import collections
import concurrent.futures
import contextlib
import os
import re
import subprocess
import sys
import time
from pathlib import Path

from bed.bed import ROOT
from bed.plugin import PLUGIN
from measure import middle
from probes import memory_mib

sys.path.append(str(ROOT / "tests/kube"))
import api_client  # noqa: E402
from clients import RecordingWriter  # noqa: E402
from disruptions import delete_leader, disrupt, go_client, grow, has_panicked, scale_down  # noqa: E402
from lab import Lab  # noqa: E402
from plain_etcd import IdleSidecar, PlainEtcd  # noqa: E402
from production import PASSWORD, reset_client  # noqa: E402
from release import ONE_POD_PER_NODE, Release, Writer, client  # noqa: E402

SETTLE_S = 5.5  # etcd refuses a membership change for 5 s after a member has connected
IDLE_S = 90  # the agent trims its heap once a minute
BASELINES = {"plain": PlainEtcd, "sidecar": IdleSidecar, "none": None}
DISRUPTIONS = {scale_down: "5 to 3", delete_leader: "the leader's pod is deleted"}
GOALS = {"pods gone": 2.0, "serving": 1.3}  # times what plain etcd takes
RESCUE_GOAL = 1.4  # times what Kubernetes takes to notice the dead nodes
PSS_GOAL_MIB = 10


@contextlib.contextmanager
def fresh_lab(nodes=1, **options):
    with Lab(**options) as lab:
        lab.up(nodes=nodes)
        lab.load_usual_images()
        try:
            yield lab
        finally:
            Writer.stop_all()
            reset_client()


def run_rounds(releases, rounds, writing, prepare):
    """The releases grow together, and are timed one after the other. Returns the outcomes by disruption and release."""
    outcomes = collections.defaultdict(list)
    for _ in range(rounds):
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(grow, releases))
            prepared = pool.map(prepare, releases)
            time.sleep(SETTLE_S)
            list(prepared)
        for disruption in DISRUPTIONS:
            for release in releases:
                outcomes[disruption, release].append(outcome := disrupt(release, disruption, writing))
                if os.environ.get("USHER_SPEED_LOGS") == "1":
                    print(*outcome.log, sep="\n")
    return outcomes


def failures(outcomes):
    if not outcomes:
        return ""
    return (f"{sum(len(outcome.errors) for outcome in outcomes)} of {sum(outcome.writes for outcome in outcomes)}, "
            f"in {sum(bool(outcome.errors) for outcome in outcomes)} of {len(outcomes)} rounds; {sum(map(has_panicked, outcomes))} panics")


def compare(table, figure, lab, quick, name, writing, prepare=lambda release: None):
    """The chart beside a StatefulSet without the agent."""
    values = ",".join(filter(None, ["usher.installBy=hook", os.environ.get("USHER_SPEED_VALUES")]))
    baseline = BASELINES[os.environ.get("USHER_SPEED_BASELINE", "plain")]
    lab.kubectl("create", "namespace", "plain")
    agent, plain = Release(lab, "default").install(3, "--set", values), baseline and baseline(lab, "plain").install(3)
    rounds = int(os.environ.get("USHER_SPEED_ROUNDS", 2 if quick else 8))
    outcomes = run_rounds([agent, plain] if plain else [agent], rounds, writing, prepare)
    for disruption, title in DISRUPTIONS.items():
        ours, theirs = outcomes[disruption, agent], outcomes[disruption, plain]
        for step in ours[0].steps:
            what, seconds = f"{name}, {title}: {step}", [[outcome.steps[step] for outcome in some] for some in (ours, theirs)]
            if theirs:
                table.ratio(figure, what, *seconds, GOALS.get(step), "s")
            else:
                table.add(figure, what, seconds[0], unit="s")
        table.add(figure, f"{name}, {title}: failed writes", failures(ours), failures(theirs))
        for error, count in collections.Counter(error[:100] for outcome in ours for error in outcome.errors).items():
            print(f"    {count} times: {error}")


def with_go_client(table, figure, quick):
    with fresh_lab() as lab:
        compare(table, figure, lab, quick, "Go client", go_client)


def with_kube_apiserver(table, figure, quick):
    with fresh_lab() as lab:
        api_client.load_image(lab)
        servers = {}
        compare(table, figure, lab, quick, "kube-apiserver", lambda release, _: servers[release].writing(),
                lambda release: servers.update({release: api_client.ApiServer(release)}))


def rescue(table, figure, _quick):
    """Two of three nodes are switched off, and the user types what `kubectl usher status` prints."""
    with fresh_lab(3, node_grace_s=50) as lab, concurrent.futures.ThreadPoolExecutor() as pool:  # Kubernetes' default since 1.32
        env, status_s = lab.env(), []
        env["PATH"] = f"{PLUGIN.parent}:{env['PATH']}"

        def advised_command():
            began = time.monotonic()
            done = subprocess.run(["kubectl", "usher", "status"], env=env, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
            status_s.append(time.monotonic() - began)
            return re.search(r"`(kubectl usher rescue [^`\n]+)`", done.stdout)

        def noticed_at():
            lab.wait(lambda: not {"etcd-0", "etcd-1"} & set(release.ready()), "Kubernetes reports the lost pods as not ready")
            return time.monotonic()

        release = Release(lab, "default").install(3, **ONE_POD_PER_NODE)
        survivor = release.address("etcd-2")
        with RecordingWriter(lambda: [survivor], PASSWORD if client.TLS else None) as writer:
            old = lab.wait(lambda: writer.writes, "the first write", 60)[0].cluster
            for pod in ("etcd-0", "etcd-1"):
                lab.power_off(release.node_of(pod))
            lost_at, noticed = time.monotonic(), pool.submit(noticed_at)
            command = lab.wait(advised_command, "the status names a command", 180, 1)[1]
            typed_at = time.monotonic()
            subprocess.run(["bash", "-c", f"{command} --yes"], env=env, stdin=subprocess.DEVNULL, timeout=900, check=True)
            resumed_at = lab.wait(lambda: next((write.at for write in writer.writes if write.cluster != old), None), "a write to the new cluster", 60)
        noticed_s = noticed.result() - lost_at
    table.ratio(figure, "two of three nodes off: no writes, against Kubernetes' detection", [resumed_at - lost_at], [noticed_s], RESCUE_GOAL, "s")
    table.add(figure, "two of three nodes off: from the rescue command to the first write", [resumed_at - typed_at], unit="s")
    table.add(figure, "two of three nodes off: kubectl usher status", status_s, unit="s")


def sidecar_on(node):
    pids = []
    for pid in node.cgroup.processes():
        with contextlib.suppress(OSError):  # it has exited
            words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
            if Path(words[0]).name == "etcd-usher" and words[1:2] == ["sidecar"]:
                pids.append(pid)
    (pid,) = pids
    return pid


def memory(table, figure, _quick):
    """Each agent has its own node, because agents on one node share the program's pages, which lowers their PSS."""
    with fresh_lab(3) as lab:
        Release(lab, "default").install(3, **ONE_POD_PER_NODE)
        time.sleep(IDLE_S)
        pss = [memory_mib(sidecar_on(node))[0] for node in lab.nodes.values()]
    image = "the image" if os.environ.get("USHER_IMAGE") else "an image with shared libraries"
    table.add(figure, f"idle agent in a pod, with {image}: PSS", pss, value=middle(pss), goal=PSS_GOAL_MIB, unit="MiB")


FIGURES = {"u": with_go_client, "v": with_kube_apiserver, "x": rescue, "y": memory}


def measure(table, wanted, quick):
    for figure in sorted(wanted & FIGURES.keys()):
        check = subprocess.run([ROOT / "tests/kube/can-run"], stdout=subprocess.PIPE, text=True, check=False)
        if check.returncode != 0:
            table.not_run(figure, "on pods", check.stdout.strip())
        else:
            FIGURES[figure](table, figure, quick)
