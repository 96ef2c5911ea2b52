"""(l) the program of the image, which has its libraries within, against the one that `make all` links with shared ones."""
import gzip
import subprocess
import tempfile
import time
from unittest import mock

from bed.bed import BUILD, ROOT
from measure import Run, middle
from probes import apart_from, cpu_percent, memory_mib

STATIC = ROOT / "build/static"


def compressed_mb(build):
    """Of the image's file system, as a registry keeps it."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([ROOT / "packaging/image-root", build, f"{folder}/root"], stdout=subprocess.DEVNULL, check=True)
        packed = subprocess.run(["tar", "-C", f"{folder}/root", "-c", "."], stdout=subprocess.PIPE, check=True).stdout
    return len(gzip.compress(packed)) / 1e6


def idle(pod, build, seconds):
    """PSS in MiB, and CPU in % of a core, of the one sidecar that runs: no other shares its pages."""
    with mock.patch("bed.bed.USHER", build / "etcd-usher"):
        pod.start_sidecar()
    pod.wait_ready()
    time.sleep(3)
    share = cpu_percent(pod.sidecar.popen.pid, seconds)
    pss, _, _ = memory_mib(pod.sidecar.popen.pid)
    pod.sidecar.stop()
    return pss, share


def init(pod, build):
    run = Run([build / "etcd-usher", "init", *pod.common()], pod.env())
    assert "start-listed" in run.output, run.output
    return run


def compare(table, pods, times, idle_s):
    subprocess.run(["make", "FLAVOUR=static", "all"], cwd=ROOT, check=True)
    for pod in pods:
        pod.sidecar.stop()
    pod = pods[2]  # no leader: the others go on without it
    idling = list(zip(*[(idle(pod, STATIC, idle_s), idle(pod, BUILD, idle_s)) for _ in range(3)]))
    memory, shares = [[pss for pss, _ in some] for some in idling], [[share for _, share in some] for some in idling]
    pod.etcd.kill()
    with apart_from(pods[:2]):
        runs = list(zip(*[(init(pod, STATIC), init(pod, BUILD)) for _ in range(times)]))
    starts, work = [[run.wall_ms for run in some] for some in runs], [[run.cpu_ms for run in some] for some in runs]
    sizes = [[compressed_mb(build)] for build in (STATIC, BUILD)]
    for what, (ours, shared), goal, unit in (("init where data exists", starts, 10, "ms"), ("init's CPU (the rest is etcd's answers)", work, None, "ms"),
                                             ("sidecar at idle, PSS", memory, 5.5, "MiB"), ("sidecar at idle, CPU of one core", shares, 0.05, "%"),
                                             ("compressed", sizes, 4, "MB")):
        ratio = middle(ours) / middle(shared)
        table.add("l", f"image, {what}: {ratio:.2f} of that with shared libraries", ours, shared, middle(ours), goal, unit=unit)
