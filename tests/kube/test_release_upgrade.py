"""An upgrade from an earlier release and its rollback, with that release's production checklist and a writing application."""
import re

import pytest
import yaml
from agent_containers import REGISTRY, agent_images
from bed.releases import programs_of
from lab.image import usher_image
from lab.lab import BUILD
from lifecycle import Application, User
from prometheus_kinds import add_prometheus_kinds
from release import OUTAGE_S
from s3_server import KEY

pytestmark = [pytest.mark.slow, pytest.mark.builds_tools]
IMAGE = f"{REGISTRY}/etcd-usher"


def write_values(user, checkout):
    checklist = (checkout / "docs/production.md").read_text()
    block = re.search(r"(?s)```yaml\n(.*?)```", checklist)[1]
    is_addition = block.startswith("# Merge into")  # the checklist of 0.2.0 is a complete file
    (user.folder / "values.yaml").write_text((checkout / "charts/etcd/values-production.yaml").read_text() if is_addition else block)
    user.edit(yaml.safe_load(block))
    user.edit({"usher": {"image": {"repository": IMAGE, "tag": "previous"}}, "snapshots": user.backups.values()})
    user.edit({"auth": {"users": [{"name": "shop", "readWrite": ["key-"]}]}})
    user.edit({"separateNodes": "preferred"})  # the lab has one node


def install(user, checkout):
    user.type(f"kubectl create secret generic etcd-backup --from-literal=AWS_ACCESS_KEY_ID={KEY[0]} --from-literal=AWS_SECRET_ACCESS_KEY={KEY[1]}")
    user.type("kubectl create secret generic etcd-test-key --from-file=key=backup.key")
    user.type(f"helm install etcd {checkout}/charts/etcd -f values.yaml && kubectl rollout status statefulset/etcd")
    user.lab.wait(lambda: "AuthEnabled" in user.release.kubectl("get", "events"), "authentication is enabled", 120, 1)
    user.load_credentials()
    user.application = user.enter_context(Application(user.release.addresses_now(), user.secret("user-shop", "ETCDCTL_PASSWORD")))
    user.application.pause_s = 0.2  # each check reads all writes from all members
    user.cluster = user.application.next_write().cluster


def check(user, tag, checkout):
    """The backup has segments of each agent that has run so far. The plugins of both releases verify it."""
    assert agent_images(user.release) == {f"{IMAGE}:{tag}"}
    user.check_data()
    revision = user.backups.wait_until_uploaded(user.release, user.application.next_write().revision)
    for plugin in ("kubectl usher", checkout / "plugin/kubectl-usher"):
        result = user.type(f"{plugin} snapshot verify --decryption-key backup.key -o json")
        assert int(re.search(r'"restorable_revision": ?(\d+)', result)[1]) >= revision, result


@pytest.mark.parametrize("commit", [pytest.param("e6dc4a58", id="0.3.0"), pytest.param("402abd4c", id="0.2.0", marks=pytest.mark.extended)])
def test_an_earlier_release_is_upgraded_and_rolled_back(town, namespace, tmp_path, commit):
    programs = programs_of(commit)
    checkout = programs.parents[1]
    for build, tag in ((programs, "previous"), (BUILD, "current")):
        town.load_image(usher_image(build, f"{IMAGE}:{tag}", into=tmp_path))
    add_prometheus_kinds(town)
    with User(town, namespace, tmp_path) as user:
        write_values(user, checkout)
        install(user, checkout)
        check(user, "previous", checkout)
        members = user.release.ids()

        user.edit({"usher": {"image": {"tag": "current"}}})
        user.type("helm upgrade etcd charts/etcd -f values.yaml && kubectl rollout status statefulset/etcd")
        check(user, "current", checkout)

        walk = user.read("docs/upgrades.md", REVISION="1")
        walk.run("Roll back / If only the agent and the chart have changed")
        walk.run("Roll back / Then wait for the rollout")
        check(user, "previous", checkout)

        gap_s = user.application.longest_gap_s(0)
        print(f"FIGURES {len(user.application.writes)} writes, longest gap {gap_s:.1f} s")
        assert user.release.ids() == members and gap_s < OUTAGE_S
