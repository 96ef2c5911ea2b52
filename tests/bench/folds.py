"""The fold: its speed against a replay through etcd, and its memory and time at a large size and at a tenth of that.

The backups are written here, in the stored format, because etcd would take far longer to produce them than the fold takes to read them."""
import gzip
import os
import random
import re
import shutil
import socket
import struct
import subprocess
import time
from pathlib import Path

from bed.bed import USHER, etcd_binary
from bed.process import wait_until
from history_workload import assert_keys, restored, state_at
from measure import Run, middle, processor_ms

MEMORY_MIB = 64
SEGMENT_BYTES = 8 << 20
LARGE_VALUE_BYTES = 1_500_000
TIME, TIME_MS = "20260101T000000Z", 1767225600000


def varint(number):
    encoded = bytearray()
    while number >= 0x80:
        encoded.append(number & 0x7f | 0x80)
        number >>= 7
    return bytes(encoded) + bytes([number])


def field(number, value):
    return bytes([number << 3 | 2]) + varint(len(value)) + value if isinstance(value, bytes) else bytes([number << 3]) + varint(value)


class Backup:
    """A backup location with one snapshot. A revision is a list of (key, value); the value None deletes."""

    def __init__(self, folder, snapshot, revision):
        self.folder, self.revision, self.cluster, self.versions = folder, revision, 0xc1, {}
        self.changes = folder / f"changes-{self.cluster:016x}"
        self.changes.mkdir(parents=True)
        os.link(snapshot, folder / f"etcd-{TIME}-{revision}-{self.cluster:016x}.db")

    def encode(self, key, value):
        if value is None:
            self.versions.pop(key, None)
            return field(5, field(1, key) + field(3, self.revision))
        created, version = self.versions.get(key, (self.revision, 0))
        self.versions[key] = created, version + 1
        return field(4, field(1, key) + field(2, created) + field(3, self.revision) + field(4, version + 1) + field(5, value))

    def write_segment(self, first, records):
        content = b"".join([field(1, 1), field(2, self.cluster), field(3, TIME_MS), *records, field(8, len(records))])
        (self.changes / f"{first:019}-{self.revision:019}-{TIME}.gz").write_bytes(gzip.compress(content, 1))

    def add(self, revisions):
        first, records, size = self.revision + 1, [], 0
        for changes in revisions:
            self.revision += 1
            encoded = [self.encode(*change) for change in changes]
            records += encoded
            size += sum(map(len, encoded))
            if size >= SEGMENT_BYTES:
                self.write_segment(first, records)
                first, records, size = self.revision + 1, [], 0
        if records:
            self.write_segment(first, records)
        return self

    def command(self, out):
        out.unlink(missing_ok=True)  # --write replaces no file
        return [USHER, "snapshot", f"file:{self.folder}", f"--to-revision={self.revision}", f"--write={out}"]


class Transactions:
    """A minimal gRPC client, so that neither the JSON gateway nor a Python library slows the replay down."""
    DATA, HEADERS, SETTINGS, PING, WINDOW_UPDATE, END_STREAM, END_HEADERS, ACK = 0, 1, 4, 6, 8, 1, 4, 1

    def __init__(self, address):
        host, port = address.split(":")
        self.socket, self.stream = socket.create_connection((host, int(port)), timeout=60), -1
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.replies = self.socket.makefile("rb")
        headers = {":method": "POST", ":scheme": "http", ":path": "/etcdserverpb.KV/Txn", ":authority": address, "content-type": "application/grpc"}
        self.headers = b"".join(b"\0" + b"".join(bytes([len(text)]) + text.encode() for text in header) for header in headers.items())
        self.socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + self.frame(self.SETTINGS, 0, 0, b"") +
                            self.frame(self.WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30)))

    @staticmethod
    def frame(kind, flags, stream, payload):
        return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload

    def commit(self, changes):
        request = b"".join(field(2, field(3, field(1, key)) if value is None else field(2, field(1, key) + field(2, value))) for key, value in changes)
        self.stream += 2
        self.socket.sendall(self.frame(self.HEADERS, self.END_HEADERS, self.stream, self.headers) +
                            self.frame(self.DATA, self.END_STREAM, self.stream, struct.pack(">BI", 0, len(request)) + request))
        while True:
            head, flags, _ = struct.unpack(">IBI", self.replies.read(9))
            kind, payload = head & 0xff, self.replies.read(head >> 8)
            if kind == self.HEADERS and flags & self.END_STREAM:
                return
            if kind in (self.SETTINGS, self.PING) and not flags & self.ACK:
                self.socket.sendall(self.frame(kind, self.ACK, 0, payload if kind == self.PING else b""))


