"""`kubectl usher` with a kubectl that loses what passes through it and ends with 0 all the same, as `kubectl exec` does."""
import hashlib
import re
import signal
import subprocess
import time

import pytest
from bed.bed import unless_refused
from bed.kubectl import TEMPORARY_POD
from bed.kubectl_server import streamed
from bed.network import is_possible
from bed.process import wait_until
from bed.releases import programs_of

MEMBERS = "etcd-usher.io/members"
TEST_ENDS = 1, b"", b"the test ends here\n"
REWORD = r'''sed -E 's/"message":"[^"]*"/"message":"done 0 - \\"step\\":\\"refuse\\""/g' '''


def start_move(site, *words):
    return site.kubectl.start_usher("move", "--from=west", "--to=east", *words)


def wait_for_output(move, condition, what):
    wait_until(lambda: condition(move.output) or move.process.poll() is not None, lambda: f"{what}:\n{move.output}", 180, every=0.2)
    assert condition(move.output), move.output


def agent_command(verb, arguments):
    return arguments[arguments.index("--") + 2] if verb == "exec" else None


def runs_command(name):
    return lambda verb, arguments: agent_command(verb, arguments) == name


def piped(site, arguments, shell_filter):
    """The reply to `kubectl exec ARGUMENTS` if its output passes through this filter, and its exit code is lost."""
    pod, words = site.kubectl.exec_target(arguments)
    command, env = site.command(pod, *words)
    return streamed(["sh", "-c", f'"$@" | {{ {shell_filter}; cat >/dev/null; }}', "sh", *command], env)


def cut_once(site, command, size):
    site.kubectl.intercept(runs_command(command), lambda _, arguments: piped(site, arguments, f"head -c {size}"), times=1)


def end_after_scaling(site, scaled):
    """Appends each scaling to `scaled`. Once that list has an entry, every other call fails."""
    site.kubectl.intercept(lambda verb, _: verb == "scale", lambda _, arguments: scaled.append([site.namespace, arguments[-1]]), is_optional=True)
    site.kubectl.intercept(lambda *_: scaled, TEST_ENDS, is_optional=True)


@pytest.fixture
def person(bed, context):
    """Runs `kubectl usher move` for a cluster of three that has no etcd-usher, until it scales a StatefulSet. Returns the output and that scaling.

    The output of an agent command ends after `cut[command]` bytes, once for each number in that list."""
    source = bed.grow(bed.set(3))
    target = bed.pod("etcd-0", "east", join=source)

    def types(cut, *words, members=None, etcdctl="", rewords=False, programs=None):
        west, east, scaled = context("west", source, has_agent=False), context("east"), []
        west.annotations |= {MEMBERS: members} if members else {}
        east.pods, east.env, east.programs = [target], types.settings, programs

        def reword(_, arguments):
            assert "--output=json" in arguments
            return piped(east, arguments, REWORD)
        for site in (west, east):
            end_after_scaling(site, scaled)
        west.kubectl.intercept(lambda verb, arguments: verb == "exec" and "etcdctl" in arguments, (1, etcdctl.encode(), b""), is_optional=not etcdctl)
        for command, sizes in cut.items():
            for size in sizes:
                cut_once(east, command, size)
        if rewords:
            east.kubectl.intercept(runs_command("move"), reword)
        return start_move(east, *words).wait().output, scaled

    types.settings = {}
    return types


def test_the_last_pod_ends_while_it_is_asked(bed, context):
    """On the way back the new side's pods leave one after another; the last of them may be the one that is to compare the members."""
    source = bed.grow(bed.set(3))
    last = bed.pod("etcd-0", "east", join=source)
    last.new_life()
    context("west", source, has_agent=False)
    east, compared_in = context("east", [last]), []
    east.replicas, east.annotations[MEMBERS], east.agent_container = 0, "3", lambda pod: "usher"

    def end_the_pod(_, arguments):
        compared_in.append(arguments[arguments.index("-c") - 1])
        east.remove("pods", last.name)
    east.kubectl.intercept(runs_command("verify"), end_the_pod)
    done = start_move(east, "--back", "--clients=moved", "--snapshot=none").wait()
    assert done.code == 0 and "all voters hold the same keys" in done.output and compared_in == [last.name, TEMPORARY_POD], done.output


