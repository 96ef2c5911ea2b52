"""A plugin of run-pytest: says what failed when it fails, not only at the end, which a time limit may keep from coming."""
import pytest


class AtOnce:
    def __init__(self, terminal):
        self.terminal = terminal

    def pytest_runtest_logreport(self, report):
        if report.failed:
            why = [line[1:].strip() for line in report.longreprtext.splitlines() if line.startswith("E ")]
            self.terminal.write_line(f"\nfailed just now: {report.nodeid} ({report.when}): {' '.join(why)[:1500]}")


@pytest.hookimpl(trylast=True)  # after the terminal reporter has come
def pytest_configure(config):
    terminal = config.pluginmanager.getplugin("terminalreporter")
    if terminal is not None and not hasattr(config, "workerinput"):
        config.pluginmanager.register(AtOnce(terminal))
