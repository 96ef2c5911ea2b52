"""One cluster from its install to its recovery, with one values file and the manual's own blocks. Run with -s to see the commands and figures.

lifecycle.py has the checks that follow each step.
"""
import json
import re
import shutil

import pytest
from agent_containers import REGISTRY, agent_images
from bed.bed import etcd_binary, etcd_release
from lab.image import etcd_image, usher_image
from lab.lab import BUILD
from lifecycle import PLACEMENT, User
from prometheus_kinds import add_prometheus_kinds
from release import call, claims, client
from restores import cluster_id, delete_namespace
from s3_server import KEY
from scenario.backups import LOCATION

pytestmark = pytest.mark.slow
OBJECT_NAME = r"(?<=statefulset[ /])etcd(?![\w-])"


def install(user):
    user.read("docs/kubernetes.md", YOUR=REGISTRY).run("Install with Helm")
    user.start_application()
    user.check_data()
    user.check_values_file()


def write_production_values(user):
    (user.folder / "s3.env").write_text(f"AWS_ACCESS_KEY_ID={KEY[0]}\nAWS_SECRET_ACCESS_KEY={KEY[1]}\n")
    user.type("mv values.yaml previous.yaml && rm backup.key")
    walk = user.read("docs/production.md", YOUR=REGISTRY, LOCATION=LOCATION, ENDPOINT=user.backups.server.url, CREDENTIALS="s3.env")
    walk.run("Create the backup key")
    main_key, test_key = re.findall(r"age1\w+", walk.said)
    walk.run("Write the values")
    walk.fill_in("values.yaml", PUBLIC_KEY=main_key, TEST_KEY=test_key)
    walk.run("Write the values / Create the Secrets")
    user.edit({**PLACEMENT, "auth": {"users": [{"name": "shop", "readWrite": ["key-"]}]}})
    user.edit({"separateNodes": "preferred"})  # the lab has one node


def go_to_production(user):
    write_production_values(user)
    walk, members = user.read("docs/tls.md"), user.release.ids()
    assert "docs/tls.md" in user.type("helm upgrade etcd charts/etcd -f values.yaml", status=1)
    walk.run("Take a default install to production / Serve old and new clients")
    user.restart_application()
    walk.run("Take a default install to production / Require TLS and a login")
    assert user.release.ids() == members and "http:" not in json.dumps(user.release.members())


def scale_up(user):
    user.read("docs/scaling.md").run("Scale up or down / Scale up")
    user.voters = 5


def scale_down(user):
    user.read("docs/scaling.md").run("Scale up or down / Scale down")
    user.voters = 3


def set_partition(release, ordinal):
    release.kubectl("patch", "statefulset", "etcd", "-p", json.dumps({"spec": {"updateStrategy": {"rollingUpdate": {"partition": ordinal}}}}))


def rotate_ca(user):
    walk, release, old = user.read("docs/rotate-certificates.md"), user.release, user.secret("ca", "ca.crt")
    assert "rotate-ca trust" in user.type("kubectl usher rotate-ca sign --yes", status=3)
    set_partition(release, 1)
    assert "partition" in user.type("kubectl usher rotate-ca trust --yes", status=1)
    assert "1 of the pods" in user.type("kubectl usher rotate-ca sign --yes", status=3)
    set_partition(release, 0)
    restarted = release.uid("etcd-2")
    walk.run("Rotate the CA / Trust a new CA", answer="y")
    assert release.uid("etcd-2") == restarted
    user.restart_application()
    walk.run("Rotate the CA / Sign with the new CA", answer="y")
    walk.run("Rotate the CA / Distrust the old CA", answer="y")
    user.restart_application()
    pods = release.uids()
    walk.run("Rotate the CA / Distrust the old CA", answer="y")
    assert release.uids() == pods and old not in user.secret("peer-tls", "ca.crt")


def assert_refused(user, name, password):
    with pytest.raises(RuntimeError, match="authentication failed"):
        client.post(user.release.addresses()[0], "/v3/auth/authenticate", {"name": name, "password": password}, 20)


def change_application_password(user):
    walk, old = user.read("docs/applications.md"), user.application.password
    walk.replacements[".* deployment/shop"] = ""  # the application runs in the test
    walk.run("Change a password", answer="y")
    user.restart_application()
    assert_refused(user, "shop", old)


def change_root_password(user):
    old = client.ROOT_PASSWORD[0]
    user.read("docs/security.md").run("Change root's password", answer="y")
    user.restart_application()
    assert_refused(user, "root", old)


