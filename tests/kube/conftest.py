import contextlib
import os
import sys
import time
from pathlib import Path

import pytest

pytest.register_assert_rewrite("agent_containers", "guide_cluster", "manifest_installation", "member_lists", "migration_steps")
sys.path.insert(0, str(Path(__file__).parent))
import guides  # noqa: E402
from guide_cluster import Cluster  # noqa: E402
from lab import Lab  # noqa: E402
from lab.machine import IS_SAMPLE  # noqa: E402
from parts import is_in_part  # noqa: E402
from release import ROOT, Release, Writer  # noqa: E402
from bed.plugin import PLUGIN  # noqa: E402 (release.py completes the path)
from production import reset_client  # noqa: E402 (release.py completes the path)
from shared_release import SharedRelease  # noqa: E402

# USHER_HALF=1 or 2, as in CI, leaves the files of the other half out. The two take equally long, and each has a move. A file in neither always runs.
HALVES = {"1": ("test_guide_three_lines", "test_restart", "test_ghost", "test_lab", "test_restore"),
          "2": ("test_guide_bitnami", "test_guides", "test_bad_moments", "test_away", "test_guide_undo")}
HALF = os.environ.get("USHER_HALF", "")
LEFT_OUT = [name for half, names in HALVES.items() if HALF and half != HALF for name in names]
# USHER_KUBE_PART=2/8, as in `make check`, runs the files of the second row of parts.py.
PART, PARTS = map(int, os.environ.get("USHER_KUBE_PART", "1/1").split("/"))
FILES = sorted(path.stem for path in Path(__file__).parent.glob("test_*.py"))
collect_ignore = [f"{name}.py" for name in FILES if name in LEFT_OUT or not is_in_part(name, PART, PARTS)]
# USHER_SLOW_SCENARIO=N, as in CI, adds one slow scenario to a sample. N is any number.
SLOW_SCENARIO = os.environ.get("USHER_SLOW_SCENARIO")
S3_PORT = 9000


def pytest_configure(config):
    if HALF and HALF not in HALVES:
        raise pytest.UsageError(f"USHER_HALF is {HALF!r}; it can be 1 or 2")
    config.addinivalue_line("markers", "slow: `make test-kube` leaves it out, and CI runs one such test")
    config.addinivalue_line("markers", "builds_tools: builds a large program, so no sample runs it")
    config.addinivalue_line("markers", "extended: left to `make check-extended`")


@pytest.hookimpl(trylast=True)  # after -m has left out the extended tests
def pytest_collection_modifyitems(items):
    if IS_SAMPLE:
        items[:] = [item for item in items if not item.get_closest_marker("builds_tools")]
        slow = [item for item in items if item.get_closest_marker("slow") and item.path.stem not in ("test_long_scenario", "test_guide_lifecycle")]
        chosen = slow[int(SLOW_SCENARIO) % len(slow)] if SLOW_SCENARIO and slow else None
        items[:] = [item for item in items if item is chosen or not item.get_closest_marker("slow")]
        if chosen:
            chosen.user_properties.append(("sample", f"the slow scenario {chosen.nodeid}; repeat with make test-kube-all KUBE='{chosen.nodeid}'"))


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    outcome = yield
    item.report = outcome.get_result() if call.when == "call" else getattr(item, "report", None)


def pytest_sessionfinish(session):
    """One of several workers: what it ran of the guides goes to the one who prints the sum."""
    if hasattr(session.config, "workeroutput"):
        session.config.workeroutput["guides"] = [[*block, count] for block, count in guides.Walk.ran.items()]


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node):
    for name, where, count in getattr(node, "workeroutput", {}).get("guides", []):
        guides.Walk.ran[name, where] = guides.Walk.ran.get((name, where), 0) + count


