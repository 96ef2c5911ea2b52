"""The programs of earlier commits, for tests of upgrades and of stored data."""
import fcntl
import os
import subprocess

import pytest

from .bed import ROOT

FIRST_RELEASE, FIRST_WITH_REQUESTS = "e1081cf", "cf6b3d6"
LAST_WITH_SCRIPT = "e6dc4a58"  # 0.3.0, whose kubectl plugin is a bash script


def require_commit(commit):
    """Skips the test in a shallow clone, or without a clone."""
    if subprocess.run(["git", "-C", ROOT, "cat-file", "-e", f"{commit}^{{commit}}"], capture_output=True, timeout=60).returncode != 0:
        pytest.skip(f"commit {commit} is not in this clone's history")


def file_of(commit, path):
    require_commit(commit)
    return subprocess.run(["git", "-C", ROOT, "show", f"{commit}:{path}"], capture_output=True, text=True, check=True, timeout=60).stdout


def programs_of(commit):
    """Builds them once, and returns their directory."""
    require_commit(commit)
    folder = ROOT / "build/old" / commit
    built = folder / "build/release"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder.with_suffix(".lock"), "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (built / "etcd-usher-exec").exists() or not (built / "etcd-usher").exists():
            sources = subprocess.run(["git", "-C", ROOT, "archive", commit], capture_output=True, check=True, timeout=60).stdout
            subprocess.run(["tar", "-x", "-C", folder], input=sources, check=True, timeout=60)
            environment = {key: value for key, value in os.environ.items() if not key.startswith(("MAKE", "MFLAGS", "FLAVOUR"))}
            made = subprocess.run(["make", "-s", "-j2", "-C", folder, "all"], env=environment, capture_output=True, text=True, timeout=1800)
            assert made.returncode == 0, made.stderr[-2000:]
    return built
