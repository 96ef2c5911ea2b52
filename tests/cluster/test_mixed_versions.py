"""Members of two versions of etcd in one cluster, as on the way from one Kubernetes cluster to another; and those that must not meet."""
import http.client
import json
import re
import shutil
import signal
import subprocess
import urllib.request

import pytest
from bed import Writer, call, client as plain
from bed.auth import enable_auth, login
from bed.bed import unless_refused
from bed.bulk_writes import fill_raft_log
from bed.far_port import FarPort
from bed.plain_members import PlainMember, is_up
from bed.process import wait_until
from bed.selection import needs
from bed.waits import assert_eventually, assert_writes_continue, leader_of

NEIGHBOURS = [("3.4", "3.5"), ("3.5", "3.6"), ("3.6", "3.7")]
FAR_APART = [("3.4", "3.6"), ("3.5", "3.7")]
# etcd keeps the last 5000 entries for those who are slow; 3.4 has no flag for it.
KEEPS_FEW = {"3.4": [], "3.5": ["--experimental-snapshot-catchup-entries=10"], "3.6": ["--snapshot-catchup-entries=10"],
             "3.7": ["--snapshot-catchup-entries=10"]}


def compact_log(pod, version):
    """What came first is in a snapshot alone from now on."""
    fill_raft_log(pod, entries=5400 if version == "3.4" else 400, big=0)


def snapshots_taken(pod):
    return (pod.folder / "etcd.log").read_text(errors="replace").count("applied snapshot")


def check_each(bed, pods, has_auth):
    """With a token of its own for each: 3.4 and 3.5 refuse each other's."""
    plain.HEADERS_OF.clear()
    for pod in pods if has_auth else []:
        plain.HEADERS.clear()  # 3.4 refuses even a login that shows a token which it does not know
        login(pod)
        plain.HEADERS_OF[pod.client] = dict(plain.HEADERS)
    bed.check(pods)


@pytest.mark.parametrize("has_auth", [False, pytest.param(True, marks=pytest.mark.slow)], ids=["open", "auth"])
@pytest.mark.parametrize("through", [pytest.param("log", marks=pytest.mark.slow), "snapshot"])
@pytest.mark.parametrize("older, newer", NEIGHBOURS)
@pytest.mark.one_version
def test_neighbours_meet(bed, secret, older, newer, through, has_auth):
    """Two of the newer version join one of the older, which then goes: every write is there, and the roles are told alike by all."""
    needs(older, newer)
    credentials = {"user": "root", "password_file": secret} if has_auth else {}
    pods = bed.set(3, **credentials)
    pods[0].version = older
    pods[0].etcd_flags = ["--snapshot-count=100", *KEEPS_FEW[older]] if through == "snapshot" else []
    pods[0].start_and_wait()
    if through == "snapshot":
        compact_log(pods[0], older)
    if has_auth:
        enable_auth(pods[0])
    for pod in pods[1:]:
        pod.version = newer
        pod.start_and_wait()
    assert snapshots_taken(pods[1]) == (1 if through == "snapshot" else 0)
    for pod in pods:
        if has_auth:
            login(pod)
        roles = [member.get("isLearner", False) for member in call(pod.client, "/v3/cluster/member/list")["members"]]
        assert roles == [False] * 3, f"{pod.name} ({pod.version}) takes a voter for a learner"
    check_each(bed, pods, has_auth)
    pods[0].stop()
    check_each(bed, pods[1:], has_auth)


def old_cluster(bed, version, **how):
    pods = bed.set(3, **how)
    for pod in pods:
        pod.version = version
    bed.grow(pods)
    return pods


def check_unhurt(bed, pods, writer):
    """The same members run and write on: what they met made none of them panic."""
    assert_writes_continue(writer, 20)
    assert all(pod.etcd.is_running for pod in pods)
    bed.check(pods, writer)


@pytest.mark.parametrize("older, newer", FAR_APART)
@pytest.mark.one_version
def test_two_minors_apart_are_refused(bed, older, newer):
    """Before anything is registered, with the way to go; the old cluster never hears of it."""
    needs(older, newer)
    pods = old_cluster(bed, older)
    writer = Writer(lambda: [pod.client for pod in pods])
    writer.start()
    joiner = bed.pod("etcd-3")
    joiner.version = newer
    joiner.new_life()
    result = joiner.init()
    assert result.returncode == 3, result.stderr
    assert "version-too-new" in result.stderr and "one minor version" in result.stderr
    check_unhurt(bed, pods, writer)


