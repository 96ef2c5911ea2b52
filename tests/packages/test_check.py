"""`make check`: what it repeats, what it reuses, and what its summary says."""
import itertools
import os
import re
import shutil
import signal
import subprocess
import sys

import pytest
from bed.bed import ROOT
from bed.process import wait_until

ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith(("USHER_", "PYTEST_", "MAKE", "CORES"))}
# Appended to the real table. Each suite runs the file of its name, and notes that it ran.
TABLE = """
def script(name, kind, *inputs):
    return Suite(name, kind, (name, *inputs), f"echo {name} $USHER_ROTATION >>build/ran; . ./{name}")
CHECK = own_parts(script("first", Kind.CLUSTER, "source"), script("second", Kind.CLUSTER, "source"), script("lint", Kind.COMPUTING, "."))
EXTENDED = own_parts(script("soak", Kind.QUICK))
"""
MANY_SUITES = """
def several(count, kind, script):
    return split(kind.name, count, kind, EVERYTHING, "PART", f"bash {script} {kind.name}")
CHECK = own_parts(*several(4, Kind.PODS, "with-core"), *several(4, Kind.CLUSTER, "with-core"), *several(2, Kind.COMPUTING, "computes"))
"""
PASSES = "echo 2 passed, 0 failed\n"
CHANGELOG = "# Changelog\n\n## Unreleased\n\n## 0.2.0 (2026-12-31)\n\n## 0.1.0\n"


class Checkout:
    """A git repository with the real runner and four small suites."""

    def __init__(self, folder):
        self.folder = folder
        shutil.copytree(ROOT / "tests/check", folder / "tests/check")
        for name in ("run", "summary"):
            shutil.copy(ROOT / "tests" / name, folder / "tests")
        files = {"Makefile": "all test-programs tools cluster-tools plugin:\n\t@:\n", ".gitignore": "build\n", "source": "1", "page.md": "1",
                 "CHANGELOG.md": CHANGELOG,
                 "tests/check/suites.py": (ROOT / "tests/check/suites.py").read_text() + TABLE,
                 **dict.fromkeys(("first", "second", "lint", "soak"), PASSES)}
        for name, text in files.items():
            self.write(name, text)
        subprocess.run(["git", "init", "-q"], cwd=folder, check=True, timeout=60)
        self.commit()

    def commit(self):
        for arguments in (["add", "."], ["-c", "user.name=test", "-c", "user.email=test@example.com", "commit", "-qm", "change"]):
            subprocess.run(["git", *arguments], cwd=self.folder, check=True, timeout=60)

    def write(self, name, text):
        (self.folder / name).write_text(text)

    def write_program(self, name, text):
        (self.folder / name).parent.mkdir(exist_ok=True)
        self.write(name, text)
        (self.folder / name).chmod(0o755)

    def start(self, *arguments, **variables):
        (self.folder / "build/ran").unlink(missing_ok=True)
        self.process = subprocess.Popen([self.folder / "tests/run", *(arguments or ["check"])], env={**ENVIRONMENT, **variables}, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, text=True)

    def finish(self):
        """Returns the exit code."""
        self.lines = self.process.communicate(timeout=300)[0].splitlines()
        return self.process.returncode

    def run(self, *arguments, **variables):
        self.start(*arguments, **variables)
        return self.finish()

    @property
    def ran(self):
        """Each suite that the last run started, with the rotation that it got."""
        path = self.folder / "build/ran"
        return dict(line.partition(" ")[::2] for line in path.read_text().splitlines()) if path.exists() else {}

    def listed(self, label):
        return sorted(line.split()[1] for line in self.lines if line.startswith(f"{label}: "))


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_a_second_run_reuses_everything(checkout):
    assert checkout.run() == 0 and checkout.listed("ran") == sorted(checkout.ran) == ["first", "lint", "second"]
    os.utime(checkout.folder / "source")

    assert checkout.run() == 0 and not checkout.ran
    assert checkout.listed("reused") == ["first", "lint", "second"]
    assert checkout.lines[-3:] == ["not run: soak (make check-extended)", "retries: 0", "6 passed, 0 failed"]


@pytest.mark.parametrize("name, repeated", [("page.md", ["lint"]), ("untracked", ["lint"]), ("source", ["first", "lint", "second"])])
def test_a_change_repeats_the_suites_that_depend_on_it(checkout, name, repeated):
    checkout.run()
    checkout.write(name, "2")
    assert checkout.run() == 0 and sorted(checkout.ran) == repeated


