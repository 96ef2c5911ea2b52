"""(i) a rolling restart of 3 and of 5 members under a writing client, with the usher beside them and without; (j) the same of 3 while one of them is down and
comes back after a while: a controller that takes the highest pod at once does not wait for it."""
import contextlib
import http.client
import json
import threading
import time

from bed import call
from bed.kube_api import KubeApi
from bed.process import Process, wait_until
from measure import middle
from moves import Client

AWAY_S, NEW_POD_S = 8.0, 3.0  # what a machine's restart takes, and a pod's: image, volume, containers
NO_WORSE = 1.1  # the same run differs by more from one time to the next
FLAGS = ["--logger=zap", "--heartbeat-interval=100", "--election-timeout=500"]


class Plain:
    """The same pods without us: etcd alone, SIGTERM and a new start, ready by its own /health."""

    def __init__(self, bed, size):
        self.bed, self.pods = bed, bed.set(size)
        self.cluster = ",".join(f"{pod.name}={pod.peer}" for pod in self.pods)
        for pod in self.pods:
            self.start(pod)
        for pod in self.pods:
            self.wait_ready(pod)

    def start(self, pod):
        pod.etcd = Process([self.bed.etcd_of(self.bed.version), f"--name={pod.name}", f"--data-dir={pod.data}", f"--listen-peer-urls={pod.peer}",
                            f"--initial-advertise-peer-urls={pod.peer}", f"--listen-client-urls=http://{pod.client}", f"--advertise-client-urls=http://{pod.client}",
                            f"--initial-cluster={self.cluster}", *FLAGS], pod.folder / "etcd.log", {})

    @staticmethod
    def is_healthy(pod):
        connection = http.client.HTTPConnection(*pod.client.split(":"), timeout=2)
        try:
            connection.request("GET", "/health")
            return json.loads(connection.getresponse().read())["health"] == "true"
        except (OSError, http.client.HTTPException, ValueError):
            return False
        finally:
            connection.close()

    def wait_ready(self, pod):
        wait_until(lambda: self.is_healthy(pod), f"{pod.name} is healthy")

    @staticmethod
    def end(pod):
        pod.etcd.signal(15)
        pod.etcd.wait(45)

    def close(self):
        pass


class WithUsher:
    def __init__(self, bed, size):
        self.pods = bed.set(size, leave="proven")
        self.api = KubeApi.of(self.pods)
        bed.grow(self.pods)

    def start(self, pod):
        pod.start()

    def wait_ready(self, pod):
        pod.wait_ready()

    def end(self, pod):
        self.api.evict(pod)

    def close(self):
        self.api.close()


def term(pods):
    return max(int(pod.status()["raftTerm"]) for pod in pods)


@contextlib.contextmanager
def writing(pods):
    """A client that writes; the figures are filled in at the end."""
    client, figures, before = Client(pods[0].client), {}, term(pods)
    client.start()
    time.sleep(1)
    client.longest_gap = client.failed = 0
    yield figures
    time.sleep(0.5)
    client.stop()
    assert client.acknowledged > 20, "the client hardly wrote anything"
    figures.update(gap_ms=client.longest_gap * 1000, failed=client.failed, elections=term(pods) - before)


def roll(kind, bed, size):
    """From the highest ordinal down, each when the one before is ready."""
    some = kind(bed, size)
    try:
        with writing(some.pods) as figures:
            for pod in reversed(some.pods):
                some.end(pod)
                some.start(pod)
                some.wait_ready(pod)
        return figures
    finally:
        some.close()


def lead(pods, wanted):
    """What is measured is the restart: neither who is away nor who restarts leads."""
    leader = next(pod for pod in pods if pod.member_id == int(pods[0].status()["leader"]))
    if leader is not wanted:
        call(leader.client, "/v3/maintenance/transfer-leadership", {"targetID": str(wanted.member_id)})
    wait_until(lambda: int(wanted.status().get("leader", 0)) == wanted.member_id, f"{wanted.name} leads")


def restart_with_one_away(kind, bed):
    """etcd-0 is away; etcd-2 is restarted all the same."""
    some = kind(bed, 3)
    away, stays, restarted = some.pods
    lead(some.pods, stays)
    try:
        with writing([stays, restarted]) as figures:
            away.kill()
            end = threading.Thread(target=some.end, args=[restarted])
            end.start()
            starts = {away: time.monotonic() + AWAY_S}
            while starts or end is not None:  # a process that a thread starts would die with it
                if end is not None and not end.is_alive():
                    starts[restarted], end = time.monotonic() + NEW_POD_S, None
                for pod in [pod for pod, at in starts.items() if time.monotonic() >= at]:
                    del starts[pod]
                    some.start(pod)
                time.sleep(0.01)
            for pod in some.pods:
                some.wait_ready(pod)
        return figures
    finally:
        some.close()


def add_rows(table, letter, what, run, fresh_bed, times):
    ours, theirs = [], []
    for _ in range(times):
        for kind, runs in ((WithUsher, ours), (Plain, theirs)):
            with fresh_bed() as bed:
                runs.append(run(kind, bed))
    for key, name, unit in (("gap_ms", "longest gap between acknowledged writes", "ms"), ("failed", "failed requests of the client", ""), ("elections", "terms of raft", "")):
        left, right = [one[key] for one in ours], [one[key] for one in theirs]
        ratio = middle(left) / middle(right) if middle(right) > 0 else (1.0 if middle(left) == 0 else float("inf"))
        table.add(letter, f"{what}, {name}: with the usher / without", left, right, ratio, NO_WORSE, unit=unit)


def rolling(table, fresh_bed, times):
    for size in (3, 5):
        add_rows(table, "i", f"rolling restart of {size}", lambda kind, bed, size=size: roll(kind, bed, size), fresh_bed, times)


def with_one_down(table, fresh_bed, times):
    add_rows(table, "j", f"restart of one of 3 while another is away for {AWAY_S:.0f} s", restart_with_one_away, fresh_bed, times)
