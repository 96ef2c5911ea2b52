"""docs/plugin.md with a real kubectl, on pods with TLS and authentication. The plugin is installed by one symbolic link, as krew does it."""
import json
import shutil
import ssl
import tarfile

import guides
import pytest
from bed.plugin import PLUGIN
from certificates import Authority
from production import PASSWORD, enable_auth
from release import Release, call, claims, client, encode, read_keys
from release_credentials import SECURE, log_in
from restores import Shell, volume_of

GUIDE = "docs/plugin.md"
INTERACTIVE_DELETE = {"apiVersion": "kubectl.config.k8s.io/v1beta1", "kind": "Preference",
                      "defaults": [{"command": "delete", "options": [{"name": "interactive", "default": "true"}]}]}

pytestmark = [pytest.mark.slow, pytest.mark.extended]


def user_of(release, folder):
    """Has a kuberc that makes `kubectl delete` ask first."""
    shell = Shell(release.lab, release.namespace, folder)
    plugin = folder / "store/kubectl-usher"
    plugin.parent.mkdir()
    shutil.copy(PLUGIN, plugin)
    (folder / "bin").mkdir()
    for name in ("kubectl-usher", "kubectl_complete-usher"):
        (folder / "bin" / name).symlink_to(plugin)
    (folder / ".kube").mkdir()
    (folder / ".kube/kuberc").write_text(json.dumps(INTERACTIVE_DELETE))
    shell.env |= {"PATH": f"{folder / 'bin'}:{release.lab.env()['PATH']}", "HOME": str(folder)}
    return shell, guides.Walk(GUIDE, folder, shell.env, {})


@pytest.fixture
def secure(lab, namespace, tmp_path):
    release, authority = Release(lab, namespace, plain=True), Authority(tmp_path / "authority")
    for name in ("server", "peer"):
        authority.secret(release, name)
    release.kubectl("create", "secret", "generic", "root", f"--from-literal=password={PASSWORD}")
    context = ssl.create_default_context(cafile=authority.folder / "ca.crt")
    context.check_hostname = False  # members are addressed by their pod IPs
    client.TLS.append(context)
    release.install(3, **SECURE)
    call(release.address("etcd-0"), "/v3/kv/put", {"key": encode("kept"), "value": encode("x")}, 20)
    enable_auth(release.addresses()[0])
    yield release
    client.TLS.clear()
    client.HEADERS.clear()


def member_ids(shell):
    members = json.loads(shell.run("kubectl usher status -o json 2>/dev/null"))["cluster"]["members"]
    assert all(member["role"] == "voter" for member in members)
    return {member["name"]: member["id"] for member in members}


def check_incident_commands(shell, walk):
    """etcd-1 has been replaced, so its volume has an archive."""
    assert "usher-archive-" in walk.run("During an incident")
    with tarfile.open(shell.folder / "report.tar.gz") as archive:
        files = {entry.name.split("/", 1)[1]: archive.extractfile(entry).read().decode() for entry in archive if entry.isfile()}
    assert "etcd-1" in files["members.txt"] and "data.cluster-id: " in files["set-record.txt"] and "Pod/etcd-1" in files["events.txt"]
    assert "spec.replicas: 3" in files["statefulset.txt"] and '"msg":' in files["pods/etcd-1/etcd.log"]
    assert not [name for name, text in files.items() if PASSWORD in text]
    assert "the removal was refused" in shell.run("kubectl usher remove-member etcd-0 -y", status=3)


def approve_permit(shell):
    walk = guides.Walk("docs/permits.md", shell.folder, shell.env, {})
    walk.run("Approve it", answer="y")


def test_the_everyday_commands(secure, tmp_path):
    shell, walk = user_of(secure, tmp_path)
    assert "(y/N)" in shell.run("kubectl delete pod etcd-0", status=None), "the kuberc is in effect"
    assert shell.run("kubectl __complete usher replace etcd- 2>/dev/null").startswith("etcd-0\netcd-1\netcd-2\n:4")
    assert "--new-volume" in shell.run("kubectl __complete usher replace --n")
    assert shell.run(f"KUBECONFIG=/none kubectl usher -n{secure.namespace} --kubeconfig kubeconfig version --context=here").count(": 0.") == 4
    assert "all voters hold the same keys" in shell.run("kubectl usher verify")
    shell.run("kubectl usher defrag --keep 1 -y")
    walk.run("Snapshots")
    place = json.loads(shell.run("kubectl usher snapshot save file:/var/lib/etcd -o json 2>/dev/null"))["place"]
    assert "is intact" in shell.run(f"kubectl usher snapshot verify {place}") and place in shell.run("kubectl usher snapshot list file:/var/lib/etcd")

    secure.kubectl("create", "role", "operator", "--verb=get,list,create", "--resource=pods,pods/exec,statefulsets")
    secure.kubectl("create", "rolebinding", "operator", "--role=operator", "--user=operator")
    before, volumes = member_ids(shell), claims(secure)
    assert "Forbidden" in shell.run("kubectl usher replace etcd-1 -y --as operator", status=3)
    assert "Forbidden" in shell.run("kubectl usher verify --as nobody", status=1)
    assert member_ids(shell) == before

    assert "etcd-1 is a healthy voter" in shell.run("kubectl usher replace etcd-1 -y")
    assert list(volume_of(secure, "etcd-1").glob("**/usher-archive-*"))
    check_incident_commands(shell, walk)
    shell.run("kubectl usher replace etcd-2 --new-volume -y")
    after = member_ids(shell)
    assert {name for name in before if before[name] != after[name]} == {"etcd-1", "etcd-2"}
    assert {name for name, claim in claims(secure).items() if claim["metadata"]["uid"] != volumes[name]["metadata"]["uid"]} == {"data-etcd-2"}

    secure.kubectl("patch", "statefulset", "etcd", "--type=merge", "-p", '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}')
    secure.kubectl("set", "env", "statefulset", "etcd", "-c", "usher", "USHER_STALE_DATA=refuse")
    assert "kubectl usher approve etcd-1" in shell.run("kubectl usher replace etcd-1 -y", status=3)
    approve_permit(shell)
    shell.run("kubectl usher replace etcd-1 --wait && kubectl usher verify")
    log_in(secure)
    assert "kept" in read_keys(secure.addresses()[0])
    secure.await_record(lambda data: data and not data.get("permit"), "the permit was removed")


def test_approve_for_an_init_container_that_has_exited(lab, namespace, tmp_path):
    release = Release(lab, namespace).install(2, **{"usher.mode": "plain", "usher.staleData": "refuse"})
    shell, _ = user_of(release, tmp_path)
    assert "kubectl usher approve etcd-1" in shell.run("kubectl usher replace etcd-1 -y", status=3)
    assert "Logged: " in shell.run("kubectl usher approve etcd-1 -y")
    shell.run("kubectl usher replace etcd-1 --wait")
    release.check(2)