def test_a_fix_repeats_only_the_tests_that_it_can_affect(checkout):
    def executed():
        path = checkout.folder / "build/executed"
        names = sorted(path.read_text().split()) if path.exists() else []
        path.unlink(missing_ok=True)
        return names

    def write_test(name, text="", body="pass"):
        checkout.write(f"tests/suite/test_{name}.py", f"{text}\ndef test():\n    print('{name}', file=open('build/executed', 'a'))\n    {body}\n")
    (checkout.folder / "tests/suite").mkdir()
    shutil.copy(ROOT / "tests/run-pytest", checkout.folder / "tests")
    (checkout.folder / "tests/tools").symlink_to(ROOT / "tests/tools")
    checkout.write(".gitignore", "build\n__pycache__\n")
    checkout.write("lint", "tests/run-pytest -n 2 tests/suite")
    write_test("alone")
    write_test("base")
    write_test("importer", "import test_base")
    write_test("failing", body="assert False")
    write_test("teardown", "import pytest\n@pytest.fixture(autouse=True)\ndef fixture():\n    yield\n    assert False")
    assert checkout.run() == 1 and len(executed()) == 5
    assert checkout.run() == 1 and executed() == ["failing", "teardown"]

    for name in ("failing", "teardown", "base"):
        write_test(name, "# changed")
    assert checkout.run() == 0 and executed() == ["base", "failing", "importer", "teardown"]
    assert checkout.lines[-1] == "9 passed, 0 failed" and any("without 1 tests that had passed" in line for line in checkout.lines)

    (checkout.folder / "tests/suite/test_failing.py").unlink()
    assert checkout.run() == 0 and not executed() and checkout.lines[-1] == "8 passed, 0 failed"
    checkout.write("source", "2")
    assert checkout.run() == 0 and len(executed()) == 4


def test_a_pass_with_other_settings_is_not_reused(checkout):
    checkout.run(USHER_PLAIN="1")
    assert checkout.run() == 0 and not checkout.listed("reused")


@pytest.mark.parametrize("script", ["echo 1 passed, 1 failed", "echo 1 passed, 0 failed; exit 1", "echo 0 passed, 0 failed", "true"])
def test_a_suite_that_failed_runs_again(checkout, script):
    checkout.write("second", script)
    assert checkout.run() == 1
    assert checkout.run() == 1 and list(checkout.ran) == ["second"] and checkout.lines[-1].endswith(" passed, 1 failed")


def test_a_pass_is_not_kept_if_an_input_changed_meanwhile(checkout):
    checkout.write("lint", f"echo 2 >page.md; {PASSES}")
    checkout.run()
    checkout.write("page.md", "1")
    assert checkout.run() == 0 and list(checkout.ran) == ["lint"]


def test_an_interrupted_run_ends_its_suites_and_resumes(checkout):
    checkout.write("lint", f"if [ ! -e build/pid ]; then sleep 600 & echo $! >build/pid; wait; fi; {PASSES}")
    path = checkout.folder / "build/pid"
    assert checkout.run("check", "first", "second") == 0  # otherwise the signal could interrupt these too
    checkout.start()
    pid = wait_until(lambda: path.exists() and path.read_text().strip(), "the last suite has started")

    checkout.process.send_signal(signal.SIGINT)

    assert checkout.finish() == 1 and "not run: lint (interrupted)" in checkout.lines
    wait_until(lambda: not os.path.exists(f"/proc/{pid}/cwd"), "the suite's process has ended")
    assert checkout.run() == 0 and list(checkout.ran) == ["lint"]


def test_suites_without_their_tools_fail_as_not_run(checkout):
    checkout.write("Makefile", "all test-programs:\n\t@:\n")
    assert checkout.run() == 1 and list(checkout.ran) == ["lint"]
    assert "not run: first second (a build failed)" in checkout.lines and checkout.lines[-1] == "2 passed, 2 failed"


@pytest.mark.parametrize("is_clean_clone", [False, True])
def test_a_fix_commit_keeps_the_etcd_versions(checkout, is_clean_clone):
    checkout.write("lint", "false")
    assert checkout.run() == 1
    before = checkout.ran

    checkout.write("lint", PASSES)
    checkout.write("source", "fixed")
    checkout.write("CHANGELOG.md", CHANGELOG.replace("## Unreleased\n", "## Unreleased\n\n- A fault of 0.2.0 is fixed.\n"))
    checkout.commit()
    if is_clean_clone:
        shutil.rmtree(checkout.folder / "build")

    assert checkout.run() == 0 and checkout.ran == before == {"first": "2", "second": "2", "lint": ""}


