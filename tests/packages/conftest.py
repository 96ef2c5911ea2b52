import contextlib
import shutil
import sys
from pathlib import Path

import pytest

pytest.register_assert_rewrite("child_processes", "plugin_user")
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))
from bed import Bed  # noqa: E402
from bed.plugin import PLUGIN  # noqa: E402
from bed.selection import pytest_configure, pytest_generate_tests  # noqa: E402, F401
from kubectl_stub import pod  # noqa: E402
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


@pytest.fixture
def user(tmp_path, shipped):
    with contextlib.closing(User(tmp_path, shipped)) as user:
        yield user


@pytest.fixture
def user_with(user):
    """user_with(*rules) returns a user whose StatefulSet has three pods. Of the stub's rules, the first that matches applies."""
    def make(*rules):
        user.kubectl.add(pod("etcd-1"), pod("etcd-2"))
        for rule in reversed(rules):
            user.kubectl.on(*rule)
        (user.home / "etcd.db").write_text("snapshot")
        return user
    return make
