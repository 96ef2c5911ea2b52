"""The parts of `make race` that need no cluster: its inputs, figures, breakdown and report."""
import json
import os
import subprocess
import sys

import pytest
from bed.bed import ROOT

sys.path.append(str(ROOT / "tests/race"))
import breakdown  # noqa: E402
import options  # noqa: E402
import results  # noqa: E402
from contenders import Cozystack  # noqa: E402
from report import report  # noqa: E402
from rows import OURS, ROWS, schedule  # noqa: E402
from timeline import Note  # noqa: E402

BEGAN = 1000


def run_of(contender, seconds, row="roll", acknowledged=(-0.05, 0.0), until=0.05, lost=0, **more):
    writes = [{"began": BEGAN + at - 0.01, "ended": BEGAN + at, "member": "7", "term": 2} for at in acknowledged]
    return {"contender": contender, "row": row, "timed": True, "namespace": f"{contender}-1", "began": BEGAN, "seconds": seconds, "ready_s": seconds,
            "load": 0, "members": {"7": "etcd-1"}, "writer": {"writes": writes, "events": [], "until": BEGAN + until, "lost": lost}, **more}


def test_the_ratio_compares_medians_with_the_faster_operator():
    times = {OURS: (3, 4, 50), "slow": (1, 20, 21), "fast": (7, 8, 9)}
    runs = [run_of(contender, seconds) for contender in times for seconds in times[contender]]
    runs += [run_of("fast", 0.1, error="timeout"), run_of(OURS, 99, timed=False)]
    assert results.ratio(runs, "roll") == 0.5 and results.ratio(runs, "grow") is None
    header, _, row, _ = [line.strip("| ").split(" | ") for line in results.table(runs).splitlines()]
    assert header[1:4] == list(times)
    assert row[1] == "**4.00** of 3 (3.00 to 50.00); gap 0.05" and "1 failed" in row[3] and row[4] == "0.50"


def test_without_an_operator_the_table_has_one_column():
    assert results.table([run_of(OURS, 3)]).splitlines()[0] == f"| seconds | {OURS} |"


@pytest.mark.parametrize("acknowledged, until, gap", [
    pytest.param((-0.1, 0.1, 1.15, 1.2), 1.25, 1.05, id="between two writes"),
    pytest.param((-3, -0.1, 0.1), 0.15, 0.2, id="not before the command"),
    pytest.param((-0.05, 0.1), 2.1, 2, id="writes never resume"),
    pytest.param((), 4, 4, id="no write at all"),
])
def test_the_longest_gap(acknowledged, until, gap):
    assert results.longest_gap([run_of(OURS, 1, acknowledged=acknowledged, until=until)]) == pytest.approx(gap)


def test_a_failed_write_does_not_end_a_gap():
    run = run_of(OURS, 1, acknowledged=(0, 0.5, 1), until=1)
    run["writer"]["writes"][1]["error"] = "unavailable"
    assert results.longest_gap([run]) == 1 and results.count_writes([run]) == (2, 1, 0)


@pytest.mark.parametrize("wanted", [["roll"], ["grow"], ["shrink"], ["grow", "leader"], list(ROWS)])
def test_each_row_starts_from_its_size(wanted):
    names = [name for name, _ in schedule(wanted, 2)]
    assert [ROWS[name].before for name in names] == [0] + [ROWS[name].after for name in names[:-1]]
    assert [name for name, is_timed in schedule(wanted, 1) if is_timed] == wanted


@pytest.mark.parametrize("row", ROWS)
def test_a_breakdown_without_logs_keeps_the_total(row):
    steps = breakdown.durations(run_of(OURS, 3, row), [])
    assert [seconds for seconds in steps.values() if seconds is not None] == [3, 3]


def test_a_missing_line_adds_its_time_to_the_next_step():
    texts = {0.25: "api: deletion requested", 1: "cri: etcd stopped", 2: "cri: usher started", 2.5: "cri: etcd requested"}
    steps = breakdown.durations(run_of(OURS, 3, "leader"), [Note(BEGAN + at, "etcd-1", text) for at, text in texts.items()])
    assert (steps["preStop hook"], steps["etcd stops"], steps["postStart hook, until the kubelet goes on"]) == (None, 0.75, 0.5)


