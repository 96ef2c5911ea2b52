"""`kubectl usher` with a kubectl that loses what passes through it and ends with 0 all the same, as `kubectl exec` does."""
import hashlib
import json
import os
import re
import signal
import subprocess
import sys
import time
from pathlib import Path

import pytest
from bed.bed import USHER
from bed.network import is_possible
from bed.process import wait_until
from test_rolled_back import programs_of

PLUGIN = Path(__file__).resolve().parents[2] / "plugin/kubectl-usher"
# Two StatefulSets and their pods, each of a file; the new side's pod is a process here. What a command says ends after `cut[command]` bytes, as often as it is listed.
KUBECTL = '''#!{python}
import json, os, re, subprocess, sys, time
state, pods = json.load(open({state!r})), json.load(open({pods!r}))
words = sys.argv[1:]
side = words[words.index("--context") + 1]
words = words[2:]
def save():
    with open({state!r} + ".new", "w") as file:
        json.dump(state, file)
    os.replace({state!r} + ".new", {state!r})
if words[0] == "exec" and side == "west":  # it has no etcd-usher
    print(state["etcdctl"] if "etcdctl" in words else "")
    sys.exit(1)
if words[0] == "exec":
    command = words[words.index("--") + 1:]
    if state["pod_ends_at"] == command[1]:
        state.update(pod_ends_at="", ended=words[1])
        save()
    if state["ended"] == words[1]:
        sys.exit("container not found")
    if words[1] in state["on_failed_node"]:
        time.sleep(600)
    done = subprocess.run([*state["usher"], *command[1:]], stdout=subprocess.PIPE)
    if state["rewords"]:
        assert command[1] != "move" or "--output=json" in command
        done.stdout = re.sub(rb'"message":"[^"]*"', lambda _: rb'"message":"done 0 - \\"step\\":\\"refuse\\""', done.stdout)
    cuts = state["cut"].get(command[1], [])
    if cuts:
        keep = cuts.pop(0)
        save()
        sys.stdout.buffer.write(done.stdout[:keep])
        sys.exit(0)
    sys.stdout.buffer.write(done.stdout)
    sys.exit(done.returncode)
path = words[-1].removeprefix("jsonpath=")
if words[:2] == ["get", "statefulset"]:
    found = state["sets"][side]
    if path.startswith("{{.spec.replicas}} "):
        print(found["replicas"], found.get("members", ""), "/", found["containers"], end="")
    elif path == "{{.spec.replicas}}":
        print(found["replicas"], end="")
    elif path == "{{.spec.volumeClaimTemplates[*].metadata.name}}":
        print("data", end="")
elif words[:2] == ["get", "node"]:
    print("fine/True" if words[2] == "fine" else "" if state["node_is_deleted"] else "failed/Unknown", end="")
elif words[:2] == ["get", "pods"] and "nodeName" in path:
    for name, pod in pods[side].items():
        print(f"etcd|{{name}}|{{'failed' if side == 'east' and name in state['on_failed_node'] else 'fine'}}|{{pod['ready']}}|{{pod['ends']}}|{{state['cause']}}")
elif words[:2] == ["get", "pods"]:
    for name, pod in pods[side].items():
        print(f"etcd/{{name}}/{{pod['ends']}}" if "phase" in path else f"etcd/{{pod['ends']}}/{{pod['ready']}}/{{name}}/{{pod['ip']}}")
elif words[:2] == ["get", "pod"]:
    pod = pods[side].get(words[2])
    print("/Running" if "phase" in path else f"{{words[2]}}/{{pod['ends']}}" if pod else "", end="")
elif words[0] == "annotate":
    state["sets"][side]["members"] = words[-1].split("=")[1]
    save()
elif words[0] == "scale":
    state["scaled"].append([side, words[-1]])
    state["sets"][side]["replicas"] = int(words[-1].split("=")[1])
    if state["ends_at_scale"]:
        state["sets"] = {{}}  # that is far enough: the plugin ends
    save()
'''


