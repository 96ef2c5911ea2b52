"""etcd-usher is exchanged for an older one and back, pod after pod: programs of both stand beside each other in one set, and each opens what the other stored."""
import json
import subprocess

import pytest
from bed import Writer
from bed.bed import BUILD
from bed.process import wait_until
from bed.releases import programs_of

TODAY = BUILD
STORED = ["3783b3c", "9a1148b"]  # whose formats every later release opens (docs/design.md, Files)


def use(pod, programs):
    """For its next life; 3783b3c has no --etcd-version."""
    pod.programs, pod.tells_version = programs, programs == TODAY


def notes_of(pod):
    return json.loads((pod.data / "usher.json").read_text())


def assert_stored(bed, pods):
    """One cluster, by the record and by all volumes; each slot has its member."""
    record = bed.record()
    for pod in pods:
        wait_until(lambda pod=pod: int(bed.record()["slots"][pod.name], 16) == pod.member_id, lambda: (pod.name, bed.record()))
        notes = notes_of(pod)
        assert notes["version"] == 1 and notes["cluster-id"] == record["cluster-id"] and notes["slot"] == pod.name, notes


def roll(bed, pods, programs):
    """From the highest down. While both kinds are there a fourth pod comes and goes, and one loses its volume: each meets what the other has written."""
    for pod in reversed(pods):
        pod.stop(hook=False)
        use(pod, programs)
        pod.start_and_wait()
        if pod is pods[-1]:
            newcomer = bed.pod("etcd-3", leave="asked")
            use(newcomer, programs)
            newcomer.start_and_wait()
            pods[0].kill()
            pods[0].lose_volume()
            pods[0].start_and_wait()
            assert_stored(bed, [*pods, newcomer])
            left = subprocess.run([newcomer.usher, "leave", f"--plan-dir={newcomer.plan}"], capture_output=True, text=True, timeout=60)
            assert left.returncode == 0, left.stderr
            newcomer.kill()
    assert_stored(bed, pods)


@pytest.mark.slow
@pytest.mark.parametrize("commit", STORED)
def test_back_and_forth(bed, commit):
    old = programs_of(commit)
    pods = bed.set(3, leave="asked")
    for pod in pods:
        use(pod, old)
    bed.grow(pods)
    writer = Writer(lambda: [pod.client for pod in pods])
    writer.start()
    for programs in (TODAY, old, TODAY):
        roll(bed, pods, programs)
    bed.check(pods, writer)
