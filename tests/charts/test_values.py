"""values.yaml, its schema and the README say the same; what cannot be right is refused, in words."""
import json
import os

import pytest
import yaml

import charts
import other_charts
import values_table

with open(os.path.join(charts.CHART, "values.yaml"), encoding="utf-8") as source:
    VALUES_TEXT = source.read()
VALUES = yaml.safe_load(VALUES_TEXT)
with open(os.path.join(charts.CHART, "values.schema.json"), encoding="utf-8") as source:
    SCHEMA = json.load(source)


def schema_paths(schema, path=""):
    """Each property; a free map (labels, requests) is one."""
    for name, part in schema.get("properties", {}).items():
        here = f"{path}.{name}" if path else name
        yield here, part
        yield from schema_paths(part, here)


def value_paths(values, path=""):
    for name, value in values.items():
        here = f"{path}.{name}" if path else name
        yield here
        if isinstance(value, dict):
            yield from value_paths(value, here)


def is_listed(part):
    """It has names of ours; those of other charts, each with what to do, may stand in any object."""
    return any("const" not in inner for inner in part.get("properties", {}).values())


def test_the_schema_is_strict_everywhere():
    """An object either lists its properties and takes no others, or is one of Kubernetes' own, which Kubernetes checks."""
    loose = [path for path, part in schema_paths(SCHEMA) if is_listed(part) and part.get("additionalProperties") is not False]
    assert SCHEMA["additionalProperties"] is False and not loose, loose


def test_schema_and_values_know_the_same_names():
    free = {path for path, part in schema_paths(SCHEMA) if part.get("type") == "object" and not is_listed(part)}
    free |= {"usher.resources", "resources"}          # Kubernetes' own, with a list of what may be in it

    def is_inside(path):
        return any(path.startswith(other + ".") for other in free)
    foreign = {path for path, part in schema_paths(SCHEMA) if "const" in part}          # names of other charts, each with what to do
    in_schema = {path for path, _ in schema_paths(SCHEMA) if not is_inside(path)} - {"global", "enabled", "etcd-usher", "etcd-usher.global"} - foreign
    in_values = {path for path in value_paths(VALUES) if not is_inside(path)}
    assert in_values - in_schema == set()
    assert in_schema - in_values == {"updateStrategy.rollingUpdate", "updateStrategy.rollingUpdate.partition",
                                     "updateStrategy.rollingUpdate.maxUnavailable"}


def test_a_name_of_another_chart_says_where_its_setting_went():
    for path, part in schema_paths(SCHEMA):
        if part.get("const", "").startswith("unsupported here: use "):
            named = part["const"].removeprefix("unsupported here: use ").split(",")[0].split(" and ")
            assert {name.strip() for name in named} <= {*value_paths(VALUES)}, path
        assert "const" not in part or path not in value_paths(VALUES)


def test_the_names_of_other_charts_are_taken_or_told():
    known = dict(schema_paths(SCHEMA))
    assert [name for name in other_charts.NAMES if name not in known and is_listed(known.get(name.rpartition(".")[0], SCHEMA))] == []


def test_every_value_is_used_by_a_template():
    text = ""
    for folder in (charts.CHART, charts.LIBRARY):
        for parent, _, names in os.walk(os.path.join(folder, "templates")):
            for name in names:
                with open(os.path.join(parent, name), encoding="utf-8") as source:
                    text += source.read()
    unused = [path for path, _, _ in values_table.leaves(VALUES_TEXT) if path.split(".")[-1] not in text]
    assert not unused


def test_the_readme_has_the_table_of_values():
    with open(os.path.join(charts.CHART, "README.md"), encoding="utf-8") as source:
        readme = source.read()
    assert readme == values_table.readme_with(readme, values_table.table(VALUES_TEXT)), "run tests/charts/values_table.py --write"


