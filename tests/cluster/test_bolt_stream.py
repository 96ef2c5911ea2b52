"""The streaming check of a database, compared with the walk on disk, on a database that etcd wrote and on copies with seeded damage."""
import base64
import random
import struct
import subprocess

from bed.bed import USHER, built_tool
from bed.client import call, encode


def write_and_compact(pod, chance):
    """Leaves branches, overflow pages, inline buckets, and free pages with stale contents."""
    for _ in range(3):
        for _ in range(10):
            sizes = {chance.randrange(300): chance.choice([0, 50, 50, 300, 1500, 9000]) for _ in range(40)}
            puts = [{"request_put": {"key": encode(f"key-{key}"), "value": base64.b64encode(chance.randbytes(size)).decode()}} for key, size in sizes.items()]
            call(pod.client, "/v3/kv/txn", {"success": puts})
        call(pod.client, "/v3/lease/grant", {"TTL": 600})
        revision = call(pod.client, "/v3/kv/deleterange", {"key": encode("key-1"), "range_end": encode("key-2")})["header"]["revision"]
        call(pod.client, "/v3/kv/compaction", {"revision": revision, "physical": True})


def pages_in_use(database):
    """Returns the page size, the first pages of all reachable nodes, and their overflow pages."""
    size, _, root = struct.unpack_from("<IIQ", database, 24)
    first, overflow, todo = set(), set(), [root]
    while todo:
        page = todo.pop()
        kind, count, more = struct.unpack_from("<HHI", database, page * size + 8)
        first.add(page)
        overflow.update(range(page + 1, page + 1 + more))
        for at in range(page * size + 16, page * size + 16 + 16 * count, 16):
            flags, position, key_size = struct.unpack_from("<III", database, at)
            child_at = at + 8 if kind == 1 else at + position + key_size if flags & 1 else None
            if child_at is not None and any(database[child_at:child_at + 8]):
                todo.append(struct.unpack_from("<Q", database, child_at)[0])
    return size, first, overflow


def test_agrees_with_the_walk_on_disk(bed):
    tool, chance, file = built_tool("bolt_tool"), random.Random(1), bed.folder / "snapshot.db"
    pod, = bed.grow(bed.set(1))
    write_and_compact(pod, chance)
    subprocess.run([USHER, "snapshot", file, f"--endpoints=http://{pod.client}"], check=True, timeout=60)
    pod.kill()
    sound = file.read_bytes()
    size, first, overflow = pages_in_use(sound)
    free = set(range(2, len(sound) // size)) - first - overflow
    assert min(len(first), len(overflow), len(free)) >= 10

    def verdicts(at, replacement):
        with open(file, "r+b", buffering=0) as damaged:
            damaged.seek(at)
            damaged.write(replacement)
            found = subprocess.check_output([tool, file], text=True, timeout=60).split()[:2]
            damaged.seek(at)
            damaged.write(sound[at:at + len(replacement)])
        return found

    assert subprocess.check_output([tool, file, pod.data / "member/snap/db"], text=True, timeout=60).split() == ["sound"] * 4
    for pages, expected in (first, "damaged"), (free, "sound"):
        for page in chance.choices(sorted(pages), k=10):
            other = chance.choice(sorted(first - {page}))
            for replacement in bytes(size), chance.randbytes(size), sound[other * size:(other + 1) * size]:
                assert verdicts(page * size, replacement) == [expected, expected], page
    for page in chance.choices(sorted(first), k=40):
        at = page * size + chance.randrange(48)
        assert verdicts(at, bytes([sound[at] ^ 1 << chance.randrange(8)])) != ["sound", "damaged"], at
    assert ["damaged", "sound"] in [verdicts(page * size, bytes(size)) for page in sorted(overflow)[:10]], "only the stream reads overflow pages"
