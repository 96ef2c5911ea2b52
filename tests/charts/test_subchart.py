"""The chart as a dependency, and with unusual names and labels: it renders valid objects, or names the cause.

USHER_PARENT_CHARTS=DIR also tests the recipe of docs/from-bitnami.md with the real charts in DIR/apisix and DIR/milvus."""
import json
import os
import re
import shutil
from pathlib import Path

import pytest
import yaml

import charts

VERSION = charts.read_yaml(charts.CHART, "Chart.yaml")[0]["version"]
PRODUCTION, = charts.read_yaml(charts.CHART, "values-production.yaml")
ALL_OBJECTS = PRODUCTION | {
    "snapshots": {"to": "s3://backups/etcd", "s3": {"secretName": "s3"}}, "restoreTest": {"enabled": True}, "service": {"perPod": {"enabled": True}},
    "metrics": {name: {"enabled": True} for name in ("serviceMonitor", "prometheusRule", "grafanaDashboard")}}
REAL_PARENTS = os.environ.get("USHER_PARENT_CHARTS")


class StrictLoader(yaml.CSafeLoader):
    """Rejects a repeated key, as kustomize does."""

    def construct_mapping(self, node, deep=False):
        keys = [key.value for key, _ in node.value]
        assert len(set(keys)) == len(keys), keys
        return super().construct_mapping(node, deep)


def render(*words, values=None, **more):
    text = charts.template(*words, "-f", "-", input=json.dumps(values or {}), **more)
    found = [item for item in yaml.load_all(text, StrictLoader) if item]
    names = [(item["kind"], item["metadata"]["name"]) for item in found]
    assert len(set(names)) == len(names), names
    return found


def assert_accepted(api, found, namespace):
    api.kubectl("create", "namespace", namespace)
    api.wait(lambda: api.items("serviceaccounts", namespace), "the default service account")
    assert {item["metadata"]["namespace"] for item in found} == {namespace}
    built_in = [item for item in found if "coreos.com" not in item["apiVersion"]]
    api.kubectl("create", "--dry-run=server", "--validate=strict", "-f", "-", input="\n".join(map(json.dumps, built_in)))


def names_of(found, kind):
    return sorted(item["metadata"]["name"] for item in found if item["kind"] == kind)


