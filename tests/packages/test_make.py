"""The Makefile's targets for contributors."""
import json
import os
import re
import shlex
import subprocess

import pytest
from bed.bed import ROOT


@pytest.fixture
def make(tmp_path):
    """Runs make in a directory of links to the sources, so that the checkout's build is untouched."""
    for name in ("Makefile", "agent", "include", "packaging", "tests"):
        (tmp_path / name).symlink_to(ROOT / name)

    def run(*arguments):
        done = subprocess.run(["make", *arguments], cwd=tmp_path, env={"PATH": os.environ["PATH"]}, capture_output=True, text=True, timeout=300)
        assert done.returncode == 0, done.stderr
        return done.stdout
    return run


def groups_of(text):
    groups = [(block.splitlines()[0], re.findall(r"^  make (\S+) +\S", block, re.M)) for block in text.split("\n\n")[:-1]]
    assert len(dict(groups)) == len(groups), "a heading is printed twice"
    return dict(groups)


def test_help_lists_each_documented_target_in_one_group(make):
    groups = groups_of(make())
    listed = [target for targets in groups.values() for target in targets]
    assert set(re.findall(r"^([\w.-]+):.*## ", (ROOT / "Makefile").read_text(), re.M)) <= set(listed)
    assert len(listed) == len(set(listed)) and "Other" not in groups
    assert {"all", "clean"} <= set(groups["Build"])


def test_help_reads_included_files(make, tmp_path):
    (tmp_path / "extra.mk").write_text("stray: ## no heading\n##@ Extra things\nship-it: all ## text: with a colon | and a bar\nhidden:\n"
                                       "##@ Build\nmore: ## continues a group\n")
    (tmp_path / "GNUmakefile").write_text("include Makefile\ninclude extra.mk\n")
    text = make("help")
    groups = groups_of(text)
    assert (groups["Other"], groups["Extra things"], groups["Build"][-1]) == (["stray"], ["ship-it"], "more")
    assert " text: with a colon | and a bar\n" in text


def test_the_compilation_database_has_every_source_with_the_flags_of_the_build(make, tmp_path):
    variables = ("COMMIT=c0ffee0", "CPPFLAGS=-DNOTE='\"two words\"'")
    make("compile_commands.json", *variables)
    entries = {entry["file"]: entry["arguments"] for entry in json.loads((tmp_path / "compile_commands.json").read_text())}
    assert set(entries) == {str(path.relative_to(ROOT)) for name in ("agent", "tests") for path in (ROOT / name).rglob("*.c")}
    assert (tmp_path / "build/generated/etcd_calls.pb-c.h").exists()

    commands = make("-n", "V=1", "all", "test-programs", *variables).splitlines()
    for source in ("agent/main.c", "agent/net/url.c", "agent/launcher/util.c", "tests/unit/cluster/test_version.c", "tests/stubs/stub_world.c"):
        built = shlex.split(next(command for command in commands if f" {source} " in command))
        flags = [word for word in built if word.startswith(("-D", "-U", "-I", "-std", "-W")) and not word.startswith("-Wl,")]
        assert [word for word in entries[source] if word.startswith(("-D", "-U", "-I", "-std", "-W"))] == flags, source
