"""`etcd-usher status` beside a real sidecar: a table on a terminal, which one pod answers for all; JSON for everybody else."""
import json
import re
import signal
import socket
import subprocess

import pytest
from bed.bed import USHER
from bed.client import call
from bed.network import is_possible
from bed.process import unless_refused, wait_until
from bed.screen import Screen
from bed.status import page_of

LIMIT = 60


def status_screen(pod, *flags, rows=30, **env):
    return Screen([USHER, "status", f"--plan-dir={pod.plan}", *flags], env, rows=rows)


def shows_all(pod):
    text, code = status_screen(pod, NO_COLOR="1").end()
    assert code == 0, text
    return text if "2 voters, 2 healthy: none may fail" in text else None


def test_one_pod_answers_for_all_on_a_terminal(bed):
    pods = bed.set(2, leave="asked")
    bed.grow(pods)
    for pod in pods:
        wait_until(lambda pod=pod: shows_all(pod), lambda pod=pod: f"{pod.name} shows both: {status_screen(pod, NO_COLOR='1').end()[0]}")
    text = shows_all(pods[0]) or ""
    assert "\033" not in text and max(map(len, text.splitlines())) <= 100
    for pod in pods:
        mark = ">" if pod is pods[0] else " "
        assert re.search(rf"^{mark} {pod.name} +{pod.member_id:x} +(leader|voter) .* healthy$", text, re.MULTILINE), text
    narrow = status_screen(pods[0], "--width=60", NO_COLOR="1").end()[0]
    assert max(map(len, narrow.splitlines())) <= 60 < max(map(len, text.splitlines())), narrow
    assert "\033[32mhealthy\033[0m" in status_screen(pods[0]).end()[0]


def test_the_table_has_a_change_of_the_moment_before(bed):
    pod = bed.set(1)[0].start_and_wait()

    def table():
        return status_screen(pod, NO_COLOR="1").end()[0]
    for _ in range(3):
        learner = {"peerURLs": [f"http://{bed.address(99)}:2380"], "isLearner": True}
        added = wait_until(lambda learner=learner: unless_refused(lambda: call(pod.client, "/v3/cluster/member/add", learner)), "member add")
        member_id = int(added["member"]["ID"])
        assert f"{member_id:x}" in table()
        bed.remove_member(pod, member_id)
        assert f"{member_id:x}" not in table()


def test_it_is_json_without_a_terminal(bed):
    pod = bed.set(1)[0].start_and_wait()
    command = [USHER, "status", f"--plan-dir={pod.plan}"]
    said = json.loads(subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, check=True).stdout)
    assert said["ready"] and said["cluster"]["members"][0]["id"] == f"{pod.member_id:x}" and said["clients"]["connections"] == 0
    assert json.loads(status_screen(pod, "--output=json").end()[0])["name"] == pod.name
    table = subprocess.run([*command, "--output=table"], capture_output=True, text=True, timeout=LIMIT, check=True).stdout
    assert table.startswith("  NAME ") and "\033" not in table


def test_watching_paints_in_place_until_ctrl_c(bed):
    pod = bed.set(1)[0].start_and_wait()
    screen = status_screen(pod, "--watch", rows=6, NO_COLOR="1")
    screen.read(until="1 voter, 1 healthy")
    pod.sidecar.signal(signal.SIGKILL)
    screen.read(until="cannot connect to the sidecar")
    pod.start_sidecar()
    frames = screen.text.split("\033[H")
    screen.text = ""
    screen.read(until="1 voter, 1 healthy")
    screen.press(b"\x03")
    text, code = screen.end()
    assert code == 0, text
    assert len(frames) > 2 and all(frame.count("\n") < 6 for frame in frames), frames  # nothing scrolls


@pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
def test_a_pods_clients_are_told_from_members(bed, network):
    """Each pod has a network of its own, as in Kubernetes; the client is this machine."""
    pods = network.connect(*bed.set(2, leave="asked"))
    bed.grow(pods)
    with socket.create_connection((pods[0].ip, 2379), timeout=LIMIT) as client:
        ours = client.getsockname()[0]
        screen = lambda: status_screen(pods[1], NO_COLOR="1").end()[0]  # noqa: E731
        wait_until(lambda: re.search(rf"^  {pods[0].name} .* 1  healthy$", screen(), re.MULTILINE), lambda: f"one client at {pods[0].name}: {screen()}")
        said = json.loads(subprocess.run([USHER, "status", f"--plan-dir={pods[0].plan}"], capture_output=True, timeout=LIMIT, check=True).stdout)
        assert said["clients"] == {"connections": 1, "addresses": [{"address": ours, "connections": 1}]}
    assert json.loads(pods[0].probe("/status")[1])["clients"]["addresses"] in (None, [])


@pytest.mark.skipif(not is_possible(), reason="needs root and network namespaces")
def test_any_pod_tells_who_does_not_reach_whom(bed, network):
    """The way between the peer URLs of two members is cut. All three etcds answer, and the third pod is asked. (One of the two may go on counting a
    connection that is gone: etcd's gauge leaks.)"""
    pods = network.connect(*bed.set(3, leave="asked"))
    network.part(*pods)
    bed.grow(pods)
    ids = [f"{pod.member_id:x}" for pod in pods]

    def matrix():
        said = json.loads(subprocess.run([USHER, "status", f"--plan-dir={pods[2].plan}"], capture_output=True, timeout=LIMIT, check=True).stdout)
        rows = {member["id"]: member["reaches"] for member in said["cluster"]["members"]}
        return [[(rows[one] or {}).get(other) for other in ids if other != one] for one in ids]

    wait_until(lambda: matrix() == [[True, True]] * 3, lambda: f"all reach each other: {matrix()}")
    assert "reach" not in status_screen(pods[2], NO_COLOR="1").end()[0]
    network.swallow(pods[0], pods[1].peer_side)
    cut = [[False, True], [False, True], [True, True]]
    wait_until(lambda: (now := matrix()) == cut or (now[2] == [True, True] and [now[0], now[1]] in ([cut[0], cut[2]], [cut[2], cut[1]])),
               lambda: f"two do not reach each other: {matrix()}")
    seen, text = matrix(), status_screen(pods[2], NO_COLOR="1").end()[0]
    for row, words in enumerate(("etcd-0 cannot reach etcd-1", "etcd-1 cannot reach etcd-0")):
        if not seen[row][0]:
            assert re.search(f"^network   {words}$", text, re.MULTILINE), text
            assert words in page_of(pods[2])
    network.let_through(pods[0], pods[1].peer_side)
    wait_until(lambda: matrix() == [[True, True]] * 3, lambda: f"they do again: {matrix()}")
