"""The guides for one cluster, typed as they stand: the pages on operations, docs/kubernetes.md, charts/dropins/procedure.md and the READMEs."""
import contextlib
import json
import re
import sys
import time

import guides
import pytest
import yaml
from bed.plugin import PLUGIN
from certificates import Authority
from lab import tools_image
from prometheus_kinds import prometheus_kind
from release import CHART, ROOT, Release, call, client, encode
from restores import advice_in, lose_volumes, volume_of
from shared_release import SharedRelease

sys.path.append(str(ROOT / "tests/charts"))
import shapes  # noqa: E402

TROUBLESHOOTING, MONITORING, DROP_IN = "docs/troubleshooting.md", "docs/monitoring.md", "charts/dropins/procedure.md"
BACKUP, RESTORE, RECOVERY = "docs/backup-restore.md", "docs/restore.md", "docs/disaster-recovery.md"
PERMITS = "docs/permits.md"


@pytest.fixture
def follow(town, tmp_path):
    """follow(guide, words): a person in a namespace of its own, and the release that is there, or will be."""
    made = []

    def begin(guide, namespace=None, **words):
        name = namespace or f"guide-{time.time_ns() // 1000000 % 10 ** 9}"
        env = guides.kubeconfig(tmp_path / "kubeconfig", name, town=town)
        known = guides.Guide(guide).words
        walk = guides.Walk(guide, tmp_path, env, {**({"NAMESPACE": name} if "NAMESPACE" in known else {}), **words})
        if town.kubectl("get", "namespace", name, "--ignore-not-found") == "":
            town.kubectl("create", "namespace", name)
            made.append(name)
        return walk, Release(town, name)
    yield begin
    for name in made:
        town.kubectl("delete", "namespace", name, "--wait=false")


def install(walk, release, replicas=3, **values):
    """By the chart's own images."""
    flags = [part for key, value in {"replicaCount": replicas, **values}.items() for part in ("--set", f"{key.replace('__', '.')}={value}")]
    release.lab.helm("install", "etcd", walk.folder / "charts/etcd", "-n", release.namespace, *flags)
    return release.wait_ready(replicas)


def install_chart(release, *flags):
    """The default chart, as `install` has it."""
    release.plain = True
    release.lab.helm("install", "etcd", CHART, "-n", release.namespace, *flags)
    release.wait_ready(3)


@pytest.fixture(scope="module")
def shared_default(town):
    with contextlib.closing(SharedRelease(town, install_chart)) as shared:
        yield shared


@pytest.fixture
def default_release(shared_default, request):
    yield from shared_default.lend(request)


@pytest.fixture(scope="module")
def shared_refusing(town):
    refusing = "--set=usher.lostData=refuse,usher.staleData=refuse"
    with contextlib.closing(SharedRelease(town, lambda release: install_chart(release, refusing))) as shared:
        yield shared


@pytest.fixture
def refusing_release(shared_refusing, request):
    """Its agents need a permit to replace a lost member, and to archive a removed member's data."""
    yield from shared_refusing.lend(request)


def archives(release, pod):
    return [path for path in volume_of(release, pod).iterdir() if path.is_dir() and path.name != "member" and list(path.rglob("*.wal"))]


def end_pod(release, pod):
    """And wait for its successor, whatever becomes of it."""
    uid = release.uid(pod)
    release.end_pods(pod)
    release.lab.wait(lambda: release.uids().get(pod, uid) != uid, f"{pod} has a successor", 120)


def wait_for_reason(release, pod, reason):
    release.lab.wait(lambda: f'"{reason}"' in release.log(pod), f"{pod} says {reason}", 120)


def last_line(walk):
    """On a busy machine a look fails now and then, and the pod says for some seconds that it waits."""
    return walk.run("Find the permit", wait_s=60)


