"""Disturbances of the API server. An idle agent rarely asks it, so pods restart in each kind. The plain cluster has only the restart."""
import threading

from bed.process import wait_until

from .kind import kind


def api_fails(cluster, status, restart, hangs=False):
    def answer(path):
        requests.append(path)
        if hangs:
            is_repaired.wait()
        return status, {"Retry-After": "1"}
    api, requests, is_repaired = cluster.kubelet.api, [], threading.Event()
    cluster.cleanup.callback(is_repaired.set)
    usual, api.mood = api.mood, answer
    restart()
    wait_until(lambda: requests or not cluster.has_agents, "an agent's request fails")
    yield
    api.mood = usual
    is_repaired.set()


@kind(serving=3)
def api_unavailable_and_pod_restarts(cluster):
    yield from api_fails(cluster, cluster.random.choice([429, 500, 503]), lambda: cluster.kubelet.restart(cluster.victim))


@kind(serving=3)
def api_denies_access_and_all_pods_restart(cluster):
    yield from api_fails(cluster, cluster.random.choice([401, 403]), lambda: cluster.kubelet.restart(*cluster.pods))


@kind(serving=3)
def api_proxy_returns_404_and_pod_restarts(cluster):
    yield from api_fails(cluster, 404, lambda: cluster.kubelet.restart(cluster.victim))


@kind(serving=3)
def api_hangs_and_all_pods_crash(cluster):
    yield from api_fails(cluster, 504, lambda: cluster.kubelet.crash(*cluster.pods), hangs=True)


@kind(serving=3)
def set_record_emptied_and_all_pods_crash(cluster):
    """As when a GitOps tool recreates the ConfigMap. The agents repair it."""
    kubelet = cluster.kubelet
    cluster_id = kubelet.record.get("cluster-id")
    kubelet.lose_nodes(*cluster.pods)
    kubelet.api.recreate_record({})
    assert not kubelet.record
    kubelet.return_nodes(*cluster.pods)
    yield
    wait_until(lambda: kubelet.record.get("cluster-id") == cluster_id, "the record names the cluster again")


@kind(serving=3)
def set_record_malformed_and_all_pods_restart(cluster):
    kubelet = cluster.kubelet
    intact = dict(kubelet.record)
    kubelet.api.patch_record({"data": {cluster.random.choice(["slots", "endpoints"]): "{"}})
    kubelet.restart(*cluster.pods)
    cluster.wait_logged(cluster.agent_pods, "sidecar", "is not valid JSON")
    yield
    kubelet.api.write_record(intact)
