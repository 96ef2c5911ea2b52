"""What the test runners retry, and what their summaries say."""
import os
import subprocess
import textwrap
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[2]
HEAD = """
import pathlib, socket, subprocess, pytest
from bed.process import wait_until
def fails_once():
    mark = pathlib.Path(__file__).with_name("failed")
    is_first = not mark.exists()
    mark.touch()
    return is_first
def expire(): wait_until(lambda: False, "nothing", limit=0)
"""


def run(*command, **env):
    inherited = {name: value for name, value in os.environ.items() if not name.startswith(("USHER_", "PYTEST_"))}
    done = subprocess.run(list(map(str, command)), env={**inherited, **env}, capture_output=True, text=True, timeout=300)
    return done.returncode, done.stdout.splitlines()


def run_test(folder, body, *flags, **env):
    (folder / "test_it.py").write_text(f"{HEAD}def test_passes(): pass\ndef test_it():\n{textwrap.indent(textwrap.dedent(body), '    ')}\n")
    return run(ROOT / "tests/run-pytest", f"--rootdir={folder}", *flags, folder / "test_it.py", **env)


def named(lines, label):
    return [line.rsplit("::", 1)[1] for line in lines if line.startswith(f"{label}: ")]


@pytest.mark.parametrize("body, flags", [
    ("if fails_once(): expire()", ()),
    ("if fails_once(): expire()", ("-n", "1")),
    ("if fails_once(): subprocess.run(['sleep', '60'], timeout=0.01)", ()),
    ("ends = socket.socketpair()\nends[0].settimeout(0.01)\nif fails_once(): ends[0].recv(1)", ())], ids=["condition", "in-a-worker", "command", "request"])
def test_an_expired_wait_is_retried_and_named(tmp_path, body, flags):
    code, lines = run_test(tmp_path, body, *flags)
    assert (code, lines[-1], named(lines, "retried")) == (0, "2 passed, 0 failed", ["test_it"])


@pytest.mark.parametrize("body, flags", [
    ("assert not fails_once(), 'both went'", ("-n", "1")),
    ("if fails_once(): raise RuntimeError('etcdserver: request timed out')", ()),
    ("def condition():\n    assert not fails_once()\n    return True\nwait_until(condition, 'nothing')", ()),
    ("if fails_once():\n    try: assert False\n    finally: expire()", ())], ids=["assertion", "error", "inside-a-wait", "before-a-wait"])
def test_no_other_failure_is_retried(tmp_path, body, flags):
    code, lines = run_test(tmp_path, body, *flags)
    assert (code, lines[-1], named(lines, "failed")) == (1, "1 passed, 1 failed", ["test_it"])


def test_an_expired_wait_does_not_get_another_test_retried(tmp_path):
    (tmp_path / "test_other.py").write_text(f"{HEAD}def test_other(): expire()\n")
    code, lines = run_test(tmp_path, "assert not fails_once()", tmp_path / "test_other.py")
    assert (code, lines[-1], named(lines, "retried")) == (1, "1 passed, 2 failed", [])


def test_a_strict_run_retries_nothing(tmp_path):
    code, lines = run_test(tmp_path, "if fails_once(): expire()", USHER_STRICT="1")
    assert (code, lines[-1], named(lines, "expired")) == (1, "1 passed, 1 failed", ["test_it"])


@pytest.mark.parametrize("reason, strict, failed", [("needs root", "1", 1), ("needs root", "", 0), ("etcd never missed its entry", "1", 1),
                                                    ("the limit depends on the page size", "1", 0)])
def test_a_strict_run_fails_on_a_skip_that_another_machine_would_avoid(tmp_path, reason, strict, failed):
    code, lines = run_test(tmp_path, f"pytest.skip({reason!r})", USHER_STRICT=strict)
    assert (code, lines[-1]) == (failed, f"1 passed, {failed} failed")


def test_a_finalizer_that_parses_python_does_not_end_the_run(tmp_path):
    """Python itself parses source code when it prints an exception that a finalizer has raised."""
    code, lines = run_test(tmp_path, """
        import ast, gc
        class Garbage:
            def __init__(self): self.cycle = self
            def __del__(self): ast.parse("1"), Garbage()
        Garbage()
        gc.set_threshold(20)
        assert False""", USHER_STRICT="1")
    assert (code, lines[-1]) == (1, "1 passed, 1 failed") and not [line for line in lines if "INTERNALERROR" in line]


def test_a_c_test_is_never_retried(tmp_path):
    program = tmp_path / "program"
    program.write_text('#!/bin/sh\nif mkdir "$0.failed"; then echo "not ok 1 - it"; exit 1; fi\necho "ok 1 - it"\n')
    program.chmod(0o755)
    assert run(ROOT / "tests/run-cmocka", "unit", program)[1][-2:] == [f"failed: {program} it", "unit: 0 passed, 1 failed"]


def test_the_summary_shows_both_ends_of_a_long_error(tmp_path):
    _, lines = run_test(tmp_path, "raise RuntimeError('first\\n' + 'middle\\n' * 1000 + 'last')")
    (tmp_path / "log").write_text("\n".join(lines))
    cause, = [line for line in run(ROOT / "tests/summary", 1, 1, tmp_path / "log")[1] if line.startswith("cause: ")]
    assert "::test_it: RuntimeError: first middle" in cause and cause.endswith("middle last") and len(cause) < 1000


def test_the_summary_repeats_samples_and_retries(tmp_path):
    (tmp_path / "a").write_text("noise\nretried: one\nsample: a third\n")
    (tmp_path / "b").write_text("retried: one\nretried: two\nMISSED a.c:1\n")
    assert run(ROOT / "tests/summary", 5, 0, tmp_path / "a", tmp_path / "b") == (
        0, ["sample: a third", "survived: a.c:1", "retried: one", "retried: two", "retries: 2", "5 passed, 0 failed"])
    assert run(ROOT / "tests/summary", 0, 0) == (1, ["retries: 0", "0 passed, 0 failed"])
