"""Ordinary work at a bad moment: a scale-down while the API server restarts, a full outage with a silent address, a name that was mistyped."""
import pytest
from release import Release, assert_no_outage, assert_writes_continue


def some_writes(release, writer, count=50):
    before = len(writer.acknowledged)
    release.lab.wait(lambda: len(writer.acknowledged) > before + count, "some writes", 60)


def test_scaled_down_while_the_api_server_restarts(alone):
    """3 -> 1, and in that second the API server goes. Both that leave wait for its word while their etcd runs: one member stays, and serves."""
    # The chart's own limits: on a busy machine, the API server may need more than the tests' usual 20 s to start.
    release, lab = alone.install(3, terminationGracePeriodSeconds=300, usher__leaveTimeoutSeconds=280), alone.lab
    writer, first = release.write(), release.ids()["etcd-0"]
    some_writes(release, writer)
    for pod in release.pods():
        release.signal(pod, "usher", "SIGSTOP")  # the hooks wait for them, so that nobody asks before the API server is away
    frozen = [release.container(pod, "usher")["containerID"].removeprefix("containerd://") for pod in release.pods()]
    release.scale(1, wait=False)
    lab.wait(lambda: len(release.leaving()) == 2, "two pods are to end", 60)
    lab.api_stop()
    for container in frozen:
        lab.nodes[1].run("ctr", "-n", "k8s.io", "tasks", "kill", "-s", "SIGCONT", container)
    lab.api_start()
    # The events `Left` are not asserted: an event is sent once, and an API server that is still starting may drop it.
    release.check(1, writer)
    assert release.ids() == {"etcd-0": first}


@pytest.mark.slow
@pytest.mark.extended
def test_ordered_pods_after_an_outage_with_silent_addresses(release):
    """OrderedReady, all pods gone at once, and an address among those that are asked that keeps silent: the controller creates the next pod all the
    same."""
    nobody = f"{release.scheme}://10.{release.lab.addresses.octet}.0.200:2379"  # in the lab's own network
    silent = {"usher.extraEnv[0].name": "USHER_REMOTE_ENDPOINTS", "usher.extraEnv[0].value": nobody}
    release.install(3, podManagementPolicy="OrderedReady", **silent)
    writer, before = release.write(), release.ids()
    some_writes(release, writer)
    release.delete_pods()
    release.check(3, writer)
    assert release.ids() == before


def first_rolled_is_not_ready(release):
    """The highest pod has the new template, and is not ready; all others are."""
    ready = release.ready()
    return "etcd-2" not in ready and {"etcd-0", "etcd-1"} <= set(ready)


def test_a_mistyped_domain_stops_at_the_first_pod(release):
    """Step 2 of a move: the old side is told new names, with a typo. The first pod that has them says so and is not ready, so that no other is
    rolled; the member list keeps the names that work."""
    release.install(3)
    writer, urls = release.write(), peer_urls(release)
    some_writes(release, writer)
    release.helm("upgrade", 3, advertise__peerUrl=f"{release.scheme}://$(POD_NAME).etcd-headles.{release.namespace}.svc.cluster.local:2380")
    release.lab.wait(lambda: first_rolled_is_not_ready(release), "the first pod is not ready", 120)
    release.stays(lambda: first_rolled_is_not_ready(release), "only the first pod has the mistyped name", 30)
    assert_writes_continue(writer)
    assert peer_urls(release) == urls
    release.await_log("etcd-2", "etcd-headles.")
    release.helm("upgrade", 3)
    release.end_pods("etcd-2")  # as Kubernetes' own guide to a forced rollback says
    release.check(3, writer)
    assert peer_urls(release) == urls
    assert_no_outage(writer)


@pytest.mark.slow
@pytest.mark.extended
def test_a_mistyped_domain_on_the_new_side_joins_nobody(lab, namespace):
    """Step 3 of a move: joiners whose names nobody resolves are not added, and say why."""
    west, east = Release(lab, namespace, "west", plain=True), Release(lab, namespace, "east", plain=True)
    west.install(3, fullnameOverride="west")
    writer = west.write()
    some_writes(west, writer)
    endpoints = ",".join(f"http://{address}" for address in west.addresses())
    typo = f"http://$(POD_NAME).east-headles.{namespace}.svc.cluster.local:2380"
    joins = {"fullnameOverride": "east", "join.endpoints": f"{{{endpoints}}}"}
    east.helm("install", 3, **joins, advertise__peerUrl=typo)
    lab.wait(lambda: all("east-headles." in east.log(pod) for pod in ("east-0", "east-1", "east-2")), "each says which name", 120)
    assert len(west.members()) == 3
    east.helm("upgrade", 3, **joins)
    east.end_pods(*east.pods())
    east.check(3, writer, others=[west])
    assert len(west.members()) == 6


def peer_urls(release):
    return sorted(url for member in release.members() for url in member["peerURLs"])
