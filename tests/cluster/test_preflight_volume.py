"""Preflight's measurement of the volume. It needs no cluster: the endpoint is a closed port on loopback."""
import json
import os
import re
import subprocess

import pytest
from bed.bed import USHER
from bed.process import wait_until

CHECKS = ("fsync-within-limit", "fsync-above-limit", "fsync-not-measured", "disk-slow")


def command(folder, *flags):
    (folder / "data").mkdir(exist_ok=True)
    return [str(USHER), "preflight", "--name=a", "--peer-url=http://127.0.0.1:1", "--client-url=http://127.0.0.1:2",
            "--local-endpoint=http://127.0.0.1:2", "--endpoints=http://127.0.0.1:3", f"--data-dir={folder}/data",
            f"--plan-dir={folder}", "--output=json", *flags]


def findings(words):
    done = subprocess.run(words, env={"PATH": os.environ["PATH"]}, capture_output=True, text=True, timeout=90)
    assert done.returncode == 3, done
    return {finding["name"]: finding["seen"] for finding in json.loads(done.stdout) if finding["name"] in CHECKS}


def delayed(milliseconds):
    return ["strace", "-f", "-qq", "-o", "/dev/null", "-E", "ASAN_OPTIONS=detect_leaks=0", "-e", "trace=fdatasync",
            "-e", f"inject=fdatasync:delay_exit={milliseconds * 1000}"]


@pytest.mark.parametrize("delay_ms, names", [(15, {"fsync-above-limit", "disk-slow"}), (200, {"disk-slow"})])
def test_a_slow_volume_is_reported_with_its_latency(tmp_path, delay_ms, names):
    [(name, seen)] = findings([*delayed(delay_ms), *command(tmp_path)]).items()
    assert name in names and float(re.search(r"took ([0-9.]+) ms", seen)[1]) >= delay_ms, seen
    assert not list((tmp_path / "data").iterdir())


def test_a_stalled_volume_does_not_delay_the_report(tmp_path):
    """strace itself outlives the report, so only the output is awaited."""
    report = tmp_path / "report.json"
    with report.open("w") as out, subprocess.Popen([*delayed(600_000), *command(tmp_path)], env={"PATH": os.environ["PATH"]}, stdout=out) as tracer:
        try:
            wait_until(lambda: report.read_text().endswith("]\n"), "preflight prints its report", 120)
        finally:
            tracer.kill()
    assert "had not returned" in report.read_text()
    assert not list((tmp_path / "data").iterdir())


def test_a_wal_directory_that_etcd_has_yet_to_create_is_measured_in_its_parent(tmp_path):
    (tmp_path / "fast").mkdir()
    seen = " ".join(findings(command(tmp_path, f"--wal-dir={tmp_path}/fast/wal")).values())
    assert f"{tmp_path}/data: fdatasync took" in seen and f"{tmp_path}/fast: fdatasync took" in seen
    assert not list((tmp_path / "fast").iterdir())


def test_a_missing_directory_is_not_measured(tmp_path):
    found = findings(command(tmp_path, f"--data-dir={tmp_path}/missing"))
    assert found == {"fsync-not-measured": f"{tmp_path}/missing: No such file or directory"}


@pytest.mark.parametrize("options, cause", [("ro", "Read-only file system"), ("size=1m", "the volume is full")])
def test_an_unwritable_volume_is_not_measured(tmp_path, options, cause):
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        pytest.skip("needs a mount namespace")
    mount = ["unshare", "--mount", "sh", "-c", f'mount -t tmpfs -o {options} none {tmp_path}/data && exec "$@"', "sh"]
    assert cause in findings([*mount, *command(tmp_path)])["fsync-not-measured"]