class Person:
    """Types `kubectl usher` for two sides, of which the new one has an etcd-usher in `pod`."""

    def __init__(self, folder, pod):
        self.folder, self.pod = folder, pod
        self.state, self.pods, kubectl = folder / "state.json", folder / "pods.json", folder / "bin/kubectl"
        kubectl.parent.mkdir()
        kubectl.write_text(KUBECTL.format(python=sys.executable, state=str(self.state), pods=str(self.pods)))
        kubectl.chmod(0o755)
        self.settings = {f"USHER_{key[2:].upper().replace('-', '_')}": value for key, _, value in (flag.partition("=") for flag in pod.common())}

    def has(self, west, east, **more):
        """What the API shows of the StatefulSets."""
        self.state.write_text(json.dumps({"usher": [*map(str, self.pod.wrap), str(USHER)], "cut": {}, "scaled": [], "etcdctl": "", "ends_at_scale": False, "pod_ends_at": "", "ended": "",
                                          "rewords": False, "on_failed_node": [], "node_is_deleted": False, "cause": "",
                                          "sets": {"west": west, "east": east}, **more}))

    def has_pods(self, west, east=()):
        """And of their pods: (name, address, is it ready?, does it end?)."""
        sides = {side: {name: {"ip": ip, "ready": is_ready, "ends": "today" if ends else ""} for name, ip, is_ready, ends in pods}
                 for side, pods in (("west", west), ("east", east))}
        new = self.pods.with_suffix(".new")
        new.write_text(json.dumps(sides))
        new.rename(self.pods)

    def begins(self, *words):
        return subprocess.Popen(["env", "--default-signal=INT", PLUGIN, "move", "--from=west", "--to=east", *words], cwd=self.folder, text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
                                env={**self.pod.env(), **self.settings, "PATH": f"{self.folder / 'bin'}:{os.environ['PATH']}"})

    def seen(self):
        return json.loads(self.state.read_text())


@pytest.fixture
def person(bed, tmp_path):
    """Types `kubectl usher move` for a cluster of three that has no etcd-usher; returns what was said, and what became of the two sides."""
    west = bed.grow(bed.set(3))
    east = bed.pod("etcd-0", "east", join=west)
    east.plan.mkdir(exist_ok=True)
    person = Person(tmp_path, east)
    person.has_pods([("etcd-0", west[0].ip, True, False)])

    def types(cut, *words, members=None, replicas=3, etcdctl="", **more):
        person.has({"replicas": replicas, "containers": "etcd", **({"members": members} if members else {})}, {"replicas": 0, "containers": "etcd usher"},
                   cut=cut, etcdctl=etcdctl, ends_at_scale=True, **more)
        said, _ = person.begins(*words).communicate(timeout=120)
        print(said)
        return said, person.seen()

    types.settings = person.settings
    return types


def test_the_last_pod_ends_while_it_is_asked(bed, tmp_path):
    """On the way back the new side's pods leave one after another; the last of them may be the one that is to compare the members."""
    west = bed.grow(bed.set(3))
    east = bed.pod("etcd-0", "east", join=west)
    east.plan.mkdir(exist_ok=True)
    person = Person(tmp_path, east)
    person.has_pods([(pod.name, pod.ip, True, False) for pod in west], [("etcd-0", east.ip, True, False)])
    person.has({"replicas": 3, "containers": "etcd"}, {"replicas": 0, "containers": "etcd usher", "members": "3"}, pod_ends_at="verify")
    move = person.begins("--back", "--clients=moved", "--snapshot=none")
    said, _ = move.communicate(timeout=120)
    assert move.returncode == 0 and "all voters hold the same keys" in said and person.seen()["ended"] == "etcd-0", said


def is_whole(file):
    data = file.read_bytes()
    return hashlib.sha256(data[:-32]).digest() == data[-32:]


