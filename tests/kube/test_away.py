"""What a cluster is used to lean on goes away: the API server, nodes, DNS, the release itself, the set record."""
import base64
import json
import subprocess
import time

import pytest
from lab import Lab
from lab.machine import command
from lab.network import Index
from release import Release, assert_no_outage, assert_writes_continue, claims, probe, serving

AWAY_S = 150  # how long the API server is away


@pytest.fixture(scope="module")
def nodes():
    """Three nodes, whose silence is noticed soon."""
    with Lab(node_grace_s=12) as lab:
        lab.up(nodes=3)
        lab.load_usual_images()
        yield lab


@pytest.fixture
def spread(request, nodes):
    """Three members, one on each node: (release, pod -> number of its node)."""
    for number in nodes.nodes:
        nodes.wait_node(number)
    name = f"test-{time.time_ns() // 1000000 % 10 ** 9}"
    nodes.kubectl("create", "namespace", name)
    release = Release(nodes, name).install(3, **getattr(request, "param", {}))
    places = {pod: int(found["spec"]["nodeName"].removeprefix("n")) for pod, found in release.pods().items()}
    assert sorted(places.values()) == [1, 2, 3], places
    yield release, places
    for number, node in nodes.nodes.items():
        if not node.is_on:
            power_on(nodes, number)
    nodes.kubectl("delete", "namespace", name, "--wait=false")


# -- the API server --


@pytest.mark.slow
@pytest.mark.extended
def test_the_api_server_is_away(alone):
    """For minutes: nobody restarts, readiness stays, clients write. A container that dies meanwhile starts again without it."""
    release, lab = alone.install(3), alone.lab
    writer = release.write()
    before, uids = release.ids(), release.uids()
    hosts = [pod["status"]["podIP"] for pod in release.pods().values()]
    victim = release.container("etcd-1", "etcd")["containerID"].removeprefix("containerd://")
    lab.api_stop()
    release.stays(lambda: all(probe(host, "/readyz")[0] == 200 for host in hosts), "all ready", AWAY_S)
    lab.nodes[1].run("ctr", "-n", "k8s.io", "tasks", "kill", "-s", "SIGKILL", victim)
    lab.wait(lambda: victim not in running(lab) and len(serving(hosts)) == 3, "another etcd runs in its place", 60)
    lab.wait(lambda: all(probe(host, "/readyz")[0] == 200 for host in hosts), "all ready again", 120)
    assert_writes_continue(writer)
    lab.api_start()
    lab.wait(lambda: release.restarts("etcd-1", "etcd") >= 1, "the API server hears of it", 180)
    release.check(3, writer)
    assert release.ids() == before and release.uids() == uids and not release.events("Left")
    assert sum(release.restarts(pod, name) for pod in uids for name in ("usher", "etcd")) == 1
    assert_no_outage(writer)


def running(lab):
    return lab.nodes[1].run("ctr", "-n", "k8s.io", "tasks", "ls")


def is_recorded(release):
    """Asked of the lab's own etcd: the API server is away."""
    lab = release.lab
    said = json.loads(lab.control.run(lab.bin / "etcdctl", "get", f"/registry/configmaps/{release.namespace}/{release.name}-usher", "-w", "json"))
    return b"cluster-id" in base64.b64decode(said["kvs"][0]["value"])


def claim(release):
    """The address of the pod that has claimed the bootstrap. The kubelet may not have reported it yet, so it is read from the pod's hosts file."""
    lab, found = release.lab, {}

    def is_claimed():
        found.update(release.record().get("data", {}))
        return "claim" in found
    lab.wait(is_claimed, "somebody claims the founding", 120, 0)
    pod = release.pods()[json.loads(found["claim"])["slot"]]["metadata"]
    hosts = lab.nodes[1].run("cat", f"/var/lib/kubelet/pods/{pod['uid']}/etc-hosts")
    return next(line.split()[0] for line in hosts.splitlines() if pod["name"] in line.split())


def stop_before_it_is_recorded(release, moment):
    """The API server goes when the claim stands, or when the plan is written: then the kubelet starts etcd without it. The founder's address,
    or None when that was too late."""
    lab = release.lab
    host = claim(release)
    if moment == "etcd runs":
        lab.wait(lambda: probe(host, "/startupz")[0] == 200, "the plan is written", 60, 0)
    lab.api_stop()
    if moment == "etcd runs":
        lab.wait(lambda: serving([host]), "etcd runs", 60)
    return None if is_recorded(release) else host


