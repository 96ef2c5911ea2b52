"""The plugin as a command-line tool, in the single file that is shipped. Its kubectl is a script that records its arguments."""
import hashlib
import json
import os
import re
import shlex
import signal
import subprocess
import tarfile
import time

import pytest
from bed.bed import ROOT

CHECKOUT = ROOT / "plugin/kubectl-usher"
KUBECTL = r"""#!/bin/sh
printf '%s\n' "kuberc=$KUBERC $*" >>"$HOME/calls"
case " $* " in
    *' current-context '*) echo here ;;
    *' get-contexts '*) printf 'east\nwest\n' ;;
    *' get namespaces '*) printf 'namespace/prod\nnamespace/test\n' ;;
    *' get pods '*' name '*) printf 'pod/etcd-0\npod/etcd-1\npod/web-abc\n' ;;
    *' get pods '*) printf '%s\n' "${PODS-etcd/etcd-0//True/ usher etcd }" ;;
    *' etcd-usher version '*) echo 'etcd-usher 9.9.9' ;;
    *' --output=json '*) echo "working$TEXT" >&2; sleep "${SLEEP:-0}"; printf '%s\n' "$ANSWER" ;;
esac
"""


@pytest.fixture(scope="module")
def shipped(tmp_path_factory):
    file = tmp_path_factory.mktemp("shipped") / "kubectl-usher"
    file.write_bytes(subprocess.run([ROOT / "plugin/assemble"], capture_output=True, check=True).stdout)
    file.chmod(0o755)
    return file


class User:
    """Has installed the plugin by one symbolic link, as krew does."""

    def __init__(self, home, plugin):
        self.home, self.plugin = home, plugin
        (home / "kubectl").write_text(KUBECTL)
        (home / "kubectl").chmod(0o755)
        (home / "calls").touch()

    def start(self, line, name="kubectl-usher", **variables):
        if not (self.home / name).exists():
            (self.home / name).symlink_to(os.path.relpath(self.plugin, self.home))
        env = {"PATH": f"{self.home}:{os.environ['PATH']}", "HOME": str(self.home), "TMPDIR": str(self.home), "BASH_COMPAT": "32", "ANSWER": '{"ok":true}', **variables}
        return subprocess.Popen(["env", "--default-signal=INT", name, *shlex.split(line)], env=env, cwd=self.home, text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True)

    def run(self, line, name="kubectl-usher", **variables):
        process = self.start(line, name, **variables)
        out, err = process.communicate(timeout=120)
        return process.returncode, out, err

    def completes(self, line, name="kubectl_complete-usher"):
        return [candidate.split("\t")[0] for candidate in self.run(line, name)[1].splitlines()]

    @property
    def calls(self):
        return (self.home / "calls").read_text().splitlines()


@pytest.fixture
def user(tmp_path, shipped):
    return User(tmp_path, shipped)


@pytest.mark.parametrize("line", ["verify -n prod --context west --kubeconfig=k --as me", "-nprod --context=west --kubeconfig k verify --as=me",
                                  "--kubeconfig k --namespace prod verify --as me --context west", "-n=prod verify --kubeconfig=k --as me --context west"])
def test_flags_of_kubectl_stand_anywhere(user, line):
    assert user.run(line)[0] == 0
    assert user.calls and all(call.startswith("kuberc=off --kubeconfig=k --as=me --context west --namespace prod ") for call in user.calls)


