"""The verdicts of `kubectl usher inject --check`, which compares manifests with a running cluster that has no agent."""
import contextlib
import hashlib

import pytest
from check_site import DATA, TEMPORARY_POD, CheckSite, finding
from kubectl_stub import api_object, fails, matches, pod, prints

REFUSED = 3
SET_RECORD = api_object("ConfigMap", "etcd-usher", data={"cluster-id": "c1"})
BACKUPS = "--env=USHER_SNAPSHOT_TO=s3://bucket/etcd", "--s3-secret=bucket"


@pytest.fixture
def site(tmp_path):
    with contextlib.closing(CheckSite(tmp_path)) as site:
        yield site


def assert_stops(verdicts, text):
    assert verdicts.code == REFUSED and text in verdicts.stop and "can be added" not in verdicts.output, verdicts.output


def assert_only_warns(verdicts, text):
    assert (verdicts.code, verdicts.stop) == (0, "") and text in verdicts.warn, verdicts.output


def test_a_healthy_cluster_passes_and_gets_a_snapshot(site, fake_bed):
    first, second = site.start_etcd(fake_bed, 2)

    verdicts = site.check("--snapshot=before.db")

    assert (verdicts.code, verdicts.stop) == (0, "") and f"etcd-0 is {first}, etcd-1 is {second}" in verdicts.ok, verdicts.output
    snapshot = (site.folder / "before.db").read_bytes()
    assert hashlib.sha256(snapshot[:-32]).digest() == snapshot[-32:]
    changes = [call for call in site.kubectl.calls if call.verb not in ("config", "get", "wait", "exec")]
    assert [call.verb for call in changes] == ["delete", "apply", "delete"]
    assert all(TEMPORARY_POD in f"{call.arguments} {call.stdin}" for call in changes)


def test_a_real_cluster_that_differs_from_the_manifests_is_refused(site, fake_bed):
    _, second = site.start_etcd(fake_bed, 2)
    invalid = site.check("--env=USHER_REJOIN=often")
    assert invalid.code == 1 and "the agent rejects a setting" in invalid.stop, "preflight rejects the setting too, so the check cannot finish"

    site.resize(1)
    assert_stops(site.check("--snapshot=before.db"), f"belong to no pod: {second}")
    assert not (site.folder / "before.db").exists()

    site.resize(3)
    assert_stops(site.check(), "no member with the peer URL of etcd-2")

    site.resize(2)
    for member in site.members:
        member.etcd.kill()
    assert_stops(site.check(), "cannot read the member list")


# -- the agent's findings --
def test_findings_about_a_migration_are_omitted(site):
    site.findings = [finding("quota-below-database", "stop"), finding("peer-port-silent", "warn"), finding("anything", "note")]
    verdicts = site.check()
    assert (verdicts.code, verdicts.warn, verdicts.stop) == (0, "", "") and "etcd-0 is a1, etcd-1 is b2" in verdicts.ok, verdicts.output
    assert "certificate" not in verdicts.ok, "the absence of a finding confirms no certificate"


@pytest.mark.parametrize("name, severity", [("no-user", "stop"), ("version-lacks-learners", "note")])
def test_a_finding_stops_the_check(site, name, severity):
    site.findings = [finding(name, severity)]
    assert_stops(site.check(), f"({name})")


@pytest.mark.parametrize("name, text", [("certificate-unreadable", "not checked"), ("certificate-lacks-host", "the next pod, etcd-2")])
def test_a_certificate_that_may_lack_the_next_pod_is_a_warning(site, name, text):
    site.findings = [finding(name, "note")]
    assert_only_warns(site.check(), text)


@pytest.mark.parametrize("found, text", [
    (finding("other-changers", "note", "c3"), "belong to no pod: c3"),
    (finding("voter-spared", "warn", "a1", seen="etcd-0", fix="etcdctl member remove a1"), "Seen: etcd-0")], ids=["without-pod", "slow"])
def test_the_removal_of_a_member_is_never_advised(site, found, text):
    site.findings = [found]
    verdicts = site.check()
    assert_stops(verdicts, text)
    assert "remove" not in verdicts.output.lower()


def test_a_truncated_result_of_preflight_is_a_failure(site):
    site.kubectl.on("etcd-usher preflight", prints('[{"name":"no-user","sev'))
    verdicts = site.check()
    assert verdicts.code == 1 and "no complete result" in verdicts.output, verdicts.output
    assert matches(f"delete pod {TEMPORARY_POD}", site.kubectl.calls[-1])