def pytest_terminal_summary(terminalreporter):
    if LEFT_OUT:
        terminalreporter.write_line(f"sample: the fast scenarios on pods without {', '.join(LEFT_OUT)}; repeat with USHER_HALF={HALF} make test-kube")
    for report in (*terminalreporter.stats.get("passed", []), *terminalreporter.stats.get("failed", [])):
        if sample := dict(report.user_properties).get("sample"):  # a report also reaches this process from a worker
            terminalreporter.write_line(f"sample: {sample}")
    if guides.Walk.ran:
        for line in guides.summary():
            terminalreporter.write_line(line)


@pytest.fixture(autouse=True)
def no_writer_goes_on():
    yield
    Writer.stop_all()
    reset_client()


@pytest.fixture(scope="session")
def lab():
    """One cluster of one node, with the usual images, for all tests that do no harm to it."""
    with Lab() as lab:
        lab.up(nodes=1)
        lab.load_usual_images()
        yield lab


@pytest.fixture(scope="session")
def town(lab):
    """The same, for who follows a guide: it has the images under the names that guides and charts use, and an etcd with a shell."""
    guides.name_images(lab)
    guides.with_shell(lab)
    return lab


@pytest.fixture
def namespace(request, lab):
    """A namespace for one test, which goes with all that is in it (nobody waits for that)."""
    name = f"test-{time.time_ns() // 1000000 % 10 ** 9}"
    lab.kubectl("create", "namespace", name)
    yield name
    report = getattr(request.node, "report", None)
    if report is not None and report.failed:
        print(lab.tails())
        print(lab.kubectl("describe", "pods", "-n", name, check=False))
    lab.kubectl("delete", "namespace", name, "--wait=false")


@pytest.fixture(scope="module")
def fragile():
    """A lab of its own for those who stop the API server."""
    with Lab() as lab:
        lab.up()
        lab.load_usual_images()
        yield lab


@pytest.fixture
def alone(fragile, request):
    name = f"test-{time.time_ns() // 1000000 % 10 ** 9}"
    fragile.kubectl("create", "namespace", name)
    release = Release(fragile, name)
    release.limit = 400  # controllers take a minute and more until they look again after the API server was away
    yield release
    if not fragile.kubectl("get", "--raw", "/readyz", check=False, limit=20) == "ok":
        fragile.api_start()
    fragile.kubectl("delete", "namespace", name, "--wait=false")


@pytest.fixture
def release(lab, namespace):
    """A release for one test, which installs it."""
    return Release(lab, namespace)


@pytest.fixture(scope="module")
def shared(lab):
    """The SharedRelease of a module. Tests get its release through `reused`."""
    with contextlib.closing(SharedRelease(lab)) as shared:
        yield shared


@pytest.fixture
def reused(shared, request):
    """An installed release with three members, which the tests of a module use in turn."""
    yield from shared.lend(request)


@pytest.fixture
def cluster(town, namespace, tmp_path):
    """A release that the test installs with the chart's production values, and a user who follows the guides."""
    return Cluster(town, namespace, tmp_path)


@pytest.fixture
def env(town, namespace, tmp_path):
    """The environment of a user who has the plugin, and whose context selects the test's namespace."""
    variables = guides.kubeconfig(tmp_path / "kubeconfig", namespace, town=town)
    return {**variables, "PATH": f"{PLUGIN.parent}:{variables['PATH']}"}


@pytest.fixture
def s3_url(lab):
    """An S3 server outside the pods, with the bucket `backups`."""
    address = f"{lab.addresses.control}:{S3_PORT}"
    lab.control.start("s3", "/usr/bin/python3", ROOT / "tests/cluster/s3_server.py", address, "backups")
    connect = f"(: </dev/tcp/{lab.addresses.control}/{S3_PORT}) 2>/dev/null && echo open || true"
    lab.wait(lambda: lab.control.run("bash", "-c", connect).strip() == "open", "the S3 server accepts connections", 120, 0.2)
    yield f"http://{address}"
    lab.control.kill("s3")
