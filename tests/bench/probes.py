"""(d) probes against etcd's own and against `etcdctl endpoint health`, (e) what the sidecar costs while nothing happens."""
import collections
import contextlib
import os
import re
import subprocess
import threading
import time
import http.client
from pathlib import Path

import goals
from bed.process import wait_until
from measure import Run, percentile

PACED = Path(__file__).with_name("paced.lua")
SERVER_CPU, CLIENT_CPU = "0", str((os.cpu_count() or 1) - 1)
QUORUM_READ_S = 2.5  # HEALTH_QUORUM_READ_MS
SETTLE_S = 3
Cost = collections.namedtuple("Cost", "cpu_percent pss_mib private_mib rss_mib")


# -- (e) --
def memory_mib(pid):
    fields = dict(re.findall(r"^(\w+):\s+(\d+) kB", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.M))
    return int(fields["Pss"]) / 1024, int(fields["Private_Dirty"]) / 1024, int(fields["Rss"]) / 1024


def cpu_ns(pid):
    return sum(int((task / "schedstat").read_text().split()[0]) for task in Path(f"/proc/{pid}/task").iterdir())


def cpu_percent(pids, seconds):
    began, before = time.perf_counter(), [cpu_ns(pid) for pid in pids]
    time.sleep(seconds)
    return [(cpu_ns(pid) - used) / 1e9 / (time.perf_counter() - began) * 100 for pid, used in zip(pids, before)]


@contextlib.contextmanager
def bare_polling(bare, pod):
    """Yields the PID of the bare program, which sends the pod's etcd the requests of an idle sidecar, except its linearizable read."""
    with subprocess.Popen([bare, "poll", *(f"http://{pod.client}/v3/{path}" for path in ("maintenance/status", "cluster/member/list"))]) as process:
        try:
            time.sleep(SETTLE_S)
            yield process.pid
            assert process.poll() is None, "a request of the bare program failed"
        finally:
            process.kill()


def idle_costs(pod, seconds, bare):
    """Returns the Cost of the pod's sidecar and of the bare program, and stops the sidecar. No other sidecar may be running.

    CPU time is measured in the same seconds, so that other load affects both. Memory is read while each runs alone, because they would share pages."""
    sidecar = pod.sidecar.popen.pid
    with bare_polling(bare, pod) as pid:
        sidecar_cpu, bare_cpu = cpu_percent([sidecar, pid], seconds)
    ours = Cost(sidecar_cpu, *memory_mib(sidecar))
    pod.sidecar.stop()
    with bare_polling(bare, pod) as pid:
        return ours, Cost(bare_cpu, *memory_mib(pid))


def idle(table, pods, seconds, bare):
    for pod in pods[1:]:
        pod.sidecar.stop()
    ours, theirs = idle_costs(pods[0], seconds, bare)
    table.ratio("e", "sidecar at idle, PSS / the bare program", [ours.pss_mib], [theirs.pss_mib], goals.IDLE_PSS, "MiB")
    table.ratio("e", "sidecar at idle, RSS (PSS depends on who shares the libraries)", [ours.rss_mib], [theirs.rss_mib], None, "MiB")
    table.ratio("e", "sidecar at idle, Private_Dirty / the bare program", [ours.private_mib], [theirs.private_mib], goals.IDLE_PRIVATE, "MiB")
    table.ratio("e", "sidecar at idle, CPU of one core / the bare program", [ours.cpu_percent], [theirs.cpu_percent], goals.IDLE_CPU, "%")
    for pod in pods:
        pod.start_sidecar()
        pod.wait_ready()


# -- (d) --
def pin(pid, cpu):
    subprocess.run(["taskset", "-a", "-c", "-p", cpu, str(pid)], capture_output=True, check=True)


@contextlib.contextmanager
def apart_from(pods):
    """What is started meanwhile has one core, and the etcds of `pods` the other one: in life they are on other machines."""
    every = os.sched_getaffinity(0)
    for pod in pods:
        pin(pod.etcd.popen.pid, SERVER_CPU)
    os.sched_setaffinity(0, {int(CLIENT_CPU)})
    try:
        yield
    finally:
        os.sched_setaffinity(0, every)
        for pod in pods:
            pin(pod.etcd.popen.pid, ",".join(map(str, every)))


def wrk(url, seconds, connections, paced=False):
    args = ["taskset", "-c", CLIENT_CPU, "wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--latency", *(["-s", PACED] if paced else []), url]
    return Run(args).output


def per_second(url, seconds):
    return float(re.search(r"Requests/sec:\s+([\d.]+)", wrk(url, seconds, 16))[1])


def p99_ms(url, seconds):
    value, unit = re.search(r"99%\s+([\d.]+)(us|ms|s)", wrk(url, seconds, 10, paced=True)).groups()
    return float(value) * {"us": 0.001, "ms": 1, "s": 1000}[unit]


