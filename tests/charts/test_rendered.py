"""What the chart renders: snapshots of whole outputs, and the properties that must hold whatever the values are."""
import difflib
import json
import os
import re
import shutil

import pytest

import charts
from chart_values import CASES, CI_CASES, flags_of

SNAPSHOTS = os.path.join(charts.ROOT, "tests", "charts", "snapshots")


@pytest.fixture(scope="module")
def rendered():
    """case -> objects, each rendered once."""
    return {case: charts.objects(*flags_of(case)) for case in CASES}


@pytest.fixture(params=CASES)
def case(request):
    return request.param


@pytest.fixture
def found(case, rendered):
    return rendered[case]


def snapshot(case):
    """The whole output for the defaults, and for other values what they change in it."""
    text = charts.template(*flags_of(case))
    if case == "default":
        return text
    changes = difflib.unified_diff(charts.template().splitlines(), text.splitlines(), "default", case, n=2, lineterm="")
    return "\n".join(line.rstrip() for line in changes) + "\n"


def test_a_resource_quota_that_admits_the_agent_admits_helm_test():
    found = charts.objects("-f", f"{charts.CHART}/values-production.yaml", "--set", "usher.resources.limits.cpu=1")
    steps = [step for pod in found if pod["kind"] == "Pod" for step in charts.containers_of(pod["spec"]).values()]
    assert steps and all(step.get("resources") == charts.containers_of(charts.pod_of(found))["usher"]["resources"] for step in steps)


def test_snapshot(case):
    """A change that was meant: UPDATE_SNAPSHOTS=1 make test-charts, and look at the difference in git."""
    path = os.path.join(SNAPSHOTS, "default.yaml" if case == "default" else f"{case}.diff")
    now = snapshot(case)
    if os.environ.get("UPDATE_SNAPSHOTS") == "1":
        with open(path, "w", encoding="utf-8") as target:
            target.write(now)
    with open(path, encoding="utf-8") as source:
        assert now == source.read()


def test_no_snapshot_is_left_over():
    assert sorted(os.listdir(SNAPSHOTS)) == sorted(["default.yaml"] + [f"{case}.diff" for case in CI_CASES])


def test_output_is_clean(case):
    text = charts.template(*flags_of(case))
    assert not [line for line in text.splitlines() if line != line.rstrip()]
    assert "<no value>" not in text and "%!" not in text and "null" not in text


def test_the_pods_do_not_depend_on_how_many_there_are(case):
    sets = [charts.only(charts.objects(*flags_of(case), "--set", f"replicaCount={count},service.perPod.count=9"), "StatefulSet") for count in (1, 4, 9)]
    assert [item["spec"]["replicas"] for item in sets] == [1, 4, 9]
    rest = [charts.without(item, "spec.replicas", "metadata.annotations") for item in sets]
    assert all(item == rest[0] for item in rest)


def test_a_new_version_of_the_chart_restarts_nobody(case, found, tmp_path):
    newer = shutil.copytree(charts.CHART, tmp_path / "etcd")
    text = (newer / "Chart.yaml").read_text()
    (newer / "Chart.yaml").write_text(text.replace("version: 0.4.0\nappVersion", "version: 0.9.9\nappVersion"))
    after = charts.only(charts.objects(*flags_of(case), chart=str(newer)), "StatefulSet")
    before = charts.only(found, "StatefulSet")
    assert after["metadata"]["labels"] != before["metadata"]["labels"]
    assert after["spec"] == before["spec"]


def test_pods_keep_the_level_restricted(found):
    extra = {"first", "beside"}                          # the containers that a test's values bring along
    pod = charts.pod_of(found)
    assert [breach for breach in charts.breaches_of_restricted(pod) if breach.split(":")[0] not in extra] == []
    test_pods = [item["spec"] for item in found if item["kind"] == "Pod"]
    assert test_pods and all(charts.breaches_of_restricted(item) == [] for item in test_pods)


def test_a_breach_of_restricted_is_seen():
    pod = charts.pod_of(charts.objects("--set-json", 'containerSecurityContext={"runAsUser":0,"privileged":true,"capabilities":null}'))
    assert {"etcd: runs as root", "etcd: privileged", "etcd: capabilities are not dropped"} <= set(charts.breaches_of_restricted(pod))


OPENSHIFT = ("--api-versions", "security.openshift.io/v1")


@pytest.mark.parametrize("words, asks", [
    (OPENSHIFT, {}),
    (("--set", "platform=openshift"), {}),
    (("--set", "platform=kubernetes", *OPENSHIFT), {"runAsUser": 65532, "runAsGroup": 65532, "fsGroup": 65532}),
    (("--set", "podSecurityContext.runAsUser=1000680000", *OPENSHIFT), {"runAsUser": 1000680000}),       # what a person says is said on purpose
])
def test_openshift_gives_the_user(case, words, asks):
    """Its SCC restricted-v2 lets no pod in that asks for a user or group out of the namespace's own range. All else of `restricted` stays."""
    found = charts.objects(*flags_of(case), *words)
    for pod in [charts.pod_of(found)] + [item["spec"] for item in found if item["kind"] == "Pod"]:
        contexts = [pod["securityContext"]] + [container.get("securityContext", {}) for container in charts.containers_of(pod).values()]
        asked = {key: value for context in contexts for key, value in context.items() if key in ("runAsUser", "runAsGroup", "fsGroup", "supplementalGroups")}
        assert asked == asks
        assert [breach for breach in charts.breaches_of_restricted(pod) if breach.split(":")[0] not in ("first", "beside")] == []


