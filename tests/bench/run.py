#!/usr/bin/env python3
"""make bench: how fast and how small, side by side with what one would use instead, in one run. `--quick` takes fewer samples; `--only=a,d`
takes some figures. The last lines are the table; it is written to build/bench.json as well. Numbers are for reading: a missed goal is no failure."""
import argparse
import contextlib
import json
import os
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/cluster"), str(ROOT / "tests/bench")]
from bed import Bed  # noqa: E402
from bed.bed import BUILD  # noqa: E402
from measure import Table  # noqa: E402
import ages  # noqa: E402
import crowd  # noqa: E402
import disks  # noqa: E402
import distance  # noqa: E402
import folds  # noqa: E402
import image  # noqa: E402
import moves  # noqa: E402
import pods as on_pods  # noqa: E402
import probes  # noqa: E402
import reactions  # noqa: E402
import restarts  # noqa: E402
import restores  # noqa: E402
import shipping  # noqa: E402
import shrink  # noqa: E402
import snapshots  # noqa: E402
import starts  # noqa: E402
import undelete  # noqa: E402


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


def build_bare():
    target = BUILD / "bench-bare"
    packages = ["libcurl", "jansson", "libmicrohttpd", "libssl", "libcrypto", "libprotobuf-c", "zlib"]
    flags = subprocess.run(["pkg-config", "--cflags", "--libs", *packages], capture_output=True, text=True, check=True).stdout.split()
    subprocess.run([os.environ.get("CC", "gcc"), "-O2", ROOT / "tests/bench/bare.c", "-o", target, "-Wl,-z,now", *flags], check=True)
    return target


def bench_starts(table, wanted, quick, bare):
    with fresh_bed() as bed:
        joins = starts.Joins(bed)
        if "a" in wanted:
            starts.fresh_join(table, joins, 10 if quick else 40, bare)
        if "h" in wanted:
            starts.black_holes(table, joins, 8 if quick else 30)
        if "b" in wanted:
            starts.data_exists(table, joins, 10 if quick else 40, bare)


def bench_image(table, quick, bare):
    with fresh_bed("3.6") as bed:  # the chart's
        image.compare(table, bed.grow(bed.set(3, leave="asked")), 10 if quick else 40, 5 if quick else 15, bare)


def bench_probes(table, wanted, quick, bare):
    # etcd has had /livez and /readyz since 3.4.29 and 3.5.11: newer than Debian's 3.4.23.
    with fresh_bed("3.5") as bed:
        pods = bed.grow(bed.set(3, leave="asked"))
        if "e" in wanted:
            probes.idle(table, pods, 10 if quick else 60, bare)
        if "d" in wanted:
            probes.answers(table, pods, 2 if quick else 4, 3 if quick else 9)
            probes.lost_quorum(table, pods)


def bench_moves(table, wanted, quick):
    if "c" in wanted:
        with fresh_bed("3.6") as bed:
            moves.sync_to_voter(table, bed, 6 if quick else 20)
    if "f" in wanted:
        with fresh_bed() as bed:
            moves.one_to_five(table, bed)
    if "g" in wanted:
        moves.house(table, fresh_bed, 1 if quick else 3)


def bench_restarts(table, wanted, quick):
    if "i" in wanted:
        restarts.rolling(table, fresh_bed, 1 if quick else 3)
    if "j" in wanted:
        restarts.with_one_down(table, fresh_bed, 1 if quick else 3)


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
    parser.add_argument("--only", default="a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t,u,v,w,x,y,z")
    parser.add_argument("--restore-megabytes", type=int, help="the data size of figure p (default: 1000; with --quick, 50)")
    options = parser.parse_args()
    wanted, table, bare = set(options.only.split(",")), Table(), build_bare()
    os.sync()  # the pages of a program that was just linked count as its private memory until they are written
    if wanted & set("abh"):
        bench_starts(table, wanted, options.quick, bare)
    if wanted & set("de"):
        bench_probes(table, wanted, options.quick, bare)
    bench_moves(table, wanted, options.quick)
    bench_restarts(table, wanted, options.quick)
    if "k" in wanted:
        shrink.shrink(table, fresh_bed, 80 if options.quick else 150, 1 if options.quick else 3)
    if "l" in wanted:
        bench_image(table, options.quick, bare)
    if "m" in wanted:
        snapshots.snapshots(table, fresh_bed, 200, 3 if options.quick else 9)
    if "n" in wanted:
        crowd.crowd(table, bare, 15 if options.quick else 60)
    if "o" in wanted:
        distance.apart(table, fresh_bed, (20,) if options.quick else (20, 50, 100), 1 if options.quick else 2)
    if "p" in wanted:
        restores.interruption(table, fresh_bed, options.restore_megabytes or (50 if options.quick else 1000))
    if "q" in wanted:
        disks.slow_leader(table, fresh_bed)
    bench_history(table, wanted, options.quick)
    if "z" in wanted:
        reactions.measure(table, fresh_bed, "z", 1 if options.quick else 5)
    try:
        on_pods.measure(table, wanted, options.quick)
    finally:  # a lab that fails must not cost the figures above
        table.show()
        (ROOT / "build/bench.json").write_text(json.dumps(table.rows, indent=1) + "\n")


if __name__ == "__main__":
    main()