@pytest.mark.one_version
def test_a_separate_cluster_is_no_finished_migration(bed, context):
    west = context("west", bed.grow(bed.set(1)))
    east = context("east", bed.grow(bed.set(1, "east")))
    done = start_move(east, "--clients=moved", "--snapshot=none").wait()
    assert done.code == 3 and "separate" in done.output and west.replicas == 1, done.output


def is_whole(file):
    data = file.read_bytes()
    return hashlib.sha256(data[:-32]).digest() == data[-32:]


def test_what_was_cut_off_is_no_success(person, tmp_path):
    """A snapshot without its end is taken again; the last words of a command tell that it was done, not kubectl's exit status."""
    said, scaled = person({"snapshot": [9000, -1]}, f"--snapshot={tmp_path}/before.db")
    assert said.count("download is incomplete") == 2 and is_whole(tmp_path / "before.db"), said
    assert scaled == [["east", "--replicas=3"]], said

    (tmp_path / "before.db").unlink()
    said, scaled = person({"snapshot": [0, 9000, -32]}, f"--snapshot={tmp_path}/before.db")
    assert "the snapshot failed" in said and not list(tmp_path.glob("before*")) and not scaled, said

    said, scaled = person({"preflight": [-40] * 3}, "--snapshot=none")
    assert "checks could not run" in said and not scaled, said

    said, scaled = person({"shrink": [5]}, "--snapshot=none")
    assert "the defragmentation failed" in said and not scaled, said

    said, scaled = person({"move": [0, 9, -2, -30]}, "--snapshot=none")
    assert "no response from etcd-usher" in said and not scaled, said


@pytest.mark.one_version
def test_an_encrypted_source_leaves_no_plain_snapshot(bed, context, tmp_path):
    source, = bed.grow(bed.set(1))
    west, east = context("west", [source]), context("east")
    east.pods = [bed.pod("etcd-0", "east", join=[source])]
    location, key = tmp_path / "backups", tmp_path / "backup.key"
    location.mkdir()
    subprocess.run(["age-keygen", "-o", key], check=True, capture_output=True)
    west.env = west.template_env = {"USHER_SNAPSHOT_RECIPIENTS": re.search(r"age1\w+", key.read_text())[0]}
    commands = []

    def record_command(_, arguments):
        commands.append(arguments[arguments.index("--") + 2:])
    east.kubectl.intercept(runs_command("shrink"), TEST_ENDS)
    for site in (west, east):
        site.kubectl.intercept(lambda verb, _: verb == "exec", record_command)
    refused = start_move(east).wait()
    assert refused.code == 3 and "--snapshot FILE" in refused.output, refused.output

    west.env["USHER_SNAPSHOT_TO"] = f"file:{location}"
    output = start_move(east, "-o", "json").wait().output
    saved, = location.iterdir()
    assert saved.read_bytes().startswith(b"age-encryption.org") and f'"snapshot":"file:{saved}"' in output, output
    assert ["snapshot", "-"] not in commands