def test_rights_are_these_and_no_others(rendered):
    rules = charts.only(rendered["default"], "Role")["rules"]
    assert rules == [
        {"apiGroups": [""], "resources": ["pods", "persistentvolumeclaims"], "verbs": ["get"]},
        {"apiGroups": ["apps"], "resources": ["statefulsets"], "resourceNames": ["etcd"], "verbs": ["get"]},
        {"apiGroups": [""], "resources": ["configmaps"], "resourceNames": ["etcd-usher"], "verbs": ["get", "update"]},
        {"apiGroups": [""], "resources": ["events"], "verbs": ["create"]},
    ]


def test_rights_hold_in_the_namespace_alone(found):
    assert not [item for item in found if item["kind"].startswith("Cluster")]
    for binding in (item for item in found if item["kind"] == "RoleBinding"):
        assert binding["roleRef"]["kind"] == "Role"
        assert [subject["namespace"] for subject in binding["subjects"]] == [binding["metadata"]["namespace"]] == ["default"]


def test_the_token_is_in_the_ushers_containers_alone(found):
    pod = charts.pod_of(found)
    assert pod["automountServiceAccountToken"] is False
    holders = {name for name, container in charts.containers_of(pod).items()
               for mount in container.get("volumeMounts", []) if "serviceaccount" in mount["mountPath"]}
    assert holders <= {"usher", "usher-init"}
    assert bool(holders) == any(volume["name"] == "usher-token" for volume in pod["volumes"])


def test_rights_name_the_set_and_the_record_that_there_are(found):
    pod_set = charts.only(found, "StatefulSet")
    env = charts.env_of(charts.containers_of(charts.pod_of(found))["usher"])
    if "USHER_SET_RECORD" not in env:
        assert not [item for item in found if item["kind"] in ("Role", "RoleBinding", "ConfigMap")]
        return
    record = charts.only(found, "ConfigMap", env["USHER_SET_RECORD"].split(":")[1])
    assert charts.without(record, "metadata") == {"apiVersion": "v1", "kind": "ConfigMap"}     # no data: no upgrade resets it
    assert record["metadata"]["annotations"] == {"helm.sh/resource-policy": "keep", "argocd.argoproj.io/sync-options": "Prune=false,Delete=false",
                                                 "kustomize.toolkit.fluxcd.io/prune": "disabled"}
    for role in (item for item in found if item["kind"] == "Role"):
        named = {rule["resources"][0]: rule.get("resourceNames") for rule in role["rules"]}
        assert named["statefulsets"] == [pod_set["metadata"]["name"]]
        assert named["configmaps"] == [record["metadata"]["name"]]
        binding = charts.only(found, "RoleBinding")
        assert binding["roleRef"]["name"] == role["metadata"]["name"]
        assert binding["subjects"][0]["name"] == charts.pod_of(found)["serviceAccountName"]


def test_services(found):
    pod_set = charts.only(found, "StatefulSet")
    headless = charts.only(found, "Service", pod_set["spec"]["serviceName"])
    client = charts.only(found, "Service", pod_set["metadata"]["name"])
    assert headless["spec"]["clusterIP"] == "None" and headless["spec"]["publishNotReadyAddresses"] is True
    assert "publishNotReadyAddresses" not in client["spec"]
    labels = pod_set["spec"]["template"]["metadata"]["labels"]
    for service in (item for item in found if item["kind"] == "Service"):
        selector = {key: value for key, value in service["spec"]["selector"].items() if key != "statefulset.kubernetes.io/pod-name"}
        assert selector.items() <= labels.items()
    for test_pod in (item for item in found if item["kind"] == "Pod"):
        assert not pod_set["spec"]["selector"]["matchLabels"].items() <= test_pod["metadata"]["labels"].items()


def test_containers_in_their_order(case, found):
    pod = charts.pod_of(found)
    assert pod["containers"][0]["name"] == "etcd"
    order = [name for name in charts.containers_of(pod) if name not in ("first", "beside")]
    if case == "plain":
        assert order == ["usher-install", "usher-init", "etcd", "usher"]
        assert charts.containers_of(pod)["usher-init"]["args"] == ["init"]
        assert charts.containers_of(pod)["usher"]["args"] == ["sidecar"]
    else:
        assert order == ["usher-install", "usher", "etcd"]
        sidecar = charts.containers_of(pod)["usher"]
        assert sidecar["restartPolicy"] == "Always" and sidecar["args"] == ["sidecar", "--with-init"]
        assert sidecar["startupProbe"]["httpGet"]["path"] == "/startupz"


