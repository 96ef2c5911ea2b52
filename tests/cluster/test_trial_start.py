"""The trial start must reach the same result as the real start: both are run with real etcd, and compared."""
import os
import socket
import subprocess

import pytest
from bed.bed import LAUNCHER
from bed.process import Process, wait_until

# name: (flags, variables, whether etcd runs). {ip} is the pod's address, {folder} its directory.
CASES = {
    "separate-http-port": (["--listen-client-http-urls=http://{ip}:2381"], {}, True),
    "separate-http-port-by-variable": ([], {"ETCD_LISTEN_CLIENT_HTTP_URLS": "http://{ip}:2381"}, True),
    "http-port-equals-grpc-port": (["--listen-client-http-urls=http://{ip}:2379"], {}, False),
    "plain-and-tls-listeners": (["--auto-tls", "--listen-client-urls=http://{ip}:2379, https://{ip}:2378"], {}, True),
    "tls-listener-without-certificate": (["--listen-client-urls=http://{ip}:2379,https://{ip}:2378"], {}, False),
    "flag-and-variable": ([], {"ETCD_LISTEN_PEER_URLS": "http://{ip}:2380"}, False),
    "wal-directory": (["--wal-dir={folder}/wal"], {}, True),
    "shared-port": (["--socket-reuse-port", "--listen-metrics-urls=http://{ip}:2390"], {}, True),
    "occupied-port": (["--listen-metrics-urls=http://{ip}:2390"], {}, False),
}


def real_start_runs(pod, command, variables):
    etcd = Process([*command, "--logger=zap", f"--initial-cluster={pod.name}={pod.peer}"], pod.folder / "etcd.log", variables)
    try:
        # etcd logs this after it has opened its last listener.
        wait_until(lambda: not etcd.is_running or "now serving peer/client/metrics" in etcd.log.read_text(), etcd.tail)
        return etcd.is_running
    finally:
        etcd.kill()


def case_of(name):
    """etcd 3.4 has neither --listen-client-http-urls nor --socket-reuse-port."""
    return pytest.param(name, marks=[pytest.mark.versions("3.5", "3.6", "3.7")] if "http-port" in name or name == "shared-port" else [])


@pytest.mark.parametrize("case", [case_of(name) for name in CASES])
def test_trial_agrees_with_the_real_start(bed, case):
    pod, = bed.set(1)
    pod.new_life()
    flags, variables, runs = CASES[case]
    command = [bed.etcd_of(bed.version), f"--name={pod.name}", f"--data-dir={pod.data}", f"--listen-peer-urls={pod.peer}",
               f"--initial-advertise-peer-urls={pod.peer}", f"--listen-client-urls=http://{pod.client}",
               f"--advertise-client-urls=http://{pod.client}", *(flag.format(ip=pod.ip, folder=pod.folder) for flag in flags)]
    variables = {name: value.format(ip=pod.ip) for name, value in variables.items()}
    with socket.create_server((pod.ip, 2390), reuse_port=True):
        subprocess.run([LAUNCHER, "ask-version", *command], env={"PATH": os.environ["PATH"], **pod.env(), **variables}, check=True, timeout=60)
        verdict = (pod.plan / "etcd-trial").read_text()
        assert real_start_runs(pod, command, variables) == runs
    assert verdict.splitlines()[0] == ("works" if runs else "fails"), verdict


def start_with_config_file(bed, pod, **variables):
    """As in a pod with a native sidecar: only the agent's container has etcd's settings."""
    pod.env_extra = {"ETCD_LISTEN_PEER_URLS": pod.peer, "ETCD_LISTEN_CLIENT_URLS": f"http://{pod.client}", **variables}
    pod.start_sidecar("--with-init", "--render-config")
    if pod.etcd is None:
        pod.etcd = Process([LAUNCHER, "--", bed.etcd_of(bed.version), f"--config-file={pod.plan}/etcd.json"], pod.folder / "etcd.log",
                           {"USHER_PLAN_DIR": str(pod.plan), "ETCD_ELECTION_TIMEOUT": "1"})  # invalid, but ignored beside a config file


@pytest.mark.every_version
def test_trial_with_a_config_file(bed):
    first, second = pods = bed.set(2, leave="asked")
    bed.grow([first])
    second.new_life()
    start_with_config_file(bed, second, ETCD_HEARTBEAT_INTERVAL="900")
    wait_until(lambda: "etcd-cannot-start" in second.sidecar.log.read_text(), second.sidecar.tail)
    assert "heartbeat-interval" in second.sidecar.log.read_text() and len(bed.members(first)) == 1
    second.sidecar.kill()
    start_with_config_file(bed, second)
    second.wait_ready()
    bed.check(pods)
