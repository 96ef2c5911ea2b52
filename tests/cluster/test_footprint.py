"""What an idle sidecar costs. These are counts of pages and wake-ups, so the machine's load does not change them."""
import contextlib
import http.client
import platform
import re
import time
from pathlib import Path

import pytest

MAPPING = re.compile(r"^\w+-\w+ \S+ \w+ \S+ \d+ *(?P<name>.*)\n"
                     r"Size: +\d+ kB\n(?:.*\n)*?Rss: +(?P<resident>\d+) kB", re.M)
HEAP_KIB = 720


@pytest.mark.one_version
@pytest.mark.skipif(platform.machine() != "x86_64", reason="the limit depends on the page size")
def test_unused_pages_are_not_resident(bed):
    pod = bed.grow(bed.set(1))[0]
    mappings = list(MAPPING.finditer(Path(f"/proc/{pod.sidecar.popen.pid}/smaps").read_text()))

    assert sum(int(mapping["resident"]) for mapping in mappings if mapping["name"] == "[heap]") < HEAP_KIB


def wake_ups_of_other_threads(pid):
    threads = [task for task in Path(f"/proc/{pid}/task").iterdir() if task.name != str(pid)]
    return sum(int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)", (task / "status").read_text(), re.M)[1]) for task in threads)


@pytest.mark.one_version
def test_an_idle_connection_does_not_wake_the_server(bed):
    """Prometheus and the other agents keep their connections open. An earlier connection's limit may still pass meanwhile."""
    pod = bed.grow(bed.set(1))[0]
    with contextlib.closing(http.client.HTTPConnection(pod.ip, 2383, timeout=30)) as connection:
        connection.request("GET", "/livez")
        assert connection.getresponse().read() == b"ok\n"
        before = wake_ups_of_other_threads(pod.sidecar.popen.pid)
        time.sleep(6)
        assert wake_ups_of_other_threads(pod.sidecar.popen.pid) - before < 6