def test_auto_is_plain_where_there_are_no_native_sidecars():
    old = charts.containers_of(charts.pod_of(charts.objects(kubernetes="1.28.9")))
    new = charts.containers_of(charts.pod_of(charts.objects(kubernetes="1.29.0")))
    assert "usher-init" in old and "restartPolicy" not in old["usher"]
    assert "usher-init" not in new and new["usher"]["restartPolicy"] == "Always"
    assert "startupProbe" not in old["usher"]            # it would be asked of a plain sidecar, too, and is not needed there


def test_the_hook_is_on_etcds_container_and_has_time(case, found):
    pod = charts.pod_of(found)
    containers = charts.containers_of(pod)
    assert "lifecycle" not in containers["usher"]        # all hooks of a pod start at once: only etcd's own holds its SIGTERM back
    command = containers["etcd"]["command"]
    if case == "plain":
        assert "lifecycle" not in containers["etcd"]
        assert command[:3] == ["/run/etcd-usher/etcd-usher-exec", "--leave-first", "--"]
    else:
        assert containers["etcd"]["lifecycle"]["preStop"]["exec"]["command"] == ["/run/etcd-usher/etcd-usher-exec", "leave"]
        assert command[:2] == ["/run/etcd-usher/etcd-usher-exec", "--"]
    told = {charts.env_of(containers[name])["USHER_LEAVE_TIMEOUT"] for name in ("etcd", "usher")}
    assert len(told) == 1
    assert pod["terminationGracePeriodSeconds"] >= int(told.pop()[:-1]) + 10


def test_probes_go_to_paths_that_the_sidecar_answers(found):
    with open(os.path.join(charts.ROOT, "agent", "server", "http_server.c"), encoding="utf-8") as source:
        answered = set(re.findall(r'\{"(/[a-z/]+)", PROBE_', source.read()))
    containers = charts.containers_of(charts.pod_of(found))
    port = int(charts.env_of(containers["usher"])["USHER_LISTEN"].rsplit(":", 1)[1])
    probes = {(name, kind): container[kind]["httpGet"] for name, container in containers.items()
              for kind in ("livenessProbe", "readinessProbe", "startupProbe") if kind in container}
    assert {probe["path"] for probe in probes.values()} <= answered
    assert {probe["port"] for probe in probes.values()} == {port}
    assert probes["usher", "livenessProbe"]["path"] == "/livez"
    assert probes["usher", "readinessProbe"]["path"] == "/readyz"
    assert {name for name, _ in probes} == {"usher"}


def test_mounts_have_their_volumes(found):
    pod_set = charts.only(found, "StatefulSet")
    pods = [pod_set["spec"]["template"]["spec"]] + [item["spec"] for item in found if item["kind"] == "Pod"]
    claims = {claim["metadata"]["name"] for claim in pod_set["spec"].get("volumeClaimTemplates", [])}
    for pod in pods:
        names = [volume["name"] for volume in pod.get("volumes", [])]
        assert len(set(names)) == len(names)
        for name, container in charts.containers_of(pod).items():
            for mount in container.get("volumeMounts", []):
                assert mount["name"] in set(names) | claims, (name, mount)
            paths = [mount["mountPath"] for mount in container.get("volumeMounts", [])]
            assert len(set(paths)) == len(paths)


def test_files_that_are_named_lie_in_a_mount(found):
    for name, container in charts.containers_of(charts.pod_of(found)).items():
        mounts = [mount["mountPath"] for mount in container.get("volumeMounts", [])]
        words = [word.split("=", 1)[-1] for word in container.get("command", [])] + [value for value in charts.env_of(container).values() if value]
        for path in (word for word in words if word.startswith(("/etc/", "/var/", "/run/"))):
            assert any(path == mount or path.startswith(mount + "/") for mount in mounts), (name, path, mounts)


def test_etcd_and_usher_are_told_the_same(found):
    containers = charts.containers_of(charts.pod_of(found))
    flags = dict(word[2:].split("=", 1) for word in containers["etcd"]["command"] if word.startswith("--") and "=" in word)
    for name in ("usher", "usher-init"):
        if name not in containers:
            continue
        env = charts.env_of(containers[name])
        assert flags["name"] == env["USHER_NAME"]
        assert flags["data-dir"] == env["USHER_DATA_DIR"]
        assert flags["initial-advertise-peer-urls"] == env["USHER_PEER_URL"]
        assert flags["advertise-client-urls"] == env["USHER_CLIENT_URL"]
        assert env["USHER_PLAN_DIR"] == charts.env_of(containers["etcd"])["USHER_PLAN_DIR"]
    assert not [flag for flag in flags if flag.startswith("initial-cluster")]


def test_variables_stand_above_what_uses_them(found):
    for name, container in charts.containers_of(charts.pod_of(found)).items():
        known = []
        for entry in container.get("env", []):
            for used in re.findall(r"\$\((\w+)\)", entry.get("value") or ""):
                assert used in known, (name, entry)
            known.append(entry["name"])
        for word in container.get("command", []) + container.get("args", []):
            assert set(re.findall(r"\$\((\w+)\)", word)) <= set(known)


def test_the_agent_knows_every_variable(found):
    known = charts.help_flags("init") | charts.help_flags("sidecar")
    assert "USHER_PEER_URL" in known
    containers = charts.containers_of(charts.pod_of(found))
    used = {key for name in ("usher", "usher-init", "etcd") for key in charts.env_of(containers.get(name, {})) if key.startswith("USHER_")}
    assert "USHER_PEER_URL" in used and used <= known, used - known


