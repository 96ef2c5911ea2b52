"""The plugin of run-pytest with which `make check` resumes a suite: a test that has passed with its present inputs is reported as `reused`.

USHER_PASSED names the file of passes, and USHER_INPUTS is the fingerprint of all inputs except the test files. Without them, every test runs.
"""
import functools
import hashlib
import os
import re
from pathlib import Path

import pytest

REUSED = "has passed with the same inputs"


@functools.cache
def source_of(path):
    return path.read_text(encoding="utf-8")


@functools.cache
def sources_for(path):
    """The text of a test file, and of those in its directory that it names, directly or through another."""
    found = [path]
    for file in found:
        named = {path.with_name(f"{name}.py") for name in re.findall(r"\btest_\w+", source_of(file))}
        found += sorted(other for other in named if other not in found and other.exists())
    return "".join(map(source_of, found))


class Resume:
    def __init__(self, file, inputs):
        self.file, self.inputs = file, inputs
        self.passed = set(file.read_text().split()) if file.exists() else set()
        self.keys, self.called = {}, set()

    def add(self, item):
        sources = sources_for(Path(item.path))
        if re.search(r"test_\w*\*", sources):
            return  # it reads test files that it does not name
        self.keys[item] = hashlib.sha256(f"{self.inputs} {item.nodeid} {sources}".encode()).hexdigest()
        if self.keys[item] in self.passed:
            item.add_marker(pytest.mark.skip(reason=REUSED))

    @pytest.hookimpl(hookwrapper=True)
    def pytest_runtest_makereport(self, item):
        report = (yield).get_result()
        if report.passed and report.when == "call":
            self.called.add(item)
        if report.passed and report.when == "teardown" and item in self.called and item in self.keys:
            with open(self.file, "a") as file:
                file.write(f"{self.keys[item]}\n")


def is_reused(report):
    return report.skipped and REUSED in str(report.longrepr)


def pytest_collection_finish(session):
    # A pytest that a test starts must not inherit these.
    file, inputs = os.environ.pop("USHER_PASSED", None), os.environ.pop("USHER_INPUTS", None)
    if file and inputs:
        resume = Resume(Path(file).resolve(), inputs)
        session.config.pluginmanager.register(resume)
        for item in session.items:
            resume.add(item)


@pytest.hookimpl(tryfirst=True)
def pytest_report_teststatus(report):
    return ("reused", "r", "REUSED") if is_reused(report) else None
