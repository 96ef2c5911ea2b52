"""The Flux recipe of manifests/gitops with the real controllers, for our chart and for an injected one."""
import json
from pathlib import Path

import flux
import pytest
import yaml
from release import CHART, Release
from restores import Shell

pytestmark = [pytest.mark.slow, pytest.mark.extended]
PLAIN_CHART = Path(__file__).with_name("plain-chart")


@pytest.fixture(scope="module", autouse=True)
def controllers(town, tmp_path_factory):
    flux.start(town, tmp_path_factory.mktemp("flux"), [CHART, PLAIN_CHART])
    yield
    flux.stop(town)


@pytest.fixture
def release(town, namespace):
    release = Release(town, namespace, plain=True)
    yield release
    release.kubectl("delete", "helmrelease,helmrepository", "--all", "--timeout=20s", check=False)  # their finalizers need the controllers


def statefulset(release):
    return release.lab.get("statefulset", "etcd", "-n", release.namespace)


def scale_upgrade_and_roll_back(release, git):
    values, writer = git.spec["values"], release.write()
    values["replicaCount"] = 5
    git.sync()
    release.check(5)
    members = release.ids()

    # No node has this label, so the first restarted pod stays Pending.
    git.spec["upgrade"] = {"timeout": "20s", "remediation": {"remediateLastFailure": True}}
    values["nodeSelector"] = {"pool": "missing"}
    git.sync(until="Remediated")
    release.check(5)
    assert release.ids() == members

    del git.spec["upgrade"], values["nodeSelector"]
    values["replicaCount"] = 3
    git.sync()
    release.check(3)

    pods = release.uids()
    values["podAnnotations"] = {"revision": "2"}
    git.sync()
    release.check(3, writer)
    assert release.ids().items() < members.items() and not pods.items() & release.uids().items()


def test_our_chart(release):
    git = flux.HelmRelease(release, "etcd")
    git.sync()
    scale_upgrade_and_roll_back(release, git)


def test_an_injected_chart(release, tmp_path):
    git, shell = flux.HelmRelease(release, "plain"), Shell(release.lab, release.namespace, tmp_path)
    git.sync()
    members = release.ids()
    shell.run(f"helm template etcd {PLAIN_CHART} >rendered.yaml")
    for output in ("patches", "objects"):
        shell.run(f"kubectl usher inject --image etcd-usher:test --output {output} <rendered.yaml >{output}.yaml")
    shell.run("kubectl apply -f objects.yaml")
    git.spec["postRenderers"] = [{"kustomize": yaml.safe_load((tmp_path / "patches.yaml").read_text())}]
    git.sync()
    assert release.ids() == members
    scale_upgrade_and_roll_back(release, git)


def test_drift_correction_and_a_storage_procedure_keep_the_count_of_git(release):
    git = flux.HelmRelease(release, "etcd")
    git.sync()
    writer, pods = release.write(), release.uids()
    release.scale(4, wait=False)
    release.lab.wait(lambda: statefulset(release)["spec"]["replicas"] == 3, "Flux undoes kubectl scale", 120, 1)
    release.check(3)

    git.spec["suspend"] = True
    git.commit()
    larger = statefulset(release)
    larger["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"] = "16Gi"
    release.kubectl("replace", "--force", "--cascade=orphan", "-f", "-", input=json.dumps(larger))
    git.spec["values"]["persistence"] = {"size": "16Gi"}
    git.spec["suspend"] = False
    git.sync()
    release.check(3)

    git.spec["values"]["replicaCount"] = 4  # Flux must own the fields of the recreated StatefulSet again
    git.sync()
    release.check(4, writer)
    assert pods.items() < release.uids().items()
