"""Runs the kubectl plugin, or one of its functions, as a user whose kubectl is the script of kubectl_stub.py."""
import os
import shlex
import subprocess

from bed.plugin import SCRIPT
from kubectl_stub import KUBECTL


class User:
    """Has installed the plugin by one symbolic link, as krew does."""

    def __init__(self, home, plugin):
        self.home, self.plugin = home, plugin
        (home / "kubectl").write_text(KUBECTL)
        (home / "kubectl").chmod(0o755)
        (home / "calls").touch()

    def start(self, line, name="kubectl-usher", **variables):
        if not (self.home / name).exists():
            (self.home / name).symlink_to(os.path.relpath(self.plugin, self.home))
        env = {"PATH": f"{self.home}:{os.environ['PATH']}", "HOME": str(self.home), "TMPDIR": str(self.home), "BASH_COMPAT": "3.2",
               "ANSWER": '{"ok":true}', **variables}
        return subprocess.Popen(["env", "--default-signal=INT", name, *shlex.split(line)], env=env, cwd=self.home, text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True)

    def run(self, line, name="kubectl-usher", **variables):
        process = self.start(line, name, **variables)
        out, err = process.communicate(timeout=120)
        return process.returncode, out, err

    def completes(self, line, name="kubectl_complete-usher"):
        return [candidate.split("\t")[0] for candidate in self.run(line, name)[1].splitlines()]

    @property
    def calls(self):
        return (self.home / "calls").read_text().splitlines()


def shell(user, script, text=""):
    """Runs SCRIPT with the plugin's functions."""
    (user.home / "functions").write_text(SCRIPT.read_text().replace('\nmain "$@"\n', "\n"))
    done = subprocess.run(["bash", "-c", f". ./functions; set -uo pipefail; {script}"], cwd=user.home, input=text, capture_output=True, text=True, timeout=120,
                          env={"PATH": f"{user.home}:{os.environ['PATH']}", "HOME": str(user.home), "BASH_COMPAT": "3.2"})
    assert not done.stderr
    return done.returncode, done.stdout


def restore_requests(user):
    """The pod and the arguments of each call of `etcd-usher restore`."""
    return [(call.split(" exec -i ")[1].split()[0], call.split("--output=json")[1].strip())
            for call in user.calls if " restore --output=json" in call]
