"""One cluster with the production values and continuous encrypted backups goes through each step twice, in an order that a seed draws.

A client writes throughout. After each step, the cluster must have the expected ID and voters, every member must have every acknowledged write,
and the backup must be encrypted and current. Only a restore may discard writes: scenario/restore.py says which.

The release starts at commit cf6b3d6, whose agent has no continuous or encrypted backups and reports no slow disk. So the first step is always an
upgrade. The second upgrade first rolls the chart and the agent back to that commit. etcd keeps its version, and the simple tokens that it started with.

USHER_SEED sets the seed, which is the commit ID by default. USHER_STEPS=scale,restore runs only these steps, in this order.
Unless they begin with an upgrade, they start from the current release, which uses JWTs.
Run with -s to see the commands and the figures.
"""
import pytest
from scenario.migrate import migrate
from scenario.plan import Plan
from scenario.restore import restore
from scenario.rotate_ca import rotate_ca
from scenario.rotate_key import rotate_key
from scenario.scale import scale
from scenario.slow_disk import slow_disk
from scenario.state import Scenario
from scenario.upgrade import upgrade

pytestmark = pytest.mark.slow
STEPS = {"scale": scale, "restore": restore, "slow-disk": slow_disk, "rotate-key": rotate_key, "rotate-ca": rotate_ca, "migrate": migrate, "upgrade": upgrade}


def test_the_features_work_together(town, namespace, tmp_path, record_property):
    plan = Plan(STEPS)
    record_property("sample", plan.describe())
    print(f"\nsample: {plan.describe()}", flush=True)  # a run that is killed prints no summary
    with Scenario(town, namespace, tmp_path, plan.random) as scenario:
        try:
            scenario.install(is_old=plan.steps[0] == "upgrade")
            for name in plan.steps:
                scenario.run(name, STEPS[name])
        except (Exception, pytest.fail.Exception):
            scenario.print_logs()
            raise
