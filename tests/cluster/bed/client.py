"""etcd's JSON gateway for the tests, and a client that writes all the time and remembers what was acknowledged."""
import base64
import http.client
import json
import os
import threading
import time

from .process import IS_CROWDED, unless_refused, wait_until

HEADERS = {}  # added to each request: a token, where etcd's auth is on
HEADERS_OF = {}  # the same for one address alone, instead: members of 3.4 and later ones take no token of each other
ROOT_PASSWORD = []  # at most one: with it, a request that lacks a valid token logs in as root at that member, and is repeated
TLS = []  # at most one ssl.SSLContext: members that speak TLS are asked with it
# A request without a token and without an Accept header runs as the common name of etcd's own certificate, which is no user.
NO_SUCH_USER = "user name not found"
# Between two writes. At the full rate one client and its cluster take half a processor: too much where many run side by side.
PAUSE_S = 0.04 if IS_CROWDED else 0.005


def call(address, path, body=None, timeout=5.0):
    """POST to one member. Raises OSError when it does not answer, RuntimeError with etcd's words when it refuses."""
    try:
        return post(address, path, body, timeout)
    except RuntimeError as error:
        if not ROOT_PASSWORD or not any(text in str(error) for text in ("invalid auth token", "user name is empty", "permission denied",
                                                                        "revision of auth store is old", NO_SUCH_USER)):
            raise
    HEADERS_OF.pop(address, None)
    login = {"Authorization": post(address, "/v3/auth/authenticate", {"name": "root", "password": ROOT_PASSWORD[0]}, timeout)["token"]}
    HEADERS_OF[address] = login
    return post(address, path, body, timeout, login)  # a writer that logs in at the same moment removes the entry


def post(address, path, body, timeout, headers=None):
    host, port = address.rsplit(":", 1)
    host = host.strip("[]")
    connection = http.client.HTTPSConnection(host, int(port), timeout=timeout, context=TLS[0]) if TLS else \
        http.client.HTTPConnection(host, int(port), timeout=timeout)
    try:
        connection.request("POST", path, json.dumps(body or {}), {"Content-Type": "application/json", **(headers or HEADERS_OF.get(address, HEADERS))})
        reply = connection.getresponse()
        text = reply.read()
        if reply.status != 200:
            raise RuntimeError(text.decode(errors="replace"))
        return json.loads(text)
    except http.client.HTTPException as error:
        raise OSError(str(error)) from error
    finally:
        connection.close()


def encode(data):
    return base64.b64encode(data if isinstance(data, bytes) else data.encode()).decode()


class Writer(threading.Thread):
    """Puts key after key, at any member that answers; `acknowledged` holds what etcd said yes to."""

    def __init__(self, addresses, pause=PAUSE_S, api="/v3"):
        super().__init__(daemon=True)
        self.api = api  # /v3beta up to etcd 3.3, which later ones know, too
        self.addresses, self.pause = addresses, pause  # `addresses` is a function: the pods of the moment
        self.acknowledged, self.failures, self.longest_gap = [], 0, 0.0
        self.stopped = threading.Event()
        self.last = None

    def put(self, address, key):
        call(address, f"{self.api}/kv/put", {"key": encode(key), "value": encode(key)}, timeout=2.0)

    def run(self):
        number = turn = 0
        while not self.stopped.is_set():
            addresses = self.addresses()
            key = f"key-{number:08d}"
            try:
                self.put(addresses[turn % len(addresses)], key)
            except (OSError, RuntimeError, ZeroDivisionError):
                self.failures += 1
                turn += 1
                number += 1  # not acknowledged: it may or may not be there, so its key is not used again
                if turn % max(len(addresses), 1) == 0:  # or it takes a whole processor while all refuse
                    time.sleep(self.pause)
                continue
            now = time.monotonic()
            if self.last is not None:
                self.longest_gap = max(self.longest_gap, now - self.last)
            self.last = now
            self.acknowledged.append(key)
            number += 1
            time.sleep(self.pause)

    def stop(self):
        self.stopped.set()
        self.join(30)

    @classmethod
    def stop_all(cls):
        """At a test's end: one that failed did not stop its own, and the next test gets the same addresses."""
        for thread in threading.enumerate():
            if isinstance(thread, cls):
                thread.stop()


def put_large(address, key, size):
    """Creates a key with this many random bytes, and returns its revision.

    On a busy machine, etcd's own request timeout can expire first. It still applies the put, so the request is not repeated."""
    try:
        call(address, "/v3/kv/put", {"key": encode(key), "value": base64.b64encode(os.urandom(size)).decode()}, timeout=120)
    except RuntimeError as error:
        if "request timed out" not in str(error):
            raise

    def read():
        return call(address, "/v3/kv/range", {"key": encode(key), "keys_only": True}, timeout=20).get("kvs")
    stored, = wait_until(lambda: unless_refused(read), f"etcd has applied the put of {key}")
    return int(stored["mod_revision"])


def read_keys(address, api="/v3"):
    """All keys, in pages, by quorum reads."""
    keys, start = set(), "\0"
    while True:
        reply = call(address, f"{api}/kv/range", {"key": encode(start), "range_end": encode("\0"), "limit": 2000, "keys_only": True}, timeout=20)
        page = [base64.b64decode(item["key"]).decode() for item in reply.get("kvs", [])]
        keys.update(page)
        if not reply.get("more"):
            return keys
        start = page[-1] + "\0"
