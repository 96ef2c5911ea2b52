"""A writing and a watching client that outlive restores: they log in again, and record what they were told."""
import collections
import contextlib
import http.client
import json
import threading
import time

from release import client, encode

Write = collections.namedtuple("Write", "key at revision cluster")
PREFIX = {"key": encode("key-"), "range_end": encode("key.")}
FAILURES = (OSError, RuntimeError, http.client.HTTPException, ValueError)


class Client(threading.Thread):
    """Keeps one connection to one member, and moves on to the next after any failure. `addresses` returns the members of the moment."""

    timeout_s = 2.0

    def __init__(self, addresses, password=None):
        super().__init__(daemon=True)
        self.addresses, self.password = addresses, password
        self.stopped, self.connection, self.headers = threading.Event(), None, {}

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopped.set()
        self.join(30)

    def run(self):
        turn = 0
        while not self.stopped.wait(0.1):
            addresses, turn = self.addresses(), turn + 1
            if addresses:
                with contextlib.suppress(*FAILURES), contextlib.closing(self.connect(addresses[turn % len(addresses)])):
                    self.log_in()
                    self.work()

    def connect(self, address):
        self.connection = (http.client.HTTPSConnection(address, timeout=self.timeout_s, context=client.TLS[0]) if client.TLS else
                           http.client.HTTPConnection(address, timeout=self.timeout_s))
        return self.connection

    def log_in(self):
        self.headers = {}
        if self.password is not None:
            self.headers = {"Authorization": json.load(self.post("auth/authenticate", {"name": "root", "password": self.password}))["token"]}

    def post(self, path, body):
        self.connection.request("POST", f"/v3/{path}", json.dumps(body), self.headers)
        reply = self.connection.getresponse()
        if reply.status != 200:
            raise RuntimeError(reply.read().decode(errors="replace"))
        return reply


class RecordingWriter(Client):
    """`writes` has each acknowledged write, in order. No key is used twice."""

    def __init__(self, addresses, password=None, pause_s=0.04):
        super().__init__(addresses, password)
        self.writes, self.attempts, self.pause_s = [], 0, pause_s

    def work(self):
        while not self.stopped.wait(self.pause_s):
            self.attempts += 1
            key = f"key-{self.attempts:08d}"
            header = json.load(self.post("kv/put", {"key": encode(key), "value": encode(key)}))["header"]
            self.writes.append(Write(key, time.monotonic(), int(header["revision"]), int(header["cluster_id"])))


class Watcher(Client):
    """Works like a Kubernetes informer: it lists, watches from the next revision, and lists again only when that revision is compacted.

    `revisions` has the revision of each list and each event. If etcd's revision went back, the watch would stay silent.
    """

    timeout_s = 5.0

    def __init__(self, addresses, password=None):
        super().__init__(addresses, password)
        self.revisions, self.compactions, self.must_list = [], 0, True

    def work(self):
        if self.must_list:
            self.revisions.append(int(json.load(self.post("kv/range", {**PREFIX, "count_only": True}))["header"]["revision"]))
            self.must_list = False
        for line in self.post("watch", {"create_request": {**PREFIX, "start_revision": self.revisions[-1] + 1}}):
            result = json.loads(line).get("result", {"canceled": True})
            self.revisions.extend(int(event["kv"]["mod_revision"]) for event in result.get("events", []))
            if "compact_revision" in result:
                self.compactions, self.must_list = self.compactions + 1, True
            if result.get("canceled") or self.stopped.is_set():
                return