@pytest.mark.parametrize("line, message", [
    ("", "no command was given"), ("stauts", 'unknown command "stauts". Did you mean "status"?'), ("-n prod snap", 'Did you mean "snapshot"?'),
    ("xyzzy", 'unknown command "xyzzy".\n'), ("own", "unknown command"), ("move --form west", '--form: no such flag of move. Did you mean "--from"?'),
    ("verify -namespace prod", "a long flag begins with two dashes"), ("verify -n", "-n needs a value"), ("move --from --to east", "--from needs a value"),
    ("verify -o yaml", '"yaml" is not allowed: table or json'), ("verify -o 'table|json'", "is not allowed"), ("verify etcd-0", "a word without a flag"),
    ("replace etcd-0 --dry-run=client", "--dry-run takes no value"), ("replace", "one pod"), ("replace etcd-0 etcd-1", "one pod"),
    ("approve etcd", "not the name of a StatefulSet's pod"), ("replace 'etcd-1 x-2'", "not the name of"), ("replace etcd-1 --wait --new-volume", "cannot be combined"),
    ("snapshot", "needs an action"), ("snapshot listt", 'Did you mean "list"?'), ("snapshot save gs://bucket", "neither a file"), ("snapshot save .", "not a regular file"),
    ("snapshot save none/x.db", "cannot write to the directory"), ("snapshot verify none.db", "no such file"), ("snapshot list backups", "is no location"),
    ("defrag --keep all", "takes a number"), ("rescue --from x.db", "restore --from"), ("move --from west --to east --token secret", "would apply to all contexts"),
    ("status --contexts west,east --user me", "would apply to all contexts")])
def test_wrong_input_is_named_and_reaches_no_cluster(user, line, message):
    code, out, err = user.run(line)
    assert (code, out) == (2, "") and message in err and not user.calls


def test_every_command_has_help_completion_and_a_man_page(user):
    commands = re.findall(r"^  ([a-z]+)  ", user.run("--help")[1], re.M)
    assert set(commands) == set(re.findall(r"^([a-z]+)_flag\(\)", user.plugin.read_text(), re.M)) - {"side", "target", "store"}
    assert user.completes("''") == [*commands, ":4"]
    page = subprocess.run([ROOT / "manual/page", user.plugin], capture_output=True, text=True, check=True).stdout
    for command in commands:
        code, text, _ = user.run(f"{command} --help")
        flags = set(re.findall(r"^  (?:-[a-z], )?(--[a-z-]+)", text, re.M))
        assert code == 0 and text.startswith(f"usage: kubectl usher {command} ") and f".SH {command.upper()}\n" in page
        assert flags and flags | {"--kubeconfig", "--help"} <= set(user.completes(f"{command} --"))
        examples = text.split("examples:\n")[1]
        assert examples.startswith(f"  kubectl usher {command} ") and set(re.findall(r" (--[a-z-]+)", examples)) <= flags
    assert user.run("help replace") == user.run("-n prod replace etcd-1 -h") and not user.calls


def test_completion_of_values(user):
    assert user.completes("re") == ["replace", "restore", "rescue", ":4"]
    assert user.completes("-n prod snapshot ''") == ["save", "list", "verify", ":4"]
    assert user.completes("snapshot save ''") == user.completes("restore --from ''") == [":0"]
    assert user.completes("move --from west --to e") == user.completes("move --to=e") == ["east", ":4"]
    assert user.completes("--contexts west,e", "kubectl_complete-usher-status") == ["west,east", ":4"]
    assert user.completes("verify -o ''") == ["table", "json", ":4"] and user.completes("-n p") == ["prod", ":4"]
    assert user.completes("replace etcd-0 ''") == user.completes("nothing ''") == [":4"]
    assert user.completes("replace --context west -nprod -y ''") == ["etcd-0", "etcd-1", ":4"] and "--context west --namespace prod get pods" in user.calls[-1]


@pytest.mark.parametrize("from_checkout", [False, True])
def test_the_released_file_names(user, from_checkout):
    for command in ("names", "status", "values"):
        if from_checkout:
            (user.home / f"kubectl-usher-{command}").symlink_to(f"{CHECKOUT}-{command}")
        assert user.run("--help", f"kubectl-usher-{command}")[1].startswith(f"usage: kubectl usher {command} ")


