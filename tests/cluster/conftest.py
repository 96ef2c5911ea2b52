import collections
import os
import sys
import zlib
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parent))
from bed import VERSIONS, Bed  # noqa: E402
from bed.network import Network  # noqa: E402
from bed.process import IS_SAMPLE  # noqa: E402

PART, PARTS = map(int, os.environ.get("USHER_PART", "1/1").split("/"))  # "2/4": the second quarter of a run that is too long for one
LONG = ("test_kill_points", "test_import_v2", "test_plugin", "test_restore")  # files with scenarios of a minute and more


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: not in the sample")
    config.addinivalue_line("markers", "one_version: the scenario chooses its versions itself")


def place(item):
    """Mixed, and the long ones in the first half: none shall begin when all others are done."""
    is_long = item.get_closest_marker("slow") or item.path.stem in LONG
    return zlib.crc32(item.nodeid.encode()) % 1000 // (2 if is_long else 1)


def pytest_collection_modifyitems(items):
    items.sort(key=place)
    items[:] = [item for item in items if zlib.crc32(item.nodeid.encode()) // 1000 % PARTS == PART - 1]
    for item in items:
        if IS_SAMPLE and item.get_closest_marker("slow"):
            item.add_marker(pytest.mark.skip(reason="slow: left to the full run"))


def pytest_terminal_summary(terminalreporter):
    """What was not run, and why: nobody may take the sample for all."""
    reasons = collections.Counter(report.longrepr[2].removeprefix("Skipped: ") for report in terminalreporter.stats.get("skipped", []))
    for reason, count in sorted(reasons.items()):
        terminalreporter.write_line(f"not run: {count} ({reason})")


def pytest_generate_tests(metafunc):
    if "bed" in metafunc.fixturenames:
        versions = VERSIONS
        if metafunc.definition.get_closest_marker("one_version"):
            versions = VERSIONS[:1]
        elif IS_SAMPLE:  # a scenario always meets the same version: by its name, not by chance
            versions = [VERSIONS[sum(map(ord, metafunc.function.__name__)) % len(VERSIONS)]]
        metafunc.parametrize("bed", versions, indirect=True)


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    item.report = outcome.get_result() if call.when == "call" else getattr(item, "report", None)


@pytest.fixture
def bed(request):
    bed = Bed(request.param)
    yield bed
    report = getattr(request.node, "report", None)
    if report is not None and report.failed:
        print(bed.tails())
    bed.close()


@pytest.fixture
def network(bed):
    network = Network(bed)
    yield network
    for pod in bed.pods:
        pod.kill()
    network.close()
