"""Runs docs/from-kubeadm.md in a shell without -e, on a cluster that real kubeadm created, while a client writes through its API servers."""
import contextlib
import json
import shutil
from types import SimpleNamespace

import pytest
from kubeadm import Client, Node, Software

from bed import Bed
from bed.bed import ROOT
from bed.booted import Booted, why_not
from bed.machines import ORDINARY_SHELL, Machine, Walk, machines_of
from bed.network import Network
from bed.process import wait_until
from bed.waits import assert_writes_continue

pytestmark = [pytest.mark.slow, pytest.mark.builds_tools]
GUIDE = "docs/from-kubeadm.md"
SYSTEMD_GUIDE = Walk("docs/without-kubernetes.md", {}, ORDINARY_SHELL)
LINKED_STEPS = Walk("docs/migrate-machines.md", {}, ORDINARY_SHELL)
PKI = "/etc/kubernetes/pki"
NINE_YEARS_S = 9 * 365 * 86400
MAX_WRITE_GAP_S = 20  # allows for an election and a few timeouts on a busy machine


class TwoNodeWalk(Walk):
    """Leaves out cp3. Two API servers are enough to keep one available, and each costs much CPU time."""

    def filled(self, text, **other):
        return super().filled(text.replace(",https://10.0.0.3:2379", "").replace(" cp3", ""), **other)


def make_machine(bed, name, number):
    if name.startswith("cp"):
        return Node(bed, name, number)
    return (Machine if why_not() else Booted)(bed, name, number)


@pytest.fixture
def cluster(request):
    """Two control-plane nodes with stacked etcd (`old`), three bare machines (`new`), and a node that has not joined (`spare`)."""
    with contextlib.ExitStack() as stack:
        bed = stack.enter_context(contextlib.closing(Bed("3.6")))
        software = Software(bed.folder)
        network = stack.enter_context(contextlib.closing(Network(bed)))
        cp1, cp2, spare, *new = stack.enter_context(machines_of(bed, network, "3.6", "cp1", "cp2", "cp4", "a", "b", "c", node=request.node, kind=make_machine))
        for node in (cp1, cp2, spare):
            node.install(software)
        cp1.init()
        joined = cp2.join(cp1.stacked_join_command())
        assert joined.returncode == 0, joined.stdout
        client = Client([cp1, cp2])
        client.start()
        stack.callback(client.stop)
        yield SimpleNamespace(old=[cp1, cp2], new=new, spare=spare, client=client, endpoints=[f"https://{machine.client}" for machine in new])


def assert_voters(cluster, machines):
    reply = cluster.old[0].type_well("curl -fsS --cacert etcd/ca.crt --cert apiserver-etcd-client.crt --key apiserver-etcd-client.key "
                                     f"""-d '{{"linearizable": true}}' https://{machines[0].client}/v3/cluster/member/list""", PKI)
    assert {member["name"]: member.get("isLearner", False) for member in json.loads(reply)["members"]} == {machine.name: False for machine in machines}


def assert_uses(node, endpoints):
    """Checks both the manifest and the running API server."""
    assert node.flags_of("kube-apiserver")["etcd-servers"].split(",") == endpoints
    assert f"--etcd-servers={','.join(endpoints)}" in node.type_well("ps -ww -C kube-apiserver -o args=").split()


def assert_refused(walk, where, node, message):
    def manifests():
        return {path.name: path.read_text() for path in (node.kubernetes / "manifests").iterdir()}
    before = manifests()
    done = node.type(walk.filled("\n".join(walk.guide.block(where).lines)), flags=ORDINARY_SHELL)
    assert done.returncode != 0 and message in done.stdout, done.stdout
    assert manifests() == before


def assert_keeps_flags(node, machine):
    """The machine's running etcd has every flag of kubeadm's manifest. Only those that identify the member may have another value."""
    environment = dict(entry.split("=", 1) for entry in machine.type_well("cat /proc/$(pgrep -x etcd)/environ").split("\0") if entry)
    for flag, value in node.flags_of("etcd").items():
        if not flag.startswith("initial-cluster"):
            kept = environment["ETCD_" + flag.upper().replace("-", "_")]
            assert flag in ("name", "data-dir") or flag.endswith("-file") or set(kept.split(",")) == set(value.replace(node.ip, machine.ip).split(",")), flag


def assert_preflight_reports_mistakes(old, machine):
    shutil.copytree(old[0].kubernetes / "pki/etcd", machine.folder / "home/cp1")
    block = "\n".join(LINKED_STEPS.guide.block("3. Run the preflight checks").lines)
    for settings, finding, subject in (
            ("ETCD_PEER_CERT_FILE=~/cp1/healthcheck-client.crt ETCD_PEER_KEY_FILE=~/cp1/healthcheck-client.key", "certificate-for-clients",
             "healthcheck-client.crt"),
            ("ETCD_PEER_CERT_FILE=~/cp1/peer.crt ETCD_PEER_KEY_FILE=~/cp1/peer.key", "certificate-lacks-host", "cp1/peer.crt"),
            (f"USHER_ENDPOINTS=https://{old[0].client},https://{old[1].ip}:2397", "endpoint-vacant", f"{old[1].ip}:2397")):
        output = machine.type(block.replace("etcd-usher ", f"{settings} etcd-usher ", 1)).stdout
        assert f"({finding})" in output and subject in output, f"{settings}: {output}"


