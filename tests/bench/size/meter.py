"""Measures one operation while a client writes, and fails it if a write is lost, a process is killed or a timer of the agent expires."""
import base64
import contextlib
import dataclasses
import json
import os
import re
import subprocess
import threading
import time
import uuid
from pathlib import Path

from bed.client import Writer, call, encode

from . import data
from .cluster import serves

WRITE_PAUSE_S = 0.02
LIVENESS_S = 60  # the chart's probe: six failures, 10 s apart
EXPIRED_TIMER = re.compile("etcd-hung|restore-timed-out|the grace period is ending|has made no progress")  # the other timers show as an exit or as a failed job


@dataclasses.dataclass
class Result:
    """The sizes are peaks of a single pod, in bytes."""
    seconds: float = 0
    write_gap_s: float = 0
    writes: int = 0
    lost_writes: int = 0
    oom_kills: int = 0
    agent_anonymous: int = 0
    agent_with_dirty: int = 0
    etcd_anonymous: int = 0
    etcd_resident: int = 0
    volume: int = 0

    def note_peaks(self, **values):
        for name, value in values.items():
            setattr(self, name, max(value, getattr(self, name)))


class Client(Writer):
    """Remembers which cluster acknowledged each write, because a restore discards those of the old cluster by design."""

    def __init__(self, pods):
        super().__init__(lambda: [pod.client for pod in pods], WRITE_PAUSE_S)
        self.prefix, self.cluster_of = f"writes/{uuid.uuid4().hex}/", {}

    def put(self, address, key):
        reply = call(address, "/v3/kv/put", {"key": encode(self.prefix + key), "value": encode(os.urandom(256).hex())}, timeout=2)
        self.cluster_of[self.prefix + key] = reply["header"]["cluster_id"]

    def count_lost(self, pod):
        reply = call(pod.client, "/v3/kv/range", {**data.prefix_range(self.prefix), "keys_only": True}, timeout=120)
        found = {base64.b64decode(item["key"]).decode() for item in reply.get("kvs", [])}
        newest = list(self.cluster_of.values())[-1]
        return sum(key not in found for key, cluster in self.cluster_of.items() if cluster == newest)


def memory_of_tree(pid, name):
    """Sums a field of /proc/PID/status over a process and its descendants. etcd and etcdutl can be children of the launcher."""
    try:
        line = re.search(rf"{name}:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    except OSError:
        return 0
    return (int(line[1]) * 1024 if line else 0) + sum(memory_of_tree(child, name) for child in children)


def volume_bytes(pod):
    """Counts hard links once. A file that the agent is writing has no name, and counts once it is complete."""
    blocks = {}
    for folder, _, names in os.walk(pod.data):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                stat = os.lstat(os.path.join(folder, name))
                blocks[stat.st_ino] = stat.st_blocks
    return sum(blocks.values()) * 512


class Observer:
    """What runs beside an operation: the samplers, the liveness probes, and a command in each agent's container."""

    def __init__(self, cluster, result):
        self.cluster, self.result, self.stopped = cluster, result, threading.Event()
        self.live_at = dict.fromkeys(cluster.pods, time.monotonic())
        self.earlier_kills = self.count_kills()
        self.logs = [(pod.folder / "sidecar.log").open("a+") for pod in cluster.pods]  # positioned at the end
        tasks = [(self.sample_agent, 0.05), (self.sample_etcd, 0.25), (self.probe_and_exec, 5)]
        self.threads = [threading.Thread(target=self.repeat, args=task, daemon=True) for task in tasks]
        for thread in self.threads:
            thread.start()

    def count_kills(self):
        return sum(cgroup.oom_kills() for cgroup in self.cluster.cgroups.values())

    def repeat(self, task, pause_s):
        try:
            while not self.stopped.is_set():
                for pod in self.cluster.pods:
                    task(pod)
                self.stopped.wait(pause_s)
        except Exception as error:
            self.cluster.faults.append(f"{task.__name__}: {error!r}")

    def sample_agent(self, pod):
        anonymous, with_dirty = self.cluster.cgroups[pod].usage_bytes()
        self.result.note_peaks(agent_anonymous=anonymous, agent_with_dirty=with_dirty)

    def sample_etcd(self, pod):
        if etcd := pod.etcd:
            self.result.note_peaks(etcd_anonymous=memory_of_tree(etcd.popen.pid, "RssAnon"), etcd_resident=memory_of_tree(etcd.popen.pid, "VmRSS"),
                                   volume=volume_bytes(pod))

    def probe_and_exec(self, pod):
        if not self.cluster.has_agents or pod not in self.cluster.running:
            self.live_at[pod] = time.monotonic()
        elif pod.probe("/livez")[0] == 200:
            self.live_at[pod] = time.monotonic()
            line, env = self.cluster.command(pod, "status")
            if "USHER_LISTEN" in env:  # not while the pod is replaced
                subprocess.run(line, env=env, capture_output=True, timeout=LIVENESS_S)
        assert time.monotonic() - self.live_at[pod] < LIVENESS_S, f"the agent of {pod.name} failed its liveness probe"

    def report_warnings(self, pod, log):
        entries = [json.loads(line) for line in log if line.startswith("{") and line.endswith("}\n")]
        for message in dict.fromkeys(entry["message"] for entry in entries if entry["level"] not in ("debug", "info")):
            print(f"  {pod.name} logged: {message[:200]}", flush=True)
        self.cluster.faults += [f"{pod.name}: {entry['message']}" for entry in entries if EXPIRED_TIMER.search(str(entry))]

    def close(self):
        self.stopped.set()
        for thread in self.threads:
            thread.join()
        for pod, log in zip(self.cluster.pods, self.logs):
            with log:
                self.report_warnings(pod, log)
        self.result.oom_kills = self.count_kills() - self.earlier_kills


@contextlib.contextmanager
def measuring(cluster, result, members=3, etcd_may_exit=False):
    """Times the body, unless that sets result.seconds itself. Then checks the data on the first `members` pods."""
    os.sync()  # otherwise the operation competes with the writeback of the previous one
    pods = cluster.pods[:members]
    client = Client(pods)
    client.start()
    cluster.etcd_may_exit = etcd_may_exit
    try:
        cluster.wait(lambda: client.acknowledged, "the first write")
        with contextlib.closing(Observer(cluster, result)):
            began = time.monotonic()
            yield
            ended = time.monotonic()
        result.seconds = result.seconds or ended - began
        cluster.wait(lambda: client.last > ended, "a write after the operation")
    finally:
        cluster.etcd_may_exit = False
        client.stop()
        result.write_gap_s, result.writes = client.longest_gap, len(client.acknowledged)
    cluster.wait(lambda: all(map(serves, pods)), "all members serve")
    result.lost_writes = max(map(client.count_lost, pods))
    counts = [data.count_keys(pod) for pod in pods]
    assert set(counts) == {cluster.keys}, f"the members have {counts} of {cluster.keys} keys"
    assert result.lost_writes == 0, "acknowledged writes were lost"
    assert result.oom_kills == 0, "an agent's container exceeded its memory limit"