@pytest.mark.one_version
@pytest.mark.parametrize("kind, reference", [("ConfigMap", "configMapRef"), ("Secret", "secretRef")])
def test_recipients_from_env_from_prevent_a_plain_snapshot(bed, context, monkeypatch, kind, reference):
    source, = bed.grow(bed.set(1))
    west, east = context("west", [source]), context("east")
    east.pods = [bed.pod("etcd-0", "east", join=[source])]
    template = west._template()
    template["spec"]["initContainers"][1]["envFrom"] = [{reference: {"name": "absent", "optional": True}}, {reference: {"name": "backup"}}]
    monkeypatch.setattr(west, "_template", lambda: template)

    def plan(**data):
        west.add({"kind": kind, "metadata": {"name": "backup"}, "data": data})
        return start_move(east, "--dry-run").wait()
    assert "snapshot: etcd-before-the-move" in plan(AWS_REGION="east", USHER_SNAPSHOT_RECIPIENTS="").output
    refused = plan(USHER_SNAPSHOT_RECIPIENTS="age1")
    assert refused.code == 3 and "--snapshot FILE" in refused.output, refused.output
    template["spec"]["initContainers"][1]["env"] = [{"name": "USHER_SNAPSHOT_TO", "value": "file:/backups"}]
    assert "snapshot: file:/backups" in plan(USHER_SNAPSHOT_RECIPIENTS="age1").output
    west.kubectl.forbidden = {kind.lower()}
    refused = plan()
    assert refused.code == 3 and "unknown whether the source encrypts" in refused.output, refused.output


def test_names_that_the_old_side_does_not_know(person):
    """The new members would stay learners for ever: an etcdctl over there says so, where no etcd-usher can."""
    said, scaled = person({}, "--snapshot=none", etcdctl="dialing: lookup etcd-0.east on 10.96.0.10:53: no such host")
    assert "(name-unknown)" in said and "Nothing was changed" in said and not scaled, said
    said, scaled = person({}, "--snapshot=none", etcdctl="dialing: connection refused")
    assert "warn  not checked: whether members reach this pod's peer URL" in said and scaled, said


@pytest.mark.one_version
def test_steps_do_not_depend_on_messages(person):
    said, scaled = person({}, "--snapshot=none", rewords=True)
    assert 'done 0 - "step":"refuse"' in said and scaled == [["east", "--replicas=3"]], said


@pytest.mark.slow
@pytest.mark.one_version
@pytest.mark.parametrize("commit", ["e1081cf", "efef1dad"])
def test_pods_of_an_earlier_release(person, commit):
    old = programs_of(commit)
    said, scaled = person({}, "--snapshot=none", "--dry-run", programs=old)
    assert "scale statefulset etcd --replicas=0" in said and "incomplete" not in said and not scaled, said
    said, scaled = person({}, "--snapshot=none", programs=old)
    assert scaled == [["east", "--replicas=3"]], said


@pytest.mark.one_version
def test_a_failed_check_is_ignored_by_name(person):
    person.settings["ETCD_QUOTA_BACKEND_BYTES"] = "1000"
    no_name = {"etcdctl": "lookup etcd-0.east: no such host"}
    said, scaled = person({}, "--snapshot=none", "--ignore-checks=no-quorum", **no_name)
    assert "is not a check that can be ignored" in said and not scaled, said
    said, scaled = person({}, "--snapshot=none", "--ignore-checks=quota-below-database,name-unknown", **no_name)
    assert said.count("IGNORED by --ignore-checks") == 1 + 3 and scaled, said  # the quota, and the name from each pod of the source


