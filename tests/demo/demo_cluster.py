"""The cluster of `make demo`: real etcd members with their agents, a client that writes, and the commands that an operator runs."""
import base64
import json
import os
import subprocess

import transcript
from bed import Writer
from bed.process import wait_until
from bed.waits import assert_writes_continue

LIMIT_S = 180  # for one command or one wait, on a busy machine
ATTEMPTS = 3
MAY_RETRY = (1, 4)  # the agent's exit codes for a transient failure and for a timeout
WRITE_PAUSE_S = 0.02
WRITER_PREFIX = "key-"
SHOWN_REASONS = ("found", "replace-lost", "add-learner", "promote")


class BrokenPromise(Exception):
    """The cluster did not do what the demo says."""


def require(condition, problem):
    if not condition:
        raise BrokenPromise(problem)


def execute(pod, *words):
    """Runs etcd-usher or etcdctl with the member's settings in the environment, as in the agent's container."""
    flags = (flag.removeprefix("--").split("=", 1) for flag in pod.common())
    settings = {"USHER_" + name.upper().replace("-", "_"): value for name, value in flags}
    env = {"PATH": os.environ["PATH"], **settings, **pod.env(), "USHER_LOG_FORMAT": "text", "USHER_LEAVE_TIMEOUT": "2m"}
    if words[0] == "etcdctl":
        line = ["etcdctl", f"--endpoints={pod.client}", "--dial-timeout=60s", "--command-timeout=60s", *words[1:]]
    else:
        line = [pod.usher, *words[1:]]
    return subprocess.run(line, env=env, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=LIMIT_S)


def run(pod, *words):
    """Shows a command and its output, and returns the output. Each retry is shown too."""
    for _ in range(ATTEMPTS):
        transcript.command(pod.name, words)
        done = execute(pod, *words)
        transcript.output(done.stdout)
        if words[0] == "etcdctl" or done.returncode not in MAY_RETRY:
            break
    require(done.returncode == 0, f"`{' '.join(words)}` exited with {done.returncode} on {pod.name}")
    return done.stdout


def read_values(pod, prefix):
    """A linearizable read with etcd's own client, so that the agent does not vouch for itself."""
    done = execute(pod, "etcdctl", "get", "--prefix", prefix, "--write-out=json")
    require(done.returncode == 0, f"etcdctl cannot read {prefix} from {pod.name}: {done.stdout}")
    pairs = json.loads(done.stdout.splitlines()[-1]).get("kvs", [])
    return {base64.b64decode(pair["key"]).decode(): base64.b64decode(pair.get("value", "")).decode() for pair in pairs}


def require_values(pod, prefix, expected):
    found = read_values(pod, prefix)
    lost = sorted(key for key, value in expected.items() if found.get(key) != value)
    require(not lost, f"{len(lost)} of {len(expected)} keys are missing or have another value on {pod.name}: {', '.join(lost[:5])}")


def show_decisions(pod):
    """The agent's last log line for each membership change."""
    lines = [line for name in ("init.log", "sidecar.log") for line in (pod.folder / name).read_text().splitlines(keepends=True)]
    entries = [json.loads(line) for line in lines if line.startswith("{") and line.endswith("}\n")]
    messages = {entry.get("reason"): entry["message"] for entry in entries}
    for reason in SHOWN_REASONS:
        if reason in messages:
            transcript.log_line(pod.name, messages[reason])


class Cluster:
    def __init__(self, bed):
        self.bed = bed
        self.members = []
        self.endpoints = []  # the members that the client knows
        self.writer = Writer(lambda: [pod.client for pod in self.endpoints], pause=WRITE_PAUSE_S)

    def machines(self, site, ordinals, **flags):
        pods = [self.bed.pod(f"{site}-{ordinal}", site, **flags) for ordinal in ordinals]
        for pod in pods:
            pod.etcd_flags = ["--election-timeout=1000"]  # etcd's default; the shorter one of the tests would flatter the failover
        return pods

    def start(self, pod):
        (pod.folder / "sidecar.log").unlink(missing_ok=True)  # show_decisions() must not show an earlier start
        pod.start().wait_ready(LIMIT_S)
        show_decisions(pod)
        if pod not in self.members:
            self.members.append(pod)

    def leave(self, pod):
        run(pod, "etcd-usher", "leave")
        pod.stop(hook=False)
        self.members.remove(pod)

    def check(self):
        """etcd itself lists exactly the expected members as voters, in one cluster and with the same data."""
        self.bed.check(self.members)

    def show_status(self, is_full=True):
        """The sidecar polls the members, so its status follows a change a moment later."""
        pod, count = self.members[0], len(self.members)
        words = ("etcd-usher", "status", "--output=table")
        summary, text = f"{count} voters, {count} healthy", ""

        def is_current():
            nonlocal text
            text = execute(pod, *words).stdout
            return summary in text
        wait_until(is_current, lambda: f"the status shows {summary}:\n{text}", LIMIT_S, every=0.3)
        transcript.command(pod.name, words if is_full else (*words, "| grep ^quorum"))
        transcript.output(text if is_full else "\n".join(line for line in text.splitlines() if line.startswith("quorum")))

    def take_longest_gap(self):
        """The longest time between two acknowledged writes since the last call. A gap is measured only by the write that ends it."""
        assert_writes_continue(self.writer, 2)
        gap, self.writer.longest_gap = self.writer.longest_gap, 0.0
        return gap

    def require_acknowledged_writes(self):
        require(self.writer.acknowledged, "etcd acknowledged no write")
        for pod in self.members:
            require_values(pod, WRITER_PREFIX, {key: key for key in self.writer.acknowledged})
