"""The procedures for a running cluster, typed as the manual has them, under a writing client. Run with -s to see the figures."""
import json
import ssl

import pytest
from agent_containers import agent_images
from bed.bed import etcd_release
from bed.releases import programs_of
from lab.config import STORAGE_CLASS
from lab.image import usher_image
from lab.lab import tool
from release import call, claims, client, probe

pytestmark = [pytest.mark.slow, pytest.mark.extended]
TLS, STORAGE, UPGRADES = "docs/tls.md", "docs/storage.md", "docs/upgrades.md"
OLD_AGENT = "registry.example/etcd-usher:old"


def test_a_plaintext_cluster_is_secured(cluster):
    walk, release = cluster.guide(TLS), cluster.release
    cluster.install("tls.generate=false,tls.client.enabled=false,tls.peer.enabled=false,"
                    "auth.enabled=false,auth.generatePassword=false,auth.autoEnable=false,etcdctlEnv=false")
    members = release.ids()

    cluster.refuses("auth.enabled=true,auth.generatePassword=true,auth.autoEnable=true", "Enable authentication")
    with cluster.writing("enable authentication"):
        walk.run("Enable authentication / Distribute the password")
        client.ROOT_PASSWORD[:] = [(cluster.folder / "password").read_text()]
        assert cluster.shell("helm test etcd").returncode != 0
        assert "without credentials" in release.log("etcd-test", "auth")
        walk.run("Enable authentication / Require it")

    cluster.refuses("tls.generate=true,tls.peer.enabled=true", "Enable peer TLS")
    with cluster.writing("enable peer TLS"):
        walk.run("Enable peer TLS / Load the certificates")
        walk.run("Enable peer TLS / Switch to TLS")
    assert cluster.urls("peerURLs") == {"https"}

    cluster.refuses("tls.client.enabled=true", "Enable client TLS")
    with cluster.writing("enable client TLS"):
        walk.run("Enable client TLS / Serve both")
        cluster.trust("ca.crt")
        walk.run("Enable client TLS / Close plaintext")
    assert cluster.urls("clientURLs") == {"https"}

    assert release.ids() == members
    assert not release.events("RestartHoldExpired")
    release.scale(4).check(4)
    client.TLS.clear()
    for address in release.addresses():
        with pytest.raises((OSError, RuntimeError)):
            call(address, "/v3/maintenance/status")


def anonymous_write(release):
    """etcd's error for a client without TLS and credentials, or an empty string."""
    try:
        client.post(release.address("etcd-0"), "/v3/kv/put", {"key": "YQ=="}, 20)
    except RuntimeError as error:
        return str(error)
    return ""


def sees_authentication_disabled(release, pod):
    code, text = probe(release.host(pod), "/status?own")
    return code == 200 and json.loads(text)["auth_enabled"] is False


def test_the_way_to_production_is_rolled_back(cluster):
    walk, release = cluster.guide(TLS), cluster.release
    cluster.type("helm install etcd charts/etcd && cp charts/etcd/values-production.yaml values.yaml")
    members = release.wait_ready(3).ids()
    walk.run("Take a default install to production / Serve old and new clients")
    walk.run("Take a default install to production / Require TLS and a login")

    cluster.guide(TLS, REVISION="2").run("Roll back / Undo one step")
    assert "user name is empty" in anonymous_write(release)
    assert "`etcdctl auth disable`" in cluster.shell("helm get notes etcd").stdout
    walk.run("Roll back / Disable authentication")
    release.lab.wait(lambda: all(sees_authentication_disabled(release, pod) for pod in members), "no agent enables it again", 120, 1)
    assert not anonymous_write(release)

    with cluster.writing("roll back to the default install"):
        cluster.guide(TLS, REVISION="1").run("Roll back / Undo one step")
    assert release.ids() == members and "https:" not in json.dumps(release.members())


def test_a_rollback_that_took_the_password_too_early_continues(cluster):
    walk, release = cluster.guide(TLS), cluster.release
    cluster.install("tls.generate=false,tls.client.enabled=false,tls.peer.enabled=false,"
                    "auth.enabled=false,auth.generatePassword=false,auth.autoEnable=false,etcdctlEnv=false")
    walk.run("Enable authentication / Distribute the password")
    cluster.type("kubectl exec etcd-0 -c usher -- etcd-usher enable-auth")  # the state after the first step back

    cluster.type("helm rollback etcd 1")

    def status():
        return " ".join(cluster.shell("kubectl exec etcd-2 -c usher -- etcd-usher status --output=table").stdout.split())
    release.lab.wait(lambda: "`etcdctl auth disable`" in status(), lambda: f"the missing step in: {status()}", 120, 2)
    assert "etcd-2" not in release.ready()
    walk.run("Roll back / Disable authentication")
    release.wait_rolled().check(3)
    assert not anonymous_write(release)


