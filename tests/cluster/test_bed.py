"""The fixture itself: what one test leaves behind would answer in the next, which gets the same addresses."""
import subprocess

import pytest
from bed.bed import unless_refused
from bed.process import wait_until


@pytest.mark.one_version
def test_killing_a_pod_ends_an_etcd_that_is_the_child_of_its_launcher(bed):
    pod = bed.set(1)[0].start_and_wait(leave_first=True)
    pod.kill()
    wait_until(lambda: unless_refused(pod.status) is None, "etcd has exited")


@pytest.mark.one_version
def test_each_pod_has_its_own_hosts_file_and_resolver(bed, hosts):
    def resolve(pod, name):
        return subprocess.run([*pod.wrap, "getent", "ahostsv4", name], capture_output=True, text=True, timeout=30).stdout.split()[:1]

    first, second = hosts.as_in_kubernetes(bed.set(2), node_search=["corp.test"])
    assert resolve(first, "etcd-0") == [first.ip]
    assert resolve(second, "etcd-0") == []
    assert resolve(second, "etcd-0.etcd-headless") == [first.ip]
    hosts.dns.hosts["*.corp.test"] = [hosts.address]
    assert resolve(second, "etcd-0") == [hosts.address]
