"""docs/applications.md on pods, from a default install and from the production values."""
import base64
import json
import re

import guides
import pytest
from bed.plugin import PLUGIN
from guides import type_line
from release import Release

pytestmark = [pytest.mark.slow, pytest.mark.extended]
GUIDE = "docs/applications.md"
IMAGE = "--set usher.image.repository=ghcr.io/etcd-usher/etcd-usher"


def start(town, namespace, folder, values=""):
    town.kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
    walk = guides.Walk(GUIDE, folder, guides.kubeconfig(folder / "kubeconfig", namespace, town=town), {"APP_NAMESPACE": "default"})
    walk.env["PATH"] = f"{PLUGIN.parent}:{walk.env['PATH']}"
    type_line(walk, f"helm install etcd charts/etcd {IMAGE} {values}")
    walk.save_values()
    release = Release(town, namespace).wait_ready(3)
    return walk, release


def secret(release, name):
    return {key: base64.b64decode(value).decode() for key, value in release.lab.get("secret", name, "-n", release.namespace)["data"].items()}


def logs_in(walk, user, password):
    """Reads a key in a copy of the application's pod, with these credentials."""
    pod = {"name": "login", "image": "gcr.io/etcd-development/etcd:v3.6.18", "command": ["etcdctl", "get", "/shop/greeting"],
           "env": [{"name": "ETCDCTL_USER", "value": user}, {"name": "ETCDCTL_PASSWORD", "value": password}]}
    spec = json.loads(type_line(walk, "kubectl get deployment shop -o jsonpath='{.spec.template.spec}'"))
    spec.update(restartPolicy="Never", containers=[{**spec["containers"][0], **pod, "startupProbe": None}])
    (walk.folder / "login.json").write_text(json.dumps({"spec": spec}))
    done = walk.shell('kubectl run login --rm --attach --restart=Never --image=unused --overrides="$(cat login.json)"')
    return done.returncode == 0


def start_watcher(walk):
    """Starts a copy of the application's pod, which keeps its credentials."""
    spec = json.loads(type_line(walk, "kubectl get deployment shop -o jsonpath='{.spec.template.spec}'"))
    (walk.folder / "watcher.json").write_text(json.dumps({"spec": {**spec, "restartPolicy": "Never"}}))
    type_line(walk, 'kubectl run watcher --restart=Never --image=unused --overrides="$(cat watcher.json)" && kubectl wait --for=condition=Ready pod/watcher')


def receives(walk, watcher, value):
    type_line(walk, f"kubectl exec etcd-0 -c etcd -- etcdctl put /shop/order {value}")
    return value in type_line(walk, f"kubectl logs {watcher}")


def test_from_a_default_install(town, namespace, tmp_path):
    walk, release = start(town, namespace, tmp_path)
    walk.run("1. Add the user")
    walk.run("2. Require authentication")
    walk.run("2. Require authentication / See the refusal")
    walk.run("3. Give the Secret to the application")
    walk.run("3. Give the Secret to the application / Check the limits")
    assert secret(release, "etcd-user-shop").keys() == {"ETCDCTL_ENDPOINTS", "ETCDCTL_USER", "ETCDCTL_PASSWORD"}
    assert "created the application user shop" in walk.run("Troubleshooting")


def test_from_the_production_values(town, namespace, tmp_path):
    walk, release = start(town, namespace, tmp_path, "-f charts/etcd/values-production.yaml")
    assert "etcd-user-shop" in walk.run("1. Add the user")
    walk.run("3. Give the Secret to the application")
    walk.run("3. Give the Secret to the application / Check the limits")
    walk.run("Get the CA certificate")
    first, pods = secret(release, "etcd-user-shop"), release.uids()
    assert (tmp_path / "ca.crt").read_text() == first["ca.crt"] == secret(release, "etcd-server-tls")["ca.crt"]
    for _ in range(2):
        walk.run("Connect from another namespace")
    assert town.get("secret", "etcd-user-shop", "-n", "default")["data"] == town.get("secret", "etcd-user-shop", "-n", namespace)["data"]
    town.kubectl("delete", "secret", "etcd-user-shop", "-n", "default")

    walk.run("Change a password", answer="y")
    assert logs_in(walk, "shop", secret(release, "etcd-user-shop")["ETCDCTL_PASSWORD"]) and not logs_in(walk, "shop", first["ETCDCTL_PASSWORD"])
    start_watcher(walk)
    walk.run("Change credentials without downtime")
    assert "etcd-user-shop," not in walk.run("Remove a user")
    type_line(walk, "kubectl annotate pods --all --overwrite users-changed=again")  # spares the kubelet's delay
    town.wait(lambda: "deleted the application user shop" in walk.run("End existing access / Confirm the change"), "the user is deleted", 180, 3)
    assert type_line(walk, "kubectl exec etcd-0 -c etcd -- etcdctl user list").split() == ["root", "shop-2"]
    assert release.uids() == pods
    town.wait(lambda: receives(walk, "watcher", "after-the-removal"), "etcd keeps the watch open", 60, 1)

    walk.run("End existing access / Restart etcd")
    town.wait(lambda: receives(walk, "deployment/shop", "after-the-restart"), "the remaining user's watch has reconnected", 120, 1)
    assert not receives(walk, "watcher", "after-the-restart") and not release.events("UserNotApplied")


def test_a_migration_with_production_values(town, namespace, tmp_path):
    walk, source = start(town, namespace, tmp_path, "-f charts/etcd/values-production.yaml")
    walk.run("1. Add the user")
    walk.run("3. Give the Secret to the application")
    type_line(walk, "kubectl usher values --from town --to town --values values.yaml >east.yaml")
    for command in re.findall(r"^#   (.*)", (tmp_path / "east.yaml").read_text(), re.M):
        type_line(walk, command)
    type_line(walk, "helm install etcd-b charts/etcd -f east.yaml")
    migrate = "kubectl usher migrate --from-set etcd --to-set etcd-b"
    type_line(walk, f"{migrate} </dev/null")
    assert secret(source, "etcd-b-user-shop")["ETCDCTL_PASSWORD"] == secret(source, "etcd-user-shop")["ETCDCTL_PASSWORD"]
    type_line(walk, "sed 's/etcd-user-shop/etcd-b-user-shop/' shop.yaml | kubectl apply -f - && kubectl rollout status deployment/shop")

    def claims():
        return json.loads(town.get("configmap", "etcd-b-usher", "-n", namespace)["data"]["users"])
    assert claims()["joined"] and not claims()["managed"]
    type_line(walk, f"{migrate} --clients=moved")
    town.wait(lambda: claims()["managed"] == ["shop"] and claims()["sole-manager"], "the target has taken the user over", 120, 2)
    assert "hello" in type_line(walk, "kubectl exec deployment/shop -- etcdctl get /shop/greeting")
    assert not source.events("UserNotApplied")
