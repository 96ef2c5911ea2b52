"""A client that writes to the ready pods in turn, as etcd's Go client does, and counts the writes that fail."""
import contextlib
import http.client
import itertools
import json
import ssl
import threading
import time

from release import client, client_address, encode

TIMEOUT_S = 7  # etcd's own request timeout
LOGIN_NEEDED = ("invalid auth token", "user name is empty", "revision of auth store is old", "permission denied")


class CountingWriter:
    """A write has failed if it was sent and not acknowledged. A connection that cannot be opened is only a reconnect.

    A stopping etcd resets a connection whose request it has not read yet, and HTTP/1.1 has no GOAWAY to announce that. So one
    reset for each terminating pod is counted separately, in `reset_at_stop`. So are the writes that Raft rejects during a leadership
    transfer (docs/scaling.md), in `dropped`.

    It uses the TLS context and the password that `bed.client` has at that moment, so a test can change them as a user would.
    """

    def __init__(self, release):
        self.release, self.stopped, self.tokens = release, threading.Event(), {}
        self.acknowledged, self.failed, self.reconnects, self.longest_gap = [], [], 0, 0.0
        self.reset_at_stop, self.dropped = set(), 0
        self.addresses, self.prefix = release.addresses(), f"key-{time.time_ns()}"
        self.threads = [threading.Thread(target=work, daemon=True) for work in (self.follow_pods, self.write)]
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.stopped.set()
        for thread in self.threads:
            thread.join(60)

    def follow_pods(self):
        while not self.stopped.wait(0.5):
            with contextlib.suppress(RuntimeError):
                self.addresses = [client_address(pod) for pod in self.release.pods().values() if is_ready(pod)] or self.addresses

    def write(self):
        last = time.monotonic()
        for number in itertools.count():
            if self.stopped.wait(0.04):
                break
            addresses, key = self.addresses, f"{self.prefix}-{number}"
            if self.put(addresses[number % len(addresses)], key):
                self.acknowledged.append(key)
                self.longest_gap, last = max(self.longest_gap, time.monotonic() - last), time.monotonic()
        self.longest_gap = max(self.longest_gap, time.monotonic() - last)

    def put(self, address, key):
        connection = (http.client.HTTPSConnection(address, timeout=0.5, context=client.TLS[0]) if client.TLS else
                      http.client.HTTPConnection(address, timeout=0.5))
        with contextlib.closing(connection):
            try:
                connection.connect()
            except ssl.SSLCertVerificationError as error:
                self.failed.append(f"{address}: {error}")
                return False
            except OSError:
                self.reconnects += 1
                return False
            connection.sock.settimeout(TIMEOUT_S)
            try:
                self.put_as_root(connection, address, {"key": encode(key), "value": encode(key)})
            except (OSError, RuntimeError, http.client.HTTPException) as error:
                if isinstance(error, ConnectionError) and address not in self.reset_at_stop and self.is_terminating(address):
                    self.reset_at_stop.add(address)
                elif "raft proposal dropped" in str(error):
                    self.dropped += 1
                else:
                    self.failed.append(f"{time.strftime('%T')} {address}: {error!r}")
                return False
        return True

    def is_terminating(self, address):
        """True also if the pod is already gone, and false if the pods cannot be read."""
        with contextlib.suppress(RuntimeError):
            return all("deletionTimestamp" in pod["metadata"] for pod in self.release.pods().values()
                       if pod["status"].get("podIP") and client_address(pod) == address)
        return False

    def put_as_root(self, connection, address, body):
        try:
            post(connection, "kv/put", body, self.tokens.get(address, {}))
        except RuntimeError as error:
            if not client.ROOT_PASSWORD or not any(text in str(error) for text in LOGIN_NEEDED):
                raise
            login = post(connection, "auth/authenticate", {"name": "root", "password": client.ROOT_PASSWORD[0]}, {})
            self.tokens[address] = {"Authorization": login["token"]}
            post(connection, "kv/put", body, self.tokens[address])


def post(connection, path, body, headers):
    connection.request("POST", f"/v3/{path}", json.dumps(body), headers)
    reply = connection.getresponse()
    text = reply.read().decode(errors="replace")
    if reply.status != 200:
        raise RuntimeError(text)
    return json.loads(text)


def is_ready(pod):
    conditions = pod["status"].get("conditions", [])
    return "deletionTimestamp" not in pod["metadata"] and any(found["type"] == "Ready" and found["status"] == "True" for found in conditions)
