"""JWTs as the chart configures them, over TLS, with one long-lived client of etcd's Go library. Run with -s to see its longest wait."""
import contextlib
import secrets
import subprocess
import threading
import time

import pytest
from bed import call, client
from bed.bed import ROOT, unless_refused
from bed.client import post
from bed.process import wait_until
from bed.restore import COMPLETE, deploy_fixture, put, save_snapshot  # noqa: F401
from bed.waits import assert_ready
from test_continuous_backup import PASSWORD, await_backup, s3, secure_pods, start  # noqa: F401 (s3 is a fixture)
from test_tls_and_auth import Authority, tls_set

pytestmark = pytest.mark.slow


def jwt_flag(bed, ttl="5m"):
    key = bed.folder / "jwt.key"
    if not key.exists():
        key.write_text(secrets.token_hex(32))
    return f"--auth-token=jwt,priv-key={key},sign-method=HS256,ttl={ttl}"


@pytest.fixture(autouse=True)
def log_out():
    yield
    client.ROOT_PASSWORD.clear()
    client.HEADERS_OF.clear()


class GoClient:
    def __init__(self, pods):
        program = subprocess.run([ROOT / "tests/tools/build-go-client"], stdout=subprocess.PIPE, text=True, check=True, timeout=1200).stdout.strip()
        self.process = subprocess.Popen([program, ",".join(pod.secure for pod in pods), pods[0].flags["cacert"], PASSWORD],
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.communicate()

    def ask(self, command):
        print(command, file=self.process.stdin)
        return self.process.stdout.readline().strip()

    @contextlib.contextmanager
    def writing(self, what):
        """Yields the list of errors."""
        errors, waits, stopped = [], [], threading.Event()

        def write():
            while not stopped.wait(0.05):
                began, answer = time.monotonic(), self.ask("put")
                waits.append(time.monotonic() - began)
                errors.extend([answer] if answer != "ok" else [])
        thread = threading.Thread(target=write)
        thread.start()
        try:
            yield errors
        finally:
            stopped.set()
            thread.join()
        print(f"FIGURES {what}: {len(waits)} writes, longest {max(waits):.1f} s, errors {errors}")


def production_pods(bed, size, flags):
    """As with the production values: TLS without client certificates, and the agent enables authentication."""
    (bed.folder / "password").write_text(PASSWORD)
    pods = tls_set(bed, Authority(bed.folder, "ours"), size, {}, user="root", password_file=bed.folder / "password", leave="asked")
    for pod in pods:
        pod.etcd_flags = [flag for flag in pod.etcd_flags if not flag.startswith(("--trusted-ca-file", "--client-cert-auth"))] + flags
        pod.env_extra["USHER_ENABLE_AUTH"] = "true"
    client.ROOT_PASSWORD[:] = [PASSWORD]
    return pods


def token_of(pod):
    return unless_refused(lambda: post(pod.client, "/v3/auth/authenticate", {"name": "root", "password": PASSWORD}, 20)["token"])


def start_with_auth(pods):
    """If authentication begins just before a joiner's etcd starts, its launcher exits to be restarted. These pods have no kubelet."""
    pods[0].start_and_wait()
    wait_until(lambda: token_of(pods[0]), "authentication is enabled")
    for pod in pods[1:]:
        pod.start_and_wait()


def restart_in_turn(pods, flags=()):
    for pod in reversed(pods):
        pod.stop()
        pod.etcd_flags += flags
        pod.start_and_wait()


def token_errors(errors):
    """A write that is in flight at a stopping member may fail with any kind of token."""
    return [error for error in errors if "auth" in error or "user name" in error]


# etcd 3.4.23 rejects a login that carries an invalid token, so the Go client of 3.6 cannot log in again.
needs_login_with_an_invalid_token = pytest.mark.versions("3.5", "3.6", "3.7")


@pytest.mark.every_version
def test_a_client_outlives_a_join_and_a_rolling_restart(bed):
    """Where etcd has the flags for it, the new member gets its data from a snapshot, which has no simple tokens."""
    short_log = ["--snapshot-count=100", "--snapshot-catchup-entries=10"] if bed.version >= "3.6" else []
    pods = production_pods(bed, 3, [jwt_flag(bed), *short_log])
    start_with_auth(pods[:2])
    with GoClient(pods) as go:
        token = token_of(pods[0])
        assert go.ask("watch") == "ok" and {go.ask("put") for _ in range(250)} == {"ok"}
        with go.writing("join") as errors:
            pods[2].start_and_wait()
        assert not token_errors(errors)
        client.HEADERS_OF[pods[2].client] = {"Authorization": token}
        post(pods[2].client, "/v3/kv/range", {"key": "YQ=="}, 20)
        with go.writing("rolling restart") as errors:
            restart_in_turn(pods)
        assert not token_errors(errors) and go.ask("event") == "ok"
        assert [go.ask(f"use {pods[2].secure}"), go.ask("put")] == ["ok", "ok"]


def test_a_client_outlives_a_restore(bed, deploy):
    """The client logs in long after the snapshot. A simple token would name a Raft index that the restored cluster has not reached."""
    pods = production_pods(bed, 2, [jwt_flag(bed)])
    west = deploy(pods, env={"USHER_ENABLE_AUTH": "true"}).start()
    wait_until(lambda: token_of(pods[0]), "authentication is enabled")
    snapshot = save_snapshot(west, "snapshot.db")
    call(pods[0].client, "/v3/auth/user/add", {"name": "later", "password": "x"}, 20)
    client.HEADERS_OF.clear()
    for number in range(150):
        put(pods[0], f"later-{number}")
    with GoClient(pods) as go:
        assert go.ask("put") == "ok"
        done = west.kubectl.usher("restore", "--from", snapshot, "--yes")
        assert done.outcome == COMPLETE and "Restart all clients that were" not in done.output
        wait_until(lambda: go.ask("put") == "ok", "the client has reconnected")
        assert [go.ask("watch"), go.ask("event")] == ["ok", "ok"]


@needs_login_with_an_invalid_token
def test_a_running_cluster_switches_by_a_rolling_restart(bed):
    pods = production_pods(bed, 3, [])
    start_with_auth(pods)
    with GoClient(pods) as go:
        # A member refuses a simple token until it has applied the login, and the client repeats only its other requests.
        wait_until(lambda: go.ask("watch") == "ok", "a watch is accepted")
        with go.writing("switch of one member"):
            restart_in_turn(pods[2:], [jwt_flag(bed)])
        print("FIGURES new watches with mixed tokens:", [go.ask("new-watch") for _ in range(6)])
        with go.writing("switch of the others"):
            restart_in_turn(pods[:2], [jwt_flag(bed)])
        assert {go.ask("put") for _ in range(10)} == {"ok"}
        print("FIGURES the last watch:", go.ask("event"))
        assert [go.ask("new-watch"), go.ask("event")] == ["ok", "ok"]
    assert all(token_of(pod).count(".") == 2 for pod in pods)
    assert_ready(pods)


@pytest.mark.parametrize("cause", ["expiry", "user-added"])
@needs_login_with_an_invalid_token
def test_an_outdated_token_opens_no_further_watch_on_its_stream(bed, cause):
    """The limit that docs/security.md describes, and its workaround."""
    pod, = production_pods(bed, 1, [jwt_flag(bed, "10s" if cause == "expiry" else "5m")])
    start_with_auth([pod])
    with GoClient([pod]) as go:
        assert go.ask("watch") == "ok"
        if cause == "user-added":
            call(pod.client, "/v3/auth/user/add", {"name": "app", "password": "x"}, 20)
        print("FIGURES", wait_until(lambda: (answer := go.ask("watch")) != "ok" and answer, "a watch is refused", every=1))
        assert go.ask("event") == "ok", "open watches go on, and so do writes"
        assert [go.ask("new-watch"), go.ask("event")] == ["ok", "ok"]


def test_the_agents_outlive_their_tokens(bed, s3):  # noqa: F811
    """A JWT expires even while it is in use, unlike a simple token."""
    pods = secure_pods(bed, s3, 3)
    for pod in pods:
        pod.etcd_flags.append(jwt_flag(bed, "10s"))
    start(bed, pods)
    until = time.monotonic() + 25  # two lifetimes
    while time.monotonic() < until:
        assert [pod.probe()[0] for pod in pods] == [200] * 3
        time.sleep(0.2)
    await_backup(pods)
    restart_in_turn(pods)
    await_backup(pods)
