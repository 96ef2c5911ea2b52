"""A move typed in three lines, between two clusters that only have a route between their pods: no DNS of one knows the other's names."""
import os
import re
import signal
import time

import guides
import pytest
import sources
from lab import Lab, connect
from member_lists import voters
from migration_steps import assert_migrated, install_target, name_objects
from plugin_terminal import PluginUser, Terminal
from release import Release, assert_writes_continue

GUIDE = "docs/migrate-between-clusters.md"
# These checks measure the latency of the machine's disk and network, so they rightly warn when other tests keep it busy.
MACHINE_CHECKS = ("(fsync-above-limit)", "(disk-slow)", "(timing-too-short)", "(timing-unknown)")


@pytest.fixture(scope="module")
def labs():
    with Lab() as west, Lab() as east:
        for lab in (west, east):
            lab.up()
            guides.load_images(lab)
        guides.with_shell(west)
        connect(west, east)
        yield west, east


@pytest.fixture
def sides(labs, tmp_path, request):
    """A user, a source with three members, and a target that is not installed yet. The source has production settings, unless a test names another."""
    space = f"db-{time.time_ns() // 1000000 % 10 ** 9}"
    for lab in labs:
        lab.kubectl("create", "namespace", space)
    person, west, east = PluginUser(tmp_path, space, *labs), *(Release(lab, space, name) for lab, name in zip(labs, ("etcd", "etcd-b")))
    east.selector = west.selector  # the target's release has the same name
    with getattr(sources, getattr(request, "param", "production"))(west, east, tmp_path):
        yield person, west, east
    for lab in labs:
        lab.kubectl("delete", "namespace", space, "--wait=false")


@pytest.mark.parametrize("sides", ["production", pytest.param("foreign", marks=[pytest.mark.slow, pytest.mark.extended])], indirect=True)
def test_the_guide(sides):
    person, west, east = sides
    walk = guides.Walk(GUIDE, person.folder, person.env, {})
    writer = east.write([west])
    began = time.monotonic()
    install_target(walk)
    walk.run("Migrate with the plugin / Start the migration")
    assert voters(west) == 6
    findings = re.findall(r"^ *(?:stop|warn)  .*", walk.said, re.MULTILINE)
    assert not [finding for finding in findings if not finding.endswith(MACHINE_CHECKS)], "a correct cluster passes all checks"
    assert "certificate-unreadable" not in walk.said
    assert "WARNING: the DNS names of this migration point to pod addresses" in walk.said
    for release in (west, east):
        release.await_events("MigrationNamesUnmaintained")
    walk.run("Migrate with the plugin / Finish the migration")
    print(f"{time.monotonic() - began:.0f} s")
    assert_migrated(writer, east, west)
    walk.run("Migrate with the plugin / Detach the target")
    east.wait_rolled()
    east.check(3)


@pytest.mark.slow
@pytest.mark.extended
def test_old_pods_restart_on_the_way(sides):
    """All of them, one after another, while the person is asked about clients: the new side knows their new addresses in a moment."""
    person, west, east = sides
    writer = east.write([west])
    walk = guides.Walk(GUIDE, person.folder, person.env, {})
    install_target(walk)
    move = Terminal(person, "move", "--from=west", "--to=east", "--snapshot=none")
    try:
        west.lab.wait(lambda: "Have all clients switched?" in move.output or move.popen.poll() is not None, lambda: f"both sides serve: {move.output[-2000:]}", 300)
        before = set(west.addresses())
        for pod in ("etcd-2", "etcd-1", "etcd-0"):
            west.delete_pod(pod)
            west.wait_serving([east])
        wanted = {address.rsplit(":", 1)[0] for address in west.addresses()}
        assert not before & set(west.addresses())
        west.lab.wait(lambda: known(east, "etcd-headless") == wanted, f"the new side knows {wanted}", 30)
        move.type("yes\n")
        assert move.end() == 0
    finally:
        if move.popen.poll() is None:
            move.popen.kill()
    assert_migrated(writer, east, west)


def known(release, service):
    slices = release.lab.get("endpointslices", "-n", release.namespace, "-l", f"kubernetes.io/service-name={service}")["items"]
    return {address for item in slices for endpoint in item["endpoints"] or [] for address in endpoint["addresses"]}


@pytest.mark.slow
@pytest.mark.extended
def test_bad_luck_on_the_way(sides):
    """Killed while members join, typed again; a colleague scales the new side, and its only node loses power, while the person is asked about clients."""
    person, west, east = sides
    writer = east.write([west])
    walk = guides.Walk(GUIDE, person.folder, person.env, {})
    install_target(walk)
    orders = ("move", "--from=west", "--to=east", "--snapshot=none")
    killed = Terminal(person, *orders)
    west.lab.wait(lambda: len(west.poll_members()) > 3, lambda: f"somebody joins: {killed.output}", 300)
    os.killpg(killed.popen.pid, signal.SIGKILL)
    killed.end()
    move = Terminal(person, *orders)
    try:
        west.lab.wait(lambda: "Have all clients switched?" in move.output or move.popen.poll() is not None, "both sides serve", 300)
        east.kubectl("scale", "statefulset", "etcd-b", "--replicas=2")
        west.lab.wait(lambda: voters(west) == 5, "a colleague took one out", 120)
        east.lab.power_off(1)
        assert_writes_continue(writer)
        east.lab.power_on(1)
        east.lab.wait_node(1)
        move.type("yes\n")
        assert move.end() == 0
    finally:
        if move.popen.poll() is None:
            move.popen.kill()
    assert_migrated(writer, east, west)  # with as many members as the move was to have


