#!/usr/bin/env python3
"""make bench: how fast and how small, side by side with what one would use instead, in one run. `--quick` takes fewer samples; `--only=e,o`
takes some figures. The last lines are the table; it is written to build/bench.json as well. Numbers are for reading: a missed goal is no failure."""
import argparse
import contextlib
import json
import os
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/cluster"), str(ROOT / "tests/bench")]
from bed import Bed  # noqa: E402
from measure import Table  # noqa: E402
import ages  # noqa: E402
import crowd  # noqa: E402
import distance  # noqa: E402
import folds  # noqa: E402
import image  # noqa: E402
import pods as on_pods  # noqa: E402
import probes  # noqa: E402
import shipping  # noqa: E402
import undelete  # noqa: E402

FIGURES = "e,l,n,o,r,s,t,u,v,x,y"


@contextlib.contextmanager
def fresh_bed(version="3.4"):
    bed = Bed(version)
    try:
        yield bed
    except Exception:
        print(bed.tails(), flush=True)
        raise
    finally:
        bed.close()


def bench_idle(table, quick):
    with fresh_bed("3.5") as bed:
        probes.idle(table, bed.grow(bed.set(3, leave="asked")), 10 if quick else 60)


def bench_image(table, quick):
    with fresh_bed("3.6") as bed:  # the chart's
        image.compare(table, bed.grow(bed.set(3, leave="asked")), 10 if quick else 40)


def bench_history(table, wanted, quick):
    if "r" in wanted:
        folds.folds(table, fresh_bed, quick)
        with fresh_bed("3.6") as bed:
            ages.measure(table, bed, "r", 1 if quick else 5)
    if "s" in wanted:
        shipping.shipping(table, fresh_bed, "s", 2 if quick else 12)
        shipping.interruptions(table, fresh_bed, "s", 30 if quick else 600)
    if "t" in wanted:
        with fresh_bed("3.6") as bed:
            undelete.measure(table, bed, "t", 10_000 if quick else 100_000)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--quick", action="store_true")
    parser.add_argument("--only", default=FIGURES)
    options = parser.parse_args()
    wanted, table = set(options.only.split(",")), Table()
    if unknown := wanted - set(FIGURES.split(",")):
        parser.error(f"there is no figure '{min(unknown)}'; the figures are {FIGURES} (tests/bench/README.md)")
    os.sync()  # the pages of a program that was just linked count as its private memory until they are written
    if "e" in wanted:
        bench_idle(table, options.quick)
    if "l" in wanted:
        bench_image(table, options.quick)
    if "n" in wanted:
        crowd.crowd(table, 15 if options.quick else 60)
    if "o" in wanted:
        distance.apart(table, fresh_bed, (20,) if options.quick else (20, 50, 100), 1 if options.quick else 2)
    bench_history(table, wanted, options.quick)
    try:
        on_pods.measure(table, wanted, options.quick)
    finally:  # a lab that fails must not cost the figures above
        table.show()
        (ROOT / "build/bench.json").write_text(json.dumps(table.rows, indent=1) + "\n")


if __name__ == "__main__":
    main()
