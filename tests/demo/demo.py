#!/usr/bin/env python3
"""make demo: scales a real etcd cluster, kills its leader, migrates it and undoes a delete, while a client writes.

usage: demo.py [BUILD_DIRECTORY]; VERSION=3.6 selects another etcd than the 3.4 on the PATH.
Exits with 1 if a promise is not kept. It leaves no process and no data behind."""
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/cluster"))
os.environ.setdefault("USHER_BUILD_DIR", str(Path(sys.argv[1] if len(sys.argv) > 1 else "build/release").resolve()))
import transcript  # noqa: E402
from bed import Bed, call  # noqa: E402
from bed.client import encode  # noqa: E402
from bed.process import WaitExpired  # noqa: E402
from bed.waits import assert_writes_continue, leader_of  # noqa: E402
from demo_cluster import WRITER_PREFIX, BrokenPromise, Cluster, read_values, require, require_values, run  # noqa: E402

APP_PREFIX = "/app/"
APP_KEYS = {f"{APP_PREFIX}setting-{number}": f"value-{number}" for number in range(100)}
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
FAILURES = (BrokenPromise, AssertionError, WaitExpired, subprocess.SubprocessError, OSError, RuntimeError)


def introduce(bed):
    transcript.paragraph(f"This demo runs etcd {bed.release_of(bed.version)} and its agents as processes on loopback addresses, "
                         f"with their data in {bed.folder}. "
                         "It uses no Kubernetes: to start a member, it runs `etcd-usher init`, then etcd and `etcd-usher sidecar`, as a pod does. "
                         "It takes about a minute. Ctrl-C stops it and cleans up.")


def bootstrap(cluster):
    for pod in cluster.machines("west", range(3)):
        cluster.start(pod)
    cluster.check()
    cluster.endpoints = list(cluster.members)
    cluster.writer.start()
    transcript.note("From now on, a client writes one new key after another, and records each write that etcd acknowledges. "
                    "If a request fails or takes 2 s, it tries the next member.")
    return "3 voters"


def scale_up(cluster):
    transcript.note("Starting west-3 and west-4 with empty volumes. Nobody runs `etcdctl member add`.")
    for pod in cluster.machines("west", (3, 4)):
        cluster.start(pod)
    cluster.check()
    cluster.show_status()
    return "5 voters"


def scale_down(cluster):
    transcript.note("On Kubernetes, the preStop hook of a scaled-down pod does this.")
    for pod in reversed(cluster.members[3:]):
        cluster.leave(pod)
    cluster.check()
    cluster.show_status(is_full=False)
    return "3 voters, and no dead member"


def kill_leader(cluster):
    victim = leader_of(cluster.members)
    old_id = victim.member_id
    transcript.note(f"Sending SIGKILL to the etcd and the agent of the leader, {victim.name}, and erasing its volume.")
    victim.kill()
    victim.lose_volume()
    successor = leader_of([pod for pod in cluster.members if pod is not victim])
    assert_writes_continue(cluster.writer, 2)
    transcript.note(f"etcd elected {successor.name}, and accepts writes again. Restarting {victim.name} with the same settings.")
    cluster.start(victim)
    cluster.check()
    require(victim.member_id != old_id, f"{victim.name} lost its data, but votes under its old member ID")
    cluster.show_status(is_full=False)
    return f"{victim.name} rejoined as a new member"


def migrate(cluster):
    west = list(cluster.members)
    east = cluster.machines("east", range(3), join=west, bootstrap="never")
    transcript.note("Starting east-0 to east-2, with the addresses of west as their endpoints.")
    for pod in east:
        cluster.start(pod)
    transcript.note("Switching the client to east.")
    cluster.endpoints = east
    run(east[0], "etcd-usher", "transfer-leader", east[0].name)
    for pod in reversed(west):
        cluster.leave(pod)
    cluster.check()
    cluster.show_status()
    return "the same cluster runs on east"


def undo_delete(cluster):
    pod = cluster.members[0]
    puts = [{"request_put": {"key": encode(key), "value": encode(value)}} for key, value in APP_KEYS.items()]
    call(pod.client, "/v3/kv/txn", {"success": puts}, timeout=60)
    transcript.note(f"An application has {len(APP_KEYS)} keys under {APP_PREFIX}. They are deleted by mistake.")
    run(pod, "etcdctl", "del", "--prefix", APP_PREFIX)
    require(not read_values(pod, APP_PREFIX), "the delete left keys behind")
    assert_writes_continue(cluster.writer, 2)  # writes that a rollback to the revision would lose
    advice = re.search(r"--to-revision=\d+", run(pod, "etcd-usher", "changes", f"--prefix={APP_PREFIX}", "--deletes"))
    require(advice, "`etcd-usher changes` did not find the delete")
    run(pod, "etcd-usher", "undelete", f"--prefix={APP_PREFIX}", advice.group(), "--yes")
    require_values(pod, APP_PREFIX, APP_KEYS)
    return f"all {len(APP_KEYS)} keys and values are back"


def verify(cluster):
    cluster.writer.stop()
    run(cluster.members[0], "etcd-usher", "verify")
    transcript.note(f"Comparing the client's record with `etcdctl get --prefix {WRITER_PREFIX}` on each member.")
    cluster.require_acknowledged_writes()
    transcript.result(f"all {len(cluster.writer.acknowledged)} acknowledged writes are present, 0 lost.")


STEPS = (
    ("Bootstrap a cluster of 3 members", bootstrap),
    ("Scale up from 3 to 5", scale_up),
    ("Scale down from 5 to 3", scale_down),
    ("Kill the leader, and erase its volume", kill_leader),
    ("Migrate to three other machines, from west to east", migrate),
    ("Undo a delete", undo_delete),
)


def perform(cluster):
    writer = cluster.writer
    for number, (title, step) in enumerate(STEPS, 1):
        transcript.heading(number, title)
        began, written, failed = time.monotonic(), len(writer.acknowledged), writer.failures
        outcome = f"{step(cluster)} ({time.monotonic() - began:.1f} s)."
        gap = cluster.take_longest_gap()
        if written:
            outcome += f" Writes: {len(writer.acknowledged) - written}, failed requests: {writer.failures - failed}, longest pause: {gap:.2f} s."
        transcript.result(outcome)
    transcript.heading(len(STEPS) + 1, "Verify every acknowledged write")
    verify(cluster)


def ignore_stop_signals():
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def stop(number, _frame):
    ignore_stop_signals()  # a second Ctrl-C must not interrupt the cleanup
    print("\nInterrupted. Stopping the members and deleting their data.", file=sys.stderr)
    sys.exit(128 + number)


def main():
    for number in STOP_SIGNALS:
        signal.signal(number, stop)
    began = time.monotonic()
    bed = Bed(os.environ.get("VERSION", "3.4"))
    try:
        introduce(bed)
        perform(Cluster(bed))
    except FAILURES as failure:
        print(f"\nThe last lines of each log:\n{bed.tails()}\n\nFAILED: {str(failure) or repr(failure)}", file=sys.stderr)
        return 1
    finally:
        ignore_stop_signals()
        bed.close()
    print(f"\nPASSED in {time.monotonic() - began:.0f} s. All processes are stopped, and their data is deleted.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
