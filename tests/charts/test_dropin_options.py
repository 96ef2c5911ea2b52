"""The drop-ins with a user's own options: the rendering is correct, or it is refused with the cause and the next step."""
import pytest
import yaml

import charts
from test_dropins import BITNAMI, NAMESPACE, RELEASE, chart_of, filled


def values_of(dropin):
    return yaml.safe_load(filled(dropin, "values.yaml"))


@pytest.fixture
def helm(tmp_path):
    """Runs `helm template` on the drop-in's chart with one values file for each argument, in order."""
    def run(dropin, *values, flags=()):
        files = []
        for number, content in enumerate(values):
            files.append(tmp_path / f"values-{number}.yaml")
            files[-1].write_text(yaml.safe_dump(content))
        return charts.helm("template", RELEASE, chart_of(dropin, tmp_path), "--namespace", NAMESPACE, *flags, *(f"--values={file}" for file in files))
    return run


def accepted(done):
    assert done.returncode == 0, done.stderr
    return charts.objects_in(done.stdout)


def test_groundhog2k_keeps_its_service_account(helm):
    found = accepted(helm("groundhog2k", {"serviceAccount": {"annotations": {"team": "db"}}}, values_of("groundhog2k")))
    account = charts.only(found, "ServiceAccount", charts.pod_of(found)["serviceAccountName"])
    assert account["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep", "team": "db"}


@pytest.mark.parametrize("dropin", [*BITNAMI, "groundhog2k"])
@pytest.mark.parametrize("own, policy", [({}, "Parallel"), ({"podManagementPolicy": "OrderedReady"}, "OrderedReady")])
def test_pod_management_policy_is_unchanged(helm, dropin, own, policy):
    found = accepted(helm(dropin, own, values_of(dropin)))
    assert charts.only(found, "StatefulSet")["spec"]["podManagementPolicy"] == policy


@pytest.mark.parametrize("dropin", BITNAMI)
@pytest.mark.parametrize("rbac, user, secret", [
    ({}, "root", "db-etcd"),
    ({"existingSecret": "mine"}, "root", "mine"),
    ({"create": False, "existingSecret": "mine"}, "root", "mine"),
    ({"create": False, "enabled": True}, "root", "db-etcd"),
    ({"create": False}, "", "db-etcd"),
])
def test_bitnami_authentication_needs_no_edit(helm, dropin, rbac, user, secret):
    agent = charts.containers_of(charts.pod_of(accepted(helm(dropin, {"auth": {"rbac": rbac}}, values_of(dropin)))))["usher"]
    assert charts.env_of(agent)["USHER_USER"] == user
    password = next(entry for entry in agent["env"] if entry["name"] == "ETCDCTL_PASSWORD")
    assert password["valueFrom"] == {"secretKeyRef": {"name": secret, "key": "etcd-root-password", "optional": True}}