def prepare_machines(walk, cluster):
    cp1, a = cluster.old[0], cluster.new[0]
    walk.run("Before you begin", cp1)
    SYSTEMD_GUIDE.run("Install", *cluster.new, folder=ROOT)
    walk.run("1. Issue certificates", cp1)
    walk.run("1. Issue certificates / Save the CA key", cp1)
    for number, machine in enumerate(cluster.new, 11):
        walk.run("2. Configure the new machines", machine, **{"name=a ip=10.0.0.11": f"name={machine.name} ip=10.0.0.{number}"})
    assert a.type_well("cat /etc/etcd-ca/ca.key") == cp1.type_well(f"cat {PKI}/etcd/ca.key")
    assert a.type_well("stat -c '%U %a' /etc/etcd-ca/ca.key") == "root 600\n"
    assert_preflight_reports_mistakes(cluster.old, a)
    LINKED_STEPS.run("3. Run the preflight checks", *cluster.new)
    LINKED_STEPS.run("3. Run the preflight checks / Take a snapshot", a)


def join_machines(walk, cluster):
    a, b, c = cluster.new
    LINKED_STEPS.run("4. Join the new machines", a, b)
    assert_refused(walk, "5. Switch the API servers", cluster.old[0], f"connect to {c.ip}")
    LINKED_STEPS.run("4. Join the new machines", c)
    assert_voters(cluster, cluster.old + cluster.new)
    assert_keeps_flags(cluster.old[0], a)


def switch_and_roll_back(walk, cluster):
    """Each forward block runs twice, because repeating it must not spoil the rollback."""
    cp1, cp2 = cluster.old
    flags, configuration = cp2.flags_of("kube-apiserver"), cluster.client.kubeadm_config(cp1)
    walk.run("5. Switch the API servers", cp2, cp2)
    walk.run("5. Switch the API servers / Update kubeadm-config", cp1, cp1)
    walk.run("5. Switch the API servers / Roll back", cp2)
    walk.run("5. Switch the API servers / Restore kubeadm-config", cp1)
    assert_uses(cp2, [flags["etcd-servers"]])
    assert (cp2.flags_of("kube-apiserver"), cluster.client.kubeadm_config(cp1)) == (flags, configuration)


def switch_api_servers(walk, cluster):
    cp1 = cluster.old[0]
    before = cluster.client.kubeadm_config(cp1)
    for node in cluster.old:
        walk.run("5. Switch the API servers", node)
        assert_uses(node, cluster.endpoints)
    walk.run("5. Switch the API servers / Update kubeadm-config", cp1)
    after = cluster.client.kubeadm_config(cp1)
    assert after == before | {"etcd": {"external": after["etcd"]["external"]}}


def remove_old_members(walk, cluster):
    cp1, a = cluster.old[0], cluster.new[0]
    walk.run("6. Remove the old members", a)
    assert_refused(walk, "6. Remove the old members / Remove the static pods", cp1, "may still be a member")
    walk.run("6. Remove the old members / Remove the members", a)
    walk.run("6. Remove the old members / Remove the static pods", *cluster.old)
    wait_until(lambda: not any(node.type("pgrep -x etcd").stdout for node in cluster.old), "the old members have stopped", every=1)
    assert_refused(walk, "5. Switch the API servers / Roll back", cp1, "curl: ")
    walk.run("7. After the migration / Verify", a)
    walk.run("7. After the migration / Update the endpoints", *cluster.new)
    assert f"USHER_ENDPOINTS={','.join(cluster.endpoints)}" in a.type_well("cat /etc/etcd.env").split()
    walk.run("7. After the migration / Renew the API server's client certificate", *cluster.old)


def add_control_plane_node(walk, cluster):
    cp1, spare = cluster.old[0], cluster.spare
    failed = spare.join(cp1.stacked_join_command())
    assert failed.returncode != 0 and "the Secret does not include the required certificate or key" in failed.stdout, failed.stdout
    joined = spare.join(walk.run("Add a control-plane node later", cp1).splitlines()[-1])
    assert joined.returncode == 0, joined.stdout
    assert_uses(spare, cluster.endpoints)
    assert "node-role.kubernetes.io/control-plane" in cluster.client.request(spare, "GET", f"/api/v1/nodes/{spare.name}")["metadata"]["labels"]
    assert not (spare.kubernetes / "pki/etcd/ca.key").exists(), "the guide says that kubeadm no longer copies the CA key"


def test_migrate_to_external_etcd_and_add_a_control_plane_node(cluster):
    (cp1, cp2), client = cluster.old, cluster.client
    addresses = {"10.0.0.1": cp1, "10.0.0.2": cp2} | {f"10.0.0.{number}": machine for number, machine in enumerate(cluster.new, 11)}
    walk = TwoNodeWalk(GUIDE, addresses, ORDINARY_SHELL)
    for step in (prepare_machines, join_machines, switch_and_roll_back, switch_api_servers, remove_old_members, add_control_plane_node):
        step(walk, cluster)
        assert_writes_continue(client, 3)
    print(cp2.type_well("kubeadm upgrade node phase control-plane"))
    client.stop()
    print(f"{len(client.acknowledged)} writes, {client.failures} failed, longest gap {client.longest_gap:.1f} s")
    assert_voters(cluster, cluster.new)
    for node in (cp1, cp2, cluster.spare):
        assert_uses(node, cluster.endpoints)
        assert not (node.kubernetes / "manifests/etcd.yaml").exists()
        node.type_well(f"openssl x509 -in {PKI}/apiserver-etcd-client.crt -checkend {NINE_YEARS_S}")
        client.put(node, f"through-{node.name}")
        assert not client.lost_writes(node)
    assert client.longest_gap < MAX_WRITE_GAP_S
