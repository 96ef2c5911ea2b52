"""`make flaky`: which tests it repeats, what it reports, and that it leaves nothing running."""
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import pytest
from bed.bed import ROOT
from bed.process import wait_until

ENVIRONMENT = {"PATH": os.environ["PATH"], "PYTHONDONTWRITEBYTECODE": "1"}
# The real recipe, with a shell script in place of each C program.
MAKEFILE = """PYTHON = /usr/bin/python3
all plugin:
\t@:
build/release/unit/%: tests/unit/%.c
\tinstall -D $< $@
""" + "".join(re.findall(r"^(?:quoted =|flaky:).*\n(?:\t.*\n)*", (ROOT / "Makefile").read_text(), re.M))
FILE = "tests/suite/test_it.py"
STABLE = """import os
LIMIT = 1
def test_first(): assert LIMIT
def test_second(): assert os.sep
"""
# Its failure is an expired wait, which tests/run-pytest would retry by default.
FLAKY = """from pathlib import Path
def test_stable(): pass
def test_flaky():
    with open("build/runs", "a") as runs:
        runs.write("x")
    if Path("build/runs").stat().st_size % 2 == 0:
        raise TimeoutError("every second run")
"""
WAITS = """import os, pathlib, time, pytest
@pytest.fixture
def server():
    yield
    pathlib.Path("build/stopped").touch()
def test_waits(server):
    pathlib.Path("build/started").touch()
    while not os.path.exists("build/may-end"):
        time.sleep(0.1)
"""


class Checkout:
    """A git repository with the real command, and one committed test file on the branch `main`."""

    def __init__(self, folder):
        self.folder = folder
        for name in ("flaky", "check"):
            shutil.copytree(ROOT / "tests" / name, folder / "tests" / name)
        for name in ("run-pytest", "tools"):
            (folder / "tests" / name).symlink_to(ROOT / "tests" / name)
        for name, text in {"Makefile": MAKEFILE, ".gitignore": "build\n", "CHANGELOG.md": "## 0.1.0\n", FILE: STABLE}.items():
            self.write(name, text)
        self.git("init", "-qb", "main")
        self.commit()

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *arguments], cwd=self.folder, check=True, timeout=60)

    def commit(self):
        self.git("add", ".")
        self.git("commit", "-qm", "change")

    def run(self, variables=""):
        return self.shell(f"make flaky RUNS=1 LOAD=0 {variables}")

    def shell(self, command):
        """Returns whether the command has succeeded."""
        done = subprocess.run(command, shell=True, cwd=self.folder, env=ENVIRONMENT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=300)
        self.output = done.stdout
        return done.returncode == 0

    @property
    def counts(self):
        """The failed and the finished runs of each test in the last report."""
        return {test: (int(failed), int(runs)) for failed, runs, test in re.findall(r"^(\d+) of (\d+) runs failed: (.*)", self.output, re.M)}

    def detail(self, label):
        return re.search(rf"^    {label}: (.*)", self.output, re.M)[1]


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_a_flaky_test_is_reported_with_its_logs_and_a_command_that_repeats_it(checkout):
    checkout.write(FILE, FLAKY)
    assert not checkout.run("RUNS=3")
    assert checkout.counts == {f"{FILE}::test_stable": (0, 3), f"{FILE}::test_flaky": (1, 3)}
    assert "every second run" in (checkout.folder / checkout.detail("logs")).read_text()
    assert (checkout.folder / "build/runs").read_text() == "xxx", "a run was retried"

    assert not checkout.shell(checkout.detail("repeat"))
    assert checkout.counts == {f"{FILE}::test_flaky": (2, 3)}


def test_a_flaky_c_test_is_found_in_twenty_runs(checkout):
    checkout.write("tests/unit/area/test_flaky.c", "#!/bin/sh\nmkdir build/failed-once || exit 0\nexit 1\n")
    assert not checkout.shell("make flaky LOAD=0 JOBS=2")
    assert checkout.counts == {"tests/unit/area/test_flaky.c": (1, 20)}


def test_a_failed_teardown_a_skip_and_a_crash_are_failures(checkout):
    checkout.write(FILE, "import pytest\n@pytest.fixture\ndef server():\n    yield\n    assert False\n"
                         "def test_passes(): pass\ndef test_teardown(server): pass\ndef test_skips(): pytest.skip('no root')\n")
    checkout.write("tests/suite/test_crash.py", "import os\ndef test_crashes(): os._exit(3)\n")
    assert not checkout.run()
    assert {test.partition("::")[2]: failed for test, (failed, _) in checkout.counts.items()} == {
        "test_passes": 0, "test_teardown": 1, "test_skips": 1, "test_crashes": 1}


