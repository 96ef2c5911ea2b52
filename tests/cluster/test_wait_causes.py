"""A pod that cannot start names the cause in its environment, and starts once that is corrected."""
import contextlib
import fcntl
import signal
import socketserver
import threading

import pytest
from bed.process import wait_until

pytestmark = pytest.mark.one_version


def wait_for_status(stateful_set, pod, text):
    def status():
        return stateful_set.exec(pod, "status", "--output=table").stdout.decode()
    wait_until(lambda: pod.sidecar and text in status(), status, 90, every=1)
    return status()


def recreate(stateful_set, pod):
    stateful_set.lose_nodes(pod)
    stateful_set.return_nodes(pod)


def test_a_wrong_cluster_domain(bed, hosts):
    pods = hosts.as_in_kubernetes(bed.set(2), domain="corp.test")
    hosts.use_chart_urls(pods, "cluster.local")
    stateful_set = hosts.stateful_set(pods)
    stateful_set.replicas = 2
    wait_for_status(stateful_set, pods[1], "clusterDomain=corp.test")
    hosts.use_chart_urls(pods, "corp.test")
    for pod in reversed(pods):
        recreate(stateful_set, pod)
    stateful_set.wait_ready()
    assert sorted(member["peerURLs"] for member in bed.members(pods[0])) == [[pod.peer] for pod in pods]


def test_missing_records_in_the_right_domain(bed, hosts):
    pods = hosts.as_in_kubernetes(bed.set(2))
    hosts.dns.hosts.clear()
    stateful_set = hosts.stateful_set(pods)
    stateful_set.replicas = 2
    assert "clusterDomain" not in wait_for_status(stateful_set, pods[1], "NetworkPolicy")


def test_a_stale_lock_on_the_database(bed, hosts):
    pod, = hosts.as_in_kubernetes(bed.set(1))
    stateful_set = hosts.stateful_set([pod]).start()
    member_id, database = pod.member_id, pod.data / "member/snap/db"
    stateful_set.lose_nodes(pod)
    with open(database) as holder:
        fcntl.flock(holder, fcntl.LOCK_EX)
        stateful_set.return_nodes(pod)
        wait_for_status(stateful_set, pod, str(database))
        assert "etcd-lives-unplanned" in pod.sidecar.log.read_text()
    stateful_set.wait_ready()
    assert pod.member_id == member_id
    assert str(database) not in wait_for_status(stateful_set, pod, "is ready")


@contextlib.contextmanager
def proxy_without_upstream(address, response):
    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError):
                if response is None:
                    self.request.recv(1)
                    self.request.close()  # with unread data, this resets the connection
                    return
                self.request.recv(65536)
                self.request.sendall(response)

    with socketserver.ThreadingTCPServer((address, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"{address}:{server.server_address[1]}"
        finally:
            server.shutdown()


@pytest.mark.parametrize("scheme, response", [
    ("http", b""),
    ("https", b""),
    ("https", None),
    ("http", b"HTTP/1.1 503 Service Unavailable\r\ncontent-length: 19\r\nconnection: close\r\n\r\nno healthy upstream"),
], ids=["closes", "closes_tls", "resets_tls", "responds_503"])
def test_a_mesh_proxy(bed, scheme, response):
    with proxy_without_upstream(bed.address(9), response) as proxy:
        pod = bed.pod("etcd-0", endpoints=f"{scheme}://{proxy}")
        pod.new_life()
        result = pod.init("--timeout=3s")
    assert result.returncode == 4 and "serviceMesh" in result.stderr, result.stderr


def test_a_frozen_etcd_is_not_taken_for_a_proxy(bed):
    first, second = bed.set(2)
    first.start_and_wait().etcd.signal(signal.SIGSTOP)
    second.new_life()
    result = second.init("--timeout=3s")
    assert "no-quorum-wait" in result.stderr and "serviceMesh" not in result.stderr, result.stderr
