"""Runs and inspects the processes that a test starts."""
import subprocess


def output_of(*words, **more):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=900, check=False, **more)
    assert done.returncode == 0, f"{words}\n{done.stdout[-3000:]}{done.stderr[-6000:]}"
    return done.stdout


def is_running(pid):
    state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], capture_output=True, text=True).stdout.strip()
    return state[:1] not in ("", "Z")
