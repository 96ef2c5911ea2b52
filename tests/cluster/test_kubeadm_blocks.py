"""The blocks of docs/from-kubeadm.md stop at a failed command, in a shell without -e. tests/kube/test_guide_kubeadm.py runs them on real kubeadm."""
import os
import re
import subprocess

import pytest
from bed.machines import Guide

pytestmark = pytest.mark.guide
GUIDE = Guide("docs/from-kubeadm.md")
PROGRAMS = "cat chown cp curl etcd etcd-usher grep install kubeadm kubectl mkdir mv openssl pgrep scp sed tail".split()
# The blocks find only this script on their PATH, under each of those names. It records the call, and fails if the call is $FAILING.
STUB = """#!/bin/bash
call="${0##*/} $*"
echo "$call" >>"$HOME/calls"
[ "$call" != "$FAILING" ] || exit 1
case $call in
    curl*) echo peerURLs ;;
    etcd\\ *) echo "$ETCD_VERSION_LINE" ;;
    sed*) echo https://peer ;;
esac
"""
# The guide repeats these until they succeed, or uses them as a condition or as another command's argument.
MAY_FAIL = r"pgrep |curl .*/readyz|grep -q \^  local:|openssl rand"
# The right side of a pipe starts regardless of the left side. These do no harm without input.
PIPES = ({"openssl req", "openssl rand", "openssl x509"}, {"kubectl -n", "kubectl replace"}, {"kubeadm init", "tail -1"})
SHELL_STATE = '"$- $SHELLOPTS $PWD $(umask) ${KUBECONFIG-} ${ETCD_NAME-}"'


@pytest.fixture
def home(tmp_path):
    for folder in ("bin", "etc/kubernetes/pki/etcd"):
        (tmp_path / folder).mkdir(parents=True)
    (tmp_path / "etc/etcd.env").write_text("ETCD_NAME=a\n")
    for name in PROGRAMS:
        (tmp_path / "bin" / name).write_text(STUB)
        (tmp_path / "bin" / name).chmod(0o755)
    return tmp_path


def use_real(home, *names):
    for name in names:
        (home / "bin" / name).write_text(f'#!/bin/sh\nPATH="{os.environ["PATH"]}" exec {name} "$@"\n')


def execute(block, home, failing="", version_line=""):
    """Returns the block's exit status and the calls that it made. Asserts that the user's shell survives unchanged."""
    text = "\n".join(block.lines).replace("/etc/", f"{home}/etc/").replace("/usr/bin/", "")
    (home / "calls").write_text("")
    done = subprocess.run(["/bin/bash", "-c", f'before={SHELL_STATE}\n{text}\nstatus=$?\n[ "$before" = {SHELL_STATE} ] && echo unchanged\nexit $status'],
                          env={"PATH": home / "bin", "HOME": home, "FAILING": failing, "ETCD_VERSION_LINE": version_line}, cwd=home,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60, check=False)
    assert done.stdout.endswith("unchanged\n"), f"the block closed or changed the shell: {done.stderr}"
    return done.returncode, (home / "calls").read_text().splitlines()


@pytest.mark.parametrize("block", GUIDE.blocks, ids=lambda block: block.where)
def test_a_block_stops_at_a_failed_command(block, home):
    status, all_calls = execute(block, home)
    assert status == 0 and all_calls
    for failing in (call for call in all_calls if not re.match(MAY_FAIL, call)):
        status, calls = execute(block, home, failing)
        last = [" ".join(call.split()[:2]) for call in calls[calls.index(failing):]]
        assert status != 0, f"the block hides the failure of {failing}"
        assert len(last) == 1 or any(set(last) <= pipe for pipe in PIPES), f"the block continues after {failing}: {last}"


@pytest.mark.parametrize("where", ["5. Switch the API servers / Update kubeadm-config", "5. Switch the API servers / Restore kubeadm-config",
                                   "Add a control-plane node later"])
def test_an_empty_configuration_is_not_used(where, home):
    """kubectl prints nothing, and succeeds, if the field of a JSONPath is missing."""
    use_real(home, "grep")
    (home / "etc/kubernetes/kubeadm-config.stacked").touch()
    status, calls = execute(GUIDE.block(where), home)
    assert status != 0 and all(" get configmap " in call for call in calls)


def test_the_agent_does_not_run_without_its_settings(home):
    (home / "etc/etcd.env").unlink()
    assert execute(GUIDE.block("6. Remove the old members / Remove the members"), home) == (1, [])


@pytest.mark.every_version
def test_etcd_knows_each_setting(bed, home):
    """etcd ignores an unknown variable, so the name of another version would silently drop the setting."""
    def etcd(flag):
        return subprocess.run([bed.etcd_of(bed.version), flag, "--version"], capture_output=True, text=True, timeout=60, check=False)
    use_real(home, "cat")
    execute(GUIDE.block("2. Configure the new machines"), home, version_line=etcd("--version").stdout)
    settings = re.findall(r"^ETCD_(\w+)=(.*)", (home / "etc/etcd.env").read_text(), re.M)
    flags = [f"--{name.lower().replace('_', '-')}={value}" for name, value in settings]
    assert any("corrupt" in flag.lower() for flag in flags) and any("watch-progress" in flag for flag in flags)
    assert not [flag for flag in flags if etcd(flag).returncode != 0]
