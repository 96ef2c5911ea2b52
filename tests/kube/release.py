"""One installed chart: its pods as they are, its members as etcd sees them, and the check that every scenario ends with."""
import contextlib
import http.client
import math
import os
import sys
import threading
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/cluster"))
from bed import client  # noqa: E402
from bed.client import Writer, call, encode, read_keys  # noqa: E402
from bed.process import WaitExpired, unless_refused, wait_until  # noqa: E402
from production import ELECTION_TIMEOUT_MS, Production, enable_auth  # noqa: E402

RENEW_S = 2.0  # how old a client's list of addresses may be
# Clients that get no write acknowledged for 15 of production.py's election timeouts have met an outage, and not an election on a busy machine.
OUTAGE_S = 15 * ELECTION_TIMEOUT_MS / 1000
CHART = ROOT / "charts/etcd"
VALUES = {
    "usher.image.repository": "etcd-usher", "usher.image.tag": "test", "image.repository": "quay.io/coreos/etcd", "image.tag": "v3.6.18",
    "persistence.size": "64Mi", "usher.leaveTimeoutSeconds": "20", "terminationGracePeriodSeconds": "30",
}
ANTI_AFFINITY = "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0]"
ONE_POD_PER_NODE = {f"{ANTI_AFFINITY}.topologyKey": "kubernetes.io/hostname",
                    rf"{ANTI_AFFINITY}.labelSelector.matchLabels.app\.kubernetes\.io/component": "etcd"}


