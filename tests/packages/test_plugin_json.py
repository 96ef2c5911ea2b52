"""How the commands read the agent's JSON, and what they do if a field is missing. kubectl is the stub."""
import json

import pytest
from agent_answers import OLD_AGENT, lacks_command, step
from json_spellings import spellings
from kubectl_stub import api_object, fails, pod, prints, stateful_set


def test_commands_read_any_spelling(user_with):
    user, decoy = user_with(), {"step": "refuse", "reason": "decoy", "ok": False}
    for text in spellings({"step": "done", "reason": "restore-complete", "before": decoy, "message": json.dumps(decoy)}):
        code, out, err = user.run("rescue -y -o json", answer=text)
        assert code == 0 and "Done." in err and json.loads(out)["reason"] == "restore-complete" and out.count("\n") == 1
    user.kubectl.add(stateful_set("db"))
    for text in spellings({**step("done"), "ok": True, "before": decoy}):
        code, out, _ = user.run("migrate --from-set db --to-set etcd -o json", answer=text)  # also the result of the final comparison
        assert code == 0 and json.loads(out)["steps"] == [step("done")]


@pytest.mark.parametrize("answer", ['{"ok":true,"nested":{"ok":true}', '{"nested":{"ok":true}}', '{"ok":true,"ok":false}'])
def test_a_migration_is_not_complete_without_a_result_of_the_comparison(user_with, answer):
    user = user_with(("etcd-usher verify", prints(answer)))
    user.kubectl.add(stateful_set("db"))
    assert user.run("migrate --from-set db --to-set etcd", answer=json.dumps(step("done"), separators=(",", ":")))[0] == 1


@pytest.mark.parametrize("line, answer, field", [
    ("replace etcd-0 -y", {"ok": True, "member": "c1"}, "plan"), ("replace etcd-0 -y", {"ok": True, "plan": "c1", "other": {"member": "c1"}}, "member"),
    ("rescue", {"step": "confirm", "reason": "restore-confirm", "other": {"plan": "c1"}}, "plan"),
    ("undelete /a --from s3://b/p", {"ok": True, "reason": "undelete-plan"}, "revision"), ("remove-member a -y", {"ok": True}, "members")])
def test_nothing_is_changed_without_a_plan(user_with, line, answer, field):
    user = user_with()
    code, _, err = user.run(line, answer=json.dumps(answer, separators=(",", ":")))
    assert code == 1 and f'field "{field}"' in err
    assert not any(map(user.kubectl.called, ("delete", "--yes", "--dry-run=false")))


def test_a_restore_is_not_done_without_a_reason(user_with):
    assert user_with().run("rescue -y", answer='{"step":"done"}')[0] == 1


@pytest.mark.parametrize("answer, code", [('{"permit":null}', 3), ('{"other":{"permit":null}}', 1)])
def test_a_missing_permit_field_is_unknown(user_with, answer, code):
    user = user_with(("etcd-usher question", prints(answer)))
    assert user.run("approve etcd-0 -y")[0] == code


def test_the_findings_of_the_source_do_not_complete_those_of_the_target(user_with):
    user = user_with(("preflight --for-plugin --reach=*", prints('warn  a finding\n{"ok":true,"has_ignored":true}')),
                     ("preflight", prints("[", '{"reach":"http://etcd-0:2380"}')), ("shrink", fails()))
    user.kubectl.add(stateful_set("db"), pod("db-0"))
    code, out, err = user.run("migrate --from-set db --to-set etcd --snapshot none", answer=json.dumps(step("prepare"), separators=(",", ":")))
    assert code == 1 and "From the source pod db-0" in out and "checks could not run" in err


@pytest.mark.parametrize("status, is_refused", [('{"ready_checks":[]}', False), ('{"ready_checks":[', True), ("{}", True), ("", True)])
def test_the_old_restore_method_needs_the_status_of_each_pod(user_with, status, is_refused):
    user = user_with(lacks_command("restore"), ("etcd-usher status", prints(status)), ("--check", prints("file:/a.db is whole: 1.0 MB, ")), OLD_AGENT)
    user.kubectl.add(api_object("ConfigMap", "etcd-usher", data={"cluster-id": "c1"}))
    code, _, err = user.run("restore --from file:/a.db --allow-older --dry-run")
    assert (code, "the status of etcd-0 cannot be read" in err) == ((3, True) if is_refused else (0, False)), err