@pytest.mark.slow
@pytest.mark.extended
@pytest.mark.parametrize("moment", ["claimed", "etcd runs"])
def test_a_founding_with_an_api_server_that_comes_and_goes(alone, moment):
    """It goes when the cluster is founded and not recorded yet, and again and again until all are in: one cluster, and a founder that is not
    ready before its cluster stands in the record."""
    release, lab = alone, alone.lab
    for attempt in range(6):
        release.helm("install", 3)
        founder = stop_before_it_is_recorded(release, moment)
        if founder:
            break
        lab.api_start()
        uninstall(release)
        lose_all_volumes(release)
        release.kubectl("delete", "configmap", "etcd-usher")
    else:
        pytest.fail("the moment was not met")
    print(f"met at attempt {attempt + 1}")
    founded = serving([founder])
    assert founded or moment == "claimed"
    release.stays(lambda: probe(founder, "/readyz")[0] == 503, "the founder is not ready", 15)
    lab.api_start()
    for _ in range(5):
        lab.api_stop()
        lab.api_start()
    release.check(3)
    assert set(founded.values()) <= {int(release.record()["data"]["cluster-id"], 16)}


# -- nodes --


def power_on(lab, number):
    """A machine that boots has the hardware address that it had; one of the lab has another, which nobody knows yet."""
    lab.power_on(number)
    command("ip", "neighbour", "flush", "dev", Index.cable(lab.addresses.index))
    lab.control.run("ip", "neighbour", "flush", "dev", "br0")


@pytest.mark.slow
def test_members_spread_over_unequally_loaded_nodes_without_zones(request, nodes):
    """The scheduler prefers idle nodes. The ballast only reserves resources, and never starts."""
    container = {"name": "ballast", "image": "ballast", "imagePullPolicy": "Never", "resources": {"requests": {"cpu": "1", "memory": "2Gi"}}}
    nodes.kubectl("create", "-n", "default", "-f", "-", input=json.dumps({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "ballast"}, "spec": {"nodeName": "n3", "containers": [container]}}))
    request.addfinalizer(lambda: nodes.kubectl("delete", "-n", "default", "pod", "ballast", "--force"))
    _, places = request.getfixturevalue("spread")
    assert 3 in places.values()


def test_two_of_three_nodes_lose_power(spread):
    """No quorum for that time; then the same members go on, on the same nodes."""
    release, places = spread
    lab, writer, before = release.lab, release.write(), release.ids()
    lab.wait(lambda: len(writer.acknowledged) > 50, "some writes")
    for pod in ("etcd-1", "etcd-2"):
        lab.power_off(places[pod])
    for pod in ("etcd-1", "etcd-2"):
        lab.wait_node(places[pod], ready=False)
    host = release.address("etcd-0").split(":")[0]
    lab.wait(lambda: probe(host, "/readyz")[0] == 503, "the survivor is not ready", 30)
    for pod in ("etcd-1", "etcd-2"):
        power_on(lab, places[pod])
    for pod in ("etcd-1", "etcd-2"):
        lab.wait_node(places[pod])
    release.wait_ready(3)
    release.check(3, writer)
    assert release.ids() == before and not release.events("Left")


def lose_while_scaled_away(release, places):
    """The node of etcd-2 is dead when its pod is scaled away; an administrator who knows that says so."""
    lab = release.lab
    lab.power_off(places["etcd-2"])
    lab.wait_node(places["etcd-2"], ready=False)
    release.scale(2, wait=False)
    lab.wait(lambda: release.leaving() == ["etcd-2"], "etcd-2 is to end", 60)
    release.end_pods("etcd-2", "--force", "--grace-period=0")
    release.wait_ready(2)


@pytest.mark.parametrize("spread", [{"usher.ghostAfter": "5m"}], indirect=True, ids=["5m"])
def test_a_node_is_lost_while_its_pod_is_scaled_away(spread):
    """The member stays until --ghost-after has passed. After an earlier scale-up, it starts with its data."""
    release, places = spread
    writer, before = release.write(), release.ids()
    lose_while_scaled_away(release, places)
    assert not release.events("Left")
    power_on(release.lab, places["etcd-2"])
    release.lab.wait_node(places["etcd-2"])
    release.scale(3)
    release.check(3, writer)
    assert release.ids() == before


