"""run.py check|check-extended [PART...] | parts | extended-parts: runs the suites of suites.py that have not yet passed with their present inputs.

Nothing is retried, and a skip is a failure. Each suite has a log in build/logs. The summary lists what ran, what was reused, and what did not run.
"""
import contextlib
import os
import re
import signal
import subprocess
import sys
import threading
import time
from itertools import chain
from pathlib import Path

import ledger
import rotation
import usage
from suites import CHECK, EXTENDED, Kind

LOGS = Path("build/logs")
BUILD_LIMIT_S = 5400
MOST_SUITES_ON_PODS = 3  # each has its own Kubernetes, so memory and the kernel's limits matter as much as cores
# The kernel divides the CPU among sessions first, so `nice` alone is not enough.
LOW_PRIORITY = "echo 10 2>/dev/null >/proc/self/autogroup; renice -n 10 $$ >/dev/null; "
LOW_PRIORITY_LIMIT_S = 4 * 3600  # such a suite gets little CPU beside the scenarios on etcd
# Go's runtime sleeps for 20 us at a time, and each wakeup is costly in a virtual machine. Timers that may expire 4 ms late halve the context switches.
FEWER_WAKEUPS = "echo 4000000 2>/dev/null >/proc/self/timerslack_ns; chrt --batch --pid 0 $$; "
PROGRAMS = "make -j2 all test-programs"
TOOLS = {
    Kind.CLUSTER: "make cluster-tools plugin",
    # The image is built once, because a second build would replace its file while the other suite reads it.
    Kind.PODS: f"tests/tools/deps charts kube && tests/kube/can-run && make tools plugin && tests/kube/prepare >{ledger.FOLDER}/image",
}


def last_count(text, word):
    """The last number before the word, as in "12 passed" or "states 0 failed"."""
    numbers = re.findall(rf"(\d+) {word}\b", text)
    return int(numbers[-1]) if numbers else 0


def usable_cores():
    """Raises ValueError if CORES is invalid."""
    given = os.environ.get("CORES") or str(len(os.sched_getaffinity(0)))
    if not given.isdecimal() or int(given) == 0:
        raise ValueError(f"CORES must be a positive whole number, not '{given}'")
    return int(given)


def log_of(name):
    return LOGS / f"{name}.log"


def show_failure(name, status):
    last_lines = log_of(name).read_text(errors="replace").splitlines()[-60:]
    cause = "time limit reached" if status == 124 else f"exit {status}"
    print("\n".join([f"---- {name} failed ({cause}), the end of {log_of(name)}:", *last_lines, "----"]), flush=True)


def describe(name, record):
    reused = f", without {record['reused']} tests that had passed" if record.get("reused") else ""
    return f"{name:<20} {record['passed']:5} passed, {record['failed']} failed  ({record['seconds']} s{reused})"


