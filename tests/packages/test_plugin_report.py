"""What `kubectl usher report` keeps and withholds. kubectl is the stub, and every secret in its answers contains the word PLANTED."""
import json
import tarfile
import zlib

import pytest
from kubectl_stub import BLOCKS, api_object, fails, pod, prints, stateful_set

ETCD = {
    "name": "etcd", "image": "etcd:v3.6.0@sha256:abc", "command": ["sh", "-c", "etcdctl --user root:PLANTED put PLANTED PLANTED"],
    "args": ["--quota-backend-bytes=4096", "--initial-cluster-token=PLANTED", "--password", "PLANTED", "--name=a --password=PLANTED", "--PLANTED"],
    "env": [{"name": "ETCD_ROOT_PASSWORD", "value": "PLANTED"}, {"name": "NAME", "value": "PLANTED"}, {"name": "USHER_S3_CREDENTIALS", "value": "PLANTED"},
            {"name": "USHER_S3_ENDPOINT", "value": "https://me:PLANTED@s3.example/?signature=PLANTED"}, {"name": "USHER_LEAVE", "value": "never"},
            {"name": "USHER_ENDPOINTS", "value": "me:PLANTED@peer.example:2379"}],
    "livenessProbe": {"exec": {"command": ["PLANTED"]}, "httpGet": {"httpHeaders": [{"name": "Authorization", "value": "PLANTED"}]}},
    "lifecycle": {"preStop": {"exec": {"command": ["PLANTED"]}}}}
METADATA = {"labels": {"token": "PLANTED"}, "annotations": {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(ETCD)}}
SPEC = {"initContainers": [{"name": "usher"}], "containers": [ETCD],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data-etcd-0"}},
                    {"name": "share", "csi": {"volumeAttributes": {"password": "PLANTED"}}}]}


def event(reason, message, source="kubelet", kind="Pod", name="etcd-0"):
    return api_object("Event", f"{name}.{zlib.crc32(message.encode()):x}", involvedObject={"kind": kind, "name": name}, reason=reason, message=message,
                      type="Warning", source={"component": source})


def zap(caller, msg, **fields):
    return json.dumps({"level": "warn", "ts": "2026-01-01T00:00:00Z", "caller": caller, "msg": msg, **fields}, separators=(",", ":"))


def planted(item, **fields):
    """The object with these fields, and with secrets in its labels and annotations."""
    return item | {"metadata": item["metadata"] | METADATA} | fields


OBJECTS = [
    planted(stateful_set("etcd"), spec={"replicas": 3, "template": {"metadata": METADATA, "spec": SPEC}}),
    planted(pod("etcd-0"), spec=SPEC, status={
        "phase": "Running", "containerStatuses": [{"name": "etcd", "lastState": {"terminated": {"reason": "OOMKilled", "message": "PLANTED"}}}]}),
    planted(api_object("PersistentVolumeClaim", "data-etcd-0"), status={"phase": "Lost"}),
    planted(api_object("ConfigMap", "etcd-usher"), data={"cluster-id": "c1d", "endpoints": '["https://me:PLANTED@etcd-0:2379"]', "note": "PLANTED"}),
    event("Unhealthy", "Liveness probe failed: PLANTED"), event("FailedPreStopHook", "Exec lifecycle hook ([PLANTED]) failed"),
    event("FailedMount", 'MountVolume.SetUp failed for volume "share" : mount -o password=PLANTED'),
    event("Failed", 'Error: secret "root" not found'), event("FailedScheduling", "0/3 nodes are available: 3 Insufficient cpu."),
    event("LeaveHeld", "no quorum: wait", "etcd-usher"), event("Started", "PLANTED", name="etcd-web-0")]
ETCD_LOG = [
    zap("etcdserver/util.go:170", "apply request took too long", took="1.5s", request='put:<key:"PLANTED" value_size:7>', response="PLANTED"),
    zap("traceutil/trace.go:171", "trace[7] range", detail="{range_begin:PLANTED; }", duration="2.5s", steps=["trace[7] PLANTED"]),
    zap("v3rpc/interceptor.go:197", "request stats", **{"request content": 'key:"PLANTED","took":"PLANTED"', "local-member-id": "8e9e05c52164694d"}),
    zap("etcdserver/util.go:123", "failed to apply request", error='bad request "PLANTED"', nested={"name": "PLANTED"}),
    zap("etcdserver/util.go:123", "a very long request", request="PLANTED" * 2000),
    zap("flags/flag.go:93", "unrecognized environment variable", **{"environment-variable": "ETCD_ROOT_PASSWORD=PLANTED"}),
    zap("auth/simple_token.go:1", "deleted a simple token", token="PLANTED"), zap("app/main.go:1", "PLANTED"),
    zap("rafthttp/probing_status.go:68", "prober detected unhealthy status", error='Get "http://a/PLANTED": dial tcp: connection refused'),
    r'2026-01-01 00:00:00.000000 W | etcdserver: read-only range request "key:\"PLANTED\" " with result "PLANTED" took too long (3.5s) to execute',
    "2026-01-01 00:00:00.000000 W | pkg/flags: unrecognized environment variable ETCD_ROOT_PASSWORD=PLANTED",
    "2026-01-01 00:00:00.000000 W | auth: invalid auth token: PLANTED", "2026-01-01 00:00:00.000000 E | etcdserver: 100: Key not found (/PLANTED) [4]",
    "raft2026/01/01 00:00:00 INFO: 8e9e05c52164694d became leader at term 2", "etcd-usher-exec: refused: a shell script. Seen: etcd PLANTED",
    "+ etcdctl user add root:PLANTED", "panic: freepages: failed (key[0]=(hex)PLANTED)", "\tgo.etcd.io/bbolt@v1.4.0/db.go:1204 +0x8d"]
