"""Continuous backup at 1,000 writes a second: what the clients notice, and what the loss of all volumes costs.
As a program, `shipping.py ADDRESS SECONDS NAME` is the load. It prints (time, milliseconds, key) for each acknowledged write."""
import base64
import contextlib
import json
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

CONNECTIONS, WRITES_A_SECOND, VALUE_BYTES, INTERVAL_S = 20, 1000, 256, 10
HEARTBEAT_MS = 100  # a shorter delay is no stall


def write(address, until, name, number, acknowledged):
    host, port = address.split(":")
    pause, count = CONNECTIONS / WRITES_A_SECOND, 0
    due = time.time() + number / WRITES_A_SECOND
    with contextlib.suppress(OSError), socket.create_connection((host, int(port)), timeout=30) as connection:
        while due < until:
            time.sleep(max(0, due - time.time()))
            key, count = f"{name}/{number}/{count}", count + 1
            body = b'{"key":"%s","value":"%s"}' % (base64.b64encode(key.encode()), base64.b64encode(os.urandom(VALUE_BYTES)))
            began = time.time()
            connection.sendall(b"POST /v3/kv/put HTTP/1.1\r\nHost: etcd\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
            reply = b""
            while not re.search(rb"\r\n\r\n.*}", reply, re.S):
                piece = connection.recv(4096)
                if not piece:
                    return
                reply += piece
            if reply.startswith(b"HTTP/1.1 200"):
                acknowledged.append((time.time(), (time.time() - began) * 1000, key))
            due = max(due + pause, time.time())


def load(address, seconds, name):
    acknowledged = []
    threads = [threading.Thread(target=write, args=(address, time.time() + seconds, name, number, acknowledged)) for number in range(CONNECTIONS)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    print(json.dumps(acknowledged))


if __name__ == "__main__":
    load(sys.argv[1], float(sys.argv[2]), sys.argv[3])
    sys.exit()

from bed.bed import USHER  # noqa: E402
from bed.process import wait_until  # noqa: E402
from history_workload import restored, state_at  # noqa: E402
from measure import Run, percentile  # noqa: E402
from s3_server import KEY, Refusal, S3Server  # noqa: E402

LOCATION = "s3://backups/etcd"


@contextlib.contextmanager
def loading(pods, seconds):
    """Writes to the leader. The list is filled at the end."""
    leader = next(pod for pod in pods if pod.member_id == int(pod.status()["leader"]))
    writes = []
    with subprocess.Popen([sys.executable, __file__, leader.client, str(seconds), str(time.time_ns())], stdout=subprocess.PIPE) as process:
        yield writes
        writes += json.load(process.stdout)


def changes(pod):
    text = pod.probe("/status?own")[1]
    return (json.loads(text)["snapshots"] or {}).get("changes", {}) if text else {}


def await_shipper(pods):
    def shipper():
        active = [pod for pod in pods if changes(pod).get("is_uploading")]
        return len(active) == 1 and all(changes(pod).get("lag_seconds") == 0 for pod in pods) and active[0]
    return wait_until(shipper, lambda: [changes(pod) for pod in pods], limit=300, every=0.5)


def switch(pods, is_on):
    for pod in pods:
        pod.sidecar.stop()
        pod.env_extra["USHER_SNAPSHOT_CHANGES"] = f"{INTERVAL_S}s" if is_on else "off"
    for pod in pods:
        pod.start_sidecar()
    for pod in pods:
        pod.wait_ready()
    return is_on and await_shipper(pods)


def latencies(pods, seconds):
    with loading(pods, seconds) as writes:
        pass
    return [took_ms for _, took_ms, _ in writes]


def kill_agent(pod):
    """The children go first: when only the sidecar dies, the shipper still uploads what it has."""
    pid = pod.sidecar.popen.pid
    pod.sidecar.signal(signal.SIGSTOP)
    for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
        os.kill(int(child), signal.SIGKILL)
    pod.sidecar.signal(signal.SIGKILL)
    pod.sidecar.wait(10)


def kill_the_shipper(pods):
    """Returns the writes' latencies, and the number of gaps."""
    victim = await_shipper(pods)
    others = [pod for pod in pods if pod is not victim]
    before = sum(changes(pod)["gaps"] for pod in others)
    with loading(pods, 2 * INTERVAL_S) as writes:
        time.sleep(INTERVAL_S)
        kill_agent(victim)
    await_shipper(others)
    victim.start_sidecar()
    return [took_ms for _, took_ms, _ in writes], sum(changes(pod)["gaps"] for pod in others) - before


def lost_writes(bed, s3, writes):
    """The acknowledged writes that a restore of the newest change lacks."""
    file = bed.folder / "restored.db"
    file.unlink(missing_ok=True)
    Run([USHER, "snapshot", LOCATION, f"--write={file}"], s3.env(KEY))
    with restored(bed, file) as address:
        keys = state_at(address).keys
    return [write for write in writes if write[2].encode() not in keys]


def lose_all_volumes(bed, pods, s3):
    """Returns the age in seconds of the oldest acknowledged write that is not restored."""
    await_shipper(pods)
    with loading(pods, 10 * INTERVAL_S) as writes:
        time.sleep(2.9 * INTERVAL_S)
        lost_at = time.time()
        for pod in pods:
            kill_agent(pod)
        for pod in pods:
            pod.kill()
    for pod in pods:
        pod.lose_volume()
    assert min(at for at, _, _ in writes) < lost_at - 2 * INTERVAL_S
    return max((lost_at - at for at, _, _ in lost_writes(bed, s3, writes)), default=0)


def backed_up_pods(bed, s3):
    pods = bed.set(3, leave="asked")
    for pod in pods:
        pod.env_extra |= {"USHER_SNAPSHOT_EVERY": "6h", "USHER_SNAPSHOT_TO": LOCATION, **s3.env()}
    return bed.grow(pods)


def store_outage(table, figure, pods, s3, seconds):
    s3.refuse = Refusal(503, "ServiceUnavailable", "the store is switched off")
    with loading(pods, seconds) as writes:
        pass
    s3.refuse, returned_at = None, time.monotonic()
    await_shipper(pods)
    table.add(figure, f"store down for {seconds} s: writes a second", [len(writes) / seconds])
    table.add(figure, "seconds until the backup has caught up", [time.monotonic() - returned_at])
    listed = subprocess.run([USHER, "snapshot", LOCATION, "--list", "--output=json"], env=s3.env(KEY), capture_output=True, check=True)
    gaps = len(json.loads(listed.stdout)["changes"]["gaps"])
    table.add(figure, "gaps after that outage", [gaps], value=gaps, goal=0)
    return writes


def orderly_stop(table, figure, pods):
    """Stops all members under load, in the kubelet's order."""
    with loading(pods, 10 * INTERVAL_S) as writes:
        time.sleep(1.9 * INTERVAL_S)
        for pod in pods:
            pod.etcd.signal(signal.SIGTERM)
        for pod in pods:
            pod.etcd.wait(60)
        stopped_at = time.monotonic()
        for pod in pods:
            pod.sidecar.signal(signal.SIGTERM)
        for pod in pods:
            pod.sidecar.wait(60)
        table.add(figure, "orderly stop: seconds from etcd's exit to the last agent's", [time.monotonic() - stopped_at])
    return writes


def interruptions(table, fresh_bed, figure, outage_s):
    with fresh_bed("3.6") as bed, contextlib.closing(S3Server(bed.address(200))) as s3:
        pods = backed_up_pods(bed, s3)
        switch(pods, True)
        writes = store_outage(table, figure, pods, s3, outage_s) + orderly_stop(table, figure, pods)
        lost = len(lost_writes(bed, s3, writes))
        table.add(figure, f"writes lost in the outage and the stop, of {len(writes):,}", [lost], value=lost, goal=0)


def shipping(table, fresh_bed, figure, times):
    seconds, ours, theirs = 2 * INTERVAL_S, [], []
    with fresh_bed("3.6") as bed, contextlib.closing(S3Server(bed.address(200))) as s3:
        pods = backed_up_pods(bed, s3)
        latencies(pods, INTERVAL_S / 2)  # the first writes also grow the database file
        for number in range(times):
            for is_on in (False, True) if number % 2 == 0 else (True, False):
                switch(pods, is_on)
                (ours if is_on else theirs).append(latencies(pods, seconds))
        table.add(figure, "writes a second: with continuous backup / without", *([len(run) / seconds for run in runs] for runs in (ours, theirs)))
        table.ratio(figure, "clients' p99: with continuous backup / without", *([percentile(run, 0.99) for run in runs] for runs in (ours, theirs)), 1.1, "ms")
        switch(pods, True)
        handover, gaps = kill_the_shipper(pods)
        slowest = [max(run) for run in theirs]
        table.add(figure, f"slowest write: when the shipper is killed / without continuous backup (at least {HEARTBEAT_MS} ms)", [max(handover)], slowest,
                  max(handover) / max(*slowest, HEARTBEAT_MS), 2, unit="ms")
        table.add(figure, "gaps when the shipper is killed", [gaps], value=gaps, goal=0)
        age = lose_all_volumes(bed, pods, s3)
        table.ratio(figure, "all volumes lost: age of the oldest lost write / the upload interval", [age], [INTERVAL_S], 2, "s")
