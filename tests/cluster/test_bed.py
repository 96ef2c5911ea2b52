"""The fixture itself: what one test leaves behind would answer in the next, which gets the same addresses."""
import pytest
from bed.bed import unless_refused
from bed.process import wait_until


@pytest.mark.one_version
def test_killing_a_pod_ends_an_etcd_that_is_the_child_of_its_launcher(bed):
    pod = bed.set(1)[0].start_and_wait(leave_first=True)
    pod.kill()
    wait_until(lambda: unless_refused(pod.status) is None, "etcd has exited")
