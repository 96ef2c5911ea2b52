"""tests/kube/can-run on simulated hosts. In a private mount namespace, directories replace the cgroup hierarchy and the network sysctls."""
import subprocess
from pathlib import Path

import pytest

CAN_RUN = Path(__file__).with_name("can-run")
BRIDGE_SYSCTLS = {"net/bridge/bridge-nf-call-iptables": "1\n"}
CGROUP_V1 = {"cgroup/memory/cgroup.procs": "1\n"}
CGROUP_V2 = {"cgroup/cgroup.controllers": "cpuset cpu io memory pids\n", "cgroup/cgroup.procs": "1\n"}
# The kernel gives every cgroup but the machine's root a cgroup.type.
PRIVATE_NAMESPACE = {**CGROUP_V2, "cgroup/cgroup.type": "domain\n"}


def can_run(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    script = 'mkdir -p cgroup net; mount --bind cgroup /sys/fs/cgroup; mount --bind net /proc/sys/net; exec "$0"'
    done = subprocess.run(["unshare", "--mount", "--propagation=private", "sh", "-ec", script, CAN_RUN],
                          cwd=directory, capture_output=True, text=True, timeout=120, check=False)
    assert done.stderr == ""
    assert not list(directory.rglob("usher-can-run-*")), "the probe's cgroup was not removed"
    return done.returncode, done.stdout


@pytest.mark.parametrize("cgroups", [
    pytest.param(CGROUP_V1, id="cgroup-v1"),
    pytest.param(CGROUP_V2, id="cgroup-v2"),
    pytest.param({**PRIVATE_NAMESPACE, "cgroup/cgroup.procs": ""}, id="processes-moved-out-of-the-namespace-root")])
def test_a_suitable_host_is_accepted(tmp_path, cgroups):
    assert can_run(tmp_path, {**cgroups, **BRIDGE_SYSCTLS}) == (0, "")


@pytest.mark.parametrize("files, advice", [
    pytest.param({**PRIVATE_NAMESPACE, **BRIDGE_SYSCTLS}, "--cgroupns=host", id="private-cgroup-namespace"),
    pytest.param({**CGROUP_V2, **BRIDGE_SYSCTLS, "cgroup/cgroup.controllers": "cpu pids\n"}, "no memory controller", id="no-memory-controller"),
    pytest.param(BRIDGE_SYSCTLS, "cgroups cannot be made", id="no-cgroups"),
    pytest.param(CGROUP_V2, "modprobe br_netfilter", id="no-br_netfilter")])
def test_an_unsuitable_host_is_refused_in_one_line(tmp_path, files, advice):
    status, output = can_run(tmp_path, files)
    assert status == 1 and advice in output and output.count("\n") == 1
