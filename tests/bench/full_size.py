#!/usr/bin/python3
"""Measures routine operations on a large database under steady writes, each beside the same operation with etcd's own tools.

It needs `make all`, root and cgroup v1, and keeps the data in TMPDIR. A failed operation fails the command; a missed goal does not.
SIGUSR1 abandons the current step, and goes on with the next."""
import argparse
import contextlib
import dataclasses
import json
import shutil
import signal
import sys
import tempfile
import time
import traceback
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/cluster"))
from bed.bed import USHER, Bed  # noqa: E402
from measure import Table  # noqa: E402
from size.cgroup import MemoryCgroup, own_cgroup  # noqa: E402
from size.cluster import Cluster  # noqa: E402
from size.data import database_bytes  # noqa: E402
from size.meter import Result  # noqa: E402
from size.steps import Steps  # noqa: E402

# The references come last, so that a run that is cut short has the agent's results. Only that of the join needs the single member of the start.
# The defragmentation makes the database smaller, and the restore brings it back to its full size.
ORDER = ["join_reference", "join", "restart", "snapshot", "fold", "defrag", "restore",
         "restart_reference", "snapshot_reference", "defrag_reference", "restore_reference"]
STEPS = [name for name in ORDER if not name.endswith("_reference")]
RATIO_GOAL, GROWTH_GOAL = 1.1, 1.2  # ten times the data may take twelve times as long
# The peak is in a restore: three archives, three new databases, the staged snapshot and the backup.
DISK_FACTOR, WAL_MB = 7.4, 2000
MB, MIB = 1000 * 1000, 1024 * 1024


def describe(result):
    return (f"{result.seconds:.1f} s; longest write gap {result.write_gap_s:.2f} s; {result.lost_writes} of {result.writes} writes lost; "
            f"agent {result.agent_anonymous / MIB:.1f} MiB, {result.agent_with_dirty / MIB:.1f} with dirty pages, {result.oom_kills} OOM kills; "
            f"etcd {result.etcd_anonymous / MB:.0f} MB, {result.etcd_resident / MB:.0f} with mapped files; volume {result.volume / MB:.0f} MB")


class Report:
    """Prints and saves each result at once, so that an interrupted run keeps what it has measured."""

    def __init__(self, folder):
        self.folder, self.rows = folder, []
        folder.mkdir(parents=True, exist_ok=True)

    def add(self, megabytes, step, result, failure=None):
        self.rows.append({"megabytes": megabytes, "step": step, "failure": failure, **dataclasses.asdict(result)})
        (self.folder / "results.json").write_text(json.dumps(self.rows, indent=1) + "\n")
        outcome = f"FAILED, with {result.oom_kills} OOM kills: {failure}" if failure else describe(result)
        print(f"{time.strftime('%T')} {megabytes} MB, {step}: {outcome}", flush=True)

    def add_exception(self, megabytes, step, result, error):
        (self.folder / f"{megabytes}-{step}-failure.log").write_text("".join(traceback.format_exception(error)))
        self.add(megabytes, step, result, f"{type(error).__name__}: {error}")

    def save_logs(self, megabytes, bed):
        for log in [*bed.folder.glob("*.log"), *bed.folder.glob("*/*.log")]:
            shutil.copy(log, self.folder / "-".join([str(megabytes), *log.relative_to(bed.folder).parts]))

    def failures(self):
        return [f"{row['step']} at {row['megabytes']} MB" for row in self.rows if row["failure"]]

    def show(self):
        table, seconds = Table(), {(row["step"], row["megabytes"]): row["seconds"] for row in self.rows if not row["failure"]}
        for step in STEPS:
            sizes = sorted(size for name, size in seconds if name == step)
            for size in sizes:
                if reference := seconds.get((f"{step}_reference", size)):
                    table.ratio(step, f"{size} MB: agent / reference", [seconds[step, size]], [reference], RATIO_GOAL, "s")
            for small, large in zip(sizes, sizes[1:]):
                table.ratio(step, f"growth: {large} MB / {small} MB", [seconds[step, large]], [seconds[step, small]], GROWTH_GOAL * large / small, "s")
        table.show()
        print(f"failed: {', '.join(self.failures()) or 'none'}\nresults and logs: {self.folder}")