def test_every_setting_of_the_library_reaches_the_agent(rendered):
    """The case `everything` sets each; with it, join and TLS all of the agent's flags that a chart should know are written by somebody."""
    used = {key for found in rendered.values() for key in charts.env_of(charts.containers_of(charts.pod_of(found))["usher"]) if key.startswith("USHER_")}
    others = {"USHER_TIMEOUT", "USHER_RENDER_CONFIG", "USHER_WITH_INIT", "USHER_PROMOTE_SAMPLES", "USHER_POD_NAME", "USHER_POD_NAMESPACE", "USHER_POD_UID",
              "USHER_WAL_DIR", "USHER_RESTORE_BUMP", "USHER_TLS_SERVER_NAME", "USHER_REMOTE_TLS_SERVER_NAME"}
    others |= {f"USHER_S3_{name}" for name in ("ENDPOINT", "REGION", "CACERT")}  # it gives them by AWS's own names
    others |= {"USHER_S3_IDENTITY"}  # it excludes the Secret of `everything`; see test_backup_identity.py
    others |= {"USHER_USERS_FILE"}  # test_applications.py
    others |= {"USHER_SNAPSHOT_NAMESPACE"}  # only `inject` sets it; see test_inject_adoption.py
    others |= {"USHER_IGNORE_CHECKS"}  # for exceptions only, so it has no value of its own
    others |= {"USHER_SNAPSHOT_CHANGES", "USHER_SNAPSHOT_COMPRESS", "USHER_SNAPSHOT_RECIPIENTS", "USHER_DECRYPTION_KEY"}  # test_backup_encryption.py
    others |= {"USHER_SNAPSHOT_AT", "USHER_SNAPSHOT_KEEP_FOR"}  # likewise
    assert charts.help_flags("init") | charts.help_flags("sidecar") == used | others | {"USHER_DEFRAG_AT"}  # rendered as USHER_SHRINK_AT
    assert not used & others


def test_the_s3_secret_is_mounted_and_still_in_variables(rendered):
    """The mount follows a rotation. Older images and plugins know only the variables."""
    pod = charts.pod_of(rendered["everything"])
    volume, = (each for each in pod["volumes"] if each["name"] == "s3-credentials")
    agents = [container for name, container in charts.containers_of(pod).items() if name in ("usher", "usher-init")]
    assert agents
    for container in agents:
        mount, = (each for each in container["volumeMounts"] if each["name"] == "s3-credentials")
        assert "subPath" not in mount and charts.env_of(container)["USHER_S3_CREDENTIALS"] == mount["mountPath"]
        references = {each["name"]: each.get("valueFrom", {}).get("secretKeyRef") for each in container["env"]}
        assert references["S3_SECRET_INITIAL_KEY_ID"] == references["AWS_ACCESS_KEY_ID"]
        assert all(references[item["path"]]["name"] == volume["secret"]["secretName"] for item in volume["secret"]["items"])


@pytest.mark.parametrize("values, name", [("tls.usher.serverName=etcd", "USHER_TLS_SERVER_NAME"), ("join.tlsServerName=west", "USHER_REMOTE_TLS_SERVER_NAME")])
def test_server_names(values, name):
    words = flags_of("migration-target") + ["--set", values]
    assert charts.env_of(charts.containers_of(charts.pod_of(charts.objects(*words)))["usher"])[name] == values.split("=")[1]


@pytest.mark.parametrize("version", ["3.4", "3.6", "3.7"])
def test_etcd_knows_every_flag(version, rendered):
    tag = {"3.4": "v3.4.37", "3.6": "v3.6.18", "3.7": "v3.7.5"}[version]
    binary = charts.output_of(os.path.join(charts.ROOT, "tests", "tools", "build-etcd"), version).strip()
    done = charts.run(binary, "--help")
    known = set(re.findall(r"--([a-z][a-z0-9-]+)", done.stdout + done.stderr))
    for case in rendered:
        found = charts.objects(*flags_of(case), "--set", f"image.tag={tag}")
        command = charts.containers_of(charts.pod_of(found))["etcd"]["command"]
        words = command[command.index("/usr/local/bin/etcd") + 1:]
        used = {word[2:].split("=")[0] for word in words}
        assert used <= known, (case, used - known)


def test_persistence(rendered):
    kept = charts.only(rendered["default"], "StatefulSet")["spec"]
    assert kept["persistentVolumeClaimRetentionPolicy"] == {"whenDeleted": "Retain", "whenScaled": "Retain"}
    assert kept["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"] == "8Gi"
    assert "storageClassName" not in kept["volumeClaimTemplates"][0]["spec"]
    lost = charts.only(rendered["everything"], "StatefulSet")["spec"]
    assert "volumeClaimTemplates" not in lost and "persistentVolumeClaimRetentionPolicy" not in lost
    for given, expected in (("fast", "fast"), ("-", "")):
        claim = charts.only(charts.objects("--set", f"persistence.storageClass={given}"), "StatefulSet")["spec"]["volumeClaimTemplates"][0]
        assert claim["spec"]["storageClassName"] == expected


