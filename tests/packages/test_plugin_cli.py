"""The plugin as a command-line tool, in the single file that is shipped. Its kubectl is the stub."""
import json
import os
import re
import signal
import subprocess

import pytest
from agent_answers import REPLACES, step
from bed.bed import ROOT
from bed.plugin import PLUGIN
from bed.process import wait_until
from kubectl_stub import BLOCKS, UNREACHABLE, api_object, matches, pod, prints, stateful_set, works_for


@pytest.mark.parametrize("line", ["verify -n prod --context west --kubeconfig=k --as me", "-nprod --context=west --kubeconfig k verify --as=me",
                                  "--kubeconfig k --namespace prod verify --as me --context west", "-n=prod verify --kubeconfig=k --as me --context west"])
def test_flags_of_kubectl_stand_anywhere(user, line):
    assert user.run(line)[0] == 0
    flags = {"--kubeconfig": "k", "--as": "me", "--context": "west", "--namespace": "prod"}
    assert user.kubectl.calls and all(call.flags == flags and call.environment[b"KUBERC"] == b"off" for call in user.kubectl.calls)


@pytest.mark.parametrize("line, message", [
    ("", "no command was given"), ("stauts", 'unknown command "stauts". Did you mean "status"?'), ("-n prod snap", 'Did you mean "snapshot"?'),
    ("sides", "unknown command"), ("sites", "unknown command"),
    ("xyzzy", 'unknown command "xyzzy".\n'), ("own", "unknown command"), ("move --form west", '--form: no such flag for migrate. Did you mean "--from"?'),
    ("verify -namespace prod", "a long flag begins with two dashes"), ("verify -n", "-n needs a value"), ("move --from --to east", "--from needs a value"),
    ("verify -o yaml", '"yaml" is not allowed: use table or json'), ("verify -o 'table|json'", "is not allowed"), ("verify etcd-0", 'argument "etcd-0"'),
    ("replace etcd-0 --dry-run=client", "--dry-run takes no value"), ("replace", "one pod"), ("replace etcd-0 etcd-1", "one pod"),
    ("approve etcd", "not the name of a StatefulSet's pod"), ("replace 'etcd-1 x-2'", "not the name of"),
    ("replace etcd-1 --wait --new-volume", "cannot be combined"), ("snapshot", "needs an action"), ("snapshot listt", 'Did you mean "list"?'),
    ("snapshot save gs://bucket", "neither a file"), ("snapshot save .", "not a regular file"), ("snapshot restore x.db", "restore --from x.db"),
    ("snapshot save none/x.db", "cannot write to the directory"), ("snapshot verify none.db", "no such file"),
    ("snapshot list backups", '"backups" is not a backup location'),
    ("defrag --keep all", "takes a number"), ("rescue --from x.db", "restore --from"), ("migarte", 'Did you mean "migrate"?'), ("backup", '"snapshot"?'),
    ("move --from west --to east --token secret", "would apply to all contexts"), ("status --contexts west,east --user me", "would apply to all contexts"),
    ("explain", "takes one name"), ("explain /etc/passwd", "not the name of a reason"), ("remove_member a", 'Did you mean "remove-member"?'),
    ("remove-member", "needs the name"), ("remove-member -- --other-side", "not the name or the ID"), ("archives --delete-replaced", "needs the name of a pod"),
    ("archives etcd-0 --delete=", "needs a value"), ("archives etcd-0 --delete a --delete-replaced", "only one"), ("report --tail 0", "number of lines"),
    ("report none/x.tar.gz", "cannot write to the directory"), ("report kubectl", "add --yes"), ("report --set ../x", "not the name of a StatefulSet"),
    ("status --contexts west,,east", "an empty name"), ("move --from west --to east --members 0", "--members takes a number"),
    ("names --from west --to east --keep --remove", "only one of"), ("names --from west --to east --keep --while me", "--while takes a process ID")])
def test_wrong_input_is_named_and_reaches_no_cluster(user, line, message):
    code, out, err = user.run(line)
    assert (code, out) == (2, "") and message in err and not user.kubectl.calls


