"""The agent reads the database of a cluster that has had many members. Rescue and several checks before a start depend on that."""
import json

import pytest
from bed import call


def database_facts(pod):
    """As init reads them at the next start."""
    pod.stop(hook=False)
    pod.new_life()
    assert pod.init().returncode == 0
    return json.loads((pod.plan / "facts.json").read_text())["database"]


def change_members(pod, action, request):
    """etcd 3.4 responds before Raft counts a change as applied, and Raft drops one that follows at once. A write in between prevents that."""
    call(pod.client, "/v3/kv/put", {"key": "AA=="}, 20)
    return call(pod.client, f"/v3/cluster/member/{action}", request, 20)


def add_learner(bed, pod, number):
    url = f"http://{bed.address(200)}:{20000 + number}"
    return change_members(pod, "add", {"peerURLs": [url], "isLearner": True})["member"]["ID"]


@pytest.mark.parametrize("removals", [70, 250], ids=["more-than-are-kept", "more-than-one-page"])
def test_many_removed_members(bed, removals):
    """Every restart of a member on emptyDir adds one."""
    pod, = bed.grow(bed.set(1, leave="asked"))
    for number in range(removals):
        change_members(pod, "remove", {"ID": add_learner(bed, pod, number)})
    bed.settle([pod])
    facts = database_facts(pod)
    assert facts["members"] == 1 and facts["applied"] > 2 * removals


@pytest.mark.versions("3.6", "3.7")  # older versions have no --max-learners
@pytest.mark.every_version
def test_more_members_than_fit_one_page(bed):
    pod, = bed.set(1, leave="asked")
    pod.etcd_flags = ["--max-learners=50"]
    pod.start_and_wait().sidecar.kill()
    for number in range(50):
        add_learner(bed, pod, number)
    assert database_facts(pod)["members"] == 51