def named(walk, word):
    """What the last line of the log says, as a person reads it: the ID (or other name) behind `word=`. The command there can be copied as it is."""
    said = last_line(walk)
    assert len(said.splitlines()) == 1
    found = re.search(rf"once: (kubectl .* -p 'data: {{permit: {word}=([\w-]+)}}')", said)
    assert found, f"no permit {word}= in {said}"
    tried = walk.shell(f"{found.group(1)} --dry-run=server -o jsonpath='{{.data.permit}}'")
    assert tried.stdout == f"{word}={found.group(2)}", tried
    return found.group(2)


def no_permit(release):
    release.lab.wait(lambda: "permit" not in release.record()["data"], "the permit was taken out", 60)


def remove_member(release, pod):
    member = f"{release.member_id(pod):x}"
    release.lab.wait(lambda: "removed from cluster" in release.kubectl(  # etcd says no for some seconds after a start
        "exec", "etcd-0", "-c", "etcd", "--", "etcdctl", "member", "remove", member, check=False), f"{pod}'s member is removed", 60, 1)
    return member


# -- the pages on operations --


def test_looking_and_alerts(follow):
    walk, release = follow(TROUBLESHOOTING, POD="etcd-1")
    install(walk, release)
    walk.env["PATH"] = f"{PLUGIN.parent}:{walk.env['PATH']}"
    assert "3 voters" in walk.run("First steps", wait_s=60)
    assert "readyz check passed" in walk.run("First steps / Look at one pod", wait_s=60)
    assert "decision: " in walk.run("First steps / Replay the start decision")
    assert release.record()["data"]["cluster-id"] in walk.run("First steps / Read the set record")
    assert "may still have been applied" in walk.run("Errors of etcd / Look up an error")
    follow(RECOVERY, release.namespace)[0].run("Verify data consistency")
    follow("docs/scaling.md", release.namespace)[0].run("When a member is removed")
    follow("docs/security.md", release.namespace)[0].run("RBAC")
    walk, _ = follow(MONITORING, release.namespace, POD="etcd-1")
    walk.env["PATH"] = f"{PLUGIN.parent}:{walk.env['PATH']}"
    walk.run("Cluster status / From etcd itself")
    walk.run("Metrics and dashboard")

    for kind in ("PrometheusRule", "PodMonitor"):
        release.lab.kubectl("apply", "-f", "-", input=json.dumps(prometheus_kind(kind)))
        release.lab.wait(lambda kind=kind: f"{kind.lower()}s" in release.lab.kubectl("api-resources", "-o", "name"), f"the kind {kind}", 60)
    before, uids = release.ids(), release.uids()
    walk.save_values()
    walk.run("Alerts")
    release.lab.wait(lambda: not set(uids.values()) & set(release.uids().values()), "all pods were rolled", 180)
    release.check(3)
    assert release.ids() == before
    rule = release.lab.get("prometheusrule", "etcd", "-n", release.namespace)
    alerts = [rule["alert"] for group in rule["spec"]["groups"] for rule in group["rules"]]
    documented = re.findall(r"^### (Etcd\w+)$", walk.guide.text, re.M)
    for optional in ("EtcdContinuousBackupBehind", "EtcdRestoreTestFailed", "EtcdRestoreTestMissing"):  # each comes with its feature
        documented.remove(optional)
    assert alerts == documented
    assert "3 voters, 3 healthy" in walk.run("EtcdUnavailable")
    assert "podmonitor" in walk.run("EtcdUsherMetricsAbsent")
    assert "Restart Count" in walk.run("EtcdUsherDown")
    assert '"reason"' in walk.run("EtcdUsherRefused")
    assert "etcd-1 is ready" in walk.run("EtcdUsherWaiting")

    follow("docs/maintenance.md", release.namespace)[0].run("Database space exceeded (NOSPACE alarm)")
    old = remove_member(release, "etcd-1")
    wait_for_reason(release, "etcd-1", "pod-was-removed")
    walk.run("EtcdUsherRemoved / To rejoin")
    release.check(3)
    assert f"{release.member_id('etcd-1'):x}" != old and archives(release, "etcd-1")


