"""The database's contents: values of 0.5 to 6 kB, cut from JSON with random names, IDs and tokens, as in Kubernetes objects."""
import base64
import concurrent.futures
import json
import random
import struct
import subprocess

from bed.client import call, encode

PREFIX, KEYS_PER_BATCH, VALUE_BYTES = "data/", 1000, (500, 6000)
SNAPSHOT_COUNT = 20
# With etcd's defaults, the WAL and the Raft log in memory would each hold all of these large transactions.
FILL_FLAGS = ["--unsafe-no-fsync", f"--max-txn-ops={KEYS_PER_BATCH}", "--max-request-bytes=8000000", f"--snapshot-count={SNAPSHOT_COUNT}",
              "--snapshot-catchup-entries=1"]


def corpus(rng):
    """Far larger than the window of gzip, which therefore gains nothing from its reuse."""
    return json.dumps([{
        "metadata": {"name": f"worker-{rng.randbytes(5).hex()}", "namespace": f"team-{rng.randrange(200)}", "uid": rng.randbytes(16).hex(),
                     "resourceVersion": str(rng.randrange(10**9)), "labels": {"app.kubernetes.io/name": f"service-{rng.randrange(900)}"}},
        "spec": {"image": f"registry.example/worker@sha256:{rng.randbytes(32).hex()}", "imagePullPolicy": "IfNotPresent",
                 "token": base64.b64encode(rng.randbytes(48)).decode(), "resources": {"requests": {"cpu": f"{rng.randrange(2000)}m"}}},
        "status": {"phase": "Running", "podIP": f"10.0.{rng.randrange(256)}.{rng.randrange(256)}"},
    } for _ in range(20_000)]).encode()


def field(number, content):
    """A length-delimited protobuf field of less than 16 KiB."""
    high, low = divmod(len(content), 128)
    return bytes([number << 3 | 2, *([low | 128, high] if high else [low])]) + content


def transaction(batch, text, rng):
    """A TxnRequest with one put for each key of the batch."""
    operations = []
    for number in range(KEYS_PER_BATCH):
        start = rng.randrange(len(text) - max(VALUE_BYTES))
        put = field(1, f"{PREFIX}{batch:06d}/object-{number:04d}".encode()) + field(2, text[start:start + rng.randrange(*VALUE_BYTES)])
        operations.append(field(2, field(2, put)))
    return b"".join(operations)


def commit(pod, request):
    """Uses gRPC, because the JSON gateway would spend most of the time on decoding."""
    done = subprocess.run(["curl", "-sS", "--noproxy", "*", "--http2-prior-knowledge", "--include", "-H", "Content-Type: application/grpc",
                           "--data-binary", "@-", f"http://{pod.client}/etcdserverpb.KV/Txn"],
                          input=struct.pack(">BI", 0, len(request)) + request, capture_output=True, timeout=120)
    assert b"grpc-status: 0" in done.stdout, f"etcd refused a transaction: {done.stdout[:300]} {done.stderr}"


def database_bytes(pod):
    return int(call(pod.client, "/v3/maintenance/status", timeout=60)["dbSize"])


def fill(pod, size_bytes):
    """Needs FILL_FLAGS. Returns the number of keys."""
    rng, batches = random.Random(0), 0
    text = corpus(rng)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        while database_bytes(pod) < size_bytes:
            list(pool.map(lambda request: commit(pod, request), (transaction(batches + i, text, rng) for i in range(2))))
            batches += 2
    for _ in range(2 * SNAPSHOT_COUNT):  # so that no restart replays a large transaction
        call(pod.client, "/v3/kv/put", {"key": encode("filled")}, timeout=60)
    return batches * KEYS_PER_BATCH


def prefix_range(prefix):
    return {"key": encode(prefix), "range_end": encode(prefix + "\x7f")}


def count_keys(pod):
    return int(call(pod.client, "/v3/kv/range", {**prefix_range(PREFIX), "count_only": True}, timeout=120).get("count", 0))


def fragment(pod, keys):
    """Deletes and compacts a sixth of the keys, because `defrag` skips a database that is 90 % in use. Returns the number of remaining keys."""
    for batch in range(0, keys // KEYS_PER_BATCH, 6):
        reply = call(pod.client, "/v3/kv/deleterange", prefix_range(f"{PREFIX}{batch:06d}/"), timeout=60)
        keys -= KEYS_PER_BATCH
    call(pod.client, "/v3/kv/compaction", {"revision": reply["header"]["revision"], "physical": True}, timeout=900)
    return keys


def is_fragmented(pod):
    call(pod.client, "/v3/kv/put", {"key": encode("filled")})  # etcd counts its free pages when it commits
    status = pod.status()
    return int(status["dbSizeInUse"]) < 0.87 * int(status["dbSize"])
