"""What our own messages lead to, with real etcd: nothing is lost by a person who does at once whatever they print."""
import json
import re
import shutil
import signal
import subprocess

import pytest
from bed import Writer, call
from bed.bed import unless_refused
from bed.network import is_possible
from bed.process import wait_until

COMMAND = re.compile(r"To allow it once: (echo '[^']*' > '[^']*')")


def printed(result):
    found = COMMAND.findall(result.stderr)
    return found[-1] if found else None


def obey(command):
    subprocess.run(["sh", "-c", command], check=True)


def put(pod):
    call(pod.client, "/v3/kv/put", {"key": "YQ==", "value": "dGhlIGRhdGE="})


def has_data(pod):
    return bool(call(pod.client, "/v3/kv/range", {"key": "YQ=="}).get("kvs"))


def test_power_cut_and_a_lost_volume(bed):
    """Whose volume is lost comes up first: it names the others and prints no command; they come, and nothing is lost."""
    pods = bed.grow(bed.set(3, leave="asked"))
    put(pods[0])
    bed.settle(pods)
    for pod in pods:
        pod.kill()
    pods[0].lose_volume()
    pods[0].new_life()
    waited = pods[0].init("--timeout=4s")
    assert waited.returncode == 4 and printed(waited) is None
    assert "first: etcd-1, etcd-2" in waited.stderr, waited.stderr
    pods[0].permit(f"forget={bed.record()['cluster-id']}")  # in haste: it waits, as the pod does
    pods[0].new_life()
    assert "on the volumes of etcd-1 = " in pods[0].init("--timeout=4s").stderr
    for pod in pods[1:]:
        pod.start()
    pods[0].start_and_wait()
    bed.check(pods)
    assert has_data(pods[0]) and "forgotten" not in json.dumps(bed.record()).replace('"forgotten": []', "")


def test_all_volumes_are_lost(bed):
    """Each slot says that it came up empty; the last one prints the way on, and the set begins anew."""
    pods = bed.grow(bed.set(3, leave="asked"))
    first = bed.record()["cluster-id"]
    bed.settle(pods)
    for pod in pods:
        pod.kill()
        pod.lose_volume()
    commands = []
    for pod in pods:
        pod.new_life()
        commands.append(printed(pod.init("--timeout=4s")))
    assert commands[:2] == [None, None] and f"forget={first}" in commands[2]
    obey(commands[2])
    pods[2].begin()  # it forgets, and the first pod founds
    pods[0].start_and_wait()
    wait_until(pods[2].go_on, "the last one joins")
    pods[2].wait_ready()
    pods[1].start_and_wait()
    bed.check(pods)
    assert bed.record()["cluster-id"] != first


def test_a_copy_in_staging(bed):
    """A copy of a running member's volume, in another namespace: no permit lets it run, or touch the original's entry."""
    pods = bed.grow(bed.set(3, leave="asked"))
    writer = Writer(lambda: [pod.client for pod in pods])
    writer.start()
    before = [(member["ID"], member["peerURLs"]) for member in bed.members(pods[0])]
    copy = bed.pod("etcd-1", "staging", leave="asked")
    shutil.rmtree(copy.data)
    pods[1].etcd.signal(signal.SIGSTOP)  # a snapshot of the volume is of one moment
    pods[1].sidecar.signal(signal.SIGSTOP)
    shutil.copytree(pods[1].data, copy.data)
    pods[1].sidecar.signal(signal.SIGCONT)
    pods[1].etcd.signal(signal.SIGCONT)
    copy.new_life()
    refused = copy.init(limit=90)
    assert refused.returncode == 3 and "foreign-slot" in refused.stderr and printed(refused) is None
    copy.permit(f"start={pods[1].member_id:x}")
    copy.new_life()
    refused = copy.init(limit=90)
    assert refused.returncode == 3 and ("copy-lives" in refused.stderr or "entry-elsewhere" in refused.stderr), refused.stderr
    bed.pods.remove(copy)
    bed.check(pods, writer)
    assert [(member["ID"], member["peerURLs"]) for member in bed.members(pods[0])] == before


def test_a_record_that_names_another_cluster(bed):
    """Somebody wrote another cluster into the record: a member whose own quorum lists it starts all the same."""
    pods = bed.grow(bed.set(3, leave="asked"))
    put(pods[0])
    before = pods[2].member_id
    bed.settle(pods)
    bed.record_path("west").write_text(json.dumps({**bed.record(), "cluster-id": "abc123", "slots": {}}))
    pods[2].kill()
    pods[2].start_and_wait()
    assert pods[2].member_id == before and has_data(pods[2])


def test_a_fresh_set_where_one_moved_away(bed):
    """The record says that its cluster lives elsewhere now. An empty volume asks; the printed command founds a new cluster, and production stays alone."""
    east = bed.grow(bed.set(1, "east"))
    put(east[0])
    record = {**bed.record("east"), "moved-away": "true", "slots": {"etcd-0": "1"}, "left": ["etcd-0"]}
    bed.record_path("west").write_text(json.dumps(record))
    fresh, = bed.set(1)
    fresh.new_life()
    refused = fresh.init(limit=90)
    assert refused.returncode == 3 and "moved-away" in refused.stderr
    assert len(bed.members(east[0])) == 1
    obey(printed(refused))
    fresh.start_and_wait()
    assert not has_data(fresh) and len(bed.members(east[0])) == 1 and len(bed.members(fresh)) == 1


def test_a_permit_that_nothing_acts_on(bed):
    """archive= for a member that is listed and starts: it is told so."""
    pods = bed.grow(bed.set(1, leave="asked"))
    pods[0].permit(f"archive={pods[0].member_id:x}")
    pods[0].kill()
    pods[0].start_and_wait()
    assert "has no effect here" in (pods[0].folder / "init.log").read_text()


@pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
def test_a_founder_that_is_installed_anew_behind_a_cut_network(bed, network):
    """once:a is still set, a's volume is new, and packets to b vanish: a waits, and joins when the network is mended."""
    pods = network.connect(*bed.set(2, leave="asked", set_record=None, bootstrap="once:etcd-0"))
    for pod in pods:
        pod.start_and_wait()
    bed.settle(pods)
    third = network.connect(bed.pod("etcd-2", leave="asked", set_record=None, bootstrap="once:etcd-2"))[0]
    network.swallow(third, *pods)
    third.new_life()
    waited = third.init("--timeout=12s", limit=90)
    assert waited.returncode == 4 and "silent-endpoints" in waited.stderr, waited.stderr
    network.let_through(third, *pods)
    third.start_and_wait()
    wait_until(lambda: unless_refused(lambda: len(bed.members(pods[0])) == 3), "it joined", every=0.5)
