"""`kubectl usher replace` beside a second operator, interruptions, failures and other sites."""
import concurrent.futures
import json
import signal
import threading

import pytest
from bed import Writer, call
from bed.bed import unless_refused
from bed.client import read_keys
from bed.database_size import DEFRAGMENTATION_LEASE
from bed.everyday import assert_member_replaced, members, refusal, result_of, untouched
from bed.process import wait_until
from bed.restore import put
from bed.waits import leader_of


def is_removal(_, arguments):
    return "--dry-run=false" in arguments


def is_deletion(verb, arguments):
    return verb == "delete" and "--dry-run=server" not in arguments


def once(stateful_set, is_the_moment, action):
    """Runs `action` in place of the first call of kubectl that matches. The call goes ahead unless `action` returns a reply."""
    stateful_set.kubectl.intercept(is_the_moment, action, times=1)


def remove_at_once(requests):
    """Runs `etcd-usher replace` in the pod of each (StatefulSet, pod) at the same moment, and returns the sorted reasons. No pod is deleted."""
    for stateful_set, pod in requests:
        wait_until(lambda: stateful_set.exec(pod, "replace", pod.name, "--dry-run").returncode == 0, f"{pod.name} alone could be replaced")
    barrier = threading.Barrier(len(requests))

    def remove(request):
        stateful_set, pod = request
        barrier.wait()
        return json.loads(stateful_set.exec(pod, "replace", pod.name, "--output=json").stdout)["reason"]
    with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
        return sorted(pool.map(remove, requests))


@pytest.mark.parametrize("alarm", [None, pytest.param("NOSPACE", marks=pytest.mark.slow)])
def test_only_one_of_two_concurrent_replacements_removes_its_member(bed, install, alarm):
    """The alarm forbids leases. Here it names both members, so that the agent would replace either."""
    pods = bed.set(3)
    west = install(pods)
    leader = leader_of(pods)
    followers = [pod for pod in pods if pod is not leader]
    for pod in followers if alarm else ():
        call(leader.client, "/v3/maintenance/alarm", {"action": "ACTIVATE", "memberID": str(pod.member_id), "alarm": alarm})
    assert remove_at_once([(west, pod) for pod in followers]) == ["replacement-degraded", "replacement-removed"]
    assert len(call(leader.client, "/v3/cluster/member/list")["members"]) == 2
    assert not call(leader.client, "/v3/auth/role/list").get("roles")
    assert "grantedTTL" not in call(leader.client, "/v3/kv/lease/timetolive", {"ID": str(DEFRAGMENTATION_LEASE)}), "the lock was released"


@pytest.mark.slow
def test_no_member_is_replaced_while_corrupt_alarms_name_two_of_three(bed, install):
    """A corrupt leader raises these alarms. After a removal, the quorum would need a member that etcd calls corrupt."""
    pods = bed.set(3)
    west = install(pods)
    leader = leader_of(pods)
    followers = [pod for pod in pods if pod is not leader]
    for pod in followers:
        call(leader.client, "/v3/maintenance/alarm", {"action": "ACTIVATE", "memberID": str(pod.member_id), "alarm": "CORRUPT"})
    for pod in followers:
        wait_until(lambda pod=pod: len(call(pod.client, "/v3/maintenance/status").get("errors", [])) == 2, f"{pod.name} has both alarms")
    for pod in followers:
        refused = west.exec(pod, "replace", pod.name, "--output=json")
        assert (refused.returncode, json.loads(refused.stdout)["reason"]) == (3, "replacement-degraded")
    assert len(call(leader.client, "/v3/cluster/member/list")["members"]) == 3


@pytest.mark.slow
def test_a_lock_that_cannot_expire_during_a_corrupt_alarm_is_ignored(bed, install):
    pods = bed.set(3)
    west = install(pods)
    call(pods[0].client, "/v3/lease/grant", {"ID": str(DEFRAGMENTATION_LEASE), "TTL": "10"})
    call(pods[0].client, "/v3/maintenance/alarm", {"action": "ACTIVATE", "memberID": str(pods[2].member_id), "alarm": "CORRUPT"})
    done = west.exec(pods[0], "replace", "etcd-2")
    assert done.returncode == 0 and b"holds the lock" in done.stdout, done


@pytest.mark.slow
def test_three_sites_with_one_member_each(bed, install):
    """No site can see that a pod of another one has no member."""
    west = install(bed.set(1, "west"))
    sites = [west, *(install(bed.set(1, name, join=west.pods, bootstrap="never")) for name in ("east", "north"))]
    pods = [site.pods[0] for site in sites]
    put(pods[0], "kept")
    west.pods[0].join = pods[1:]
    before = members(pods[0])
    *refused, removed = remove_at_once(list(zip(sites, pods)))
    assert removed == "replacement-removed" and set(refused) <= {"replacement-other-site", "replacement-degraded"}  # a poll may see the member stop
    site, = (site for site in sites if unless_refused(site.pods[0].status) is None or site.pods[0].peer not in members(site.pods[0]))
    other = next(other for other in sites if other is not site)
    wait_until(lambda: refusal(other, "replace", "etcd-0", "--dry-run") == (3, "replacement-other-site"), "the other sites still refuse")
    assert site.kubectl.usher("replace", "etcd-0", "--new-volume", "-y").code == 0
    assert_member_replaced(site, site.pods[0], before)


