"""What a sidecar keeps resident. These are counts of pages, so the machine's load does not change them."""
import platform
import re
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
