"""A key that is left empty, such as `podAnnotations:`, keeps its default."""
from pathlib import Path

import pytest
import yaml

import charts
import values_table

VALUES_TEXT = Path(charts.CHART, "values.yaml").read_text()
DEFAULTS = yaml.safe_load(VALUES_TEXT)
# Released charts gave null a meaning for these.
REMOVABLE = {"containerSecurityContext", "image.pullPolicy", "join.tlsClientCert", "livenessProbe.failureThreshold", "livenessProbe.periodSeconds",
             "persistence.enabled", "podDisruptionBudget.enabled", "podManagementPolicy", "podSecurityContext", "rbac.create", "service.perPod.type",
             "tls.peer.clientCertAuth", "updateStrategy"}


def emptied(defaults, given, depth, prefix=""):
    """`given`, with null for every other key of `defaults`. Sections that are less than `depth` levels deep get a null for each of their keys."""
    values = dict(given)
    for key, default in defaults.items():
        if prefix + key in REMOVABLE:
            continue
        if default and isinstance(default, dict) and (depth > 1 or key in given):
            values[key] = emptied(default, given.get(key, {}), depth - 1, f"{prefix}{key}.")
        else:
            values.setdefault(key, None)
    return values


def render(values):
    return charts.objects("-f", "-", input=yaml.safe_dump(values))


def test_the_copy_of_the_defaults_is_current():
    assert Path(charts.CHART, "defaults.yaml").read_text() == values_table.defaults(VALUES_TEXT), "run tests/charts/values_table.py --write"


def test_every_template_restores_the_defaults_first():
    files = [path for path in Path(charts.CHART, "templates").rglob("*.*") if path.suffix != ".tpl"]
    assert [path.name for path in files if not path.read_text().startswith('{{- include "etcd.prepare" . }}')] == []


@pytest.mark.parametrize("file", ["values-production.yaml", "ci/cert-manager-values.yaml", "ci/monitoring-values.yaml", "ci/migration-target-values.yaml"])
def test_empty_keys_change_nothing(file):
    given, = charts.read_yaml(charts.CHART, file)
    expected = render(given)
    for depth in (1, 2, 4):
        assert render(emptied(DEFAULTS, given, depth)) == expected


def test_null_still_removes_what_it_removed():
    found = render({"podSecurityContext": {"runAsUser": None}, "containerSecurityContext": None, "persistence": {"enabled": None},
                    "rbac": {"create": None}, "service": {"perPod": {"enabled": True, "type": None}}})
    pod = charts.pod_of(found)
    assert "runAsUser" not in pod["securityContext"] and "securityContext" not in pod["containers"][0]
    assert "volumeClaimTemplates" not in charts.only(found, "StatefulSet")["spec"]
    assert "Role" not in [item["kind"] for item in found]
    assert charts.only(found, "Service", "etcd-0")["spec"]["type"] is None


def test_min_available_replaces_a_removed_max_unavailable():
    spec = charts.only(render({"podDisruptionBudget": {"maxUnavailable": None, "minAvailable": 2}}), "PodDisruptionBudget")["spec"]
    assert spec["minAvailable"] == 2 and "maxUnavailable" not in spec
