"""A cluster with the agent is never worse off than one without it. Two clusters get the same disturbance, under writing clients.

USHER_SEED selects the leader, the affected pod and the size of the disturbance. USHER_TWIN_S sets its duration in seconds.
twin/__init__.py lists the parts.
"""
import concurrent.futures
import contextlib
import os
import time

import pytest
from bed import Bed
from bed.network import is_possible
from bed.process import IS_SAMPLE, wait_until
from bed.selection import ROTATION
from bed.waits import assert_eventually
from twin import comparison, connectivity, control_plane, credentials, resources  # noqa: F401 (they register their kinds)
from twin.cluster import Cluster
from twin.kind import KINDS

pytestmark = [pytest.mark.slow, pytest.mark.always_in_ci, pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")]

SEED = os.environ.get("USHER_SEED") or os.environ.get("USHER_ROTATION", "0")
SAMPLE = ["server_certificate_with_wrong_key", "dns_records_absent_and_pod_restarts"]  # neither depends on how fast a pod starts
TURNS = 5  # has no factor in common with the number of etcd versions, so each kind meets them all


def kinds_in_turn():
    """A kind needs two clusters for over a minute, so each rotation leaves most kinds to `make check-extended`."""
    if ROTATION is None:
        return list(KINDS)
    return [pytest.param(name, marks=pytest.mark.extended if number % TURNS else ()) for number, name in enumerate(KINDS, int(ROTATION))]


@pytest.fixture
def twins(bed, name):
    print(f"repeat with USHER_SEED={SEED} USHER_VERSIONS={bed.version}")
    with contextlib.ExitStack() as stack:
        plain_bed = stack.enter_context(contextlib.closing(Bed(bed.version)))
        yield Cluster(bed, True, f"{SEED} {name}", stack), Cluster(plain_bed, False, f"{SEED} {name}", stack)
        print(plain_bed.tails())


@pytest.fixture
def on_both(twins):
    """The threads last for the whole test, because a Process is killed when the thread that started it exits."""
    with concurrent.futures.ThreadPoolExecutor(len(twins)) as pool:
        yield lambda action, pair: list(pool.map(action, pair))


@pytest.mark.parametrize("name", SAMPLE if IS_SAMPLE else kinds_in_turn())
def test_no_worse_off(twins, on_both, name):
    kind, (ours, plain) = KINDS[name], twins
    for step in (kind.prepare, Cluster.start, Cluster.start_application):
        on_both(step, twins)
    members, start = ours.members(), time.monotonic()
    for client in ours.clients.values():
        client.logouts = 0  # the agent may still have been granting permissions when the client first logged in

    disturbances = [kind.run(cluster) for cluster in twins]
    on_both(next, disturbances)
    time.sleep(int(os.environ.get("USHER_TWIN_S", kind.seconds)))
    wait_until(lambda: kind.has_expected_effect(plain), f"{kind.serving} plain members serve")
    print("ready during the disturbance:", [pod.name for pod in ours.pods if ours.kubelet.is_ready(pod)])
    comparison.assert_no_needless_exit(ours, plain, start)
    comparison.assert_serves_now(ours, plain)
    if kind.serving and kind.stays_ready:
        assert_eventually(lambda: any(map(ours.kubelet.is_ready, ours.pods)), ours.readiness)

    on_both(list, disturbances)  # the repair
    plain.wait_served(*plain.pods)
    comparison.assert_serves_now(ours, plain)
    assert_eventually(ours.is_ready, ours.readiness)

    assert ours.members() == members
    assert not kind.compares_lease or ours.has_lease() or not plain.has_lease(), "the lease was kept only without agents"
    comparison.assert_no_write_lost(ours)
    comparison.assert_no_needless_exit(ours, plain, start)
    comparison.assert_no_extra_logout(ours, plain)
    comparison.check_outages(ours, plain)
