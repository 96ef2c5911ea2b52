"""`kubectl usher status` in a namespace with several StatefulSets, and `explain` without an agent. Its kubectl is the stub."""
import json

import pytest
from kubectl_stub import UNREACHABLE, fails, pod, prints, stateful_set


@pytest.fixture
def user(user):
    """The StatefulSets etcd and etcd-b have the same cluster, and no pod of `new` has started."""
    waiting, temporary = pod("new-0", is_pending=True), pod("etcd-errand")
    waiting["status"]["initContainerStatuses"] = [{"name": "usher-install", "state": {"waiting": {"reason": "ImagePullBackOff"}}}]
    del temporary["metadata"]["ownerReferences"]
    kubectl = user.kubectl
    kubectl.set_all("pods", pod("cache-0"), pod("etcd-0", is_ready=False), pod("etcd-b-0", is_ready=False), waiting, temporary)
    kubectl.add(*map(stateful_set, ("cache", "etcd-b", "new")))
    kubectl.on("exec cache-0", prints("quorum 1 may fail"))
    kubectl.on("exec etcd-*", prints("quorum LOST"))
    kubectl.on("exec cache-0 * --output=json", prints('{\n"cluster_id": "c1"\n}'))
    kubectl.on("exec etcd-* --output=json", prints('{"cluster_id": "e1"}'))
    return user


def test_each_cluster_is_shown_once(user):
    code, out, err = user.run("status")
    assert (code, out.count("may fail"), out.count("LOST")) == (1, 1, 1)
    assert "--set new" in err
    result = json.loads(user.run("status -o json")[1])
    assert (result["cluster_id"], result["other_clusters"], result["ok"]) == ("c1", [{"cluster_id": "e1"}], False)


def test_a_target_that_waits_for_its_migration_is_no_failure(user):
    signal = {"name": "migration-signal", "configMap": {"name": "new-may-start"}}
    user.kubectl.objects["statefulsets", "new"]["spec"]["template"]["spec"]["volumes"] = [signal]
    assert user.run("status")[0] == 0


def test_pods_without_a_running_agent_are_listed_with_the_cause(user):
    code, _, err = user.run("status --set new")
    assert code == 1 and "ImagePullBackOff" in err and "describe pod new-0" in err


@pytest.mark.parametrize("has_api_server", [True, False], ids=["no pods", "no API server"])
def test_explain_works_without_an_agent(user, has_api_server):
    user.kubectl.set_all("pods")
    if not has_api_server:
        user.kubectl.on("*", UNREACHABLE)
    for name, text in (("data-torn", "check the disk"), ("135", "check the disk"), ("EtcdUnavailable", "monitoring.md#etcdunavailable")):
        code, out, err = user.run(f"explain {name} --context west")
        assert code == 0 and text in out and "no agent responded" in err
    code, out, _ = user.run("explain no-such-reason --context west -o json")
    assert code != 0 and json.loads(out)["message"]


def test_explain_works_without_a_context(user):
    user.kubectl.on("config current-context", fails("error: current-context is not set"))
    code, out, err = user.run("explain data-torn")
    assert code == 0 and "check the disk" in out and "current-context" not in err
