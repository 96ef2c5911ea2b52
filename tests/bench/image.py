"""(l) the program of the image, which has its libraries within, against the one that `make all` links with shared ones."""
import gzip
import subprocess
import tempfile
from unittest import mock

import goals
from bed.bed import BUILD, ROOT
from measure import Run, member_list, middle
from probes import apart_from, idle_costs

STATIC = ROOT / "build/static"


def compressed_mb(build):
    """Of the image's file system, as a registry keeps it."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run([ROOT / "packaging/image-root", build, f"{folder}/root"], stdout=subprocess.DEVNULL, check=True)
        packed = subprocess.run(["tar", "-C", f"{folder}/root", "-c", "."], stdout=subprocess.PIPE, check=True).stdout
    return len(gzip.compress(packed)) / 1e6


def idle(pod, build, seconds, bare):
    """The Cost of the one sidecar that runs, and of the bare program."""
    with mock.patch("bed.bed.USHER", build / "etcd-usher"):
        pod.start_sidecar()
    pod.wait_ready()
    return idle_costs(pod, seconds, bare)


def init(pod, build):
    run = Run([build / "etcd-usher", "init", *pod.common()], pod.env())
    assert "start-listed" in run.output, run.output
    return run


def compare(table, pods, times, idle_s, bare):
    subprocess.run(["make", "FLAVOUR=static", "all"], cwd=ROOT, check=True)
    for pod in pods:
        pod.sidecar.stop()
    pod = pods[2]  # no leader: the others go on without it
    static, shared = zip(*[(idle(pod, STATIC, idle_s, bare), idle(pod, BUILD, idle_s, bare)) for _ in range(3)])
    pod.etcd.kill()
    with apart_from(pods[:2]):
        starts = list(zip(*[(init(pod, STATIC), member_list(pods[:2]), init(pod, BUILD)) for _ in range(times)]))
    idling = [*zip(*static), [sidecar for sidecar, _ in shared]]
    for what, reference, samples, field, goal, unit in (
            ("init where data exists, wall", "etcdctl member list", starts, "wall_ms", goals.IMAGE_INIT, "ms"),
            ("init where data exists, CPU", "etcdctl member list", starts, "cpu_ms", None, "ms"),
            ("sidecar at idle, PSS", "the bare program", idling, "pss_mib", goals.IMAGE_IDLE_PSS, "MiB"),
            ("sidecar at idle, CPU of one core", "the bare program", idling, "cpu_percent", goals.IDLE_CPU, "%")):
        ours, theirs, with_shared = ([getattr(sample, field) for sample in some] for some in samples)
        table.ratio("l", f"image, {what} / {reference} ({middle(ours) / middle(with_shared):.2f} of that with shared libraries)", ours, theirs, goal, unit)
    ours_mb, shared_mb = compressed_mb(STATIC), compressed_mb(BUILD)
    table.add("l", f"image, compressed: {ours_mb / shared_mb:.2f} of that with shared libraries", [ours_mb], [shared_mb], ours_mb, 4, unit="MB")
