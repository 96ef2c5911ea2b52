"""etcd members that run without an agent, as the source of a migration does."""
import pytest

from .client import call
from .process import Process, wait_until

GATEWAYS = {"3.2": "/v3alpha", "3.3": "/v3beta"}  # the path of the JSON gateway, where it is not /v3


class PlainMember:
    """An etcd process with static bootstrap flags."""

    def __init__(self, bed, name, number):
        self.bed, self.name, self.ip = bed, name, bed.address(200 + number)
        self.client, self.peer = f"{self.ip}:2379", f"http://{self.ip}:2380"
        self.advertised, self.data = self.client, bed.folder / name
        self.etcd, self.version = None, bed.version

    def start(self, cluster, state="new"):
        self.etcd = Process([self.bed.etcd_of(self.version), f"--name={self.name}", f"--data-dir={self.data}",
                             f"--listen-peer-urls={self.peer}", f"--initial-advertise-peer-urls={self.peer}",
                             f"--listen-client-urls=http://{self.client}", f"--advertise-client-urls=http://{self.advertised}",
                             f"--initial-cluster={cluster}", f"--initial-cluster-state={state}", "--heartbeat-interval=100", "--election-timeout=500"],
                            self.bed.folder / f"{self.name}.log", {})
        return self

    def status(self):
        return call(self.client, f"{GATEWAYS.get(self.version, '/v3')}/maintenance/status")

    @property
    def member_id(self):
        return int(self.status()["header"]["member_id"])


def is_up(machine):
    try:
        return machine.status().get("leader", "0") != "0"
    except (OSError, RuntimeError):
        return False


def start_plain_members(machines, version):
    for machine in machines:
        machine.version = version
        machine.start(",".join(f"{other.name}={other.peer}" for other in machines))
    wait_until(lambda: all(is_up(machine) for machine in machines), "the old cluster has a leader")


@pytest.fixture
def machines(bed, request):
    """A running cluster of plain members. Parametrize it indirectly with (SIZE, VERSION)."""
    size, version = request.param
    machines = [PlainMember(bed, f"vm-{i}", i) for i in range(size)]
    start_plain_members(machines, version)
    yield machines
    for machine in machines:
        machine.etcd.kill()


def v3alpha_members(machine):
    return call(machine.client, "/v3alpha/cluster/member/list")["members"]


def join_plain_members(bed, machines, size=3):
    """Adds pods to the plain members' cluster, and returns them."""
    wait_until(lambda: all(is_up(machine) for machine in machines), "the old cluster has a leader")
    return bed.grow(bed.set(size, "east", join=machines, bootstrap="never"))
