"""The database reaches its quota, and etcd takes no writes: with --shrink-at that ends by itself where nothing has to be taken away for it."""
import json
import time

import pytest
from bed.bed import unless_refused
from bed.client import Writer, call, encode, read_keys
from bed.process import wait_until
from bed.waits import leader_of
from test_orders import order

MB = 1_000_000
QUOTA = 25 * MB


def overwrite(pod, round_):
    """A hundred of 300 keys, half a megabyte: what is live stays small, the rest is history."""
    puts = [{"request_put": {"key": encode(f"fill-{(round_ * 100 + i) % 300}"), "value": encode("x" * 5000)}} for i in range(100)]
    return call(pod.client, "/v3/kv/txn", {"success": puts}, timeout=20)


def has_alarm(pod):
    return "NOSPACE" in str(pod.status().get("errors"))


def fill(pods):
    for round_ in range(10_000):
        if has_alarm(pods[0]):
            return
        unless_refused(lambda: overwrite(pods[0], round_))
    raise AssertionError("the alarm did not come")


def set_of(bed, size, *flags):
    """The quiet hour is not now."""
    hour = time.gmtime().tm_hour
    pods = bed.set(size)
    for pod in pods:
        pod.env_extra |= {"USHER_SHRINK_AT": f"{(hour + 10) % 24:02}:00-{(hour + 11) % 24:02}:00"}
        pod.etcd_flags = [*pod.etcd_flags, f"--quota-backend-bytes={QUOTA}", *flags]
    return bed.grow(pods)


def warnings(pod):
    return " ".join(json.loads(pod.probe("/status")[1])["warnings"])


def size_of(pod):
    return int(pod.status()["dbSize"])


def test_a_person_drops_the_history(bed):
    """etcd keeps all history: nothing is touched, and it is said what to do. When that is done the alarm ends."""
    pods = set_of(bed, 3, "--auto-compaction-retention=0")
    fill(pods)
    leader = leader_of(pods)
    wait_until(lambda: "would free too little space" in warnings(leader), lambda: warnings(leader))
    said = warnings(leader)
    assert "defrag --keep=0" in said and "--auto-compaction-retention is off" in said, said
    follower = next(pod for pod in pods if pod is not leader)
    wait_until(lambda: "NOSPACE" in warnings(follower), lambda: warnings(follower))
    assert max(size_of(pod) for pod in pods) > QUOTA * 0.9 and has_alarm(pods[0])
    told = order(leader, "shrink", "--keep=0")
    assert told.returncode == 0, told
    wait_until(lambda: any('"room-made"' in pod.sidecar.tail() for pod in pods), "the alarm is taken off")
    overwrite(pods[0], 0)
    bed.check(pods)


@pytest.mark.slow
def test_cured(bed):
    """Auto-compaction drops the history, too late; a client waits. All files are made small, and it goes on. When they are full again at once, that is said."""
    pods = set_of(bed, 3, "--auto-compaction-mode=periodic", "--auto-compaction-retention=15s")

    def addresses():
        time.sleep(0.05)  # who is refused comes again at once
        return [pod.client for pod in pods]
    writer = Writer(addresses)
    writer.start()
    fill(pods)
    wait_until(lambda: not has_alarm(pods[0]), "the alarm is taken off", 200)
    assert max(size_of(pod) for pod in pods) < QUOTA / 2
    before = len(writer.acknowledged)
    wait_until(lambda: len(writer.acknowledged) > before + 100, "the client goes on")
    fill(pods)
    wait_until(lambda: "has not resolved" in " ".join(warnings(pod) for pod in pods), "it is not made small again and again", 60)
    assert has_alarm(pods[0])
    writer.stop()  # no hashes are compared: etcd has none of a revision that it has compacted
    assert set(writer.acknowledged) <= read_keys(pods[0].client)