@contextlib.contextmanager
def filled_cluster(megabytes, memory_mib, report):
    with contextlib.ExitStack() as cleanup:
        bed = cleanup.enter_context(contextlib.closing(Bed()))
        cleanup.callback(report.save_logs, megabytes, bed)
        pods, began = bed.set(3), time.monotonic()
        cgroups = [cleanup.enter_context(contextlib.closing(MemoryCgroup(pod.name, memory_mib * MIB))) for pod in pods]
        cluster = cleanup.enter_context(contextlib.closing(Cluster(pods, cgroups, megabytes * MB)))
        cluster.fill()
        print(f"{time.strftime('%T')} filled etcd {bed.release_of(bed.version)} with {cluster.keys} keys, {database_bytes(pods[0]) / MB:.0f} MB, "
              f"in {time.monotonic() - began:.0f} s. Its files and logs are in {bed.folder}", flush=True)
        yield cluster


def measure(megabytes, options, report):
    wanted = options.steps | {f"{step}_reference" for step in options.references}
    with filled_cluster(megabytes, options.memory_mib, report) as cluster:
        steps = Steps(cluster)
        signal.signal(signal.SIGUSR1, lambda *_: cluster.faults.append("abandoned on SIGUSR1"))
        for step in [name for name in ORDER if name in wanted]:
            result = Result()
            try:
                steps.run(step, result)
                report.add(megabytes, step, result)
            except Exception as error:
                report.add_exception(megabytes, step, result, error)


def step_names(text):
    names = set(text.split(",")) - {""}
    if not names <= set(STEPS):
        raise argparse.ArgumentTypeError(f"expected some of {','.join(STEPS)}")
    return names


def size_list(text):
    sizes = sorted(set(map(int, text.split(","))))
    if sizes[0] < 40 or sizes[-1] > 8000:
        raise argparse.ArgumentTypeError("expected sizes from 40 to 8000")
    return sizes


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--megabytes", type=size_list, default="800,8000", help="the sizes of the database")
    parser.add_argument("--steps", type=step_names, default="join,restart,snapshot,defrag,restore", help="also: fold. restore and fold imply snapshot")
    parser.add_argument("--references", type=step_names, default="join,restart,snapshot,defrag,restore", help="the steps to repeat with etcd's tools")
    parser.add_argument("--memory-mib", type=int, default=64, help="the memory limit of each agent")
    parser.add_argument("--output", type=Path, default=ROOT / "build/full-size" / time.strftime("%Y%m%d-%H%M%S"), help="for results and logs")
    options = parser.parse_args()
    options.references &= options.steps
    if "defrag" in options.steps and "restore" not in options.steps and options.references & {"restart", "snapshot"}:
        parser.error("after defrag, the references of restart and snapshot need the step restore, which brings back the full size")
    if options.steps & {"restore", "fold"}:
        options.steps.add("snapshot")
    return options


def check_machine(megabytes):
    missing = [str(program) for program in (USHER, "etcdctl", "age", "curl") if not shutil.which(program)]
    free_mb, needed_mb = shutil.disk_usage(tempfile.gettempdir()).free / MB, DISK_FACTOR * megabytes + WAL_MB
    if missing:
        sys.exit(f"cannot find {', '.join(missing)}: run `make deps all`")
    if own_cgroup() is None:
        sys.exit("cannot create a memory cgroup: run this as root, on a machine with cgroup v1")
    if free_mb < needed_mb:
        sys.exit(f"a database of {megabytes} MB needs {needed_mb:.0f} MB in {tempfile.gettempdir()}, and {free_mb:.0f} MB are free: "
                 "lower --megabytes, or set TMPDIR")


def main():
    options = parse_options()
    check_machine(options.megabytes[-1])
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the data and the cgroups are removed
    signal.signal(signal.SIGUSR1, signal.SIG_IGN)  # until the first step
    report = Report(options.output)
    try:
        for megabytes in options.megabytes:
            try:
                measure(megabytes, options, report)
            except Exception as error:
                report.add_exception(megabytes, "setup", Result(), error)
    finally:
        report.show()
    return 1 if report.failures() else 0


if __name__ == "__main__":
    sys.exit(main())