def test_services_of_single_pods(rendered):
    services = [item for item in rendered["migration-source"] if item["kind"] == "Service" and "statefulset.kubernetes.io/pod-name" in item["spec"]["selector"]]
    assert [item["metadata"]["name"] for item in services] == [f"etcd-{i}" for i in range(5)]
    assert [item["spec"]["selector"]["statefulset.kubernetes.io/pod-name"] for item in services] == [f"etcd-{i}" for i in range(5)]
    assert services[1]["metadata"]["annotations"]["external-dns.alpha.kubernetes.io/hostname"] == "etcd-1.west.example.com"
    assert [item["spec"].get("loadBalancerIP") for item in services] == ["192.0.2.10", "192.0.2.11", "192.0.2.12", None, None]
    assert all(item["spec"]["publishNotReadyAddresses"] for item in services)
    target = [item["metadata"]["name"] for item in rendered["migration-target"] if item["kind"] == "Service"]
    assert target == ["etcd-headless", "etcd", "etcd-3", "etcd-4", "etcd-5"]


def test_a_fixed_address_and_a_tag_with_a_digest():
    found = charts.objects("--set", f"service.clusterIP=10.0.0.9,image.tag=v3.6.13@sha256:{'0' * 64}")
    service = charts.only(found, "Service", "etcd")
    assert service["spec"]["clusterIP"] == "10.0.0.9" and service["metadata"]["labels"]["app.kubernetes.io/version"] == "v3.6.13"
    assert charts.only(found, "Service", "etcd-headless")["spec"]["clusterIP"] == "None"


def test_a_migration_target_founds_nothing_and_knows_where_to_ask(rendered):
    env = charts.env_of(charts.containers_of(charts.pod_of(rendered["migration-target"]))["usher"])
    assert env["USHER_BOOTSTRAP"] == "never"
    assert env["USHER_REMOTE_ENDPOINTS"] == "https://etcd-0.west.example.com:2379,https://etcd-1.west.example.com:2379"
    assert env["USHER_ENDPOINTS"] == "dns:etcd-headless.default.svc.cluster.local:2379"
    assert env["USHER_EXPECT_CLUSTER_ID"] == "cdf818194e3a8c32"
    assert env["USHER_PEER_URL"] == "https://$(POD_NAME).east.example.com:2380"
    same = charts.env_of(charts.containers_of(charts.pod_of(charts.objects("--set", "join.endpoints={http://a:2379}")))["usher"])
    assert same["USHER_ENDPOINTS"] == "dns:etcd-headless.default.svc.cluster.local:2379,http://a:2379"
    assert same["USHER_BOOTSTRAP"] == "never" and "USHER_REMOTE_ENDPOINTS" not in same


def test_names_stay_short_enough_for_pods():
    found = charts.objects(release="a" * 50)
    name = charts.only(found, "StatefulSet")["metadata"]["name"]
    assert len(name) + len("-100") <= 63 and len(name) + 1 + 10 <= 63          # a pod's name; its label controller-revision-hash
    assert charts.only(charts.objects(release="db"), "StatefulSet")["metadata"]["name"] == "db-etcd"


def test_network_policy(rendered):
    rules = charts.only(rendered["everything"], "NetworkPolicy")["spec"]["ingress"]
    ports = [sorted(port["port"] for port in rule["ports"]) for rule in rules]
    assert ports == [[2379, 2380, 2383], [2379], [2379, 2380, 2383], [2383]]
    assert all("from" in rule for rule in rules)
    open_rules = charts.only(charts.objects("--set", "networkPolicy.enabled=true"), "NetworkPolicy")["spec"]["ingress"]
    assert [("from" in rule, [port["port"] for port in rule["ports"]]) for rule in open_rules] == [(True, [2379, 2380, 2383]), (False, [2379]), (False, [2383])]


def test_budget(rendered):
    assert charts.only(rendered["default"], "PodDisruptionBudget")["spec"]["maxUnavailable"] == 1
    other = charts.without(charts.only(rendered["platform"], "PodDisruptionBudget")["spec"], "selector")
    assert other == {"minAvailable": "51%", "unhealthyPodEvictionPolicy": "IfHealthyBudget"}


def test_ports_are_the_same_for_all(rendered):
    """Whoever names a port of the pods names the one that is open; the Service for clients alone has one of its own."""
    found = rendered["platform"]
    opened = {port["name"]: port["containerPort"] for container in charts.containers_of(charts.pod_of(found)).values() for port in container.get("ports", [])}
    assert opened == {"client": 12379, "peer": 12380, "usher": 12383}
    for service in (item for item in found if item["kind"] == "Service"):
        assert all(port["targetPort"] == opened[port["name"]] for port in service["spec"]["ports"])
    assert {port["port"] for rule in charts.only(found, "NetworkPolicy")["spec"]["ingress"] for port in rule["ports"]} == set(opened.values())
    everything = str([charts.pod_of(found), charts.only(found, "Pod", "etcd-test")["spec"]]).replace("http://etcd.default.svc.cluster.local:2379", "")
    assert not re.search(r":23(79|80|83)\b", everything)