def test_which_stateful_set(user):
    two = "a/a-0//True/ usher \nb/b-0//False/ usher \nb/b-1//True/ usher \nb/b-2/now/True/ usher \nweb/web-0//True/ web "
    code, _, err = user.run("verify", PODS=two)
    assert code == 2 and "name one with --set (a, b)" in err
    assert user.run("verify --set b", PODS=two)[0] == 0 and " exec -i b-1 " in user.calls[-1]
    assert user.run("verify --set web", PODS=two)[0] == user.run("verify", PODS="")[0] == 3
    assert user.run("version --set b", PODS=two)[1].splitlines()[1:] == ["b-0: 9.9.9", "b-1: 9.9.9"]


def test_json_output_is_one_object_also_after_a_failure(user):
    answer = {"message": 'a "quoted" \\" text, {"ok":false} \\', "nested": [{"ok": False}], "ok": True}
    code, out, err = user.run("verify -o json", ANSWER=json.dumps(answer), TEXT="\x1b[2J")
    assert (code, json.loads(out)) == (0, answer) and "working[2J" in err
    for incomplete in ("", '{"ok":true', '{"ok":true,"message":"}', '{"nested":{"ok":true}}', '{"message":"\\"ok\\":true"}'):
        code, out, _ = user.run("verify -o json", ANSWER=incomplete)
        assert code == 1 and not json.loads(out).get("ok")
    code, out, _ = user.run("""verify -o json --set 'a"\\b'""")
    assert code == 3 and 'a"\\b' in json.loads(out)["message"]


def test_progress_and_ctrl_c(user):
    process = user.start("defrag -y --token secret --context \"Bob's cluster\"", SLEEP="100")
    while not re.fullmatch(r"  defragmenting etcd from etcd-0 \(\d+s\)\n", line := process.stderr.readline()):
        assert line
    os.killpg(process.pid, signal.SIGINT)
    out, err = process.communicate(timeout=60)
    assert process.returncode == 130 and "working" in out
    assert err.endswith("To finish it: kubectl usher defrag -y --token TOKEN --context 'Bob'\\''s cluster'\n")


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
def test_a_killed_plugin_reports_no_success_and_leaves_no_process(user, number):
    process = user.start("verify -o json", SLEEP="2", ANSWER="")
    while "--output=json" not in "".join(user.calls):
        time.sleep(0.05)
    process.send_signal(number)
    assert '"ok":true' not in process.communicate(timeout=60)[0]  # returns only when no child holds the pipes


def test_the_sources_fit_one_namespace_and_bash_3_2(shipped):
    code = [line for line in shipped.read_text().splitlines() if not line.lstrip().startswith("#")]
    functions = [found[1] for line in code if (found := re.match(r"(\w+)\(\) ", line))]
    assert len(functions) == len(set(functions))
    newer = r"\b(mapfile|readarray|coproc|BASHPID|EPOCHSECONDS)\b|\b(declare|local) -[Agnlu]|\$\{\w+(,,?|\^\^?|@\w|\[-\d\])\}|&>>|\|&|;;?&|\[\[ -v|wait -n|read .*-t \d*\.|%\(.*\)T"
    assert not [line for line in code if re.search(newer, line)]


def test_the_krew_manifest_describes_the_archive(shipped, tmp_path):
    for folder in ("first", "second"):
        subprocess.run([ROOT / "tests/tools/pack-plugin", shipped, tmp_path / folder], check=True, env={**os.environ, "RELEASE_URL": "https://example.org/v/"})
    manifest, (archive,) = (tmp_path / "first/usher.yaml").read_text(), (tmp_path / "first").glob("*.tar.gz")
    version = re.search(r'USHER_VERSION "(.*)"', (ROOT / "include/usher/command/commands.h").read_text())[1]
    assert manifest == (tmp_path / "second/usher.yaml").read_text() and f"version: v{version}\n" in manifest
    assert f"uri: https://example.org/v/{archive.name}\n" in manifest and hashlib.sha256(archive.read_bytes()).hexdigest() in manifest
    with tarfile.open(archive) as files:
        assert files.extractfile("kubectl-usher").read() == shipped.read_bytes() and files.getmember("kubectl-usher").mode == 0o755