def test_every_command_has_help_completion_and_a_man_page(user):
    commands = re.findall(r"^  ([a-z][a-z-]+)  ", user.run("--help")[1], re.M)
    assert user.completes("''") == [*commands, ":4"]
    page = subprocess.run([ROOT / "packaging/help/page", user.plugin], capture_output=True, text=True, check=True).stdout
    for command in commands:
        code, text, _ = user.run(f"{command} --help")
        flags = set(re.findall(r"^  (?:-[a-z], )?(--[a-z0-9-]+)", text, re.M))
        assert code == 0 and text.startswith(f"usage: kubectl usher {command} ") and f".SH {command.upper()}\n" in page
        assert flags and flags | {"--kubeconfig", "--help"} <= set(user.completes(f"{command} --"))
        examples = text.split("examples:\n")[1].split("\n\n")[0]
        assert max(map(len, text.splitlines())) <= 100
        assert examples.startswith(f"  kubectl usher {command} ") and set(re.findall(r" (--[a-z-]+)", examples)) <= flags
    assert user.run("help replace") == user.run("-n prod replace etcd-1 -h") and not user.kubectl.calls


def test_move_is_an_alias_of_migrate(user):
    assert user.run("move --help") == user.run("migrate --help") and max(map(len, user.run("--help")[1].splitlines())) <= 100
    assert user.completes("m") == ["merge-values", "migrate", ":4"] and user.completes("mo") == ["move", ":4"]
    assert user.completes("move --") == user.completes("migrate --") and "--back" in user.completes("move --")
    plan = "\n".join(json.dumps(step(name), separators=(",", ":")) for name in ("handover", "retire", "done"))
    user.kubectl.add(stateful_set("db"))
    for word in ("move", "migrate"):
        code, out, _ = user.run(f"{word} --from-set db --to-set etcd --dry-run", answer=plan)
        assert code == 0 and "etcd-usher transfer-leader" in out and "etcd-usher remove-member" in out
        assert matches("etcd-usher move", user.kubectl.calls[-1]), "an older agent knows only this spelling"


def test_completion_of_values(user):
    user.kubectl.add(pod("etcd-1"), pod("web-abc", has_agent=False), api_object("Namespace", "prod"), api_object("Namespace", "test"))
    assert user.completes("re") == ["report", "replace", "remove-member", "restore", "rescue", ":4"]
    assert user.completes("-n prod snapshot ''") == ["save", "list", "verify", ":4"]
    assert user.completes("snapshot save ''") == user.completes("restore --from ''") == [":0"]
    assert user.completes("move --from west --to e") == user.completes("move --to=e") == ["east", ":4"]
    assert user.completes("--contexts west,e", "kubectl_complete-usher-status") == ["west,east", ":4"]
    assert user.completes("verify -o ''") == ["table", "json", ":4"] and user.completes("-n p") == ["prod", ":4"]
    assert user.completes("replace etcd-0 ''") == user.completes("nothing ''") == [":4"]
    assert user.completes("replace --context west -nprod -y ''") == ["etcd-0", "etcd-1", ":4"]
    assert user.kubectl.called("list pods")[-1].flags.items() >= {("--context", "west"), ("--namespace", "prod")}


@pytest.mark.parametrize("from_checkout", [False, True])
def test_the_released_file_names(user, from_checkout):
    for command in ("names", "status", "values"):
        if from_checkout:
            (user.home / f"kubectl-usher-{command}").symlink_to(f"{PLUGIN}-{command}")
        assert user.run("--help", f"kubectl-usher-{command}")[1].startswith(f"usage: kubectl usher {command} ")


def test_which_stateful_set(user):
    user.kubectl.set_all("pods", pod("a-0"), pod("b-0", is_ready=False), pod("b-1"), pod("b-2", is_terminating=True), pod("web-0", has_agent=False))
    code, _, err = user.run("verify")
    assert code == 2 and "--set (a, b)" in err
    assert user.run("verify --set b")[0] == 0 and matches("exec b-1 etcd-usher verify", user.kubectl.calls[-1])
    assert user.run("verify --set web")[0] == 3
    assert user.run("version --set b")[1].splitlines()[1:] == ["b-0: 9.9.9", "b-1: 9.9.9"]
    user.kubectl.set_all("pods")
    assert user.run("verify")[0] == 3


def test_json_output_is_one_object_also_after_a_failure(user):
    answer = {"message": 'a "quoted" \\" text, {"ok":false} \\', "nested": [{"ok": False}], "ok": True}
    user.kubectl.on("etcd-usher verify", lambda _: prints(user.kubectl.answer, "working\x1b[2J"))
    code, out, err = user.run("verify -o json", answer=json.dumps(answer))
    assert (code, json.loads(out)) == (0, answer) and "working[2J" in err
    for incomplete in ("", '{"ok":true', '{"ok":true,"message":"}', '{"nested":{"ok":true}}', '{"message":"\\"ok\\":true"}'):
        code, out, _ = user.run("verify -o json", answer=incomplete)
        assert code == 1 and not json.loads(out).get("ok")
    code, out, _ = user.run("""verify -o json --set 'a"\\b'""")
    assert code == 3 and 'a"\\b' in json.loads(out)["message"]