def test_a_release_or_the_variable_changes_the_etcd_versions(checkout):
    checkout.run()
    checkout.write("CHANGELOG.md", CHANGELOG.replace("## Unreleased", "## 0.2.1 (2027-01-02)"))
    assert checkout.run() == 0 and checkout.ran == {"first": "3", "second": "3", "lint": ""}
    assert checkout.run(USHER_ROTATION="7") == 0 and checkout.ran == {"first": "7", "second": "7"}
    assert checkout.run(USHER_ROTATION="next") == 2 and checkout.lines == ["make check: USHER_ROTATION must be a whole number, not 'next'"]


def test_the_sample_of_make_test_has_the_etcd_versions_of_make_check(checkout):
    checkout.write_program("tests/cluster/run", (ROOT / "tests/cluster/run").read_text())
    checkout.write_program("tests/tools/build-etcd", "#!/bin/sh\n")
    checkout.write_program("tests/run-pytest", "#!/bin/sh\necho $USHER_ROTATION\n")
    checkout.run()
    assert output_of(checkout.folder / "tests/cluster/run", "sample")[-1] == checkout.ran["first"]


def most_at_once(events, kinds):
    """The largest number of suites of these kinds that ran together. An event is such as `+ PODS`."""
    return max(itertools.accumulate({"+": 1, "-": -1}[sign] for sign, kind in map(str.split, events) if kind in kinds))


@pytest.mark.parametrize("cores, on_pods", [(1, 1), (2, 2), (5, 3)])
def test_each_core_runs_one_suite_beside_one_that_only_computes(checkout, cores, on_pods):
    # These suites wait until each core has one, and the computing suites have ended. Then they stay a moment, in which a further one could start.
    checkout.write("with-core", f"""echo + $1 >>build/events
        until [ $(grep -cE '[+] (PODS|CLUSTER)' build/events) -ge {cores} ] && [ $(grep -c -e '- COMPUTING' build/events) = 2 ]; do
            [ $SECONDS -lt 30 ] && sleep 0.05 || exit
        done
        sleep 0.3; echo - $1 >>build/events; {PASSES}""")
    checkout.write("computes", f"echo + $1 >>build/events; sleep 0.1; echo - $1 >>build/events; {PASSES}")
    checkout.write("tests/check/suites.py", (ROOT / "tests/check/suites.py").read_text() + MANY_SUITES)
    for name in ("tests/tools/deps", "tests/kube/can-run", "tests/kube/prepare"):
        checkout.write_program(name, "#!/bin/sh\n")

    assert checkout.run(CORES=str(cores)) == 0 and len(checkout.listed("ran")) == 10

    events = (checkout.folder / "build/events").read_text().splitlines()
    assert most_at_once(events, {"PODS", "CLUSTER"}) == cores
    assert most_at_once(events, {"PODS"}) == on_pods
    assert most_at_once(events, {"COMPUTING"}) == 1


def test_the_number_of_cores_is_the_machines_unless_it_is_given(checkout):
    assert checkout.run() == 0 and any(f"; CORES={len(os.sched_getaffinity(0))};" in line for line in checkout.lines)
    assert checkout.run(CORES="0") == 2 and checkout.lines == ["make check: CORES must be a positive whole number, not '0'"]


def test_the_summary_has_the_cpu_time_of_each_suite_and_the_load_of_the_machine(checkout):
    checkout.write("first", f"{sys.executable} -c 'import time\nwhile time.process_time() < 1: pass'; {PASSES}")
    checkout.write("second", f"sleep 1; {PASSES}")
    assert checkout.run() == 0

    pattern = r"cost: +(\S+) .* (\d+) s of CPU; machine: ([\d.]+) cores busy, CPU pressure (?:\d+%|unknown)"
    costs = {match[1]: (int(match[2]), float(match[3])) for line in checkout.lines if (match := re.fullmatch(pattern, line))}
    assert {name: cpu_s for name, (cpu_s, _) in costs.items() if name in ("first", "second")} == {"first": 1, "second": 0}
    assert costs["first"][1] > 0 and "build-programs" in costs


def test_a_clean_clone_records_its_tests_with_a_given_rotation(checkout):
    """Each job of the nightly workflow starts like this."""
    checkout.write("first", f'touch "$USHER_PASSED" && {PASSES}')
    assert checkout.run("check", "first", USHER_ROTATION="7") == 0


