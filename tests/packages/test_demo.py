"""`make demo`: it keeps its promises, fails if one is broken, and leaves nothing behind."""
import contextlib
import importlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from bed import call
from bed.bed import BUILD, ROOT
from bed.client import encode
from bed.process import wait_until
from bed.waits import assert_writes_continue


class Demo:
    """One run, in its own process group as at a terminal."""

    def __init__(self, log, build):
        self.log = log
        with open(log, "w") as out:
            self.process = subprocess.Popen([sys.executable, "-B", ROOT / "tests/demo/demo.py", build], env={"PATH": os.environ["PATH"]},
                                            stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True)

    @property
    def text(self):
        return self.log.read_text()

    def signal_group(self, number):
        """Returns False if the group has no process."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)
            return True
        return False

    def assert_exits_cleanly(self, status):
        assert self.process.wait(900) == status, self.text
        assert "Traceback" not in self.text, self.text
        assert not Path(re.search(r"data\s+in\s+(\S+)\.\s", self.text).group(1)).exists()
        wait_until(lambda: not self.signal_group(0), "all processes of the demo have exited")


@pytest.fixture
def start_demo(tmp_path):
    runs = []

    def start(build=BUILD):
        runs.append(Demo(tmp_path / f"demo-{len(runs)}.log", build))
        return runs[-1]
    yield start
    for demo in runs:
        print(demo.text)
        demo.process.terminate()
        demo.process.wait(120)


@pytest.mark.slow
def test_the_demo_keeps_its_promises_beside_a_copy_that_is_interrupted(start_demo):
    demo, copy = start_demo(), start_demo()
    wait_until(lambda: "\n2. " in copy.text or copy.process.poll() is not None, "the copy has a cluster", 600)
    copy.signal_group(signal.SIGINT)
    copy.assert_exits_cleanly(128 + signal.SIGINT)
    assert "PASSED" not in copy.text

    demo.assert_exits_cleanly(0)
    steps = [" ".join(step.split()) for step in re.split(r"^\d\. ", demo.text, flags=re.M)[1:]]
    _, scale_up, scale_down, failover, migration, undelete, verification = steps
    assert "5 voters, 5 healthy" in scale_up
    assert "3 voters, 3 healthy" in scale_down
    assert "3 voters, 3 healthy" in failover and "rejoined as a new member" in failover
    assert re.findall(r"(\w+-\d) +[0-9a-f]+ +(?:leader|voter)", migration) == ["east-0", "east-1", "east-2"]
    assert "wrote 100 of 100 keys" in undelete
    writes = [int(re.search(r"Writes: (\d+)", step).group(1)) for step in steps[1:-1]]
    assert all(writes)
    assert int(re.search(r"all (\d+) acknowledged writes are present", verification).group(1)) >= sum(writes)


def test_the_demo_fails_if_the_agent_does(start_demo, tmp_path):
    agent = tmp_path / "etcd-usher"
    agent.write_text("#!/bin/sh\necho 'this agent is broken' >&2\nexit 1\n")
    agent.chmod(0o755)
    demo = start_demo(tmp_path)
    demo.assert_exits_cleanly(1)
    assert re.search(r"^FAILED: .*this agent is broken", demo.text, re.M) and "OK:" not in demo.text


@pytest.mark.versions("3.4")
def test_the_verification_finds_a_lost_write_and_a_changed_one(bed, monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "tests/demo")
    module = importlib.import_module("demo_cluster")
    cluster = module.Cluster(bed)
    pod, = cluster.endpoints = cluster.machines("west", [0])
    cluster.start(pod)
    cluster.writer.start()
    assert_writes_continue(cluster.writer, 3)
    cluster.writer.stop()
    cluster.require_acknowledged_writes()

    lost, changed = cluster.writer.acknowledged[:2]
    call(pod.client, "/v3/kv/deleterange", {"key": encode(lost)}, timeout=60)
    call(pod.client, "/v3/kv/put", {"key": encode(changed), "value": encode("other")}, timeout=60)
    with pytest.raises(module.BrokenPromise, match=f"^2 of .*{lost}, {changed}$"):
        cluster.require_acknowledged_writes()


@pytest.mark.parametrize("status", [0, 1])
def test_make_demo_shows_the_build_log_only_after_a_failure(tmp_path, status):
    for name in ("Makefile", "tests"):
        (tmp_path / name).symlink_to(ROOT / name)
    build = tmp_path / "build.sh"
    build.write_text(f"#!/bin/sh\necho 'CC agent/main.c'\nexit {status}\n")
    build.chmod(0o755)
    done = subprocess.run(["make", "demo", f"MAKE={build}", "PYTHON=echo"], cwd=tmp_path, env={"PATH": os.environ["PATH"]}, capture_output=True,
                          text=True, timeout=300)
    has_failed = status != 0
    assert (done.returncode != 0) == has_failed, done.stderr
    assert ("CC agent/main.c" in done.stdout + done.stderr) == has_failed
    assert ("demo.py" in done.stdout) != has_failed
