"""How the plugin chooses a pod and reacts to the agent's answers. kubectl is the stub, and each test adds rules."""
import time

import pytest
from agent_answers import COMPLETES, OLD_AGENT, OTHER_MEMBER, REPLACES, RESTORE, answers, lacks_command, restore_requests
from child_processes import is_running
from kubectl_stub import BLOCKS, api_object, fails, pod, prints, stateful_set

ON_FAILED_NODES = "exec etcd-[01]"


@pytest.mark.parametrize("line", ["status", "status --watch", "status --contexts west,east", "verify", "rescue -y",
                                  "restore --from etcd.db -y", "replace etcd-0 --dry-run"])
def test_pods_that_look_ready_on_failed_nodes_are_not_waited_for(user_with, line):
    user = user_with((ON_FAILED_NODES, BLOCKS), COMPLETES, ("etcd-usher status", prints("table")))
    began = time.monotonic()
    code, out, err = user.run(line, answer=REPLACES)
    assert code == 0 and time.monotonic() - began < 18, (out, err)  # a single blocked call is given 20 s
    assert "Terminated" not in err and not list(user.home.glob("kubectl-usher.*/*.status"))
    blocked = user.kubectl.called(ON_FAILED_NODES)
    assert blocked and not any(is_running(call.pid) for call in blocked)


def test_a_pod_that_is_gone_is_not_used(user_with):
    user = user_with(answers("etcd-1", "", "elsewhere", "rescue-newest", pod="etcd-0"))
    code, _, err = user.run("rescue -y --gone etcd-0")
    assert code == 3 and "--gone excludes" in err and not user.kubectl.called("exec etcd-0")
    code, _, err = user.run("rescue -y --gone etcd-0,etcd-1,etcd-2")
    assert code == 3 and "excludes all pods" in err


def test_with_yes_the_checks_run_once(user_with):
    user = user_with(COMPLETES)
    assert user.run("rescue --gone=etcd-0,etcd-1 -y --reset-root-password")[0] == 0
    assert restore_requests(user) == [("etcd-2", "--gone=etcd-0,etcd-1 --yes --reset-root-password --from-volume")]


def test_the_snapshot_goes_to_the_member_that_the_agent_chooses(user_with):
    user = user_with(OTHER_MEMBER, COMPLETES)
    assert user.run("restore --from etcd.db -y")[0] == 0
    assert restore_requests(user) == [("etcd-0", "--yes -"), ("etcd-2", "--yes --expect-plan=c1--outage -")]
    assert user.kubectl.called(RESTORE)[-1].stdin == b"snapshot"


@pytest.mark.parametrize("found, code", [("c1-5ba-outage", 0), ("c1-5ba-quorum", 3), ("c2-5ba-outage", 3)])
def test_the_chosen_member_must_find_the_same_situation(user_with, found, code):
    """An agent of commit cf6b3d6 refuses any plan without a checksum."""
    user = user_with(OTHER_MEMBER, answers("etcd-2", "=c1--outage", "refuse", "restore-changed", plan=found), COMPLETES)
    assert user.run("restore --from etcd.db -y")[0] == code


def test_pods_that_name_each_other(user_with):
    user = user_with(OTHER_MEMBER, answers("etcd-2", "", "elsewhere", "restore-other-member", pod="etcd-0"))
    code, _, err = user.run("restore --from etcd.db -y")
    assert code == 3 and "disagree" in err and len(restore_requests(user)) == 2


@pytest.mark.parametrize("help_of_the_pod", [fails(), fails(code=2), fails(code=137), prints("usage"), fails("panic", code=2)], ids=str)
def test_only_the_named_pod_can_say_that_it_is_old(user_with, help_of_the_pod):
    user = user_with(answers("etcd-0", "", "refuse", "restore-old-agent", pod="etcd-2"), OLD_AGENT,
                     ("exec etcd-2 etcd-usher restore --help", help_of_the_pod))
    code, out, err = user.run("restore --from etcd.db -y")
    assert code == 3 and "describe pod etcd-2" in err and "old restore method" not in out + err


