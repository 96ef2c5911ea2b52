"""Which writes fail when members stop, for etcd's Go client and for kube-apiserver. Both connect through the Service."""
import contextlib
import re

import api_client
import pytest
from disruptions import SURPLUS, delete_leader, disrupt, go_client, grow, has_panicked, scale_down
from shared_release import SharedRelease

pytestmark = pytest.mark.slow
# Raft drops a write that reaches the leader during a leadership transfer. If a follower has forwarded it, it times out.
DROPPED = "raft proposal dropped|request timed out"


def install(release):
    release.plain = False  # both clients use TLS and log in
    release.install(3, usher__installBy="hook")


@pytest.fixture(scope="module")
def shared(lab):
    with contextlib.closing(SharedRelease(lab, install)) as shared:
        yield shared


@pytest.fixture
def release(shared, request):
    yield from shared.lend(request)


def failed_writes(release, client):
    """Scales down from five members, and then deletes the leader's pod. Returns the errors of each."""
    outcomes = [disrupt(release, disruption, client) for disruption in (scale_down, delete_leader)]
    print(*(line for outcome in outcomes if outcome.errors for line in outcome.log), sep="\n")
    release.check(3)
    assert any("draining etcd" in line for line in outcomes[0].log), "the scale-down drained no member"
    assert all(outcome.writes for outcome in outcomes), "the client did not write"
    assert not [outcome.log for outcome in outcomes if has_panicked(outcome)]
    assert not [event for reason in ("FailedPreStopHook", "FailedPostStartHook", "FailedKillPod") for event in release.events(reason)]
    return [outcome.errors for outcome in outcomes]


def test_the_go_client(release):
    """On overloaded cores, a write can fail with a connection reset. The cause is unknown: docs/performance.md has the rate."""
    grow(release)
    scaled, deleted = failed_writes(release, go_client)
    assert len(scaled) <= 1 and not [error for error in scaled if "connection reset" not in error], scaled
    assert not [error for error in deleted if not re.search(DROPPED, error)]


@pytest.mark.extended
def test_kube_apiserver(release):
    """A stopping etcd can reset a connection with a request on it: docs/performance.md has the rate."""
    api_client.load_image(release.lab)
    grow(release)
    server = api_client.ApiServer(release)
    scaled, deleted = failed_writes(release, lambda *_: server.writing())
    assert len(scaled) <= len(SURPLUS) and not [error for error in scaled if "connection reset" not in error], scaled
    assert not [error for error in deleted if not re.search(DROPPED, error)]
    release.kubectl("delete", "pod", "apiserver", "--grace-period=0", "--force")
