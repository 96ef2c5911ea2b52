"""docs/from-kubeadm.md, typed as it stands: three control-plane nodes as kubeadm makes them, three new machines, and a client that writes through the API
servers all the while."""
import ssl
import subprocess

import pytest
import yaml
from bed import Writer
from bed import client as plain
from bed.bed import ROOT, unless_refused
from bed.client import call, read_keys
from bed.machines import Walk, machines_of
from bed.network import is_possible
from bed.process import wait_until
from bed.waits import assert_writes_continue
from test_versions import needs

pytestmark = pytest.mark.guide
GUIDE, INSTALL = "docs/from-kubeadm.md", "docs/without-kubernetes.md"
LINKED_STEPS = Walk("docs/migrate-machines.md", {})
VERSION = "3.5"
PKI = "/etc/kubernetes/pki"
BOTH_ENDS, CLIENT = "serverAuth,clientAuth", "clientAuth"
# As kubeadm names and fills them: the file, its subject, its use; those for both ends hold the node's names.
CERTIFICATES = [("etcd/server", "/CN={name}", BOTH_ENDS), ("etcd/peer", "/CN={name}", BOTH_ENDS),
                ("etcd/healthcheck-client", "/CN=kube-etcd-healthcheck-client", CLIENT),
                ("apiserver-etcd-client", "/CN=kube-apiserver-etcd-client", CLIENT), ("apiserver", "/CN=kube-apiserver", "serverAuth")]
KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout"
AUTHORITY = f"""
mkdir -p {PKI}/etcd
openssl req -x509 {KEY} {PKI}/etcd/ca.key -out {PKI}/etcd/ca.crt -days 3650 -subj /CN=etcd-ca \
    -addext keyUsage=critical,digitalSignature,keyEncipherment,keyCertSign
"""
CERTIFICATE = """
openssl req {key} {pki}/{file}.key -subj {subject} | openssl x509 -req -days 365 -set_serial 0x$(openssl rand -hex 8) -CA {pki}/etcd/ca.crt \
    -CAkey {pki}/etcd/ca.key -out {pki}/{file}.crt -extfile <(
    printf '%s\\n' keyUsage=critical,digitalSignature,keyEncipherment basicConstraints=critical,CA:FALSE extendedKeyUsage={use} {names})
"""
CLUSTER_CONFIGURATION = """apiServer: {}
apiVersion: kubeadm.k8s.io/v1beta4
etcd:
  local:
    dataDir: /var/lib/etcd
kind: ClusterConfiguration
kubernetesVersion: v1.33.1
"""


def pod(name, image, /, **flags):
    """A static pod's manifest, laid out as kubeadm's."""
    command = [name, *(f"--{key.replace('_', '-')}={value}" for key, value in flags.items())]
    return yaml.safe_dump({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": "kube-system"},
                           "spec": {"containers": [{"command": command, "image": image, "name": name}], "hostNetwork": True}}, width=1000)


def etcd_pod(node, nodes):
    client, peer = f"https://{node.ip}:2379", f"https://{node.ip}:2380"
    return pod("etcd", "registry.k8s.io/etcd:3.5.21-0", advertise_client_urls=client, cert_file=f"{PKI}/etcd/server.crt", client_cert_auth="true",
               data_dir="/var/lib/etcd", experimental_initial_corrupt_check="true", experimental_watch_progress_notify_interval="5s",
               initial_advertise_peer_urls=peer, initial_cluster=",".join(f"{other.name}=https://{other.ip}:2380" for other in nodes),
               key_file=f"{PKI}/etcd/server.key", listen_client_urls=f"https://127.0.0.1:2379,{client}",
               listen_metrics_urls="http://127.0.0.1:2381", listen_peer_urls=peer, name=node.name, peer_cert_file=f"{PKI}/etcd/peer.crt",
               peer_client_cert_auth="true", peer_key_file=f"{PKI}/etcd/peer.key", peer_trusted_ca_file=f"{PKI}/etcd/ca.crt",
               snapshot_count="10000", trusted_ca_file=f"{PKI}/etcd/ca.crt")


