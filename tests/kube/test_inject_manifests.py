"""Judges `kubectl usher inject` by running its output, for any rendered manifest with one or three replicas.

USHER_MANIFESTS names a directory with more manifests: NAME.yaml, rendered for the namespace `inject-namespace`. NAME.flags may have flags
for `inject`, one on each line. If the chart's scripts need more than etcd and a shell, NAME.tar has the pod's images, as `docker save` writes them."""
import os
from pathlib import Path

import pytest
from agent_containers import assert_agent_is_gone, pods_with_agent
from manifest_installation import MANIFESTS, Installation
from release import assert_no_outage, assert_writes_continue
from rendered_manifest import SHELL_IMAGE
from s3_server import KEY

pytestmark = pytest.mark.slow


def peer_urls(release):
    return sorted(member["peerURLs"] for member in release.members())


@pytest.mark.parametrize("name", [pytest.param(name, marks=() if name == "bare-names" else pytest.mark.extended) for name in MANIFESTS])
def test_add_restart_scale_and_remove(town, namespace, tmp_path, name):
    installation = Installation(town, namespace, tmp_path, MANIFESTS[name])
    release, is_persistent = installation.release, installation.manifest.is_persistent
    members = installation.install()
    if len(members) == 1 and f"//{release.name}-0" not in str(peer_urls(release)):
        installation.register_peer_url()
    size, urls = len(members), peer_urls(release)
    writer = release.write(pause=0.1)
    if not is_persistent:
        assert "--checked=ephemeral-data" in installation.adopt(code=3)
        installation.flags.append("--checked=ephemeral-data")
    print(installation.adopt())

    installation.apply(installation.inject())
    if not is_persistent:
        for pod in sorted(members, reverse=True):
            installation.approve_replacement(pod)
    release.wait_rolled().check(size)
    assert len(pods_with_agent(release)) == size
    if list(members) == ["default"]:  # --command has given the member its pod's name
        members = {f"{release.name}-0": members["default"]}
    release.roll().check(size)
    release.scale(5).check(5)
    release.scale(size).check(size)
    assert peer_urls(release) == urls
    assert_writes_continue(writer, 10)
    if size > 1:  # a single member is unavailable while it restarts
        assert_no_outage(writer)

    if is_persistent:
        installation.remove_agent()
        assert_agent_is_gone(release, members, writer)
    else:  # such a chart does not survive a rollout without the agent
        release.check(size, writer)


def test_the_check_runs_with_a_member_on_every_node(town, namespace, tmp_path):
    installation = Installation(town, namespace, tmp_path, MANIFESTS["bare-names"])
    manifest = installation.manifest
    manifest.spec["replicas"] = 1
    manifest.etcd["command"] = [word.split(",")[0] for word in manifest.etcd["command"]]
    term = {"labelSelector": manifest.spec["selector"], "topologyKey": "kubernetes.io/hostname"}
    manifest.pod["affinity"] = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    installation.install()
    assert "The agent can be added" in installation.inject("--check")


def test_the_check_stops_for_another_data_directory_and_for_an_old_set_record(town, namespace, tmp_path):
    installation = Installation(town, namespace, tmp_path, MANIFESTS["bare-names"])
    manifest, kubectl = installation.manifest, installation.release.kubectl
    manifest.spec["replicas"] = 1
    command = " ".join(word.split(",")[0] for word in manifest.etcd["command"])
    manifest.etcd.update(image=SHELL_IMAGE, command=["sh", "-c", "DIR=/data/etcd; exec " + command.replace("/data/etcd", "$DIR")])
    installation.flags.append("--run-as-user=0")
    installation.install()
    kubectl("create", "configmap", "kv-usher", "--from-literal=cluster-id=c1")
    said = installation.inject("--check", "--command", command.replace("/data/etcd", "/data/other"), code=3)
    assert "is /data/other, but the chart uses /data/etcd" in said
    assert "delete configmap kv-usher" in installation.inject("--check", "--command", command, code=3)
    kubectl("delete", "configmap", "kv-usher")
    assert "has etcd's data in /data/etcd" in installation.inject("--check", "--command", command)


