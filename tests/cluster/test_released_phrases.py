"""The plugin of the first release decides by matching these phrases in the agent's text output. It is still installed, so they must not change."""
import contextlib
import os
import re
import shlex
import socket
import subprocess

import pytest
from bed.process import wait_until
from bed.restore import put_on_disk
from bed.stateful_set import environment_of


def output_of(pod, *words, stdin=b"", **env):
    return subprocess.run([pod.usher, *words], env={"PATH": os.environ["PATH"], **environment_of(pod), "USHER_LOG_FORMAT": "text", **env}, input=stdin,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120).stdout.decode()


def terminal_output_of(pod, *words):
    return subprocess.run(["script", "-qc", shlex.join(map(str, [pod.usher, *words])), "/dev/null"], env={"PATH": os.environ["PATH"], **environment_of(pod)},
                          stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120).stdout


def assert_matches(pattern, output):
    assert re.search(pattern, output, re.MULTILINE), output


@contextlib.contextmanager
def silent_url(address):
    """Linux drops connection attempts while the accept queue is full."""
    with socket.create_server((address, 0), backlog=0) as server, socket.create_connection(server.getsockname()):
        yield f"http://{address}:{server.getsockname()[1]}"


def check_migration_phrases(bed, pod):
    with silent_url(bed.address(100)) as url:
        unreachable = output_of(pod, "preflight", f"--reach={url}")
    assert_matches(r"\(silent\)", unreachable)
    assert_matches(r"^To mend before the move: ", unreachable)
    assert_matches(r"^Nothing stops the move;", output_of(pod, "preflight", f"--reach={pod.peer}"))
    target = bed.pod("etcd-0", "east", join=[pod], bootstrap="never")
    target.new_life()
    assert_matches(rf"^Our peer port is open.*--reach={target.peer}$", output_of(target, "preflight", "--listen-for=1s"))
    plan = output_of(target, "move", "source=3:3:agent", "ready=etcd-0/,etcd-1/,etcd-2/", "target=0:3:agent", "--dry-run")
    assert_matches(r"old side", plan)
    assert_matches(r"new side", plan)
    assert_matches(r"files are (no larger than they have to be|small)", output_of(pod, "shrink"))
    assert_matches(r"^who was to go is out", output_of(pod, "retire", "--other-side"))
    assert_matches(r"^the selected members have been removed", output_of(pod, "remove-member", "--other-side"))
    assert_matches(r"all voters hold the same keys", output_of(pod, "verify"))


def check_snapshot_phrases(bed, pod):
    file = bed.folder / "snapshot.db"
    output_of(pod, "snapshot", file)
    assert_matches(r"etcd-usher receive: .*is no whole snapshot", output_of(pod, "receive", stdin=file.read_bytes()[:-100]))
    assert_matches(r"^file:/", output_of(pod, "receive", stdin=file.read_bytes()))
    checked = output_of(pod, "snapshot", f"file:{file}", "--check", USHER_DATA_DIR="/proc")  # a file system without free blocks
    assert_matches(rf"^file:{file} is whole: [0-9.]* [kM]B, ", checked)
    assert_matches(r"warning: there is no room to restore it here", checked)
    assert "--check: no such flag" not in checked, "the plugin would take this agent for one that cannot check"
    assert_matches(r"--checked: no such flag", output_of(pod, "snapshot", f"file:{file}", "--checked"))


@pytest.mark.one_version
def test_phrases_that_the_first_plugin_matches(bed):
    first, second, third = pods = bed.grow(bed.set(3))
    check_migration_phrases(bed, first)
    check_snapshot_phrases(bed, first)
    put_on_disk(pods, "kept")
    member = first.member_id
    third.kill()
    wait_until(lambda: re.search(r"^this pod gets", output_of(first, "move", "network"), re.MULTILINE), "the silent member is named")
    second.kill()
    rescue = output_of(first, "rescue", f"--gone={second.name},{third.name}")
    assert_matches(rf"^{first.name} \({member:x}, .*: its volume has the newest data that is left\. ", rescue)


@pytest.mark.one_version
def test_the_phrases_are_omitted_where_no_plugin_reads_them(bed):
    pod = bed.set(1)[0].start_and_wait()
    file = bed.folder / "snapshot.db"
    output_of(pod, "snapshot", file)
    assert_matches(r"^defragmentation is complete$", output_of(pod, "defrag"))
    assert_matches(r"^defragmentation is complete$", output_of(pod, "shrink", "--output=json"))
    assert_matches(r"^Passed: no check blocks", terminal_output_of(pod, "preflight", f"--reach={pod.peer}"))
    with silent_url(bed.address(100)) as url:
        assert_matches(r"^Checks that block the migration: 1;", terminal_output_of(pod, "preflight", f"--reach={url}"))
    assert_matches(r"^The snapshot is intact", terminal_output_of(pod, "snapshot", file, "--check"))
    file.write_bytes(file.read_bytes()[:-100])
    assert_matches(r"snapshot.db is truncated or corrupt", output_of(pod, "snapshot", file, "--check"))
