"""What it means that the cluster with agents (`ours`) is no worse off than the `plain` one. Members are compared by ordinal."""
import time

from bed.process import WaitExpired
from bed.waits import assert_eventually

from .application import RECENT_S

# The twins hold their elections and restart their containers at different moments, and a write that an election drops fails only after 7 s.
TOLERATED_S = 20


def client_pairs(ours, plain):
    return zip(ours.clients.values(), plain.clients.values())


def assert_serves_now(ours, plain):
    """The caller changes nothing meanwhile, so a slow machine only delays the result."""
    now = time.monotonic()
    for client, twin in client_pairs(ours, plain):
        assert_eventually(lambda: client.was_served_since(now) or not twin.was_served_since(time.monotonic() - TOLERATED_S),
                          lambda: f"{client.pod.name} serves only without the agent: {client.last_error}", 90)


def assert_no_needless_exit(ours, plain, start):
    """An exit disconnects the member's clients, however soon it is restarted."""
    exited_too = {pod.name for pod, moment, _ in plain.kubelet.exits if moment > start}
    twins = {client.pod: twin for client, twin in client_pairs(ours, plain)}
    needless = [f"{pod.name} with status {status} after {moment - start:.0f} s" for pod, moment, status in ours.kubelet.exits
                if moment > start and pod.name not in exited_too
                and twins[pod].seconds_served(moment - RECENT_S, moment) and twins[pod].seconds_served(moment, moment + RECENT_S)]
    assert not needless, f"etcd exited while its twin without the agent served: {needless}"


def longest_extra_outage(client, twin):
    """The most seconds in which `twin` was served between two writes of `client`."""
    times = list(client.served_at)
    return max(twin.seconds_served(start, end) for start, end in zip(times, times[1:]))


def check_outages(ours, plain):
    """A restart that the agent has held is the same outage at a later time, so the twin's outage is subtracted.

    A busy machine can fail this comparison, so CI may retry it."""
    outages = {client.pod.name: longest_extra_outage(client, twin) - longest_extra_outage(twin, client) for client, twin in client_pairs(ours, plain)}
    print(f"longest outage with the agent, less that without it, in seconds: {outages}")
    if max(outages.values()) > TOLERATED_S:
        raise WaitExpired(f"seconds in which only the member without the agent served: {outages}")


def assert_no_extra_logout(ours, plain):
    with_agents, without = (max(client.logouts for client in cluster.clients.values()) for cluster in (ours, plain))
    assert with_agents <= without, f"a client was logged out {with_agents} times with agents, and {without} times without"


def assert_no_write_lost(cluster):
    acknowledged = {key for client in cluster.clients.values() for key in list(client.keys)}
    for pod in cluster.pods:
        lost = acknowledged - cluster.keys(pod)
        assert not lost, f"{pod.name} lacks {len(lost)} of {len(acknowledged)} acknowledged writes"
