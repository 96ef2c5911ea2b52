"""A changed peer URL is proven by etcd's own connections. A wrong one affects at most one member, and reverting it repairs that member."""
import json

import pytest
from bed import Writer, call
from bed.hosts import pod_domain_name
from bed.logs import log_of
from bed.members import peer_urls
from bed.process import unless_refused, wait_until
from bed.releases import LAST_WITH_SCRIPT, programs_of
from bed.restore import put
from bed.tls import Authority
from bed.waits import assert_eventually


def restart_with(pod, url):
    pod.stop()
    pod.flags["peer-url"] = url
    pod.start()


def await_refusal(pod, reason):
    wait_until(lambda: log_of(pod, reason) or log_of(pod, "url-corrected"), f"{pod.name} has decided")
    assert not log_of(pod, "url-corrected")


@pytest.fixture(name="pods")
def pods_fixture(bed, hosts):
    return bed.grow(hosts.as_in_kubernetes(bed.set(3, leave="asked"), node_search=["corp.test"]))


def test_names_that_only_their_own_pods_resolve_are_not_registered(bed, pods):
    for pod in pods:
        restart_with(pod, f"http://{pod.name}:2380")
        pod.wait_ready()
    for pod in pods:
        await_refusal(pod, "url-waits")
    wait_until(lambda: "http://etcd-0:2380" in str(json.loads(pods[0].probe("/status?own")[1])["warnings"]), "the warning in the status")
    bed.check(pods)


@pytest.mark.one_version
def test_a_pod_ip_does_not_replace_a_name(bed, hosts):
    first, second = pods = hosts.as_in_kubernetes(bed.set(2))
    cluster = hosts.stateful_set(pods).start()
    registered = peer_urls(bed, first)
    cluster.lose_nodes(second)
    second.peer = f"http://{second.ip}:2380"
    cluster.return_nodes(second)
    await_refusal(second, "url-keeps-name")
    cluster.wait_ready()
    assert peer_urls(bed, first) == registered


def test_a_registered_name_that_is_not_in_dns_yet_is_kept(bed, hosts, pods):
    """For the other pods, a search domain leads the new name to an open peer port."""
    pod = pods[2]
    del hosts.dns.hosts[pod_domain_name(pod)]
    hosts.dns.hosts["etcd-2.corp.test"] = [pods[0].ip]
    hosts.write_hosts(pod, f"{pod.ip} {pod.name}")
    pod.flags["client-url"] = f"http://{pod.client}"
    restart_with(pod, "http://etcd-2:2380")
    await_refusal(pod, "url-waits")
    hosts.dns.hosts[pod_domain_name(pod)] = [pod.ip]
    pod.wait_ready()
    bed.check(pods)


def new_url(pod, scheme="http"):
    return f"{scheme}://{pod.name}.west.example.test:2380"


def publish_new_names(hosts, pods):
    for pod in pods:
        hosts.dns.hosts[f"{pod.name}.west.example.test"] = [pod.ip]


def await_unreached(pod):
    wait_until(lambda: "too few voters" in str(json.loads(pod.probe("/status?own")[1] or "{}").get("warnings")), f"{pod.name} warns of its URL")
    assert pod.probe()[0] == 503


@pytest.mark.slow
def test_a_rollout_registers_correct_urls(bed, hosts, pods):
    """The former names work throughout the rollout. Afterwards they are deleted, and every member is restarted."""
    publish_new_names(hosts, pods)
    writer = Writer(lambda: [pod.client for pod in pods])
    writer.start()
    for pod in reversed(pods):
        restart_with(pod, new_url(pod))
        pod.wait_ready()
    assert peer_urls(bed, pods[0]) == [new_url(pod) for pod in pods]

    for pod in pods:
        pod.kill()
    for pod in pods:
        pod.peer = new_url(pod)
        pod.start()
    bed.check(pods, writer)


@pytest.mark.one_version
def test_a_domain_that_no_proxy_lacks_is_not_registered(bed, hosts):
    """The voters' etcds would dial it through their proxy, and exit if that answers 403."""
    pods = hosts.as_in_kubernetes(bed.set(3, leave="asked"))
    for pod in pods:
        pod.env_extra |= {"HTTP_PROXY": "http://proxy.invalid:3128", "NO_PROXY": ",".join(map(pod_domain_name, pods))}
    bed.grow(pods)
    before = peer_urls(bed, pods[0])
    publish_new_names(hosts, pods)
    restart_with(pods[2], new_url(pods[2]))
    await_refusal(pods[2], "url-waits")
    assert peer_urls(bed, pods[0]) == before


