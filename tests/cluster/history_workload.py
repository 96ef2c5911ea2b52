"""A seeded random history, and the oracle for everything that reads one: etcd's own keys at a revision.

    workload = Workload(pod.client, seed=1)
    workload.run(200)
    expected = state_at(pod.client, revision)      # before a compaction passes the revision
    assert_snapshot(bed, file, expected, workload.ttls)
"""
import base64
import contextlib
import itertools
import os
import random
import shutil
import subprocess
from typing import NamedTuple

from bed import client
from bed.bed import etcd_binary, unless_refused
from bed.client import call
from bed.process import THRIFTY_GO, Process, wait_until

UNKNOWN_TTL = 60  # what a lease gets that had ended before the backup recorded it
EVERYTHING = {"key": "AA==", "range_end": "AA=="}
TIMEOUT_S = 60
restores = itertools.count()


def b64(data):
    return base64.b64encode(data).decode()


class Record(NamedTuple):
    value: bytes
    create_revision: int
    mod_revision: int
    version: int
    lease: int


class State(NamedTuple):
    revision: int
    keys: dict  # bytes -> Record


def read_range(address, request):
    """Repeats a read that an election has interrupted. Any other error, such as a compacted revision, is raised."""
    def attempt():
        try:
            return call(address, "/v3/kv/range", request, TIMEOUT_S)
        except RuntimeError as error:
            if not any(text in str(error) for text in ("leader changed", "no leader", "request timed out")):
                raise
            return None
    return wait_until(attempt, f"{address} serves a read", TIMEOUT_S)


def state_at(address, revision=0):
    """All keys at a revision; 0 = the newest."""
    keys, start = {}, b"\0"
    while True:
        reply = read_range(address, {**EVERYTHING, "key": b64(start), "revision": revision, "limit": 5000})
        revision = revision or int(reply["header"]["revision"])
        for item in reply.get("kvs", []):
            start = base64.b64decode(item["key"])
            keys[start] = Record(base64.b64decode(item.get("value", "")), *(int(item.get(field, 0)) for field in Record._fields[1:]))
        if not reply.get("more"):
            return State(revision, keys)
        start += b"\0"


def leases_of(address):
    """The granted TTL of each lease."""
    listed = call(address, "/v3/lease/leases", {}, TIMEOUT_S).get("leases", [])
    return {int(lease["ID"]): int(call(address, "/v3/lease/timetolive", lease, TIMEOUT_S)["grantedTTL"]) for lease in listed}


class Workload:
    """Puts, range deletes, transactions and leases. The same seed gives the same history. No lease expires during a test."""

    def __init__(self, address, seed, prefix=b"", large_bytes=200_000):
        self.address, self.chance, self.prefix, self.large_bytes = address, random.Random(seed), prefix, large_bytes
        self.revision = 0  # after the last request
        self.delete_revisions = []  # those of range deletes and revocations
        self.ttls, self.revoked = {}, set()  # every lease that was granted, and those that were revoked since
        self.keys = [prefix + folder + name for folder in (b"/app/", b"/db/", b"\x00\xff/", b"\x1b[31m\n") for name in self.names()]

    def names(self):
        return [b"%d" % number for number in range(20)] + [self.chance.randbytes(length) for length in (1, 2, 9, 17, 300)]

    def call(self, path, body):
        reply = call(self.address, path, body, TIMEOUT_S)
        self.revision = max(self.revision, int(reply["header"]["revision"]))
        return reply

    def live_leases(self):
        return [lease for lease in self.ttls if lease not in self.revoked]

    def put_request(self, key):
        size, = self.chance.choices([0, 10, 300, 2100, 9000, self.large_bytes], [5, 50, 30, 10, 4, 1])
        lease = self.chance.choice(self.live_leases() or [0]) if self.chance.random() < 0.3 else 0
        return {"key": b64(key), "value": b64(self.chance.randbytes(size)), "lease": lease}

    def put(self):
        self.call("/v3/kv/put", self.put_request(self.chance.choice(self.keys)))

    def deleting(self, path, body):
        before = self.revision
        self.call(path, body)
        if self.revision > before > 0:
            self.delete_revisions.append(self.revision)

    def delete(self):
        ordered = sorted(self.keys)
        first = self.chance.randrange(len(ordered))
        last = min(first + self.chance.choice([0, 3, 20]), len(ordered) - 1)
        self.deleting("/v3/kv/deleterange", {"key": b64(ordered[first]), "range_end": b64(ordered[last] + b"\0")})

    def transaction(self):
        def operations():
            keys = self.chance.sample(sorted(set(self.keys)), self.chance.randrange(1, 7))
            return [{"request_put": self.put_request(key)} if self.chance.random() < 0.7 else {"request_delete_range": {"key": b64(key)}} for key in keys]
        exists = {"key": b64(self.chance.choice(self.keys)), "target": "VERSION", "result": "GREATER", "version": 0}
        self.call("/v3/kv/txn", {"compare": [exists], "success": operations(), "failure": operations()})

    def grant(self):
        lease, ttl = self.chance.randrange(1, 2**63), self.chance.randrange(3600, 7200)
        self.call("/v3/lease/grant", {"ID": lease, "TTL": ttl})
        self.ttls[lease] = ttl

    def revoke(self):
        if self.live_leases():
            lease = self.chance.choice(self.live_leases())
            self.deleting("/v3/lease/revoke", {"ID": lease})
            self.revoked.add(lease)

    def run(self, requests):
        """Returns the revision after them."""
        for step in self.chance.choices([self.put, self.transaction, self.delete, self.grant, self.revoke], [55, 25, 10, 6, 4], k=requests):
            step()
        return self.revision


