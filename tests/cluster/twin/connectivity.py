"""Disturbances of DNS, proxies and the network. The pods have no route out of the test's network."""
import contextlib
import select
import socket
import socketserver
import subprocess
import threading

from bed.hosts import headless_service, pod_domain_name
from bed.process import THRIFTY_GO, Process, unless_refused, wait_until

from .application import Connection
from .cluster import NODE_DOMAIN
from .credentials import handshake_error, restart_agents
from .kind import kind


def run_in(pod, *command):
    return subprocess.run([*pod.wrap, *command], capture_output=True, text=True, timeout=60)


def resolve(pod, name):
    result = run_in(pod, "env", "RES_OPTIONS=timeout:2 attempts:1", "getent", "ahostsv4", name)
    assert result.returncode in (0, 2), result.stderr  # 2: not found
    return {line.split()[0] for line in result.stdout.splitlines()}


def wait_resolved(pod, name, *addresses):
    wait_until(lambda: resolve(pod, name) == set(addresses), f"{name} resolves to {addresses}", every=0.5)


@contextlib.contextmanager
def dns_records(cluster, records):
    dns = cluster.hosts.dns
    correct, dns.hosts = dns.hosts, records
    yield
    dns.hosts = correct


def start_foreign_etcd(cluster):
    """Another cluster, whose certificate the agents accept. Returns a connection to it."""
    address, files, folder = cluster.hosts.address, cluster.pods[0].folder / "server", cluster.bed.folder
    client, peer = f"https://{address}:2379", f"http://{address}:2380"
    etcd = Process([cluster.bed.etcd_of(cluster.bed.version), f"--data-dir={folder}/foreign", f"--cert-file={files}/tls.crt", f"--key-file={files}/tls.key",
                    f"--listen-client-urls={client}", f"--advertise-client-urls={client}", f"--listen-peer-urls={peer}",
                    f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}"], folder / "foreign.log", THRIFTY_GO)
    cluster.cleanup.callback(etcd.kill)
    connection = cluster.cleanup.enter_context(contextlib.closing(Connection(address, cluster.tls)))
    wait_until(lambda: unless_refused(lambda: connection.call("cluster/member/list")), etcd.tail, every=0.5)
    return connection


@kind(serving=3)
def dns_silent(cluster):
    cluster.hosts.dns.silent.add("*")
    wait_resolved(cluster.follower, pod_domain_name(cluster.leader) + ".")
    restart_agents(cluster)
    yield
    cluster.hosts.dns.silent.clear()


@kind(serving=2)
def dns_records_absent_and_pod_restarts(cluster):
    with dns_records(cluster, {}):
        wait_resolved(cluster.follower, pod_domain_name(cluster.leader))
        cluster.kubelet.restart(cluster.victim)
        yield


@kind(serving=3)
def dns_silent_for_service_and_all_pods_crash(cluster):
    service = headless_service(cluster.victim)
    cluster.hosts.dns.silent.add(service)
    wait_resolved(cluster.victim, service + ".")
    cluster.kubelet.crash(*cluster.pods)
    yield
    cluster.hosts.dns.silent.clear()


@kind(serving=2)
def dns_record_stale_and_pod_restarts(cluster):
    """The follower's name has an address that now belongs to the leader."""
    name = pod_domain_name(cluster.follower)
    with dns_records(cluster, cluster.hosts.dns.hosts | {name: [cluster.leader.ip]}):
        wait_resolved(cluster.leader, name, cluster.leader.ip)
        cluster.kubelet.restart(cluster.follower)
        yield


def service_resolves_to_foreign_etcd(cluster, record, restart):
    foreign = start_foreign_etcd(cluster)
    with dns_records(cluster, cluster.hosts.dns.hosts | {record: [cluster.hosts.address]}):
        wait_resolved(cluster.victim, headless_service(cluster.victim), cluster.hosts.address)
        restart()
        yield
    assert len(foreign.call("cluster/member/list")["members"]) == 1, "a pod has joined the foreign cluster"
    assert not foreign.call("auth/user/list").get("users"), "an agent has created users in the foreign cluster"


@kind(serving=3)
def dns_wildcard_and_pod_restarts(cluster):
    yield from service_resolves_to_foreign_etcd(cluster, f"*.{NODE_DOMAIN}", lambda: cluster.kubelet.restart(cluster.victim))


@kind(serving=3)
def dns_service_stale_and_all_pods_crash(cluster):
    yield from service_resolves_to_foreign_etcd(cluster, headless_service(cluster.victim), lambda: cluster.kubelet.crash(*cluster.pods))


class Tunnel(socketserver.StreamRequestHandler):
    """An HTTP proxy that connects to the names in its server's `records`, and refuses all others."""

    def handle(self):
        with contextlib.suppress(OSError, IndexError):
            host, port = self.rfile.readline().decode().split()[1].rsplit(":", 1)
            while self.rfile.readline().strip():
                pass
            self.server.requests.append(host)
            if host not in self.server.records:
                self.wfile.write(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\n\r\n")
                return
            with socket.create_connection((self.server.records[host][0], int(port)), timeout=10) as target:
                self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                self.relay({self.request: target, target: self.request})

    @staticmethod
    def relay(other_end):
        while True:
            for end in select.select(list(other_end), [], [])[0]:
                data = end.recv(65536)
                if not data:
                    return
                other_end[end].sendall(data)


def behind_proxy(cluster, pod, records):
    """As if an admission webhook added the proxy variables to each container of a new pod."""
    proxy = socketserver.ThreadingTCPServer((cluster.hosts.address, 0), Tunnel)
    proxy.daemon_threads, proxy.records, proxy.requests = True, records, []
    threading.Thread(target=proxy.serve_forever, daemon=True).start()
    cluster.cleanup.enter_context(proxy)
    cluster.cleanup.callback(proxy.shutdown)
    variables = dict.fromkeys(["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"], "http://%s:%d" % proxy.server_address)
    variables["NO_PROXY"] = "0.0.0.0"  # etcd's JSON gateway, which the clients use, dials etcd's listen address
    cluster.kubelet.etcd_env[pod] = cluster.kubelet.agent_env[pod] = variables
    cluster.kubelet.restart(pod)
    wait_until(lambda: proxy.requests, "the pod uses the proxy")
    yield
    variables.clear()
    cluster.kubelet.restart(pod)


@kind(serving=2)
def proxy_refuses(cluster):
    yield from behind_proxy(cluster, cluster.follower, {})


@kind(serving=3)
def proxy_forwards(cluster):
    yield from behind_proxy(cluster, cluster.victim, cluster.hosts.dns.hosts)


@contextlib.contextmanager
def firewall(pods, rule):
    """In the pods' own network namespaces."""
    def change(command):
        for pod in pods:
            result = run_in(pod, "nft", command)
            assert result.returncode == 0, result.stderr
    change(f"add table ip twin; add chain ip twin input {{ type filter hook input priority 0; }}; add rule ip twin input {rule}")
    yield
    change("delete table ip twin")


@kind(serving=3, stays_ready=False)
def new_connections_dropped(cluster):
    """As with a full connection tracking table, or a full listen queue."""
    with firewall(cluster.pods, "tcp dport 2379 tcp flags == syn drop"):
        restart_agents(cluster)
        assert "timed out" in handshake_error(cluster, cluster.victim, 2379)
        yield


@kind(serving=0)
def peers_partitioned_and_pod_restarts(cluster):
    with firewall(cluster.pods, "tcp dport 2380 drop"):
        cluster.wait_unserved(*cluster.pods)
        cluster.kubelet.restart(cluster.victim)
        yield
