import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))
from bed import Bed  # noqa: E402
from bed.selection import pytest_configure, pytest_generate_tests  # noqa: E402, F401


def pytest_terminal_summary(terminalreporter):
    """How many points were tried: the tests may run in other processes, whose prints nobody sees."""
    for report in terminalreporter.stats.get("passed", []):
        for name, text in report.user_properties:
            if name == "summary":
                terminalreporter.write_line(text)


@pytest.fixture
def bed(request):
    bed = Bed(request.param)
    yield bed
    bed.close()
