"""`etcd-usher import-v2`: keys of etcd's old v2 API come into v3 as `etcdctl migrate` brings them, and while clients write."""
import base64
import contextlib
import http.client
import json
import os
import random
import re
import shutil
import subprocess
import threading
import time

import pytest
from bed.bed import ROOT, USHER, etcd_binary
from bed.client import encode
from bed.process import Process, wait_until
from bed.selection import needs
from bed.v2_cluster import TRANSFORMER


def fill(cluster):
    """What the v2 API can hold, and what reads oddly in JSON."""
    for key, value in {"/plain": "value", "/empty": "", "/letters/ä ö": "<&> \u2028 \ufffd 😀 \\ufffd \"\\", "/control": "a\0b\x01\n", "/large": "x" * 1_400_000,
                       "/_hidden": "no", "/folder/_hidden/inside": "no", "/folder/deep/er": "1"}.items():
        cluster.v2("PUT", key, value=value)
    cluster.v2("PUT", "/folder/nothing-in-it", dir="true")
    cluster.v2("PUT", "/short", value="lived", ttl=600)
    cluster.v2("PUT", "/short-folder", dir="true", ttl=300)
    cluster.v2("PUT", "/short-folder/key", value="goes with it")


def migrated(cluster, *flags):
    """All that `etcdctl migrate` makes of a copy of a stopped member's data."""
    folder, copy = cluster.bed.folder / "old-1-m0", cluster.bed.folder / f"migrated-{len(flags)}"
    cluster.close()
    shutil.copytree(folder, copy)
    done = subprocess.run([etcd_binary("3.3", "etcdctl"), "migrate", f"--data-dir={copy}", *flags], env={"ETCDCTL_API": "3", "PATH": os.environ["PATH"]},
                          capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done
    cluster.start("m0", copy)
    found = cluster.wait().v3_keys()
    cluster.close()
    cluster.start("m0", folder)
    cluster.wait()
    return found


@pytest.mark.one_version
def test_as_etcdctl_migrate_does(bed, v2_cluster):
    """The same data through both: the same keys with the same bytes, by default and through a program; ours end when they ended before."""
    program = bed.folder / "transformer"
    program.write_text(TRANSFORMER)
    program.chmod(0o700)
    cluster = v2_cluster("3.3")
    fill(cluster)
    theirs, transformed = migrated(cluster), migrated(cluster, f"--transformer={program}")
    assert len(theirs) == 8 and theirs[b"/control"] == b"a\0b\x01\n" and b"made/folder/nothing-in-it" in transformed
    told = cluster.import_v2("--writers-moved")
    assert told.returncode == 0 and "8 are identical" in told.stdout, told
    assert cluster.v3_keys() == theirs
    leases = {key: cluster.v3("/kv/lease/timetolive", {"ID": pair["lease"]}) for key, pair in cluster.v3_pairs().items() if "lease" in pair}
    assert {key: int(lease["grantedTTL"]) // 100 for key, lease in leases.items()} == {b"/short": 5, b"/short-folder/key": 2}, leases
    told = cluster.import_v2("--writers-moved", f"--transformer={program}")
    assert told.returncode == 0, told
    assert cluster.v3_keys() == {**theirs, **transformed}
    assert "lease" in cluster.v3_pairs()[b"made/short-folder/key"]
    told = cluster.import_v2("--writers-moved", "--prefix=/folder/", "--dest-prefix=new/")
    assert told.returncode == 0 and cluster.v3_keys() == {**theirs, **transformed, b"new/deep/er": b"1"}, told


@pytest.mark.one_version
def test_a_second_run_does_not_bring_back_deleted_keys(bed, v2_cluster):
    cluster = v2_cluster("3.4", flags=("--enable-v2",))
    cluster.v2("PUT", "/revoked", value="x")
    assert cluster.import_v2("--writers-moved").returncode == 0
    cluster.v3("/kv/deleterange", {"key": encode("/revoked")})
    again = cluster.import_v2("--writers-moved")
    assert again.returncode == 0 and "already complete" in again.stdout and not cluster.v3_keys(), again
    cluster.v2("PUT", "/late", value="x")
    again = cluster.import_v2("--writers-moved")
    assert again.returncode == 3 and not cluster.v3_keys(), again
    subprocess.run(re.search("`(.*)`", again.stderr)[1], shell=True, env={**os.environ, "ETCDCTL_ENDPOINTS": cluster.endpoints}, check=True, timeout=30)
    assert cluster.import_v2("--writers-moved").returncode == 0 and set(cluster.v3_keys()) == {b"/late", b"/revoked"}


@pytest.mark.one_version
def test_what_v3_has_by_itself(bed, v2_cluster):
    """A service moves to v3 while its old instance still keeps the same key alive in v2. When that one ends, the new one's key stays, with the lease of its own."""
    cluster = v2_cluster("3.3")
    note = b"etcd-usher/import-v2//service"

    def after(change):
        before = cluster.v3_pairs().get(note)
        change()
        wait_until(lambda: cluster.v3_pairs().get(note) != before, "the import has seen it")
    follower = Process([USHER, "import-v2", f"--endpoints={cluster.endpoints}"], bed.folder / "import.log", {})
    after(lambda: cluster.v2("PUT", "/service", value="10.0.0.7", ttl=600))
    lease = cluster.v3("/lease/grant", {"TTL": 900})["ID"]
    cluster.v3("/kv/put", {"key": encode("/service"), "value": encode("10.0.0.7"), "lease": lease})
    for _ in range(3):
        after(lambda: cluster.v2("PUT", "/service", ttl=600, refresh="true", prevExist="true"))
        assert cluster.v3_pairs()[b"/service"]["lease"] == lease
    after(lambda: cluster.v2("DELETE", "/service"))
    assert cluster.v3_pairs()[b"/service"]["lease"] == lease, follower.tail()
    # Begun again after its end, by whatever keeps it running: now the keys in v2 are deleted.
    cluster.v2("PUT", "/plain", value="x")
    assert cluster.import_v2("--writers-moved").returncode == 0 and follower.wait(180) == 0, follower.tail()
    cluster.v2("DELETE", "/plain")
    again = cluster.import_v2()
    assert again.returncode == 0 and "already complete" in again.stdout, again
    assert cluster.v3_keys()[b"/plain"] == b"x"


class Client(threading.Thread):
    """Writes, deletes, and keeps a key alive by its TTL, at any member."""

    def __init__(self, cluster, number):
        super().__init__(daemon=True)
        self.cluster, self.number, self.chance = cluster, number, random.Random(number)
        self.writes, self.stopped = 0, threading.Event()

    def run(self):
        while not self.stopped.is_set():
            key, at = f"/{self.number}/{self.chance.randrange(60)}", self.chance.choice(self.cluster.addresses)
            with contextlib.suppress(OSError, RuntimeError):
                if self.chance.random() < 0.2:
                    self.cluster.v2("DELETE", key, at)
                else:
                    self.cluster.v2("PUT", key, at, value=f"{self.writes}")
                self.cluster.v2("PUT", f"/alive/{self.number}", at, value="yes", ttl=6)
                self.writes += 1


@pytest.mark.slow
@pytest.mark.parametrize("version", ["3.3", "3.5"])
@pytest.mark.one_version
def test_under_writing_clients(bed, v2_cluster, version):
    """It is killed again and again, and a member dies: at the end v3 has what v2 has, and what v3's clients wrote meanwhile stays."""
    if version != "3.3":
        needs(version)
    cluster = v2_cluster(version, size=3, flags=() if version == "3.3" else ("--enable-v2",))
    for number in range(300):
        cluster.v2("PUT", f"/before/{number}", value=f"{number}")
    clients = [Client(cluster, number) for number in range(3)]
    log = bed.folder / "import.log"
    for client in clients:
        client.start()
    for turn in range(6):
        follower = Process([USHER, "import-v2", f"--endpoints={cluster.endpoints}"], log, {})
        time.sleep(0.05 * 3 ** turn / 10)
        follower.kill()
    follower = Process([USHER, "import-v2", f"--endpoints={cluster.endpoints}"], bed.folder / "last.log", {})
    wait_until(lambda: "following" in follower.tail(), follower.tail)
    cluster.v3("/kv/put", {"key": encode("/before/7"), "value": encode("of v3")})
    cluster.v3("/kv/deleterange", {"key": encode("/before/8")})
    cluster.processes["m0"].kill()
    time.sleep(3)
    assert follower.is_running, follower.tail()
    cluster.start("m0", bed.folder / "old-1-m0")
    cluster.wait()
    wait_until(lambda: b"/alive/1" in cluster.v3_keys(), "a key that is kept alive is there")
    for client in clients:
        client.stopped.set()
    for client in clients:
        client.join(30)
    wanted = {key: value for key, value in cluster.v2_keys().items() if not key.startswith(b"/alive")}
    told = cluster.import_v2("--writers-moved")
    assert told.returncode == 0, told
    assert follower.wait(180) == 0 and "another import-v2 process" in follower.tail(), follower.tail()
    found = {key: value for key, value in cluster.v3_keys().items() if not key.startswith(b"/alive")}
    wanted[b"/before/7"] = b"of v3"
    del wanted[b"/before/8"]
    print(f"{sum(client.writes for client in clients)} rounds of the clients\n{follower.tail(100)}{told.stdout}")
    assert found == wanted, {key: (found.get(key), wanted.get(key)) for key in {*found, *wanted} if found.get(key) != wanted.get(key)}


def refuses(cluster, words, *flags, exit_code=3):
    """In one sentence, and v3 is as it was."""
    before = cluster.v3_keys()
    told = cluster.import_v2(*flags)
    assert told.returncode == exit_code and words in told.stderr.replace("\n", " "), told
    assert cluster.v3_keys() == before
    return told.stderr


@pytest.mark.slow
@pytest.mark.one_version
def test_bad_input(bed, v2_cluster):
    program = bed.folder / "transformer"
    program.write_text(TRANSFORMER)
    program.chmod(0o700)
    cluster = v2_cluster("3.3")
    for number in range(100):
        cluster.v2("PUT", f"/fine/{number}", value="x")
    cluster.v3("/kv/put", {"key": encode("/fine/50"), "value": encode("another")})
    assert "/fine/50" in refuses(cluster, "already exists in v3")
    cluster.v3("/kv/deleterange", {"key": encode("/fine/50")})
    cluster.v2("PUT", "/large", value="x" * 1_600_000)
    assert "/large" in refuses(cluster, "request size limit")
    cluster.v2("DELETE", "/large")
    cluster.v2("PUT", "/fails", value="x")
    assert "this one I do not take" in refuses(cluster, "the transformer failed", f"--transformer={program}")
    refuses(cluster, "truncated", "--transformer=cat")
    refuses(cluster, "no key-value pairs from 101 keys", "--transformer=true")
    program.write_text("#!/bin/sh\nexec sleep 1000\n")
    refuses(cluster, "within --timeout", f"--transformer={program}", "--timeout=3s", exit_code=4)
    assert "101 would be written" in cluster.import_v2("--dry-run").stdout and not cluster.v3_keys()
    # Somebody cleans up before the end was said.
    assert cluster.import_v2("--timeout=3s").returncode == 4
    cluster.v2("DELETE", "/fine", recursive="true")
    refuses(cluster, "most v2 keys disappeared")
    told = cluster.import_v2("--writers-moved")
    assert told.returncode == 0 and len(cluster.v3_keys()) == 101, told


@pytest.mark.one_version
def test_a_value_that_is_not_utf8_is_refused(bed, v2_cluster):
    """Debian's etcd was built with a Go before 1.27, like all releases of etcd 3.2 and 3.3. Only such a build marks the bytes that it replaces."""
    cluster = v2_cluster("3.4", flags=("--enable-v2",))
    cluster.v2("PUT", "/odd", value=b"\xff\xfe")
    assert "/odd" in refuses(cluster, "not valid UTF-8")


@pytest.mark.one_version
def test_replaced_bytes_without_a_mark_are_imported_as_clients_read_them(bed, v2_cluster):
    """The limit in docs/from-old-etcd.md. It needs an etcd that was built with Go 1.27 or later: delete an older build from the cache."""
    cluster = v2_cluster("3.3")
    cluster.v2("PUT", "/odd", value=b"a\xff")
    for key in (b"/\xfe", b"/\xff"):
        cluster.v2("PUT", key, value="x")
    refuses(cluster, "two v2 keys map to the same v3 key")
    cluster.v2("DELETE", b"/\xfe")
    told = cluster.import_v2("--writers-moved")
    assert told.returncode == 0, told
    assert cluster.v3_keys() == cluster.v2_keys() == {b"/odd": "a\ufffd".encode(), "/\ufffd".encode(): b"x"}


@pytest.mark.slow
@pytest.mark.one_version
def test_without_the_v2_api(bed, v2_cluster):
    refuses(v2_cluster("3.4"), "no member serves the v2 API")


@pytest.mark.parametrize("version", ["3.3", "3.4", "3.5"])
@pytest.mark.one_version
@pytest.mark.guide
def test_guide(bed, v2_cluster, version):
    """docs/from-old-etcd.md, "Keys of the v2 API", typed as it stands. 3.3 is asked by gRPC, the others at their gateway."""
    text = (ROOT / "docs/from-old-etcd.md").read_text(encoding="utf-8").split("## Keys of the v2 API")[1].split("\n## ")[0]
    blocks = re.findall(r"^```sh\n(.*?)^```", text, re.M | re.S)
    cluster = v2_cluster(version, flags=() if version == "3.3" else ("--enable-v2",))
    fill(cluster)
    typed = "\n".join(blocks).replace("http://10.0.0.1:2379,http://10.0.0.2:2379,http://10.0.0.3:2379", cluster.endpoints)
    typed = typed.replace("http://10.0.0.1:2379", cluster.endpoints.split(",")[0])
    assert cluster.endpoints in typed and "10.0.0" not in typed
    # The page says that the background import exits. If it does not, `timeout` ends the whole process group.
    done = subprocess.run(["timeout", "150", "bash", "-eu", "-c", typed + "wait $!"], env={"PATH": f"{USHER.parent}:{os.environ['PATH']}"},
                          capture_output=True, text=True, timeout=180, cwd=bed.folder)
    assert done.returncode == 0 and "8 are identical" in done.stdout, (done, (bed.folder / "import.log").read_text())
    assert cluster.v3_keys()[b"/plain"] == b"value", "the deletion in v2 did not reach v3"
    assert "nodes" not in cluster.v2("GET", "/")["node"], "nothing is left that etcd 3.6 would end on"


@pytest.mark.slow
@pytest.mark.one_version
def test_with_users_of_the_v2_api(bed, v2_cluster):
    """They are others than v3's, and come with each request."""
    cluster = v2_cluster("3.3")
    cluster.v2("PUT", "/secret", value="x")
    root = {"Authorization": "Basic " + base64.b64encode(b"root:of v2").decode(), "Content-Type": "application/json"}

    def auth(method, path, body=None):
        connection = http.client.HTTPConnection(cluster.addresses[0], timeout=10)
        with contextlib.closing(connection):
            connection.request(method, f"/v2/auth/{path}", json.dumps(body), root)
            assert connection.getresponse().status < 300
    auth("PUT", "users/root", {"user": "root", "password": "of v2"})
    auth("PUT", "enable")
    password = bed.folder / "password"
    password.write_text("of v3\n")
    assert "1 would be written" in cluster.import_v2("--dry-run", "--user=root", f"--password-file={password}").stdout, "a guest may read"
    auth("PUT", "roles/guest", {"role": "guest", "revoke": {"kv": {"read": ["/*"], "write": ["/*"]}}})
    refuses(cluster, "denies read access")
    password.write_text("of v2\n")
    told = cluster.import_v2("--writers-moved", "--user=root", f"--password-file={password}")
    assert told.returncode == 0 and cluster.v3_keys() == {b"/secret": b"x"}, told