class Release:
    """It has the settings of production.py. With `plain`, or USHER_PLAIN=1, it has only the values that the test gives it."""

    def __init__(self, lab, namespace, name="etcd", plain=False):
        self.plain = plain or os.environ.get("USHER_PLAIN") == "1"
        self.lab, self.namespace, self.name, self.writer = lab, namespace, name, None
        self.selector = f"app.kubernetes.io/instance={name},app.kubernetes.io/component=etcd"
        self.limit = 180  # seconds until all pods must be ready

    # -- helm and kubectl --
    def helm(self, verb, replicas, *words, **values):
        settings = {**VALUES, "replicaCount": str(replicas), **{key.replace("__", "."): value for key, value in values.items()}}
        flags = [part for key, value in settings.items() for part in ("--set", f"{key}={value}")]
        if not self.plain:
            Production.get().prepare(self)
            words = ("-f", Production.get().values_file, *words)
        return self.lab.helm(verb, self.name, CHART, "-n", self.namespace, *words, *flags)

    def install(self, replicas=3, *words, **values):
        self.helm("install", replicas, *words, **values)
        self.wait_ready(replicas)
        if replicas > 0 and not self.plain:
            enable_auth(self.addresses()[0])
        return self

    def kubectl(self, *args, **how):
        return self.lab.kubectl("-n", self.namespace, *args, **how)

    def scale(self, replicas, wait=True):
        self.kubectl("scale", "statefulset", self.name, f"--replicas={replicas}")
        return self.wait_ready(replicas) if wait else self

    def roll(self):
        self.kubectl("rollout", "restart", f"statefulset/{self.name}")
        return self.wait_rolled()

    def wait_rolled(self, limit=300):
        try:
            self.kubectl("rollout", "status", f"statefulset/{self.name}", f"--timeout={limit}s", limit=limit + 60)
        except RuntimeError as error:
            if "timed out waiting" not in str(error):
                raise
            self.assert_quorum()
            raise WaitExpired(str(error)) from error
        return self

    def end_pods(self, *pods_and_flags):
        """kubectl's own waiting takes a successor of the same name for the old pod now and then, and waits for ever."""
        self.kubectl("delete", "pod", "--wait=false", *pods_and_flags)

    def delete_pod(self, pod, *flags):
        """Deletes it and waits for its successor."""
        count, uid = len(self.pods()), self.uid(pod)
        self.end_pods(pod, *flags)
        self.lab.wait(lambda: self.uids().get(pod, uid) != uid, f"{pod} has a successor", 120)
        return self.wait_ready(count)

    def delete_pods(self):
        """All at once."""
        uids = self.uids()
        self.end_pods(*uids)
        self.lab.wait(lambda: (now := self.uids()).keys() == uids.keys() and not set(now.values()) & set(uids.values()), "successors", 120)
        return self.wait_ready(len(uids))

    def lose_volume(self, pod):
        """The pod's volume, with all data, and the pod. The claim is let go of only when its pod ends; its successor gets another."""
        claim, count = f"data-{pod}", len(self.pods())
        old = self.lab.get("pvc", claim, "-n", self.namespace)["metadata"]["uid"]
        self.kubectl("delete", "pvc", claim, "--wait=false")
        self.end_pods(pod)
        self.lab.wait(lambda: claims(self).get(claim, {"metadata": {"uid": old}})["metadata"]["uid"] != old, f"{claim} is another", 120)
        return self.wait_ready(count)

    # -- what there is --
    @property
    def scheme(self):
        return "http" if self.plain else "https"

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in self.lab.items("pods", self.namespace, self.selector)}

    def ready(self):
        return [name for name, pod in self.pods().items() if "deletionTimestamp" not in pod["metadata"] and any(
            found["type"] == "Ready" and found["status"] == "True" for found in pod["status"].get("conditions", []))]

    def wait_ready(self, count):
        """Exactly so many pods exist, all of them ready."""
        try:
            self.lab.wait(lambda: len(self.pods()) == count and len(self.ready()) == count,
                          f"{count} ready pods of {self.namespace}/{self.name}", self.limit, 0.25)
        except WaitExpired:
            self.assert_quorum()
            raise
        return self

    def assert_quorum(self):
        """After an expired wait: if etcd runs in every pod and no agent can read from it, the quorum is lost, and CI must not retry the test."""
        pods = self.pods().values()
        hosts = [pod["status"]["podIP"] for pod in pods if "podIP" in pod["status"] and "running" in etcd_state(pod)]
        failing = [host for host in hosts if "[-]quorum-read" in probe(host, "/readyz?verbose")[1]]
        assert not pods or len(failing) < len(pods), f"etcd runs in all pods of {self.namespace}/{self.name}, but has no quorum"

    def leaving(self):
        return [name for name, pod in self.pods().items() if "deletionTimestamp" in pod["metadata"]]

    def ends(self):
        """Whether no pod remains, apart from terminating ones, which it waits for. The plugin can exit while its last pods terminate."""
        return all("deletionTimestamp" in pod["metadata"] for pod in self.pods().values()) and bool(self.wait_ready(0))

    def stays(self, condition, what, seconds):
        """Nothing else happens for so long."""
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            assert condition(), f"no longer: {what}"
            time.sleep(0.5)

    def host(self, pod):
        return self.pods()[pod]["status"]["podIP"]

    def address(self, pod):
        return client_address(self.pods()[pod])

    def addresses(self):
        return [client_address(pod) for name, pod in sorted(self.pods().items())
                if pod["status"].get("podIP") and "deletionTimestamp" not in pod["metadata"]]

    def uids(self):
        return {name: pod["metadata"]["uid"] for name, pod in self.pods().items()}

    def uid(self, pod):
        return self.pods()[pod]["metadata"]["uid"]

    def node_of(self, pod):
        """The number that the lab knows the node by."""
        return int(self.pods()[pod]["spec"]["nodeName"].removeprefix("n"))

    def member_id(self, pod):
        return int(call(self.address(pod), "/v3/maintenance/status")["header"]["member_id"])

    def ids(self):
        """Pod -> member ID, as each member says itself."""
        self.wait_serving()
        return {pod: self.member_id(pod) for pod in self.pods()}

    def wait_serving(self, others=()):
        """Ready is what the API server heard last; here they are asked themselves."""
        addresses = [address for release in (self, *others) for address in release.addresses()]
        hosts = [address.rsplit(":", 1)[0] for address in addresses]
        self.lab.wait(lambda: len(serving(hosts)) == len(hosts), lambda: f"all of {hosts} answer: {serving(hosts)}", 120)
        return addresses

    def serving(self):
        return serving([address.rsplit(":", 1)[0] for address in self.addresses()])

    # -- containers --
    def container(self, pod, name):
        """Its status, once the kubelet has reported it; usher is an init container where it is a native sidecar."""
        def reported():
            status = self.pods().get(pod, {}).get("status", {})
            return [found for found in status.get("containerStatuses", []) + status.get("initContainerStatuses", []) if found["name"] == name]
        return self.lab.wait(reported, f"a status of the container {name} of {pod}")[0]

    def restarts(self, pod, name):
        return self.container(pod, name)["restartCount"]

    def signal(self, pod, name, signal, to_all=False):
        """To the container's first process, or to all of them, by its node: there is no shell in it that could."""
        node = self.lab.nodes[self.node_of(pod)]
        node.run("ctr", "-n", "k8s.io", "tasks", "kill", *(["--all"] if to_all else []), "-s", signal,
                 self.container(pod, name)["containerID"].removeprefix("containerd://"))

    def lead(self, pod, others=()):
        """Hands the leadership to it, from whomever of this set (and of `others`) has it."""
        wanted = str(self.member_id(pod))
        for address in [address for release in (self, *others) for address in release.addresses()]:
            status = call(address, "/v3/maintenance/status")
            if status.get("leader") == status["header"]["member_id"] != wanted:
                call(address, "/v3/maintenance/transfer-leadership", {"targetID": wanted}, timeout=10)
        self.lab.wait(lambda: call(self.address(pod), "/v3/maintenance/status").get("leader") == wanted, f"{pod} leads", 30)

    def record(self):
        return self.lab.get("configmap", f"{self.name}-usher", "-n", self.namespace)

    def members(self, through=None):
        """By a quorum read, at the first that answers."""
        errors = {}
        for address in through or self.addresses():
            try:
                call(address, "/v3/kv/range", {"key": "YQ==", "count_only": True})
                return call(address, "/v3/cluster/member/list", {"linearizable": True})["members"]
            except (OSError, RuntimeError) as error:
                errors[address] = error
        raise RuntimeError(f"no member answers with a quorum: {errors}")

    def poll_members(self, through=None):
        """For the condition of a wait. It returns an empty list if the read fails, as it can during an election."""
        return unless_refused(lambda: self.members(through)) or []

    def await_members(self, addresses):
        """Returns the member list once it is as long as `addresses`."""
        def complete():
            members = self.poll_members(addresses)
            return members if len(members) == len(addresses) else None
        return assert_eventually(complete, lambda: f"members: {self.members(addresses)}")

    def names(self):
        return sorted(member.get("name", "") for member in self.members())

    def events(self, reason):
        return [event for event in self.lab.items("events", self.namespace) if event["reason"] == reason]

    def log(self, pod, container="usher", previous=False):
        return self.kubectl("logs", pod, "-c", container, *(["--previous"] if previous else []), check=False)

    def await_events(self, reason, count=1, pod=None):
        """Returns the events of this reason, about `pod` if one is given, once there are at least `count`."""
        def found():
            return [event for event in self.events(reason) if pod in (None, event["involvedObject"]["name"])]
        assert_eventually(lambda: len(found()) >= count, lambda: f"{count} events {reason}: {[event['message'] for event in found()]}")
        return found()

    def await_log(self, pod, text):
        assert_eventually(lambda: text in self.log(pod), lambda: f"the agent of {pod} logs {text}: {self.log(pod)[-2000:]}")

    def await_record(self, condition, what):
        """Waits until `condition` holds for the data of the set record."""
        assert_eventually(lambda: condition(self.record().get("data", {})), lambda: f"{what}: {self.record().get('data')}")

    # -- writing --
    def write(self, others=(), **how):
        """A client that writes through the pods of this set (and of `others`), wherever they are at the moment."""
        self.writer = Writer(self.addresses_now(others), **how)
        self.writer.start()
        return self.writer

    def addresses_now(self, others=()):
        """A function that knows the pods of a moment ago, and goes on with what it knew while the API is away, or slow: who writes does not wait for it."""
        state = {"asked": time.monotonic(), "known": {release: release.addresses() for release in (self, *others)}}

        def ask():
            found = dict(state["known"])
            for release in found:
                with contextlib.suppress(RuntimeError):
                    found[release] = release.addresses()
            state.update(asked=time.monotonic(), known=found if any(found.values()) else state["known"])

        def addresses():
            if time.monotonic() - state["asked"] > RENEW_S:
                state["asked"] = math.inf  # until this answer is there
                threading.Thread(target=ask, daemon=True).start()
            return [address for release, known in state["known"].items() if release.lab.is_up for address in known]
        return addresses

    # -- the end of every scenario --
    def check(self, count, writer=None, others=()):
        """One cluster, exactly the members that the pods of this set (and of `others`) are, all voters, same data, no write lost."""
        if writer is not None:
            writer.stop()
            assert writer.acknowledged, "the client never wrote anything"
        self.wait_ready(count)
        client.HEADERS_OF.clear()  # after a restore, etcd lets a request with a simple token of the old cluster time out
        addresses = self.wait_serving(others)
        members = self.await_members(addresses)
        assert not [member for member in members if member.get("isLearner") or not member.get("clientURLs")], members
        statuses = [call(address, "/v3/maintenance/status") for address in addresses]
        assert len({status["header"]["cluster_id"] for status in statuses}) == 1, statuses
        assert sorted(status["header"]["member_id"] for status in statuses) == sorted(member["ID"] for member in members)
        call(addresses[0], "/v3/kv/put", {"key": encode("settle"), "value": encode("x")})
        assert_eventually(lambda: self.same_hash(addresses), "all members' hashes equal")
        cluster = f"{int(statuses[0]['header']['cluster_id']):x}"
        self.await_record(lambda data: data.get("cluster-id") == cluster, f"the set record names the cluster {cluster}")
        assert self.record()["metadata"]["annotations"]["etcd-usher.io/cluster-id"] == cluster
        if writer is not None:
            lost = set(writer.acknowledged) - read_keys(addresses[0])
            assert not lost, f"{len(lost)} of {len(writer.acknowledged)} acknowledged writes are lost: {sorted(lost)[:5]}"
        return members

    @staticmethod
    def same_hash(addresses):
        revision = min(int(call(address, "/v3/kv/range", {"key": "YQ==", "count_only": True})["header"]["revision"]) for address in addresses)
        return len({call(address, "/v3/maintenance/hashkv", {"revision": str(revision)})["hash"] for address in addresses}) == 1


