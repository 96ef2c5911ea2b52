"""Turns the runs of results.jsonl into figures and tables. No I/O.

A run has `contender`, `row` and `timed`; `began`, `seconds` and `load` as far as it got; `writer`, the writer's report; and `error` if it failed.
"""
import statistics

from rows import OURS, ROWS

NOTABLE_GAP_S = 0.15


def gaps(run):
    """The intervals between acknowledged writes that reach into the run, as (start, end). The last one ends with the report."""
    if "writer" not in run or "began" not in run:
        return []
    times = [write["ended"] for write in run["writer"]["writes"] if "error" not in write]
    if not times or times[0] > run["began"]:
        times.insert(0, run["began"])
    return [(start, end) for start, end in zip(times, [*times[1:], run["writer"]["until"]]) if end > run["began"]]


def notable_gaps(run):
    return [(start, end) for start, end in gaps(run) if end - start > NOTABLE_GAP_S]


def longest_gap(runs):
    return max((end - start for run in runs for start, end in gaps(run)), default=None)


def count_writes(runs):
    """Returns the acknowledged, the failed and the lost writes. Those of the pause before a row are included."""
    reports = [run["writer"] for run in runs if "writer" in run]
    failed = sum("error" in write for report in reports for write in report["writes"])
    return sum(len(report["writes"]) for report in reports) - failed, failed, sum(report["lost"] for report in reports)


def select(runs, contender, row):
    return [run for run in runs if (run["contender"], run["row"]) == (contender, row) and run["timed"]]


def median(runs):
    seconds = [run["seconds"] for run in runs if "error" not in run]
    return statistics.median(seconds) if seconds else None


def ratio(runs, row):
    """Our median divided by that of the faster operator, or None if either is missing."""
    medians = {contender: median(select(runs, contender, row)) for contender in {run["contender"] for run in runs}}
    ours, theirs = medians.pop(OURS, None), [seconds for seconds in medians.values() if seconds]
    return ours / min(theirs) if ours and theirs else None


def markdown(header, lines):
    return "".join(f"| {' | '.join(line)} |\n" for line in [header, ["---"] * len(header), *lines])


def number(value):
    return "-" if value is None else f"{value:.2f}"


def cell(runs):
    seconds = [run["seconds"] for run in runs if "error" not in run]
    parts = []
    if seconds:
        parts.append(f"**{median(runs):.2f}**" + (f" of {len(seconds)} ({min(seconds):.2f} to {max(seconds):.2f})" if len(seconds) > 1 else ""))
    if len(seconds) < len(runs):
        parts.append(f"{len(runs) - len(seconds)} failed")
    if longest_gap(runs) is not None:
        parts.append(f"gap {longest_gap(runs):.2f}")
    if notable := sum(bool(notable_gaps(run)) for run in runs):
        parts[-1] += f", over {NOTABLE_GAP_S} in {notable} of {len(runs)}"
    return "; ".join(parts) or "not run"


def table(runs):
    contenders = list(dict.fromkeys(run["contender"] for run in runs))
    lines = [[row.title, *(cell(select(runs, contender, name)) for contender in contenders), number(ratio(runs, name))]
             for name, row in ROWS.items() if any(select(runs, contender, name) for contender in contenders)]
    counts = [count_writes([run for run in runs if run["contender"] == contender]) for contender in contenders]
    lines.append(["writes", *("{} acknowledged, {} failed, {} lost".format(*count) for count in counts), "-"])
    columns = None if len(contenders) > 1 else -1  # alone, there is no ratio
    return markdown(["seconds", *contenders, "against the faster operator"][:columns], [line[:columns] for line in lines])


def describe(run):
    """One line for one run."""
    name = f"{run['namespace']}, {ROWS[run['row']].title}{'' if run['timed'] else ' (not counted)'}"
    outcome = f"FAILED: {run['error']}" if "error" in run else f"{run['seconds']:.2f} s (load {run['load']:.1f})"
    if not gaps(run):
        return f"{name}: {outcome}"
    _, failed, lost = count_writes([run])
    return f"{name}: {outcome}; longest gap {longest_gap([run]):.3f} s; {failed} writes failed, {lost} lost"


def problems(runs):
    """What fails the race. A slow result does not."""
    return [describe(run) for run in runs if "error" in run or count_writes([run])[2]]
