"""The units of manifests/systemd under the real systemd: what a machine's own settings ask for still works within their sandbox, and the sandbox is on."""
import os
import re

import pytest
from bed.bed import ROOT
from bed.booted import Booted, why_not
from bed.machines import machines_of
from bed.network import is_possible
from bed.process import wait_until

# Where people put things: data and write-ahead log on disks of their own, or in /home, certificates in three usual places, record and snapshots on a shared disk.
PLACES = {"a": ("/data/etcd", "/wal/etcd", "/etc/kubernetes/pki/etcd"), "b": ("/home/etcd/data", "", "/etc/ssl/etcd"), "c": ("/usr/local/etcd/data", "", "/etc/etcd")}
PREPARE = """
for disk in /data /wal; do mkdir $disk; mount -t tmpfs tmpfs $disk; done
install -d -o etcd -m 750 /mnt/record /mnt/snapshots
install -d -o etcd -m 700 {data} {wal}
mkdir -p {pki}
cp /mnt/ca.crt {pki}
openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout {pki}/etcd.key -subj /O={name} |
    openssl x509 -req -CA /mnt/ca.crt -CAkey /mnt/ca.key -set_serial {number} -out {pki}/etcd.crt \\
        -extfile <(printf '%s\\n' subjectAltName=IP:{ip},IP:127.0.0.1 extendedKeyUsage=serverAuth,clientAuth)
chown -R etcd: {pki}
install -t /usr/local/bin build/release/etcd-usher build/release/etcd-usher-exec
install -m 644 -t /etc/systemd/system manifests/systemd/etcd.service manifests/systemd/etcd-usher.service
cat >/etc/etcd.env <<END
ETCD_NAME={name}
ETCD_DATA_DIR={data}
ETCD_WAL_DIR={wal}
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://{ip}:2380
ETCD_ADVERTISE_CLIENT_URLS=https://{ip}:2379
ETCD_LISTEN_PEER_URLS=https://{ip}:2380
ETCD_LISTEN_CLIENT_URLS=https://{ip}:2379,https://127.0.0.1:2379
ETCD_CERT_FILE={pki}/etcd.crt
ETCD_KEY_FILE={pki}/etcd.key
ETCD_TRUSTED_CA_FILE={pki}/ca.crt
ETCD_CLIENT_CERT_AUTH=true
ETCD_PEER_CERT_FILE={pki}/etcd.crt
ETCD_PEER_KEY_FILE={pki}/etcd.key
ETCD_PEER_TRUSTED_CA_FILE={pki}/ca.crt
ETCD_PEER_CLIENT_CERT_AUTH=true
ETCDCTL_CACERT={pki}/ca.crt
ETCDCTL_CERT={pki}/etcd.crt
ETCDCTL_KEY={pki}/etcd.key
USHER_ENDPOINTS={endpoints}
USHER_BOOTSTRAP=record
USHER_SET_RECORD=file:/mnt/record/set.json
USHER_SNAPSHOT_EVERY=1h
USHER_SNAPSHOT_TO=file:/mnt/snapshots
END
systemctl daemon-reload
"""
READY = "until curl -fs http://127.0.0.1:2383/readyz; do sleep 0.5; done"
SETTINGS = "set -a; . /etc/etcd.env\n"

NEEDS_NETWORK = pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
NEEDS_SYSTEMD = pytest.mark.skipif(why_not() is not None, reason=f"systemd cannot run here: {why_not()}")


@pytest.fixture
def machines(bed, network, request):
    with machines_of(bed, network, bed.version, *PLACES, node=request.node, kind=Booted) as machines:
        (machines[0].folder / "../shared").chmod(0o755)
        machines[0].type_well("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout /mnt/ca.key -out /mnt/ca.crt -days 9 -subj /CN=ca")
        endpoints = ",".join(f"https://{machine.ip}:2379" for machine in machines)
        for number, machine in enumerate(machines):
            data, wal, pki = PLACES[machine.name]
            machine.type_well(PREPARE.format(name=machine.name, ip=machine.ip, number=number + 1, data=data, wal=wal, pki=pki, endpoints=endpoints), ROOT)
        yield machines


def main_process(machine, unit):
    return machine.type_well(f"systemctl show -P MainPID {unit}").strip()


def is_shut_in(machine, unit):
    """What the kernel holds its process to."""
    pid = main_process(machine, unit)
    status = dict(re.findall(r"^(\w+):\s*(.*)$", machine.type_well(f"cat /proc/{pid}/status"), re.M))
    assert status["NoNewPrivs"] == "1" and status["Seccomp"] == "2" and int(status["CapBnd"], 16) == int(status["CapEff"], 16) == 0, status
    assert re.search(r"Max core file size +0 +0 ", machine.type_well(f"cat /proc/{pid}/limits"))
    seen = machine.type_well(f"nsenter -t {pid} -m findmnt -no OPTIONS -T /etc; nsenter -t {pid} -m findmnt -no OPTIONS -T /usr/bin")
    assert all(line.startswith("ro,") for line in seen.split()), seen


@pytest.mark.slow
@NEEDS_NETWORK
@NEEDS_SYSTEMD
def test_what_settings_ask_for_works_in_the_sandbox(machines):
    first, second, third = machines
    for machine in machines:
        machine.type_well(f"systemctl enable --now etcd etcd-usher\n{READY}")
        is_shut_in(machine, "etcd")
        is_shut_in(machine, "etcd-usher")
    wait_until(lambda: os.listdir(first.folder / "../shared/snapshots"), "a snapshot by the schedule")

    was = main_process(second, "etcd")
    second.type_well("systemctl kill -s KILL etcd etcd-usher")
    wait_until(lambda: main_process(second, "etcd") not in ("0", was), "etcd is started again")
    second.type_well(f"{READY}\nsystemctl restart etcd etcd-usher\n{READY}")

    assert "has left the cluster" in third.type_well(f"{SETTINGS}etcd-usher leave")
    third.type_well("systemctl disable --now etcd etcd-usher\nrm -rf /run/etcd-usher/*")
    third.type_well(f"systemctl enable --now etcd etcd-usher\n{READY}")
    wait_until(lambda: "3 voters, 3 healthy" in first.type(f"{SETTINGS}etcd-usher status --output=table").stdout, first.tails)
    assert "all voters hold the same" in first.type_well(f"{SETTINGS}etcd-usher snapshot typed.db\netcd-usher verify")


@pytest.mark.slow
@pytest.mark.one_version
@NEEDS_NETWORK
@NEEDS_SYSTEMD
def test_a_place_that_is_closed_is_named_and_can_be_opened(machines):
    first = machines[0]
    first.type_well("install -d -o etcd /etc/etcd/data\nsed -i 's|^ETCD_DATA_DIR=.*|ETCD_DATA_DIR=/etc/etcd/data|' /etc/etcd.env\n"
                    "systemctl start --no-block etcd")
    wait_until(lambda: "to ReadWritePaths=" in first.type("journalctl -o cat").stdout, first.tails)
    for unit in ("etcd", "etcd-usher"):
        first.type_well(f"mkdir /etc/systemd/system/{unit}.service.d\n"
                        f"printf '[Service]\\nReadWritePaths=/etc/etcd/data\\n' >/etc/systemd/system/{unit}.service.d/override.conf")
    first.type_well(f"systemctl daemon-reload\nsystemctl restart etcd etcd-usher\n{READY}")
