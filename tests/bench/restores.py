"""(p) A running cluster of three members is restored from a snapshot while clients write: the longest interruption of
writes, with today's programs and with those of the first commit that had restore requests.

etcd is restarted as soon as it exits, as by systemd. Kubernetes adds the kubelet's delays to both sides."""
import os
import subprocess
import time

import pytest
from bed import call
from bed.bed import etcd_binary, unless_refused
from bed.client import Writer, encode
from bed.process import wait_until
from bed.restore import Cluster, assert_replaced, put
from bed.stateful_set import environment_of
from bed.releases import programs_of

BASELINE = "cf6b3d6"
VALUE_BYTES, KEYS_PER_TRANSACTION = 100_000, 10


def fill(pod, megabytes):
    value = encode("x" * VALUE_BYTES)
    for first in range(0, megabytes * 1_000_000 // VALUE_BYTES, KEYS_PER_TRANSACTION):
        keys = range(first, first + KEYS_PER_TRANSACTION)
        body = {"success": [{"request_put": {"key": encode(f"data-{key:08d}"), "value": value}} for key in keys]}
        wait_until(lambda: unless_refused(lambda: call(pod.client, "/v3/kv/txn", body, timeout=60)), "it is written")


def run_command(pods, *words):
    """Runs `etcd-usher WORDS` with the settings of the first member, and restarts each etcd that exits meanwhile."""
    def has_exited():
        for pod in pods:
            if not pod.etcd.is_running:
                pod.start_etcd()
        return command.poll() is not None
    log, env = pods[0].bed.folder / "command.log", {"PATH": os.environ["PATH"], **environment_of(pods[0])}
    with open(log, "wb") as output, subprocess.Popen([pods[0].usher, *words], env=env, stdin=subprocess.DEVNULL,
                                                     stdout=output, stderr=output) as command:
        try:
            wait_until(has_exited, log.read_text, 1800, every=0.05)
        finally:
            command.kill()
    assert command.returncode == 0, log.read_text()


def measure(bed, programs, megabytes):
    """Returns the longest time without an acknowledged write and the duration of the command, in seconds."""
    pods, snapshot = bed.set(3), bed.folder / "snapshot.db"
    for pod in pods:
        pod.programs = programs or pod.programs
    bed.grow(pods)
    fill(pods[0], megabytes)
    run_command(pods, "snapshot", snapshot)
    put(pods[0], "later")
    original, writer = Cluster.of(pods[0]), Writer(lambda: [pod.client for pod in pods], pause=0.02)
    os.sync()  # otherwise the restore competes with the writeback of the data above
    writer.start()
    try:
        wait_until(lambda: writer.acknowledged, "the first write")
        began = time.monotonic()
        run_command(pods, "restore", snapshot, "--yes", "--timeout=30m")
        ended = time.monotonic()
        wait_until(lambda: writer.last > ended, "a write after the restore")
    finally:
        writer.stop()
    assert_replaced(original, pods, has=["data-00000000"], lacks=["later"])
    return writer.longest_gap, ended - began


def interruption(table, fresh_bed, megabytes):
    what = f"restore of a running cluster with {megabytes} MB"
    try:
        etcd_binary("3.6", "etcdutl")
        baseline = programs_of(BASELINE)
    except pytest.skip.Exception as missing:
        table.not_run("p", what, str(missing))
        return
    results = []
    for programs in (None, baseline):
        with fresh_bed("3.6") as bed:
            results.append(measure(bed, programs, megabytes))
    (our_gap, our_total), (their_gap, their_total) = results
    table.ratio("p", f"{what}, longest interruption of writes: today / {BASELINE}", [our_gap], [their_gap], 0.5, "s")
    table.add("p", f"{what}, the whole command: today / {BASELINE}", [our_total], [their_total], unit="s")
