"""Judges `kubectl usher inject` by running its output, for any rendered manifest with one or three replicas.

USHER_MANIFESTS names a directory with more manifests: NAME.yaml, rendered for the namespace `inject-namespace`. NAME.flags may have flags
for `inject`, one on each line. If the chart's scripts need more than etcd and a shell, NAME.tar has the pod's images, as `docker save` writes them."""
import os
import re
import subprocess
from pathlib import Path

import guides
import pytest
from release import ROOT, assert_no_outage, assert_writes_continue, call, probe
from rendered_manifest import NAMESPACE, SHELL_IMAGE, Manifest, ManifestRelease
from test_disaster import KEY, s3_url  # noqa: F401
from test_guide_inject import assert_agent_is_gone, members_of, pods_with_agent

pytestmark = pytest.mark.slow
FOLDERS = [Path(__file__).with_name("manifests"), *filter(None, [os.environ.get("USHER_MANIFESTS")])]
MANIFESTS = {path.stem: path for folder in FOLDERS for path in sorted(Path(folder).glob("*.yaml"))}


class Installation:
    def __init__(self, lab, namespace, folder, path):
        images = path.with_suffix(".tar")
        if images.exists():
            lab.load_image(images.resolve())
        self.manifest = Manifest(path.read_text(), namespace, keeps_image=images.exists())
        flags = path.with_suffix(".flags")
        self.flags = flags.read_text().replace(NAMESPACE, namespace).splitlines() if flags.exists() else []
        self.env = {**os.environ, **guides.kubeconfig(folder / "kubeconfig", namespace, lab=lab)}
        self.release = ManifestRelease(lab, namespace, self.manifest)
        self.manifest.create_certificates(self.release, folder)

    def usher(self, *words, text="", code=0):
        done = subprocess.run([ROOT / "plugin/kubectl-usher", *words], input=text, env=self.env, capture_output=True, text=True, timeout=400)
        print(done.stderr)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout

    def inject(self, *flags, code=0):
        return self.usher("inject", "--image=etcd-usher:test", *self.flags, *flags, text=self.manifest.text(), code=code)

    def apply(self, text):
        self.release.kubectl("apply", "-f", "-", input=text)

    def install(self):
        """Returns the members."""
        self.apply(self.manifest.text())
        self.release.wait_ready(self.manifest.spec["replicas"])
        self.release.lab.wait(lambda: len(list(filter(None, members_of(self.release)))) == len(self.release.pods()), "a cluster without an agent")
        return members_of(self.release)

    def register_peer_url(self):
        """Follows the check's advice for a single member with etcd's default peer URL."""
        advice = self.inject("--check", code=3)
        assert "etcdctl member update" in advice
        url = re.search(r"https?://\S+:\d+", advice[advice.index("peer URL"):])[0]
        (member,) = self.release.members()
        call(self.release.addresses()[0], "/v3/cluster/member/update", {"ID": member["ID"], "peerURLs": [url]})

    def approve_replacement(self, pod):
        def is_waiting():
            address = self.release.pods().get(pod, {}).get("status", {}).get("podIP")
            return address and '"lost-unproven"' in probe(address, "/status")[1]
        self.release.lab.wait(is_waiting, f"{pod} asks for a permit", every=1)
        self.usher("approve", pod, "--yes")

    def remove_agent(self):
        """As in docs/drop-in.md."""
        self.apply(self.manifest.text())
        self.release.kubectl("patch", "service", self.manifest.spec["serviceName"], "--patch", '{"spec": {"publishNotReadyAddresses": true}}')
        self.release.wait_rolled()
        self.release.kubectl("delete", "serviceaccount,role,rolebinding,configmap,networkpolicy", "-l", f"etcd-usher.io/set={self.manifest.name}")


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
        assert "--checked=ephemeral-data" in installation.inject("--check", code=3)
        installation.flags.append("--checked=ephemeral-data")
    print(installation.inject("--check"))

    installation.apply(installation.inject())
    if not is_persistent:
        for pod in sorted(members, reverse=True):
            installation.approve_replacement(pod)
    release.wait_rolled().check(size)
    assert len(pods_with_agent(release)) == size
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
    assert "no data of etcd in /data/other" in said and "delete configmap kv-usher" in said
    kubectl("delete", "configmap", "kv-usher")
    assert "has etcd's data in /data/etcd" in installation.inject("--check", "--command", command)


def test_the_check_stops_for_backup_settings_that_would_do_harm(town, namespace, tmp_path, s3_url):  # noqa: F811
    installation = Installation(town, namespace, tmp_path, MANIFESTS["bare-names"])
    manifest, release = installation.manifest, installation.release
    manifest.spec["replicas"] = 1
    manifest.etcd["command"] = [word.split(",")[0] for word in manifest.etcd["command"]]
    installation.install()
    release.kubectl("create", "secret", "generic", "s3", f"--from-literal=AWS_ACCESS_KEY_ID={KEY[0]}", f"--from-literal=AWS_SECRET_ACCESS_KEY={KEY[1]}")
    installation.flags += ["--s3-secret=s3", f"--env=USHER_S3_ENDPOINT={s3_url}", "--env=USHER_SNAPSHOT_EVERY=6h"]
    own, used = (f"--env=USHER_SNAPSHOT_TO=s3://backups/{name}" for name in ("own", "used"))
    said = installation.inject("--check", own, "--env=USHER_SNAPSHOT_CHANGES=often", "--mount=pvc/missing:/backups", code=3)
    assert "would not start" in said and "USHER_SNAPSHOT_CHANGES" in said and "the claim missing" in said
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
