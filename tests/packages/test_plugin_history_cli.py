"""What `changes`, `undelete` and the flags for backups pass to the agent. kubectl is the stub."""
import base64
import json
import shlex

import pytest
from agent_answers import COMPLETES, OLD_AGENT, OTHER_MEMBER, RESTORE, lacks_command, restore_requests
from kubectl_stub import agent_of, api_object, command_of, fails, matches, prints

PRIVATE_KEY = "AGE-SECRET-KEY-1" + "Q" * 58


def last_command(user):
    """The last call of the agent that has a standard input."""
    return [call for call in user.kubectl.called("exec") if "-i" in call.arguments][-1]


def agent_words(user):
    return command_of(last_command(user))[1][1:]


def with_s3_secret(user):
    reference = {"secretKeyRef": {"name": "s3", "key": "id"}}
    agent_of(user.kubectl.objects["statefulsets", "etcd"])["env"].append({"name": "AWS_ACCESS_KEY_ID", "valueFrom": reference})
    user.kubectl.add(api_object("Secret", "s3", data={"id": base64.b64encode(b"reader").decode()}))
    return user


def with_key(user, text=f"\ufeff# public key: age1...\r\n\r\n {PRIVATE_KEY}\r\n# end"):
    (user.home / "backup.key").write_bytes(text.encode())
    return user


@pytest.mark.parametrize("key", ["", "--yes", "-h", "help", "a[0]//", "x]/yes/false", " it's \"$HOME\" * `id`\\n=ü\n"])
def test_a_key_reaches_the_agent_unchanged(user_with, key):
    user = user_with()
    assert user.run(f"changes --prefix={shlex.quote(key)} --keys")[0] == 0
    assert agent_words(user) == ["changes", "--for-plugin", f"--prefix={key}", "--keys"]
    assert user.run(f"undelete -y --to-revision 7 -- {shlex.quote(key)}")[0] == 0
    assert agent_words(user) == ["undelete", "--output=json", "--yes", "--to-revision=7", "--", key]


@pytest.mark.parametrize("flags, code", [("", 2), ("--dry-run", 0), ("--dry-run -y", 0)])
def test_undelete_writes_nothing_without_a_confirmation(user_with, flags, code):
    user = user_with()
    assert user.run(f"undelete /a --to-revision 7 {flags}")[0] == code
    assert "--dry-run" in agent_words(user) and not user.kubectl.called("--yes")


@pytest.mark.parametrize("line", ["changes", "undelete /a -y"])
def test_a_truncated_answer_is_no_success(user_with, line):
    code, out, _ = user_with().run(f"{line} -o json", answer='{"ok":true,"written":')
    assert code == 1 and not json.loads(out)["ok"]


@pytest.mark.parametrize("line, follows", [
    ("restore -y --from etcd.db", "snapshot"), ("restore -y --from file:/backups", ""),
    ("restore -y --from s3://b/p", "AWS_ACCESS_KEY_ID = reader\n"), ("undelete /a -y --from etcd.db", "snapshot"),
    ("changes", "AWS_ACCESS_KEY_ID = reader\n"), ("snapshot verify s3://b/p", "AWS_ACCESS_KEY_ID = reader\n")])
def test_the_private_key_goes_only_to_standard_input(user_with, line, follows):
    """Also if the shell traces all commands and exports all variables."""
    user = with_key(with_s3_secret(user_with(COMPLETES)))
    code, out, err = user.run(f"{line} --decryption-key backup.key", SHELLOPTS="xtrace:allexport", private_key="exported")
    assert code == 0 and "--decryption-key=-" in agent_words(user)
    assert last_command(user).stdin.decode() == f"{PRIVATE_KEY}\n{follows}"
    assert PRIVATE_KEY not in out + err + str([(call.flags, call.arguments, call.environment) for call in user.kubectl.calls])


def test_the_member_that_the_agent_chooses_gets_the_target_and_the_key(user_with):
    user = with_key(user_with(OTHER_MEMBER, COMPLETES), f"{PRIVATE_KEY}\n# the next one\n{PRIVATE_KEY}\n")
    assert user.run("restore --from etcd.db -y --to-time '2026-12-31 23:59:00Z' --decryption-key backup.key")[0] == 0
    assert [pod for pod, _ in restore_requests(user)] == ["etcd-0", "etcd-2"]
    assert "--to-time=2026-12-31 23:59:00Z" in agent_words(user)
    assert last_command(user).stdin.decode() == f"{PRIVATE_KEY} {PRIVATE_KEY}\nsnapshot"


@pytest.mark.parametrize("line, hint", [
    ("undelete", "needs a key"), ("undelete /a /b", "one key"), ("undelete /a --prefix /b", "cannot be combined"),
    ("undelete /a --from none.db", "no such file"), ("undelete /a --from=", "needs a value"),
    ("changes --prefix \udcff", "UTF-8"), ("changes --from-revision 0", "takes a revision"),
    ("restore --from etcd.db --to-revision=", "needs a value"), ("restore --from etcd.db --to-time=", "needs a value"),
    ("restore --from etcd.db --to-revision 4,711", "takes a revision"),
    ("restore --from etcd.db --to-revision 7 --to-time 2026-12-31T23:59:00Z", "cannot be combined"),
    ("restore --join --to-revision 7", "reads no backup"), ("restore --wait --decryption-key etcd.db", "reads no backup"),
    ("rescue --to-revision 7", "no such flag"), ("snapshot save --decryption-key backup.key", "only for verify"),
    ("changes --decryption-key none.key", "no such file"), ("changes --decryption-key etcd.db", "has no line"),
    ("changes --decryption-key -", "has no line"), (f"changes --decryption-key {PRIVATE_KEY}", "not the key itself")])
