"""A Raft message to a restarted member can fail after its streams are up again. etcd then reports it as disconnected until the next restart."""
import re
import sys
import time
import urllib.request
from pathlib import Path

import pytest
from bed import hanging_message
from bed.bed import Pod
from bed.network import is_possible
from bed.process import Process, unless_refused, wait_until
from bed.restore import put
from bed.waits import leader_of

pytestmark = pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
SETTLED_S = 3  # etcd dials a stream again after 100 ms, and no metric shows its queue of messages


def reports_connected(voter, member_id):
    with urllib.request.urlopen(f"http://{voter.client}/metrics", timeout=5) as reply:
        gauge = re.search(rf'^etcd_network_active_peers{{.*Remote="{member_id:x}"}} (\S+)$', reply.read().decode(), re.MULTILINE)
    return float(gauge[1]) > 0


def restart_with_a_late_failure(pod, voter, start=Pod.start_and_wait):
    """`voter` must send Raft messages while the pod is down, so it is the leader or a candidate."""
    pod.stop(hook=False)
    stand_in = Process([*pod.wrap, sys.executable, Path(hanging_message.__file__), pod.ip, 2380], pod.folder / "stand-in.log", {})
    try:
        wait_until(lambda: "holding" in stand_in.tail(), "a Raft message hangs")
        start(pod)
    finally:
        stand_in.kill()
    wait_until(lambda: not reports_connected(voter, pod.member_id), "the voter reports the member as disconnected")


def test_the_member_becomes_ready_by_the_voters_connection(bed, network):
    """Under OrderedReady, the second pod has only one voter to ask, and the third pod is not created before the second is ready."""
    voter, restarted = bed.grow(network.connect(*bed.set(2, leave="asked")))
    restart_with_a_late_failure(restarted, voter)
    restarted.sidecar.kill()  # it has seen the gauge set, which on pods depends on a race
    restarted.start_sidecar()
    restarted.wait_ready()
    assert not reports_connected(voter, restarted.member_id), "etcd has corrected its gauge, so this test shows nothing"
    bed.check([voter, restarted])


def test_a_changed_url_is_proven_by_the_voters_prober(bed, hosts):
    """Otherwise a rollout that changes the peer URLs stops at this member, although its URL is correct."""
    pods = bed.grow(hosts.as_in_kubernetes(bed.set(3, leave="asked")))
    leader = leader_of(pods)
    restarted = next(pod for pod in reversed(pods) if pod is not leader)
    name = f"{restarted.name}.west.example.test"
    hosts.dns.hosts[name] = [restarted.ip]

    def start_at_new_url(pod):
        """The sidecar must not prove the URL before the failure. Each new stream, and each message that the leader has queued, sets the gauge again."""
        pod.peer = pod.flags["peer-url"] = f"http://{name}:2380"
        pod.start().sidecar.kill()
        wait_until(lambda: unless_refused(lambda: put(pod, "serves")), "the member serves")
        time.sleep(SETTLED_S)
    restart_with_a_late_failure(restarted, leader, start_at_new_url)
    restarted.start_sidecar()
    restarted.wait_ready()
    assert not reports_connected(leader, restarted.member_id), "etcd has corrected its gauge, so this test shows nothing"
    bed.check(pods)


def test_a_member_joins_and_a_restart_corrects_the_gauge(bed, network):
    """etcd refuses to add a member through a voter that reports a peer as disconnected. The manual advises the restart."""
    pods = network.connect(*bed.set(3, leave="asked"))
    voter, restarted = bed.grow(pods[:2])
    restart_with_a_late_failure(restarted, voter)
    bed.grow(pods[2:])
    assert not reports_connected(voter, restarted.member_id), "etcd has corrected its gauge, so this test shows nothing"
    restarted.stop()
    restarted.start_and_wait()
    wait_until(lambda: reports_connected(voter, restarted.member_id), "the voter reports the member as connected")
    bed.check(pods)