@contextlib.contextmanager
def restored(bed, file, bump=0, version=None):
    """The address of a new etcd, which etcd's own tool has restored from the file. Meanwhile, the tests' client uses no TLS."""
    version, ip, folder = version or bed.version, bed.address(231), bed.folder / f"restored-{next(restores)}"
    peer, address = f"http://{ip}:2380", f"{ip}:2379"
    member = [f"--data-dir={folder}", "--name=new", f"--initial-cluster=new={peer}", f"--initial-advertise-peer-urls={peer}"]
    bumping = [f"--bump-revision={bump}", "--mark-compacted"] if bump else []
    made = subprocess.run([etcd_binary(version, "etcdutl"), "snapshot", "restore", file, *member, *bumping],
                          env={**os.environ, "ETCDCTL_API": "3"}, capture_output=True, text=True, timeout=300)
    assert made.returncode == 0, made.stderr
    tls, client.TLS[:] = client.TLS[:], []
    client.HEADERS_OF[address] = {}
    etcd = Process([etcd_binary(version), *member, f"--listen-peer-urls={peer}", f"--listen-client-urls=http://{address}",
                    f"--advertise-client-urls=http://{address}", "--heartbeat-interval=10", "--election-timeout=100"], folder.with_suffix(".log"), THRIFTY_GO)
    try:
        wait_until(lambda: not etcd.is_running or unless_refused(lambda: call(address, "/v3/kv/range", {"key": "AA=="})), etcd.tail, limit=120)
        assert etcd.is_running, etcd.tail()
        yield address
        assert etcd.is_running, etcd.tail()
    finally:
        etcd.kill()
        client.TLS[:] = tls
        shutil.rmtree(folder)


def assert_keys(found, expected):
    different = sorted(key for key in found.keys.keys() | expected.keys.keys() if found.keys.get(key) != expected.keys.get(key))
    shown = [(key[:40], *(record and (len(record.value), *record[1:]) for record in (found.keys.get(key), expected.keys.get(key)))) for key in different[:5]]
    assert not different, f"{len(different)} keys differ from revision {expected.revision}; (key, found, expected): {shown}"


def assert_survives_maintenance(address):
    """Deletes the keys in steps, with a compaction after each, and defragments. A malformed tree makes etcd panic only then."""
    records = state_at(address).keys
    keys = sorted(records, key=lambda key: records[key].mod_revision)
    left = {*keys, b"maintenance"}
    # One key first: more tombstones would split the last leaf, and so repair a branch that has one child.
    for doomed in keys[-1:], keys[:3], keys[len(keys) // 2:][:100]:
        call(address, "/v3/kv/txn", {"success": [{"request_delete_range": {"key": b64(key)}} for key in doomed]}, TIMEOUT_S)
        compact_after_a_put(address)
        left -= set(doomed) - {b"maintenance"}
    assert set(state_at(address).keys) == left
    call(address, "/v3/kv/deleterange", EVERYTHING, TIMEOUT_S)
    compact_after_a_put(address)
    call(address, "/v3/maintenance/defragment", {}, TIMEOUT_S)
    assert list(state_at(address).keys) == [b"maintenance"]


def compact_after_a_put(address):
    revision = call(address, "/v3/kv/put", {"key": b64(b"maintenance")}, TIMEOUT_S)["header"]["revision"]
    call(address, "/v3/kv/compaction", {"revision": revision, "physical": True}, TIMEOUT_S)


def assert_snapshot(bed, file, expected, ttls=None, bump=0, version=None):
    """Restores the file in a real etcd. Its revision, keys and their leases must be those of `expected`, and it must survive maintenance.
    With `ttls`, a lease must have its granted TTL, or UNKNOWN_TTL. Returns the TTL of each lease. With authentication, set client.ROOT_PASSWORD."""
    with restored(bed, file, bump, version) as address:
        found, leases = state_at(address), leases_of(address)
        assert found.revision == expected.revision + bump
        assert_keys(found, expected)
        assert {record.lease for record in found.keys.values()} - {0} <= set(leases)
        assert ttls is None or all(ttl in (ttls[lease], UNKNOWN_TTL) for lease, ttl in leases.items()), leases
        assert_survives_maintenance(address)
    return leases
