"""What `kubectl usher migrate` leaves behind when it ends, and how it reads the results of preflight. Its kubectl is the stub."""
import json
import os
import signal

import pytest
import yaml
from agent_answers import OLD_AGENT, step
from bed.process import wait_until
from kubectl_stub import BLOCKS, FORBIDDEN, UNREACHABLE, api_object, fails, pod, prints, stateful_set

WITHIN_ONE_CLUSTER = "migrate --from-set db --to-set etcd --snapshot none"
BETWEEN_CLUSTERS = "migrate --from west --to east -n prod --from-set db --to-set etcd --snapshot none"


@pytest.fixture
def migrating_user(user):
    """The source db and the target etcd each have three replicas, and one pod."""
    user.kubectl.add(stateful_set("db"), pod("db-0"))
    return user


def agent_answers(user, name):
    user.kubectl.on("etcd-usher move", prints(step(name)))


@pytest.mark.parametrize("has_reader", [True, False], ids=["terminal", "pipe-to-tee"])
def test_ctrl_c_deletes_the_helper_pod(migrating_user, has_reader):
    """Ctrl-C also ends a `tee` that reads the output."""
    kubectl = migrating_user.kubectl
    kubectl.add(stateful_set("etcd", replicas=0))
    kubectl.set_all("pods", pod("db-0"))
    agent_answers(migrating_user, "prepare")
    kubectl.on("preflight", BLOCKS)
    process = migrating_user.start(WITHIN_ONE_CLUSTER)
    wait_until(lambda: kubectl.called("exec etcd-errand etcd-usher preflight"), "the checks in the helper pod")
    assert not kubectl.called("delete")
    if not has_reader:
        process.stdout.close()
        process.stderr.close()
    os.killpg(process.pid, signal.SIGINT)
    assert process.wait(timeout=60) != 0
    assert kubectl.called("delete pod etcd-errand") and not kubectl.called("scale")


def test_a_paused_migration_keeps_its_names_and_warns_that_they_become_stale(migrating_user):
    kubectl = migrating_user.kubectl
    published = api_object("Service", "published")
    published["metadata"] |= {"labels": {"etcd-usher.io/names-of": "db"},
                              "annotations": {"etcd-usher.io/addresses": "pod", "etcd-usher.io/refresh": "kubectl usher names --from west"}}
    kubectl.add(published)
    agent_answers(migrating_user, "clients")
    code, _, err = migrating_user.run(BETWEEN_CLUSTERS)
    assert code == 0 and "After any restart, run: kubectl usher names --from west\n" in err, err
    assert {call.flags["--context"] for call in kubectl.called("apply")} == {"west", "east"} and not kubectl.called("delete")
    events = {call.flags["--context"]: yaml.safe_load(call.stdin) for call in kubectl.called("create")}
    assert {context: (event["reason"], event["involvedObject"]["name"]) for context, event in events.items()} == {
        "west": ("MigrationNamesUnmaintained", "db"), "east": ("MigrationNamesUnmaintained", "etcd")}


@pytest.mark.parametrize("members_agree", [True, False])
def test_the_names_are_deleted_only_after_a_complete_migration(migrating_user, members_agree):
    kubectl = migrating_user.kubectl
    agent_answers(migrating_user, "done")
    kubectl.on("etcd-usher verify", prints({"ok": members_agree}))
    assert migrating_user.run(BETWEEN_CLUSTERS)[0] == (0 if members_agree else 1)
    deleted = [(call.flags["--context"], call.arguments[2]) for call in kubectl.called("delete endpointslices,services")]
    assert deleted == ([("east", "etcd-usher.io/names-of=db"), ("west", "etcd-usher.io/names-of=etcd")] if members_agree else [])


@pytest.mark.parametrize("exists, rule, deletes, warns", [
    pytest.param(True, None, True, False, id="present"),
    pytest.param(False, None, False, False, id="absent"),
    pytest.param(True, ("get configmaps/db-may-start", FORBIDDEN), False, False, id="no-access-to-configmaps"),
    pytest.param(True, ("get configmaps/db-may-start", UNREACHABLE), False, True, id="read-fails"),
    pytest.param(True, ("delete configmap", UNREACHABLE), True, True, id="deletion-fails"),
])
def test_a_start_signal_that_may_remain_in_the_source_is_reported(migrating_user, exists, rule, deletes, warns):
    kubectl = migrating_user.kubectl
    if exists:
        kubectl.add(api_object("ConfigMap", "db-may-start"))
    if rule:
        kubectl.on(*rule)
    agent_answers(migrating_user, "done")
    code, _, err = migrating_user.run(WITHIN_ONE_CLUSTER)
    assert (code, bool(kubectl.called("delete configmap db-may-start")), "cannot delete the ConfigMap" in err) == (0, deletes, warns)


@pytest.mark.parametrize("is_old_agent, ending, code", [
    (False, json.dumps({"ok": True, "findings": ["silent"]}), 0), (False, json.dumps({"ok": False, "findings": ["silent"]}), 3),
    (False, "Nothing stops the move;", 1), (True, "Nothing stops the move;", 0), (True, "To mend before the move: 1", 3), (True, "Nothing", 1)])
def test_only_a_complete_result_of_preflight_starts_the_migration(migrating_user, is_old_agent, ending, code):
    kubectl = migrating_user.kubectl
    if is_old_agent:
        kubectl.on(*OLD_AGENT)
    agent_answers(migrating_user, "prepare")
    kubectl.on("etcd-usher move * prepared", prints(step("clients")))
    kubectl.on("preflight", prints(f"warn  a finding (silent)\n{ending}"))
    kubectl.on("exec db-0 etcdctl", fails())
    status, out, err = migrating_user.run(WITHIN_ONE_CLUSTER)
    assert status == code and "    warn  a finding (silent)\n" in out, out + err
    assert bool(kubectl.called("etcd-usher shrink --output=json")) == (code == 0)