@pytest.mark.slow
@pytest.mark.extended
def test_scale_restart_and_defragment(follow, default_release):
    walk, release = follow("docs/scaling.md", default_release.namespace)
    members = release.ids()
    walk.run("Scale up or down / Scale up")
    release.check(5)
    walk.run("Scale up or down / Scale down")
    release.check(3)
    pods = release.uids()
    walk.run("Rolling restarts and node drains")
    release.check(3)
    assert release.ids() == members and not set(pods.values()) & set(release.uids().values())
    follow("docs/maintenance.md", release.namespace)[0].run("Compact and defragment")


def lose_unproven(release):
    """A volume is lost, and the chart was told not to replace it without asking."""
    release.kubectl("delete", "pvc", "data-etcd-2", "--wait=false")
    end_pod(release, "etcd-2")
    wait_for_reason(release, "etcd-2", "lost-refused")


def test_permit_replace(follow, refusing_release):
    walk, release = follow(PERMITS, refusing_release.namespace, POD="etcd-2")
    before = release.ids()
    lose_unproven(release)
    walk.run("Each permit / replace", MEMBER_ID=named(walk, "replace"))
    release.check(3)
    assert release.ids()["etcd-2"] != before["etcd-2"]
    no_permit(release)


@pytest.mark.slow
@pytest.mark.extended
def test_ordered_ready(follow):
    """The pods run on under the new set, also the one that kubectl asked for and no value names."""
    walk, release = follow("docs/kubernetes.md")
    install(walk, release, 2, podManagementPolicy="OrderedReady")
    before = release.scale(3).uids()
    walk.run("OrderedReady / Change to Parallel")
    spec = release.lab.get("statefulset", "etcd", "-n", release.namespace)["spec"]
    assert (spec["podManagementPolicy"], spec["replicas"]) == ("Parallel", 3)
    release.check(3)
    assert release.uids() == before


@pytest.mark.slow
def test_permit_archive(follow, refusing_release):
    """Somebody removed the member, and the chart was told to ask before its data is moved aside."""
    walk, release = follow(PERMITS, refusing_release.namespace, POD="etcd-2")
    old = remove_member(release, "etcd-2")
    wait_for_reason(release, "etcd-2", "pod-was-removed")
    end_pod(release, "etcd-2")
    wait_for_reason(release, "etcd-2", "stale-refused")
    assert named(walk, "archive") == old
    walk.run("Each permit / archive", MEMBER_ID=old)
    release.check(3)
    assert archives(release, "etcd-2")
    no_permit(release)


@pytest.mark.slow
def test_permit_archive_unreadable(follow, default_release):
    """The head of the WAL is overwritten."""
    walk, release = follow(PERMITS, default_release.namespace, POD="etcd-2")
    for wal in volume_of(release, "etcd-2").rglob("*.wal"):
        with open(wal, "r+b") as file:
            file.write(b"\xff" * 512)
    end_pod(release, "etcd-2")
    wait_for_reason(release, "etcd-2", "data-torn")
    assert named(walk, "archive") == "etcd-2"
    walk.run("Each permit / archive, unreadable")
    release.check(3)
    no_permit(release)


@pytest.mark.slow
@pytest.mark.extended
def test_permit_drop(follow):
    """A removed member's data, and no room beside it: the volume is a small file system of its own, and something else fills it."""
    walk, release = follow(PERMITS, POD="etcd-2")
    install(walk, release)
    release.scale(2)
    node, folder = release.lab.nodes[1], volume_of(release, "etcd-2")
    node.run("mount", "-t", "tmpfs", "-o", "size=200M", "none", folder)
    release.scale(3)
    for number in range(6):
        call(release.address("etcd-0"), "/v3/kv/put", {"key": encode(f"big-{number}"), "value": encode("x" * 10 ** 6)})
    old = remove_member(release, "etcd-2")
    wait_for_reason(release, "etcd-2", "pod-was-removed")
    node.shell(f"cd {folder}", "dd if=/dev/zero of=ballast bs=64k 2>/dev/null || true", "truncate -s -1M ballast")
    end_pod(release, "etcd-2")
    wait_for_reason(release, "etcd-2", "no-space-to-archive")
    assert named(walk, "drop") == old
    walk.run("Each permit / drop", MEMBER_ID=old)
    release.check(3)
    assert "ballast" in node.run("ls", folder) and "usher-archive" not in node.run("ls", folder)
    no_permit(release)


