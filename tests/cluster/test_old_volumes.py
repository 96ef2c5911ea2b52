"""Volumes come back from a backup: one of the days when its member was alone, whose etcd would lead at once; or so many that they are a quorum again. What
others have since then must not go."""
import shutil
import signal

import pytest
from bed import call
from bed.bed import encode, unless_refused
from bed.process import wait_until


def put(pod, key):
    call(pod.client, "/v3/kv/put", {"key": encode(key), "value": "eA=="})


def has(pod, key):
    return bool(call(pod.client, "/v3/kv/range", {"key": encode(key)}).get("kvs"))


@pytest.fixture
def grown(bed):
    """A function: three pods with these settings, all down, and the first one's volume is of before the others joined."""
    def grow(**flags):
        pods = bed.set(3, leave="asked", **flags)
        pods[0].start_and_wait().stop(hook=False)
        shutil.copytree(pods[0].data, bed.folder / "backup")
        bed.grow(pods)
        for number in range(20):
            put(pods[1], f"new-{number}")
        bed.settle(pods)
        for pod in pods:
            pod.kill()
        shutil.rmtree(pods[0].data)
        shutil.copytree(bed.folder / "backup", pods[0].data)
        return pods
    return grow


def test_it_waits_for_those_whom_the_record_names(bed, grown):
    pods = grown()
    pods[0].begin()
    wait_until(lambda: "first: etcd-1, etcd-2" in (pods[0].folder / "init.log").read_text(), "it waits")
    for pod in pods[1:]:
        pod.start()
    wait_until(pods[0].go_on, "it joins anew", 60)
    bed.check(pods)
    assert has(pods[0], "new-1")


def test_without_a_record_newer_data_stays(bed, grown):
    """Nobody can hold it back. But it did not remove the others: neither the one that runs already, nor the one that starts now."""
    pods = grown(**{"set-record": None, "bootstrap": "once:etcd-0"})
    pods[1].start()
    pods[1].etcd.signal(signal.SIGSTOP)  # else it may take the first one under its lead in time
    pods[0].start().wait_serving()
    pods[1].etcd.signal(signal.SIGCONT)
    pods[2].begin()
    wait_until(lambda: '"reason":"cluster-is-older"' in (pods[2].folder / "init.log").read_text(), "it waits")
    wait_until(lambda: '"reason":"cluster-is-older"' in (pods[1].folder / "sidecar.log").read_text(), "it stays")
    pods[0].kill()
    wait_until(pods[2].go_on, "it starts")
    for pod in pods[1:]:
        pod.wait_ready()
    pods[0].start_and_wait()
    assert all(wait_until(lambda pod=pod: unless_refused(lambda: has(pod, "new-1")), "the data") for pod in pods)


def test_the_newest_volume_does_not_follow_older_ones(bed):
    """Two of three are of yesterday. The third one waits, and is told how to give up what it alone has."""
    pods = bed.grow(bed.set(3, leave="asked"))
    for pod in pods:
        pod.stop(hook=False)
    for pod in pods[:2]:
        shutil.copytree(pod.data, bed.folder / f"of-{pod.name}")
    for pod in pods:
        pod.start()
    pods[0].wait_ready()
    for number in range(100):
        put(pods[0], f"new-{number}")
    bed.settle(pods)
    newest = pods[2].member_id
    for pod in pods:
        pod.kill()
    for pod in pods[:2]:
        shutil.rmtree(pod.data)
        shutil.copytree(bed.folder / f"of-{pod.name}", pod.data)
        pod.start()
    pods[0].wait_ready()
    pods[2].begin()
    wait_until(lambda: '"reason":"cluster-is-older"' in (pods[2].folder / "init.log").read_text(), "it waits")
    pods[2].permit(f"archive={newest:x}")
    wait_until(pods[2].go_on, "it joins anew", 60)
    bed.check(pods)
    assert len(list(pods[2].data.glob("usher-archive-*"))) == 1
