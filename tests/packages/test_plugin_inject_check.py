"""What `kubectl usher inject --check` concludes from the agent's answers, for a StatefulSet with one pod."""
import subprocess

import pytest
from bed.bed import ROOT

SCRIPT = """
source plugin/src/inject_check.sh
plain() { cat; }
set_field() { case $1 in etcdFlags) echo --trusted-ca-file=/ca.crt ;; enablesAuth) echo true ;; esac; }
say() { echo "$1"; }
usher() { return "$CHECK_AUTH"; }
preflight_as() { findings=$FINDING; [ "$1" -ne 0 ] || findings="peer-url-taken stop -,a1 taken"; }
to_set=etcd to_space=shop
check_members 0 1
exit $check_status
"""


def check(finding="", check_auth=0):
    """Returns the exit code, and the lines of each verdict."""
    done = subprocess.run(["bash", "-c", SCRIPT], cwd=ROOT, env={"PATH": "/usr/bin:/bin", "FINDING": finding, "CHECK_AUTH": str(check_auth)},
                          capture_output=True, text=True, timeout=30)
    assert not done.stderr
    return done.returncode, {verdict: "\n".join(line for line in done.stdout.splitlines() if line.split()[0] == verdict) for verdict in ("ok", "warn", "stop")}


def test_the_absence_of_a_finding_confirms_no_certificate():
    code, said = check()
    assert code == 0 and "etcd-0 is a1" in said["ok"] and "certificate" not in said["ok"], said


def test_an_unreadable_certificate_is_reported_as_not_checked():
    code, said = check("certificate-unreadable note - unreadable")
    assert code == 0 and "not checked" in said["warn"], said


def test_a_refusal_is_not_reported_as_acceptance():
    code, said = check("no-user stop - denied")
    assert code == 3 and "no-user" in said["stop"] and "accepts" not in said["ok"], said


@pytest.mark.parametrize("check_auth, code, verdict", [(3, 3, "stop"), (1, 0, "warn")], ids=["disabled", "unknown"])
def test_authentication_that_the_agent_would_enable(check_auth, code, verdict):
    result, said = check(check_auth=check_auth)
    assert result == code and "authentication" in said[verdict], said


def test_the_removal_of_a_responding_member_is_not_advised():
    code, said = check("other-changers note -,a1,b2 no agent")
    assert code == 3 and "belong to no pod: b2" in said["stop"] and "remove" not in said["stop"].lower(), said


def test_members_without_learners_stop_the_check():
    code, said = check("version-lacks-learners note - too old")
    assert code == 3 and "version-lacks-learners" in said["stop"], said
