"""`kubectl usher status`: one table for members in several Kubernetes clusters, from whoever answers."""
import signal
import subprocess
import urllib.request

import pytest
from bed.kube_api import pod_object
from bed.plugin import PLUGIN
from bed.process import wait_until
from bed.restore import COMPLETE, save_snapshot
from bed.restore_steps import start_restore_that_cannot_stop

WEB = pod_object({"name": "web", "uid": "web"}, {"name": "web-0"}, {"nodeName": "node", "containers": [{"name": "web"}]}, is_ready=True)
PUBLISHED_NAMES = {"kind": "Service", "metadata": {"name": "etcd-b", "labels": {"etcd-usher.io/names-of": "etcd"}, "annotations": {
    "etcd-usher.io/addresses": "pod", "etcd-usher.io/refresh": "kubectl usher names --from west --to south"}}}


@pytest.fixture
def types(bed, context):
    """Only the first pod of west runs, and the API server of east does not answer."""
    running, stopped = bed.set(2)
    bed.grow([running])
    west, east, south, north = context("west", [running, stopped]), context("east"), context("south", bed.set(1, "south")), context("north")
    west.show(stopped, is_ready=False)
    west.add(WEB)
    east.kubectl.intercept(lambda *_: True, (1, b"", b"Unable to connect to the server: dial tcp: i/o timeout\n"), is_optional=True)
    south.show(south.pods[0], is_ready=False)
    south.add(PUBLISHED_NAMES)
    north.add(WEB)

    def run(*words):
        done = subprocess.run([f"{PLUGIN}-status", *words], env=west.kubectl.env, capture_output=True, text=True, timeout=60, stdin=subprocess.DEVNULL)
        assert not west.kubectl.errors
        return done
    return run


def test_whoever_answers_tells_of_all(types):
    done = types("--contexts", "east,north,west")
    assert done.returncode == 0, done
    table, _, sides = done.stdout.rpartition("\n\n")
    assert "etcd-0" in table and "healthy" in table and "1 voter, 1 healthy" in table
    assert sides.splitlines()[:-1] == ["east: cannot list the pods: Unable to connect to the server: dial tcp: i/o timeout", "north: no pod runs etcd-usher",
                                  "west: 1 of 2 pods ready"]


def test_by_default_the_current_context(types):
    assert "\n\nwest: 1 of 2 pods ready\n  etcd-1 is not ready" in types().stdout


def test_nobody_answers(types):
    done = types("--contexts=east")
    assert done.returncode == 1 and "cannot list the pods" in done.stdout and "may still be serving" in done.stderr


@pytest.mark.parametrize("words, said", [(["west"], "unexpected argument"), (["--contexts"], "needs a value"), (["--colour=no"], "no such flag")])
def test_wrong_words(types, words, said):
    done = types(*words)
    assert done.returncode == 2 and said in done.stderr


def test_unmaintained_names_of_a_paused_migration(types):
    assert "After any restart, run: kubectl usher names --from west --to south" in types("--contexts=west,south").stderr
    assert "WARNING" not in types("--contexts=west").stderr


def test_a_restore_comes_first_in_the_table_and_on_the_page(bed, install):
    def status():
        return west.kubectl.usher("status").output
    west = install(bed.set(2))
    restore, frozen = start_restore_that_cannot_stop(west, save_snapshot(west, "snapshot.db"))
    wait_until(lambda: "phase stopping" in status(), status)
    lines = [line for line in status().splitlines() if not line.endswith("s)")]  # without the progress lines
    assert lines[0].startswith("restore   in progress, phase stopping") and "LOST" not in "".join(lines)
    request = urllib.request.Request(f"http://{west.pods[0].ip}:2383/", headers={"Accept": "text/html"})
    with urllib.request.urlopen(request, timeout=20) as page:
        assert "phase stopping" in page.read().decode().split("<dt")[1]
    frozen.signal(signal.SIGCONT)
    assert restore.wait().outcome == COMPLETE
    wait_until(lambda: "in progress" not in status(), status)
