"""The scripts that run on a laptop, without the tools that macOS lacks. kubectl is the stub, and the container engine is a script."""
import contextlib
import os
import shutil
import signal
import subprocess

import pytest
from agent_answers import step
from bed.bed import ROOT
from bed.process import wait_until
from child_processes import is_running
from kubectl_stub import runs, stateful_set

COMMON_TOOLS = "bash sh env cat cp mv rm mkdir mktemp dirname basename grep gzip wc sleep date".split()
# BSD sed takes the word after -i for a suffix.
SED = f'#!/bin/sh\n[ "$1" != -i ] || {{ suffix=$2; shift 2; set -- "-i$suffix" "$@"; }}\nexec {shutil.which("sed")} "$@"\n'
ENGINE = """#!/bin/sh
echo "$*" >>"$HOME/calls"
case $* in
    'image inspect --format '*) echo linux/arm64 ;;
    'image inspect '*) exit 1 ;;
    'pull '*) exit "${PULL:-0}" ;;
    'save '*) echo image >"$5" ;;
esac
"""


@pytest.fixture
def laptop(tmp_path):
    tools = tmp_path / "bin"
    tools.mkdir()
    for name in COMMON_TOOLS:
        (tools / name).symlink_to(shutil.which(name))
    for name, text in (("sed", SED), ("engine", ENGINE)):
        (tools / name).write_text(text)
        (tools / name).chmod(0o755)

    def run(script, *words, **variables):
        return subprocess.run([ROOT / script, *words], capture_output=True, text=True, timeout=120,
                              env={"PATH": str(tools), "HOME": str(tmp_path), "ENGINE": str(tools / "engine"), **variables})
    return run


@pytest.mark.parametrize("platform", ["", "linux/amd64"])
def test_the_image_is_built_for_the_chosen_platform(laptop, tmp_path, platform):
    done = laptop("packaging/image", tmp_path / "image.tar", PLATFORM=platform)
    build, = (call for call in (tmp_path / "calls").read_text().splitlines() if call.startswith("build "))
    assert (done.returncode, done.stderr) == (0, "") and ("--platform linux/amd64" in build) == bool(platform)
    assert ("make image PLATFORM=linux/amd64" in done.stdout) == (not platform)


def test_a_failed_pull_is_named(laptop, tmp_path):
    done = laptop("packaging/image", tmp_path / "image.tar", PULL="1")
    assert done.returncode == 1 and "cannot pull debian:" in done.stderr


@pytest.mark.parametrize("platform", ["kubernetes", "openshift"])
def test_post_render_removes_the_user_for_openshift(laptop, tmp_path, platform):
    done = laptop("charts/dropins/post-render", "--component", tmp_path / "component", "plain-statefulset", "etcd", "default", platform)
    assert done.returncode == 0 and ("runAsUser:" in (tmp_path / "component/usher.yaml").read_text()) == (platform == "kubernetes")


@pytest.mark.parametrize("line, blocked_call", [("status", "list pods"), ("status", "list services"), ("verify", "etcd-usher version"),
                                                ("migrate --from-set db --to-set etcd", "handover")])
def test_ctrl_c_ends_a_kubectl_in_the_background(user_with, line, blocked_call):
    """This kubectl ignores SIGINT, so the plugin must end it."""
    user = user_with((blocked_call, runs("trap '' INT; echo $$ >>blocked; exec sleep 100")))
    user.kubectl.add(stateful_set("db"))
    process = user.start(line, answer=step("handover"))
    try:
        wait_until(lambda: (user.home / "blocked").exists() and (user.home / "blocked").read_text(), "kubectl blocks")
        os.killpg(process.pid, signal.SIGINT)
        assert process.wait(60) == 130
        wait_until(lambda: not any(map(is_running, (user.home / "blocked").read_text().split())), "kubectl has ended", 30)
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.communicate()


@pytest.mark.parametrize("command, is_portable", [
    ("sed -i 's/a/b/' f", False), ("sed -E -i 's/a/b/' f", False), (r"sed -i.bak '/a\|b/d' f", False), ("sha256sum f", False), ("a | base64 -w0", False),
    ("a | xargs -r b", False), ("stat -c %s f", False), ("a && timeout 5 b", False), ("sed -i.bak 's/a/b/' f", True), ("a | base64 -d", True)])
def test_the_portability_rule_reads_documented_commands(tmp_path, command, is_portable):
    page, notes = tmp_path / "page.md", tmp_path / "_notes.tpl"
    page.write_text(f"Run `{command}`.\n```sh\n{command}\n```\n```text\n{command}\n```\n{command}\n")
    notes.write_text(f"{command}\n  {command}\n")
    out = subprocess.run([ROOT / "tests/lint/portable_shell.py", page, notes], capture_output=True, text=True).stdout
    assert [line.split(": ")[0] for line in out.splitlines()] == ([] if is_portable else [f"{page}:1", f"{page}:3", f"{notes}:2"])
