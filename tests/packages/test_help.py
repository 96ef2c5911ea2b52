"""Help, aliases and usage errors of the built program. tests/unit/cli/test_help.c checks the texts."""
import re
import subprocess

import pytest

from bed.bed import BUILD

ALIASES = {"shrink": "defrag", "move": "migrate", "handover": "transfer-leader", "retire": "remove-member"}


def run(*words):
    return subprocess.run([BUILD / "etcd-usher", *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)


def items_of(*words):
    """The commands or flags of a help text, each with its description."""
    done = run(*words)
    assert done.returncode == 0 and not done.stderr, done
    return dict(re.findall(r"^  ([a-z-][a-z0-9-]+)(?: [A-Z:]+)?  +(.*)", re.sub(r"\n {8,}", " ", done.stdout), re.M))


def test_the_short_overview_omits_the_marked_commands():
    short, complete = items_of("-h"), items_of("--help")
    assert short == {name: text for name, text in complete.items() if not text.endswith(("(internal)", "(deprecated)"))}
    assert {"status", "restore", "init"} <= short.keys() and not {"errand", "ship", *ALIASES} & short.keys()
    assert "child processes" not in run("-h").stdout, "an empty group has a heading"


def test_the_short_help_has_only_a_commands_own_flags():
    assert list(items_of("defrag", "-h")) == ["--keep", "--dry-run", "--output"]
    assert "--for-plugin" not in items_of("snapshot", "-h") and "(internal)" in items_of("snapshot", "--help")["--for-plugin"]
    assert run("-h", "defrag").stdout == run("defrag", "--bogus", "-h").stdout
    for command in items_of("--help"):
        text = run(command, "-h").stdout
        assert "\nexamples:\n" in text and " flags:\n" not in text and text.count("\n") <= 45, text


def test_usage_errors_point_to_the_short_help():
    assert run().stderr == run("-h").stdout
    for words in (["bogus"], ["restore", "--bogus"], ["status", "--yes"], ["version", "bogus"]):
        assert re.search(r" -h\b", run(*words).stderr), words


def test_a_flag_is_described_for_its_command():
    for flag in ("--to-revision", "--to-time"):
        assert "list" in items_of("changes", "-h")[flag] and "list" not in items_of("restore", "-h")[flag]
    assert "snapshot" not in items_of("find-snapshot", "-h")["--scheduled"]


def test_the_variables_of_consents_are_not_listed():
    """tests/unit/cli/test_released_names.c checks that they are still read."""
    variables = set(re.findall(r"USHER_(\w+)", run("restore", "--help").stdout + run("archives", "--help").stdout))
    assert "DRY_RUN" in variables and not {"YES", "GONE", "ALLOW_OLDER", "AGAIN", "DELETE"} & variables


def test_every_way_to_ask_for_help():
    commands = re.findall(r"^  ([a-z][a-z0-9-]+)  ", run("--help").stdout, re.M)
    assert {"status", "errand", *ALIASES, *ALIASES.values()} <= set(commands)
    for command in commands:
        results = [run(command, "--help"), run(command, "help"), run("help", command)]
        assert {(done.returncode, done.stdout, done.stderr) for done in results} == {(0, results[0].stdout, "")}
        assert re.search(rf"\n\nusage: etcd-usher {ALIASES.get(command, command)}\s", results[0].stdout)
        assert all(flag.count("default") <= 1 for flag in results[0].stdout.split("\n  --")[1:]), command
        wrong = run(command, "--bogus")
        assert wrong.returncode == 2 and f"etcd-usher {command}" in wrong.stderr and not wrong.stdout, wrong


@pytest.mark.parametrize("old, new", ALIASES.items())
def test_an_error_names_the_command_as_it_was_typed(old, new):
    """The sidecar looks for this prefix in the output of `shrink`."""
    assert f"\nalias: etcd-usher {old}\n" in run(new, "--help").stdout
    for name in (old, new):
        done = run(name, "--bogus")
        assert done.returncode == 2 and done.stderr.startswith(f"etcd-usher {name}: --bogus")
        assert f"did you mean {new}?" in run(name[:-1]).stderr


def test_what_plugins_match_to_detect_an_older_agent():
    assert run("bogus", "--help").returncode == 2
    assert "etcd-usher: no such command: bogus" in run("bogus", "--help").stderr
    assert re.search(r"^ +--new-volume", run("replace", "--help").stdout, re.M)
    assert "--bogus: no such flag" in run("snapshot", "--bogus").stderr
    assert "--output: not a flag" in run("leave", "--output=json").stderr


@pytest.mark.parametrize("command", ["explain", "install", "receive", "version"])
def test_examples_of_commands_that_parse_their_own_arguments(command, tmp_path):
    (tmp_path / "usher").mkdir()
    (tmp_path / "run/etcd-usher").mkdir(parents=True)
    (tmp_path / "run/etcd-usher/facts.json").write_text('{"version": 1}')
    (tmp_path / "backup.db").write_text("not a snapshot")
    examples = re.findall(r"^  (etcd-usher .*)", run(command, "--help").stdout, re.M)
    assert examples
    for example in examples:
        done = subprocess.run(example.replace(" /", " ./"), shell=True, cwd=tmp_path, env={"PATH": str(BUILD), "USHER_DATA_DIR": str(tmp_path)},
                              capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode in ((1, 3) if command == "receive" else (0,)) and "usage:" not in done.stderr, done
