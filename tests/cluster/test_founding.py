"""Who may found a cluster when nobody of it answers, and nothing outside the volumes remembers it."""
import contextlib
import http.server
import json
import socket
import threading

from bed.process import wait_until


@contextlib.contextmanager
def silent(address, port):
    """Takes connections and says nothing."""
    with socket.create_server((address, port)):
        yield


@contextlib.contextmanager
def speaks(address, port, words):
    """A stand-in for an etcd-usher with these words, which may change."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # noqa: N802
            body = json.dumps(words).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer((address, port), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def test_the_others_remember_a_cluster_that_is_down(bed):
    """Every etcd is stopped, the founder has lost its volume, and --bootstrap=once was never taken back: the etcd-ushers beside the others know better."""
    pods = bed.grow(bed.set(3, leave="asked", **{"set-record": None, "bootstrap": "once:etcd-0"}))
    ours = pods[0].member_id
    for pod in pods:
        pod.etcd.kill()
    pods[0].kill()
    pods[0].lose_volume()
    pods[0].flags["listen"] = f"{pods[0].ip}:2390"  # set up anew, with another port than the others still have
    pods[0].begin()
    wait_until(lambda: '"reason":"cluster-remembered"' in (pods[0].folder / "init.log").read_text() or not pods[0].starting.is_running, "it decides")
    assert pods[0].starting.is_running, "a second cluster is founded"
    pods[0].permit(f"replace={ours:x}")  # without a set record a person says that the volume is lost
    for pod in pods[1:]:
        pod.start_etcd()
    wait_until(lambda: not pods[0].starting.is_running, "it joins", 60)
    del pods[0].flags["listen"]
    pods[0].go_on()
    pods[0].wait_ready()
    assert len(bed.members(pods[1])) == 3
    assert len({pod.status()["header"]["cluster_id"] for pod in pods}) == 1


def test_an_etcd_usher_knows_its_cluster_from_its_first_word(bed):
    """Its own etcd is down, and the others keep silent: what its volume says comes first."""
    pods = bed.grow(bed.set(2, leave="asked"))
    cluster = int(pods[1].status()["header"]["cluster_id"])
    pods[0].stop(hook=False)
    pods[1].kill()
    with silent(pods[0].ip, 2379):
        pods[1].start_sidecar()
        wait_until(lambda: pods[1].probe("/status")[0] == 200, "it speaks", every=0.001)
        first = next(status for status in iter(lambda: json.loads(pods[1].probe("/status")[1]), None) if status["age_seconds"]["snapshot"] is not None)
    assert first["cluster_id"] == f"{cluster:x}"


def test_one_that_has_read_nothing_yet_is_waited_for(bed):
    """The etcd-usher beside another machine has just started: it has no word yet, and that is not "no cluster"."""
    first, second = bed.set(2, leave="asked", **{"set-record": None, "bootstrap": "once:etcd-0"})
    words = {"version": "0.1.0", "cluster_id": None, "age_seconds": {"snapshot": None}}
    with speaks(second.ip, 2383, words):
        first.begin()
        wait_until(lambda: '"reason":"silent-endpoints"' in (first.folder / "init.log").read_text() or not first.starting.is_running, "it decides")
        assert first.starting.is_running, "it founds"
        words["age_seconds"]["snapshot"] = 0.1
        wait_until(first.go_on, "it founds once the other one knows")
    first.wait_ready()