def test_no_mesh_comes_into_the_pods(rendered):
    """Each mesh has its own word, as a label or an annotation; what a person wrote beside them stays."""
    for metadata in (charts.only(rendered["platform"], "StatefulSet")["spec"]["template"]["metadata"], charts.only(rendered["platform"], "Pod", "etcd-test")["metadata"]):
        assert {"sidecar.istio.io/inject": "false", "istio.io/dataplane-mode": "none", "kuma.io/sidecar-injection": "disabled"}.items() <= metadata["labels"].items()
        assert {"linkerd.io/inject": "disabled", "consul.hashicorp.com/connect-inject": "false"}.items() <= metadata["annotations"].items()
    assert charts.only(rendered["platform"], "StatefulSet")["spec"]["template"]["metadata"]["annotations"]["c"] == "d"
    own = charts.objects("--set", "serviceMesh=out", "--set-string", "podLabels.sidecar\\.istio\\.io/inject=true")
    assert charts.only(own, "StatefulSet")["spec"]["template"]["metadata"]["labels"]["sidecar.istio.io/inject"] == "true"


def test_the_network_of_the_nodes():
    pod = charts.pod_of(charts.objects("--set", "hostNetwork=true,runtimeClassName=gvisor"))
    assert pod["hostNetwork"] is True and pod["dnsPolicy"] == "ClusterFirstWithHostNet" and pod["runtimeClassName"] == "gvisor"
    assert charts.pod_of(charts.objects("--set", "hostNetwork=true,dnsPolicy=Default"))["dnsPolicy"] == "Default"


def test_nothing_of_monitoring_or_certificates_by_default(rendered):
    assert {item["kind"] for item in rendered["default"]} == {"StatefulSet", "Service", "ServiceAccount", "Role", "RoleBinding", "ConfigMap",
                                                             "PodDisruptionBudget", "Pod"}


def test_certificates_name_what_is_dialled(rendered):
    env = charts.env_of(charts.containers_of(charts.pod_of(rendered["cert-manager"]))["usher"])
    for which in ("etcd-server-tls", "etcd-peer-tls"):
        spec = charts.only(rendered["cert-manager"], "Certificate", which)["spec"]
        assert env["USHER_ENDPOINTS"].split(":")[1] in spec["dnsNames"]
        assert "*." + env["USHER_ENDPOINTS"].split(":")[1] in spec["dnsNames"] and "*.west.example.com" in spec["dnsNames"]
        assert "127.0.0.1" in spec["ipAddresses"] and {"server auth", "client auth"} <= set(spec["usages"])
        assert spec["secretName"] in str(charts.pod_of(rendered["cert-manager"])["volumes"])
        assert ("commonName" in spec) == (which == "etcd-peer-tls")       # the usher shows the server's, and a name in it would be a user's


def test_alerts_speak_of_metrics_that_there_are(rendered, tmp_path):
    with open(os.path.join(charts.ROOT, "docs", "reference", "metrics.md"), encoding="utf-8") as reference:  # generated from /metrics
        written = set(re.findall(r"^\| `(etcd_usher_\w+)`", reference.read(), re.M))
    rule = charts.only(rendered["monitoring"], "PrometheusRule")
    used = set(re.findall(r"\betcd_usher_\w+", str(rule)))
    assert len(used) >= 7 and used <= written, used - written
    path = tmp_path / "rules.yaml"
    path.write_text(charts.yaml.safe_dump(rule["spec"]))
    assert re.search(r"SUCCESS: \d+ rules found", charts.output_of("promtool", "check", "rules", str(path)))


def test_the_dashboard_is_each_releases_own():
    """Its file, but for what tells two releases in one Grafana apart. That its questions have answers: tests/cluster/test_dashboard.py."""
    with open(os.path.join(charts.CHART, "dashboards", "etcd-usher.json"), encoding="utf-8") as source:
        file = json.load(source)
    words = ("--set", "metrics.grafanaDashboard.enabled=true,metrics.grafanaDashboard.annotations.grafana_folder=etcd")
    found = charts.only(charts.objects(*words), "ConfigMap", "etcd-dashboard")
    assert found["metadata"]["labels"]["grafana_dashboard"] == "1" and found["metadata"]["annotations"]["grafana_folder"] == "etcd"
    other = charts.only(charts.objects(*words, release="west"), "ConfigMap", "west-etcd-dashboard")
    boards = {name: json.loads(text) for name, text in {**found["data"], **other["data"]}.items()}
    assert set(boards) == {"default-etcd.json", "default-west-etcd.json"} and len({board["uid"] for board in boards.values()}) == 2
    for name, board in boards.items():
        chosen = {variable["name"]: variable.pop("current")["value"] for variable in board["templating"]["list"] if "current" in variable}
        assert chosen == {"namespace": ["default"], "set": [name.removeprefix("default-").removesuffix(".json")]}
        assert len(board["uid"]) <= 40 and board["title"] != file["title"]
        assert {**board, "uid": file["uid"], "title": file["title"]} == file


