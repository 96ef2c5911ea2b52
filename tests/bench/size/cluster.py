"""Three pods of real processes, with the chart's timers. Each agent shares a memory cgroup with its jobs and with the commands in its container."""
import contextlib
import os
import re
import signal

from bed.bed import ROOT
from bed.client import call, encode
from bed.process import Process, unless_refused, wait_until
from bed.stateful_set import MOUNT, StatefulSet

from . import data


def chart_default(file, name):
    return re.search(rf"^ *{name}: (\w+)$", (ROOT / "charts" / file).read_text(), re.MULTILINE)[1]


GRACE_S = int(chart_default("etcd/values.yaml", "terminationGracePeriodSeconds"))
TIMERS = {"USHER_LEAVE_TIMEOUT": chart_default("etcd/values.yaml", "leaveTimeoutSeconds") + "s",
          "USHER_RESTART_HUNG_AFTER": chart_default("etcd-usher/templates/_settings.tpl", "restartHungAfter")}
ETCD_FLAGS = ["--election-timeout=1000", f"--quota-backend-bytes={8 << 30}"]  # etcd's default, and its suggested maximum


def serves(pod):
    return unless_refused(lambda: call(pod.client, "/v3/kv/range", {"key": encode("any")}, timeout=2))


class Cluster(StatefulSet):
    def __init__(self, pods, cgroups, size_bytes):
        self.cgroups, self.size_bytes = dict(zip(pods, cgroups)), size_bytes
        self.limit_s = 120 + size_bytes / 10e6  # of each wait of the benchmark
        self.keys = 0  # how many every member must have
        self.deleted, self.has_agents = set(), True
        self.faults = []  # end the current measurement
        self.etcd_may_exit = False
        for pod in pods:
            pod.etcd_flags = ETCD_FLAGS
        super().__init__(pods, pods[0].bed.address(200), env=TIMERS)
        self.api.grace_s = GRACE_S

    # -- what a step does --
    def wait(self, condition, what):
        wait_until(lambda: self.faults or condition(), what, self.limit_s, every=0.1)
        assert not self.faults, self.faults[0]

    def scale(self, replicas):
        self.replicas = replicas
        self.wait(lambda: all(map(self.is_ready, self.pods[:replicas])), f"{replicas} pods are ready")

    def fill(self):
        first = self.pods[0]
        first.etcd_flags = ETCD_FLAGS + data.FILL_FLAGS
        self.env["GOGC"] = "400"
        self.scale(1)
        self.keys = data.fill(first, self.size_bytes)
        first.etcd_flags = ETCD_FLAGS
        del self.env["GOGC"]
        os.sync()
        self.restart_pod(first)

    def restart_pod(self, pod):
        uid = pod.uid
        self.deleted.add(pod)
        self.wait(lambda: pod.uid != uid and self.is_ready(pod), f"{pod.name} is ready again")

    def run(self, *commands, env=None):
        """Runs the commands in parallel. Each must succeed."""
        processes = [Process(command, self.bed.folder / "commands.log", env or {}) for command in commands]
        try:
            self.wait(lambda: not any(process.is_running for process in processes), f"{commands[0]} exits")
        finally:
            for process in processes:
                process.kill_children()
                process.kill()
        for process in processes:
            assert process.popen.returncode == 0, f"a command exited with {process.popen.returncode}: {process.tail(6)}"

    def run_in_agent(self, *words):
        """As `kubectl exec etcd-0 -c usher -- etcd-usher WORDS`."""
        line, env = self.command(self.pods[0], *words)
        self.run(line, env=env)

    def start_plain_etcd(self, pod, *flags):
        pod.etcd = Process([self.bed.etcd_of(pod.version), f"--name={pod.flags['name']}", f"--data-dir={pod.data}", *ETCD_FLAGS, *flags,
                            f"--listen-peer-urls={pod.peer}", f"--initial-advertise-peer-urls={pod.peer}",
                            f"--listen-client-urls=http://{pod.client}", f"--advertise-client-urls=http://{pod.client}"], pod.folder / "etcd.log", {})

    @contextlib.contextmanager
    def without_agents(self):
        """etcd keeps running. Afterwards the agents start again, with the current `env`."""
        # An agent that is starting may not be in its cgroup yet.
        wait_until(lambda: all(pod.probe("/livez")[0] for pod in list(self.running)), "all agents run")
        self.has_agents = False
        for cgroup in self.cgroups.values():
            cgroup.kill_processes()
        try:
            yield
        finally:
            for pod in list(self.running):
                pod.env_extra = {}
                pod.env_extra = self.environment(pod)
                pod.sidecar = None
            self.has_agents = True

    def restart_agents(self, settings):
        with self.without_agents():
            self.env = {"USHER_SET_RECORD": self.env["USHER_SET_RECORD"], **TIMERS, **settings}

    # -- the kubelet --
    def command(self, pod, *words):
        line, env = super().command(pod, *words)
        return [*self.cgroups[pod].prefix, *line], env

    def _start_agent(self, pod, container, log, *words):
        self.running[pod][container] = Process([*self.cgroups[pod].prefix, *MOUNT, pod.folder, pod.usher, *words], pod.folder / log, pod.env_extra)
        return self.running[pod][container]

    def _is_wanted(self, pod):
        return super()._is_wanted(pod) and pod not in self.deleted

    def _start_containers(self, pod):
        sidecar = pod.sidecar  # without_agents() resets it, in another thread
        if sidecar is not None and not sidecar.is_running and self.has_agents and pod.sidecar is sidecar:
            self.faults.append(f"the agent of {pod.name} exited with {sidecar.popen.returncode}")
            pod.sidecar = None
        if pod.etcd is not None and not pod.etcd.is_running and not self.etcd_may_exit:
            self.faults.append(f"the etcd of {pod.name} exited with {pod.etcd.popen.returncode}")
        super()._start_containers(pod)

    def _terminate(self, pod):
        self.api.delete(pod)
        self.terminating.add(pod)
        hook = Process([pod.launcher, "leave"], pod.folder / "hook.log", pod.env_extra)
        if hook.wait(GRACE_S) != 0:
            self.faults.append(f"the preStop hook of {pod.name} failed: {hook.tail(2)}")
        for process in (pod.etcd, pod.sidecar):
            if process.stop(GRACE_S) == -signal.SIGKILL:
                self.faults.append(f"{pod.name} did not stop within its grace period")
        self.deleted.discard(pod)