@pytest.mark.one_version
def test_an_older_one_is_refused(bed):
    """etcd would end with "incompatible with current running cluster", and its entry would bar the way for others."""
    needs("3.5", "3.6")
    [first] = bed.set(1)
    first.version = "3.6"
    first.start_and_wait()
    joiner = bed.pod("etcd-1")
    joiner.version = "3.5"
    joiner.new_life()
    result = joiner.init()
    assert result.returncode == 3 and "version-too-old" in result.stderr, result.stderr
    assert len(bed.members(first)) == 1


@pytest.mark.one_version
def test_the_launcher_is_the_last_gate(bed):
    """Nobody told the usher which etcd will run here: the program itself does, before it becomes a member. Its entry is taken back."""
    needs("3.4", "3.6")
    pods = old_cluster(bed, "3.4")
    writer = Writer(lambda: [pod.client for pod in pods])
    writer.start()
    joiner = bed.pod("etcd-3")
    joiner.version, joiner.tells_version = "3.6", False
    joiner.start()
    wait_until(lambda: "version-too-new" in joiner.sidecar.log.read_text(), lambda: f"it is refused: {joiner.sidecar.tail()}")
    assert "USHER_ETCD_VERSION" in (joiner.folder / "init.log").read_text()
    assert_eventually(lambda: len(bed.members(pods[0])) == 3, "its entry is gone")
    assert_eventually(lambda: joiner.launch()["state"] == "refused", "the start plan follows the log")
    check_unhurt(bed, pods, writer)


@pytest.mark.one_version
def test_one_of_the_old_version_keeps_silent(bed):
    """Three of four are upgraded to 3.5, and the last one is frozen, so nobody hears that it runs 3.4: a 3.6 would make it panic when it thaws."""
    needs("3.4", "3.5", "3.6")
    pods = [bed.pod(f"etcd-{number}") for number in range(4)]
    for pod in pods:
        pod.version = "3.4"
    bed.grow(pods)
    for pod in pods[:3]:
        pod.stop(hook=False)
        pod.version = "3.5"
        pod.start_and_wait()
    bed.settle(pods)
    pods[3].etcd.signal(signal.SIGSTOP)
    joiner = bed.pod("etcd-4")
    joiner.version = "3.6"
    joiner.new_life()
    result = joiner.init("--timeout=30s")
    pods[3].etcd.signal(signal.SIGCONT)
    assert result.returncode == 3 and "version-too-new" in result.stderr and "still the cluster version" in result.stderr, result.stderr
    bed.check(pods)


@pytest.mark.one_version
def test_an_upgrade_over_two_minors_is_held_back(bed):
    """A template that is two minors on: the first pod that has it does not start, and kills nobody."""
    needs("3.4", "3.6")
    pods = old_cluster(bed, "3.4")
    writer = Writer(lambda: [pod.client for pod in pods[:2]])
    writer.start()
    pods[2].stop()
    pods[2].version = "3.6"
    pods[2].new_life()
    result = pods[2].init()
    assert result.returncode == 3 and "version-too-new" in result.stderr, result.stderr
    pods[2].version = "3.5"
    pods[2].start_and_wait()
    check_unhurt(bed, pods, writer)


@pytest.mark.one_version
def test_who_was_heard_a_moment_ago_counts(bed):
    """An upgrade from 3.4 to 3.5 is half done, and a pod of 3.6 comes. Then the members of 3.4 answer later than a look waits for them."""
    needs("3.4", "3.5", "3.6")
    pods = old_cluster(bed, "3.4", leave="asked")
    pods[0].stop()
    pods[0].version = "3.5"
    pods[0].start_and_wait()
    lead(pods, pods[0])
    far = [FarPort(pod.client, bed.address(20 + i)) for i, pod in enumerate(pods[1:])]
    joiner = bed.pod("etcd-0", "east", bootstrap="never", endpoints=",".join(f"http://{address}" for address in [pods[0].client, *(port.address for port in far)]))
    joiner.version = "3.6"
    joiner.new_life()
    joiner.start_sidecar("--with-init")
    wait_until(lambda: "version-too-new" in joiner.sidecar.log.read_text(), lambda: f"it is refused: {joiner.sidecar.tail()}")
    for port in far:
        port.late_s = 0.3
    joiner.await_iterations(4)  # none of these polls waits for the late responses
    for port in far:
        port.close()
    assert len(bed.members(pods[0])) == 3 and "add-learner" not in joiner.sidecar.log.read_text()
    assert all(pod.etcd.is_running for pod in pods)