def answers(table, pods, seconds, times):
    """Each server on one core, the client on another; in turn, so that a slow minute hits all."""
    follower = next(pod for pod in pods if pod.status()["leader"] != str(pod.member_id))
    pin(follower.sidecar.popen.pid, SERVER_CPU)
    pin(follower.etcd.popen.pid, SERVER_CPU)
    ours, theirs = f"http://{follower.ip}:2383/readyz", f"http://{follower.client}"
    rates, tails = {}, {}
    for _ in range(times):
        for name, url in (("ours", ours), ("livez", f"{theirs}/livez"), ("readyz", f"{theirs}/readyz")):
            rates.setdefault(name, []).append(per_second(url, seconds))
            tails.setdefault(name, []).append(p99_ms(url, seconds))
    table.ratio("d", "/readyz per second on one core / etcd's /livez", rates["ours"], rates["livez"], 1.5, "1/s", at_least=True)
    table.add("d", "/readyz per second on one core / etcd's /readyz", rates["ours"], rates["readyz"], unit="1/s")
    table.ratio("d", "/readyz p99 at 1,000/s / etcd's /livez", tails["ours"], tails["livez"], 1.0, "ms")
    table.add("d", "/readyz p99 at 1,000/s / etcd's /readyz", tails["ours"], tails["readyz"], unit="ms")
    probe(table, follower)


def probe(table, pod):
    """What one probe costs: an exec of etcdctl, or our share of the CPU for one request."""
    health = [Run(["etcdctl", f"--endpoints={pod.client}", "endpoint", "health"]) for _ in range(10)]
    count, before = 2000, cpu_ns(pod.sidecar.popen.pid)
    connection = http.client.HTTPConnection(pod.ip, 2383, timeout=10)
    for _ in range(count):
        connection.request("GET", "/readyz")
        connection.getresponse().read()
    connection.close()
    ours = (cpu_ns(pod.sidecar.popen.pid) - before) / 1e6 / count
    table.add("d", "CPU for one probe / etcdctl endpoint health", [ours], [run.cpu_ms for run in health], unit="ms")


def ask(host, port, path):
    """(seconds, status); status 0 when there was no answer within 15 s."""
    began = time.perf_counter()
    connection = http.client.HTTPConnection(host, port, timeout=15)
    try:
        connection.request("GET", path)
        reply = connection.getresponse()
        reply.read()
        return time.perf_counter() - began, reply.status
    except OSError:
        return time.perf_counter() - began, 0
    finally:
        connection.close()


def lost_quorum(table, pods):
    """Two of three etcds die: how long probes take to answer, and after how long the answer is `not ready`. The slowest of some hundred shows the machine more than
    the server, so a timer runs beside them: how late it is, that late is anybody."""
    alive = pods[0]
    took, late, turned = {"ours": [], "theirs": [], "livez": []}, [], {}
    began = [0.0]

    def watch(*probes):
        while time.perf_counter() - began[0] < 12:
            for name, port, path in probes:
                seconds, status = ask(alive.ip, port, path)
                took[name].append(seconds * 1000)
                if status != 200 and name not in turned:
                    turned[name] = time.perf_counter() - began[0]
                slept = time.perf_counter()
                time.sleep(0.01)
                late.append((time.perf_counter() - slept - 0.01) * 1000)

    began[0] = time.perf_counter()
    # etcd's /livez needs no quorum, so it can alternate with ours. Its /readyz blocks, and needs a thread of its own.
    threads = [threading.Thread(target=watch, args=[("ours", 2383, "/readyz"), ("livez", 2379, "/livez")]),
               threading.Thread(target=watch, args=[("theirs", 2379, "/readyz")])]
    for thread in threads:
        thread.start()
    for pod in pods[1:]:
        pod.etcd.kill()
    for thread in threads:
        thread.join()
    tails = {name: percentile(samples, 0.99) for name, samples in took.items()}
    table.ratio("d", "quorum lost: p99 of /readyz / etcd's /livez", [tails["ours"]], [tails["livez"]], goals.PROBE_WITHOUT_QUORUM, "ms")
    table.add("d", "quorum lost: p99 of /readyz / etcd's /readyz", [tails["ours"]], [tails["theirs"]], unit="ms")
    table.add("d", "quorum lost: slowest answer of /readyz / how late a timer was meanwhile", [max(took["ours"])], [max(late)], unit="ms")
    ours_s, theirs_s = (turned.get(name, float("inf")) for name in ("ours", "theirs"))
    table.ratio("d", "quorum lost: until /readyz says so / the maximum age of its linearizable read", [ours_s], [QUORUM_READ_S], 1.2, "s")
    table.add("d", "quorum lost: until /readyz says so / etcd's /readyz", [ours_s], [theirs_s], unit="s")
    for pod in pods[1:]:
        pod.start_etcd()
    wait_until(lambda: all(pod.probe()[0] == 200 for pod in pods), "ready again")
