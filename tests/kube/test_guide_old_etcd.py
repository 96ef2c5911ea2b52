"""docs/from-old-etcd.md, typed from the first command to the last: three machines of etcd 3.3 with keys of both APIs, and at the end three pods of today's etcd with all of it."""
import functools
import http.client
import subprocess
import urllib.parse
from pathlib import Path

import guides
import pytest
import yaml
from bed.bed import BUILD, etcd_binary
from bed.client import Writer, read_keys
from bed.plugin import PLUGIN
from lab import Lab, make_image, with_libraries
from lab.image import etcd_image, people
from lab.machine import Machine
from lab.network import plug_in
from release import ROOT, Release, call

pytestmark = [pytest.mark.slow, pytest.mark.extended]
SPACE = "db"
IMAGE = yaml.safe_load((ROOT / "charts/etcd/values.yaml").read_text(encoding="utf-8"))["image"]["repository"]
OLD_KEYS = {"/app/name": "shop", "/app/wörter/eins": "zwei\nZeilen", "/top": "1"}


@pytest.fixture(scope="module")
def town(tmp_path_factory):
    with Lab() as lab:
        lab.up()
        guides.load_images(lab)
        lab.load_image(image_3_4(etcd_binary("3.4"), tmp_path_factory.mktemp("images")))
        yield lab


@pytest.fixture(autouse=True)
def logs_after_a_failure(town, request):
    yield
    report = getattr(request.node, "report", None)
    if report is not None and report.failed:
        print(town.tails())
        print(town.kubectl("describe", "pods", "--all-namespaces", check=False))


def image_3_4(etcd, folder):
    """Debian's is no static program."""
    files = {**people(), **with_libraries(etcd), "/usr/local/bin/etcd": etcd, "/var/lib/etcd": None}
    return make_image(f"{IMAGE}:v3.4.45", files, into=folder, Cmd=["/usr/local/bin/etcd"])


@pytest.fixture
def machines(town, request):
    """Their addresses. Each hangs on the same bridge as the nodes."""
    machines = [Machine(f"vm{number}", town.folder / f"vm{number}", f"{town.cgroup}/vm{number}") for number in range(3)]
    addresses = [town.addresses.node(40 + number) for number in range(3)]
    cluster = ",".join(f"{machine.name}=http://{address}:2380" for machine, address in zip(machines, addresses))
    for number, (machine, address) in enumerate(zip(machines, addresses)):
        request.addfinalizer(machine.remove)
        machine.power_on()
        plug_in(town.control, machine, 40 + number, town.addresses)
        # Closed sockets can keep a network namespace alive, and with it the name of its link.
        request.addfinalizer(functools.partial(town.control.run, "ip", "link", "delete", machine.name))
        machine.start("etcd", etcd_binary("3.3"), f"--name={machine.name}", f"--data-dir={machine.folder}/etcd", f"--listen-peer-urls=http://{address}:2380",
                      f"--initial-advertise-peer-urls=http://{address}:2380", f"--listen-client-urls=http://{address}:2379",
                      f"--advertise-client-urls=http://{address}:2379", f"--initial-cluster={cluster}", "--enable-v2")
    return addresses


def put_v2(address, key, value):
    connection = http.client.HTTPConnection(f"{address}:2379", timeout=5)
    connection.request("PUT", "/v2/keys" + urllib.parse.quote(key), urllib.parse.urlencode({"value": value}), {"Content-Type": "application/x-www-form-urlencoded"})
    assert connection.getresponse().status == 201
    connection.close()


def is_up(address):
    try:
        return call(f"{address}:2379", "/v3beta/maintenance/status").get("leader", "0") != "0"
    except (OSError, RuntimeError):
        return False


def read_page(town, machines, tmp_path, space):
    town.wait(lambda: all(is_up(address) for address in machines), "the old cluster answers", 60)
    env = guides.kubeconfig(tmp_path / "kubeconfig", "default", town=town)
    env["PATH"] = f"{BUILD}:{env['PATH']}"
    walk = guides.Walk("docs/from-old-etcd.md", tmp_path, env, {"NAMESPACE": space, "YOUR": "ghcr.io/etcd-usher"})
    walk.words.update({f"10.0.0.{number}": address for number, address in enumerate(machines, 1)})
    (tmp_path / "join.yaml").write_text(walk.filled(walk.guide.files["join.yaml"]))
    return walk