def lead(pods, to):
    """That pod leads, and etcd has seen all connected for long enough to take a learner."""
    leader = leader_of(pods)
    if leader is not to:
        call(leader.client, "/v3/maintenance/transfer-leadership", {"targetID": str(to.member_id)})
    wait_until(lambda: all(int(pod.status().get("leader", 0)) == to.member_id for pod in pods), f"{to.name} leads")


@pytest.mark.parametrize("joiner", ["lost", "added"])
@pytest.mark.one_version
def test_an_old_pod_joins_in_an_upgrade(bed, joiner):
    """One member runs 3.6 by now, and leads. A pod that still has 3.5 lost its volume, or a new one comes: added once, and it stays."""
    needs("3.5", "3.6")
    pods = old_cluster(bed, "3.5", leave="asked")
    pods[2].stop()
    pods[2].version = "3.6"
    pods[2].start_and_wait()
    lead(pods, pods[2])
    pod = pods[0] if joiner == "lost" else bed.pod("etcd-3", leave="asked")
    pod.version = "3.5"
    if joiner == "lost":
        pod.kill()
        pod.lose_volume()
    pod.new_life()
    done = pod.init("--timeout=120s", limit=150)
    assert done.returncode == 0 and done.stderr.count('"reason":"add-learner"') == 1, done.stderr
    assert "version-taken-back" not in done.stderr
    pod.start_etcd()
    pod.start_sidecar()
    pod.wait_ready()


def downgrade(pod, action):
    return call(pod.client, "/v3/maintenance/downgrade", {"action": action, "version": "3.5"})


@pytest.mark.one_version
def test_a_volume_is_lost_in_a_downgrade(bed):
    """Nobody joins while one is on, of whatever version: the lost member stays in the list, and the wait names the way out."""
    needs("3.5", "3.6")
    pods = old_cluster(bed, "3.6", leave="asked")
    wait_until(lambda: unless_refused(lambda: downgrade(pods[0], "ENABLE")), "the downgrade is on")
    wait_until(lambda: pods[0].status().get("storageVersion", "").startswith("3.5"), "the data is that of 3.5")
    pods[2].stop()
    pods[2].version = "3.5"
    pods[2].start_and_wait()
    before = {member["ID"] for member in bed.members(pods[0])}
    lost = pods[1]
    lost.kill()
    lost.lose_volume()
    lost.version = "3.5"
    lost.new_life()
    result = lost.init("--timeout=8s", limit=120)
    assert result.returncode == 4 and "etcdctl downgrade cancel" in result.stderr, result.stderr
    assert {member["ID"] for member in bed.members(pods[0])} == before
    downgrade(pods[0], "CANCEL")
    lost.start_and_wait()
    bed.check(pods)


def v2(pod, method, key, body=None):
    connection = http.client.HTTPConnection(*pod.client.split(":"), timeout=30)
    connection.request(method, f"/v2/keys/{key}", body, {"Content-Type": "application/x-www-form-urlencoded"})
    reply = connection.getresponse()
    assert reply.status in (200, 201), reply.read()


@pytest.mark.one_version
def test_keys_of_the_old_api(bed):
    """etcd 3.6 ends on what somebody once wrote through the v2 API: a new member is refused before it is added, one that is upgraded before it starts."""
    needs("3.5", "3.6")
    pods = bed.set(3, leave="asked")
    for pod in pods:
        pod.version, pod.etcd_flags = "3.5", ["--enable-v2=true"]
    bed.grow(pods)
    joiner = bed.pod("etcd-3", leave="asked")
    joiner.version = "3.6"
    v2(pods[0], "PUT", "coreos.com/network/config", "value=10.1.0.0/16")
    joiner.new_life()
    result = joiner.init()
    assert result.returncode == 3 and "v2-keys" in result.stderr and "--snapshot-count=1" in result.stderr, result.stderr
    assert len(bed.members(pods[0])) == 3
    pods[2].stop()
    pods[2].version, pods[2].etcd_flags = "3.6", []
    pods[2].new_life()
    result = pods[2].init()
    assert result.returncode == 3 and "log-of-v2" in result.stderr, result.stderr
    pods[2].version = "3.5"
    pods[2].start_and_wait()
    bed.check(pods)


