"""Help, aliases and usage errors of the built program. tests/unit/cli/test_help.c checks the texts."""
import re
import subprocess

import pytest

from bed.bed import BUILD

ALIASES = {"shrink": "defrag", "move": "migrate", "handover": "transfer-leader", "retire": "remove-member"}


def run(*words):
    return subprocess.run([BUILD / "etcd-usher", *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)


def test_every_way_to_ask_for_help():
    commands = re.findall(r"^  ([a-z][a-z0-9-]+)  ", run("--help").stdout, re.M)
    assert {"status", "errand", *ALIASES, *ALIASES.values()} <= set(commands)
    for command in commands:
        results = [run(command, "--help"), run(command, "-h"), run(command, "help"), run("help", command)]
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
