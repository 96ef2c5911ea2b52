"""`etcd-usher retire`: old members that have no etcd-usher leave a cluster that pods of ours joined."""
import json
import subprocess

import pytest
from bed import Writer, call
from bed.bed import USHER, unless_refused
from bed.process import Process, wait_until
from bed.reasons import message_of
from bed.waits import leader_of
from test_orders import order


GATEWAYS = {"3.2": "/v3alpha", "3.3": "/v3beta"}  # 3.3 knows the one of 3.2 as well


class Machine:
    """An old machine: an etcd by itself, as somebody once wrote its flags."""

    def __init__(self, bed, name, number):
        self.bed, self.name, self.ip = bed, name, bed.address(200 + number)
        self.client, self.peer = f"{self.ip}:2379", f"http://{self.ip}:2380"
        self.advertised = self.client
        self.etcd, self.version = None, bed.version

    def start(self, cluster):
        self.etcd = Process([self.bed.etcd_of(self.version), f"--name={self.name}", f"--data-dir={self.bed.folder / self.name}",
                             f"--listen-peer-urls={self.peer}", f"--initial-advertise-peer-urls={self.peer}",
                             f"--listen-client-urls=http://{self.client}", f"--advertise-client-urls=http://{self.advertised}",
                             f"--initial-cluster={cluster}", "--heartbeat-interval=100", "--election-timeout=500"],
                            self.bed.folder / f"{self.name}.log", {})

    def status(self):
        return call(self.client, f"{GATEWAYS.get(self.version, '/v3')}/maintenance/status")

    @property
    def member_id(self):
        return int(self.status()["header"]["member_id"])


@pytest.fixture
def machines(bed, request):
    machines = [Machine(bed, f"vm-{i}", i) for i in range(getattr(request, "param", 3))]
    if len(machines) == 1:  # it calls itself what nobody else can reach, as "localhost"
        machines[0].advertised = f"{bed.address(240)}:2379"
    for machine in machines:
        machine.start(",".join(f"{other.name}={other.peer}" for other in machines))
    yield machines
    for machine in machines:
        machine.etcd.kill()


def join(bed, machines, size=3):
    wait_until(lambda: all(is_up(machine) for machine in machines), "the old cluster answers")
    return bed.grow(bed.set(size, "east", join=machines, bootstrap="never"))


def is_up(machine):
    try:
        return machine.status().get("leader", "0") != "0"
    except (OSError, RuntimeError):
        return False


def retire(pod, *words, **how):
    """In a pod of the new side, as `kubectl exec` would."""
    return order(pod, "retire", *words, f"--set-record=file:{pod.bed.record_path(pod.set_name)}", f"--peer-url={pod.peer}", **how)


def names(bed, pod):
    return sorted(member["name"] for member in bed.members(pod))


def test_other_side(bed, machines):
    """Under a writing client, who leads among the old ones: exactly ours stay, and no acknowledged write is lost."""
    pods = join(bed, machines)
    if leader_of([*pods, *machines]) in pods:
        call(leader_of(pods).client, "/v3/maintenance/transfer-leadership", {"targetID": str(machines[0].member_id)})
    writer = Writer(lambda: [pod.client for pod in pods])
    writer.start()
    told = retire(pods[1], "--other-side", "--dry-run")
    assert told.returncode == 0 and told.stdout.count("would remove") == 3 and "would transfer leadership from vm-" in told.stdout, told
    assert len(bed.members(pods[0])) == 6
    told = retire(pods[1], "--other-side")
    assert told.returncode == 0 and told.stdout.count("removing vm-") == 3 and message_of("retire-done") in told.stdout, told
    bed.check(pods, writer)
    wait_until(lambda: not any(machine.etcd.is_running for machine in machines), "the old ones end by themselves")
    told = retire(pods[1], "--other-side")
    assert told.returncode == 0 and "removing" not in told.stdout, told


def test_dead_and_interrupted(bed, machines):
    """One old machine is dead, and goes first; the command is killed after that, and goes on when it is given again."""
    pods = join(bed, machines)
    ids = [f"{machine.member_id:x}" for machine in machines]
    machines[1].etcd.kill()
    words = [USHER, "retire", *ids, f"--endpoints=http://{pods[0].client}"]
    with subprocess.Popen(words, env={}, stdout=subprocess.PIPE, text=True) as first:
        line = next(line for line in first.stdout if "removing" in line)
        wait_until(lambda: unless_refused(lambda: len(bed.members(pods[0])) < 6), "one is out")
        first.kill()
    assert "vm-1" in line and "which does not respond" in line, line
    told = order(pods[0], "retire", *ids, endpoints=f"http://{pods[0].client}")
    assert told.returncode == 0 and "removing vm-1" not in told.stdout, told
    bed.check(pods)


def test_on_the_wrong_side(bed):
    """Typed on the side that founded the cluster, whose agents do not reach the others': the new side stays, and is named."""
    west = bed.grow(bed.set(3, "west"))
    east = bed.grow(bed.set(3, "east", join=west, bootstrap="never"))
    told = retire(west[0], "--other-side", "--listen=:1")
    assert told.returncode == 3 and message_of("retire-newer-side") in told.stderr and east[2].client in told.stderr, told
    assert len(bed.members(west[0])) == 6


@pytest.mark.parametrize("machines", [1], indirect=True)
def test_one_by_one(bed, machines):
    """A single old machine, which leads and advertises an address that leads nowhere, and a single new pod."""
    pods = join(bed, machines, 1)
    told = retire(pods[0], "vm-0")
    assert told.returncode == 0 and "transferring leadership from vm-0" in told.stdout and "does not respond" not in told.stdout, told
    bed.check(pods)


def test_refused(bed, machines):
    """Too much, too early, or the wrong ones: nothing is changed."""
    pods = join(bed, machines, 1)
    told = retire(pods[0], "--other-side")
    assert told.returncode == 3 and message_of("retire-too-few-stay") in told.stderr, told
    told = order(pods[0], "retire", *(machine.name for machine in machines), f"{pods[0].member_id:x}", endpoints=f"http://{machines[0].client}")
    assert told.returncode == 3 and message_of("retire-has-agent") in told.stderr, told
    told = retire(pods[0], pods[0].name)
    assert told.returncode == 3 and "kubectl scale" in told.stderr, told
    told = order(pods[0], "retire", "--other-side")
    assert told.returncode == 3 and message_of("retire-no-record") in told.stderr, told
    record = bed.record_path("east")
    record.write_text(json.dumps({**json.loads(record.read_text()), "cluster-id": "abc"}))
    told = retire(pods[0], "--other-side")
    assert told.returncode == 3 and message_of("retire-no-record") in told.stderr, told
    told = retire(pods[0], "vm-7")
    assert told.returncode == 2 and '"vm-7"' in told.stderr and machines[0].name in told.stderr, told
    told = order(pods[0], "retire")
    assert told.returncode == 2 and "--other-side" in told.stderr, told
    assert names(bed, pods[0]) == ["etcd-0", "vm-0", "vm-1", "vm-2"]
