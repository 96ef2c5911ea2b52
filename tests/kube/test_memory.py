"""The README's memory figure: the agent's PSS in three idle pods on separate nodes. Run with -s to see it."""
import os
import re
import time
from pathlib import Path

import pytest
from lab import Lab
from release import Release

pytestmark = pytest.mark.slow

IDLE_S = 90  # the agent trims its heap once a minute
LIMIT_MIB = 10  # the figure is for reading; this limit only catches a large regression


def agents_on(node):
    pids = []
    for pid in node.cgroup.processes():
        try:
            words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
        except OSError:  # it has exited
            continue
        if Path(words[0]).name == "etcd-usher" and words[1:2] == ["sidecar"]:
            pids.append(pid)
    return pids


def memory_mib(pid):
    fields = re.findall(r"^(\w+):\s+(\d+) kB", Path(f"/proc/{pid}/smaps_rollup").read_text(), re.M)
    return {name: int(kib) / 1024 for name, kib in fields}


def test_memory_of_idle_agents():
    with Lab() as lab:
        lab.up(nodes=3)
        lab.load_usual_images()
        lab.kubectl("create", "namespace", "db")
        Release(lab, "db").install(3)
        time.sleep(IDLE_S)
        agents = {number: agents_on(node) for number, node in lab.nodes.items()}
        # Agents on one node share the program's pages, which would lower their PSS.
        assert [len(pids) for pids in agents.values()] == [1, 1, 1], agents
        for number, (pid,) in agents.items():
            memory = memory_mib(pid)
            print(f"FIGURES agent on node {number}, image {os.environ.get('USHER_IMAGE') or 'made by the lab'}: "
                  f"PSS {memory['Pss']:.1f} MiB, of which {memory['Anonymous']:.1f} MiB are anonymous")
            assert memory["Pss"] < LIMIT_MIB