def test_each_value_is_listed_once_under_its_task():
    _, common, *tasks = values_table.table(VALUES_TEXT).split("\n### ")
    listed = [line.split("`")[1] for task in tasks for line in task.splitlines() if line.startswith("| `")]
    assert common.startswith("Common values") and all("\n| `" in task for task in tasks)
    assert sorted(listed) == sorted(path for path, _, _ in values_table.leaves(VALUES_TEXT))


def test_the_most_exact_name_chooses_the_task_of_a_value():
    assert values_table.task_of("service.port") == "Services and network"
    assert values_table.task_of("service.perPod.count") == "Migration and several sites"
    with pytest.raises(ValueError, match="serviceLevel belongs to no task"):
        values_table.task_of("serviceLevel")


def test_a_value_without_a_comment_is_seen():
    with pytest.raises(ValueError, match="b has no comment"):
        values_table.leaves("# one\na: 1\n\nb: 2\n")


REFUSED = [
    ("replicaCount=-1", "at '/replicaCount': minimum: got -1, want 0"),
    ("replicaCount=three", "at '/replicaCount': got string, want integer"),
    ("replicas=3", "at '/replicas': value must be 'unsupported here: use replicaCount'"),
    ("removeMemberOnContainerTermination=true", "usher.leave"),
    ("auth.rbac.rootPassword=x", "at '/auth/rbac': value must be 'unsupported here: use auth.enabled and auth.existingSecret'"),
    ("podSecurityContext.enabled=true", "at '/podSecurityContext/enabled': value must be 'remove this value"),
    ("members=3", "additional properties 'members' not allowed"),
    ("ports.peer=2379", "2379, 2379, 2383"),
    ("metrics.enabled=true,metrics.port=2383", "2379, 2380, 2383, 2383"),
    ("podDisruptionBudget.minAvailable=2,podDisruptionBudget.maxUnavailable=2", "podDisruptionBudget has both minAvailable and maxUnavailable"),
    ("persistence.storage=8Gi", "at '/persistence': additional properties 'storage' not allowed"),
    ("persistence.size=8", "at '/persistence/size': got number, want string"),
    ("persistence.size=big", 'persistence.size is "big"'),
    ("persistence.retentionPolicy.whenScaled=Keep", "at '/persistence/retentionPolicy/whenScaled': value must be one of 'Retain', 'Delete'"),
    ("podManagementPolicy=Serial", "at '/podManagementPolicy': value must be one of 'Parallel', 'OrderedReady'"),
    ("image.pullPolicy=Sometimes", "value must be one of 'Always', 'IfNotPresent', 'Never'"),
    ("image.repository=docker.io/bitnamilegacy/etcd", "that image has no /usr/local/bin/etcd"),
    ("image.tag=3.6.18", 'image.tag is "3.6.18": the official image\'s tag is v3.6.18'),
    ("usher.mode=both", "at '/usher/mode': value must be one of 'auto', 'native', 'plain'"),
    ("usher.leave=maybe", "at '/usher/leave': value must be one of 'proven', 'always', 'asked', 'never'"),
    ("usher.bootstrap=new", 'usher.bootstrap is "new": expected record, never or once:NAME'),
    ("usher.ghostAfter=soon", 'usher.ghostAfter is "soon"'),
    ("usher.leaveTimeoutSeconds=300", "terminationGracePeriodSeconds is 300: it must be at least 310"),
    ("usher.api=false", "usher.leave is proven, but usher.api is false"),
    ("service.type=ExternalName", "at '/service/type': value must be one of 'ClusterIP', 'NodePort', 'LoadBalancer'"),
    ("service.port=70000", "at '/service/port': maximum: got 70,000, want 65,535"),
    ("listenAddress=10.0.0.1", 'listenAddress is "10.0.0.1"'),
    ("extraArgs={--initial-cluster=a=http://a:2380}", "extraArgs: --initial-cluster is set by the chart or by etcd-usher"),
    ("extraArgs={-data-dir=/x}", "extraArgs: --data-dir is set by the chart"),
    ("extraArgs={--force-new-cluster}", "extraArgs: --force-new-cluster is set by the chart"),
    ("extraEnv[0].name=ETCD_INITIAL_CLUSTER_STATE,extraEnv[0].value=new", "extraEnv: ETCD_INITIAL_CLUSTER_STATE is set by the chart"),
    ("extraEnv[0].key=A", "at '/extraEnv/0'"),
    ("tls.client.enabled=true", "tls.client.existingSecret, tls.generate or tls.certManager.enabled"),
    ("tls.peer.existingSecret=x", "tls.peer.existingSecret is set, but tls.peer.enabled is false"),
    ("tls.client.clientCertAuth=true", "tls.client.clientCertAuth needs tls.client.enabled"),
    ("auth.enabled=true", "auth.existingSecret or auth.generatePassword"),
    ("join.waitForMigration=true,join.endpoints={http://west:2379},replicaCount=0", "join.waitForMigration needs a replicaCount above 0"),
    ("usher.restartHungAfter=9s", "a duration of at least 10s"),
    ("usher.restartHungAfter=9.5s", "a duration of at least 10s"),
    ("join.deferStart=true,scaledBy=helm", "join.deferStart cannot be combined with scaledBy=helm"),
    ("join.user=root", "join.user needs join.passwordSecret"),
    ("join.tlsSecret=x", "join.endpoints is empty"),
    ("join.endpoints={etcd-0.west}", 'join.endpoints: "etcd-0.west" is not http(s)://HOST:PORT'),
    ("join.endpoints={http://a:2379},usher.bootstrap=record", "usher.bootstrap is record, but join.endpoints"),
    ("join.expectClusterId=mine", 'join.expectClusterId is "mine"'),
    ("advertise.peerUrl=http://etcd.west:2380", "$(POD_NAME), $(POD_INDEX) or $(POD_IP)"),
    ("advertise.peerUrl=https://$(POD_NAME).west:2380", "http://. The scheme is https only if tls.peer.enabled is true and tls.peer.keepPlaintext is false\n"),
    ("usher.defragAt=night", "at '/usher/defragAt'"),
    ("metrics.prometheusRule.runbookBaseUrl=wiki", "at '/metrics/prometheusRule/runbookBaseUrl'"),
    ("metrics.podMonitor.enabled=true,metrics.serviceMonitor.enabled=true", "metrics.podMonitor and metrics.serviceMonitor"),
    ("service.perPod.enabled=true,service.perPod.count=2", "service.perPod.count is 2, fewer than the 3 pods"),
]


@pytest.mark.parametrize("words, expected", REFUSED, ids=[words for words, _ in REFUSED])
def test_refused(words, expected):
    said = charts.refusal("--set", words)
    assert expected in said
    assert "nil pointer" not in said and "panic" not in said


def test_all_that_is_wrong_is_said_at_once():
    said = charts.refusal("--set", "auth.enabled=true,persistence.size=big,listenAddress=x")
    assert "Invalid values (3)" in said


def test_what_old_kubernetes_lacks_is_said():
    assert "Kubernetes 1.28.0 has no native sidecars" in charts.refusal("--set", "usher.mode=native", kubernetes="v1.28.0").replace("v1.28.0", "1.28.0")
    assert "ordinals.start needs Kubernetes 1.27 or later" in charts.refusal("--set", "ordinals.start=3", kubernetes="v1.26.0")
    by_index = "--set", "advertise.peerUrl=http://west.example:3238$(POD_INDEX)"
    assert "$(POD_INDEX), which is empty before Kubernetes 1.28" in charts.refusal(*by_index, kubernetes="v1.27.0")
    assert charts.objects(*by_index, kubernetes="v1.28.0")
    assert ">=1.25.0-0" in charts.refusal(kubernetes="v1.24.0")
