#!/usr/bin/python3
"""report.py DIRECTORY: writes the tables and timelines of a race from its raw results, and prints the table. `make race` ends with this."""
import functools
import sys
from pathlib import Path

import breakdown
import results
import timeline
from rows import OURS, ROWS

BEFORE_GAP_S = 2  # kube-proxy may be a second behind the endpoints, so the cause can be that much older than the gap
AFTER_GAP_S = 0.5


def end_of(run):
    return run["failed_at"] if "error" in run else run["began"] + run["ready_s"] + 0.1


def write_timelines(directory, runs, notes_of):
    """One file for each run, and one for each notable gap."""
    for name in ("timelines", "gaps"):
        (directory / name).mkdir(exist_ok=True)
    for number, run in enumerate(runs, 1):
        if "began" not in run:
            continue
        name, notes = f"{number:03}-{run['namespace']}-{run['row']}", notes_of(run["namespace"])
        heading = f"{results.describe(run)}\nleader at the start: {run.get('leader', 'none')}\n"
        text = timeline.render(timeline.between(notes, run["began"], end_of(run)), run["began"])
        (directory / f"timelines/{name}.txt").write_text(f"{heading}seconds from the command\n\n{text}")
        for start, end in results.notable_gaps(run):
            around = timeline.between(sorted([*notes, *timeline.from_writer(run)]), start - BEFORE_GAP_S, end + AFTER_GAP_S)
            (directory / f"gaps/{name}-at-{start - run['began']:.2f}.txt").write_text(
                f"{heading}seconds from the start of a gap of {end - start:.3f} s\n\n{timeline.render(around, start)}")


def breakdown_of(runs, notes_of):
    tables = []
    for name, row in ROWS.items():
        steps = [breakdown.durations(run, timeline.between(notes_of(run["namespace"]), run["began"], end_of(run)))
                 for run in results.select(runs, OURS, name) if "error" not in run]
        if steps:
            tables.append(breakdown.table(row.title, steps))
    return "\n".join([*tables, "-: the step's log line is missing or came earlier, so its time counts for the next step.\n"])


def report(directory):
    """Returns the exit status."""
    runs = timeline.read_jsonl(directory / "results.jsonl")
    if not runs:
        print(f"race: {directory} has no results", file=sys.stderr)
        return 1
    text = "\n".join([*timeline.lines_of(directory / "setup.md"), "", results.table(runs)])
    (directory / "table.md").write_text(text)
    (directory / "runs.txt").write_text("".join(f"{number:03} {results.describe(run)}\n" for number, run in enumerate(runs, 1)))
    print(f"\n{text}", flush=True)

    notes_of = functools.lru_cache(maxsize=None)(functools.partial(timeline.read, directory))
    (directory / "breakdown.md").write_text(breakdown_of(runs, notes_of))
    write_timelines(directory, runs, notes_of)
    gaps = sum(len(results.notable_gaps(run)) for run in runs)
    print(f"Results are in {directory}: see runs.txt, breakdown.md, and gaps/ ({gaps} over {results.NOTABLE_GAP_S} s).", flush=True)
    problems = results.problems(runs)
    for problem in problems:
        print(f"race: {problem}", file=sys.stderr)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(report(Path(sys.argv[1])) if len(sys.argv) == 2 else __doc__)
