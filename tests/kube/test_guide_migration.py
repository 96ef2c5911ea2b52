"""docs/migrate-manually.md, typed as it stands: on two linked clusters, from both kinds of source, while a client writes."""
import re
import shutil
from pathlib import Path

import guides
import pytest
from aliased import AliasedLab, create_secrets
from bed.plugin import PLUGIN
from lab import connect
from member_lists import voters
from migration_steps import ProductionWalk
from production import Production, enable_auth
from release import Release, assert_no_outage, call

SPACE = "db"
HERE = Path(__file__).parent
pytestmark = [pytest.mark.slow, pytest.mark.extended]


@pytest.fixture
def sides():
    with AliasedLab("west.example") as west, AliasedLab("east.example") as east:
        for lab in (west, east):
            lab.up()
            guides.load_images(lab)
        yield west, east, connect(west, east)


def leads(release):
    """Is the leader one of this side's members?"""
    ours = {str(release.member_id(pod)) for pod in release.pods()}
    return call(release.addresses()[0], "/v3/maintenance/status")["leader"] in ours


def start(sides, tmp_path, source, plain):
    """The source as somebody has it, and a person with both contexts: (walk, west, east, link)."""
    west_lab, east_lab, link = sides
    env = guides.kubeconfig(tmp_path / "kubeconfig", "default", west=west_lab, east=east_lab)
    domains = [f"{service}.{SPACE}.svc.{lab.alias}" for service, lab in ((source, west_lab), ("etcd-headless", east_lab))]
    kind = guides.Walk if plain else ProductionWalk
    walk = kind("docs/migrate-manually.md", tmp_path, env,
                {"NAMESPACE": SPACE, "WEST-DOMAIN": domains[0], "EAST-DOMAIN": domains[1], "YOUR": "ghcr.io/etcd-usher", "WEST-VERSION": "v3.6.18"})
    west_lab.kubectl("create", "namespace", SPACE)
    west, east = Release(west_lab, SPACE, plain=plain), Release(east_lab, SPACE, plain=plain)
    walk.run("Before you begin")
    return walk, west, east, link


def look(walk, west):
    walk.run("1. Check the source")
    walk.run("1. Check the source / Compact and defragment")
    walk.run("1. Check the source / Take a snapshot")
    assert voters(west) == 3


def under_usher(walk, west, before, domain):
    """Step 2 was done: the same members under their new names."""
    walk.run("2. Add the agent to the source / Wait", wait_s=150)
    west.wait_ready(3)
    assert west.ids() == before
    west.lab.wait(lambda: sorted(member["peerURLs"][0] for member in west.poll_members()) ==
                  [f"{west.scheme}://etcd-{number}.{domain}:2380" for number in range(3)], "the new names", 30)


def delete_old_record_as_advised(walk, domain):
    with pytest.raises(AssertionError, match="exit status 3"):
        walk.run("2. Add the agent to the source / Your own StatefulSet", **{"PRESENT-DOMAIN": domain})
    advice = re.search(r"has left its set record.* Delete it: (.*)", walk.said)
    assert advice, walk.said
    assert walk.shell(advice[1]).returncode == 0


def stretch(walk, west, east):
    walk.run("3. Install the target")
    walk.run("4. Wait for six voters")
    assert voters(west) == 6 and len(east.ready()) == 3 and leads(west)


def unstretch(walk, west, east):
    walk.run("3. Install the target / Roll back")
    assert voters(west) == 3 and leads(west) and not east.pods()


def shrink_to_one(walk, west, east):
    walk.run("6. Scale down the source / Scale to one")
    assert voters(east) == 4 and list(west.pods()) == ["etcd-0"]


def shrink_to_none(walk, west, east):
    walk.run("6. Scale down the source / Scale to zero")
    assert voters(east) == 3 and leads(east) and not west.pods()


def grow_back(walk, west, east):
    walk.run("6. Scale down the source / Roll back")
    assert voters(east) == 6 and len(west.ready()) == 3