class Check:
    """One run. `reused` and `ran` map a suite's name to its record. `costs` has a line for each build and suite that has ended."""

    def __init__(self, suites):
        self.suites = suites
        self.commit = ledger.git("rev-parse", "--short=8", "HEAD") + (", with uncommitted changes" if ledger.git("status", "--porcelain") else "")
        self.rotation = rotation.current()
        self.cores = usable_cores()
        # Before the build, so that a source file that changes later cannot be recorded as tested.
        self.inputs = {suite.name: ledger.fingerprint(suite) for suite in suites}
        self.shared = {suite.name: ledger.shared_fingerprint(suite) for suite in suites}
        self.reused = {suite.name: record for suite in suites if (record := ledger.earlier_pass(suite, self.inputs[suite.name], self.rotation))}
        self.ran, self.costs = {}, []
        self.running_pids, self.is_interrupted = set(), False
        self.began = usage.read()

    def interrupt(self, *_):
        self.is_interrupted = True
        for pid in list(self.running_pids):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGTERM)

    def execute(self, name, command, limit_s, **variables):
        """Returns the exit status. `timeout` passes a signal on to all the command's processes."""
        began = usage.read()
        with open(log_of(name), "wb") as log:
            process = subprocess.Popen(["timeout", "--kill-after=30", str(limit_s), "bash", "-c", command], stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=log, env={**os.environ, **variables}, start_new_session=True)
        self.running_pids.add(process.pid)
        if self.is_interrupted:
            self.interrupt()
        _, status, resources = os.wait4(process.pid, 0)  # unlike Popen.wait(), this returns the CPU time
        self.running_pids.remove(process.pid)
        process.returncode = os.waitstatus_to_exitcode(status)
        self.note_cost(name, began, resources.ru_utime + resources.ru_stime)
        return process.returncode

    def note_cost(self, name, began, cpu_s):
        machine = usage.between(began, usage.read())
        minute = (began.at_s - self.began.at_s) / 60
        self.costs.append(f"{name:<20} from minute {minute:3.0f}, {machine.seconds:5.0f} s, {cpu_s:5.0f} s of CPU; machine: {machine}")

    def build(self, name, command):
        print(f"now building {name}", flush=True)
        status = self.execute(f"build-{name}", command, BUILD_LIMIT_S)
        if status != 0 and not self.is_interrupted:
            show_failure(f"build-{name}", status)
        return status == 0

    def variables_of(self, suite):
        variables = {"USHER_STRICT": "1", "USHER_PASSED": str(ledger.passed_tests(suite)), "USHER_INPUTS": self.shared[suite.name]}
        if suite.kind == Kind.CLUSTER:
            variables["USHER_ROTATION"] = str(self.rotation)
        if suite.kind == Kind.PODS:
            variables["USHER_IMAGE"] = (ledger.FOLDER / "image").read_text().strip()
        return variables

    def run_suite(self, suite):
        ledger.forget(suite)
        began = time.monotonic()
        priority, limit_s = (LOW_PRIORITY, LOW_PRIORITY_LIMIT_S) if suite.kind == Kind.COMPUTING else (FEWER_WAKEUPS, suite.limit_s)
        status = self.execute(suite.name, priority + suite.command, limit_s, **self.variables_of(suite))
        is_unchanged = ledger.fingerprint(suite) == self.inputs[suite.name]
        if not is_unchanged:
            ledger.passed_tests(suite).unlink(missing_ok=True)
        if status != 0 and self.is_interrupted:
            return
        text = log_of(suite.name).read_text(errors="replace")
        record = {"passed": last_count(text, "passed"), "failed": last_count(text, "failed"), "seconds": round(time.monotonic() - began),
                  "reused": last_count(text, "reused"), "commit": self.commit, "rotation": self.rotation, "inputs": self.inputs[suite.name]}
        if status != 0 or record["failed"] or not record["passed"]:
            record["failed"] = max(record["failed"], 1)
            show_failure(suite.name, status)
        elif is_unchanged:
            ledger.write(suite.name, record)
        self.ran[suite.name] = record
        print(describe(suite.name, record), flush=True)

    def work(self, queue):
        while not self.is_interrupted and (suite := next(queue, None)):
            self.run_suite(suite)

    def due(self, kind):
        return [suite for suite in self.suites if suite.kind == kind and suite.name not in self.reused]

    def queue_of(self, kind):
        """Builds the tools that the suites need. If that fails, they are left out, and the summary lists them as not run."""
        suites = self.due(kind)
        is_ready = suites and not self.is_interrupted and (kind not in TOOLS or self.build(f"{kind.name.lower()}-tools", TOOLS[kind]))
        return iter(suites if is_ready else [])

    def start(self, queue):
        thread = threading.Thread(target=self.work, args=(queue,))
        thread.start()
        return thread

    def run(self):
        """Each core runs one suite at a time. Beside them, one suite that only computes gets the CPU time that they leave.

        It needs no tools, so it also gets what their builds leave. The suites on pods leave the most, so they come before the scenarios on etcd."""
        if len(self.reused) == len(self.suites) or not self.build("programs", PROGRAMS):
            return
        threads = [self.start(self.queue_of(Kind.COMPUTING))]
        quick, pods, cluster = map(self.queue_of, (Kind.QUICK, Kind.PODS, Kind.CLUSTER))
        threads += [self.start(chain(quick, pods if core < MOST_SUITES_ON_PODS else (), cluster)) for core in range(self.cores)]
        for thread in threads:
            thread.join()

    def summarize(self, others):
        """Returns the exit status. `others` has the suites that were not asked for, under the target that runs them."""
        missing = [suite.name for suite in self.suites if suite.name not in self.ran and suite.name not in self.reused]
        machine = usage.between(self.began, usage.read())
        print(f"\ncommit {self.commit}; USHER_ROTATION={self.rotation}; CORES={self.cores}; {machine.seconds / 60:.0f} min; machine: {machine}")
        for line in self.costs:
            print(f"cost:    {line}")
        for name, record in self.ran.items():
            print(f"ran:     {describe(name, record)}")
        for name, record in self.reused.items():
            print(f"reused:  {describe(name, record)}, from commit {record['commit']}")
        for cause, names in {"interrupted" if self.is_interrupted else "a build failed": missing, **others}.items():
            if names:
                print(f"not run: {' '.join(names)} ({cause})")
        records = {**self.ran, **self.reused}
        passed, failed = (sum(record[count] for record in records.values()) for count in ("passed", "failed"))
        sys.stdout.flush()
        return subprocess.run(["tests/summary", str(passed), str(failed + len(missing)), *filter(Path.exists, map(log_of, records))]).returncode


def suites_of(parts):
    return [suite for suites in parts for suite in suites]


def main(target, *names):
    if target in ("parts", "extended-parts"):
        print(*(CHECK if target == "parts" else EXTENDED), sep="\n")
        return 0
    parts = {**CHECK, **EXTENDED}
    for name in names:
        if name not in parts:
            print(f"make {target} has no part '{name}'. The parts are: {' '.join(parts)}", file=sys.stderr)
            return 2
    for folder in (LOGS, ledger.FOLDER):
        folder.mkdir(parents=True, exist_ok=True)
    suites = suites_of(parts[name] for name in dict.fromkeys(names or (CHECK if target == "check" else EXTENDED)))
    try:
        check = Check(suites)
    except subprocess.CalledProcessError as error:
        print(f"make {target} needs a git clone, because it builds older commits: {error.stderr.strip()}", file=sys.stderr)
        return 2
    except ValueError as error:
        print(f"make {target}: {error}", file=sys.stderr)
        return 2
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, check.interrupt)
    check.run()
    return check.summarize({f"make {other}": [suite.name for suite in suites_of(table.values()) if suite not in suites]
                            for other, table in (("check", CHECK), ("check-extended", EXTENDED))})


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