def assert_volumes_have_grown(release):
    assert {claims(release)[f"data-{pod}"]["status"]["capacity"]["storage"] for pod in release.pods()} == {"16Gi"}


def grow_volumes(user):
    pods = user.release.uids()
    user.read("docs/storage.md", SIZE="16Gi").run("Grow the volumes", answer="y")
    assert_volumes_have_grown(user.release)
    assert user.release.uids() == pods


def assert_etcd_is_upgraded(release):
    assert {call(address, "/v3/maintenance/status")["version"] for address in release.addresses()} == {etcd_release("3.7")}


def upgrade_etcd(user):
    tag, members = f"v{etcd_release('3.7')}", user.release.ids()
    user.lab.load_image(etcd_image(etcd_binary("3.7"), user.lab.bin / "etcdctl", f"gcr.io/etcd-development/etcd:{tag}", into=user.folder))
    user.read("docs/upgrades.md", VERSION=tag).run("Upgrade etcd")
    assert_etcd_is_upgraded(user.release)
    assert user.release.ids() == members


def migrate(user):
    """To another namespace, with the flags of docs/migration-details.md."""
    walk, source = user.read("docs/migrate-between-clusters.md"), user.release
    walk.replacements["--to east"] = f"--to west --from-namespace {source.namespace} --to-namespace {user.target.namespace}"
    walk.run("Migrate with the plugin / Start from the source's values", answer="y")
    assert "other values" not in walk.said and not re.search(r"(?m)^#   ", (user.folder / "east.yaml").read_text())
    walk.run("Migrate with the plugin / Install the target")
    walk.run("Migrate with the plugin / Start the migration", answer="n")
    user.release = user.target
    user.restart_application()
    assert "has 3 replicas" in user.type(walk.filled("kubectl usher delete-source --from west --to east --yes"), status=3)
    walk.run("Migrate with the plugin / Finish the migration")
    walk.run("Migrate with the plugin / Detach the target")
    assert "another cluster" in user.type("helm --kube-context east upgrade etcd charts/etcd -f values.yaml", status=1)
    delete_source(user, walk, source)
    walk.run("Migrate with the plugin / Replace your values file")
    user.type("kubectl config use-context east")
    user.replacements[OBJECT_NAME] = user.release.name


def delete_source(user, walk, source):
    walk.run("Migrate with the plugin / Delete the source", answer="y")
    assert "There is no StatefulSet etcd" in walk.run("Migrate with the plugin / Delete the source")
    assert not [secret["metadata"]["name"] for secret in user.lab.items("secrets", source.namespace) if "tls.key" in secret["data"]]
    user.lab.wait(lambda: not source.kubectl("get", "pvc,statefulsets,networkpolicies,roles", "-o", "name"), "nothing is left of the source", 60, 1)


def upgrade_agent(user):
    image = f"{REGISTRY}/etcd-usher:next"
    user.lab.load_image(usher_image(BUILD, image, into=user.folder))
    user.edit({"usher": {"image": {"tag": "next"}}})
    user.type("helm upgrade etcd charts/etcd -f values.yaml && kubectl rollout status statefulset/etcd")
    assert agent_images(user.release) == {image}


def recover(user):
    """On another machine, which has only the values file, the bucket's credentials and the backup key."""
    lost_folder, user.folder = user.folder, user.folder / "recovery"
    user.folder.mkdir()
    for name in ("values.yaml", "s3.env", "backup.key"):
        shutil.copy(lost_folder / name, user.folder)
    delete_namespace(user.lab, user.release.namespace)
    walk = user.read("docs/disaster-recovery.md", NAMESPACE=user.release.namespace, CREDENTIALS="s3.env", LOCATION=LOCATION, KEY_FILE="backup.key")
    walk.run("Without GitOps / Prepare")
    walk.run("Without GitOps / If the backups are encrypted")
    walk.run("Without GitOps / Install")
    user.restart_application()
    user.type(f"kubectl delete secret etcd-backup-key && kubectl create secret generic etcd-test-key --from-file=key={lost_folder}/test.key")
    walk.run("After the recovery")
    user.cluster = cluster_id(user.release)
    assert_volumes_have_grown(user.release)
    assert_etcd_is_upgraded(user.release)


def test_one_values_file_serves_a_whole_life(town, namespace, tmp_path):
    add_prometheus_kinds(town)
    with User(town, namespace, tmp_path) as user:
        install(user)
        for step in (go_to_production, scale_up, scale_down, rotate_ca, change_application_password, grow_volumes, upgrade_etcd,
                     migrate, upgrade_agent, change_root_password, recover):
            user.take(step)
