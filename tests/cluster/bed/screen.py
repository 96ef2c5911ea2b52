"""Runs a command on a pseudo-terminal of a given size, and reads what it prints."""
import fcntl
import os
import pty
import select
import struct
import subprocess
import termios
import time

from .process import WaitExpired

LIMIT_S = 60


class Screen:
    """The terminal is the command's controlling one, so a pressed Ctrl-C is a signal."""

    def __init__(self, command, env, columns=100, rows=30):
        self.main, terminal = pty.openpty()
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))
        self.popen = subprocess.Popen(command, stdin=terminal, stdout=terminal, stderr=terminal, start_new_session=True,
                                      env={"LC_ALL": "C.UTF-8", **env}, preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))
        os.close(terminal)
        self.text = ""

    def read(self, until=None):
        """Returns all output so far, once it contains `until`, or the command has closed the terminal."""
        end = time.monotonic() + LIMIT_S
        while until is None or until not in self.text:
            if time.monotonic() >= end:
                raise WaitExpired(self.text)
            if not select.select([self.main], [], [], 0.1)[0]:
                continue
            try:
                data = os.read(self.main, 65536)
            except OSError:  # the other end is closed
                break
            if not data:
                break
            self.text += data.decode().replace("\r\n", "\n")
        return self.text

    def press(self, key):
        os.write(self.main, key)

    def end(self):
        """Returns the output and the exit code."""
        text, code = self.read(), self.popen.wait(LIMIT_S)
        os.close(self.main)
        return text, code
