"""Runs `kubectl usher` with the contexts of two clusters, on pipes or on a terminal."""
import os
import pty
import shutil
import signal
import subprocess
import threading

import guides
from bed.plugin import PLUGIN
from bed.process import WaitExpired, wait_until


class PluginUser:
    """A user with a working directory, a copy of the plugin, and the contexts west and east."""

    def __init__(self, folder, namespace, west, east):
        self.folder, self.namespace, self.output = folder, namespace, ""
        self.env = guides.kubeconfig(folder / "kubeconfig", namespace, west=west, east=east)
        shutil.copytree(PLUGIN.parent, folder / "bin")
        self.env["PATH"] = f"{folder / 'bin'}:{self.env['PATH']}"

    def usher(self, *words, killed_after=None, killed_when=None, killed_on=None, answers="", stderr=subprocess.STDOUT):
        """Returns the exit status, which is None if the plugin was killed, and its output.

        The plugin is killed after `killed_after` seconds, once `killed_when()` is true, or once it has printed `killed_on`.
        """
        popen = subprocess.Popen(["kubectl", "usher", *words], cwd=self.folder, env=self.env, text=True, stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, stderr=stderr, start_new_session=True)
        try:
            killed_when = killed_when if killed_on is None else lambda: killed_on.encode() in output_so_far(popen)
            if killed_when is not None:
                wait_until(lambda: killed_when() or popen.poll() is not None, "the moment to kill it", 300)
            output, _ = popen.communicate(answers, timeout=0.1 if killed_when is not None else killed_after or 600)
            code = popen.returncode
        except subprocess.TimeoutExpired:
            os.killpg(popen.pid, signal.SIGKILL)
            output, code = popen.communicate()[0], None
        print(f"$ kubectl usher {' '.join(words)}\n{output}[{code}]")
        self.output += output
        if code is None and killed_after is None and killed_when is None:
            raise WaitExpired(f"kubectl usher {' '.join(words)} did not exit")
        return code, output


def output_so_far(popen):
    try:
        return popen.communicate(timeout=1)[0].encode()
    except subprocess.TimeoutExpired as running:
        return running.output or b""


class Terminal:
    """Runs the plugin with a terminal as its input, so that the test can answer its questions."""

    def __init__(self, user, *words):
        self.keyboard, terminal = pty.openpty()
        self.output = ""
        self.popen = subprocess.Popen(["kubectl", "usher", *words], cwd=user.folder, env=user.env, stdin=terminal, stdout=subprocess.PIPE,
                                      stderr=subprocess.STDOUT, text=True, start_new_session=True)
        os.close(terminal)
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        while piece := self.popen.stdout.read(1):
            self.output += piece

    def type(self, text):
        os.write(self.keyboard, text.encode())

    def end(self):
        wait_until(lambda: self.popen.poll() is not None, lambda: f"the plugin exits: {self.output[-2000:]}", 300)
        self.reader.join(30)
        os.close(self.keyboard)
        print(self.output)
        return self.popen.returncode