@pytest.mark.slow
@pytest.mark.versions("3.5", "3.6", "3.7")  # 3.4 has no --listen-client-http-urls
def test_a_closed_address_is_replaced_although_the_voters_report_no_metrics(bed):
    """A client port that serves only gRPC has no /metrics."""
    def listen_at(pod, ip):
        url = f"http://{ip}:2379"
        pod.ip, pod.client, pod.peer = ip, f"{ip}:2378", f"http://{ip}:2380"
        pod.etcd_flags = [f"--listen-client-urls={url}", f"--advertise-client-urls={url}", f"--listen-client-http-urls=http://{pod.client}"]
        pod.flags.update({"client-url": url, "local-endpoint": url})

    pods = bed.set(3, leave="asked")
    for pod in pods:
        listen_at(pod, pod.ip)
    for pod in pods:
        pod.flags["endpoints"] = ",".join(other.flags["client-url"] for other in pods)
    bed.grow(pods)
    pods[2].stop()
    listen_at(pods[2], bed.address(100))
    pods[2].start_and_wait()
    assert_eventually(lambda: pods[2].peer in peer_urls(bed, pods[0]), "the new address is registered")
    bed.check(pods)


def assert_one_member_is_affected(bed, pods, wrong_url_of):
    """The other members get the wrong URL too, as from a script that ignores readiness. Then all restart with the former URLs."""
    before = peer_urls(bed, pods[0])
    restart_with(pods[2], wrong_url_of(pods[2]))
    await_unreached(pods[2])

    restart_with(pods[1], wrong_url_of(pods[1]))
    wait_until(lambda: log_of(pods[1], "url-waits") or log_of(pods[1], "url-unreachable"), "the second member keeps its URL")
    assert peer_urls(bed, pods[0]) == sorted([*before[:2], wrong_url_of(pods[2])])

    for pod in pods:
        pod.kill()
    for pod in pods:
        pod.flags["peer-url"] = pod.peer
        pod.start()
    assert_eventually(lambda: all(pod.probe()[0] == 200 for pod in pods), "all members are ready again")
    assert peer_urls(bed, pods[0]) == before
    bed.check(pods)


@pytest.mark.slow
@pytest.mark.every_version
def test_the_client_port_as_peer_url_affects_one_member(bed, pods):
    assert_one_member_is_affected(bed, pods, lambda pod: f"http://{pod_domain_name(pod)}:2379")


@pytest.mark.slow
def test_a_name_that_the_peer_certificate_lacks_affects_one_member(bed, hosts):
    pods = hosts.as_in_kubernetes(bed.set(3, leave="asked"))
    publish_new_names(hosts, pods)
    authority = Authority(bed.folder, "ours")
    names = ",".join(f"DNS:{pod_domain_name(pod)}" for pod in pods)
    files = authority.sign("peer", "/O=etcd", f"subjectAltName={names}\nextendedKeyUsage=serverAuth,clientAuth\n")
    for pod in pods:
        pod.peer = f"https://{pod_domain_name(pod)}:2380"
        pod.etcd_flags += ["--listen-peer-urls=https://0.0.0.0:2380", f"--peer-trusted-ca-file={authority.ca}", "--peer-client-cert-auth",
                           f"--peer-cert-file={files['cert']}", f"--peer-key-file={files['key']}"]
    assert_one_member_is_affected(bed, bed.grow(pods), lambda pod: new_url(pod, "https"))


def test_reverting_a_name_that_the_voters_do_not_resolve_repairs_the_member(bed, hosts, pods):
    pod, before = pods[2], peer_urls(bed, pods[0])
    hosts.write_hosts(pod, f"{pod.ip} {pod.name} {pod_domain_name(pod)} {pod.name}.west.example.test")
    restart_with(pod, new_url(pod))
    await_unreached(pod)

    restart_with(pod, pod.peer)
    assert peer_urls(bed, pods[0]) == before
    bed.check(pods)


@pytest.mark.slow
@pytest.mark.versions("3.6", "3.7")  # older versions have no --snapshot-catchup-entries
def test_a_revert_to_a_bare_name_repairs_a_member_that_needs_a_snapshot(bed, hosts):
    """The leader cannot send the snapshot to the wrong URL, so that member's etcd serves nothing."""
    pods = hosts.as_in_kubernetes(bed.set(3, leave="asked"))
    for pod in pods:
        hosts.write_hosts(pod, *(f"{other.ip} {other.name}" for other in pods))
        pod.peer = f"http://{pod.name}:2380"
        pod.etcd_flags += ["--snapshot-count=10", "--snapshot-catchup-entries=10"]
    pod = bed.grow(pods)[2]
    pod.stop()
    for number in range(250):
        put(pods[0], f"key-{number}")
    pod.flags["peer-url"] = f"http://{pod_domain_name(pod)}:2379"
    pod.start()
    await_unreached(pod)
    assert not log_of(pod, "address-moved"), "the cluster has a quorum"

    pod.kill()
    pod.flags["peer-url"] = pod.peer
    pod.start_and_wait()
    assert pod.peer in peer_urls(bed, pods[0])
    bed.check(pods)


