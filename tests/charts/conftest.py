import contextlib
import copy
import json
import os
import re
import shutil
import sys
import uuid
from pathlib import Path

import pytest

pytest.register_assert_rewrite("api_releases", "migration_sites", "pod_processes", "secrets_job")
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

import charts  # noqa: E402
from api_releases import PLACEHOLDER_POD, RunningRelease  # noqa: E402
from bed import Bed  # noqa: E402
from bed.selection import pytest_configure  # noqa: E402, F401 (registers the markers of imported cluster tests)
from dropin_charts import CHARTS_USED  # noqa: E402
from migration_sites import Sites  # noqa: E402
from notes_template import NOTES, unwrapped  # noqa: E402


def pytest_terminal_summary(terminalreporter):
    """What did not run is said, with what it takes; and what ran on a stand-in."""
    for line in sorted(CHARTS_USED):
        terminalreporter.write_line(line)
    for report in terminalreporter.stats.get("skipped", []):
        terminalreporter.write_line(f"DID NOT RUN: {report.nodeid}: {report.longrepr[2].removeprefix('Skipped: ')}")


def needs(what, is_there):
    if not is_there:
        pytest.skip(what)


@pytest.fixture(scope="session")
def kubectl():
    """kubectl's path; what needs it is left out, and named, where the lab was not built."""
    path = charts.kubectl_path()
    needs("there is no kubectl; tests/tools/build-lab builds it, once", path is not None)
    return path


@pytest.fixture(scope="session")
def api(kubectl):
    """A real API server with its controllers and no node: nothing runs, everything is judged. The lab's own."""
    needs("a cluster needs root", os.geteuid() == 0)
    sys.path.insert(0, str(Path(charts.ROOT) / "tests" / "kube"))
    from lab import Lab
    with Lab() as lab:
        lab.up(nodes=0)
        yield lab


@pytest.fixture(scope="module")
def pods(kubectl):
    """A cluster of one node that runs pods, with the images of this build and of etcd. The lab's own."""
    needs("a cluster needs root", os.geteuid() == 0)
    sys.path.insert(0, str(Path(charts.ROOT) / "tests" / "kube"))
    from lab import Lab
    with Lab() as lab:
        lab.up(nodes=1)
        lab.load_usual_images()
        yield lab


@pytest.fixture
def namespace(api, request):
    """A namespace for one test, at the pod security level `restricted`."""
    name = re.sub(r"[^a-z0-9]+", "-", request.node.name.lower())[:50].strip("-")
    api.kubectl("create", "namespace", name)
    api.kubectl("label", "namespace", name, "pod-security.kubernetes.io/enforce=restricted", "pod-security.kubernetes.io/warn=restricted")
    yield name
    api.kubectl("delete", "namespace", name, "--wait=false")


@pytest.fixture
def chart_with_notes(tmp_path):
    """A copy of the chart that renders its NOTES.txt as an object."""
    chart = shutil.copytree(charts.CHART, tmp_path / "etcd")
    (chart / "templates" / "notes.yaml").write_text(NOTES % (chart / "templates" / "NOTES.txt").read_text())
    return str(chart)


@pytest.fixture
def notes(chart_with_notes):
    """notes(*flags) returns the chart's rendered notes, with each paragraph on one line."""
    return lambda *words: unwrapped(charts.only(charts.objects(*words, chart=chart_with_notes), "Notes")["text"])


@pytest.fixture
def live(api):
    """live(stateful_set, *flags) returns the objects that the chart renders while that StatefulSet exists."""
    namespace = f"live-{uuid.uuid4().hex[:8]}"
    api.kubectl("create", "namespace", namespace)

    def render(pod_set, *words, pods=(), others=(), **more):
        items = [*others, *({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": PLACEHOLDER_POD} for name in pods)]
        if pods:
            api.wait(lambda: api.items("serviceaccounts", namespace), "the default service account")
        if pod_set:
            items.append(copy.deepcopy(pod_set))
            items[-1]["metadata"]["annotations"]["meta.helm.sh/release-namespace"] = namespace
        if items:
            api.kubectl("create", "-n", namespace, "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
        return charts.objects("-n", namespace, "--dry-run=server", "--disable-openapi-validation", *words, kubeconfig=api.kubeconfig, **more)
    yield render
    api.kubectl("delete", "namespace", namespace, "--wait=false")


@pytest.fixture
def running(api, namespace):
    return RunningRelease(api, namespace)


@pytest.fixture
def sites(api, tmp_path):
    sites = Sites(api, tmp_path)
    yield sites
    api.kubectl("delete", "namespace", sites.namespace, sites.other_namespace, "--wait=false")


@pytest.fixture(scope="module")
def fake_bed():
    """A test cluster without Kubernetes, for the fake API server and the fake kubectl."""
    with contextlib.closing(Bed()) as bed:
        yield bed
