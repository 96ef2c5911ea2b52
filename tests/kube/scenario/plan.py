"""Chooses the steps of a run and their order."""
import os
import random

import pytest
from lab.machine import command
from release import ROOT

TEST = "tests/kube/test_long_scenario.py"


class Plan:
    """`names` are the steps that exist. `random` makes the choices within the steps."""

    def __init__(self, names):
        self.seed = os.environ.get("USHER_SEED") or command("git", "-C", ROOT, "rev-parse", "--short=7", "HEAD", check=False).strip() or "1"
        self.random = random.Random(self.seed)
        self.chosen = os.environ.get("USHER_STEPS", "")
        self.steps = self.chosen.split(",") if self.chosen else draw_order(names, self.seed)
        if unknown := set(self.steps) - set(names):
            pytest.fail(f"USHER_STEPS has the unknown steps {sorted(unknown)}; the steps are {', '.join(names)}", pytrace=False)

    def describe(self):
        variables = f"USHER_SEED={self.seed}" + (f" USHER_STEPS={self.chosen}" if self.chosen else "")
        return (f"the long scenario with seed {self.seed}, in the order {','.join(self.steps)}; "
                f"repeat with {variables} USHER_IMAGE=$(tests/kube/prepare) tests/run-pytest -s {TEST}")


def draw_order(names, seed):
    """Each step twice. One upgrade comes first, because the other steps need the current release."""
    steps = sorted(2 * list(names))
    steps.remove("upgrade")
    random.Random(seed).shuffle(steps)
    return ["upgrade", *steps]
