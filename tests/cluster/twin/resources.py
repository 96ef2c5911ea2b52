"""Disturbances of the clock, the disk, the CPU and file descriptors. Each affects only processes and volumes of the test."""
import contextlib
import datetime
import errno
import os
import re
import resource
import shutil
import signal
import subprocess
import threading
import time
from pathlib import Path

from bed.bed import built_tool
from bed.client import encode
from bed.process import Process, strace_delay, unless_refused, wait_until

from .credentials import handshake_error
from .kind import OVER_A_MINUTE_S, kind

DAY_S = 86400


# -- The clock. Go programs do not read it through libc, so only the agents see a step. --
def set_clocks(cluster, offset_s):
    link = cluster.bed.folder / "clock.new"
    link.symlink_to(str(offset_s))
    link.replace(cluster.bed.folder / "clock")


def preload_clock(cluster):
    set_clocks(cluster, 0)
    for pod in cluster.agent_pods:
        cluster.kubelet.agent_env[pod] = {"LD_PRELOAD": built_tool("clock_step.so"), "CLOCK_STEP_LINK": cluster.bed.folder / "clock"}


def logged_offset_s(pod):
    times = re.findall(r'"time":"([^"]+)"', pod.sidecar.tail())
    return datetime.datetime.strptime(times[-1], "%Y-%m-%dT%H:%M:%S.%f%z").timestamp() - time.time()


def clocks_step(cluster, offset_s):
    set_clocks(cluster, offset_s)
    cluster.kubelet.restart(cluster.victim)
    wait_until(lambda: not cluster.has_agents or abs(logged_offset_s(cluster.victim) - offset_s) < 600, "the agent logs the new time", every=0.5)
    yield
    set_clocks(cluster, 0)


@kind(serving=3, prepare=preload_clock, stays_ready=False)
def clock_steps_ahead_and_pod_restarts(cluster):
    yield from clocks_step(cluster, cluster.random.randrange(3 * DAY_S, 400 * DAY_S))  # beyond the certificates' expiry


@kind(serving=3, prepare=preload_clock, stays_ready=False)
def clock_steps_back_and_pod_restarts(cluster):
    yield from clocks_step(cluster, -cluster.random.randrange(3600, 400 * DAY_S))


# -- The disk --
def mount_small_volume(cluster):
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=300m,mode=700", "tmpfs", cluster.victim.data], check=True, timeout=60)
    cluster.volumes.callback(subprocess.run, ["umount", "--lazy", cluster.victim.data], check=True, timeout=60)


def fill_volume(pod):
    assert pod.data.is_mount()
    with open(pod.data / "filler", "ab", buffering=0) as filler:
        try:
            while True:
                filler.write(bytes(1 << 20))
        except OSError as error:
            assert error.errno == errno.ENOSPC
    assert shutil.disk_usage(pod.data).free == 0


def write_ballast(cluster):
    return unless_refused(lambda: cluster.call(cluster.leader, "kv/put", key=encode("ballast"), value=encode("x" * 500_000)))


def discard_ballast(cluster):
    cluster.insist("kv/deleterange", key=encode("ballast"))
    cluster.insist("kv/compaction", revision=cluster.insist("kv/range", key=encode("ballast"))["header"]["revision"], physical=True)


@kind(serving=3, prepare=mount_small_volume)
def disk_full_and_pod_restarts(cluster):
    """etcd needs no free space while its database has free pages, because it has preallocated its WAL."""
    for _ in range(4):
        wait_until(lambda: write_ballast(cluster), "a large write")
    discard_ballast(cluster)
    cluster.wait_served(cluster.victim)
    cluster.kubelet.restart(cluster.victim, while_down=lambda: fill_volume(cluster.victim))
    yield
    (cluster.victim.data / "filler").unlink()


@kind(serving=2, prepare=mount_small_volume)
def disk_full_until_etcd_exits(cluster):
    etcd = cluster.victim.etcd
    fill_volume(cluster.victim)
    wait_until(lambda: not etcd.is_running or write_ballast(cluster) and not etcd.is_running, "etcd exits", every=1)
    cluster.wait_logged([cluster.victim], "etcd", "no space left on device")
    yield
    (cluster.victim.data / "filler").unlink()


def set_small_quota(cluster):
    for pod in cluster.pods:
        pod.etcd_flags.append("--quota-backend-bytes=4194304")


@kind(serving=0, seconds=OVER_A_MINUTE_S, prepare=set_small_quota)
def database_full(cluster):
    """The agents defragment by themselves. An operator does it for the plain cluster."""
    def alarms():
        return cluster.insist("maintenance/alarm", action="GET").get("alarms", [])
    wait_until(lambda: not write_ballast(cluster) and alarms(), "the NOSPACE alarm", every=0.2)
    discard_ballast(cluster)
    yield
    if not cluster.has_agents:
        for pod in cluster.pods:
            cluster.insist("maintenance/defragment", pod)
        for alarm in alarms():
            cluster.insist("maintenance/alarm", action="DEACTIVATE", **alarm)
    wait_until(lambda: not alarms(), "the alarm is disarmed", 180, every=1)


