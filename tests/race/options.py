"""The inputs of the race. Messages name the variables of `make race`, since that is how it is run."""
import argparse
import sys
import time
from pathlib import Path

from contenders import OPERATORS, source_problem
from rows import ROWS


def refuse(message):
    print(f"race: {message}", file=sys.stderr)
    sys.exit(2)


def count(variable, text):
    if not text.isdecimal() or int(text) == 0:
        refuse(f"{variable} is {text!r}: expected a number of at least 1")
    return int(text)


def sources_of(arguments):
    sources = {}
    for operator in OPERATORS:
        if given := getattr(arguments, operator.variable.lower()):
            sources[operator] = Path(given).expanduser().resolve()
            if problem := source_problem(operator, sources[operator]):
                refuse(f"{operator.variable}={given} is not a checkout of {operator.project}: {problem}")
    return sources


def parse(words=None):
    """Exits with status 2 on a wrong input. An empty option means its default, because make passes every variable."""
    parser = argparse.ArgumentParser(description="Run this with `make race`. See tests/race/README.md for the options.")
    for name in (*(operator.name for operator in OPERATORS), "rounds", "repeat", "rows", "values", "results"):
        parser.add_argument(f"--{name}", default="")
    parser.add_argument("--check", action="store_true", help="only check the options")
    options = parser.parse_args(words)

    options.sources = sources_of(options)
    options.rounds, options.repeat = count("ROUNDS", options.rounds or "3"), count("REPEAT", options.repeat or "2")
    options.rows = options.rows.replace(",", " ").split() or list(ROWS)
    for row in options.rows:
        if row not in ROWS:
            refuse(f"ROWS has {row!r}: expected some of {','.join(ROWS)}")
    if options.values and "=" not in options.values:
        refuse(f"VALUES is {options.values!r}: expected key=value,key=value")
    options.results = Path(options.results or time.strftime("build/race/%Y%m%d-%H%M%S")).expanduser().resolve()
    if options.results.exists() and (not options.results.is_dir() or any(options.results.iterdir())):
        refuse(f"RESULTS={options.results} exists, and is not an empty directory")
    return options