@pytest.mark.slow
@pytest.mark.extended
@pytest.mark.parametrize("sides", ["foreign"], indirect=True)
def test_where_names_cannot_be_made(sides):
    """A Service that is somebody else's is left alone; addresses that lead nowhere are said first, with what does."""
    person, west, east = sides
    walk = guides.Walk(GUIDE, person.folder, person.env, {})
    install_target(walk)
    move = ("move", "--from=west", "--to=east", "--snapshot=none")
    east.kubectl("create", "service", "clusterip", "etcd", "--tcp=80")
    uid = east.kubectl("get", "service", "etcd", "-o", "jsonpath={.metadata.uid}")
    code, said = person.usher(*move)
    assert code == 3 and f"Service {person.namespace}/etcd" in said and "nothing was changed" in said.lower(), said
    assert east.kubectl("get", "service", "etcd", "-o", "jsonpath={.metadata.uid}") == uid and not name_objects(east)
    east.kubectl("delete", "service", "etcd")
    west.lab.links[0].cut()
    try:
        code, said = person.usher(*move)
    finally:
        west.lab.links[0].mend()
    assert code == 3 and said.index("--services source") < said.index("(no-cluster)"), said
    assert voters(west) == 3
    east.lab.wait(lambda: "etcd-b-errand" not in east.pods(), "the temporary pod is gone", 60)
    person.usher("names", "--from=west", "--to=east", "--remove")
    assert not name_objects(east) and not name_objects(west)


@pytest.mark.slow
@pytest.mark.extended
@pytest.mark.parametrize("sides", ["plain"], indirect=True)
def test_a_release_goes_and_comes_back(sides):
    """From a release of this chart, whose clients find the new side under the old name; then home again, where members come back by themselves."""
    person, west, east = sides
    writer = east.write([west])
    walk = guides.Walk(GUIDE, person.folder, person.env, {})
    install_target(walk)
    walk.run("Migrate with the plugin / Start the migration")
    assert "--quota-backend-bytes=4294967296" in east.pods()["etcd-b-0"]["spec"]["containers"][0]["command"]
    walk.run("Migrate with the plugin / Finish the migration")
    assert west.ends() and voters(east) == 3 and not name_objects(east)
    said = east.kubectl("exec", "etcd-b-0", "-c", "etcd", "--", "etcdctl", "--endpoints=http://etcd:2379", "endpoint", "health")
    assert "is healthy" in said
    walk.run("Roll back")
    assert voters(west) == 3 and not name_objects(east) and not name_objects(west)
    east.lab.wait(lambda: not east.pods(), "the temporary pod, whose deletion the plugin does not await, is gone", 60)
    west.check(3, writer)
    print(f"{len(writer.acknowledged)} writes, {writer.failures} failed, longest gap {writer.longest_gap:.1f} s")


def objects(*releases):
    """What a migration creates or changes first."""
    return [(name_objects(release), release.uids(), release.kubectl("get", "statefulset", release.name, "-o", "jsonpath={.spec.replicas} {.metadata.annotations}"))
            for release in releases]


def scalings(said):
    return re.findall(r"^ +kubectl --context (\w+) scale statefulset \S+ --replicas=(\d+)$", said, re.MULTILINE)


@pytest.mark.slow
@pytest.mark.extended
def test_the_plan_and_the_way_back(sides):
    """With TLS and authentication. The plan before the first move changes nothing and matches the move. `--back` works from the pause and from the end."""
    person, west, east = sides
    writer = east.write([west])
    walk = guides.Walk(GUIDE, person.folder, person.env, {})
    install_target(walk)
    east.lab.wait(lambda: len(east.pods()) == 3, "the target has its waiting pods", 60)
    before, ids = objects(west, east), west.ids()
    plan = walk.run("Preview the remaining steps")
    assert scalings(plan) == [("east", "3"), ("west", "2"), ("west", "1"), ("west", "0")]
    east.lab.wait(lambda: objects(west, east) == before, lambda: f"the dry run leaves nothing behind: {objects(west, east)}", 60)
    assert voters(west) == 3 and not list(person.folder.glob("*.db"))

    code, said = person.usher("move", "--from=west", "--to=east")
    assert code == 0 and "The migration is paused" in said and voters(west) == 6
    walk.run("Roll back")
    assert voters(west) == 3 and west.ids() == ids

    moved = walk.run("Migrate with the plugin / Finish the migration")
    assert scalings(moved) == scalings(plan) and voters(east) == 3
    walk.run("Roll back")
    assert not set(west.ids().values()) & set(ids.values()), "removed members rejoin with new IDs"
    assert_migrated(writer, west, east)