def test_the_way_back(town, machines, tmp_path):
    """The pods have joined, and leave again: the machines are by themselves, as before."""
    walk = read_page(town, machines, tmp_path, "back")
    where = [f"{address}:2379" for address in machines]
    before = call(where[0], "/v3beta/cluster/member/list")["members"]
    writer = Writer(lambda: where, api="/v3beta")
    writer.start()
    walk.run("Join the pods")
    assert len(call(where[0], "/v3beta/cluster/member/list")["members"]) == 6
    walk.run("Join the pods / Roll back")
    release = Release(town, "back")
    town.wait(lambda: not release.pods(), "the pods end", 60)
    writer.stop()
    assert call(where[0], "/v3beta/cluster/member/list")["members"] == before
    assert set(writer.acknowledged) <= read_keys(where[2], "/v3beta")
    print(f"{len(writer.acknowledged)} writes acknowledged, none lost, {writer.failures} refused, longest gap {writer.longest_gap:.1f} s")


def test_the_page(town, machines, tmp_path):
    town.load_image(etcd_image(etcd_binary("3.5"), town.bin / "etcdctl", f"{IMAGE}:v3.5.37", into=tmp_path))
    walk = read_page(town, machines, tmp_path, SPACE)
    for key, value in OLD_KEYS.items():
        put_v2(machines[0], key, value)
    release = Release(town, SPACE)
    where = [f"{address}:2379" for address in machines]
    writer = Writer(lambda: where, api="/v3beta")
    writer.start()
    walk.run("Before you begin")
    walk.run("Keys of the v2 API")
    walk.run("Join the pods")
    where[:] = release.addresses()
    writer.addresses = release.addresses_now()
    walk.run("Remove the old members")
    walk.run("Upgrade to a current version")
    walk.run("Upgrade to a current version / Then upgrade to 3.6")
    writer.stop()
    release.check(3)
    assert {call(address, "/v3/maintenance/status")["version"] for address in release.addresses()} == {"3.6.18"}
    there = read_keys(release.addresses()[0])
    assert set(OLD_KEYS) <= there and set(writer.acknowledged) <= there, len(set(writer.acknowledged) - there)
    print(f"{len(writer.acknowledged)} writes acknowledged, none lost, {writer.failures} refused, longest gap {writer.longest_gap:.1f} s")


def test_one_command(town, tmp_path):
    """The members of 3.3 are pods already: `kubectl usher move` as for any other set."""
    guides.with_shell(town, Path(etcd_binary("3.3")))
    town.kubectl("create", "namespace", "shop")
    old, new = Release(town, "shop", "db-etcd"), Release(town, "shop")
    old.selector = "app=db-etcd"
    old.kubectl("apply", "-f", ROOT / "tests/kube/scripted-set.yaml")
    town.wait(lambda: len(old.addresses()) == 3 and all(is_up(address.rsplit(":", 1)[0]) for address in old.addresses()), "the old set answers", 120)
    endpoints = ",".join(f"http://db-etcd-{number}.db-etcd-headless:2379" for number in range(3))
    town.helm("install", "etcd", ROOT / "charts/etcd", "-n", "shop", "--set", "replicaCount=0,image.tag=v3.4.45", "--set", f"join.endpoints={{{endpoints}}}")
    writer = new.write([old], api="/v3beta")
    done = subprocess.run([PLUGIN, "move", "-n", "shop", "--from-set=db-etcd", "--to-set=etcd", "--clients=moved", "--snapshot=before.db"], cwd=tmp_path,
                          env=guides.kubeconfig(tmp_path / "kubeconfig", "shop", town=town), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=500, check=False)
    print(done.stdout)
    assert done.returncode == 0, done.stdout
    writer.stop()
    assert "all voters hold the same keys" in done.stdout and set(writer.acknowledged) <= read_keys(new.addresses()[0])
    assert old.ends() and len(new.members()) == len(new.ready()) == 3 and (tmp_path / "before.db").stat().st_size > 10000
    print(f"{len(writer.acknowledged)} writes acknowledged, none lost, {writer.failures} refused, longest gap {writer.longest_gap:.1f} s")