def test_what_was_cut_off_is_no_success(person, tmp_path):
    """A snapshot without its end is taken again; the last words of a command tell that it was done, not kubectl's exit status."""
    said, state = person({"snapshot": [9000, -1]}, "--snapshot=before.db")
    assert said.count("download is incomplete") == 2 and is_whole(tmp_path / "before.db"), said
    assert state["scaled"] == [["east", "--replicas=3"]], said

    (tmp_path / "before.db").unlink()
    said, state = person({"snapshot": [0, 9000, -32]}, "--snapshot=before.db")
    assert "the snapshot failed" in said and not list(tmp_path.glob("before*")) and not state["scaled"], said

    said, state = person({"preflight": [-40] * 3}, "--snapshot=none")
    assert "checks could not run" in said and not state["scaled"], said

    said, state = person({"shrink": [5]}, "--snapshot=none")
    assert "the defragmentation failed" in said and not state["scaled"], said

    said, state = person({"move": [0, 9, -2, -30]}, "--snapshot=none")
    assert "no response from etcd-usher" in said and not state["scaled"], said


def test_names_that_the_old_side_does_not_know(person):
    """The new members would stay learners for ever: an etcdctl over there says so, where no etcd-usher can."""
    said, state = person({}, "--snapshot=none", etcdctl="dialing: lookup etcd-0.east on 10.96.0.10:53: no such host")
    assert "(name-unknown)" in said and "Nothing was changed" in said and not state["scaled"], said
    said, state = person({}, "--snapshot=none", etcdctl="dialing: connection refused")
    assert "warn  not checked: whether members reach this pod's peer URL" in said and state["scaled"], said


@pytest.mark.one_version
def test_steps_do_not_depend_on_messages(person):
    said, state = person({}, "--snapshot=none", rewords=True)
    assert 'done 0 - "step":"refuse"' in said and state["scaled"] == [["east", "--replicas=3"]], said


@pytest.mark.slow
@pytest.mark.one_version
def test_pods_of_the_first_release(person):
    old = [str(programs_of("e1081cf") / "etcd-usher")]
    said, state = person({}, "--snapshot=none", "--dry-run", usher=old)
    assert "scale statefulset etcd --replicas=0" in said and "incomplete" not in said and not state["scaled"], said
    said, state = person({}, "--snapshot=none", usher=old)
    assert state["scaled"] == [["east", "--replicas=3"]], said


@pytest.mark.one_version
def test_a_failed_check_is_ignored_by_name(person):
    person.settings["ETCD_QUOTA_BACKEND_BYTES"] = "1000"
    no_name = {"etcdctl": "lookup etcd-0.east: no such host"}
    said, state = person({}, "--snapshot=none", "--ignore-checks=no-quorum", **no_name)
    assert "is not a check that can be ignored" in said and not state["scaled"], said
    said, state = person({}, "--snapshot=none", "--ignore-checks=quota-below-database,name-unknown", **no_name)
    assert said.count("IGNORED by --ignore-checks") == 2 and state["scaled"], said


@pytest.mark.one_version
def test_a_failed_node_is_named(bed, tmp_path):
    """Commands in its pod never return. The plugin keeps reporting, names the node, also after its deletion, and says after Ctrl-C how to resume."""
    west = bed.grow(bed.set(1))
    east = bed.grow(bed.set(3, "east", join=west, bootstrap="never"))
    failed = east[0].member_id
    east[0].kill()
    person = Person(tmp_path, east[1])
    person.has({"replicas": 1, "members": 1, "containers": "etcd usher"}, {"replicas": 3, "members": 3, "containers": "etcd usher"}, on_failed_node=["etcd-0"])
    person.has_pods([("etcd-0", west[0].ip, True, False)], [(pod.name, pod.ip, pod is not east[0], False) for pod in east])
    move = person.begins("--snapshot=none")
    said = ""
    for count, change in enumerate(({}, {"node_is_deleted": True}, {"on_failed_node": [], "cause": "PodInitializing"}), 1):
        changed = person.state.with_suffix(".changed")
        changed.write_text(json.dumps({**person.seen(), **change}))
        changed.rename(person.state)
        while said.count(f"no response from etcd-0 ({failed:x}") < count:
            line = move.stdout.readline()
            assert line, said
            said += line
    os.killpg(move.pid, signal.SIGINT)
    said += move.stdout.read()
    move.wait(60)
    print(said)
    assert "The pod etcd-0 in east is on the node failed, which is not ready" in said and "kubectl --context east delete pvc data-etcd-0" in said
    assert "The pod etcd-0 in east was on the deleted node failed" in said and "is not ready: PodInitializing" in said
    assert len(re.findall(r"waiting: .*3 of 4 voters are healthy, no more may fail", said)) >= 3 and "Check that these names resolve" not in said
    assert move.returncode == 130 and "To resume: kubectl usher move --from=west --to=east --snapshot=none" in said