@pytest.mark.parametrize("more, status", [({}, 0), ({"lost": 1}, 1), ({"error": "timeout", "failed_at": BEGAN + 2}, 1)])
def test_the_report_explains_a_gap_and_fails_on_a_loss(tmp_path, more, status):
    (tmp_path / "results.jsonl").write_text(json.dumps(run_of(OURS, 2, acknowledged=(0, 1.05), until=1.1, **more)) + "\n")
    (tmp_path / "logs").mkdir()
    (tmp_path / f"logs/{OURS}-1_etcd-2_uid_etcd_0.log").write_text('1970-01-01T00:16:40.5Z stderr F {"msg": "received signal"}\ntruncated')
    assert report(tmp_path) == status
    (gap,) = (tmp_path / "gaps").iterdir()
    assert "0.500 etcd-2 etcd: received signal" in gap.read_text() and "1.050 writer write: acknowledged by etcd-1" in gap.read_text()


@pytest.mark.parametrize("variable, cause", [
    ("ETCD_IO=absent", "not a directory"), ("ETCD_IO=tests", "no go.mod"), ("ETCD_IO=it's other", "github.com/cozystack/etcd-operator"),
    ("COZYSTACK=it's other", "no charts/etcd-operator/Chart.yaml"), ("ETCD_IO_PROGRAM=manager", "needs ETCD_IO=DIR"),
    ("COZYSTACK_PROGRAM=manager", "needs COZYSTACK=DIR"), ("ROWS=roll,jump", "jump"), ("ROUNDS=0", "at least 1"), ("VALUES=hook", "key=value"),
    ("RESULTS=tests", "not an empty directory"),
])
def test_make_refuses_a_wrong_input_before_it_builds(tmp_path, variable, cause):
    for name in ("Makefile", "tests"):
        (tmp_path / name).symlink_to(ROOT / name)
    (tmp_path / "it's other").mkdir()
    (tmp_path / "it's other/go.mod").write_text("module github.com/cozystack/etcd-operator\n")
    done = subprocess.run(["make", "race", variable], cwd=tmp_path, env={"PATH": os.environ["PATH"]}, capture_output=True, text=True, timeout=60)
    assert done.returncode != 0 and f"race: {variable.split('=')[0]}" in done.stderr and cause in done.stderr
    assert not (tmp_path / "build").exists()


@pytest.fixture(scope="module")
def checkout(tmp_path_factory):
    """A module of empty programs, under an operator's name."""
    folder = tmp_path_factory.mktemp("operator")
    empty = "package main\nfunc main() {}\n"
    files = {"go.mod": f"module {Cozystack.module}\n", Cozystack.manifest: "", "tool/main.go": empty, "api/api.go": "package api\n",
             "main.go": f'package main\nimport _ "{Cozystack.module}/api"\nfunc main() {{}}\n'}
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    script = """. "$0"
        PATH=$PATH:/usr/local/go/bin
        go_as_released build -o manager .
        go_as_released build -o from-file main.go
        go_as_released build -o other ./tool
        CGO_ENABLED=1 go_as_released build -o with-cgo ."""
    subprocess.run(["bash", "-ec", script, ROOT / "tests/tools/go-settings"], cwd=folder, check=True, timeout=300)
    return folder


@pytest.mark.parametrize("program", ["manager", "from-file"])
def test_a_finished_program_is_accepted(checkout, program):
    parsed = options.parse([f"--cozystack={checkout}", f"--cozystack-program={checkout / program}"])
    assert parsed.operators == {Cozystack: (checkout, checkout / program, "an unknown revision")}


@pytest.mark.parametrize("program, cause", [
    ("", "needs COZYSTACK_PROGRAM=FILE"), ("absent", "not a file"), ("tool", "not a file"), ("main.go", "not executable"),
    ("/bin/sh", "not a Go program"), ("other", "etcd-operator/tool, not"), ("with-cgo", "it has CGO_ENABLED=1"),
])
def test_a_wrong_program_is_refused(checkout, monkeypatch, capsys, program, cause):
    monkeypatch.chdir(checkout)
    with pytest.raises(SystemExit, match="2"):
        options.parse(["--cozystack=.", f"--cozystack-program={program}"])
    assert cause in capsys.readouterr().err