def parent_chart(folder, values, has_conditions=True):
    """A chart with these values, and an instance of ours for each of their keys."""
    dependencies = [{"name": "etcd", "version": VERSION, "alias": alias, "tags": ["storage"], "condition": f"{alias}.enabled" if has_conditions else ""}
                    for alias in values if alias != "global"]
    shutil.copytree(charts.CHART, folder / "charts/etcd")
    (folder / "Chart.yaml").write_text(yaml.safe_dump({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": dependencies}))
    (folder / "values.yaml").write_text(yaml.safe_dump(values))
    return str(folder)


@pytest.mark.parametrize("major", [3, 4])
def test_a_subchart_renders_the_same_objects(tmp_path, major):
    chart = parent_chart(tmp_path, {"etcd": ALL_OBJECTS | {"enabled": True, "podAnnotations": None}})
    assert render(chart=chart, values={"etcd": {"podLabels": None}}, major=major) == render(values=ALL_OBJECTS, major=major)


def test_a_condition_or_a_tag_turns_it_off(tmp_path):
    chart = parent_chart(tmp_path, {"etcd": {}})
    assert render("--set", "etcd.enabled=false", chart=chart) == render("--set", "tags.storage=false", chart=chart) == []


def test_a_missing_condition_is_named(tmp_path):
    with pytest.raises(AssertionError, match="condition: store.enabled"):
        render(chart=parent_chart(tmp_path, {"store": {"enabled": False}}, has_conditions=False))


@pytest.mark.parametrize("major", [3, 4])
def test_two_instances_are_separate(api, tmp_path, major):
    shared = {"imageRegistry": "mirror.example.com", "imagePullSecrets": "pull", "security": {"allowInsecureImages": True}}
    chart = parent_chart(tmp_path, {"metaStore": ALL_OBJECTS, "event_log": ALL_OBJECTS | {"imagePullSecrets": [{"name": "pull"}]}, "global": shared})
    found = render("-n", f"two-{major}", chart=chart, release="shop.v2", major=major)
    assert_accepted(api, found, f"two-{major}")
    for name, other in (("shop-v2-metastore", "event[-_]log"), ("shop-v2-event-log", "meta[Ss]tore")):
        own = [item for item in found if item["metadata"]["name"].startswith(name)]
        assert len(own) == len(found) / 2 and not re.search(other, json.dumps(own))
        assert charts.pod_of(own)["imagePullSecrets"] == [{"name": "pull"}]
    assert set(re.findall(r'"image": "([^/]*)', json.dumps(found))) == {"mirror.example.com"}


def test_the_parent_can_include_the_client_url(tmp_path):
    chart = parent_chart(tmp_path, {"store": {"service": None}})
    (tmp_path / "templates").mkdir()
    (tmp_path / "templates/app.yaml").write_text("kind: ConfigMap\nmetadata: {name: app}\ndata:\n  url: {{ include `etcd.serviceUrl` .Subcharts.store }}")
    assert charts.only(render(chart=chart, release="shop"), "ConfigMap", "app")["data"]["url"] == "http://shop-store.default.svc.cluster.local:2379"


@pytest.mark.parametrize("major", [3, 4])
@pytest.mark.parametrize("release, one, two, named", [
    ("r" * 45, {}, {}, "fullnameOverride"),
    ("one-two", {}, {}, "fullnameOverride"),
    ("r" * 38, ALL_OBJECTS, ALL_OBJECTS, "fullnameOverride of at most 39"),
    ("shop", {}, {"nameOverride": "one", "fullnameOverride": "other"}, "nameOverride"),
    ("shop", {}, {"usher": {"setRecord": "shop-one-usher"}}, "usher.setRecord"),
    ("shop", {}, {"serviceAccount": {"name": "shop-one"}}, "serviceAccount.name"),
])
def test_colliding_instances_are_refused(tmp_path, major, release, one, two, named):
    with pytest.raises(AssertionError, match=f"different {named}"):
        render(chart=parent_chart(tmp_path, {"one": one, "two": two}), release=release, major=major)


@pytest.mark.parametrize("release, namespace, values, name", [
    ("true", "2024", {}, "true-etcd"),
    ("123", "no", {"fullnameOverride": "db", "nameOverride": "1", "serviceAccount": {"name": "2"}, "priorityClassName": "3", "imagePullSecrets": ["4"]}, "db"),
    ("r" * 53, "n" * 63, {}, "r" * 40),
])
def test_unusual_names_give_valid_objects(api, release, namespace, values, name):
    found = render("-n", namespace, release=release, values=ALL_OBJECTS | values)
    assert names_of(found, "StatefulSet") == [name]
    assert_accepted(api, found, namespace)


@pytest.mark.parametrize("release, override", [("3scale", ""), ("shop", "myEtcd"), ("shop", "no")])
def test_an_impossible_name_is_refused(release, override):
    with pytest.raises(AssertionError, match="Set fullnameOverride"):
        render(release=release, values={"fullnameOverride": override})


def test_standard_labels_break_no_selector(api):
    labels = {"app.kubernetes.io/component": "database", "app.kubernetes.io/version": "1", "app.kubernetes.io/part-of": "{{ .Release.Name }}"}
    labelled = {"enabled": True, "labels": labels}
    found = render("-n", "labels", values=ALL_OBJECTS | {
        "commonLabels": labels, "podLabels": {"app.kubernetes.io/instance": "{{ .Release.Name }}"}, "persistence": labelled,
        "service": {"labels": labels, "headless": {"labels": labels}, "perPod": labelled}, "metrics": dict.fromkeys(ALL_OBJECTS["metrics"], labelled),
        "test": {"annotations": {"helm.sh/hook-delete-policy": "hook-succeeded"}}})
    assert_accepted(api, found, "labels")
    assert charts.only(found, "StatefulSet")["metadata"]["labels"]["app.kubernetes.io/component"] == "database"
    selector = charts.only(found, "ServiceMonitor")["spec"]["selector"]["matchLabels"]
    assert selector.items() <= charts.only(found, "Service", "etcd-headless")["metadata"]["labels"].items()
    with pytest.raises(AssertionError, match="podLabels: app.kubernetes.io/component"):
        render(values={"podLabels": labels})


def test_it_does_not_take_over_a_bitnami_statefulset(api):
    statefulset = json.dumps(charts.only(render("-n", "swap"), "StatefulSet")).replace("/var/lib/etcd", "/bitnami/etcd")
    api.kubectl("create", "namespace", "swap")
    api.kubectl("create", "-f", "-", input=statefulset)
    with pytest.raises(AssertionError, match="docs/from-bitnami.md"):
        render("-n", "swap", "--dry-run=server", kubeconfig=api.kubeconfig)


def recipe(name):
    block = re.search(rf"# {name}.yaml\n(.*?)```", Path(charts.ROOT, "docs/from-bitnami.md").read_text(), re.S)[1]
    return yaml.safe_load(block.replace("NAMESPACE", "default").replace("YOUR", "registry.example.com"))


@pytest.mark.parametrize("major", [3, 4])
@pytest.mark.parametrize("name", ["apisix", "milvus"])
def test_the_recipe_replaces_the_bitnami_subchart(tmp_path, name, major):
    if REAL_PARENTS:
        shutil.copytree(Path(REAL_PARENTS, name), tmp_path, ignore=shutil.ignore_patterns("etcd-*.tgz"), dirs_exist_ok=True)
        shutil.copytree(charts.CHART, tmp_path / "charts/etcd")
    else:
        parent_chart(tmp_path, {"etcd": {"prefix": "/app", "auth": {"rbac": {"create": False}}}})
        (tmp_path / "templates").mkdir()
        (tmp_path / "templates/app.yaml").write_text("kind: ConfigMap\nmetadata: {name: app}\ndata: {{ toJson .Values.externalEtcd }}")
    file = next(tmp_path.glob("requirements.yaml"), tmp_path / "Chart.yaml")
    listed = yaml.safe_load(file.read_text())
    listed["dependencies"] = [entry for entry in listed["dependencies"] if entry["name"] != "etcd"] + recipe("dependency")
    file.write_text(yaml.safe_dump(listed))

    found = charts.objects("-f", "-", input=json.dumps(recipe(name)), chart=str(tmp_path), release="app", major=major)

    assert f"{name}-store" in names_of(found, "StatefulSet") and "app-etcd" not in json.dumps(found)
    port, = charts.only(found, "Service", f"{name}-store")["spec"]["ports"]
    assert f"{name}-store.default.svc:{port['port']}" in json.dumps([item for item in found if item["kind"] == "ConfigMap"])