def test_wrong_input_reaches_no_cluster(user_with, line, hint):
    user = with_key(user_with())
    code, _, err = user.run(line)
    assert code == 2 and hint in err and PRIVATE_KEY not in err and not user.kubectl.calls


def json_lines(*objects):
    return "\n".join(json.dumps(one, separators=(",", ":")) for one in objects)


def test_the_changes_become_an_array_of_the_result(user):
    lines = [{"revision": 4710, "key": r"""$'/a\x00","prefix":"b"'"""}, {"revision": 2 ** 53 + 1, "prefix": "/app/"}]
    assert json.loads(user.run("changes -o json", answer=json_lines(*lines, {"ok": True}))[1])["changes"] == lines


@pytest.mark.parametrize("line", ["changes", "snapshot list s3://b/p", "snapshot verify s3://b/p", "snapshot save s3://b/p", "archives"])
def test_the_text_of_the_agent_needs_a_result_after_it(user, line):
    code, out, _ = user.run(line, answer='any \x1b[2Jtable\n{"ok":true}')
    assert code == 0 and out.endswith("any [2Jtable\n")
    for truncated in ("any table", 'any table\n{"ok":true', '{"ok":true}\nany table'):
        assert user.run(line, answer=truncated)[0] == 1


@pytest.mark.parametrize("rows, code", [(2, 0), (1, 1)])
def test_a_truncated_list_of_an_older_agent_is_no_success(user_with, rows, code):
    table = "2026-12-31T23:59:00Z  7  1.0 kB  c1  s3://b/p/a\n" * rows
    user = user_with(OLD_AGENT, ("--list", lambda call: "--output=json" not in call.arguments and prints(table)))
    assert user.run("snapshot list s3://b/p", answer='{"ok":true,"snapshots":[{},{}]}')[0] == code


@pytest.mark.parametrize("version, code", [('{"capabilities":["changes-2"]}', 3), ('{"capabilities":["restore"', 0), ("{}", 0), ("", 0)])
def test_only_a_complete_list_proves_that_a_capability_is_missing(user_with, version, code):
    user = user_with(("version --output=json", prints(version)))
    assert user.run("changes")[0] == code and not user.kubectl.called("--help")


@pytest.mark.parametrize("start", [b"age-encryption.org/v1", b"\x1f\x8b\x08"])
def test_an_encoded_file_is_not_called_damaged(user_with, start):
    user = user_with()
    (user.home / "etcd.db").write_bytes(start + bytes(100))
    code, _, err = user.run("snapshot verify etcd.db")
    assert code == 3 and "--dry-run" in err and "damaged" not in err


def lacks_commands(*names):
    return OLD_AGENT, *map(lacks_command, names)


@pytest.mark.parametrize("flag", ["--to-revision=7", "--to-time=2026-12-31T23:59:00Z", "--decryption-key=backup.key"])
@pytest.mark.parametrize("agent", ["first release", "first release, no pod runs", "knows restore"])
def test_an_older_agent_does_not_restore_without_the_flag(user_with, flag, agent):
    name = flag.split("=")[0]
    rejects = RESTORE, fails(f"etcd-usher restore: {name}: no such flag (see --help)", code=2)
    user = with_key(user_with(rejects, *lacks_commands("undelete")) if agent == "knows restore" else user_with(*lacks_commands("restore")))
    if "no pod" in agent:
        user.kubectl.set_all("pods")
    code, _, err = user.run(f"restore --from etcd.db -y {flag}")
    assert code == 3 and name in err and "Nothing was changed" in err
    assert not user.kubectl.called("scale") and not user.kubectl.called("annotate")


def test_an_invalid_time_is_not_blamed_on_the_version(user_with):
    user = user_with((RESTORE, fails("etcd-usher restore: --to-time: invalid value", code=2)))
    code, _, err = user.run("restore --from etcd.db -y --to-time noon")
    assert code == 2 and "invalid value" in err and "too old" not in err


@pytest.mark.parametrize("line", ["changes", "undelete /a -y", "snapshot verify s3://b/p --decryption-key backup.key"])
def test_an_older_agent_is_named(user_with, line):
    code, _, err = with_key(user_with(*lacks_commands("changes", "undelete"))).run(line)
    assert code == 3 and "needs a newer etcd-usher" in err


def test_one_current_agent_is_enough(user_with):
    user = user_with(lacks_command("undelete", pod="etcd-[01]"), OLD_AGENT)
    assert user.run("undelete /a -y")[0] == 0 and matches("exec etcd-2 etcd-usher undelete --output=json", user.kubectl.calls[-1])