@pytest.mark.slow
def test_permit_start(follow, default_release):
    """The notes beside the data say that the volume was another pod's: a person knows better."""
    walk, release = follow(PERMITS, default_release.namespace, POD="etcd-2")
    before = release.ids()
    release.scale(0)
    notes = volume_of(release, "etcd-2") / "usher.json"
    notes.write_text(notes.read_text().replace('"slot": "etcd-2"', '"slot": "etcd-7"'))
    release.scale(3, wait=False)
    wait_for_reason(release, "etcd-2", "foreign-slot")
    walk.run("Each permit / start", MEMBER_ID=f"{before['etcd-2']:x}")
    release.check(3)
    assert release.ids() == before
    no_permit(release)


@pytest.mark.slow
def test_permit_forget_a_cluster(follow, default_release):
    """All volumes are gone; the set record still knows the cluster, so nobody founds another one until a person says so."""
    walk, release = follow(PERMITS, default_release.namespace, POD="etcd-0")
    old = release.record()["data"]["cluster-id"]
    release.scale(0)
    release.kubectl("delete", "pvc", "--all")
    release.scale(3, wait=False)
    release.lab.wait(lambda: "permit: forget=" in release.log("etcd-0"), "the permit is offered, now that all came up empty", 120)
    said = walk.run("Each permit / forget", CLUSTER_ID=named(walk, "forget"))
    assert said.startswith(old)
    release.check(3)
    assert release.record()["data"]["cluster-id"] != old
    no_permit(release)


@pytest.mark.slow
@pytest.mark.extended
def test_permit_forget_a_claim(follow):
    """A founder claimed the record, and its volume was lost before it founded."""
    walk, release = follow(PERMITS, POD="etcd-0")
    release.lab.helm("install", "etcd", walk.folder / "charts/etcd", "-n", release.namespace, "--set", "replicaCount=0")
    claim = json.dumps({"slot": "etcd-0", "nonce": "0123456789abcdef0123456789abcdef", "time": "2026-01-01T00:00:00Z"})
    release.kubectl("patch", "configmap", "etcd-usher", "--type=merge", "-p", json.dumps({"data": {"claim": claim}}))
    release.scale(3, wait=False)
    wait_for_reason(release, "etcd-0", "claimed-by-other")
    said = walk.run("Each permit / forget, a claim", NONCE=named(walk, "forget"))
    assert "0123456789abcdef" in said
    release.check(3)
    no_permit(release)


@pytest.mark.slow
@pytest.mark.extended
@pytest.mark.parametrize("rest", ["a snapshot", "one volume"])
def test_restore(follow, tmp_path, rest):
    """Two of three volumes are lost at once: no quorum, ever again."""
    walk, release = follow(BACKUP if rest == "a snapshot" else RECOVERY)
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/kubectl-usher").symlink_to(PLUGIN)
    walk.env["PATH"] = f"{tmp_path / 'bin'}:{walk.env['PATH']}"
    install(walk, release)
    old, kept = release.record()["data"]["cluster-id"], volume_of(release, "etcd-0")
    call(release.address("etcd-0"), "/v3/kv/put", {"key": encode("before"), "value": encode("x")})
    if rest == "a snapshot":
        walk.run("Take a snapshot")
        walk.run("Take a snapshot / Without the plugin")
    lose_volumes(release, "etcd-1", "etcd-2")
    release.lab.wait(lambda: advice_in(release.log("etcd-1")), lambda: release.log("etcd-1"), 120)
    if rest == "a snapshot":
        guides.Walk(RESTORE, tmp_path, walk.env, {}).run("Restore a snapshot", answer="y")
    else:
        walk.run("Rescue the newest volume", answer="y")
    release.check(3)
    assert release.record()["data"]["cluster-id"] != old
    assert call(release.address("etcd-2"), "/v3/kv/range", {"key": encode("before")})["count"] == "1"
    assert len([path for path in kept.iterdir() if "-replaced-" in path.name]) == 1 and not list(kept.glob("*restore*"))