def test_the_check_stops_for_backup_settings_that_would_do_harm(town, namespace, tmp_path, s3_url):
    installation = Installation(town, namespace, tmp_path, MANIFESTS["bare-names"])
    manifest, release = installation.manifest, installation.release
    manifest.spec["replicas"] = 1
    manifest.etcd["command"] = [word.split(",")[0] for word in manifest.etcd["command"]]
    installation.install()
    release.kubectl("create", "secret", "generic", "s3", f"--from-literal=AWS_ACCESS_KEY_ID={KEY[0]}", f"--from-literal=AWS_SECRET_ACCESS_KEY={KEY[1]}")
    installation.flags += ["--s3-secret=s3", f"--env=USHER_S3_ENDPOINT={s3_url}", "--env=USHER_SNAPSHOT_EVERY=6h"]
    own, used = (f"--env=USHER_SNAPSHOT_TO=s3://backups/{name}" for name in ("own", "used"))
    said = installation.inject("--check", own, "--env=USHER_SNAPSHOT_CHANGES=often", "--mount=pvc/missing:/backups", code=3)
    assert "rejects a setting" in said and "USHER_SNAPSHOT_CHANGES" in said and "the claim missing" in said
    assert "has no backups yet" in installation.inject("--check", own)

    installation.apply(installation.inject(own))
    release.wait_rolled().check(1)
    for name in "own", "used":
        installation.usher("snapshot", "save", f"s3://backups/{name}")
    installation.inject("--check", own)
    assert "--checked=location" in installation.inject("--check", used, code=3)
    installation.inject("--check", used, "--checked=location")


def test_a_certificate_needs_the_root_role_and_root_reads_another_users_data(town, namespace, tmp_path):
    def etcdctl(words):
        release.kubectl("exec", "kv-0", "-c", "store", "--", "etcdctl", "--cacert=/tls/ca.crt", "--cert=/tls/tls.crt", "--key=/tls/tls.key",
                        "--endpoints=https://kv-0.kv:2379", *words.split())
    installation = Installation(town, namespace, tmp_path, MANIFESTS["bare-names"])
    manifest, release = installation.manifest, installation.release
    manifest.spec["replicas"] = 1
    manifest.etcd["command"] = [word.split(",")[0].replace("client-urls=http:", "client-urls=https:") for word in manifest.etcd["command"]]
    manifest.etcd["command"] += ["--client-cert-auth", "--trusted-ca-file=/tls/ca.crt", "--cert-file=/tls/tls.crt", "--key-file=/tls/tls.key"]
    manifest.etcd["volumeMounts"].append({"name": "tls", "mountPath": "/tls"})
    manifest.pod["volumes"] = [{"name": "tls", "secret": {"secretName": "tls"}}]
    (tmp_path / "tls").mkdir()
    authority = manifest.create_certificates(release, tmp_path / "tls")
    authority.issue("app", "app", "clientAuth")
    authority.files(release, "app", **{"tls.crt": "app.crt", "tls.key": "app.key"})
    installation.install()
    for words in ("user add root:word", "user grant-role root root", "user add app:word", "role add app", "role grant-permission app readwrite --from-key !",
                  "user grant-role app app", "auth enable"):
        etcdctl(words)
    assert "lacks the role root" in installation.inject("--check", "--client-secret=app", code=3)
    assert "role root" not in installation.inject("--check")

    volume = town.get("pvc", "data-kv-0", "-n", namespace)["spec"]["volumeName"]
    os.chown(Path(town.get("pv", volume)["spec"]["local"]["path"], "etcd"), 1001, 1001)
    installation.apply(installation.inject())
    release.kubectl("rollout", "status", "statefulset/kv", "--timeout=120s")