def test_the_refusal_of_a_newer_agent_stands_although_the_first_pod_is_old(user_with):
    user = user_with(lacks_command("restore", pod="etcd-0"), answers("etcd-1", "", "refuse", "restore-older"), OLD_AGENT)
    code, out, err = user.run("restore --from etcd.db -y")
    assert code == 3 and "restore-older" in err and "old restore method" not in out + err


@pytest.mark.parametrize("flag, passed", [
    ("--join", "--join"), ("--join=true", "--join"), ("--join=c0fe", "--join=c0fe")])
def test_join_with_and_without_a_cluster_id(user_with, flag, passed):
    user = user_with(COMPLETES)
    assert user.run(f"{flag} restore -y")[0] == 0 and restore_requests(user) == [("etcd-0", f"--yes {passed}")]
    assert {"--join", "--reset-root-password"} <= set(user.completes("rescue --join --"))


@pytest.mark.parametrize("line, hint", [
    ("restore etcd.db", "restore --from etcd.db"), ("rescue s3://b/p", "restore --from s3://b/p"),
    ("restore --gone etcd-0 etcd.db", "restore --from etcd.db"), ("rescue --gone etcd-0 etcd-1", "with commas"),
    ("restore --join c0fe", "--join=c0fe"), ("restore --join=west", "not a cluster ID"),
    ("restore --join=", "not a cluster ID"), ("restore --wait --reset-root-password", "cannot be combined")])
def test_a_usage_error_names_what_was_meant(user_with, line, hint):
    user = user_with()
    code, _, err = user.run(line)
    assert code == 2 and hint in err and not user.kubectl.calls


def test_the_result_of_the_agent_is_printed_once(user_with):
    user = user_with(answers("etcd-0", "--yes", "wait", "restore-stopping", "stopping"),
                     answers("etcd-0", "", "done", "restore-complete", "complete\nrestart the clients"))
    assert user.run("restore --from etcd.db -y")[1].endswith("stopping\ncomplete\nrestart the clients\nDone.\n")


@pytest.mark.parametrize("sets, moved, running, chosen", [
    pytest.param([stateful_set("etcd-b")], "", ["etcd-b"], "etcd-b", id="no default"),
    pytest.param([stateful_set("etcd", 0, has_agent=False), stateful_set("etcd-b")], "", ["etcd-b"], "etcd-b", id="the default has no agent"),
    pytest.param([stateful_set("etcd", 0), stateful_set("etcd-b")], "true", ["etcd-b"], "etcd-b", id="the default has migrated away"),
    pytest.param([stateful_set("etcd", 0), stateful_set("events")], "false", ["etcd", "events"], "etcd", id="the default is scaled to 0"),
    pytest.param([stateful_set("etcd"), stateful_set("events")], "", ["etcd", "events"], "etcd", id="the default has the agent"),
    pytest.param([stateful_set("etcd-b"), stateful_set("events")], "", ["events"], None, id="two candidates")])
def test_which_stateful_set_is_restored(user_with, sets, moved, running, chosen):
    user = user_with(COMPLETES)
    user.kubectl.set_all("statefulsets", *sets)
    user.kubectl.set_all("pods", *(pod(f"{name}-0") for name in running))
    user.kubectl.add(api_object("ConfigMap", "etcd-usher", data={"moved-away": moved} if moved else {}))
    code, _, err = user.run("rescue -y")
    assert (code, [name for name, _ in restore_requests(user)]) == ((0, [f"{chosen}-0"]) if chosen else (2, [])), err


@pytest.mark.parametrize("sets, running, chosen", [
    pytest.param([stateful_set("etcd-b", 0)], [], "etcd-b", id="no default"),
    pytest.param([stateful_set("etcd", 0), stateful_set("events")], [pod("events-0")], "etcd", id="another one runs")])
def test_a_stateful_set_without_pods_is_found_by_its_template(user_with, sets, running, chosen):
    user = user_with(COMPLETES)
    user.kubectl.set_all("statefulsets", *sets)
    user.kubectl.set_all("pods", *running)
    user.kubectl.add(api_object("ConfigMap", "etcd-usher", data={"moved-away": "false"}))
    code, _, err = user.run("rescue -y")
    assert code == 3 and f"scale statefulset {chosen} --replicas=N" in err and not restore_requests(user), err