def test_progress_and_ctrl_c(user):
    user.kubectl.on("etcd-usher shrink --output=json", works_for(100))
    process = user.start("defrag -y --token secret --context \"Bob's cluster\"")
    read_until(process.stdout, "working")
    while not re.fullmatch(r"  defragmenting etcd from etcd-0 \(\d+s\)\n", line := process.stderr.readline()):
        assert line
    os.killpg(process.pid, signal.SIGINT)
    _, err = process.communicate(timeout=60)
    assert process.returncode == 130
    assert err.endswith("To finish it: kubectl usher defrag -y --token TOKEN --context 'Bob'\\''s cluster'\n")


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_a_killed_plugin_reports_no_success_and_leaves_no_process(user, number):
    user.kubectl.on("verify --output=json", works_for(2))
    process = user.start("verify -o json")
    wait_until(lambda: user.kubectl.called("verify --output=json"), "the agent is called")
    process.send_signal(number)
    assert '"ok":true' not in process.communicate(timeout=60)[0]  # returns only when no child holds the pipes


def move(user, flags, *steps):
    code, out, _ = user.run(f"move --from-set db --to-set etcd -ojson {flags}", answer="\n".join(json.dumps(one, separators=(",", ":")) for one in steps))
    result = json.loads(out)
    assert result["ok"] == (code == 0) and result["steps"] == list(steps)
    return code, result["status"], result["message"] or result["resume"]


def test_json_output_of_move(user):
    user.kubectl.add(stateful_set("db"))
    no_quorum = step("wait", voters=None, healthy_voters=None, fault_tolerance=None)
    assert move(user, "--dry-run", no_quorum, step("scale-source", number=2), step("retire", member="0c1"), step("done")) == (0, "planned", None)
    assert move(user, "--dry-run", no_quorum) == (0, "partly-planned", None)
    assert not user.kubectl.called("scale") and not user.kubectl.called("annotate")
    assert move(user, "", step("clients")) == (0, "paused", "kubectl usher move --from-set db --to-set etcd -ojson --clients=moved")
    assert move(user, "", step("refuse")) == (3, "refused", 'the "refuse" step')
    assert move(user, "--snapshot none/x.db", step("prepare"))[:2] == (2, "failed") and not user.kubectl.called("preflight")
    assert move(user, "--from-set missing") == (3, "refused", "the source StatefulSet missing does not exist. Select it with --from-set")


def test_migrate_calls_the_sides_source_and_target(user):
    user.kubectl.add(stateful_set("db"))
    answer = json.dumps(step("done", message="from the old side to the new side"), separators=(",", ":"))
    for flag in ("", "--back"):
        code, out, _ = user.run(f"migrate --from-set db --to-set etcd --dry-run {flag}", answer=answer)
        assert code == 0 and "from the source to the target" in out, out


def test_a_dry_run_does_not_call_the_migration_complete(user):
    user.kubectl.add(stateful_set("db"))
    answer = json.dumps(step("done", message="the migration is complete: all members run on the new side"))
    code, out, _ = user.run("migrate --from-set db --to-set etcd --dry-run", answer=answer)
    assert code == 0 and "is complete" not in out
    assert out.endswith("expected result: all members run on the target\nThis was a dry run: nothing was changed.\n")


def test_json_output_of_the_other_migration_commands(user):
    def result(line):
        code, out, _ = user.run(f"{line} -o json")
        assert json.loads(out)["ok"] == (code == 0)
        return code, json.loads(out)

    sides = "--from west --to east"
    hosts = result(f"hosts {sides} --to-set missing")[1]
    assert [alias["ip"] for alias in hosts["source"]] == ["127.0.0.7", None, None] and hosts["target"] is None
    assert "etcd-1.etcd.prod.svc" in hosts["source"][1]["hostnames"]
    assert result(f"names {sides} --addresses")[1]["pods"] == [{"name": "etcd-0", "address": "127.0.0.7"}]
    assert result(f"names {sides} --sets --from-set db")[1] == {"ok": True, "from_set": "db", "to_set": "etcd"}
    assert result(f"names {sides}")[0] == result(f"names {sides} --remove")[0] == 0
    for line in (f"names {sides} --keep", f"names {sides} --services source", "values --from west"):
        code, answer = result(line)
        assert code == 2 and "has no JSON output" in answer["message"] and "\n" not in answer["message"]