USEFUL = {
    "statefulset.txt": ["spec.replicas: 3", "--quota-backend-bytes=4096", "--initial-cluster-token=[withheld]", "ETCD_ROOT_PASSWORD", "value: never",
                        "https://[withheld]@s3.example/?[withheld]", "etcd:v3.6.0@sha256:abc"],
    "pods/etcd-0/pod.txt": ["OOMKilled"], "pods/etcd-0/claim-data-etcd-0.txt": ["Lost"], "set-record.txt": ["cluster-id: c1d", "@etcd-0:2379"],
    "events.txt": ["Liveness probe failed", "FailedPreStopHook", 'secret "root" not found', "3 Insufficient cpu", "no quorum: wait"],
    "pods/etcd-0/etcd.previous.log": ['"apply request took too long","took":"1.5s"', '"duration":"2.5s"', '"local-member-id":"8e9e05c52164694d"',
                                      "a very long request", "connection refused", "took too long (3.5s)", "became leader at term 2",
                                      "refused: a shell script", "panic: freepages", "db.go:1204", "[withheld] 3 lines"],
    "pods/etcd-0/usher.log": ["cannot reach https://[withheld]@s3.example"], "members.txt": ["According to etcd-0", "8e9e05c52164694d"],
    "problems.txt": ["pods/etcd-0/status.txt: cannot reach"],
}


def report(user, *rules):
    """The exit code, and the files of the archive. Of the stub's rules, the first that matches applies."""
    for rule in reversed(rules):
        user.kubectl.on(*rule)
    code = user.run("report report.tar.gz --token PLANTED")[0]
    with tarfile.open(user.home / "report.tar.gz") as archive:
        return code, {entry.name.split("/", 1)[1]: archive.extractfile(entry).read().decode() for entry in archive if entry.isfile()}


def test_secrets_keys_and_values_are_withheld_and_the_rest_is_kept(user):
    user.kubectl.add(*OBJECTS)
    members = [{"id": "8e9e05c52164694d", "peer_url": "http://me:PLANTED@a"}]
    code, files = report(user, ("logs etcd-0 -c etcd", prints("\n".join(ETCD_LOG))),
                         ("logs", prints("cannot reach https://me:PLANTED@s3.example with AGE-SECRET-KEY-1PLANTED")),
                         ("status --output=json", prints({"cluster": {"members": members}})), ("status", fails("cannot reach http://me:PLANTED@proxy")))
    assert code == 0 and not [(name, line) for name, text in files.items() for line in text.splitlines() if "PLANTED" in line]
    assert not [(name, part) for name, parts in USEFUL.items() for part in parts if part not in files[name]], files
    assert not user.kubectl.called("*secret*")


def test_the_events_say_why_a_pod_cannot_be_created(user):
    forbidden = 'pods "etcd-1" is forbidden: '
    causes = {  # the part that is kept -> the rest
        forbidden + "exceeded quota: compute, requested: pods=1, used: pods=1, limited: pods=1": "",
        forbidden + 'violates PodSecurity "restricted:latest": runAsNonRoot != true': "",
        forbidden + "no PriorityClass with name high was found": "",
        forbidden + "ValidatingAdmissionPolicy 'images'": " with binding 'all' denied request: PLANTED",
        'admission webhook "policy.example" denied the request': ": PLANTED exceeded quota: PLANTED",
        'Internal error occurred: failed calling webhook "mesh.example"': ": PLANTED",
        'Pod "etcd-1" is invalid: spec.containers': '[0].env[0].name: Invalid value: "PLANTED"'}
    for kept, rest in causes.items():
        user.kubectl.add(event("FailedCreate", f"create Pod etcd-1 in StatefulSet etcd failed error: {kept}{rest}", kind="StatefulSet", name="etcd"))
    text = report(user)[1]["events.txt"]
    assert "PLANTED" not in text and not [cause for cause in causes if cause not in text], text


def test_without_an_api_server_the_archive_has_the_errors(user):
    code, files = report(user, ("get", fails("connection refused")), ("list", fails("connection refused")))
    assert code == 1 and "statefulset.txt: connection refused" in files["problems.txt"] and "cannot list the pods" in files["problems.txt"]


@pytest.mark.slow
def test_a_call_that_blocks_does_not_stop_the_rest(user):
    code, files = report(user, ("logs", BLOCKS), ("status", prints({"ready": False})))
    assert code == 0 and files["problems.txt"].count("no response within 20 s") == 1 and "pods/etcd-0/status.json" in files
