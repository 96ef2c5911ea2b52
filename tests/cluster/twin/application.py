"""An application with one long-lived connection to each member. Each connection writes keys, and renews the application's lease."""
import contextlib
import http.client
import itertools
import json
import threading
import time

from bed.client import encode

USER, PASSWORD, PREFIX = "shop", "shop-password", "/shop/"
LEASE_TTL_S, PAUSE_S = 20, 0.9
RECENT_S = 5  # a member serves if it has acknowledged a write within this time
REJECTED_TOKEN = ("invalid auth token", "revision of auth store is old")


class Connection:
    """To etcd's JSON gateway. It stays open until it fails, and the next call opens it again."""

    def __init__(self, address, tls, timeout_s=30):
        self.http, self.headers = http.client.HTTPSConnection(address, 2379, context=tls, timeout=timeout_s), {}

    def call(self, path, **body):
        """Raises OSError if etcd does not respond, and RuntimeError with etcd's text if it refuses."""
        try:
            self.http.request("POST", f"/v3/{path}", json.dumps(body).encode(), self.headers)
            reply = self.http.getresponse()
            text = reply.read().decode()
        except (OSError, http.client.HTTPException) as error:
            self.close()
            raise OSError(repr(error)) from error
        if reply.status != 200 or not text:
            raise RuntimeError(text)
        return json.JSONDecoder().raw_decode(text)[0]  # of a stream, the first message

    def log_in(self, user, password):
        self.headers = {"Authorization": self.call("auth/authenticate", name=user, password=password)["token"]}

    def close(self):
        self.http.close()


class Client(threading.Thread):
    """keys, served_at  the acknowledged writes, and their times
    logouts          how often etcd has rejected its token
    """

    def __init__(self, pod, tls, lease):
        super().__init__(daemon=True)
        self.pod, self.lease, self.connection = pod, lease, Connection(pod.ip, tls, timeout_s=120)
        self.keys, self.served_at, self.logouts, self.last_error = [], [], 0, ""
        self.stopped = threading.Event()
        self.start()

    def run(self):
        with contextlib.closing(self.connection):
            for number in itertools.count():
                if self.stopped.wait(PAUSE_S):
                    return
                self._attempt(self._write, f"{PREFIX}{self.pod.name}/{number}")
                if number % 3 == 0:
                    self._attempt(self.connection.call, "lease/keepalive", ID=self.lease)

    def _attempt(self, request, *arguments, **fields):
        try:
            if not self.connection.headers:
                self.connection.log_in(USER, PASSWORD)
            request(*arguments, **fields)
        except (OSError, RuntimeError) as error:
            self.last_error = str(error)
            if any(text in self.last_error for text in REJECTED_TOKEN):
                self.logouts += 1
                self.connection.headers = {}

    def _write(self, key):
        self.connection.call("kv/put", key=encode(key), value=encode(key))
        self.keys.append(key)
        self.served_at.append(time.monotonic())

    def was_served_since(self, moment):
        return bool(self.served_at) and self.served_at[-1] > moment

    @property
    def is_served(self):
        return self.was_served_since(time.monotonic() - RECENT_S)

    def seconds_served(self, start, end):
        """The number of seconds between two times in which a write was acknowledged."""
        return len({int(moment) for moment in self.served_at if start < moment < end})