def test_words_that_kubectl_users_type(user):
    user.kubectl.add(stateful_set("db"))
    assert user.run("verify -y")[0] == user.run("-y version")[0] == 0
    assert user.run("replace pods/etcd-0 --dry-run", answer=REPLACES)[0] == user.run("replace po/etcd-0 --dry-run", answer=REPLACES)[0] == 0
    assert user.run("hosts --context west --from-set db")[0] == user.run("names --context west --sets")[0] == 0
    code, _, err = user.run("rescue --set missing -n prod")
    assert code == 3 and "no StatefulSet missing in namespace prod of context here. Select it with --set" in err


def read_until(stream, pattern):
    while not re.search(pattern, line := stream.readline()):
        assert line, f"the output has ended before {pattern}"


def test_names_keep_reports_failures_and_its_end(user):
    process = user.start("names --from west --to east --keep")
    read_until(process.stdout, "Published 1 addresses of etcd in east")
    read_until(process.stdout, "Keeping the names current")
    user.kubectl.on("list", UNREACHABLE)
    read_until(process.stderr, "cannot update the DNS names")
    user.kubectl.rules.pop()
    read_until(process.stdout, "current again")
    os.killpg(process.pid, signal.SIGINT)
    assert process.communicate(timeout=60)[1].endswith("To resume: kubectl usher names --from west --to east --keep\n") and process.returncode == 0


MOVE = "move --from west --to east"
RESUMES = None  # the message ends with the command that was typed


@pytest.mark.slow
@pytest.mark.parametrize("line, blocked_call, answer, state", [
    ("status", "list pods", "", "Nothing was changed."), ("version", "exec", "", "Nothing was changed."), ("verify", "verify", "", "Nothing was changed."),
    ("verify", "version", "", "Nothing was changed."), ("replace etcd-0 --wait", "--timeout=5s", "", "Nothing was changed."),
    ("snapshot save x.db", "snapshot", "", RESUMES), ("snapshot save file:/x", "snapshot", "", "file:/x once it is complete."),
    ("snapshot list file:/x", "--list", "", "Nothing was changed."), ("snapshot verify file:/x", "--check", "", "Nothing was changed."),
    ("replace etcd-0 -y", "--timeout=15s", "", "Nothing was changed."), ("replace etcd-0 -y", "--dry-run=false", REPLACES, RESUMES),
    ("replace etcd-0 --wait", "get pods/etcd-0", "", "kubectl usher replace etcd-0 --wait --context here"),
    ("approve etcd-0", "question", "", "Nothing was changed."),
    ("restore --from file:/x -y", "--yes", "", RESUMES), ("restore --cancel", "--cancel", "", RESUMES), ("rescue -y", "--yes", "", RESUMES),
    ("restore --from file:/x --again -y", "--yes", "", "kubectl usher restore --wait --context here --set etcd"),
    ("values --from west", "list statefulsets", "", "Nothing was changed."), ("hosts --from west --to east", "list pods", "", "Nothing was changed."),
    ("names --from west --to east", "apply", "", RESUMES), ("names --from west --to east --remove", "delete", "", RESUMES),
    (MOVE, "list statefulsets", "", RESUMES), (MOVE, "apply", "", RESUMES), (MOVE, "move", "", RESUMES), (MOVE, "preflight", step("prepare"), RESUMES),
    (MOVE, "scale", step("scale-target"), RESUMES), (MOVE, "handover", step("handover"), RESUMES), (MOVE, "verify", step("done"), RESUMES)])
def test_a_blocked_call_shows_progress_and_ctrl_c_the_state(user, tmp_path, line, blocked_call, answer, state):
    user.kubectl.on(blocked_call, BLOCKS)
    process = user.start(line, answer=answer)
    read_until(process.stderr, r"^  .* \(\d+s\)$")
    while not user.kubectl.called(blocked_call):
        read_until(process.stderr, r"^  .* \(\d+s\)$")
    os.killpg(process.pid, signal.SIGINT)
    message, = re.findall(r"interrupted\. .*", process.communicate(timeout=60)[1])
    assert process.returncode == 130 and message.endswith(state or f"kubectl usher {line}")
    assert not list(tmp_path.glob("*.part*")) and not list(tmp_path.glob("kubectl-usher.*"))
