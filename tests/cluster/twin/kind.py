"""A kind of disturbance is a generator that takes a cluster, and runs on both twins at the same time.

Before its `yield`, it disturbs the cluster, and proves that this took effect. After it, it repairs the cause as an operator would.
It takes every choice from the cluster (`victim`, `random`), so that the twins get the same."""
import dataclasses
from typing import Callable

# Longer than the timers that cluster.py shortens, and than the 20 s after which the agent examines the data of an etcd that is down.
USUAL_S = 30
# The checks of authentication and users, and a new leader's first defragmentation, wait for a minute. No setting shortens that.
OVER_A_MINUTE_S = 75
KINDS = {}


@dataclasses.dataclass(frozen=True)
class Kind:
    run: Callable
    # At least this many plain members must serve at the end of the disturbance, or the comparison would be empty. With 0, none may serve.
    serving: int
    seconds: int = USUAL_S  # counted from the proof
    prepare: Callable = lambda cluster: None  # runs before the pods start
    compares_lease: bool = True
    stays_ready: bool = True  # the client Service keeps an endpoint. It has none if no agent can read from its etcd

    def has_expected_effect(self, plain):
        count = sum(client.is_served for client in plain.clients.values())
        return count >= self.serving if self.serving else count == 0


def kind(**properties):
    def register(run):
        KINDS[run.__name__] = Kind(run, **properties)
        return run
    return register
