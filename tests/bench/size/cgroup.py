"""The memory cgroup of one agent's container. It is a child of the benchmark's own cgroup, whose limits still apply."""
import contextlib
import os
import re
import signal
from pathlib import Path

from bed.process import wait_until


def own_cgroup():
    """None unless it is a writable cgroup v1. In v2, a cgroup that has processes cannot limit its children."""
    line = re.search(r":memory:(.*)", Path("/proc/self/cgroup").read_text())
    path = line and Path("/sys/fs/cgroup/memory" + line[1])
    return path if path and os.access(path, os.W_OK) else None


class MemoryCgroup:
    def __init__(self, name, limit_bytes):
        self.path = own_cgroup() / f"usher-bench-{os.getpid()}-{name}"
        self.path.mkdir()
        (self.path / "memory.limit_in_bytes").write_text(str(limit_bytes))
        (self.path / "memory.swappiness").write_text("0")
        self.prefix = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', self.path / "cgroup.procs"]  # runs a command in the cgroup

    def _counters(self, file):
        return {name: int(value) for name, value in map(str.split, (self.path / file).read_text().splitlines())}

    def usage_bytes(self):
        """The anonymous memory, and that plus the page cache that the kernel must write before it can reclaim it."""
        stat = self._counters("memory.stat")
        anonymous = stat["rss"] + stat["shmem"]
        return anonymous, anonymous + stat["dirty"] + stat["writeback"]

    def oom_kills(self):
        return self._counters("memory.oom_control")["oom_kill"]

    def kill_processes(self):
        def is_empty():
            pids = (self.path / "cgroup.procs").read_text().split()
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid), signal.SIGKILL)
            return not pids
        wait_until(is_empty, f"{self.path} has no processes")

    def close(self):
        self.kill_processes()
        self.path.rmdir()
