#!/usr/bin/env python3
"""draw.py SEED|HEAD COUNT [FIRST]: do the fast tests see a wrong decision? Draws COUNT bugs, each ONE small change of one line, and runs the tests that
reach it, the nearest first, until one fails. The same seed and number on the same tree are the same bug: `draw.py SEED 1 17` tries the 17th alone.

draw.py --file F [FIRST [LAST]]: what do the nearest tests see of one file, or of some of its lines? A bug in each line; those that are missed are told.

Nothing in the tree is touched: the changed file is compiled from memory, and linked before build/release/libusher.a, whose object it replaces.
`make mutants` calls this with the compiler's flags, after everything is built."""
import collections
import concurrent.futures
import os
import random
import re
import resource
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from changes import Names, changes, only_code

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build" / os.environ.get("FLAVOUR", "release")
# The decisions, and what gathers their facts.
WHERE = ["agent/cluster/*.c", "agent/net/*.c", "agent/reasons/*.c", "agent/**/rules/*.c", "agent/member/*/observe*.c",
         "agent/member/join/connectivity_watch.c", "agent/member/messages/wait_details.c", "agent/member/join/apply_record.c",
         "agent/member/tasks/poll.c", "agent/member/tasks/dead.c", "agent/member/tasks/peers.c", "agent/member/tasks/proof.c",
         "agent/member/tasks/member_poll.c", "agent/member/tasks/iteration.c", "agent/member/tasks/voters.c"]
SAFE_SHARE = 0.8  # of 20; if 95 of 100 are caught, chance alone gives less once in 390 draws, and if 98 are, once in 26,000
CPU_SECONDS = {"unit": 20, "wire": 20, "model": 120, "sim": 240}  # many times what they need: who takes longer does not end
WALL_SECONDS = 600
NEAREST = 15  # tests, for --file: the others reach it only by way of much else


class Code:
    """All lines that can be changed, in a fixed order."""

    def __init__(self):
        self.text = {path: path.read_text(encoding="utf-8") for pattern in WHERE for path in sorted(ROOT.glob(pattern))}
        headers = [path.read_text(encoding="utf-8") for path in sorted([*ROOT.glob("include/usher/**/*.h"), *ROOT.glob("agent/**/*.h")])]
        names = Names([*headers, *self.text.values()])
        self.lines = []
        for path, text in self.text.items():
            for number, line in enumerate(only_code(text).split("\n")):
                found = changes(line, names)
                if found:
                    self.lines.append((path, number, found))

    def draw(self, chance):
        path, number, found = chance.choice(self.lines)
        return self.change(path, number, chance.choice(found))

    def change(self, path, number, found):
        start, end, instead = found
        lines = self.text[path].split("\n")
        before = lines[number]
        lines[number] = before[:start] + instead + before[end:]
        return path, "\n".join(lines), f"{path.relative_to(ROOT)}:{number + 1}\n  - {before.strip()}\n  + {lines[number].strip()}"


class Tests:
    """The test programs, and which of them reach a file: by the symbols that objects define and need."""

    def __init__(self):
        self.programs = {}
        stubs = sorted((BUILD / "tests" / "stubs").glob("*.o"))
        for family in ("unit", "wire"):
            objects = sorted((BUILD / "tests" / family).rglob("*.o"))
            helpers = [path for path in objects if not path.name.startswith("test_")] + (stubs if family == "unit" else [])
            self.programs.update({str(path.relative_to(BUILD / "tests").with_suffix("")): [path, *helpers] for path in objects if path not in helpers})
        for family in ("model", "sim"):
            self.programs[family] = sorted((BUILD / "tests" / family).glob("*.o")) + (stubs if family == "sim" else [])
        self.defines, self.needed_by = collections.defaultdict(set), collections.defaultdict(set)
        objects = [*BUILD.glob("agent/**/*.o"), *BUILD.glob("tests/**/*.o")]
        for line in run(["nm", "-A", "-g", "-P", *objects]).stdout.splitlines():
            where, symbol, kind = line.split()[:3]
            path = Path(where.rstrip(":"))
            if kind == "U":
                self.needed_by[symbol].add(path)
            else:
                self.defines[path].add(symbol)

    def that_reach(self, path):
        """Unit tests first, those that are called as the file before others, and those that call it themselves before those that do so by others."""
        near, distance = [BUILD / path.relative_to(ROOT).with_suffix(".o")], {}
        for found in near:  # grows as we go
            callers = sorted({caller for symbol in self.defines[found] for caller in self.needed_by[symbol]})
            for caller in callers:
                if caller not in distance:
                    distance[caller] = distance.get(found, 0) + 1
                    near.append(caller)
        reached = [name for name, objects in self.programs.items() if any(path in distance for path in (objects[:1] if "/" in name else objects))]
        subject = path.stem.removeprefix("observe_").removeprefix("join_")
        return sorted(reached, key=lambda name: ("/" not in name, name == "sim", subject not in name, distance.get(self.programs[name][0], 0), name))


def run(command, **options):
    return subprocess.run([str(word) for word in command], capture_output=True, text=True, errors="replace", check=False, cwd=ROOT, **options)


