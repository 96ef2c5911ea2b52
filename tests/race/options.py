"""The inputs of the race. Messages name the variables of `make race`, since that is how it is run."""
import argparse
import sys
import time
from pathlib import Path

from contenders import OPERATORS
from operator_input import OperatorInput, WrongInput, checked_revision, checkout_problem
from rows import ROWS


def refuse(message):
    print(f"race: {message}", file=sys.stderr)
    sys.exit(2)


def count(variable, text):
    if not text.isdecimal() or int(text) == 0:
        refuse(f"{variable} is {text!r}: expected a number of at least 1")
    return int(text)


def input_of(operator, given_checkout, given_program):
    variable, project = operator.variable, operator.project
    checkout, program = Path(given_checkout).expanduser().resolve(), Path(given_program).expanduser().resolve()
    if not given_checkout:
        refuse(f"{variable}_PROGRAM also needs {variable}=DIR, a checkout of {project} for its manifests")
    if problem := checkout_problem(operator, checkout):
        refuse(f"{variable}={given_checkout} is not a checkout of {project}: {problem}")
    if not given_program:
        refuse(f"{variable} also needs {variable}_PROGRAM=FILE, the finished program of {project}: the race builds no operator")
    try:
        return OperatorInput(checkout, program, checked_revision(operator, program))
    except WrongInput as cause:
        refuse(f"{variable}_PROGRAM={given_program} cannot be used for {project}: {cause}")


def operators_of(arguments):
    operators = {}
    for operator in OPERATORS:
        name = operator.variable.lower()
        checkout, program = getattr(arguments, name), getattr(arguments, f"{name}_program")
        if checkout or program:
            operators[operator] = input_of(operator, checkout, program)
    return operators


def parse(words=None):
    """Exits with status 2 on a wrong input. An empty option means its default, because make passes every variable."""
    parser = argparse.ArgumentParser(description="Run this with `make race`. See tests/race/README.md for the options.")
    for operator in OPERATORS:
        parser.add_argument(f"--{operator.name}", default="")
        parser.add_argument(f"--{operator.name}-program", default="")
    for name in ("rounds", "repeat", "rows", "values", "results"):
        parser.add_argument(f"--{name}", default="")
    parser.add_argument("--check", action="store_true", help="only check the options")
    options = parser.parse_args(words)

    options.operators = operators_of(options)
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