def test_the_dashboards_panels_have_their_places():
    with open(os.path.join(charts.CHART, "dashboards", "etcd-usher.json"), encoding="utf-8") as source:
        panels = json.load(source)["panels"]
    assert len({panel["id"] for panel in panels}) == len({panel["title"] for panel in panels}) == len(panels)
    taken = [(x, y) for place in (panel["gridPos"] for panel in panels)
             for x in range(place["x"], place["x"] + place["w"]) for y in range(place["y"], place["y"] + place["h"])]
    assert len(set(taken)) == len(taken) and max(x for x, _ in taken) == 23


def test_monitors(rendered):
    monitor = charts.only(rendered["monitoring"], "PodMonitor")
    ports = {port["name"]: port["containerPort"] for container in charts.containers_of(charts.pod_of(rendered["monitoring"])).values() for port in container.get("ports", [])}
    assert [ports[endpoint["port"]] for endpoint in monitor["spec"]["podMetricsEndpoints"]] == [2381, 2383]
    assert all(set(endpoint) == {"port", "path", "interval"} for endpoint in monitor["spec"]["podMetricsEndpoints"])     # known to every operator
    assert monitor["metadata"]["labels"]["release"] == "prometheus"
    found = charts.objects("--set", "metrics.enabled=true,metrics.serviceMonitor.enabled=true,metrics.serviceMonitor.endpoint.scrapeTimeout=5s")
    ports = {port["name"] for port in charts.only(found, "Service", "etcd-headless")["spec"]["ports"]}
    endpoints = charts.only(found, "ServiceMonitor")["spec"]["endpoints"]
    assert {endpoint["port"] for endpoint in endpoints} <= ports and [endpoint["scrapeTimeout"] for endpoint in endpoints] == ["5s", "5s"]


@pytest.mark.parametrize("values, source", [
    ("tls.generate=true", "secret etcd-server-tls -o jsonpath='{.data.ca\\.crt}' | base64 -d"),
    ("tls.certManager.enabled=true,tls.caBundle.configMap=trust", "configmap trust -o jsonpath='{.data.ca\\.crt}'")])
def test_the_notes_and_the_job_take_the_ca_that_the_members_trust(notes, values, source):
    words = ("--set", f"tls.client.enabled=true,{values}")
    assert f"\n  kubectl -n default get {source} >ca.crt\n" in notes(*words)
    job = charts.only(charts.objects(*words, "--set", "tls.publishCa=true"), "Job")
    assert f'"name":"{source.split()[1]}"' in job["spec"]["template"]["spec"]["containers"][0]["args"][-1]


def test_notes_say_what_to_type_next(notes):
    text = notes("--set", "replicaCount=3")
    for line in ("kubectl -n default rollout status statefulset/etcd", "helm -n default test etcd --logs",
                 "kubectl -n default scale statefulset/etcd --replicas=5",
                 "http://etcd.default.svc.cluster.local:2379", "kubectl -n default logs etcd-0 -c usher\n",
                 "No backups are scheduled", "kubectl usher"):
        assert line in text
    assert "forget=" not in text
    assert "WARNING" not in notes("--set", "autoCompaction.retention=1h,usher.image.repository=YOUR/etcd-usher")


@pytest.mark.parametrize("values, expected", [
    ("persistence.enabled=false", "WARNING: persistence is off"),
    ("persistence.retentionPolicy.whenScaled=Delete", "WARNING: persistence.retentionPolicy.whenScaled is Delete"),
    ("podManagementPolicy=OrderedReady", "WARNING: podManagementPolicy is OrderedReady"),
    ("usher.api=false,usher.leave=asked,usher.bootstrap=never", "WARNING: usher.api is false"),
    ("usher.api=false,usher.leave=always,usher.bootstrap=once:etcd-0", "WARNING: usher.bootstrap is once:etcd-0"),
    ("usher.mode=plain", "logs etcd-0 -c usher-init"),
    ("join.endpoints={http://west:2379}", "3 members join the cluster at http://west:2379"),
    ("ordinals.start=3", "exec etcd-3 -c usher"),
    ("auth.enabled=true,auth.existingSecret=s", "upgrade with auth.autoEnable=true"),
    ("replicaCount=3", "WARNING: auto-compaction is off"),
    ("replicaCount=3", "is not published"),
    ("replicaCount=3", "etcd-usher status --output=table"),
    ("join.endpoints={http://west:2379}", "run `kubectl usher migrate"),
])
def test_notes_say_what_is_special(notes, values, expected):
    assert expected in notes("--set", values)


@pytest.mark.parametrize("values, warns", [
    ("replicaCount=3", True),
    (f"usher.image.digest=sha256:{'0' * 64}", True),
    ("usher.image.registry=mirror.example.com", True),
    ("usher.image.repository=registry.example.com/etcd-usher", False)])
def test_notes_warn_about_the_image_name_that_the_project_does_not_own(notes, values, warns):
    assert ("does not own that name" in notes("--set", values)) == warns


