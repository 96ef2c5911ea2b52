"""The plugin of run-pytest that decides which failures may be retried, and which skips are failures."""
import gc
import os
import subprocess
import sys
from pathlib import Path

import pytest
from pytest_resume import is_reused

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))
from bed.process import WaitExpired  # noqa: E402

# The only skip that no preparation of the machine could avoid: the test does not apply to this processor.
NOT_APPLICABLE = "the limit depends on"
IS_STRICT = os.environ.get("USHER_STRICT") == "1"
CAUSE_END = 450  # characters kept at each end of a long error


def is_expired_wait(error):
    """A wait that expires in the cleanup after another failure does not count: it would hide that failure from the verdict."""
    if not isinstance(error, (WaitExpired, subprocess.TimeoutExpired, TimeoutError)):
        return False
    return error.__context__ is None or is_expired_wait(error.__context__)


def fail_if_avoidable(report):
    reason = report.longrepr[2].removeprefix("Skipped: ")
    if not reason.startswith(NOT_APPLICABLE):
        report.outcome, report.longrepr = "failed", f"E   skipped in a strict run: {reason}"


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    # Formatting a failure calls ast.parse(). In Python 3.11.2, a finalizer that does so meanwhile ends the whole run with a SystemError.
    gc.disable()
    try:
        report = (yield).get_result()
    finally:
        gc.enable()
    report.is_expired_wait = call.excinfo is not None and is_expired_wait(call.excinfo.value)
    if IS_STRICT and report.skipped and not hasattr(report, "wasxfail") and not is_reused(report):
        fail_if_avoidable(report)


def cause_of(report):
    """The error in one line. A long one loses its middle, because a failed command prints its own error last."""
    text = " ".join(line[1:].strip() for line in report.longreprtext.splitlines() if line.startswith("E "))
    return text if len(text) <= 2 * CAUSE_END else f"{text[:CAUSE_END]} [...] {text[-CAUSE_END:]}"


def pytest_terminal_summary(terminalreporter):
    for report in [*terminalreporter.stats.get("failed", []), *terminalreporter.stats.get("error", [])]:
        verdict = "expired" if getattr(report, "is_expired_wait", False) else "failed"
        terminalreporter.write_line(f"{verdict}: {report.nodeid}")
        terminalreporter.write_line(f"cause: {report.nodeid}: {cause_of(report)}")