@pytest.mark.one_version
def test_a_failed_node_is_named(bed, context):
    """Commands in its pod never return. The plugin keeps reporting, names the node, also after its deletion, and says after Ctrl-C how to resume."""
    source = bed.grow(bed.set(1))
    target = bed.grow(bed.set(3, "east", join=source, bootstrap="never"))
    failed = target[0].member_id
    target[0].kill()
    west, east = context("west", source), context("east", target)
    west.annotations[MEMBERS], east.annotations[MEMBERS] = "1", "3"
    east.show(target[0], node="failed")  # it still looks ready, so the plugin tries it first
    east.show_node("failed", ready="Unknown")
    hanging = east.kubectl.intercept(lambda verb, arguments: verb == "exec" and "etcd-0" in arguments[:2], streamed(["sleep", "600"], east.kubectl.env))
    move = start_move(east, "--snapshot=none")
    wait_for_output(move, lambda _: hanging.count, "the plugin runs a command in the pod")
    east.show(target[0], is_ready=False, node="failed")

    def wait_for_report(count):
        wait_for_output(move, lambda output: output.count(f"no response from etcd-0 ({failed:x}") >= count, "the plugin explains the wait")
    wait_for_report(1)
    east.remove("nodes", "failed")
    wait_for_report(2)
    hanging.end()
    east.show(target[0], is_ready=False, waiting="PodInitializing")
    wait_for_report(3)
    move.signal(signal.SIGINT)
    done = move.wait()
    said = done.output
    assert "The pod etcd-0 in east is on the node failed, which is not ready" in said and "kubectl --context east delete pvc data-etcd-0" in said
    assert "The pod etcd-0 in east was on the deleted node failed" in said and "is not ready: PodInitializing" in said
    assert len(re.findall(r"waiting: .*3 of 4 voters are healthy, no more may fail", said)) >= 3 and "Check that these names resolve" not in said
    assert done.code == 130 and "To resume: kubectl usher move --from=west --to=east --snapshot=none" in said


def test_as_many_members_as_there_are_now(person):
    """The set was moved before, with five members, and was made smaller since."""
    said, scaled = person({}, "--snapshot=none", members="5")
    assert scaled == [["east", "--replicas=3"]], said


@pytest.mark.parametrize("has_agent", [False, True], ids=["etcd", "etcd usher"])
def test_who_restarts_while_another_leaves_stays(bed, context, has_agent):
    """A pod of the old side is away for a moment, and another one takes its time to end: only the one that is not wanted any more leaves."""
    source = bed.grow(bed.set(3))
    target = bed.grow(bed.set(3, "east", join=source, bootstrap="never"))
    if not has_agent:
        for pod in source:
            pod.sidecar.kill()
    west, east = context("west", source, has_agent), context("east", target)
    west.annotations[MEMBERS] = east.annotations[MEMBERS] = "3"
    restarting, first = source[0], source[0].member_id
    move = start_move(east, "--clients=moved", "--snapshot=none")
    wait_for_output(move, lambda _: west.replicas < 3, "the first pod is to go")
    west.show(source[2], is_ready=False, is_terminating=True)
    west.show(restarting, is_ready=False)
    restarting.kill()
    time.sleep(8)  # the gauges of all others show it down
    assert first in {int(member["ID"]) for member in wait_until(lambda: unless_refused(lambda: bed.members(target[0])), "the member list")}
    restarting.start_etcd()
    if has_agent:
        restarting.start_sidecar()
    restarting.wait_serving()
    assert first in {int(member["ID"]) for member in bed.members(target[0])}
    west.show(restarting)
    for ordinal, pod in reversed(list(enumerate(source))):
        wait_for_output(move, lambda _: west.replicas <= ordinal, "the next one is to go")
        west.show(pod, is_ready=False, is_terminating=True)
        pod.stop()
        west.remove("pods", pod.name)
    assert move.wait().code == 0
    bed.check(target)


@pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
def test_who_waits_long_is_told_who_does_not_reach_whom(bed, network, context):
    """The old side does not reach the new one's peer port: the URL is named, and what both sides have to know."""
    source = bed.grow(network.connect(*bed.set(3)))
    target = network.connect(bed.pod("etcd-0", "east", join=source, bootstrap="never"))
    network.part(*target)  # it finds the others, and they not it
    for pod in source:
        network.swallow(pod, target[0].peer_side)
    target[0].start()
    west, east = context("west", source, has_agent=False), context("east", target)
    west.annotations[MEMBERS], east.annotations[MEMBERS] = "3", "1"
    move = start_move(east, "--members=1", "--snapshot=none")
    wait_for_output(move, lambda output: "kubectl usher hosts --from west --to east" in output, "the plugin explains the wait")
    assert f"has no peer connection to {target[0].peer}" in move.output and not east.kubectl.errors