def client_address(pod):
    ip = pod["status"]["podIP"]
    return f"[{ip}]:2379" if ":" in ip else f"{ip}:2379"


def etcd_state(pod):
    return next((found["state"] for found in pod["status"].get("containerStatuses", []) if found["name"] == "etcd"), {})


def assert_eventually(condition, what, limit=60):
    """For a safety property that takes a moment to show. Unlike an expired wait, its failure is never retried."""
    try:
        return wait_until(condition, what, limit, 0.25)
    except WaitExpired as expired:
        raise AssertionError(str(expired)) from None


def assert_writes_continue(writer, count=50):
    """The cluster has a quorum. The limit allows for a client that tries several dead members first."""
    before = len(writer.acknowledged)
    assert_eventually(lambda: len(writer.acknowledged) > before + count, "the cluster acknowledges writes", 4 * OUTAGE_S)


def assert_no_outage(writer):
    assert writer.longest_gap < OUTAGE_S, f"no write was acknowledged for {writer.longest_gap:.0f} s"


def claims(release):
    return {claim["metadata"]["name"]: claim for claim in release.lab.items("persistentvolumeclaims", release.namespace)}


def serving(hosts):
    """Where an etcd answers -> the ID of its cluster."""
    found = {}
    for host in hosts:
        try:
            found[host] = int(call(f"{host}:2379", "/v3/maintenance/status", timeout=3)["header"]["cluster_id"])
        except (OSError, RuntimeError):
            continue
    return found


def probe(host, path):
    """What the usher there says, as the kubelet would ask it: (status, text), or (0, why not)."""
    connection = http.client.HTTPConnection(host.strip("[]"), 2383, timeout=5)
    try:
        connection.request("GET", path)
        reply = connection.getresponse()
        return reply.status, reply.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, str(error)
    finally:
        connection.close()
