"""docs/from-bitnami.md, typed as it stands: out of a chart whose scripts add each member anew that finds itself in no list, inside one namespace."""
import time
from pathlib import Path

import guides
import pytest
from bed.plugin import PLUGIN
from member_lists import voters
from release import Release, assert_no_outage

HERE = Path(__file__).parent
GUIDE = "docs/from-bitnami.md"


@pytest.fixture
def walk(town, tmp_path):
    space = f"bitnami-{time.time_ns() // 1000000 % 10 ** 9}"
    town.kubectl("create", "namespace", space)
    env = guides.kubeconfig(tmp_path / "kubeconfig", "default", town=town)
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/kubectl-usher").symlink_to(PLUGIN)
    env["PATH"] = f"{tmp_path / 'bin'}:{env['PATH']}"
    yield guides.Walk(GUIDE, tmp_path, env, {"NAMESPACE": space, "OLD": "db-etcd", "YOUR": "ghcr.io/etcd-usher"})
    town.kubectl("delete", "namespace", space, "--wait=false")


def old_set(town, walk):
    old = Release(town, walk.words["NAMESPACE"], "db-etcd")
    old.selector = "app=db-etcd"
    old.kubectl("apply", "-f", HERE / "scripted-set.yaml")
    return old.wait_ready(3)


def test_the_guide(town, walk):
    old = old_set(town, walk)
    new = Release(town, old.namespace)
    writer = new.write([old])
    walk.run("Install the target / Generate")
    walk.run("Install the target / Install")
    walk.run("Migrate")
    assert voters(old) == 6
    walk.run("Migrate / Redirect the Service")
    new.check(3, writer)
    assert old.ends()
    assert_no_outage(writer)
    assert "--auto-compaction-retention=1h" in new.pods()["etcd-0"]["spec"]["containers"][0]["command"]
    wanted = {pod["status"]["podIP"] for pod in new.pods().values()}
    town.wait(lambda: addresses(old) == wanted, f"the Service db-etcd leads to {wanted}", 30)
    print(f"{len(writer.acknowledged)} writes, {writer.failures} failed, longest gap {writer.longest_gap:.1f} s")


@pytest.mark.slow
@pytest.mark.extended
def test_with_a_password(town, walk):
    """The new set has a secret of its own, and its usher the rights that the old root had."""
    old = old_set(town, walk)
    etcdctl = ("exec", "db-etcd-0", "--", "etcdctl")
    for words in (("put", "key", "value"), ("user", "add", "root:pass word"), ("user", "grant-role", "root", "root"), ("auth", "enable")):
        old.kubectl(*etcdctl, *words)
    old.kubectl("create", "secret", "generic", "db-etcd", "--from-literal=etcd-root-password=pass word")
    walk.run("Install the target / Generate")
    walk.run("Install the target / With authentication")
    walk.run("Install the target / Install")
    done = walk.shell(walk.filled("kubectl usher migrate -n NAMESPACE --from-set OLD --to-set etcd --clients=moved --snapshot=none"))
    print(done.stdout, done.stderr)
    assert done.returncode == 0 and "pass word" not in done.stdout + done.stderr
    walk.run("Migrate / Detach the target")
    new = Release(town, old.namespace)
    said = new.kubectl("exec", "etcd-0", "-c", "etcd", "--", "etcdctl", "--user=root:pass word", "get", "key", "--print-value-only")
    assert said.strip() == "value" and len(new.ready()) == 3 and old.ends()


@pytest.mark.slow
@pytest.mark.extended
def test_a_source_that_the_target_does_not_join_is_refused(town, walk):
    old = old_set(town, walk)
    other = Release(town, old.namespace, "other-etcd", plain=True).install(1)
    for target, joined, named in (("a-etcd", old, other), ("b-etcd", other, old)):
        Release(town, old.namespace, target, plain=True).helm("install", 1, "--set", f"join.waitForMigration=true,join.endpoints={{{joined.name}:2379}}")
        done = walk.shell(f"kubectl usher migrate -n {old.namespace} --from-set {named.name} --to-set {target} --clients=moved")
        assert done.returncode == 3 and "the right source" in done.stdout, done
    assert (len(old.members()), len(old.ready()), len(other.members()), len(other.ready())) == (3, 3, 1, 1)


def addresses(release):
    """Whom the Service of that name leads to."""
    slices = release.lab.get("endpointslices", "-n", release.namespace, "-l", f"kubernetes.io/service-name={release.name}")["items"]
    return {address for item in slices for endpoint in item["endpoints"] or [] if endpoint["conditions"]["ready"] for address in endpoint["addresses"]}