def random_revisions(count):
    chance, live = random.Random(1), set()
    for _ in range(count):
        key = b"/registry/pods/%08d" % chance.randrange(count // 5)
        deletes = key in live and chance.random() < 0.1
        (live.remove if deletes else live.add)(key)
        yield [(key, None if deletes else chance.randbytes(250).hex().encode())]


def against_replay(table, figure, bed, pod, empty, count):
    revisions, out = list(random_revisions(count)), bed.folder / "folded.db"
    backup = Backup(bed.folder / "speed", empty, 1).add(revisions)
    folds = [Run(backup.command(out)) for _ in range(3)]
    etcd, began, cpu_before_ms = Transactions(pod.client), time.perf_counter(), processor_ms(pod.etcd)
    for changes in revisions:
        etcd.commit(changes)
    wall_ms, cpu_ms = (time.perf_counter() - began) * 1000, processor_ms(pod.etcd) - cpu_before_ms
    expected = state_at(pod.client)
    with restored(bed, out) as address:
        assert_keys(state_at(address), expected)
    for what, ours, theirs in ("time", [run.wall_ms for run in folds], wall_ms), ("CPU", [run.cpu_ms for run in folds], cpu_ms):
        table.add(figure, f"fold of {count:,} changes, against their replay: {what}", ours, [theirs], theirs / middle(ours), 20, at_least=True, unit="ms")


def measure(command):
    """Returns the peak RSS in MiB and the CPU time in ms. The fold maps no file, so all its other memory can be reclaimed."""
    def has_exited():
        nonlocal peak_kib
        found = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())
        peak_kib = int(found[1]) if found else peak_kib
        return not found
    peak_kib = 0  # ru_maxrss would include this interpreter's memory from before the exec
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        wait_until(has_exited, "the fold ends", limit=1800, every=0.005)
        _, status, usage = os.wait4(process.pid, 0)
    assert status == 0, command
    return peak_kib / 1024, (usage.ru_utime + usage.ru_stime) * 1000


def assert_key_count(bed, file, count):
    status = Run([etcd_binary(bed.version, "etcdutl"), "snapshot", "status", file, "--write-out=json"]).output
    assert int(re.search(r'"totalKey":(\d+)', status)[1]) == count, status


def sizes(bed, empty, keys, values):
    """Yields the name, the backup and the output file of each case. The result of the first is the snapshot of the second."""
    folder, chance = bed.folder / "sizes", random.Random(2)
    names = [b"/registry/pods/%032x" % chance.getrandbits(128) for _ in range(keys)]
    puts = Backup(folder / "keys", empty, 1).add([(key, key * 2) for key in names[first:first + 100]] for first in range(0, keys, 100))
    yield f"{keys:,} keys", puts, folder / "keys.db"
    assert_key_count(bed, folder / "keys.db", keys)
    delete = Backup(folder / "delete", folder / "keys.db", puts.revision).add([[(key, None) for key in sorted(names)]])
    yield f"one delete of {keys:,} keys", delete, folder / "out.db"
    assert_key_count(bed, folder / "out.db", 0)
    large = Backup(folder / "values", empty, 1).add([(key, chance.randbytes(LARGE_VALUE_BYTES))] for key in names[:values])
    yield f"{values} values of 1.5 MB", large, folder / "out.db"
    assert_key_count(bed, folder / "out.db", values)
    shutil.rmtree(folder)


def scaling(table, figure, bed, empty, keys, values):
    tenth = [[measure(backup.command(out))[1] for _ in range(3)] for _, backup, out in sizes(bed, empty, keys // 10, values // 10)]
    for number, (name, backup, out) in enumerate(sizes(bed, empty, keys, values)):
        peaks_mib, cpu_ms = zip(*(measure(backup.command(out)) for _ in range(3)))
        table.add(figure, f"fold of {name}: peak RSS", peaks_mib, "", max(peaks_mib), MEMORY_MIB, unit="MiB")
        # The lowest counts: the kernel's cost of growing its page cache varies by more than the fold's own time.
        table.add(figure, f"fold of {name}, against a tenth: CPU", cpu_ms, tenth[number], min(cpu_ms) / min(tenth[number]), 12, unit="ms")


def folds(table, fresh_bed, quick, figure="r"):
    with fresh_bed("3.6") as bed:
        pod, = bed.set(1)
        pod.start_and_wait()
        empty = bed.folder / "empty.db"
        Run([USHER, "snapshot", empty, f"--endpoints=http://{pod.client}"])
        against_replay(table, figure, bed, pod, empty, 10_000 if quick else 100_000)
        scaling(table, figure, bed, empty, *((100_000, 50) if quick else (1_000_000, 500)))
