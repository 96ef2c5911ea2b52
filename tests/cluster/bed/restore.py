"""What the restore scenarios share: a fixture for StatefulSets, and the facts by which a restore is judged."""
import contextlib
import dataclasses
import re
import shlex

import pytest

from .client import call, encode, read_keys
from .kubectl import Kubectl
from .process import wait_until
from .stateful_set import StatefulSet

COMPLETE = (0, "restore-complete")


@pytest.fixture(name="deploy")
def deploy_fixture(bed):
    """deploy(PODS) returns a StatefulSet with 0 replicas; its attribute `kubectl` runs the plugin."""
    with contextlib.ExitStack() as cleanup:
        def deploy(pods, api_address=None, **options):
            stateful_set = StatefulSet(pods, api_address or bed.address(200), **options)
            cleanup.callback(stateful_set.close)
            stateful_set.kubectl = cleanup.enter_context(contextlib.closing(Kubectl(stateful_set)))
            return stateful_set
        yield deploy


def put(pod, key):
    """Returns the revision of the write."""
    return int(call(pod.client, "/v3/kv/put", {"key": encode(key), "value": encode(key)}, timeout=20)["header"]["revision"])


def put_on_disk(pods, key):
    """Returns when the write is in the database file of every pod. etcd commits in batches, and a second batch begins when the first is complete.

    That second batch has the key "KEY-flushed", whose revision is returned. Its commit may still be incomplete."""
    for written in (key, f"{key}-flushed"):
        revision = put(pods[0], written)
        wait_until(lambda: all(written.encode() in (pod.data / "member/snap/db").read_bytes() for pod in pods), f"{written} is on every disk")
    return revision


def save_snapshot(stateful_set, name):
    file = stateful_set.bed.folder / name
    saved = stateful_set.exec(stateful_set.pods[0], "snapshot", file)
    assert saved.returncode == 0, saved.stderr
    return file


def archives_of(pod):
    return sorted(pod.data.glob("usher-archive-*-replaced-*"))


def is_archived(pod, key):
    return any(key.encode() in (archive / "member/snap/db").read_bytes() for archive in archives_of(pod))


def staged_files(pods):
    return [path for pod in pods for pattern in (".usher-request*", ".usher-restore*", ".usher-tried") for path in pod.data.glob(pattern)]


def printed_command(text):
    """The arguments of the last `kubectl usher` command in a message."""
    return shlex.split(re.findall(r"kubectl usher ([^`\n]*)", text)[-1])


@dataclasses.dataclass(frozen=True)
class Cluster:
    id: str
    revision: int

    @classmethod
    def of(cls, pod):
        header = call(pod.client, "/v3/kv/range", {"key": encode("any"), "count_only": True}, timeout=20)["header"]
        return cls(f"{int(header['cluster_id']):x}", int(header["revision"]))


def assert_replaced(old, pods, has=(), lacks=()):
    """Exactly these pods are the voters of a new cluster, which has the right keys and accepts writes. Does not wait: success was reported."""
    new, members = Cluster.of(pods[0]), pods[0].bed.members(pods[0])
    assert new.id != old.id and {Cluster.of(pod).id for pod in pods} == {new.id}, (old, new)
    assert sorted(member["peerURLs"][0] for member in members if not member.get("isLearner")) == sorted(pod.peer for pod in pods), members
    assert new.revision > old.revision or pods[0].version == "3.4", (old, new)  # etcd 3.4 cannot raise revisions
    keys = read_keys(pods[-1].client)
    assert set(has) <= keys and not set(lacks) & keys, keys
    put(pods[-1], "accepted")
    return Cluster.of(pods[0])


@contextlib.contextmanager
def nothing_changes(stateful_set):
    """No request is stored, no process restarts, no data is archived, and no staged snapshot is left."""
    def state():
        return ([stateful_set.record.get(key) for key in ("cluster-id", "restore", "permit")], len(stateful_set.kubectl.changes),
                [(pod.uid, archives_of(pod)) for pod in pods])
    pods = stateful_set.pods
    before, staged = state(), set(staged_files(pods))
    running = [pod.etcd for pod in pods if pod.etcd is not None and pod.etcd.is_running]
    yield
    assert state() == before, (before, state())
    assert all(etcd.is_running for etcd in running), "etcd was stopped"
    assert set(staged_files(pods)) <= staged, staged_files(pods)