@pytest.mark.slow
@pytest.mark.extended
@pytest.mark.parametrize("spread", [{"usher.ghostAfter": "20s"}], indirect=True, ids=["20s"])
def test_a_seat_that_was_given_up_by_a_dead_node_is_taken_back(spread):
    """--ghost-after: the others remove it, though nobody could leave. Its volume joins anew when it is wanted again."""
    release, places = spread
    writer, before = release.write(), release.ids()
    lose_while_scaled_away(release, places)
    release.lab.wait(lambda: len(release.poll_members()) == 2, "the seat of etcd-2 is taken back", 180)
    release.await_events("GhostRemoved")
    release.check(2)
    power_on(release.lab, places["etcd-2"])
    release.lab.wait_node(places["etcd-2"])
    release.scale(3)
    release.check(3, writer)
    assert release.ids()["etcd-2"] != before["etcd-2"]


# -- the release, its volumes and its set record --


def uninstall(release):
    release.lab.helm("uninstall", release.name, "-n", release.namespace, "--wait")
    release.lab.wait(lambda: not release.pods(), "all pods are gone", 120)


def lose_all_volumes(release):
    release.kubectl("delete", "pvc", "--all")
    release.lab.wait(lambda: not claims(release), "all claims are gone", 60)


def all_wait_and_say(release, text, seconds=15):
    """No pod bootstraps a cluster. Each has the text in its log and in its status."""
    release.lab.wait(lambda: len(release.pods()) == 3 and all(text in release.log(pod) for pod in release.pods()),
                     lambda: f"all pods say {text}: " + release.log("etcd-0"), 120)
    release.stays(lambda: not release.ready() and not release.serving(), "nobody serves", seconds)
    for pod in release.pods():
        release.lab.wait(lambda pod=pod: text in release.kubectl("exec", pod, "-c", "usher", "--", "etcd-usher", "status", check=False),
                         f"{pod}'s status says so, too", 60, 1)


@pytest.mark.slow
@pytest.mark.extended
def test_reinstall_with_more_replicas(release):
    """The new pods' volumes are there first: none of them founds, and the cluster comes back with its data and grows."""
    release.install(3)
    writer = release.write()
    release.lab.wait(lambda: len(writer.acknowledged) > 50, "some writes")
    before = release.ids()
    uninstall(release)
    release.install(5)
    release.check(5, writer)
    after = release.ids()
    assert {pod: after[pod] for pod in before} == before


@pytest.mark.slow
@pytest.mark.extended
def test_reinstall_with_a_new_first_volume(release):
    """Its set record is gone, too, and it comes up alone: the others' older volumes may hold a cluster, and they do. Nothing is left that gives the lost
    member to this pod, so a person does."""
    release.install(3)
    writer = release.write()
    release.lab.wait(lambda: len(writer.acknowledged) > 50, "some writes")
    before = release.ids()
    uninstall(release)
    release.kubectl("delete", "configmap", f"{release.name}-usher")
    release.kubectl("delete", "pvc", "data-etcd-0")
    release.kubectl("create", "quota", "one-pod", "--hard=pods=1")
    release.helm("install", 3)
    release.lab.wait(lambda: "etcd-0" in release.pods() and "elder-volume" in release.log("etcd-0"), "the first pod waits", 120)
    release.stays(lambda: list(release.pods()) == ["etcd-0"] and not release.serving(), "nobody founds", 15)
    release.kubectl("delete", "quota", "one-pod")
    release.kubectl("annotate", "statefulset", release.name, "looked-at=again")  # the controller rests longer after each refusal
    permit = f"replace={before['etcd-0']:x}"
    release.lab.wait(lambda: permit in release.log("etcd-0"), lambda: f"{permit} is offered: {release.log('etcd-0')}", 120)
    release.kubectl("patch", "configmap", f"{release.name}-usher", "--type=merge", "-p", json.dumps({"data": {"permit": permit}}))
    release.check(3, writer)
    after = release.ids()
    assert {pod: after[pod] for pod in ("etcd-1", "etcd-2")} == {pod: before[pod] for pod in ("etcd-1", "etcd-2")}


