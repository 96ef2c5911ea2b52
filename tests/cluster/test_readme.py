"""The examples of CONTRIBUTING.md and tests/README.md."""
import contextlib
import os
import re
import signal
import subprocess

import pytest

from bed.bed import BUILD, ROOT

pytestmark = pytest.mark.guide


@pytest.mark.versions("3.4")
def test_try_it_by_hand(bed):
    """Runs the block unchanged, except for its addresses and directories."""
    text = (ROOT / "CONTRIBUTING.md").read_text(encoding="utf-8")
    block = re.search(r"^## Try it by hand\n.*?^```sh\n(.*?)^```", text, re.M | re.S).group(1)
    for here, there in (("127.0.0.2", bed.address(1)), ("127.0.0.3", bed.address(2)), ("/tmp/u", bed.folder), ("build/release", BUILD)):
        assert here in block
        block = block.replace(here, str(there))
    shell = subprocess.Popen(["bash", "-eu", "-c", block], cwd=ROOT, env={"PATH": os.environ["PATH"]}, stdout=subprocess.PIPE, text=True,
                             start_new_session=True)
    try:
        said, _ = shell.communicate(timeout=90)
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(shell.pid, signal.SIGKILL)
    assert shell.returncode == 0
    assert '"healthy_voters":2,' in said, said  # at a terminal it is a table
    assert re.findall(r", started, (\w),", said) == ["a"], said


def test_the_worked_example_is_the_real_test():
    shown, = re.findall(r"^```python\n(.*?)^```", (ROOT / "tests/README.md").read_text(encoding="utf-8"), re.M | re.S)
    _docstring, source = (ROOT / "tests/cluster/test_example.py").read_text(encoding="utf-8").split("\n", 1)
    assert shown == source, "copy tests/cluster/test_example.py, without its first line, into tests/README.md"
