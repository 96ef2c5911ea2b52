"""init is killed at each of its system calls, from the first look at the cluster to its end, on real etcd. What it leaves behind must let the
next init finish: one cluster, one entry of ours, a whole plan, and never a second founding."""
import os
import shutil
import zlib

import pytest
from bed import call
from bed.bed import USHER, unless_refused
from bed.process import wait_until
from kill_points import chosen, kill_at, trace, window

PLAN_KEYS = {"state", "reason", "initial-cluster", "initial-cluster-state", "initial-cluster-token", "name", "data-dir"}
JOIN_SHARES = 4  # a join mostly waits, and all its kill points would take one worker half an hour


def command(pod, *extra):
    return [str(USHER), "init", *pod.common(), *extra]


def environment(pod):
    return {"PATH": os.environ["PATH"], **pod.env()}


def begins_to_look(line):
    """The first connection to another member's client port, or the first look at the set record."""
    return ("connect(" in line and "htons(2379)" in line) or ("openat(" in line and "/shared/" in line)


def assert_plan_is_whole(pod, state):
    """What the launcher finds is all there or not there at all."""
    plan = pod.launch()
    assert PLAN_KEYS <= plan.keys(), f"the plan is torn: {plan}"
    assert plan["state"] == "start" and plan["initial-cluster-state"] == state, plan
    assert (pod.plan / "plan.json").exists() and (pod.plan / "etcd.env").exists()
    return plan


def starts(pod):
    """A plan that tells the launcher to start etcd, whole."""
    if not (pod.plan / "launch").exists() or pod.launch()["state"] != "start":
        return False
    assert PLAN_KEYS <= pod.launch().keys(), f"the plan is torn: {pod.launch()}"
    return True


def run_to_end(pod, *extra, codes=(0,)):
    result = pod.init(*extra)
    assert result.returncode in codes, f"{pod.name}: init ended with {result.returncode}: {result.stderr}"
    return result.returncode


def empty(pod):
    pod.kill()
    pod.lose_volume()
    pod.new_life()


