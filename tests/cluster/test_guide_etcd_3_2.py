"""docs/from-old-etcd.md, its part for etcd 3.2, typed as it stands: one machine after another runs 3.3 while a client writes."""
import pytest
from bed import Writer, call
from bed.client import read_keys
from bed.machines import Walk, machines_of
from bed.network import is_possible
from bed.process import wait_until
from bed.bed import unless_refused

pytestmark = pytest.mark.guide
GUIDE = "docs/from-old-etcd.md"
UNIT = """
cp /usr/bin/etcd /usr/local/bin/etcd
mkdir etcd-v3.3.27-linux-amd64 && cp {newer} etcd-v3.3.27-linux-amd64/etcd
cat >/etc/systemd/system/etcd.service <<END
[Service]
ExecStart=/usr/local/bin/etcd --name={name} --data-dir=/var/lib/etcd --listen-peer-urls=http://{ip}:2380 --listen-client-urls=http://{ip}:2379 \
--initial-advertise-peer-urls=http://{ip}:2380 --advertise-client-urls=http://{ip}:2379 --initial-cluster={cluster}
END
systemctl start --no-block etcd
"""


def version(machine):
    status = unless_refused(lambda: call(machine.client, "/v3alpha/maintenance/status"))
    return status["version"] if status and status.get("leader") else ""


@pytest.mark.slow
@pytest.mark.one_version
@pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
def test_one_after_another(bed, network, request):
    with machines_of(bed, network, "3.2", "vm1", "vm2", "vm3", node=request.node) as machines:
        cluster = ",".join(f"{machine.name}=http://{machine.ip}:2380" for machine in machines)
        for machine in machines:
            machine.type_well(UNIT.format(newer=bed.etcd_of("3.3"), name=machine.name, ip=machine.ip, cluster=cluster))
        wait_until(lambda: all(version(machine) == "3.2.32" for machine in machines), "the old ones serve")
        writer = Writer(lambda: [machine.client for machine in machines], api="/v3alpha")
        writer.start()
        for machine in machines:
            walk = Walk(GUIDE, {"10.0.0.1": machine})
            walk.run("Upgrade etcd 3.2 to 3.3 first", machine)
            assert version(machine) == "3.3.27"
        writer.stop()
        print(f"{len(writer.acknowledged)} writes, {writer.failures} refused, the longest gap {writer.longest_gap:.3f} s")
        assert writer.acknowledged and set(writer.acknowledged) <= read_keys(machines[0].client, "/v3alpha")