def test_parts_are_chosen_by_name_from_both_targets(checkout):
    assert checkout.run("check", "soak", "first") == 0 and sorted(checkout.ran) == ["first", "soak"]
    assert "not run: second lint (make check)" in checkout.lines
    assert checkout.run("check-extended") == 0 and checkout.listed("reused") == ["soak"]
    assert checkout.run("check", "first", "third") == 2 and not checkout.ran
    assert checkout.lines == ["make check has no part 'third'. The parts are: first second lint soak"]


# The remaining tests are about the real table.
@pytest.fixture
def suites(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "tests/check")
    import suites as table
    return {suite.name: suite for part in {**table.CHECK, **table.EXTENDED}.values() for suite in part}


def output_of(*command, **variables):
    done = subprocess.run(command, cwd=ROOT, env={**ENVIRONMENT, **variables}, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout.splitlines()


def test_the_released_parts_exist():
    released = ["programs", "analysis", "mutants", "fault", "soak", "charts", "scenario", *(f"cluster-{number}" for number in range(1, 7)),
                *(f"kube-{number}" for number in range(1, 9))]
    assert set(released) <= {*output_of("tests/run", "parts"), *output_of("tests/run", "extended-parts")}


def test_the_agent_is_an_input_of_every_suite_and_no_page_is_one_of_the_cluster_suites(suites):
    inputs = {name: output_of("git", "ls-files", "--", *suite.inputs) for name, suite in suites.items()}
    assert all({"agent/main.c", "Makefile"} <= set(files) for files in inputs.values())
    assert not [path for path in inputs["cluster-1"] if path.endswith(".md")]
    assert all("docs/backup-restore.md" in inputs[name] for name in ("guides", "kube-1", "lint"))
    assert "CONTRIBUTING.md" in inputs["guides"] and "CHANGELOG.md" not in inputs["guides"]
    assert "tests/cluster/test_guide_machines.py" in inputs["guides-covered"]


def collect(command, **variables):
    lines = output_of("bash", "-c", f"{command} --collect-only".replace("tests/run-pytest", f"{sys.executable} -m pytest -q -p no:cacheprovider"), **variables)
    return [line for line in lines if "::" in line]


@pytest.mark.slow
@pytest.mark.parametrize("folder, names", [("tests/cluster", "cluster-.*|guides|matrix-.*"), ("tests/kube", "kube.*|scenario|lifecycle|guides-covered")])
def test_the_two_targets_together_run_each_test_once(suites, folder, names):
    chosen = [test for name, suite in suites.items() if re.fullmatch(names, name) for test in collect(suite.command, USHER_ROTATION="1")]
    assert sorted(chosen) == sorted(collect(f"tests/run-pytest {folder}", USHER_VERSIONS="3.4,3.5,3.6,3.7"))


@pytest.mark.slow
def test_four_rotations_cover_every_version_of_every_scenario():
    command = "tests/run-pytest tests/cluster tests/fault --ignore=tests/cluster/test_twin.py"
    runs = [collect(f"{command} -m 'not extended'", USHER_ROTATION=str(rotation)) for rotation in range(5, 9)]
    everything = collect(command, USHER_VERSIONS="3.4,3.5,3.6,3.7")
    assert set().union(*runs) == set(everything)
    for run in runs:
        assert {test.partition("[")[0] for test in run} == {test.partition("[")[0] for test in everything}
        assert len(run) < len(everything) / 2


@pytest.mark.slow
def test_five_rotations_run_each_kind_of_the_twin_test_once():
    command = "USHER_VERSIONS=3.6 tests/run-pytest tests/cluster/test_twin.py"
    chosen = [test for rotation in range(5) for test in collect(f"{command} -m 'not extended'", USHER_ROTATION=str(rotation))]
    assert sorted(chosen) == sorted(collect(command))


@pytest.mark.parametrize("column, folder", enumerate(["cluster", "kube", "charts"], 2))
def test_the_table_of_features_names_every_test_file(column, folder):
    table = (ROOT / "tests/README.md").read_text().split("## Find a feature's tests")[1].split("\n## ")[0]
    rows = [line.split("|") for line in table.splitlines() if line.startswith("| ")][1:]
    named = {name: set((ROOT / "tests" / folder).glob(f"test_{name}.py")) for row in rows for name in re.findall(r"`(.*?)`", row[column])}
    assert not [name for name, files in named.items() if not files], "tests/README.md names files that do not exist"
    assert set().union(*named.values()) == set((ROOT / "tests" / folder).glob("test_*.py")), "add the file to the table in tests/README.md"