# -- the READMEs --


@pytest.mark.slow
@pytest.mark.extended
def test_readme_of_the_chart(follow):
    walk, release = follow("charts/etcd/README.md", YOUR="ghcr.io/etcd-usher")
    walk.run("etcd")
    release.check(3)


@pytest.mark.slow
@pytest.mark.extended
def test_readme_of_the_chart_with_certificates(follow, tmp_path):
    walk, release = follow("charts/etcd/README.md", YOUR="ghcr.io/etcd-usher")
    authority = Authority(tmp_path / "authority")
    for name in ("etcd-server", "etcd-peer"):
        authority.secret(release, name)
    walk.run("TLS")
    release.wait_ready(3)


@pytest.mark.slow
def test_readme_of_the_manifests(follow, town):
    walk, _ = follow("manifests/README.md", YOUR="ghcr.io/etcd-usher")
    walk.run("Plain YAML")
    release = Release(town, "etcd")
    release.selector = "app=etcd"
    release.check(5)
    town.kubectl("delete", "namespace", "etcd", "--wait=false")


# -- charts/dropins/procedure.md --

SECTIONS = {"bitnami-11-12": "bitnami/etcd 11 and 12", "bitnami-8-10": "bitnami/etcd 8 to 10", "groundhog2k": "groundhog2k/etcd",
            "cloudpirates": "CloudPirates etcd", "kamaji-etcd": "kamaji-etcd", "vcluster": "vcluster", "plain-statefulset": "Your own StatefulSet"}
CERTIFIED = {"kamaji-etcd": ("/etc/etcd/pki/", "ca.crt", "peer.pem", "peer-key.pem"),
             "vcluster": ("/run/config/pki/", "etcd-ca.crt", "etcd-peer.crt", "etcd-peer.key")}  # where the chart has its certificates


def stand_in(dropin, namespace, folder):
    """The chart's stand-in (tests/charts/shapes.py) with one member, and an image that is there."""
    text = shapes.RENDERED.get(dropin) or shapes.CHARTS[dropin][0]
    text = re.sub(r"\.ns(?=[.:])", f".{namespace}", text).replace("replicas: 3", "replicas: 1")
    text = re.sub(r"namespace: ns\b", f"namespace: {namespace}", text)
    text = text.replace('image: "busybox:1",', 'image: "busybox:1", securityContext: {runAsUser: 999},')
    text = text.replace("quay.io/coreos/etcd:v3.5.37", "quay.io/coreos/etcd:v3.6.18")
    text = re.sub(r"image: (docker.io/bitnami/etcd:{{.*?}}|quay.io/coreos/etcd:v3.4.37)", "image: etcd-with-shell:1", text)
    if dropin == "plain-statefulset":
        (folder / "etcd.yaml").write_text(text)
        return None
    chart = folder / "stand-in"
    (chart / "templates").mkdir(parents=True)
    (chart / "Chart.yaml").write_text(shapes.about(dropin))
    (chart / "values.yaml").write_text(shapes.CHARTS[dropin][1] if dropin in shapes.CHARTS else "")
    (chart / "templates/_names.tpl").write_text(shapes.CHARTS[dropin][2] if dropin in shapes.CHARTS else "")
    (chart / "templates/set.yaml").write_text(text)
    return chart


def data_dir(dropin):
    files = "".join(path.read_text(encoding="utf-8") for path in (ROOT / "charts/dropins" / dropin).glob("*.yaml"))
    return re.search(r'USHER_DATA_DIR, value: "?([^"}]+)', files).group(1)


def before_values(dropin):
    if dropin.startswith("bitnami"):
        return {"replicaCount": 1, "serviceAccount": {"create": True}, "preUpgradeJob": {"enabled": False}, "livenessProbe": {"enabled": False},
                "readinessProbe": {"enabled": False}, "command": ["etcd"]}
    return {"storage": {"requestedSize": "8Gi"}} if dropin == "groundhog2k" else {}