def compile_text(path, text, target):
    """False when it does not compile."""
    flags = shlex.split(os.environ["COMPILE"])
    return run([*flags, "-w", "-g0", "-iquote", path.parent, "-x", "c", "-c", "-", "-o", target], input=text).returncode == 0


def fails(program):
    """As a test does: it says so, dies, or does not end."""
    family = next(part for part in reversed(program.parts) if part in CPU_SECONDS)
    arguments = {"model": ["quick"], "sim": ["-1", "1", "60"]}.get(family, [])

    def limit():
        resource.setrlimit(resource.RLIMIT_CPU, (CPU_SECONDS[family],) * 2)
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    try:
        return run([program, *arguments], timeout=WALL_SECONDS, preexec_fn=limit, stdin=subprocess.DEVNULL).returncode != 0
    except subprocess.TimeoutExpired:
        return True


class Trial:
    def __init__(self, seed, folder):
        self.seed, self.folder, self.code, self.tests = seed, folder, Code(), Tests()
        self.linker = ["-fuse-ld=gold"] if shutil.which("ld.gold") else []  # three times as fast
        self.sound = {}

    def bug(self, number):
        """The NUMBER-th: drawn anew until it compiles, and the compiler makes something else of it."""
        chance = random.Random(f"{self.seed} {number}")
        target = self.folder / f"{number}.o"
        while True:
            path, text, words = self.code.draw(chance)
            if compile_text(path, text, target) and target.read_bytes() != self.unchanged(path):
                return path, target, words

    def unchanged(self, path):
        target = self.folder / (str(path.relative_to(ROOT)).replace("/", "-") + ".o")
        if not target.exists():
            fresh = target.with_suffix(f".{random.random()}")
            assert compile_text(path, self.code.text[path], fresh), f"{path} does not compile without a bug"
            fresh.rename(target)
        return target.read_bytes()

    def catcher(self, names, target):
        program = self.folder / target.stem
        for name in names:
            link = run([*shlex.split(os.environ["LINK"]), *self.linker, "-Wl,-S", target, *self.tests.programs[name], BUILD / "libusher.a",
                        *shlex.split(os.environ["LIBRARIES"]), "-o", self.place(name, program)])
            assert link.returncode == 0, link.stderr
            if fails(self.place(name, program)) and self.is_sound(name):
                return name
        return None

    @staticmethod
    def place(name, program):
        place = program / name
        place.parent.mkdir(parents=True, exist_ok=True)
        return place

    def is_sound(self, name):
        """A test that fails without any bug shows nothing here; its own family tells of it."""
        if name not in self.sound:
            self.sound[name] = not fails(BUILD / name)
            if not self.sound[name]:
                print(f"{name} fails without a bug, and is left out", flush=True)
        return self.sound[name]

    def line_is_seen(self, line):
        """True, too, where no change makes a difference to the compiler."""
        path, number, found = line
        target = self.folder / f"line-{number}.o"
        chance = random.Random(f"{self.seed} {number}")
        for change in chance.sample(found, len(found)):
            _, text, words = self.code.change(path, number, change)
            if compile_text(path, text, target) and target.read_bytes() != self.unchanged(path):
                break
        else:
            return True
        by = self.catcher(self.tests.that_reach(path)[:NEAREST], target)
        shutil.rmtree(self.folder / target.stem, ignore_errors=True)
        if not by:
            print(f"MISSED {words}", flush=True)
        return by is not None

    def tell(self, number):
        path, target, words = self.bug(number)
        by = self.catcher(self.tests.that_reach(path), target)
        shutil.rmtree(self.folder / target.stem, ignore_errors=True)
        target.unlink()
        print(f"{'caught' if by else 'MISSED'} {self.seed} {number}{' by ' + by if by else ''}: {words}", flush=True)
        return by is not None


def try_lines(trial, pool, name, first=1, last=sys.maxsize):
    lines = [line for line in trial.code.lines if line[0] == ROOT / name and int(first) <= line[1] + 1 <= int(last)]
    print(f"{sum(pool.map(trial.line_is_seen, lines))} of {len(lines)} lines are seen")


def try_draws(trial, pool, count, first=1):
    caught = sum(pool.map(trial.tell, range(int(first), int(first) + int(count))))
    print(f"seed {trial.seed}: {caught} of {count} caught, {100 * caught // int(count)} of 100")
    is_fine = caught >= SAFE_SHARE * int(count)
    print(f"{caught} passed, {0 if is_fine else int(count) - caught} failed")
    return is_fine


def main():
    seed, *rest = sys.argv[1:]
    if seed == "HEAD":
        seed = run(["git", "rev-parse", "--short", "HEAD"]).stdout.strip() or "1"
    workers = int(os.environ.get("WORKERS") or len(os.sched_getaffinity(0)))
    with tempfile.TemporaryDirectory(prefix="usher-mutants.") as folder, concurrent.futures.ThreadPoolExecutor(workers) as pool:
        signal.signal(signal.SIGTERM, lambda *_: (shutil.rmtree(folder, ignore_errors=True), os._exit(1)))
        trial = Trial(seed, Path(folder))
        if seed == "--file":
            try_lines(trial, pool, *rest)
        elif not try_draws(trial, pool, *rest):
            sys.exit(1)


if __name__ == "__main__":
    main()
