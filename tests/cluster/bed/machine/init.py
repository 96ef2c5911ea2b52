#!/usr/bin/python3
"""Process 1 of a machine: a small systemd, which supports what the units of the tests need. When it exits, the kernel kills everything else in the
machine. `systemctl`, beside this file, is its client."""
import json
import os
import shlex
import signal
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

UNITS = (Path("/etc/systemd/system"), Path("/lib/systemd/system"))  # the first that has it
LOGS = Path(sys.argv[1])
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def find(name):
    return next((folder / f"{name}.service" for folder in UNITS if (folder / f"{name}.service").exists()), None)


def settings_in(text):
    """KEY=VALUE lines, as units and their files of variables have them."""
    pairs = [line.partition("=") for line in text.splitlines() if "=" in line and not line.startswith("#")]
    return [(key, value) for key, _, value in pairs]


class Unit:
    """A service: it is started again as its unit says, until stop()."""

    def __init__(self, name):
        self.name, self.wanted, self.main, self.thread = name, False, None, None
        self.changed = threading.Condition()
        self.state = "inactive"

    def read(self):
        """Key -> its values, in their order; and the variables of its files."""
        settings, env = {}, {"PATH": PATH}
        for key, value in settings_in(find(self.name).read_text()):
            settings.setdefault(key, []).append(value.replace("%p", self.name).replace("%H", socket.gethostname()))
        env.update(settings_in("\n".join(settings.get("Environment", []))))
        for path in settings.get("EnvironmentFile", []):
            env.update((key, value.strip("\"'")) for key, value in settings_in(Path(path.lstrip("-")).read_text()))
        return settings, env

    def goes_on(self, settings, code):
        how = settings.get("Restart", ["no"])[0]
        return self.wanted and (how == "always" or (how == "on-failure" and code != 0) or (how == "on-abnormal" and code < 0))

    def become(self, state):
        with self.changed:
            self.state = state
            self.changed.notify_all()

    def start(self):
        if not self.wanted:
            self.wanted, self.state = True, "activating"
            self.thread = threading.Thread(target=self.live, daemon=True)
            self.thread.start()

    def wait_started(self):
        """As `systemctl start`: until it is ready, or has failed once."""
        with self.changed:
            self.changed.wait_for(lambda: self.state != "activating")
        return self.state == "active"

    def stop(self):
        self.wanted = False
        if self.thread is not None:
            end(self.main)
            self.thread.join()
        self.become("inactive")

    def live(self):
        while self.wanted:
            settings, env = self.read()
            code = self.once(settings, env)
            if not self.goes_on(settings, code):
                break
            self.become("failed" if code else "inactive")
            pause = time.monotonic() + float(settings.get("RestartSec", ["0.1"])[0])
            while self.wanted and time.monotonic() < pause:
                time.sleep(0.05)
        self.wanted = False
        self.become("inactive")

    def once(self, settings, env):
        user = settings.get("User", ["root"])[0]
        for folder in settings.get("RuntimeDirectory", []):
            subprocess.run(["install", "-d", "-o", user, f"/run/{folder}"], check=True)
        for line in settings.get("ExecStartPre", []):
            if self.wanted and self.run(line.lstrip("-"), user, env) != 0 and not line.startswith("-"):
                return 1
        if settings.get("Type") != ["notify"]:
            return self.run(settings["ExecStart"][0], user, env, lambda: self.become("active"))
        path = f"/run/notify-{self.name}"
        Path(path).unlink(missing_ok=True)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notices:
            notices.bind(path)
            os.chmod(path, 0o666)
            threading.Thread(target=self.listen, args=(notices,), daemon=True).start()
            code = self.run(settings["ExecStart"][0], user, {**env, "NOTIFY_SOCKET": path})
            notices.shutdown(socket.SHUT_RDWR)
        return code

    def listen(self, notices):
        while said := notices.recv(4096):
            if b"READY=1" in said:
                self.become("active")

    def run(self, line, user, env, then=lambda: None):
        if not self.wanted:
            return 1
        words = [part for word in shlex.split(line) for part in (env.get(word[1:], "").split() if word.startswith("$") else [word])]
        self.main = spawn(["setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups", *words], self.name, env)
        then()
        return self.main.wait()


def spawn(command, name, env):
    with open(LOGS / f"{name}.log", "ab") as log:
        return subprocess.Popen(command, env=env, stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)


def end(process):
    """SIGTERM, and SIGKILL when it takes too long."""
    if process is not None and process.poll() is None:
        process.send_signal(signal.SIGTERM)
        try:
            process.wait(30)
        except subprocess.TimeoutExpired:
            process.kill()


def obey(verb, names, flags, units):
    """What `systemctl` prints, or None when all went well."""
    if verb in ("enable", "disable") and "--now" not in flags or verb == "daemon-reload":
        return None
    missing = [name for name in names if find(name) is None]
    if missing:
        return f"Unit {missing[0]}.service not found."
    chosen = [units.setdefault(name, Unit(name)) for name in names]
    if verb in ("stop", "disable", "restart"):
        for unit in chosen:
            unit.stop()
    if verb in ("start", "enable", "restart"):
        for unit in chosen:
            unit.start()
        failed = [unit.name for unit in chosen if "--no-block" not in flags and not unit.wait_started()]
        return f"Job for {failed[0]}.service failed. See {LOGS}/{failed[0]}.log" if failed else None
    return None


def answer(connection, units):
    with connection:
        words = json.loads(connection.makefile().readline())
        names = [word.removesuffix(".service") for word in words[1:] if not word.startswith("-")]
        connection.sendall((obey(words[0], names, words[1:], units) or "").encode())


def main():
    units, orders = {}, socket.socket(socket.AF_UNIX)
    orders.bind("/run/systemctl")
    orders.listen()
    while True:
        threading.Thread(target=answer, args=(orders.accept()[0], units), daemon=True).start()


main()