@pytest.mark.slow
@pytest.mark.extended
def test_uninstall_delete_volumes_and_reinstall(release):
    """The set record stays: it says that a cluster was there. A person says that it is gone, as NOTES say it."""
    release.install(3)
    release.check(3)
    old = release.record()["data"]["cluster-id"]
    uninstall(release)
    lose_all_volumes(release)
    notes = release.helm("install", 3)
    all_wait_and_say(release, f"forget={old}")
    told = next(line.strip() for line in notes.splitlines() if "patch configmap" in line)
    assert "CLUSTER_ID" in told
    subprocess.run(told.replace("CLUSTER_ID", old), shell=True, check=True, env=release.lab.env(), timeout=60)
    release.check(3)
    assert release.record()["data"]["cluster-id"] != old
    release.await_record(lambda data: old in data.get("forgotten", "") and "forget" not in data.get("permit", ""), "the permit was used and removed")


@pytest.mark.slow
@pytest.mark.extended
def test_an_emptied_set_record(release):
    """Its data is gone, its annotation is not: with volumes the same cluster comes back, and without them nobody founds another."""
    release.install(3)
    before = release.ids()
    old = release.record()["data"]["cluster-id"]
    empty(release)
    release.delete_pods()
    release.check(3)
    assert release.ids() == before
    empty(release)
    uninstall(release)
    lose_all_volumes(release)
    release.helm("install", 3)
    all_wait_and_say(release, f"names cluster {old}")
    # An emptied record does not show that all volumes are lost, so the agent does not offer the permit. It accepts it.
    assert f"forget={old}" not in release.log("etcd-0")
    release.kubectl("patch", "configmap", "etcd-usher", "--type=merge", "-p", json.dumps({"data": {"permit": f"forget={old}"}}))
    release.check(3)
    assert release.record()["data"]["cluster-id"] != old


def empty(release):
    release.kubectl("patch", "configmap", "etcd-usher", "--type=json", "-p", '[{"op": "remove", "path": "/data"}]')
    assert "data" not in release.record() and release.record()["metadata"]["annotations"]["etcd-usher.io/cluster-id"]


@pytest.mark.slow
def test_a_deleted_set_record(release):
    """Nobody may make another, and nobody founds without one. An upgrade brings it back, and it is filled again."""
    release.install(3)
    writer = release.write()
    before = release.ids()
    release.kubectl("delete", "configmap", "etcd-usher")
    release.delete_pods()
    assert release.ids() == before
    release.helm("upgrade", 3)
    release.lab.wait(lambda: "data" in release.record() and len(json.loads(release.record()["data"]["slots"])) == 3, "it is filled again", 120)
    release.check(3, writer)
    assert release.ids() == before and not release.events("Left")


@pytest.mark.slow
@pytest.mark.extended
def test_without_a_set_record_nobody_founds(release):
    """All wait, and say for what. When it is there, one founds."""
    release.helm("install", 0)
    release.kubectl("delete", "configmap", "etcd-usher")
    release.scale(3, wait=False)
    release.lab.wait(lambda: len(release.pods()) == 3 and all("record-not-readable" in release.log(pod) for pod in release.pods()),
                     "all say what they wait for", 120)
    release.stays(lambda: not release.serving(), "nobody serves", 15)
    release.helm("upgrade", 3)
    release.check(3)


# -- names --


@pytest.mark.slow
def test_names_do_not_resolve(alone):
    """The cluster's DNS is away at a founding, and when pods are deleted: one cluster, of the same members."""
    release, lab = alone, alone.lab
    lab.control.kill("coredns")
    release.helm("install", 3)
    lab.wait(lambda: len(release.pods()) == 3 and all('"endpoints-unknown"' in release.log(pod) for pod in release.pods()), "all wait", 120)
    release.stays(lambda: not release.serving(), "nobody founds while nobody can be asked", 15)
    lab._start_dns()
    release.wait_ready(3)
    before, writer = release.ids(), release.write()
    lab.control.kill("coredns")
    release.end_pods("etcd-1", "etcd-2")
    release.stays(lambda: len(set(release.serving().values())) <= 1, "one cluster", 20)
    lab._start_dns()
    release.check(3, writer)
    assert release.ids() == before and not release.events("Left")
