"""The errors in docs/troubleshooting.md. Each test produces some on real etcd, gives etcd's own text to `explain`, and follows the advice."""
import json
import re
import shutil
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest

from bed import client
from bed.auth import PASSWORD, jwt_flag
from bed.bed import ROOT, USHER
from bed.bulk_writes import put_small_keys
from bed.client import call, encode, post
from bed.commands import run_admin
from bed.damage import keep_starting
from bed.database_size import fill_until_alarm, grow_with_quota, request_compaction, revision_of
from bed.disks import slow_disk, writes_to
from bed.logs import log_of
from bed.plain_members import PlainMember, start_plain_members
from bed.plugin import PLUGIN
from bed.process import unless_refused, wait_until
from bed.tls import Authority, tls_set
from bed.users import SHOP, wait_for_shop, with_users, write_users
from bed.volumes import volumes_of

KNOWN = json.loads((ROOT / "plugin/internal/explain/etcd_errors.json").read_text())


def explain(program, *words, given=""):
    done = subprocess.run([program, "explain", *words], input=given, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, (done.stderr, given)
    return done.stdout


def errors_in(log):
    """The names of the errors that `explain -` finds."""
    return re.findall(r"^((?:etcdserver: )?.*?): .*\nThe agent ", explain(USHER, "-", given=log), re.M)


def refusal(address, path, body):
    with pytest.raises(RuntimeError) as refused:
        post(address, path, body, 30)
    return str(refused.value)


def key(name="a", **fields):
    return {"key": encode(name), **fields}


def etcdctl(endpoint, *words):
    return subprocess.run(["etcdctl", f"--endpoints={endpoint}", *words], env={"PATH": "/usr/bin"}, capture_output=True, text=True, timeout=60)


def line_of(process, text):
    """Waits until this etcd has logged the text, and returns that line."""
    return wait_until(lambda: next((line for line in process.log.read_text(errors="replace").splitlines() if text in line), None), process.tail)


def status_table(pod):
    return " ".join(run_admin(pod, "status", "--output=table").stdout.split())


def wait_for_write(pod):
    wait_until(lambda: unless_refused(lambda: call(pod.client, "/v3/kv/put", key())), "etcd accepts a write")


@pytest.fixture
def without_agent(bed):
    """Returns a function that starts etcd at a pod's addresses and on its volume, as a chart without the agent does."""
    members = []

    def start(pod, cluster):
        member = PlainMember(bed, pod.name, 0)
        member.client, member.advertised, member.peer, member.data = pod.client, pod.client, pod.peer, pod.data
        members.append(member)
        return member.start(cluster)
    yield start
    for member in members:
        member.etcd.kill()


def test_each_error_has_a_test():
    tests = (ROOT / "tests/cluster/test_etcd_errors.py").read_text() + (ROOT / "tests/kube/test_out_of_memory.py").read_text()
    assert len(KNOWN) > 15 and not [text for error in KNOWN for text in error["texts"] if f'"{text}"' not in tests]


def test_the_agent_and_the_plugin_explain_a_pasted_line_alike(tmp_path):
    lines = [f'{{"level":"warn","error":"rpc error: {text}","key":"hunter2"}}' for error in KNOWN for text in error["texts"]]
    log = "\r\n".join(lines)
    (tmp_path / "etcd.log").write_bytes(log.encode("utf-16"))
    for words in ([lines[0]], lines[0].split(), ["OOMKilled"], ["-"]):
        said = explain(USHER, *words, given=log)
        assert said.replace(". Next: ", "\n  Next: ") == explain(PLUGIN, *words, given=log) and "hunter2" not in said
    assert errors_in(log) == [error["texts"][0] for error in KNOWN]
    assert explain(USHER, tmp_path / "etcd.log") == said


def test_a_terminal_shows_each_cause_as_one_headline():
    """A message of over HEADLINE_BYTES is split, and its rest is labelled as evidence."""
    assert not [text for error in KNOWN for text in (error["cause"], error["agent"]) if len(text) > 120]


@pytest.mark.every_version
def test_a_full_database_accepts_writes_after_a_compaction(bed):
    pod, = grow_with_quota(bed, 1)
    fill_until_alarm([pod])
    assert errors_in(refusal(pod.client, "/v3/kv/put", key())) == ["database space exceeded"]

    assert run_admin(pod, "defrag", "--keep=0").returncode == 0
    assert etcdctl(pod.client, "alarm", "disarm").returncode == 0
    call(pod.client, "/v3/kv/put", key())


@pytest.mark.every_version
def test_etcd_starts_again_on_a_grown_volume(bed):
    pod, = bed.set(1)
    with volumes_of(pod, {pod.data: 300}) as volumes:
        bed.grow([pod])
        volumes.fill(pod.data, 3)
        pod.await_warning("nearly full")

        def has_exited():
            unless_refused(lambda: call(pod.client, "/v3/kv/put", key(value=encode("x" * 500_000))))
            return not pod.etcd.is_running
        wait_until(has_exited, "etcd exits")
        assert errors_in(line_of(pod.etcd, "no space")) == ["no space left on device"]

        volumes.grow(pod.data, 600)
        pod.wait_ready_restarting()
        wait_for_write(pod)
        assert call(pod.client, "/v3/kv/range", key("settle"))["kvs"]


@pytest.mark.every_version
def test_the_errors_of_single_requests(bed):
    pod, = bed.grow(bed.set(1))
    request_compaction(pod)
    assert errors_in(refusal(pod.client, "/v3/kv/range", key(revision="2"))) == ["has been compacted"]
    assert call(pod.client, "/v3/kv/range", key("settle", revision=str(revision_of(pod))))["kvs"]

    lease = call(pod.client, "/v3/lease/grant", {"TTL": "600"})["ID"]
    call(pod.client, "/v3/lease/revoke", {"ID": lease})
    assert errors_in(refusal(pod.client, "/v3/kv/put", key(lease=lease))) == ["requested lease not found"]
    call(pod.client, "/v3/kv/put", key(lease=call(pod.client, "/v3/lease/grant", {"TTL": "600"})["ID"]))

    large = key(value=encode("x" * 1_700_000))
    assert errors_in(refusal(pod.client, "/v3/kv/put", large)) == ["request is too large"]
    pod.kill()
    pod.etcd_flags = ["--max-request-bytes=3000000"]
    call(pod.start_and_wait().client, "/v3/kv/put", large, timeout=30)


@pytest.mark.every_version
def test_a_corrupt_alarm_is_cleared_after_the_data_is_verified(bed):
    pod, _ = bed.grow(bed.set(2))
    call(pod.client, "/v3/maintenance/alarm", {"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": str(pod.member_id)})
    assert errors_in(refusal(pod.client, "/v3/kv/put", key())) == ["corrupt cluster"]
    wait_until(lambda: "[-]no-corrupt-alarm" in pod.probe("/readyz?verbose")[1], "the pod is not ready")

    verified = run_admin(pod, "verify")
    hashes = re.findall(r"(?m)^etcd-\d .* (\w+)$", verified.stdout)
    assert len(hashes) == 2 and len(set(hashes)) == 1 and "`etcdctl alarm disarm`" in verified.stderr
    assert etcdctl(pod.client, "alarm", "disarm").returncode == 0
    wait_for_write(pod.wait_ready())


@pytest.mark.every_version
def test_a_member_with_another_clusters_data_joins_with_a_permit(bed, without_agent):
    *others, last = pods = bed.grow(bed.set(3))
    last.kill()
    last.lose_volume()
    stray = without_agent(last, ",".join(f"{pod.name}={pod.peer}" for pod in pods))  # a bootstrap derives other IDs than the joins have made
    assert errors_in(line_of(others[0].etcd, "ID mismatch")) == ["cluster ID mismatch"]

    stray.etcd.kill()
    last.new_life()
    refused = last.init()
    assert refused.returncode == 3 and "foreign-cluster" in refused.stderr
    last.permit("archive=" + re.search(r"affected member: (\w+)", refused.stderr)[1])
    last.start_and_wait()
    bed.check(pods)


@pytest.mark.every_version
def test_a_member_without_its_data_is_replaced_by_hand(bed):
    first, _, last = members = [PlainMember(bed, f"vm-{number}", number) for number in range(3)]
    try:
        start_plain_members(members, bed.version)
        call(first.client, "/v3/kv/put", key())
        lost = last.member_id
        last.etcd.kill()
        shutil.rmtree(last.data)
        last.start(",".join(f"{member.name}={member.peer}" for member in members))
        assert errors_in(line_of(last.etcd, "been bootstrapped")) == ["has already been bootstrapped"]
        last.etcd.wait(60)

        bed.remove_member(first, lost)
        added = wait_until(lambda: etcdctl(first.client, "member", "add", last.name, f"--peer-urls={last.peer}").stdout, "etcd adds it", every=0.5)
        variables = dict(re.findall(r'(ETCD_\w+)="(.*)"', added))
        last.start(variables["ETCD_INITIAL_CLUSTER"], variables["ETCD_INITIAL_CLUSTER_STATE"])
        wait_until(lambda: unless_refused(lambda: call(last.client, "/v3/kv/range", key())["kvs"]), last.etcd.tail)
    finally:
        for member in members:
            member.etcd.kill()


@pytest.mark.every_version
def test_a_member_with_a_rolled_back_volume_joins_with_a_permit(bed):
    first, _, last = pods = bed.grow(bed.set(3, leave="asked"))
    before = last.member_id
    last.stop()
    older = shutil.copytree(last.data, bed.folder / "older")
    last.start_and_wait()
    put_small_keys(first)
    bed.settle(pods)
    last.kill()
    shutil.rmtree(last.data / "member")
    shutil.copytree(older, last.data, dirs_exist_ok=True)
    last.start()
    assert errors_in(line_of(last.etcd, "is out of range")) == ["Was the raft log corrupted"]

    reported = keep_starting(last, lambda: log_of(last, "etcd-not-up"), "the agent names the member")
    last.permit("archive=" + re.search(r"member ID is (\w+)", reported[0]["next"])[1])
    keep_starting(last, lambda: last.probe()[0] == 200 and last.member_id != before, "the pod joins as a new member")
    bed.check(pods)


@pytest.mark.every_version
def test_a_member_with_a_damaged_wal_joins_by_itself(bed):
    first, _, last = pods = bed.grow(bed.set(3, leave="asked"))
    call(first.client, "/v3/kv/put", key(value=encode("intact")))
    put_small_keys(first)
    bed.settle(pods)
    last.stop()
    wal, = (last.data / "member/wal").glob("*.wal")
    wal.write_bytes(wal.read_bytes().replace(b"intact", b"broken"))
    last.start()
    assert errors_in(line_of(last.etcd, "crc mismatch")) == ["crc mismatch"]

    last.wait_ready_restarting(120)
    assert log_of(last, "archive-damaged")
    bed.check(pods)


@pytest.mark.every_version
def test_a_removed_member_joins_again_in_a_new_pod(bed):
    first, _, last = pods = bed.grow(bed.set(3))
    bed.remove_member(first, last.member_id)
    assert errors_in(line_of(last.etcd, "permanently")) == ["permanently removed"]
    last.await_reason("pod-was-removed")

    last.stop()
    last.start_and_wait()
    bed.check(pods)


@pytest.mark.every_version
def test_the_errors_of_an_outage_end_when_the_voters_return(bed):
    first, second, third = pods = bed.grow(bed.set(3))
    joining = {"peerURLs": [f"http://{bed.address(9)}:2380"], "isLearner": True}
    third.kill()
    wait_until(lambda: re.search(rf"{third.name} \S+ voter [- ]* (no answer|down)", status_table(first)), lambda: status_table(first))
    assert errors_in(refusal(first.client, "/v3/cluster/member/add", joining)) == ["unhealthy cluster"]

    second.kill()
    assert errors_in(refusal(first.client, "/v3/kv/put", key())) == ["request timed out"]
    assert "context deadline exceeded" in errors_in(etcdctl(first.client, "--command-timeout=1s", "put", "a", "b").stderr)
    wait_until(lambda: first.status().get("leader", "0") == "0", "the last member has no leader")
    client.HEADERS["Grpc-Metadata-Hasleader"] = "true"  # as a client does that requires a leader
    assert errors_in(refusal(first.client, "/v3/kv/range", key())) == ["etcdserver: no leader"]
    client.HEADERS.clear()
    wait_until(lambda: "bring back 1 of etcd-1, etcd-2" in status_table(first), lambda: status_table(first))

    for pod in (second, third):
        pod.start()
    wait_for_write(first)
    for pod in pods:
        pod.wait_ready()
    bed.check(pods)
    wait_until(lambda: unless_refused(lambda: call(first.client, "/v3/cluster/member/add", joining)), "etcd adds the learner", every=0.5)


@pytest.mark.every_version
def test_a_read_succeeds_when_it_is_repeated_after_an_election(bed):
    pods = bed.grow(bed.set(3))

    def read_during_an_election():
        """Another member can win the election before the read has arrived."""
        leader = wait_until(lambda: next((pod for pod in pods if str(pod.member_id) == pod.status().get("leader")), None), "a leader")
        followers = [pod for pod in pods if pod is not leader]
        leader.etcd.signal(signal.SIGSTOP)
        try:
            with ThreadPoolExecutor() as pool:
                reads = [pool.submit(post, pod.client, "/v3/kv/range", key(), 30) for pod in followers]
                errors = [str(read.exception()) for read in reads]
            wait_until(lambda: unless_refused(lambda: call(followers[0].client, "/v3/kv/range", key())), "the repeated read succeeds")
        finally:
            leader.etcd.signal(signal.SIGCONT)
        wait_for_write(leader)
        return next((error for error in errors if "leader" in error), None)
    assert errors_in(wait_until(read_during_an_election, "a read waits during an election")) == ["leader changed"]


@pytest.mark.every_version
def test_the_status_names_the_disk_on_which_requests_take_too_long(bed):
    pod, = bed.set(1)
    pod.etcd_flags = ["--election-timeout=5000"]
    bed.grow([pod])
    with slow_disk(pod, 1100), writes_to([pod]):
        for text in ("took too long", "slow fdatasync"):
            assert errors_in(line_of(pod.etcd, text)) == ["took too long"]
        pod.await_reason("disk-slow", limit=90)
        wait_until(lambda: "fsync" in status_table(pod), lambda: status_table(pod))


@pytest.mark.every_version
def test_a_client_connects_once_it_has_the_ca(bed):
    authority = Authority(bed.folder, "ours")
    pod, = tls_set(bed, authority, 1, {})
    pod.etcd_flags = [flag for flag in pod.etcd_flags if not flag.startswith(("--trusted-ca-file", "--client-cert-auth"))]
    bed.grow([pod])
    untrusting = etcdctl(pod.secure, f"--cacert={Authority(bed.folder, 'other').ca}", "--debug", "get", "a")  # 3.4 otherwise omits the cause
    assert errors_in(untrusting.stderr) == ["certificate signed by unknown authority", "context deadline exceeded"]
    assert errors_in(etcdctl(pod.secure.replace("https", "http"), "get", "a").stderr) == ["context deadline exceeded"]
    assert etcdctl(pod.secure, f"--cacert={authority.ca}", "get", "a").returncode == 0


@pytest.mark.every_version
def test_a_client_connects_once_it_has_a_valid_certificate(bed):
    authority = Authority(bed.folder, "ours")
    pod, = bed.grow(tls_set(bed, authority, 1, authority.client()))

    def get(*flags):
        return etcdctl(pod.secure, f"--cacert={authority.ca}", *flags, "--debug", "get", "a")

    def get_with(days):
        files = authority.sign("application", "/O=shop", "extendedKeyUsage=clientAuth\n", days)
        return get(f"--cert={files['cert']}", f"--key={files['key']}")
    assert get().returncode != 0
    assert errors_in(line_of(pod.etcd, "didn't provide a certificate")) == ["certificate required"]
    assert get_with(days=-1).returncode != 0
    assert errors_in(line_of(pod.etcd, "has expired")) == ["certificate has expired or is not yet valid"]
    assert get_with(days=2).returncode == 0


@pytest.mark.every_version
def test_the_errors_of_authentication(bed, secret, root_logs_in):
    write_users(bed, {"shop": SHOP})
    pod, = with_users(bed.set(1, user="root", password_file=secret))
    pod.etcd_flags = [jwt_flag(bed, "1h")]
    wait_for_shop(pod.start_and_wait())

    def log_in():
        client.HEADERS_OF.clear()  # etcd 3.4 refuses a login that carries an invalid token
        token = post(pod.client, "/v3/auth/authenticate", {"name": "shop", "password": SHOP["password"]}, 30)["token"]
        client.HEADERS_OF[pod.client] = {"Authorization": token}
    assert errors_in(etcdctl(pod.client, "get", "/shop/a").stderr) == ["user name is empty"]
    assert errors_in(etcdctl(pod.client, f"--user=shop:{PASSWORD}", "get", "/shop/a").stderr) == ["invalid user ID or password"]
    client.HEADERS_OF[pod.client] = {"Authorization": "expired.1"}
    assert errors_in(refusal(pod.client, "/v3/kv/put", key("/shop/a"))) == ["invalid auth token"]
    log_in()
    assert errors_in(refusal(pod.client, "/v3/kv/put", key("/cart/a"))) == ["etcdserver: permission denied"]

    write_users(bed, {"shop": SHOP | {"readWrite": ["/shop/", "/cart/"]}})
    wait_until(lambda: etcdctl(pod.client, f"--user=shop:{SHOP['password']}", "put", "/cart/a", "1").returncode == 0, pod.sidecar.tail)
    outdated = refusal(pod.client, "/v3/kv/put", key("/cart/a"))
    assert "revision of auth store is old" in outdated and errors_in(outdated) == ["invalid auth token"]
    log_in()
    post(pod.client, "/v3/kv/put", key("/cart/a"), 30)
