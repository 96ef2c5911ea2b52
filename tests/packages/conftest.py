import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))
from bed import Bed  # noqa: E402
from bed.selection import pytest_configure, pytest_generate_tests  # noqa: E402, F401


@pytest.fixture
def bed(request):
    bed = Bed(request.param)
    yield bed
    bed.close()
