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
kubectl_target() { case $2 in pods) echo "$AGENT_POD" ;; *) echo "$RECORD" ;; esac; }
printed_kubectl() { echo "kubectl ${*:2}"; }
preflight_as() { findings=$FINDING; [ "$1" -ne 0 ] || [ -n "$IS_DOWN" ] || findings="peer-url-taken stop -,a1 taken"; }
to_set=etcd to_space=shop
check_members 0 1
exit $check_status
"""


def check(finding="", check_auth=0, **variables):
    """Returns the exit code, and the lines of each verdict."""
    done = subprocess.run(["bash", "-c", SCRIPT], cwd=ROOT, env={"PATH": "/usr/bin:/bin", "FINDING": finding, "CHECK_AUTH": str(check_auth), **variables},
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


def test_a_slow_voter_stops_the_check_without_advice_to_remove_it():
    code, said = check("voter-spared warn -,a1 unhealthy. Seen: etcd-0. Next: etcdctl member remove a1")
    assert code == 3 and "Seen: etcd-0" in said["stop"] and "remove" not in str(said), said


@pytest.mark.parametrize("variables, is_advised", [({}, True), ({"IS_DOWN": "yes"}, False), ({"AGENT_POD": "etcd usher etcd "}, False),
                                                   ({"IS_DOWN": "yes", "FINDING": "cluster-unproven stop -,f1 foreign"}, False)])
def test_a_set_record_is_old_only_if_the_cluster_runs_without_agents(variables, is_advised):
    _, said = check(RECORD='{"cluster-id":"c1"}', **variables)
    assert ("delete configmap etcd-usher" in said["stop"]) == is_advised, said


DATA_SCRIPT = """
source plugin/src/inject_check.sh
source plugin/src/inject_check_data.sh
plain() { cat; }
say() { echo "$1"; }
set_field() { echo /data/a.etcd; }
within_seconds() { "${@:2}"; }
kubectl_target() { case $* in exec*) return 1 ;; logs*) echo "$LOG" ;; *workingDir*) echo /data ;; *) echo "$WORDS" ;; esac; }
check_data_directory 0 "$REPLICAS"
exit $check_status
"""


@pytest.mark.parametrize("variables, code", [
    ({"WORDS": "etcd --data-dir=/data/a.etcd"}, 0), ({"WORDS": "etcd --data-dir=/data/a.etcd/old"}, 3),
    ({"LOG": '{"member-dir":"a.etcd/member"}'}, 0), ({"LOG": '{"member-dir":"b.etcd/member"}', "REPLICAS": "3"}, 3),
    ({}, 3), ({"checked_items": " data-dir"}, 0), ({"REPLICAS": "3"}, 0),
])
def test_the_data_directory_of_an_image_without_a_shell(variables, code):
    done = subprocess.run(["bash", "-c", DATA_SCRIPT], cwd=ROOT, env={"PATH": "/usr/bin:/bin", "REPLICAS": "1", **variables},
                          capture_output=True, text=True, timeout=30)
    assert (done.returncode, done.stderr) == (code, ""), done.stdout