@pytest.mark.slow
def test_during_and_after_a_migration(bed, install):
    """Both StatefulSets have a pod etcd-1. Afterwards the settings of the target still name the source."""
    west = install(bed.set(2, "west"))
    east = install(bed.set(2, "east", join=west.pods, bootstrap="never"))
    put(west.pods[0], "kept")
    before = members(west.pods[0])
    assert east.kubectl.usher("replace", "etcd-1", "-y").code == 0
    assert_member_replaced(east, east.pods[1], before)
    west.lose_nodes(west.pods[0])
    wait_until(lambda: east.exec(east.pods[0], "replace", "etcd-1", "--dry-run").returncode == 3, "the member of the other site counts as down")
    with untouched(east, east.pods[0]):
        assert refusal(east, "replace", "etcd-1") == (3, "replacement-degraded")
    west.return_nodes(west.pods[0])
    west.wait_ready().scale_to_zero()
    before = members(east.pods[0])
    assert len(before) == 2 and east.kubectl.usher("replace", "etcd-0", "--new-volume", "-y").code == 0
    assert_member_replaced(east, east.pods[0], before)


@pytest.mark.slow
def test_a_late_answer_does_not_delete_the_volume_of_the_new_member(bed, install):
    """The answer that etcd-1 has no member arrives after a second operator has finished the replacement."""
    pods = bed.set(3)
    west = install(pods)
    put(pods[0], "kept")
    before = members(pods[0])

    def delay(verb, arguments):
        reply = west.kubectl._run(verb, arguments, b"")
        assert west.kubectl.usher("replace", "etcd-1", "-y").code == 0
        return reply
    once(west, is_removal, delay)
    assert refusal(west, "replace", "etcd-1", "--new-volume") == (3, "replacement-changed")
    assert west.kubectl.changes == ["delete pod etcd-1"]
    assert_member_replaced(west, pods[1], before)


@pytest.mark.slow
def test_a_kill_at_each_step_is_repaired_by_the_same_command(bed, install):
    pods = bed.set(3)
    west = install(pods)
    put(pods[0], "kept")
    writer = Writer(lambda: [pod.client for pod in pods])
    writer.start()
    command = "replace", "etcd-1", "--new-volume", "-y"

    def is_deletion_of(kind):
        return lambda verb, arguments: is_deletion(verb, arguments) and arguments[0] == kind

    for is_the_moment, takes_effect in ((is_removal, False), (is_removal, True), (is_deletion_of("pvc"), True), (is_deletion_of("pod"), True)):
        def kill(verb, arguments):
            if takes_effect:
                west.kubectl._run(verb, arguments, b"")
            west.kubectl.runs[-1].signal(signal.SIGKILL)
            return 1, b"", b""
        before = members(pods[0])
        once(west, is_the_moment, kill)
        assert west.kubectl.usher(*command).code == -signal.SIGKILL
        # A pod that was deleted joins by itself. The repeated command either replaces that member too, or refuses while it changes.
        assert west.kubectl.usher(*command).code == 0 or west.kubectl.usher("replace", "etcd-1", "--wait").code == 0
        assert_member_replaced(west, pods[1], before)
    writer.stop()
    assert set(writer.acknowledged) <= read_keys(pods[1].client)


@pytest.mark.slow
def test_another_member_fails_meanwhile(bed, install):
    pods = bed.set(3)
    west = install(pods)
    put(pods[0], "kept")
    before = members(pods[0])

    once(west, is_removal, lambda *_: west.lose_nodes(pods[2]))
    with untouched(west, pods[0]):
        assert refusal(west, "replace", "etcd-1", "--new-volume") == (3, "replacement-degraded"), "after the confirmation, before the removal"
    west.return_nodes(pods[2])
    west.wait_ready()

    once(west, is_deletion, lambda *_: west.lose_nodes(pods[2]))
    run = west.kubectl.start_usher("replace", "etcd-1", "--new-volume", "-y")
    wait_until(lambda: "still waiting" in run.output and "quorum" in run.output.split("still waiting")[1], lambda: run.output, 120)
    west.return_nodes(pods[2])
    assert run.wait().code == 0, "after the removal: one of two voters is no quorum, until the other one returns"
    assert_member_replaced(west, pods[1], before)


@pytest.mark.slow
def test_a_learner_that_cannot_start(bed, install):
    pods = bed.set(3)
    west = install(pods, native_sidecar=False)
    put(pods[0], "kept")
    before = members(pods[0])
    assert west.exec(pods[0], "replace", "etcd-2").returncode == 0
    pods[2].start_etcd = lambda: None
    west.delete_pod(pods[2])
    wait_until(lambda: json.loads(west.exec(pods[0], "replace", "etcd-2", "--dry-run", "--output=json").stdout)["member_state"] == "learner", "it is added")
    learner = members(pods[0])[pods[2].peer]
    with untouched(west, pods[0]):
        assert refusal(west, "replace", "etcd-1") == (3, "replacement-degraded")
    once(west, is_deletion, lambda *_: west.lose_nodes(pods[2]) or delattr(pods[2], "start_etcd"))
    done = west.kubectl.usher("replace", "etcd-2", "--new-volume", "-y", "-ojson")
    assert result_of(done)["old_member"] == learner != assert_member_replaced(west, pods[2], before)[pods[2].peer]


@pytest.mark.slow
def test_a_pod_that_rejoins_without_a_restart(bed, install):
    pods = bed.set(3)
    west = install(pods, env={"USHER_REJOIN": "always"})
    put(pods[0], "kept")
    before = members(pods[0])
    assert west.kubectl.usher("replace", "etcd-1", "--new-volume", "-y").code == 0
    assert_member_replaced(west, pods[1], before)
