"""Pods that resolve names as real pods and machines do. Each has its own network namespace, host name, hosts file and resolv.conf."""
from .names import Names
from .network import SWITCH_NUMBER
from .stateful_set import StatefulSet

USE_OWN_FILES = 'mount --bind "$0/resolv.conf" /etc/resolv.conf && mount --bind "$0/hosts" /etc/hosts && hostname "$1" && shift && exec "$@"'
DEFAULT_DOMAIN = "cluster.local"


def headless_service(pod, domain=DEFAULT_DOMAIN):
    return f"etcd-headless.{pod.set_name}.svc.{domain}"


def pod_domain_name(pod, domain=DEFAULT_DOMAIN):
    return f"{pod.name}.{headless_service(pod, domain)}"


class Hosts:
    """dns       the name server of all pods (names.py)
    address   where the pods reach a server of the test
    """

    def __init__(self, bed, network):
        self.bed, self.network, self.address = bed, network, network.address(SWITCH_NUMBER)
        self.dns, self.stateful_sets = Names(self.address, bed.folder), []

    def isolate(self, *pods):
        """Call it before the pods start. Their hosts files list only localhost, and DNS has no record of them."""
        for pod in self.network.connect(*pods):
            self.write_hosts(pod)
            self.write_resolver(pod)
            pod.wrap += ["unshare", "--mount", "--uts", "sh", "-c", USE_OWN_FILES, pod.folder, pod.name]
        return pods

    @staticmethod
    def write_hosts(pod, *lines):
        """Running processes see the change."""
        (pod.folder / "hosts").write_text("\n".join(["127.0.0.1 localhost", *lines, ""]))

    def write_resolver(self, pod, search=(), ndots=1):
        search_line = f"search {' '.join(search)}\n" if search else ""
        (pod.folder / "resolv.conf").write_text(f"nameserver {self.address}\n{search_line}options ndots:{ndots}\n")

    def as_in_kubernetes(self, pods, domain=DEFAULT_DOMAIN, node_search=()):
        """Isolates the pods, writes their files as the kubelet does, and publishes them under a headless Service."""
        for pod in self.isolate(*pods):
            self.write_hosts(pod, f"{pod.ip} {pod_domain_name(pod, domain)} {pod.name}")
            self.write_resolver(pod, [f"{pod.set_name}.svc.{domain}", f"svc.{domain}", domain, *node_search], ndots=5)
            self.dns.hosts[pod_domain_name(pod, domain)] = [pod.ip]
            self.dns.hosts.setdefault(headless_service(pod, domain), []).append(pod.ip)
            pod.etcd_flags += ["--listen-peer-urls=http://0.0.0.0:2380", "--listen-client-urls=http://0.0.0.0:2379", "--election-timeout=1000"]
        self.use_chart_urls(pods, domain)
        return pods

    @staticmethod
    def use_chart_urls(pods, domain=DEFAULT_DOMAIN):
        """The URLs that the chart renders for this clusterDomain. They apply from a pod's next start."""
        for pod in pods:
            pod.peer = f"http://{pod_domain_name(pod, domain)}:2380"
            pod.flags |= {"client-url": f"http://{pod_domain_name(pod, domain)}:2379", "endpoints": f"dns:{headless_service(pod, domain)}:2379",
                          "local-endpoint": "http://127.0.0.1:2379"}

    def stateful_set(self, pods, env=None):
        """A StatefulSet of isolated pods, with 0 replicas. It is closed with the fixture."""
        self.stateful_sets.append(StatefulSet(pods, self.address, env={"USHER_LISTEN": ":2383", **(env or {})}))
        for pod in pods:
            pod.flags["name"] = pod.name
        return self.stateful_sets[-1]

    def close(self):
        for stateful_set in self.stateful_sets:
            stateful_set.close()
        self.dns.close()