def sweep(points, survive, record_property, what):
    """survive(point, number) is True when init was killed there and all was well after it; it asserts whatever must hold."""
    killed = sum(survive(point, number) for number, point in enumerate(points))
    record_property("summary", f"{what}: killed at {killed} of {len(points)} points, and recovered from each; the other runs made fewer calls")
    # Each run makes a different number of calls. The ten points allow for that chance in a small share.
    assert killed >= max(1, len(points) * 3 // 4 - 10), "too few runs came to the call that they were to die at"


def share_of(points, share):
    """By the call's name and count, because each share has a trace of its own. The shares of a sample add up to its size."""
    own = [point for point in points if zlib.crc32(str(point).encode()) % JOIN_SHARES == share]
    sample = chosen(own)
    return own if sample == own else sample[::JOIN_SHARES]


def entries_of(bed, founder, pod):
    return [member for member in bed.members(founder) if pod.peer in member["peerURLs"]]


@pytest.mark.parametrize("share", range(JOIN_SHARES))
def test_join(bed, record_property, share):
    """A joiner of a one-member cluster."""
    founder, joiner = bed.set(2, leave="asked")
    founder.start_and_wait()
    record = bed.record_path("west")
    before = record.read_text()

    def begin():
        empty(joiner)
        for member in entries_of(bed, founder, joiner):
            call(founder.client, "/v3/cluster/member/remove", {"ID": member["ID"]})
        record.write_text(before)

    def survive(point, number):
        begin()
        was_killed = kill_at(point, command(joiner), environment(joiner))
        assert len(entries_of(bed, founder, joiner)) <= 1, point
        if starts(joiner):
            assert_plan_is_whole(joiner, "existing")
        run_to_end(joiner)
        plan = assert_plan_is_whole(joiner, "existing")
        ours = entries_of(bed, founder, joiner)
        assert len(ours) == 1 and len(bed.members(founder)) == 2, point
        assert founder.peer in plan["initial-cluster"] and f"{joiner.name}={joiner.peer}" in plan["initial-cluster"], plan
        joiner.start_etcd()
        joiner.wait_serving()
        assert joiner.member_id == int(ours[0]["ID"]), point
        assert joiner.status()["header"]["cluster_id"] == founder.status()["header"]["cluster_id"], point
        assert int(bed.record()["cluster-id"], 16) == int(founder.status()["header"]["cluster_id"]), point
        return was_killed

    begin()
    calls = trace(command(joiner), environment(joiner), bed.folder / "trace")
    sweep(share_of(window(calls, begins_to_look), share), survive, record_property, f"join, share {share + 1} of {JOIN_SHARES}")


def claimed_by(bed):
    """The slot whose claim stands in the set record; None while there is no record or no claim."""
    path = bed.record_path("west")
    return bed.record().get("claim", {}).get("slot") if path.exists() else None


def found_after(bed, point, number, founder, other):
    """After the kill; at every second point the other slot comes first, and waits until its time is up: one founds, with its claim or before it. Returns
    (who founded, who waited)."""
    order = (other, founder) if number % 2 else (founder, other)
    founds = founder
    assert claimed_by(bed) in (None, founder.name)
    for pod in order:
        if pod is founds:
            run_to_end(pod)
        else:
            run_to_end(pod, "--timeout=300ms", codes=(4,))
        assert starts(pod) == (pod is founds), f"{point}: {pod.name} has a plan to start beside {founds.name}'s claim"
    return founds, order[1] if founds is order[0] else order[0]


def test_founding(bed, record_property):
    """A founder that is killed, and another slot that comes before it or after it."""
    founder, other = bed.set(2, leave="asked")
    record = bed.record_path("west")

    def begin():
        empty(founder)
        empty(other)
        shutil.rmtree(record.parent)
        record.parent.mkdir()

    def survive(point, number):
        begin()
        was_killed = kill_at(point, command(founder), environment(founder))
        if starts(founder):
            assert_plan_is_whole(founder, "new")
        founds, waits = found_after(bed, point, number, founder, other)
        plan = assert_plan_is_whole(founds, "new")
        claim = bed.record()["claim"]
        assert claim["slot"] == founds.name and plan["initial-cluster-token"].endswith(claim["nonce"]), (point, claim, plan)
        founds.start_etcd()
        founds.wait_serving()
        run_to_end(waits)  # it joins what was founded
        assert_plan_is_whole(waits, "existing")
        assert len(bed.members(founds)) == 2, point
        return was_killed

    begin()
    calls = trace(command(founder), environment(founder), bed.folder / "trace")
    sweep(chosen(window(calls, begins_to_look)), survive, record_property, "founding")


def test_the_power_fails_in_an_archive(bed):
    """A removed member's data is moved aside, and its WAL directory is a separate one: between the two renames nothing is whole. The next start goes on."""
    pods = bed.set(2, leave="asked")
    pod = pods[1]
    wal = pod.folder / "wal-volume/wal"
    wal.parent.mkdir()
    pod.flags["wal-dir"] = wal
    bed.grow(pods)
    remove = {"ID": str(pod.member_id)}
    wait_until(lambda: unless_refused(lambda: call(pods[0].client, "/v3/cluster/member/remove", remove)), "removed", every=0.5)
    pod.kill()
    pod.new_life()
    kept, record = bed.folder / "kept", bed.record_path("west").read_text()
    shutil.copytree(pod.folder, kept)
    renames = [point for point, line in trace(command(pod), environment(pod), bed.folder / "trace")
               if point.name.startswith("rename") and ("/member\"" in line or f'"{wal}"' in line)]
    assert len(renames) == 2, renames
    for point in renames:
        for member in bed.members(pods[0]):
            if pod.peer in member["peerURLs"]:
                call(pods[0].client, "/v3/cluster/member/remove", {"ID": member["ID"]})
        shutil.rmtree(pod.folder)
        shutil.copytree(kept, pod.folder)
        bed.record_path("west").write_text(record)
        pod.new_life()
        assert kill_at(point, command(pod), environment(pod))
        pod.new_life()
        run_to_end(pod, "--timeout=20s")
        archive, = pod.data.glob("usher-archive-*")
        assert (archive / "member/snap/db").exists() and list((wal.parent / archive.name / "wal").glob("*.wal"))