def test_the_ca_is_rotated_by_hand(cluster):
    walk = cluster.guide("docs/rotate-certificates.md")
    cluster.install("replicaCount=3").use_generated_credentials()
    with cluster.writing("rotate the CA"):
        walk.run("Rotate the CA by hand / Create the new CA")
        walk.run("Rotate the CA by hand / Trust both CAs")
        cluster.trust("rotation/both.crt")
        before = cluster.release.kubectl("get", "secret", "etcd-ca", "-o", "yaml")
        for step in ("Create the new CA", "Sign with the new CA", "Distrust the old CA"):
            assert cluster.shell("\n".join(walk.guide.block(f"Rotate the CA by hand / {step}").lines)).returncode != 0, f"{step} ran out of turn"
        assert cluster.release.kubectl("get", "secret", "etcd-ca", "-o", "yaml") == before
        walk.run("Rotate the CA by hand / Apply")
        walk.run("Rotate the CA by hand / Sign with the new CA")
        walk.run("Rotate the CA by hand / Trust both CAs")  # repeating an earlier step does no harm
        walk.run("Rotate the CA by hand / Apply")
        walk.run("Rotate the CA by hand / Distrust the old CA")
        walk.run("Rotate the CA by hand / Apply")
        cluster.trust("rotation/new.crt")
    for name in ("etcd-server-tls", "etcd-peer-tls"):
        assert cluster.secret(name, "ca.crt") == (cluster.folder / "rotation/new.crt").read_text()
    cluster.release.scale(4).check(4)
    cluster.trust("ca.crt")
    with pytest.raises(ssl.SSLCertVerificationError):
        call(cluster.release.address("etcd-0"), "/v3/maintenance/status")


def test_volumes_grow_and_members_are_replaced(cluster):
    walk, release = cluster.guide(STORAGE, SIZE="16Gi", CLASS="faster"), cluster.release
    release.kubectl("apply", "-f", "-", input=json.dumps({**STORAGE_CLASS, "metadata": {"name": "faster"}}))
    cluster.install("persistence.retentionPolicy.whenDeleted=Delete,persistence.retentionPolicy.whenScaled=Retain").use_generated_credentials()

    cluster.refuses("persistence.size=16Gi", "Grow the volumes")
    pods = release.uids()
    with cluster.writing("grow the volumes"):
        assert cluster.shell("kubectl usher grow 1Gi --yes").returncode == 3
        walk.run("Grow the volumes", answer="y")
        walk.run("Grow the volumes", answer="y")  # as after an interruption
    assert release.uids() == pods
    assert json.loads(cluster.shell("helm get values etcd -o json").stdout)["persistence"]["size"] == "16Gi"
    assert not [claim for claim in claims(release).values() if "deletionTimestamp" in claim["metadata"]]

    members = release.ids()
    with cluster.writing("replace a member", replaced=1):
        walk.run("Replace a member", answer="y")
    assert [pod for pod, member in release.ids().items() if member != members[pod]] == ["etcd-1"]

    cluster.refuses("persistence.storageClass=faster", "Change the storage class")
    with cluster.writing("change the storage class", replaced=3):
        walk.run("Change the storage class", answer="y")
    volumes = [(claim["spec"]["storageClassName"], claim["status"]["capacity"]["storage"]) for claim in claims(release).values()]
    assert volumes == [("faster", "16Gi")] * 3


def test_helm_4_still_owns_the_statefulset_after_it_has_grown(cluster):
    cluster.env["PATH"] = f"{tool('build-helm', '4').parent}:{cluster.env['PATH']}"
    release = cluster.release
    (cluster.folder / "values.yaml").write_text("replicaCount: 1\npodLabels: {removed: later}\n")
    cluster.type("helm install etcd charts/etcd -f values.yaml")
    pods = release.wait_ready(1).uids()
    cluster.guide(STORAGE, SIZE="16Gi").run("Grow the volumes", answer="y")
    assert release.wait_rolled().uids() == pods
    cluster.type("helm upgrade etcd charts/etcd --set replicaCount=1,persistence.size=16Gi")
    assert "removed" not in release.kubectl("get", "statefulset", "etcd", "-o", "jsonpath={.spec.template.metadata.labels}")


@pytest.mark.parametrize("command", ["rollback", "upgrade"])
def test_the_agent_is_rolled_back(cluster, town, tmp_path, command):
    programs, release = programs_of("efef1dad"), cluster.release
    old_chart, etcd = programs.parents[1] / "charts/etcd", f"v{etcd_release('3.6')}"
    town.load_image(usher_image(programs, OLD_AGENT, into=tmp_path))
    cluster.type(f"helm install etcd {old_chart} -f {old_chart}/values-production.yaml "
                 f"--set usher.image.repository=registry.example/etcd-usher,usher.image.tag=old,image.tag={etcd}")
    release.wait_ready(3)
    cluster.type("helm upgrade etcd charts/etcd -f charts/etcd/values-production.yaml && kubectl rollout status statefulset/etcd")
    cluster.use_generated_credentials()
    members = release.ids()
    assert OLD_AGENT not in agent_images(release)
    walk = cluster.guide(UPGRADES, REVISION="1", OLD_CHART=str(old_chart), VERSION=etcd)
    with cluster.writing("roll back"):
        if command == "rollback":
            walk.run("Roll back / If only the agent and the chart have changed")
        else:
            walk.run("Roll back / Otherwise")
        walk.run("Roll back / Then wait for the rollout")
    assert agent_images(release) == {OLD_AGENT} and release.ids() == members