def api_server_pod(node):
    return pod("kube-apiserver", "registry.k8s.io/kube-apiserver:v1.33.1", advertise_address=node.ip, etcd_cafile=f"{PKI}/etcd/ca.crt",
               etcd_certfile=f"{PKI}/apiserver-etcd-client.crt", etcd_keyfile=f"{PKI}/apiserver-etcd-client.key",
               etcd_servers="https://127.0.0.1:2379", secure_port="6443", tls_cert_file=f"{PKI}/apiserver.crt",
               tls_private_key_file=f"{PKI}/apiserver.key")


def make_control_plane(nodes):
    nodes[0].type_well(AUTHORITY)
    for node in nodes[1:]:
        subprocess.run(["cp", "-r", nodes[0].folder / "etc/kubernetes/pki", node.folder / "etc/kubernetes/pki"], check=True, timeout=60)
    for node in nodes:
        names = f"subjectAltName=DNS:{node.name},DNS:localhost,IP:{node.ip},IP:127.0.0.1,IP:::1"
        node.type_well("".join(CERTIFICATE.format(key=KEY, pki=PKI, file=file, subject=subject.format(name=node.name), use=use,
                                                  names=names if use != CLIENT else "") for file, subject, use in CERTIFICATES))
    (nodes[0].folder.parent / "kubeadm-config").write_text(CLUSTER_CONFIGURATION)
    for node in nodes:
        manifests = node.folder / "etc/kubernetes/manifests"
        (manifests / "etcd.yaml").write_text(etcd_pod(node, nodes))
        (manifests / "kube-apiserver.yaml").write_text(api_server_pod(node))


