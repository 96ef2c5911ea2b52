"""The main job: a cluster moves from one Kubernetes cluster to another while a client writes, by kubectl and helm alone."""
import pytest
from lab import Lab, connect
from release import Release, assert_no_outage

SPACE = "db"


@pytest.mark.slow
@pytest.mark.extended
def test_a_cluster_moves():
    """Stretch, move the leader, shrink the old side, switch it off; then the new side loses a volume and heals alone."""
    with Lab(domain="west.example") as west_lab, Lab(domain="east.example") as east_lab:
        for lab in (west_lab, east_lab):
            lab.up()
            lab.load_usual_images()
            lab.kubectl("create", "namespace", SPACE)
        link = connect(west_lab, east_lab)
        move(Release(west_lab, SPACE), {"clusterDomain": west_lab.domain}, Release(east_lab, SPACE), {"clusterDomain": east_lab.domain}, link)


def move(west, west_values, east, east_values, link):
    west.install(3, **west_values)
    cluster = west.record()["data"]["cluster-id"]
    sides = [west]  # where the client looks, beside the new side
    writer = east.write(sides)
    west.lab.wait(lambda: len(writer.acknowledged) > 50, "some writes")

    # Stretch. The addresses of the old pods are enough without TLS; the certificates contain only names.
    urls = [f"http://{address}" for address in west.addresses()] if west.plain else [member["clientURLs"][0] for member in west.members()]
    endpoints = ",".join(urls)
    east.install(3, **east_values, **{"join.endpoints": f"{{{endpoints}}}"})
    west.check(3, others=[east])
    assert len(east.members()) == 6 and not east.events("Left") and not west.events("Left")
    east.await_record(lambda data: data.get("cluster-id") == cluster, "the target records the cluster")

    # Move the leader, and shrink the old side. The end of a move is no pause: its members leave.
    east.lead("etcd-0", [west])
    west.scale(1)
    west.lab.wait(lambda: len(east.poll_members()) == 4, "two of the old side have left", 60)
    assert len(west.await_events("Left", 2)) == 2
    west.scale(0)
    assert len(east.members()) == 3 and len(west.await_events("Left", 3)) == 3

    # The old side is switched off (its names do not even fail at once any more); the new one lives on.
    before = east.ids()
    sides.remove(west)
    west.lab.power_off(1)
    west.lab.api_stop()
    link.cut()
    east.lose_volume("etcd-1")
    east.roll()
    east.check(3, writer)
    assert east.ids()["etcd-1"] != before["etcd-1"] and east.ids()["etcd-0"] == before["etcd-0"]
    assert_no_outage(writer)
    print(f"{len(writer.acknowledged)} writes, the longest gap between two was {writer.longest_gap:.1f} s")
