"""A peer URL that works is replaced only after the other members have reached the new one."""
import json

import pytest
from bed.hosts import pod_domain_name
from bed.process import wait_until
from test_addresses import listed, said
from test_tls_and_auth import Authority


def restart_with(pod, url):
    pod.stop()
    pod.flags["peer-url"] = url
    pod.start()


def await_refusal(pod, reason):
    wait_until(lambda: said(pod, reason) or said(pod, "url-corrected"), f"{pod.name} has decided")
    assert not said(pod, "url-corrected")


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
    registered = listed(bed, first)
    cluster.lose_nodes(second)
    second.peer = f"http://{second.ip}:2380"
    cluster.return_nodes(second)
    await_refusal(second, "url-keeps-name")
    cluster.wait_ready()
    assert listed(bed, first) == registered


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


def test_a_name_is_registered_once_every_voter_resolves_it(bed, hosts, pods):
    pod, record = pods[2], f"{pods[2].ip} new.example.test"
    for other in pods[1:]:
        hosts.write_hosts(other, record)
    restart_with(pod, "http://new.example.test:2380")
    await_refusal(pod, "url-waits")

    hosts.write_hosts(pods[0], record)
    pod.peer = pod.flags["peer-url"]
    wait_until(lambda: pod.peer in listed(bed, pods[0]), "the new URL is registered", 150)
    bed.check(pods)


def test_a_scheme_that_etcd_does_not_serve_is_not_registered(bed):
    pod = bed.set(1, leave="asked")[0].start_and_wait()
    restart_with(pod, f"https://{pod.ip}:2380")
    await_refusal(pod, "url-unreachable")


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
    wait_until(lambda: said(pod, "url-corrected"), "the update")
    assert listed(bed, pod) == [covered]
