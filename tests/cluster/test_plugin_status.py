"""`kubectl usher status`: one table for members in several Kubernetes clusters, from whoever answers."""
import json
import os
import signal
import subprocess
import sys
import urllib.request
from pathlib import Path

import pytest
from bed.bed import USHER
from bed.everyday import install_fixture  # noqa: F401
from bed.process import wait_until
from bed.restore import COMPLETE, save_snapshot
from test_restore_interrupted import start_restore_that_cannot_stop

PLUGIN = Path(__file__).resolve().parents[2] / "plugin/kubectl-usher-status"
# Each context has its pods, or an API that does not answer; a command runs in the one pod that lives here.
KUBECTL = """#!{python}
import json, os, sys
sides, words = json.load(open({sides!r})), sys.argv[1:]
if words == ["config", "current-context"]:
    print("west")
    sys.exit()
side = sides[words[words.index("--context") + 1]]
if side is None:
    print("Unable to connect to the server: dial tcp: i/o timeout", file=sys.stderr)
    sys.exit(1)
if "services" in words:
    print("pod kubectl usher names --from west --to south" if side[0][0] == "etcd-b-0" else "")
    sys.exit()
if "exec" in words:
    pod, command = words[words.index("exec") + 1], words[words.index("--") + 1:]
    os.execv({usher!r}, command) if pod == "etcd-0" else sys.exit("container not found")
for name, containers, ready in side:
    print(f"etcd/{{name}}/Running/{{ready}}/ {{containers}} ")
"""


@pytest.fixture
def types(bed, tmp_path):
    pod = bed.grow(bed.set(1))[0]
    kubectl, sides = tmp_path / "bin/kubectl", tmp_path / "sides.json"
    kubectl.parent.mkdir()
    kubectl.write_text(KUBECTL.format(python=sys.executable, sides=str(sides), usher=str(USHER)))
    kubectl.chmod(0o755)
    sides.write_text(json.dumps({
        "west": [["etcd-1", "usher etcd", "False"], ["etcd-0", "usher etcd", "True"], ["web-0", "web", "True"]],
        "east": None,
        "south": [["etcd-b-0", "usher etcd", "False"]],
        "north": [["web-0", "web", "True"]],
    }))

    def run(*words):
        environment = {**pod.env(), "PATH": f"{kubectl.parent}:{os.environ['PATH']}"}
        return subprocess.run([PLUGIN, *words], env=environment, capture_output=True, text=True, timeout=60, stdin=subprocess.DEVNULL)
    return run


def test_whoever_answers_tells_of_all(types):
    done = types("--contexts", "east,north,west")
    assert done.returncode == 0, done
    table, _, sides = done.stdout.rpartition("\n\n")
    assert "etcd-0" in table and "healthy" in table and "1 voter, 1 healthy" in table
    assert sides.splitlines() == ["east: cannot list the pods: Unable to connect to the server: dial tcp: i/o timeout", "north: no pod runs etcd-usher",
                                  "west: 1 of 2 pods ready"]


def test_by_default_the_current_context(types):
    assert types().stdout.endswith("\n\nwest: 1 of 2 pods ready\n")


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
