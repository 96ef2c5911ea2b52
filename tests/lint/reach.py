#!/usr/bin/python3
"""reach.py BUILD: checks that `init` and the sidecar cannot call the code that reads or writes a backup, so that it runs only in jobs.

It follows the symbols that the objects define and use, from the two entry points. A file counts as a whole, as it does for the linker. A note gives
the size of the membership core, and of all that the two commands reach: those are the two figures to keep small.
"""
import fnmatch
import glob
import subprocess
import sys

ENTRY_POINTS = ["agent/member/join/init_command.c", "agent/sidecar/sidecar_command.c"]
JOBS_ONLY = ["agent/backup/*", "agent/restore/*", "agent/history/*", "agent/import/*", "agent/users/user_sync.c"]
# The tasks decide when a job runs, and read its result.
EXCEPTIONS = ["agent/backup/*_task.c", "agent/backup/rules/*", "agent/backup/continuous/shipper_report.c", "agent/backup/location_finding.c"]


def read_uses(build: str) -> dict[str, dict[str, str]]:
    """For each source: the sources that it uses, each with one of the symbols."""
    sources = {f"{build}/{path[:-2]}.o": path for path in glob.glob("agent/**/*.c", recursive=True) if not path.startswith("agent/launcher/")}
    listing = subprocess.run(["nm", "-A", "-g", "-P", *sources], stdout=subprocess.PIPE, text=True, check=True).stdout
    symbols = [(sources[where.rstrip(":")], name, kind) for where, name, kind, *_ in map(str.split, listing.splitlines())]
    defined = {name: source for source, name, kind in symbols if kind != "U"}
    uses: dict[str, dict[str, str]] = {source: {} for source in sources.values()}
    for source, name, kind in symbols:
        if kind == "U" and name in defined:
            uses[source][defined[name]] = name
    return uses


def find_chains(uses: dict[str, dict[str, str]]) -> dict[str, str]:
    """For each reachable source: the shortest chain of symbols that leads to it."""
    chains, queue = {source: source for source in ENTRY_POINTS}, list(ENTRY_POINTS)
    for source in queue:
        for used, symbol in uses[source].items():
            if used not in chains:
                chains[used] = f"{chains[source]} -> {symbol}"
                queue.append(used)
    return chains


def matches(path: str, patterns: list[str]) -> bool:
    return any(fnmatch.fnmatch(path, pattern) for pattern in patterns)


def count_lines(paths: list[str]) -> int:
    total = 0
    for path in paths:
        with open(path, encoding="utf-8") as file:
            total += len(file.readlines())
    return total


def main() -> int:
    chains = find_chains(read_uses(sys.argv[1]))
    problems = [f"{path} must run only in a job: {chain}" for path, chain in chains.items() if matches(path, JOBS_ONLY) and not matches(path, EXCEPTIONS)]
    core = glob.glob("agent/member/**/*.[ch]", recursive=True) + glob.glob("include/usher/member/**/*.h", recursive=True)
    print(f"note: member/ has {count_lines(core)} lines with its headers; `init` and the sidecar reach {count_lines(list(chains))} lines of .c files")
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