@pytest.mark.slow
@pytest.mark.one_version
def test_keys_of_the_old_api_are_cleared(bed):
    """What is said to do helps, and each of its steps is needed: etcd 3.6 also ends on a folder whose keys are hidden or gone, and no longer on a hidden key at the top."""
    needs("3.5", "3.6")
    pods = bed.set(3, leave="asked")

    def restart(version, *flags, among=pods):
        for pod in among:
            pod.stop()
            pod.version, pod.etcd_flags = version, list(flags)
            pod.start_and_wait()
            bed.settle([pod])

    def leave_requests_behind():
        restart("3.5", "--snapshot-count=1")
        restart("3.5")
    for pod in pods:
        pod.version, pod.etcd_flags = "3.5", ["--enable-v2=true"]
    bed.grow(pods)
    for key in ("_top", "folder/_hidden"):
        v2(pods[0], "PUT", key, "value=x")
    leave_requests_behind()
    pods[2].stop()
    pods[2].version = "3.6"
    pods[2].start()
    wait_until(lambda: not pods[2].etcd.is_running, "it ends")
    assert "disallowed custom content in v2store" in pods[2].etcd.tail()
    restart("3.5", "--enable-v2=true", among=pods[2:])
    v2(pods[2], "DELETE", "folder?recursive=true")
    leave_requests_behind()
    restart("3.6", among=pods[::-1])
    bed.check(pods)


def upgraded_from_3_5(bed):
    """Returns a cluster of etcd 3.6 whose logs still have the requests of 3.5. The first pod is stopped."""
    needs("3.5", "3.6", "3.7")
    pods = old_cluster(bed, "3.5", leave="asked")
    for pod in pods:
        pod.stop()
        pod.version = "3.6"
        pod.start_and_wait()
    bed.settle(pods)
    pods[0].stop()
    return pods


@pytest.mark.one_version
def test_the_current_etcd_reads_a_log_of_3_5(bed):
    pods = upgraded_from_3_5(bed)
    pods[0].version = "3.7"
    pods[0].start_and_wait()
    bed.settle(pods)
    bed.check(pods)


@pytest.mark.slow
@pytest.mark.one_version
def test_a_log_that_is_older_than_its_etcd(bed):
    """The refusal prevents a crash, which the next release does not have."""
    pods = upgraded_from_3_5(bed)
    pods[0].version = "3.7.3"
    pods[0].new_life()
    result = pods[0].init()
    assert result.returncode == 3 and "log-too-old" in result.stderr, result.stderr
    shutil.copytree(pods[0].data, bed.folder / "copy")
    crashed = subprocess.run([bed.etcd_of("3.7.3"), f"--data-dir={bed.folder / 'copy'}", f"--listen-peer-urls={pods[0].peer}",
                              f"--listen-client-urls=http://{pods[0].client}",
                              f"--advertise-client-urls=http://{pods[0].client}"], capture_output=True, text=True, timeout=120)
    assert crashed.returncode != 0 and "panic" in crashed.stderr, crashed.stderr[-2000:]
    pods[0].version = "3.7.4"
    pods[0].start_and_wait()
    bed.settle(pods)
    bed.check(pods)


def test_an_undetermined_cluster_version_is_no_conflict(bed):
    """One member of a static bootstrap never started, so etcd keeps the cluster version at 3.0. A second member then stops."""
    machines = [PlainMember(bed, f"vm-{number}", number) for number in range(5)]
    cluster = ",".join(f"{machine.name}={machine.peer}" for machine in machines)
    started = [machine.start(cluster) for machine in machines[:4]]
    try:
        wait_until(lambda: all(is_up(machine) for machine in started), "the cluster has a leader")
        wait_until(lambda: sum("clientURLs" in member for member in bed.members(started[0])) == 4, "four members have published their URLs")
        wait_until(lambda: cluster_version(started[0]) == "3.0.0", "the leader has set the cluster version")
        started[3].etcd.kill()
        joiner = bed.pod("etcd-0", "east", join=started[:3], bootstrap="never")
        joiner.new_life()
        joiner.start_sidecar("--with-init")
        wait_until(lambda: re.search('"(add-learner|version-too-new)"', joiner.sidecar.log.read_text()), joiner.sidecar.tail)
        assert "version-too-new" not in joiner.sidecar.log.read_text()
    finally:
        for machine in started:
            machine.etcd.kill()


def cluster_version(machine):
    with urllib.request.urlopen(f"http://{machine.client}/version", timeout=10) as response:
        return json.load(response)["etcdcluster"]
