"""Splits a run of etcd-usher into the consecutive steps of its critical path. No I/O.

A step is its name, a pod, and a pattern for the note that ends it. The patterns depend on the wording of the agent's and etcd's logs.
"""
import re
import statistics

from results import markdown, number

SERVES = "etcd: ready to serve client requests"
STARTS = "etcd: starting an etcd server"
ADDS, JOINS, PROMOTED = "usher: add:", "usher: start-joining", "usher: .*was promoted"


def pods_with(notes, pattern, count):
    """The first pods that logged this, padded with None."""
    pods = list(dict.fromkeys(note.who for note in notes if re.match(pattern, note.text)))
    return (pods + [None] * count)[:count]


def pod_start(notes, pod):
    uses_hook = pods_with(notes, "cri: usher-install ", 1) == [None]
    return [
        ("scheduling", pod, "api: scheduled"), ("volume mounts and sandbox", pod, "cri: sandbox runs"),
        *([] if uses_hook else [("install container, until the kubelet goes on", pod, "cri: usher requested")]),
        ("sidecar start", pod, "cri: usher started"),
        (f"{'postStart hook' if uses_hook else 'startup probe'}, until the kubelet goes on", pod, "cri: etcd requested"),
        ("etcd's container starts", pod, "cri: etcd started"),
    ]


def pod_stop(pod):
    return [("command, StatefulSet controller", pod, "api: deletion requested"), ("preStop hook", pod, "cri: etcd stop requested"),
            ("etcd stops", pod, "cri: etcd stopped"), ("sidecar stops", pod, "cri: usher stopped"), ("kubelet removes the pod", pod, "api: gone")]


def restart(notes, pod):
    return [*pod_stop(pod), *pod_start(notes, pod), ("etcd starts, until it serves", pod, SERVES)]


def create(notes):
    (first,), (second, third) = pods_with(notes, SERVES, 1), pods_with(notes, JOINS, 2)
    return [("command", first, "api: created"), *pod_start(notes, first), ("1st: until etcd starts", first, STARTS), ("1st: elects itself", first, SERVES),
            ("2nd: notices the cluster, trial start", second, ADDS), ("2nd: add to promotion", second, PROMOTED), ("etcd's 5 s rule", third, JOINS),
            ("3rd: launcher starts etcd", third, STARTS), ("3rd: start to promotion", third, PROMOTED)]


def grow(notes):
    fourth, fifth = pods_with(notes, JOINS, 2)
    return [("command", fourth, "api: created"), *pod_start(notes, fourth), ("trial start", fourth, ADDS),
            ("4th: add, etcd starts", fourth, STARTS), ("4th: etcd until it serves", fourth, SERVES), ("4th: promotion", fourth, PROMOTED),
            ("5th: notices its turn, add, etcd starts", fifth, STARTS), ("5th: etcd until it serves", fifth, SERVES), ("5th: promotion", fifth, PROMOTED)]


def shrink(notes):
    """Both pods stop at once, so the one that is gone last decides."""
    return pod_stop(*pods_with(reversed(notes), "api: gone", 1))


def leader(notes):
    return restart(notes, *pods_with(notes, "api: deletion requested", 1))


def roll(notes):
    """The clock does not wait for the last pod's readiness."""
    pods = pods_with(notes, "api: deletion requested", 3)
    return [step for pod in pods for step in (*restart(notes, pod), ("readiness probe (two pods)", pod, "api: Ready"))][:-1]


STEPS = {"create": create, "grow": grow, "shrink": shrink, "leader": leader, "roll": roll}


def durations(run, notes):
    """Returns the seconds by step, which add up to the run's time. Steps of the same name are summed.

    A step whose note is missing has None, and its time counts for the next step. So does a step that ended before the previous one.
    """
    took, last, end = {}, run["began"], run["began"] + run["seconds"]
    for name, pod, pattern in STEPS[run["row"]](notes):
        at = next((note.at for note in notes if note.who == pod and note.at >= last and re.match(pattern, note.text)), None)
        took.setdefault(name, None)
        if at is not None:
            at = min(at, end)  # a line may be logged just after the clock has stopped
            took[name], last = (took[name] or 0) + at - last, at
    return {**took, "until the clock stops": end - last, "**total**": run["seconds"]}


def table(title, runs):
    """`runs` are results of durations()."""
    lines = []
    for name in dict.fromkeys(name for run in runs for name in run):
        seconds = [run.get(name) for run in runs]
        known = [each for each in seconds if each is not None]
        lines.append([name, number(statistics.median(known) if known else None), ", ".join(map(number, seconds))])
    return markdown([title, "median", "each run"], lines)