def headless(name):
    ports = [{"name": "client", "port": 2379}, {"name": "peer", "port": 2380}]
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": name}, "spec": {
        "clusterIP": "None", "publishNotReadyAddresses": True, "selector": {"app": "etcd"}, "ports": ports}}


@pytest.fixture(scope="module")
def more_images(town):
    """What groundhog2k's first container runs."""
    town.load_image(tools_image("docker.io/library/busybox:1", into=town.folder / "images"))


@pytest.mark.parametrize("dropin", [pytest.param(name, marks=() if name == "cloudpirates" else [pytest.mark.slow, pytest.mark.extended]) for name in SECTIONS])
def test_drop_in(follow, more_images, tmp_path, dropin):
    """Before: one member without us. After: the same member under etcd-usher, which scales to three."""
    walk, release = follow(DROP_IN, YOUR="ghcr.io/etcd-usher", DATA_DIR=data_dir(dropin))
    release.name, release.selector = shapes.set_of(dropin), "app=etcd"
    walk.words["CHART"] = str(stand_in(dropin, release.namespace, tmp_path))
    (tmp_path / "values.yaml").write_text(yaml.safe_dump(before_values(dropin)))
    walk.run("Before you begin")
    if dropin.startswith("bitnami"):  # its chart makes it, the stand-in does not
        release.kubectl("apply", "-f", "-", input=json.dumps(headless("db-etcd-headless")))
    if dropin in CERTIFIED:
        drop_into_a_certified_set(walk, release, dropin, Authority(tmp_path / "authority"))
        return
    if dropin == "plain-statefulset":
        release.kubectl("apply", "-f", tmp_path / "etcd.yaml")
    else:
        release.lab.helm("install", "db", walk.words["CHART"], "-n", release.namespace, "-f", tmp_path / "values.yaml")
    release.lab.wait(release.serving, "a member without us", 60)
    walk.run("Existing clusters / Before")
    assert not launched(release)
    before = release.member_id("db-etcd-0")
    walk.run(SECTIONS[dropin])
    release.lab.wait(lambda: launched(release) and "usher" in first_containers(release), "the pod was rolled", 120)
    walk.run("Existing clusters / After")
    release.check(3)
    assert release.member_id("db-etcd-0") == before
    release.scale(2)
    release.check(2)


def drop_into_a_certified_set(walk, release, dropin, authority):
    """Its members speak TLS alone, with the certificates that its chart would have made."""
    folder, ca, cert, key = CERTIFIED[dropin]
    release.selector = "app=etcd" if dropin == "kamaji-etcd" else "app=vcluster-etcd"
    (authority.as_kamaji_etcd if dropin == "kamaji-etcd" else authority.as_vcluster)(release)

    def member():
        said = release.kubectl("exec", f"{release.name}-0", "-c", "etcd", "--", "etcdctl", "--endpoints=https://127.0.0.1:2379", f"--cacert={folder}{ca}",
                               f"--cert={folder}{cert}", f"--key={folder}{key}", "endpoint", "status", "-w", "json", check=False)
        return json.loads(said)[0]["Status"]["header"]["member_id"] if said else None
    release.lab.helm("install", "db", walk.words["CHART"], "-n", release.namespace)
    before = release.lab.wait(member, "a member without us", 60)
    walk.run(SECTIONS[dropin])
    release.lab.wait(lambda: launched(release) and "usher" in first_containers(release), "the pod was rolled", 120)
    client.TLS.append(authority.client("peer"))
    try:
        release.check(1)
        assert release.member_id(f"{release.name}-0") == before
        release.scale(3)
        release.check(3)
    finally:
        client.TLS.clear()


def first_containers(release):
    return [found["name"] for found in release.pods().get(f"{release.name}-0", {"spec": {}})["spec"].get("initContainers", [])]


def launched(release):
    etcd = release.lab.get("statefulset", release.name, "-n", release.namespace)["spec"]["template"]["spec"]["containers"][0]
    return (etcd.get("command", []) + etcd.get("args", []) or [""])[0].endswith("/etcd-usher-exec")
