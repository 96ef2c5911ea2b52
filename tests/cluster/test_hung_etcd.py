"""--restart-hung-after: the agent kills an etcd that is hung, and no other."""
import signal
import time

import pytest
from bed.process import wait_until
from test_restarts import said

LIMIT_S = 10


def start_pods(bed, count):
    pods = bed.set(count, leave="never")
    for pod in pods:
        pod.env_extra["USHER_RESTART_HUNG_AFTER"] = f"{LIMIT_S}s"
    return bed.grow(pods)


@pytest.mark.parametrize("sidecar", ["keeps running", "restarts"])
def test_a_frozen_etcd_is_killed_each_time(bed, sidecar):
    pod, = start_pods(bed, 1)
    for _ in range(2):
        wait_until(lambda: not (pod.plan / "etcd-starts").exists(), "the sidecar has seen etcd serve")
        pod.etcd.signal(signal.SIGSTOP)
        if sidecar == "restarts":
            pod.sidecar.kill()
            pod.start_sidecar()
        assert pod.etcd.wait(90) == -signal.SIGKILL
        wait_until(lambda: any("without responding" in line for line in said(pod, "etcd-hung")), "the warning")
        pod.start_etcd()
        pod.wait_serving()
        pod.wait_ready()
    bed.check([pod])


@pytest.mark.every_version
def test_no_etcd_is_killed_for_lack_of_a_quorum(bed):
    """One has lost the quorum while it ran. Its successor waits for one, and responds to nothing meanwhile."""
    pod, other = start_pods(bed, 2)
    bed.settle([pod, other])
    other.kill()
    time.sleep(2 * LIMIT_S)
    assert pod.etcd.is_running
    pod.etcd.kill()
    pod.start_etcd()
    time.sleep(2 * LIMIT_S)
    assert pod.etcd.is_running and not said(pod, "etcd-hung")
    other.start_and_wait()
    bed.check([pod, other])