def delay_fsync(cluster, pods, milliseconds):
    """Returns the tracers. The delay ends when they are killed."""
    tracers = [Process(["strace", *strace_delay(milliseconds), "-p", pod.etcd.popen.pid], pod.folder / "strace.log", {}) for pod in pods]
    for tracer in tracers:
        cluster.cleanup.callback(tracer.kill)
    return tracers


@kind(serving=2)
def disk_of_leader_slow(cluster):
    tracer, = delay_fsync(cluster, [cluster.leader], cluster.random.randrange(120, 200))
    cluster.wait_logged(cluster.agent_pods, "sidecar", "disk-slow")
    yield
    assert process_status(cluster.leader.etcd, "TracerPid") == str(tracer.popen.pid), tracer.tail()
    tracer.kill()


@kind(serving=0, compares_lease=False)  # a leader whose disk is stalled may or may not expire the lease
def all_disks_stalled(cluster):
    tracers = delay_fsync(cluster, cluster.pods, 600_000)
    cluster.wait_unserved(*cluster.pods)
    yield
    for tracer in tracers:
        tracer.kill()


# -- The CPU. Signals take it away as a CPU limit does, and put no load on the machine. --
def process_status(process, field):
    return Path(f"/proc/{process.popen.pid}/status").read_text().split(f"{field}:")[1].split()[0]


def cpu_seconds(process):
    user, system = Path(f"/proc/{process.popen.pid}/stat").read_text().split()[13:15]
    return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")


def containers(*pods):
    return [process for pod in pods for process in (pod.etcd, pod.sidecar) if process is not None]


@contextlib.contextmanager
def throttled(cluster, processes, stopped_s, running_s=0.2):
    """With `stopped_s` None, the processes do not run at all."""
    def throttle():
        while not is_over.wait(running_s):
            for process in processes:
                process.signal(signal.SIGSTOP)
            is_over.wait(stopped_s)
            for process in processes:
                process.signal(signal.SIGCONT)
    is_over = threading.Event()
    cluster.cleanup.callback(is_over.set)
    threading.Thread(target=throttle, daemon=True).start()
    wait_until(lambda: all(process_status(process, "State") == "T" for process in processes), "the processes are stopped")
    yield
    is_over.set()


@kind(serving=3, stays_ready=False)
def cpu_of_agents_starved(cluster):
    """Each pause outlasts the deadline of a request, which the agent must not take for etcd's silence."""
    with throttled(cluster, [pod.sidecar for pod in cluster.agent_pods], cluster.random.uniform(2.1, 3), running_s=0.003):
        yield


@kind(serving=3, stays_ready=False)
def agents_frozen_and_etcd_crashes(cluster):
    with throttled(cluster, [pod.sidecar for pod in cluster.agent_pods], None):
        assert cluster.victim.etcd.kill() == -signal.SIGKILL
        yield


@kind(serving=2)
def cpu_of_etcd_starved(cluster):
    with throttled(cluster, [cluster.follower.etcd], cluster.random.uniform(2.1, 3), running_s=1.5):
        yield


@kind(serving=2)
def etcd_frozen(cluster):
    with throttled(cluster, [cluster.follower.etcd], None):
        yield
        cluster.wait_logged(cluster.agent_pods, "sidecar", "etcd-hung")  # shows that the other kinds run with the kill enabled


@kind(serving=0, compares_lease=False)  # afterwards, the renewal races with the expiry
def all_nodes_paused(cluster):
    with throttled(cluster, containers(*cluster.pods), None):
        cluster.wait_unserved(*cluster.pods)
        yield


# -- File descriptors --
@contextlib.contextmanager
def no_free_descriptor(processes):
    """Open descriptors keep working. The limit is not 0, because poll() also checks its count against it. A restart of the container ends it."""
    usual = resource.getrlimit(resource.RLIMIT_NOFILE)
    for process in processes:
        used = set(map(int, os.listdir(f"/proc/{process.popen.pid}/fd")))
        resource.prlimit(process.popen.pid, resource.RLIMIT_NOFILE, (min(8, *set(range(len(used) + 1)) - used), usual[1]))
    yield
    for process in processes:
        if process.is_running:
            resource.prlimit(process.popen.pid, resource.RLIMIT_NOFILE, usual)


@kind(serving=3, stays_ready=False)
def descriptors_of_agents_exhausted(cluster):
    with no_free_descriptor([pod.sidecar for pod in cluster.agent_pods]):
        wait_until(lambda: not any(map(cluster.kubelet.is_ready, cluster.agent_pods)), "the agents accept no probe")
        before = {pod.sidecar: cpu_seconds(pod.sidecar) for pod in cluster.agent_pods}
        start = time.monotonic()
        yield
        for agent, used_s in before.items():
            assert cpu_seconds(agent) - used_s < (time.monotonic() - start) / 10, "the agent is in a busy loop"


@kind(serving=2)
def descriptors_of_etcd_exhausted(cluster):
    with no_free_descriptor([cluster.victim.etcd]):
        handshake_error(cluster, cluster.victim, 2379)
        cluster.wait_logged([cluster.victim], "etcd", "too many open files")
        yield
