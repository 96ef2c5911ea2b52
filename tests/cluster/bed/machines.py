"""Machines for the guides, and `Walk`, which runs a guide's blocks on them. Each has its own address, /etc, /var/lib, /run, /usr/local/bin and home, and a
working `systemctl` (machine/init.py). Its processes end with the test."""
import contextlib
import re
import subprocess
import sys
from pathlib import Path

from .bed import ROOT
from .process import Process, wait_until

sys.path.append(str(ROOT / "tests/kube"))
from guides import Guide, is_seen  # noqa: E402

PROGRAMS = Path(__file__).with_name("machine")
ENTER = """
mount -t tmpfs -o mode=755 run /run
mount --bind "$0/etc" /etc
mount --bind "$0/lib" /var/lib
mount --bind "$0/bin" /usr/local/bin
mount --bind "$1" /usr/bin/etcd
hostname "$2"
exec /usr/bin/python3 "$3" "$0/log"
"""
STRICT_SHELL = ("-euo", "pipefail")
ORDINARY_SHELL = ()
LIMIT_S = 400  # for what is typed at once


class Machine:
    """To be started once it is connected to a Network."""
    options = ("--mount", "--net", "--pid", "--uts")

    def __init__(self, bed, name, number):
        self.name, self.set_name, self.ip = name, "machines", bed.address(number)
        self.folder = bed.folder / "machines" / self.ip
        self.client = f"{self.ip}:2379"
        self.wrap, self.process, self.pid = [], None, 0

    def start(self, etcd):
        for part in ("lib", "home", "log"):
            (self.folder / part).mkdir(parents=True)
        for source, part in (("/etc", "etc"), (PROGRAMS, "bin")):
            subprocess.run(["cp", "-a", source, self.folder / part], check=True, timeout=60)
        self.process = Process([*self.wrap, "unshare", "--mount", "--pid", "--uts", "--fork", "--kill-child", "--mount-proc", "sh", "-ec", ENTER,
                                self.folder, etcd, self.name, PROGRAMS / "init.py"], self.folder / "log/init.log", {})

    def wait_started(self):
        children = Path(f"/proc/{self.process.popen.pid}/task/{self.process.popen.pid}/children")
        self.pid = int(wait_until(lambda: children.read_text().split(), "process 1")[0])
        wait_until(self.has_started, self.process.tail)

    def has_started(self):
        return Path(f"/proc/{self.pid}/root/run/systemctl").exists()

    def type(self, text, folder="~", flags=STRICT_SHELL):
        """By the shell of a person who is logged in there as root: the finished process."""
        shell = ["nsenter", "-t", str(self.pid), *self.options, "bash", *flags, "-c", f"cd {folder}\n{text}"]
        env = {"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(self.folder / "home"),
               "MACHINES": str(self.folder.parent)}
        return subprocess.run(shell, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=LIMIT_S,
                              check=False)

    def type_well(self, text, folder="~", flags=STRICT_SHELL):
        """What it prints; it has to end with 0."""
        done = self.type(text, folder, flags)
        assert done.returncode == 0, f"{self.name}: exit status {done.returncode}\n{text}\n{done.stdout}"
        return done.stdout

    def tails(self, lines=15):
        texts = []
        for path in sorted((self.folder / "log").glob("*.log")):
            tail = path.read_text(errors="replace").splitlines()[-lines:]
            texts.append(f"--- {self.name} {path.stem}\n" + "\n".join(line[:400] for line in tail))
        return "\n".join(texts)

    def end(self):
        if self.process is not None:
            self.process.kill()


@contextlib.contextmanager
def machines_of(bed, network, version, *names, node, kind=Machine):
    """They run, each with this etcd, until the test (pytest's `node`) is over; if it failed, their logs are shown."""
    machines = [kind(bed, name, number + 1) for number, name in enumerate(names)]
    try:
        for machine in network.connect(*machines):
            machine.start(bed.etcd_of(version))
        for machine in machines:
            machine.wait_started()
        yield machines
    finally:
        if getattr(node, "report", None) is None or node.report.failed:
            print("\n".join(machine.tails() for machine in machines if machine.process))
        for machine in machines:
            machine.end()


class Walk:
    """One person who follows a guide, at one machine after another. `addresses`: the guide's own -> the machines that stand there."""

    def __init__(self, guide, addresses, flags=STRICT_SHELL):
        self.guide, self.addresses, self.flags = Guide(guide), addresses, flags

    def filled(self, text, **other):
        """With the addresses of these machines, and other words where they are wanted."""
        for here, there in other.items():
            assert here in text, f"{here} is not in: {text}"
            text = text.replace(here, there)
        return re.sub(r"\b10\.0\.\d+\.\d+\b", lambda found: self.addresses[found.group()].ip, text)

    def run(self, where, *machines, folder="~", **other):
        """The block, at each of them; what the last one printed. Whatever the guide shows has to be seen."""
        block, said = self.guide.block(where), ""
        for machine in machines:
            said = machine.type_well(self.filled("\n".join(block.lines), **other), folder, self.flags)
            print(f"== {machine.name}: {where}\n{said}")
            missing = [line for line in block.shown if line.strip() not in ("", "...") and not is_seen(self.filled(line), said)]
            assert not missing, f"{where}: not seen: {missing}\nbut: {said}"
        return said
