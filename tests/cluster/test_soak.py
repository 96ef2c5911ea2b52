"""A long life: members join and leave, the Kubernetes API fails, certificates change. What an agent holds after many such rounds is what it held after the
first ones. USHER_SOAK_S says how long; `make check` takes 55 minutes."""
import os
import statistics
import threading
import time
from pathlib import Path

import pytest
from bed import Writer
from bed.kube_api import KubeApi
from bed.process import wait_until
from test_tls_and_auth import Authority, tls_set

pytestmark = [pytest.mark.slow, pytest.mark.one_version]
SOAK_S = int(os.environ.get("USHER_SOAK_S", "240"))
FIRST_ROUNDS = 4  # libraries fill their caches
ROOM_KIB = 64  # what malloc keeps comes and goes by some pages; a leak passes it within the hour
# glibc keeps up to seven freed blocks of each of 64 sizes for each thread. That cache fills slowly, and would look like a leak.
NO_THREAD_CACHE = "glibc.malloc.tcache_count=0"


def held(pod):
    """Open files, and its own memory in KiB."""
    proc = Path("/proc", str(pod.sidecar.popen.pid))
    lines = dict(line.split(":", 1) for line in (proc / "smaps_rollup").read_text().splitlines()[1:])
    return len(list((proc / "fd").iterdir())), int(lines["Private_Dirty"].split()[0])


def least(samples):
    """The fewest open files and the least memory of each pod."""
    return [tuple(map(min, zip(*of_one))) for of_one in zip(*samples)]


def sample(pods, samples, is_over):
    """Free heap pages stay resident until the agent trims its heap, once a minute. Only the moment after that shows the memory in use."""
    while not is_over.wait(0.1):
        samples.append([held(pod) for pod in pods])


def new_certificates(authority, addresses):
    """Signed anew under the same names, as whoever looks after them does."""
    authority.server(addresses)
    authority.client("/O=usher/CN=usher")


def test_an_agent_holds_no_more_than_at_first(bed, request):
    authority = Authority(bed.folder, "ours")
    addresses = [bed.address(number) for number in range(1, 7)]
    with KubeApi(bed, replicas=3) as api:
        pods = tls_set(bed, authority, 4, authority.client("/O=usher/CN=usher"), leave="proven")
        for pod in pods[:3]:
            api.start_pod(pod, GLIBC_TUNABLES=NO_THREAD_CACHE).wait_ready()
        writer = Writer(lambda: [pod.client for pod in pods[:3]], pause=0.1)
        writer.start()
        seen, samples, is_over, began = [], [], threading.Event(), time.monotonic()
        request.addfinalizer(is_over.set)
        threading.Thread(target=sample, args=(pods[:3], samples, is_over), daemon=True).start()
        while time.monotonic() - began < SOAK_S or len(seen) < FIRST_ROUNDS + 6:
            api.replicas = 4
            api.start_pod(pods[3]).wait_ready()
            api.mood = lambda path: (500, {})
            time.sleep(1)
            api.mood = lambda path: None
            new_certificates(authority, addresses)
            api.replicas = 3
            api.end(pods[3])
            wait_until(lambda: len(bed.members(pods[0])) == 3, "it left")
            pods[3].lose_volume()
            time.sleep(1)  # what the round began has ended
            seen.append(least(samples))
            samples.clear()
        is_over.set()
        third = (len(seen) - FIRST_ROUNDS) // 3
        at_first, at_last = least(seen[FIRST_ROUNDS:FIRST_ROUNDS + third]), least(seen[-third:])
        print(f"{len(seen)} rounds: (open files, KiB) of each were {at_first}, and are {at_last}")
        step = max(1, len(seen) // 30)
        course = "\n".join(str(least(seen[first:first + step])) for first in range(0, len(seen), step))
        assert len(at_first) == len(at_last) == 3, "the sampling has failed"
        usual_files = [statistics.median(files for files, _ in of_one) for of_one in zip(*seen[FIRST_ROUNDS:FIRST_ROUNDS + third])]
        # The first minimum of open files is no measure: a sample may fall between the end of a connection and the start of the next.
        for files, (_, memory), (files_now, memory_now) in zip(usual_files, at_first, at_last):
            assert files_now <= files and memory_now <= memory * 1.01 + ROOM_KIB, f"in the course of time:\n{course}"
        bed.check(pods[:3], writer)
