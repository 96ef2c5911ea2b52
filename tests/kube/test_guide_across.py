"""docs/across-clusters.md, typed as it stands: three clusters with an API, a DNS and a record each, while a client writes. And what
happens to a side that is lost for good, installed anew, or loses its record."""
import itertools
import os
import time

import guides
import pytest
from aliased import AliasedLab
from bed.plugin import PLUGIN
from lab import connect
from release import OUTAGE_S, Release

pytestmark = [pytest.mark.slow, pytest.mark.extended]
GUIDE = "docs/across-clusters.md"
ZONES = ("west.example", "east.example", "north.example")


@pytest.fixture(scope="module")
def labs():
    with AliasedLab(ZONES[0]) as west, AliasedLab(ZONES[1]) as east, AliasedLab(ZONES[2]) as north:
        all_three = (west, east, north)
        for lab in all_three:
            lab.up()
            guides.load_images(lab)
        yield all_three, {pair: connect(*pair) for pair in itertools.combinations(all_three, 2)}


def walk_in(space, folder, labs):
    """Somebody with the three contexts, who has typed nothing yet, and the three releases to come."""
    env = guides.kubeconfig(folder / "kubeconfig", "default", **dict(zip(("west", "east", "north"), labs)))
    env["PATH"] = f"{PLUGIN.parent}:{env.get('PATH', os.environ['PATH'])}"
    words = dict(zip(("WEST-ZONE", "EAST-ZONE", "NORTH-ZONE"), ZONES))
    return guides.Walk(GUIDE, folder, env, {"NAMESPACE": space, "YOUR": "ghcr.io/etcd-usher", **words}), [Release(lab, space) for lab in labs]


class Events:
    """What each thing that happens costs a client that writes all the while."""

    def __init__(self, walk, writer):
        self.walk, self.writer, self.rows = walk, writer, []

    def run(self, block, what, before=lambda: None):
        return self.see(what, lambda: (before(), self.walk.run(block)))

    def see(self, what, happens):
        writer = self.writer
        writer.longest_gap, failed, began = 0.0, writer.failures, time.monotonic()
        happens()
        self.rows.append(f"{what:28} {time.monotonic() - began:4.0f} s, {writer.failures - failed} writes failed, longest gap {writer.longest_gap:.2f} s")
        return writer.longest_gap


def test_the_guide(labs, tmp_path):
    all_three, links = labs
    walk, (west, east, north) = walk_in("db", tmp_path, all_three)
    walk.run("Install")
    events = Events(walk, east.write([west, north]))
    events.run("Install / Disable bootstrapping", "settings of the first side")
    walk.run("Install / Check the status")
    events.run("Routine operations / Scale up", "1+1+1 to 2+2+1")
    assert len(east.members()) == 5
    assert events.run("Routine operations / Restart or upgrade", "all restarted at once") < OUTAGE_S
    assert not [site for site in (west, east, north) if site.events("RestartHoldExpired")], "a member stopped without waiting for its turn"
    events.run("Routine operations / Scale down", "back to 1+1+1")
    east.check(1, others=[west, north])

    ways = [link for pair, link in links.items() if all_three[2] in pair]
    assert events.run("Recover from the loss of a site", "a cluster is lost", lambda: [way.cut() for way in ways]) < OUTAGE_S
    assert len(east.members(east.addresses())) == 2
    for way in ways:
        way.mend()
    events.run("Recover from the loss of a site / If the site returns", "it comes back")
    east.check(1, others=[west, north])
    events.run("Remove a site", "a cluster is taken away")
    print("\n".join(events.rows))
    east.check(1, events.writer, others=[west])


def test_worse_days(labs, tmp_path):
    """None of it needs a person's word about members: the sides that live carry on, and who comes back finds its place."""
    all_three, _ = labs
    walk, (west, east, north) = walk_in("shop", tmp_path, all_three)
    walk.run("Install")
    walk.run("Install / Disable bootstrapping")
    events = Events(walk, west.write([east, north]))

    def typed(line):
        done = walk.shell(walk.filled(line))
        assert done.returncode == 0, done.stdout + done.stderr

    def installed_anew():
        north.lab.helm("uninstall", "etcd", "-n", "shop", "--wait")
        assert north.lab.get("pvc", "-n", "shop")["items"], "its volumes were to stay"
        typed("helm --kube-context north install etcd charts/etcd -n NAMESPACE -f all.yaml -f north.yaml --wait")

    events.see("a side is installed anew on its volumes", installed_anew)
    north.check(1, others=[west, east])

    def without_its_record():
        cluster = east.record()["data"]["cluster-id"]
        east.kubectl("delete", "configmap", "etcd-usher")
        east.roll()
        typed("helm --kube-context east upgrade etcd charts/etcd -n NAMESPACE -f all.yaml -f east.yaml --wait")
        east.lab.wait(lambda: east.record().get("data", {}).get("cluster-id") == cluster, "the record names the cluster again", 60)

    events.see("a side loses its record, and restarts", without_its_record)
    east.check(1, others=[west, north])

    def burnt_down():
        north.lab.down()
        walk.run("Recover from the loss of a site")

    events.see("a side is lost with its control plane", burnt_down)
    print("\n".join(events.rows))
    east.check(1, events.writer, others=[west])
