"""Processes that a test starts and ends, by PID; nothing outlives the test."""
import os
import signal
import subprocess
import time

DIE_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]  # a preexec_fn would copy all of Python's pages for each process
IS_SAMPLE = os.environ.get("USHER_SAMPLE") == "1"  # a run against the clock, as `make test` and CI are
IS_CROWDED = IS_SAMPLE or os.environ.get("USHER_STRICT") == "1"  # many tests share the processors, as in `make check` too
# For Go programs of which dozens share the processors: their threads would wake each other for nothing, and memory is cheaper than collecting it.
THRIFTY_GO = {"GOMAXPROCS": "1", "GOGC": "400"}


class WaitExpired(Exception):
    """Something did not happen in time. A busy machine can cause this, so CI may retry the test. It never retries a failed assertion."""


class Process:
    def __init__(self, args, log, env):
        self.log = log
        with open(log, "ab") as out:
            self.popen = subprocess.Popen([*DIE_WITH_PARENT, *(str(arg) for arg in args)], stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                          env={"PATH": os.environ["PATH"], **(THRIFTY_GO if IS_CROWDED else {}), **env})

    @property
    def is_running(self):
        return self.popen.poll() is None

    def signal(self, number):
        if self.is_running:
            self.popen.send_signal(number)

    def stop(self, limit=40.0):
        """SIGTERM, and SIGKILL when that does not end it in time."""
        self.signal(signal.SIGTERM)
        return self.wait(limit)

    def kill_children(self):
        try:
            with open(f"/proc/{self.popen.pid}/task/{self.popen.pid}/children") as listed:
                for pid in listed.read().split() if self.is_running else ():
                    os.kill(int(pid), signal.SIGKILL)
        except (FileNotFoundError, ProcessLookupError):
            pass

    def kill(self):
        self.signal(signal.SIGCONT)
        self.signal(signal.SIGKILL)
        return self.wait(10)

    def wait(self, limit):
        try:
            return self.popen.wait(limit)
        except subprocess.TimeoutExpired:
            self.popen.kill()
            return self.popen.wait(10)

    def tail(self, lines=25):
        try:
            with open(self.log, errors="replace") as text:
                return "".join(line[:400] if line.endswith("\n") else line[:400] + "\n" for line in text.readlines()[-lines:])
        except OSError:
            return ""


def wait_until(condition, what, limit=60.0, every=0.05):
    deadline = time.monotonic() + limit
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() >= deadline:
            raise WaitExpired(f"waited {limit:.0f} s in vain: {what() if callable(what) else what}")
        time.sleep(every)


def unless_refused(question):
    """None where etcd refuses or is not there just now: an election may still be under way after the last pod was ready."""
    try:
        return question()
    except (OSError, RuntimeError):
        return None


def strace_delay(milliseconds):
    return ["-f", "-qq", "-o", "/dev/null", "-e", "trace=fsync,fdatasync",
            "-e", f"inject=fsync,fdatasync:delay_exit={milliseconds * 1000}"]


def words_of(line):
    """What a line of the JSON log says to people: its sentence, what was seen, what to do."""
    return ". ".join(line[key] for key in ("message", "seen", "next") if key in line)
