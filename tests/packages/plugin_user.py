"""Runs the kubectl plugin as a user whose kubectl is the stub of kubectl_stub.py."""
import contextlib
import os
import shlex
import signal
import subprocess

from kubectl_stub import OK, Stub


class User:
    """Has installed the plugin by one symbolic link, as krew does."""

    def __init__(self, home, plugin):
        self.home, self.plugin, self.kubectl, self.processes = home, plugin, Stub(home), []

    def close(self):
        for process in self.processes:
            if process.returncode is None:  # until it is reaped, its ID cannot be reused
                with contextlib.suppress(ProcessLookupError), process:
                    os.killpg(process.pid, signal.SIGKILL)
        self.kubectl.close()
        assert not self.kubectl.errors

    def start(self, line, name="kubectl-usher", answer=OK, stdin=subprocess.DEVNULL, **variables):
        """`answer` is the stub's default answer of the agent."""
        if not (self.home / name).exists():
            (self.home / name).symlink_to(os.path.relpath(self.plugin, self.home))
        self.kubectl.answer = answer
        env = {"PATH": f"{self.home}:{os.environ['PATH']}", "HOME": str(self.home), "TMPDIR": str(self.home), **variables}
        self.processes.append(subprocess.Popen(["env", "--default-signal=INT", name, *shlex.split(line)], env=env, cwd=self.home, text=True, stdin=stdin,
                                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True))
        return self.processes[-1]

    def run(self, line, name="kubectl-usher", **options):
        process = self.start(line, name, **options)
        out, err = process.communicate(timeout=120)
        return process.returncode, out, err

    def completes(self, line, name="kubectl_complete-usher"):
        return [candidate.split("\t")[0] for candidate in self.run(line, name)[1].splitlines()]