def test_as_many_members_as_there_are_now(person):
    """The set was moved before, with five members, and was made smaller since."""
    said, state = person({}, "--snapshot=none", members="5")
    assert state["scaled"] == [["east", "--replicas=3"]], said


class Controller:
    """The old side's StatefulSet: ends the pods that are not wanted, the highest first."""

    def __init__(self, person, west, east):
        self.person, self.west, self.east = person, list(west), east
        self.restarting, self.ending = None, None

    def show(self):
        self.person.has_pods([(pod.name, pod.ip, pod is not self.restarting and pod is not self.ending, pod is self.ending) for pod in self.west],
                             [(pod.name, pod.ip, True, False) for pod in self.east])

    def end_last(self):
        """As the kubelet."""
        self.ending = self.west[-1]
        self.show()
        self.ending.stop()
        self.west.pop()
        self.show()


@pytest.mark.parametrize("containers", ["etcd", "etcd usher"])
def test_who_restarts_while_another_leaves_stays(bed, tmp_path, containers):
    """A pod of the old side is away for a moment, and another one takes its time to end: only the one that is not wanted any more leaves."""
    west = bed.grow(bed.set(3))
    east = bed.grow(bed.set(3, "east", join=west, bootstrap="never"))
    if containers == "etcd":
        for pod in west:
            pod.sidecar.kill()
    person = Person(tmp_path, east[0])
    person.has({"replicas": 3, "members": 3, "containers": containers}, {"replicas": 3, "members": 3, "containers": "etcd usher"})
    controller = Controller(person, west, east)
    controller.show()
    first = west[0].member_id
    move = person.begins("--clients=moved", "--snapshot=none")
    wait_until(lambda: person.seen()["scaled"], "the first pod is to go")
    controller.ending, controller.restarting = west[2], west[0]
    controller.show()
    west[0].kill()
    time.sleep(8)  # the gauges of all others show it down
    west[0].start_etcd()
    if containers != "etcd":
        west[0].start_sidecar()
    west[0].wait_serving()
    assert first in {int(member["ID"]) for member in bed.members(east[0])}
    controller.restarting = None
    while controller.west:
        wait_until(lambda: person.seen()["sets"]["west"]["replicas"] < len(controller.west) or move.poll() is not None, "the next one is to go")
        assert move.poll() is None, move.stdout.read()
        controller.end_last()
    said, _ = move.communicate(timeout=120)
    assert move.returncode == 0, said
    bed.check(east)


@pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
def test_who_waits_long_is_told_who_does_not_reach_whom(bed, network, tmp_path):
    """The old side does not reach the new one's peer port: the URL is named, and what both sides have to know."""
    west = bed.grow(network.connect(*bed.set(3)))
    east = network.connect(bed.pod("etcd-0", "east", join=west, bootstrap="never"))
    network.part(*east)  # it finds the others, and they not it
    for pod in west:
        network.swallow(pod, east[0].peer_side)
    east[0].start()
    person = Person(tmp_path, east[0])
    person.has({"replicas": 3, "members": 3, "containers": "etcd"}, {"replicas": 1, "members": 1, "containers": "etcd usher"})
    Controller(person, west, east).show()
    move = person.begins("--members=1", "--snapshot=none")
    said = ""
    while "kubectl usher hosts" not in said:
        line = move.stdout.readline()
        assert line, f"it ended: {said}"
        said += line
    os.killpg(move.pid, signal.SIGKILL)
    move.wait()
    print(said)
    assert f"has no peer connection to {east[0].peer}" in said and "kubectl usher hosts --from west --to east" in said
