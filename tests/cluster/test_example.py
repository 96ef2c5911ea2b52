"""The worked example of tests/README.md."""
from bed import Writer
from bed.process import wait_until


def test_a_scale_down_loses_no_write(bed):
    first, second = bed.grow(bed.set(2))  # bootstraps etcd-0, joins etcd-1, and waits until both are ready
    writer = Writer(lambda: [first.client])
    writer.start()
    wait_until(lambda: writer.acknowledged, "the first acknowledged write")

    second.stop()  # as the kubelet does: the preStop hook, then SIGTERM

    assert [member["name"] for member in bed.members(first)] == ["etcd-0"]
    bed.check([first], writer)  # one cluster, only these voters, and every acknowledged write