def tls_of(node):
    """For the test's own calls: they show the API server's certificate, and do not look at whom they speak to."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    pki = node.folder / "etc/kubernetes/pki"
    tls.load_cert_chain(pki / "apiserver-etcd-client.crt", pki / "apiserver-etcd-client.key")
    return tls


def serves(address):
    return unless_refused(lambda: call(address, "/v3/kv/range", {"key": "YQ=="}))


@pytest.fixture
def sides(bed, network, request, monkeypatch):
    """The old nodes, which serve, and the new machines, which are bare."""
    needs(VERSION)
    with machines_of(bed, network, VERSION, "cp1", "cp2", "cp3", "a", "b", "c", node=request.node) as machines:
        make_control_plane(machines[:3])
        monkeypatch.setattr(plain, "TLS", [tls_of(machines[0])])
        wait_until(lambda: all(serves(f"{node.ip}:6443") for node in machines[:3]), "the API servers serve", 120)
        yield machines[:3], machines[3:]


def prepare(old, new):
    """The guide up to its third step."""
    walk = Walk(GUIDE, {f"10.0.0.{i + 1}": node for i, node in enumerate(old)} | {f"10.0.0.{i + 11}": node for i, node in enumerate(new)})
    walk.run("Before you begin", old[0])
    walk.run("1. Issue certificates", old[0])
    Walk(INSTALL, {}).run("Install", *new, folder=ROOT)
    for i, machine in enumerate(new):
        walk.run("2. Configure the new machines", machine, **{"name=a": f"name={machine.name}", "ip=10.0.0.11": f"ip=10.0.0.{i + 11}"})
    return walk


def write_through(old):
    writer = Writer(lambda: [f"{node.ip}:6443" for node in old], pause=0.1)
    writer.start()
    return writer


def names(machine):
    """Who is a member, and votes."""
    members = call(machine.client, "/v3/cluster/member/list", {"linearizable": True})["members"]
    return sorted(member["name"] + " (learner)" * member.get("isLearner", False) for member in members)


def check(members, writer):
    """Exactly these are members, and vote; nothing that was acknowledged is lost."""
    assert_writes_continue(writer, 3)
    writer.stop()
    assert names(members[0]) == sorted(machine.name for machine in members)
    lost = set(writer.acknowledged) - read_keys(members[-1].client)
    assert writer.acknowledged and not lost, f"{len(lost)} of {len(writer.acknowledged)} acknowledged writes are lost"
    print(f"{len(writer.acknowledged)} writes, {writer.failures} failed, the longest gap between two was {writer.longest_gap:.1f} s")


def kubeadm_config(old):
    return yaml.safe_load((old[0].folder.parent / "kubeadm-config").read_text())


@pytest.mark.one_version
@pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
def test_the_whole_way(sides):
    old, new = sides
    writer = write_through(old)
    walk = prepare(old, new)
    LINKED_STEPS.run("3. Run the preflight checks", *new)
    LINKED_STEPS.run("3. Run the preflight checks / Take a snapshot", new[0])
    LINKED_STEPS.run("4. Join the new machines", *new)
    walk.run("5. Switch the API servers", *old)
    walk.run("5. Switch the API servers / Update kubeadm-config", old[0])
    walk.run("6. Remove the old members", new[0])
    walk.run("6. Remove the old members / Remove the members", new[0])
    walk.run("6. Remove the old members / Remove the static pods", *old)
    walk.run("7. After the migration / Verify", new[0])
    walk.run("7. After the migration / Update the endpoints", *new)
    walk.run("7. After the migration / Renew the API server's client certificate", *old)
    endpoints = [f"https://{machine.client}" for machine in new]
    wanted = yaml.safe_load(CLUSTER_CONFIGURATION)
    assert kubeadm_config(old) == {**wanted, "etcd": {"external": {
        "endpoints": endpoints, "caFile": f"{PKI}/etcd/ca.crt", "certFile": f"{PKI}/apiserver-etcd-client.crt",
        "keyFile": f"{PKI}/apiserver-etcd-client.key"}}}
    for node in old:  # with the renewed certificate, which it reads when it starts
        node.type_well("mv /etc/kubernetes/manifests/kube-apiserver.yaml . && until ! pgrep kube-apiserver; do sleep 0.1; done\n"
                       "mv kube-apiserver.yaml /etc/kubernetes/manifests && until curl -fsk https://127.0.0.1:6443/readyz; do sleep 0.5; done")
        assert not node.type("pgrep -x etcd").stdout
    check(new, writer)


def mistakes_are_named(old, machine):
    """What a person gets wrong in the second step, and is told in the third: ("a finding", "what it names")."""
    subprocess.run(["cp", "-r", old[0].folder / "etc/kubernetes/pki/etcd", machine.folder / "home/of-cp1"], check=True, timeout=60)
    typed = "\n".join(LINKED_STEPS.guide.block("3. Run the preflight checks").lines)
    for settings, finding, named in (
            ("ETCD_PEER_CERT_FILE=~/of-cp1/healthcheck-client.crt ETCD_PEER_KEY_FILE=~/of-cp1/healthcheck-client.key", "certificate-for-clients",
             "healthcheck-client.crt"),
            ("ETCD_PEER_CERT_FILE=~/of-cp1/peer.crt ETCD_PEER_KEY_FILE=~/of-cp1/peer.key", "certificate-lacks-host", "of-cp1/peer.crt"),
            (f"USHER_ENDPOINTS=https://{old[0].client},https://{old[1].client},https://{old[2].ip}:2397", "endpoint-vacant", f"{old[2].ip}:2397")):
        told = machine.type(typed.replace("etcd-usher ", f"export {settings}; etcd-usher ", 1)).stdout
        assert f"({finding})" in told and named in told, f"{settings}: {told}"


@pytest.mark.slow
@pytest.mark.one_version
@pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
def test_mistakes_and_the_way_back(sides):
    """Each way back, after the API servers have moved: the old nodes stay alone, as if nothing had been."""
    old, new = sides
    writer = write_through(old)
    walk = prepare(old, new)
    mistakes_are_named(old, new[0])
    LINKED_STEPS.run("4. Join the new machines", *new[:2])
    walk.run("5. Switch the API servers", *old)
    walk.run("5. Switch the API servers / Update kubeadm-config", old[0])
    walk.run("5. Switch the API servers / Roll back", *old)
    walk.run("5. Switch the API servers / Restore kubeadm-config", old[0])
    LINKED_STEPS.run("4. Join the new machines / Roll back", *new[:2])
    assert kubeadm_config(old) == yaml.safe_load(CLUSTER_CONFIGURATION)
    check(old, writer)
