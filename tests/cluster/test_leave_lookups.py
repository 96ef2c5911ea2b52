"""A leave request polls without the dns: endpoints at first. That must not change its result."""
import subprocess

import pytest
from bed.waits import leader_of


@pytest.mark.one_version
def test_a_leader_hands_over_although_the_client_urls_are_wrong(bed):
    pods = bed.set(3, leave="never")
    for number, pod in enumerate(pods):
        pod.flags["endpoints"] = ",".join(f"dns:{other.client}" for other in pods)
        pod.flags["client-url"] = f"http://{bed.address(240 + number)}:2379"  # refuses connections
    leader = leader_of(bed.grow(pods))

    subprocess.run([leader.launcher, "leave"], env=leader.env(), capture_output=True, timeout=60, check=True)

    assert leader_of(pods) is not leader
