#!/usr/bin/python3
"""circles.py BUILD: no files of the agent call each other in a ring, by what their objects define and ask for. Each ring that is found is told with
what is asked of whom; ends with 1 when there was one."""
import collections
import glob
import os
import subprocess
import sys
import tempfile

# Rooms that are still to be mended. One that has no ring any more has to go from here: the rule fails until it does.
STILL_IN_CIRCLES = []


def objects_of(build, folder):
    """Source -> object. The launcher is linked from its sources at once, so its objects are made here."""
    objects = {}
    for source in sorted(glob.glob("agent/**/*.c", recursive=True)):
        objects[source] = os.path.join(build, source[:-2] + ".o")
        if source.startswith("agent/launcher/"):
            objects[source] = os.path.join(folder, os.path.basename(source) + ".o")
            subprocess.run(["gcc", "-std=c17", "-D_GNU_SOURCE", "-Iinclude", "-w", "-c", source, "-o", objects[source]], check=True)
        elif not os.path.exists(objects[source]):
            sys.exit(f"{objects[source]} was not built")
    return objects


def calls_of(objects):
    """calls[a][b]: what file a asks of file b. The launcher is a program of its own: its names are no names of ours."""
    defined, asked = {}, collections.defaultdict(set)
    source_of = {item: source for source, item in objects.items()}
    listing = subprocess.run(["nm", "-A", "-g", *source_of], capture_output=True, text=True, check=True).stdout
    for line in listing.splitlines():
        source = source_of[line.split(":")[0]]
        kind, name = line.split()[-2:]
        program = source.startswith("agent/launcher/")
        if kind in "Uwv":
            asked[source].add((program, name))
        else:
            defined[program, name] = source
    calls = {source: collections.defaultdict(list) for source in objects}
    for source, names in asked.items():
        for key in sorted(names):
            if defined.get(key, source) != source:
                calls[source][defined[key]].append(key[1])
    return calls


def ring_through(calls, start):
    """The shortest way from a file back to itself, as a list that begins and ends with it; None when there is none."""
    came_from, line = {}, [start]
    for source in line:
        for other in calls[source]:
            if other == start:
                ring = [start, source]
                while ring[-1] != start:
                    ring.append(came_from[ring[-1]])
                return ring[::-1]
            if other not in came_from:
                came_from[other] = source
                line.append(other)
    return None


def tell(calls, ring):
    steps = [f" -> {b} ({', '.join(calls[a][b])})" for a, b in zip(ring, ring[1:])]
    return ring[0] + "".join(steps)


def main():
    with tempfile.TemporaryDirectory() as folder:
        calls = calls_of(objects_of(sys.argv[1], folder))
    rings = {}                              # by the files that are in it: the same ring goes through each of them
    for source in calls:
        ring = ring_through(calls, source)
        if ring:
            rings.setdefault(frozenset(ring), ring)
    excused = {room for room in STILL_IN_CIRCLES for files in rings if all(source.startswith(room + "/") for source in files)}
    breaches = [tell(calls, ring) for ring in rings.values() if not any(ring[0].startswith(room + "/") for room in excused)]
    breaches += [f"{room} has no ring left: take it out of STILL_IN_CIRCLES in {sys.argv[0]}" for room in STILL_IN_CIRCLES if room not in excused]
    print("\n".join(breaches))
    sys.exit(1 if breaches else 0)


main()
