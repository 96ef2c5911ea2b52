"""The plugin of run-pytest that decides which failures may be retried, and which skips are failures."""
import gc
import os
import re

import pytest

# An assertion about keys, writes, members or clusters checks an invariant. The pattern is wide, because a false match only costs a retry.
INVARIANT = re.compile(r"keys|acknowledged|lost|hash|revision|members|names\(|ids\b|(member|cluster).?id", re.IGNORECASE)
# Skips that no machine could avoid: the test does not apply to this etcd version or processor.
NOT_APPLICABLE = ("etcd ", "this etcd ", "the limit depends on")
IS_STRICT = os.environ.get("USHER_STRICT") == "1"


def violates_invariant(excinfo, root):
    """Also looks at the callers, so that a timeout of `wait_until(lambda: members == ...)` counts."""
    return excinfo is not None and excinfo.errisinstance(AssertionError) and any(
        INVARIANT.search(str(entry.statement)) for entry in excinfo.traceback if str(entry.path).startswith(str(root)))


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
        report.violates_invariant = report.failed and violates_invariant(call.excinfo, item.config.rootpath)
    finally:
        gc.enable()
    if IS_STRICT and report.skipped and not hasattr(report, "wasxfail"):
        fail_if_avoidable(report)


def pytest_terminal_summary(terminalreporter):
    for report in [*terminalreporter.stats.get("failed", []), *terminalreporter.stats.get("error", [])]:
        if getattr(report, "violates_invariant", False):
            terminalreporter.write_line(f"violated invariant: {report.nodeid}")
