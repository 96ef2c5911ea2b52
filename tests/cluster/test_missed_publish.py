"""A learner that receives its own publish entry inside the leader's snapshot is restarted, instead of waiting for etcd's timeout."""
import os

import pytest
from bed.client import Writer
from bed.process import wait_until

JOINS = int(os.environ.get("USHER_JOINS", "0"))  # if set, so many joins run whatever happens


@pytest.mark.every_version
def test_a_learner_that_missed_its_publish_entry_is_restarted(bed):
    """etcd decides the race, about evenly, so the pod joins again until it is lost."""
    pods = bed.set(2)
    for pod in pods:
        pod.etcd_flags = ["--snapshot-count=50"]
    voter, joiner = pods
    voter.start_and_wait()
    writer = Writer(lambda: [voter.client])
    writer.start()
    wait_until(lambda: len(writer.acknowledged) > 120, "the leader has compacted its log")
    restarts = timeouts = 0
    for number in range(JOINS or 8):
        if number > 0:
            joiner.stop()
            joiner.lose_volume()
        joiner.start(leave_first=True).wait_ready()  # --leave-first keeps the launcher as etcd's parent, as PID 1 does
        assert joiner.etcd.is_running
        log = (joiner.folder / "etcd.log").read_text()
        restarts, timeouts = log.count("restarting etcd at the request of the sidecar"), log.count("failed to publish")
        if restarts and not JOINS:
            break
    bed.check(pods, writer)
    print(f"{number + 1} joins, {restarts} restarts, {timeouts} publish timeouts")
    if not restarts and not timeouts:
        pytest.skip("etcd never missed its publish entry")
    assert restarts