def test_members_that_restart_together_keep_urls_that_work(bed, hosts, pods):
    publish_new_names(hosts, pods)
    before = peer_urls(bed, pods[0])
    for pod in pods:
        pod.kill()
    for pod in pods:
        pod.new_life()
        pod.flags["peer-url"] = new_url(pod)
        assert pod.init().returncode == 0
    for pod in pods:
        pod.start_etcd()
        pod.start_sidecar()
    for pod in pods:
        await_refusal(pod, "url-waits")
    assert peer_urls(bed, pods[0]) == before


@pytest.mark.parametrize("wrong", ["https://{}:2380", "http://{}:2379"], ids=["scheme", "client_port"])
def test_the_only_voter_does_not_register_a_url_that_is_not_its_peer_port(bed, wrong):
    pod = bed.set(1, leave="asked")[0].start_and_wait()
    pod.etcd_flags = [f"--listen-peer-urls={pod.peer}"]
    restart_with(pod, wrong.format(pod.ip))

    def is_refused():
        code, text = pod.probe("/readyz?verbose")
        assert code != 200, "one successful probe would let a rollout continue"
        return "peer URLs are unreachable" in text
    wait_until(is_refused, "the probe names the URL", every=0.005)
    assert peer_urls(bed, pod) == [pod.peer]


@pytest.mark.every_version
def test_only_an_address_that_the_peer_certificate_covers_is_registered(bed):
    pod, = bed.set(1, leave="asked")
    authority = Authority(bed.folder, "ours")
    files = authority.server([pod.ip, bed.address(100)])
    pod.peer, covered, uncovered = (f"https://{ip}:2380" for ip in (pod.ip, bed.address(100), bed.address(101)))
    pod.etcd_flags = [f"--listen-peer-urls={pod.peer},{covered},{uncovered}", f"--peer-trusted-ca-file={authority.ca}", "--peer-client-cert-auth",
                      f"--peer-cert-file={files['cert']}", f"--peer-key-file={files['key']}"]
    if bed.version != "3.4":
        pod.etcd_flags.append("--tls-max-version=TLS1.2")  # the agent, which has no peer certificate, is then rejected within the handshake
    pod.start_and_wait()
    restart_with(pod, uncovered)
    await_refusal(pod, "url-unreachable")

    restart_with(pod, covered)
    wait_until(lambda: log_of(pod, "url-corrected"), "the update")
    assert peer_urls(bed, pod) == [covered]


def register(through, member_id, url):
    """`etcdctl member update`, repeated during an election."""
    update = {"ID": str(member_id), "peerURLs": [url]}
    wait_until(lambda: unless_refused(lambda: call(through.client, "/v3/cluster/member/update", update)), f"{url} is registered")


@pytest.mark.slow
def test_wrong_urls_that_all_members_have_registered_are_repaired_in_an_upgrade(bed, hosts):
    """The advice in the changelog. Agents of 0.3.0 register such URLs, and the members then last only as long as their connections."""
    pods = hosts.as_in_kubernetes(bed.set(3, leave="asked"))
    for pod in pods:
        pod.programs = programs_of(LAST_WITH_SCRIPT)
    before = peer_urls(bed, bed.grow(pods)[0])
    ids = {pod.name: pod.member_id for pod in pods}
    wrong = [f"http://{pod_domain_name(pod)}:2379" for pod in pods]
    for pod, url in reversed(list(zip(pods, wrong))):
        restart_with(pod, url)
        pod.wait_ready()
    for pod, url in zip(pods, wrong):  # their agents do the same, but each waits until it leads or another one has confirmed
        register(pods[0], ids[pod.name], url)
    assert peer_urls(bed, pods[0]) == wrong

    for pod in reversed(pods):
        pod.programs = None
        restart_with(pod, pod.peer)
        register(pods[1] if pod is pods[0] else pods[0], ids[pod.name], pod.peer)
        pod.wait_ready()
    assert peer_urls(bed, pods[0]) == before
    for pod in pods:
        pod.kill()
    for pod in pods:
        pod.start()
    bed.check(pods)
