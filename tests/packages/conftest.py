import shutil
import sys
from pathlib import Path

import pytest

pytest.register_assert_rewrite("child_processes", "plugin_user")
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))
from bed import Bed  # noqa: E402
from bed.plugin import PLUGIN  # noqa: E402
from bed.selection import pytest_configure, pytest_generate_tests  # noqa: E402, F401
from kubectl_stub import with_three_pods  # noqa: E402
from plugin_user import User  # noqa: E402


@pytest.fixture
def bed(request):
    bed = Bed(request.param)
    yield bed
    bed.close()


@pytest.fixture(scope="session")
def shipped(tmp_path_factory):
    """The plugin as the single file that is shipped, away from the checkout."""
    return Path(shutil.copy(PLUGIN, tmp_path_factory.mktemp("shipped") / "kubectl-usher"))


@pytest.fixture(params=["awk", pytest.param("original-awk", marks=pytest.mark.slow)])
def user(request, tmp_path, shipped):
    """The awk of macOS is derived from original-awk."""
    (tmp_path / "awk").symlink_to(shutil.which(request.param) or pytest.skip(f"{request.param} is not installed"))
    return User(tmp_path, shipped)


@pytest.fixture
def user_with(tmp_path, shipped):
    """user_with(*cases) returns a user whose kubectl has three pods, and these further cases."""
    def make(*cases):
        user = User(tmp_path, shipped)
        (tmp_path / "kubectl").write_text(with_three_pods(*cases))
        (tmp_path / "etcd.db").write_text("snapshot")
        return user
    return make