def stand_alone(walk, west, east, link, writer):
    before = east.ids()
    walk.run("7. Delete the source / Detach the target")
    walk.run("7. Delete the source / Clean up", SOURCE="etcd")
    walk.run("7. Delete the source / Delete the generated Secrets")
    west.lab.power_off(1)
    link.cut()
    east.check(3, writer)
    assert east.ids() == before
    assert_no_outage(writer)
    print(f"{len(writer.acknowledged)} writes, the longest gap between two was {writer.longest_gap:.1f} s")


def test_from_a_set_of_ones_own(sides, tmp_path):
    """A StatefulSet without TLS or authentication, with the way back from every step that has one."""
    guides.with_shell(sides[0])
    shutil.copy(HERE / "own-set.yaml", tmp_path / "etcd.yaml")
    walk, west, east, link = start(sides, tmp_path, "etcd", plain=True)
    walk.env["PATH"] = f"{PLUGIN.parent}:{walk.env['PATH']}"
    west.selector = "app=etcd,statefulset.kubernetes.io/pod-name"
    west.kubectl("apply", "-f", tmp_path / "etcd.yaml")
    west.wait_ready(3)
    before = west.ids()
    others = [west]
    writer = east.write(others)
    look(walk, west)

    domain = walk.words["WEST-DOMAIN"]
    walk.run("2. Add the agent to the source / Your own StatefulSet", **{"PRESENT-DOMAIN": "etcd"})
    under_usher(walk, west, before, domain)
    walk.run("2. Add the agent to the source / Roll back a StatefulSet")
    west.wait_ready(3)
    assert west.ids() == before and "initContainers" not in west.pods()["etcd-0"]["spec"]
    delete_old_record_as_advised(walk, domain)
    walk.run("2. Add the agent to the source / Your own StatefulSet", **{"PRESENT-DOMAIN": domain})
    under_usher(walk, west, before, domain)

    stretch(walk, west, east)
    unstretch(walk, west, east)
    assert west.ids() == before
    stretch(walk, west, east)
    walk.run("5. Move the clients")
    shrink_to_one(walk, west, east)
    grow_back(walk, west, east)
    shrink_to_one(walk, west, east)
    shrink_to_none(walk, west, east)
    grow_back(walk, west, east)
    unstretch(walk, west, east)  # all the way back, from step 6
    stretch(walk, west, east)
    shrink_to_one(walk, west, east)
    shrink_to_none(walk, west, east)
    walk.run("7. Delete the source / Your own StatefulSet", SOURCE="etcd")
    others.remove(west)
    stand_alone(walk, west, east, link, writer)


def test_from_a_release(sides, tmp_path):
    """A release of charts/etcd whose names mean nothing on the other side, straight on; only step 2 goes back once."""
    walk, west, east, link = start(sides, tmp_path, "etcd-headless", plain=False)
    for release in (west, east):
        create_secrets(release)
    west.lab.helm("install", "etcd", tmp_path / "charts/etcd", "-n", SPACE, "-f", Production.get().values_file)
    enable_auth(west.wait_ready(3).addresses()[0])
    before = west.ids()
    others = [west]
    writer = east.write(others)
    look(walk, west)
    walk.run("2. Add the agent to the source / A release of charts/etcd")
    under_usher(walk, west, before, walk.words["WEST-DOMAIN"])
    walk.run("2. Add the agent to the source / Roll back a release")
    west.wait_ready(3)
    walk.run("2. Add the agent to the source / A release of charts/etcd")
    under_usher(walk, west, before, walk.words["WEST-DOMAIN"])
    stretch(walk, west, east)
    walk.run("5. Move the clients")
    shrink_to_one(walk, west, east)
    shrink_to_none(walk, west, east)
    walk.run("7. Delete the source / A release of charts/etcd", SOURCE="etcd")
    others.remove(west)
    stand_alone(walk, west, east, link, writer)