@pytest.mark.parametrize("text, repeated", [
    pytest.param(f'"""A docstring."""\nimport sys\n{STABLE}# A comment.\n', [], id="no-definition"),
    pytest.param(STABLE.replace("os.sep", "os.name") + "def test_new(): pass\n", ["test_second", "test_new"], id="test-functions"),
    pytest.param(STABLE.replace("LIMIT = 1", "LIMIT = 2"), ["test_first", "test_second"], id="another-definition"),
])
def test_only_the_tests_that_a_change_can_affect_are_repeated(checkout, text, repeated):
    checkout.write(FILE, text)
    assert checkout.run() and checkout.counts == {f"{FILE}::{name}": (0, 1) for name in repeated}


def test_the_changes_are_those_since_the_branch_left_the_base(checkout):
    checkout.git("branch", "topic")
    checkout.write(FILE, STABLE.replace("os.sep", "os.name"))
    checkout.commit()
    checkout.git("switch", "-q", "topic")
    checkout.write("tests/suite/test_committed.py", "def test(): pass\n")
    checkout.commit()
    assert checkout.run() and list(checkout.counts) == ["tests/suite/test_committed.py::test"]
    (checkout.folder / FILE).unlink()
    assert checkout.run("BASE=HEAD") and "No test differs from HEAD" in checkout.output


def test_the_cases_of_make_check_are_repeated_unless_another_is_named(checkout):
    checkout.write(FILE, "import os, pytest\n@pytest.mark.extended\ndef test_long(): pass\n"
                         "@pytest.mark.parametrize('version', ['3.4', pytest.param('3.5', marks=pytest.mark.extended)])\n"
                         "def test_scenario(version): assert os.environ['USHER_ROTATION'] == '1'\n")
    assert checkout.run() and list(checkout.counts) == [f"{FILE}::test_long", f"{FILE}::test_scenario[3.4]"]
    assert checkout.run(f"TESTS='{FILE}::test_scenario[3.5]'") and list(checkout.counts) == [f"{FILE}::test_scenario[3.5]"]


@pytest.mark.parametrize("variables, cause", [
    ("RUNS=0", "RUNS must be a whole number of at least 1, not '0'"),
    ("LOAD=high", "LOAD must be a whole number of at least 0, not 'high'"),
    ("USHER_ROTATION=next", "USHER_ROTATION must be a whole number"),
    ("BASE=nowhere", "git knows no commit 'nowhere'"),
    ("TESTS=tests/suite/test_absent.py", "tests/suite/test_absent.py does not exist"),
    ("TESTS=tests/suite", "tests/suite is neither a test_*.py file"),
    (f"TESTS={FILE}::test_absent", f"cannot collect {FILE}::test_absent"),
    ("TESTS=tests/unit/test_c.c::function", "name only its file"),
    ("TESTS=tests/wire/test_c.c", "cannot build build/release/wire/test_c"),
])
def test_wrong_input_is_named_before_anything_runs(checkout, variables, cause):
    for name in ("tests/unit/test_c.c", "tests/wire/test_c.c"):
        checkout.write(name, "")
    assert not checkout.run(variables) and cause in checkout.output
    assert "Traceback" not in checkout.output and not (checkout.folder / "build/logs").exists()


def test_a_syntax_error_is_named(checkout):
    checkout.write(FILE, f"{STABLE}def (\n")
    assert not checkout.run() and f"make flaky: cannot parse {FILE}, line 5" in checkout.output


def command_line(pid):
    """Empty once the process has exited."""
    try:
        return Path(f"/proc/{pid}/cmdline").read_text()
    except OSError:
        return ""


@pytest.fixture
def running(checkout):
    """The command while its test waits, and the PID of its busy process."""
    checkout.write(FILE, WAITS)
    command = ["/usr/bin/python3", "tests/flaky/run.py", "--load=1", "--runs=2"]
    with subprocess.Popen(command, cwd=checkout.folder, env=ENVIRONMENT, stdout=subprocess.PIPE, text=True) as process:
        try:
            wait_until((checkout.folder / "build/started").exists, "the test has started")
            children = subprocess.run(["pgrep", "-P", str(process.pid)], capture_output=True, text=True, check=True).stdout.split()
            (busy,) = [pid for pid in children if "getppid" in command_line(pid)]
            yield process, busy
        finally:
            checkout.write("build/may-end", "")


@pytest.mark.parametrize("name", ["SIGINT", "SIGTERM"])
def test_an_interruption_ends_the_load_and_tears_the_test_down(checkout, running, name):
    process, busy = running
    process.send_signal(signal.Signals[name])
    output = process.communicate(timeout=120)[0]
    assert process.returncode == 1 and output.endswith("interrupted; 0 of 1 tests failed at least once\n")
    assert not command_line(busy) and (checkout.folder / "build/stopped").exists()


def test_the_load_ends_if_the_command_is_killed(running):
    process, busy = running
    process.kill()
    wait_until(lambda: not command_line(busy), "the busy process has exited")