@pytest.mark.parametrize("values, warns", [
    ("service.type=LoadBalancer", True),
    ("service.perPod.enabled=true", True),
    ("service.perPod.enabled=true,service.perPod.type=NodePort", True),
    ("service.perPod.enabled=true,service.perPod.loadBalancerSourceRanges={0.0.0.0/0}", True),
    (r"service.perPod.enabled=true,service.perPod.annotations.networking\.gke\.io/internal-load-balancer-allow-global-access=yes", True),
    ("service.perPod.enabled=true,service.perPod.loadBalancerSourceRanges={10.0.0.0/8}", False),
    (r"service.perPod.enabled=true,service.perPod.annotations.networking\.gke\.io/load-balancer-type=Internal", False),
    ("service.perPod.enabled=true,service.perPod.type=ClusterIP", False),
])
def test_notes_warn_about_public_addresses(notes, values, warns):
    assert ("may be reachable from the internet" in notes("--set", values)) == warns


@pytest.mark.parametrize("value, warns", [("deferStart", True), ("waitForMigration", False)])
def test_the_notes_of_a_migration_target_advise_no_scaling(notes, value, warns):
    text = notes("--set", f"join.endpoints={{http://west:2379}},join.{value}=true")
    assert "`kubectl usher migrate --from" in text and "scale statefulset" not in text
    assert ("rollback to it stops all members" in text) == warns


def test_the_first_status_command_of_the_notes_prints_the_table(notes):
    for values in ("replicaCount=3", "auth.enabled=true,auth.existingSecret=s"):
        assert next(line for line in notes("--set", values).splitlines() if "etcd-usher status" in line).endswith(" --output=table")


@pytest.mark.parametrize("values, warns", [
    ("replicaCount=3", True), ("autoCompaction.retention=1h", False), ("extraArgs={--auto-compaction-retention=1h}", False)])
def test_notes_warn_while_compaction_is_off(notes, values, warns):
    assert ("autoCompaction.retention" in notes("--set", values)) == warns


@pytest.mark.parametrize("which, exposure", [("client", "can read and change all data"), ("peer", "peer port accepts any connection")])
def test_notes_warn_while_plaintext_is_kept(notes, which, exposure):
    values = "service.perPod.enabled=true,tls.generate=true,tls.client.enabled=true,tls.client.clientCertAuth=true,tls.peer.enabled=true"
    for is_kept in (True, False):
        text = notes("--set", f"{values},tls.{which}.keepPlaintext={str(is_kept).lower()}")
        assert (f"tls.{which}.keepPlaintext=false" in text, exposure in text) == (is_kept, is_kept)


@pytest.mark.parametrize("base", ["", "https://git.example.com/etcd-usher/", "https://git.example.com/etcd-usher"])
def test_every_alert_links_to_its_section_of_the_manual(base):
    found = charts.objects("--set", f"metrics.enabled=true,metrics.prometheusRule.enabled=true,metrics.prometheusRule.runbookBaseUrl={base}",
                           "--set", "snapshots.every=6h,snapshots.to=s3://backups/etcd,snapshots.changes=10s,snapshots.s3.secretName=s3,restoreTest.enabled=true")
    rules = charts.only(found, "PrometheusRule")["spec"]["groups"][0]["rules"]
    with open(os.path.join(charts.ROOT, "docs", "monitoring.md"), encoding="utf-8") as page:
        headings = re.findall(r"^#+ (Etcd\w+)$", page.read(), re.M)
    assert sorted(rule["alert"] for rule in rules) == sorted(headings)
    prefix = re.escape(base.rstrip("/")) or r"https://\S+"
    for rule in rules:
        assert re.fullmatch(rf"{prefix}/docs/monitoring\.md#{rule['alert'].lower()}", rule["annotations"]["runbook_url"])


def test_another_site_reaches_the_agents():
    found = charts.objects("--set", "service.perPod.enabled=true,networkPolicy.enabled=true,networkPolicy.peerFrom[0].ipBlock.cidr=10.0.0.0/8")
    service = next(item for item in found if item["kind"] == "Service" and item["metadata"]["name"] == "etcd-0")
    rule = next(rule for rule in charts.only(found, "NetworkPolicy")["spec"]["ingress"] if "ipBlock" in rule.get("from", [{}])[0])
    assert {port["port"] for port in service["spec"]["ports"]} == {port["port"] for port in rule["ports"]} == {2379, 2380, 2383}


@pytest.mark.parametrize("value, kinds", [
    ('affinity={"nodeAffinity":{}}', {"nodeAffinity", "podAntiAffinity"}),
    ('topologySpreadConstraints=[{"maxSkew":1,"topologyKey":"rack","whenUnsatisfiable":"DoNotSchedule"}]', set()),
])
def test_the_default_anti_affinity_is_added_unless_the_user_spreads_the_pods(value, kinds):
    assert set(charts.pod_of(charts.objects("--set-json", value)).get("affinity", {})) == kinds


def test_an_empty_anti_affinity_turns_the_default_off():
    assert charts.pod_of(charts.objects("--set-json", 'affinity={"podAntiAffinity":{}}'))["affinity"] == {"podAntiAffinity": {}}


def test_an_affinity_that_renders_to_invalid_yaml_is_refused():
    assert "affinity is not valid YAML" in charts.refusal("--set-json", 'affinity={"nodeAffinity":"{{ printf `%c` 39 }} x"}')
