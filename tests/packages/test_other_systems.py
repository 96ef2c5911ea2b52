"""tests/tools/deps and make on simulated systems. The PATH holds only what each system has, and apt-get is a script."""
import shutil
import subprocess

import pytest
from bed.bed import ROOT

TOOLS = "bash sh env echo printf make awk sed grep cat cmp mv rm mkdir chmod dirname basename mktemp tail".split()
COMPILER = "gcc as ld pkg-config protoc-c".split()


class System:
    def __init__(self, folder):
        self.bin, self.checkout = folder / "bin", folder / "checkout"
        self.bin.mkdir()
        self.checkout.mkdir()
        for name in ("Makefile", "agent", "charts", "docs", "include", "packaging", "tests"):
            (self.checkout / name).symlink_to(ROOT / name)
        shutil.copytree(ROOT / "plugin", self.checkout / "plugin", symlinks=True)
        self.link(*TOOLS)
        self.script("uname", "echo Linux")
        self.script("go", "echo go1.27.0")

    def link(self, *names):
        for name in names:
            (self.bin / name).symlink_to(shutil.which(name))

    def script(self, name, text):
        (self.bin / name).unlink(missing_ok=True)
        (self.bin / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.bin / name).chmod(0o755)

    def run(self, *command, **variables):
        return subprocess.run(command, cwd=self.checkout, env={"PATH": str(self.bin), **variables}, capture_output=True, text=True, timeout=300)

    def deps(self, *arguments):
        return self.run("tests/tools/deps", *arguments)


@pytest.fixture
def macos(tmp_path):
    system = System(tmp_path)
    system.script("uname", "echo Darwin")
    return system


@pytest.fixture
def fedora(tmp_path):
    """A Linux without apt, on which the libraries are installed."""
    system = System(tmp_path)
    system.link(*COMPILER)
    return system


@pytest.fixture
def debian(tmp_path):
    """A Debian on which only strace is missing."""
    system = System(tmp_path)
    system.script("dpkg-query", '[ "$3" != strace ] && echo installed')
    system.script("apt-get", 'echo "$*" >>apt-calls')
    system.script("id", "echo 0")
    return system


@pytest.mark.parametrize("target", ["all", "deps", "demo", "test", "unit", "lint", "tools", "install", "compile_commands.json"])
def test_macos_is_told_to_use_the_container(macos, target):
    done = macos.run("make", "-j2", target)
    assert done.returncode != 0 and "not on macOS" in done.stderr and "development container" in done.stderr
    assert done.stdout == "", "no compiler may have started"


@pytest.mark.parametrize("target", ["help", "image"])
def test_macos_can_make_without_go(macos, target):
    macos.script("go", "echo go was called >&2; exit 1")
    macos.link("date", "gzip", "wc")
    macos.script("docker", '[ "$1" != save ] || echo image >"$5"')
    # packaging/image writes build/image.tar next to its own directory, so it must not run through a link.
    (macos.checkout / "packaging").unlink()
    shutil.copytree(ROOT / "packaging", macos.checkout / "packaging")
    done = macos.run("make", target)
    assert (done.returncode, done.stderr) == (0, "")


def test_macos_can_make_the_plugin(macos):
    macos.link("find", "ln", "touch")
    macos.script("go", '[ "$1" != build ] || { : >"$4"; chmod +x "$4"; }')
    done = macos.run("make", "plugin")
    assert done.returncode == 0 and (macos.checkout / "build/plugin/kubectl_complete-usher").exists(), done.stderr


@pytest.mark.parametrize("has_dpkg", [False, True])
def test_fedora_builds_once_the_libraries_are_installed(fedora, has_dpkg):
    fedora.script("go", "echo go was called >&2; exit 1")
    if has_dpkg:
        fedora.script("dpkg-query", "exit 1")
        fedora.script("apt-get", "exit 1")
    done = fedora.run("make", "build/release/agent/client/etcd/etcd_grpc.o")
    assert (done.returncode, done.stderr) == (0, "")


def test_fedora_is_told_which_library_is_missing(fedora, tmp_path):
    (tmp_path / "jansson.h").write_text("#error not installed\n")
    done = fedora.run("make", "-j2", "all", f"CPPFLAGS=-I{tmp_path}")
    assert done.returncode != 0 and done.stdout == ""
    assert [line for line in done.stderr.splitlines() if line.startswith("  ")] == ["  jansson.h (Debian: libjansson-dev)"]


@pytest.mark.parametrize("program", ["gcc", "protoc-c"])
def test_fedora_is_told_which_program_is_missing(fedora, program):
    (fedora.bin / program).unlink()
    done = fedora.deps("build")
    assert done.returncode == 1 and f"  {program} (Debian: " in done.stderr and done.stderr.count("(Debian: ") == 1


def test_the_launcher_needs_a_static_libc_or_musl(fedora):
    fedora.script("gcc", '[ "$1" != -static ]')
    done = fedora.deps("build")
    assert done.returncode == 1 and "static libc" in done.stderr
    fedora.script("musl-gcc", "")
    assert fedora.deps("build").returncode == 0


def test_a_tool_of_only_some_tests_is_a_warning(fedora):
    done = fedora.deps("build", "test")
    assert done.returncode == 0 and "warning" in done.stderr and "promtool (Debian: prometheus)" in done.stderr


@pytest.mark.parametrize("group, status", [("static", 1), ("package", 1), ("arm64", 1), ("image", 0)])
def test_groups_that_need_debian(fedora, group, status):
    done = fedora.deps(group)
    assert done.returncode == status and ("needs Debian" in done.stderr) == bool(status)


def test_debian_installs_only_what_is_missing(debian):
    assert debian.deps("--unless-debian", "test").returncode == 0 and not (debian.checkout / "apt-calls").exists()
    assert debian.deps("build", "test").stdout == "installing strace\n"
    assert (debian.checkout / "apt-calls").read_text().endswith(" strace\n")


def test_debian_without_root_gets_the_command(debian):
    debian.script("id", "echo 1000")
    done = debian.deps("test")
    assert done.returncode == 1 and "sudo apt-get install -y --no-install-recommends strace\n" in done.stderr


@pytest.mark.parametrize("go, warns", [("echo go1.19.8", True), ("echo go1.26.8", True), ("exit 127", True), ("echo go1.27.0", False), ("echo go1.30", False)])
def test_an_old_go_is_a_warning(debian, go, warns):
    debian.script("go", go)
    done = debian.deps("go")
    assert done.returncode == 0 and ("needs Go 1.27" in done.stderr) == warns


@pytest.mark.parametrize("arguments", [(), ("everything",), ("build", "--help"), ("--unless-debian",)])
def test_wrong_arguments_fail(debian, arguments):
    done = debian.deps(*arguments)
    assert done.returncode == 2 and "build, demo, test" in done.stderr
