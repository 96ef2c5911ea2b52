"""How each contender is installed and operated, and the one test of a complete cluster that stops the clock for all of them."""
import contextlib
import http.client
import json
import re
from pathlib import Path

from rows import OURS
from watch import is_ready

CHART = Path(__file__).resolve().parents[2] / "charts/etcd"
LIMIT_S = 90
POLL_S = 0.05


def post(pod, port, path, body=None, timeout=0.5):
    """Returns the decoded response. Every failure is an OSError."""
    connection = http.client.HTTPConnection(pod["status"]["podIP"], port, timeout=timeout)
    try:
        connection.request("POST", path, json.dumps(body or {}))
        response = connection.getresponse()
        text = response.read().decode()
    except http.client.HTTPException as error:
        raise OSError(error) from error
    finally:
        connection.close()
    if response.status != 200:
        raise OSError(text.strip())
    return json.loads(text)


def etcd(pod, path, body=None):
    return post(pod, 2379, f"/v3/{path}", body)


class Cluster:
    """One cluster named etcd, in its own namespace. A subclass adds `kind`, create() and scale()."""
    service = "etcd-client"

    def __init__(self, race, namespace):
        self.race, self.lab, self.namespace = race, race.lab, namespace

    def kubectl(self, *words, **options):
        return self.lab.kubectl("-n", self.namespace, *words, **options)

    def apply(self, **manifest):
        self.kubectl("apply", "-f", "-", input=json.dumps(manifest))

    def wait(self, condition, what):
        return self.lab.wait(condition, what, LIMIT_S, POLL_S)

    def pods(self):
        return {name: pod for name, pod in self.race.watch.pods_in(self.namespace).items() if name != "writer"}

    def is_complete(self, count, replaced=frozenset()):
        """Exactly `count` pods exist, are the voters, and answer a linearizable read. None of them has a UID in `replaced`."""
        pods = list(self.pods().values())
        if len(pods) != count or any("deletionTimestamp" in pod["metadata"] or pod["metadata"]["uid"] in replaced or "podIP" not in pod["status"]
                                     for pod in pods):
            return False
        pods.sort(key=lambda pod: pod["metadata"]["creationTimestamp"], reverse=True)  # the newest is the likeliest to fail
        try:
            answered = {etcd(pod, "kv/range", {"key": "YQ==", "count_only": True})["header"]["member_id"] for pod in pods}
            members = etcd(pods[0], "cluster/member/list", {"linearizable": True})["members"]
        except OSError:
            return False
        return len(answered) == count and answered == {member["ID"] for member in members} and not any(member.get("isLearner") for member in members)

    def is_ready(self):
        return all(map(is_ready, self.pods().values()))

    def members(self):
        """Returns the pods' names by member ID, and the leader's ID or None."""
        names, leader = {}, None
        for name, pod in self.pods().items():
            with contextlib.suppress(OSError):
                status = etcd(pod, "maintenance/status")
                names[status["header"]["member_id"]] = name
                if status.get("leader") == status["header"]["member_id"]:
                    leader = status["leader"]
        return names, leader

    def prepare(self):
        """Runs before the clock starts."""

    def delete_pod(self, name):
        self.kubectl("delete", "pod", name, "--wait=false")

    def roll(self):
        self.kubectl("rollout", "restart", "statefulset/etcd")

    def delete(self):
        self.kubectl("delete", self.kind, "etcd", "--wait=false", check=False)


class Usher(Cluster):
    name, kind, service = OURS, "statefulset", "etcd"

    def create(self):
        repository, tag = self.race.usher_image.rsplit(":", 1)
        values = [f"usher.image.repository={repository}", f"usher.image.tag={tag}", self.race.options.values]
        self.lab.helm("install", "etcd", CHART, "-n", self.namespace, "--set", ",".join(filter(None, values)))

    def scale(self, count):
        self.kubectl("scale", "statefulset/etcd", f"--replicas={count}")


class EtcdIo(Cluster):
    name, kind = "etcd-io", "etcdclusters.operator.etcd.io"
    variable, project, module = "ETCD_IO", "etcd-io/etcd-operator", "go.etcd.io/etcd-operator"
    package, manifest = f"{module}/cmd", "config/default/kustomization.yaml"

    @staticmethod
    def install(lab, source, image):
        manifests, count = re.subn(r"(?m)^( +image: )\S+$", rf"\g<1>{image}", lab.kubectl("kustomize", source / "config/default"))
        if count != 1:
            raise RuntimeError(f"expected one image in {source}/config/default, but found {count}")
        lab.kubectl("apply", "--server-side", "-f", "-", input=manifests)

    def prepare(self):
        """The operator creates only a headless Service, and the writer uses a cluster IP for every contender."""
        self.apply(apiVersion="v1", kind="Service", metadata={"name": self.service}, spec={"selector": {"app": "etcd"}, "ports": [{"port": 2379}]})

    def create(self):
        self.apply(apiVersion="operator.etcd.io/v1alpha1", kind="EtcdCluster", metadata={"name": "etcd"},
                   spec={"size": 3, "version": f"v{self.race.etcd_release}", "storageSpec": {"volumeSizeRequest": "8Gi"}})

    def scale(self, count):
        self.kubectl("patch", self.kind, "etcd", "--type=merge", "-p", json.dumps({"spec": {"size": count}}))


class Cozystack(Cluster):
    name, kind = "cozystack", "etcdclusters.etcd-operator.cozystack.io"
    variable, project, module = "COZYSTACK", "cozystack/etcd-operator", "github.com/cozystack/etcd-operator"
    package, manifest = module, "charts/etcd-operator/Chart.yaml"

    @staticmethod
    def install(lab, source, image):
        """The lab has no image of the proxy for the operator's metrics."""
        repository, tag = image.split(":")
        lab.helm("install", "cozystack", source / "charts/etcd-operator", "-n", "cozystack-system", "--create-namespace",
                 "--set", f"image.repository={repository},image.tag={tag},kubeRbacProxy.enabled=false")

    def create(self):
        self.apply(apiVersion="etcd-operator.cozystack.io/v1alpha2", kind="EtcdCluster", metadata={"name": "etcd"},
                   spec={"replicas": 3, "version": self.race.etcd_release, "storage": {"size": "8Gi"}})

    def scale(self, count):
        self.kubectl("patch", self.kind, "etcd", "--type=merge", "-p", json.dumps({"spec": {"replicas": count}}))

    def roll(self):
        """It has no StatefulSet. Its operations guide says to delete a pod, and to wait for readiness and the member list before the next."""
        replaced = set()
        for name, pod in sorted(self.pods().items()):
            if replaced:
                self.wait(lambda: self.is_ready() and self.is_complete(3, replaced), "the last deleted pod is back")
            self.delete_pod(name)
            replaced.add(pod["metadata"]["uid"])


OPERATORS = (EtcdIo, Cozystack)
