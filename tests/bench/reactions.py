"""How long the agent keeps others waiting: the kubelet at the end of a pod, etcd at its start, and the clients of a frozen member."""
import signal
import time

from bed.process import wait_until
from measure import Run, middle
from starts import BlackHole

# Timers set these times, not the speed of the machine, so each goal is a multiple of the timer that applies.
LEAVE_TIMEOUT_S = 25  # the default of --leave-timeout
POLL_WITH_DATA_S = 3  # POLL_WITH_DATA_MS


def hook_of_a_member_that_stays(table, figure, pods, what):
    took = Run([pods[-1].launcher, "leave"], pods[-1].env()).wall_ms / 1000
    table.add(figure, f"preStop hook of {what} / --leave-timeout", [took], [LEAVE_TIMEOUT_S], took / LEAVE_TIMEOUT_S, 0.24, unit="s")


def frozen_etcd(table, figure, pod, times):
    took = []
    for _ in range(times):
        pod.etcd.signal(signal.SIGSTOP)
        began = time.monotonic()
        wait_until(lambda: pod.probe()[0] == 503, "the pod is not ready")
        took.append(time.monotonic() - began)
        pod.etcd.signal(signal.SIGCONT)
        pod.wait_ready()
    table.add(figure, "etcd is frozen: until /readyz fails", took, unit="s")


def init_without_peers(table, figure, pods, times):
    for pod in pods:
        pod.kill()
    holes, pod = [BlackHole(other.ip) for other in pods[:-1]], pods[-1]
    runs = [Run([pod.usher, "init", *pod.common()], pod.env()) for _ in range(times)]
    for hole in holes:
        hole.close()
    assert all("start-unseen" in run.output for run in runs), [run.output for run in runs]
    took = [run.wall_ms / 1000 for run in runs]
    table.add(figure, "init with data, all peers black-holed / its deadline", took, [POLL_WITH_DATA_S], middle(took) / POLL_WITH_DATA_S, 1.5, unit="s")


def measure(table, fresh_bed, figure, times):
    with fresh_bed("3.6") as bed:
        hook_of_a_member_that_stays(table, figure, bed.grow(bed.set(1)), "the last voter")
    with fresh_bed("3.6") as bed:
        pods = bed.grow(bed.set(3, leave="never"))
        frozen_etcd(table, figure, pods[-1], times)
        hook_of_a_member_that_stays(table, figure, pods, "a member that stays")
        init_without_peers(table, figure, pods, times)