# -- credentials --
@pytest.mark.parametrize("code, assert_verdict", [(REFUSED, assert_stops), (1, assert_only_warns)], ids=["disabled", "unknown"])
def test_authentication_that_the_agent_would_enable(site, code, assert_verdict):
    site.kubectl.on("etcd-usher check-auth", fails(code=code))
    assert_verdict(site.check("--password-secret=root", "--env=USHER_ENABLE_AUTH=true"), "authentication")


@pytest.mark.parametrize("error, assert_verdict", [("etcdserver: permission denied", assert_stops), ("connection refused", assert_only_warns)])
def test_a_certificate_needs_the_role_root(site, error, assert_verdict):
    site.manifests.tls()
    site.kubectl.on("etcd-usher snapshot -", fails(error))
    assert_verdict(site.check("--client-secret=agent"), "role root")


# -- the objects of Kubernetes --
@pytest.mark.parametrize("cause, is_advised", [("no-agent", True), ("agent", False), ("no-members", False)])
def test_a_set_record_is_old_only_if_the_cluster_runs_without_agents(site, cause, is_advised):
    site.kubectl.add(SET_RECORD)
    if cause == "agent":
        site.pods[1] = pod("etcd-1", is_terminating=True)
    site.has_members = cause != "no-members"
    verdicts = site.check()
    assert ("delete configmap etcd-usher" in verdicts.stop) == is_advised, verdicts.output
    assert verdicts.code == (0 if cause == "agent" else REFUSED)


def test_each_obstacle_in_kubernetes_is_reported(site):
    site.kubectl.on("--raw /version", prints({"major": "1", "minor": "28+"}))
    site.pods[1]["spec"]["containers"][0]["lifecycle"] = {"preStop": {"exec": {"command": ["etcdctl", "member", "remove", "b2"]}}}
    site.manifests.objects[0]["spec"]["replicas"] = 5
    verdicts = site.check("--mount=pvc/backups:/backups")
    for text in ("Kubernetes 1.28", "may remove the member of: etcd-1.", "5 replicas, but the StatefulSet has 2", "the claim backups"):
        assert_stops(verdicts, text)


def test_a_missing_stateful_set_starts_no_pod(site):
    site.kubectl.set_all("statefulsets")
    verdicts = site.check()
    assert verdicts.code == 1 and "cannot read the StatefulSet etcd" in verdicts.output and not site.kubectl.called("apply"), verdicts.output


# -- backups --
def test_a_location_with_backups_needs_confirmation(site):
    site.kubectl.on("--list", prints({"ok": True, "snapshots": [{"place": "s3://bucket/etcd/old.db"}]}))
    assert_stops(site.check(*BACKUPS), "already has backups")
    assert site.check(*BACKUPS, "--checked=location").code == 0


def test_a_location_that_cannot_be_listed_is_a_warning(site):
    site.kubectl.on("--list", fails("access denied"))
    assert_only_warns(site.check(*BACKUPS), "whether another cluster uses s3://bucket/etcd")


# -- the data directory --
def start_by_script(site, shell=fails("sh: not found"), log=""):
    """The first pod does not show its data directory in its arguments."""
    site.pods[0]["spec"]["containers"][0] |= {"args": [f"--data-dir={DATA}/old"], "workingDir": "/data"}
    site.kubectl.on("exec etcd-0 sh", shell)
    site.kubectl.on("logs etcd-0", prints(log))


@pytest.mark.parametrize("evidence, is_found", [
    ({"shell": prints("found")}, True), ({"shell": prints("missing")}, False),
    ({"log": '{"member-dir":"etcd/member"}'}, True), ({"log": '{"member-dir":"/data/other/member"}'}, False)],
    ids=["shell-found", "shell-missing", "log-found", "log-missing"])
def test_the_data_must_be_in_the_directory_of_the_manifests(site, evidence, is_found):
    start_by_script(site, **evidence)
    verdicts = site.check()
    assert verdicts.code == (0 if is_found else REFUSED) and f"etcd-0 has {'etcd' if is_found else 'no'}" in verdicts.output, verdicts.output


@pytest.mark.parametrize("replicas, flags, assert_verdict", [(1, [], assert_stops), (1, ["--checked=data-dir"], assert_only_warns), (2, [], assert_only_warns)],
                         ids=["single", "single-checked", "several"])
def test_an_unknown_data_directory_stops_only_a_single_member(site, replicas, flags, assert_verdict):
    site.resize(replicas)
    start_by_script(site)
    assert_verdict(site.check(*flags), f"whether etcd's data is in {DATA}")
