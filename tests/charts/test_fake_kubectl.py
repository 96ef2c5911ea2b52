"""The fake kubectl of tests/cluster against the real one: both run the same commands, and must agree on what the plugin reads in their output."""
import contextlib
import json
import re

import charts
import pytest
from contract import namespace_in, simulated_set

import kubectl_stub
from bed import jsonpath
from bed.kubectl import TEMPORARY_POD
from bed.process import wait_until
from bed.releases import LAST_WITH_SCRIPT, file_of
from chart_values import LAB_IMAGES

# Templates that the released script assembles from variables, and cases that the objects of the chart do not have.
MORE_TEMPLATES = [
    '{.spec.template.spec.initContainers[?(@.name=="usher")].env}{.spec.template.spec.containers[?(@.name=="usher")].env}',
    '{range .spec.template.spec.containers[?(@.name=="etcd")].env[*]}{.name}={.value}{"\\n"}{end}',
    '{.spec.template.spec.volumes[?(@.emptyDir)].name} {.spec.template.spec.volumes[?(@.hostPath)].name}',
    '{.spec.template.spec.volumes[?(@.secret.secretName!="other")].name}',
    "{.spec.template.spec.securityContext} {.spec.template.spec.securityContext.runAsNonRoot} {.metadata.annotations}",
]
READY = 'jsonpath={.status.phase}/{.status.conditions[?(@.type=="Ready")].status}/{.metadata.deletionTimestamp}'
PODS = ('jsonpath={range .items[*]}{.kind}/{.metadata.ownerReferences[0].name}/{.metadata.name}/{.status.phase}'
        '/ {.spec.initContainers[*].name} {.spec.containers[*].name} {"\\n"}{end}')
CAUSES = r"\((?:NotFound|Forbidden|Conflict|BadRequest)\)|executable file not found|command terminated with exit code \d+"


class Pair:
    """The real kubectl for a release of the chart, and the fake one for a simulated StatefulSet. Each has one ready pod."""

    def __init__(self, lab, namespace, stateful_set):
        self.lab, self.namespace, self.set = lab, namespace, stateful_set

    def real(self, *words, stdin=""):
        return charts.run("kubectl", "--namespace", self.namespace, *words, env=self.lab.env(), input=stdin)

    def fake(self, *words, stdin=""):
        done = charts.run("kubectl", "--namespace", self.set.namespace, *words, env=self.set.kubectl.env, input=stdin)
        assert not self.set.kubectl.errors
        return done

    def agree(self, *words, stdin="", read=str):
        """Returns the common exit code. `read` takes what the plugin uses from the standard output."""
        real, fake = ((done.returncode, read(done.stdout), re.findall(CAUSES, done.stderr), done.stderr)
                      for done in (self.real(*words, stdin=stdin), self.fake(*words, stdin=stdin)))
        assert fake[:3] == real[:3], f"kubectl {' '.join(words)}\nfake: {fake[3]}\nreal: {real[3]}"
        return real[0]

    def change(self, *words, stdin=""):
        return self.agree(*words, stdin=stdin, read=lambda _: None)


@pytest.fixture(scope="module")
def pair(pods, fake_bed):
    with namespace_in(pods) as namespace, simulated_set(fake_bed, 2) as stateful_set:
        pods.helm("install", "etcd", charts.CHART, "-n", namespace, "--set", f"{LAB_IMAGES},replicaCount=1,usher.installBy=container")
        pods.kubectl("create", "secret", "generic", "credentials", "-n", namespace, "--from-literal=KEY=a secret")
        stateful_set.replicas, stateful_set.secret = 1, {"KEY": "a secret"}
        stateful_set.wait_ready(stateful_set.pods[:1])
        pair = Pair(pods, namespace, stateful_set)
        wait_until(lambda: pair.real("get", "statefulset", "etcd", "-o", "jsonpath={.status.readyReplicas}").stdout == "1", "the pod is ready", 300, 1)
        yield pair


@pytest.fixture(scope="module")
def released_script():
    """Tests run older plugins against the fake kubectl, and those read objects through JSONPath templates."""
    return file_of(LAST_WITH_SCRIPT, "plugin/kubectl-usher")


def test_the_templates_of_older_plugins_on_real_objects(api, released_script, tmp_path):
    literal = re.findall(r"(?:'jsonpath=|statefulset_field \S+ ')([^']*)'", released_script)
    templates = {*literal, *MORE_TEMPLATES} - {"{..namespace}"}
    assert len(templates) > 40
    with namespace_in(api) as namespace:
        charts.helm("install", "etcd", charts.CHART, "-n", namespace, "--no-hooks", "--set", "tls.generate=true", kubeconfig=api.kubeconfig).check_returncode()
        api.kubectl("annotate", "statefulset", "etcd", "-n", namespace, "etcd-usher.io/members=3", 'special=<é&">')
        wait_until(lambda: api.items("pods", namespace), "the controller has created a pod")
        # Labels and resourceVersions change while the controllers work, so kubectl reads a copy.
        found = api.get("statefulsets,pods,services,configmaps", "-n", namespace)["items"]
    for kind in ("StatefulSet", "Pod", "Service", "ConfigMap"):
        item = next(item for item in found if item["kind"] == kind)
        (tmp_path / "item.json").write_text(json.dumps(item))
        of_one = sorted(template for template in templates if ".items" not in template)
        printed = charts.output_of("kubectl", "patch", "--local", "-f", str(tmp_path / "item.json"), "--type=merge", "-p", "{}",
                                   "-o", "jsonpath=" + "\n--\n".join(of_one), env=api.env())
        assert {template: jsonpath.render(template, item) for template in of_one} == dict(zip(of_one, printed.split("\n--\n"), strict=True))


def test_the_templates_of_older_plugins_on_real_lists(pair, released_script):
    templates = sorted(template for template in re.findall(r"'jsonpath=([^']*)'", released_script) if ".items" in template and template.count("{range") == 1)
    assert len(templates) > 10
    for selection in (["pods,services,statefulsets"], ["services", "-l", "no-such-label"]):
        found = json.loads(pair.real("get", *selection, "-o", "json").stdout)
        for template in templates:
            done = pair.real("get", *selection, "-o", f"jsonpath={template}")
            assert (0, jsonpath.render(template, found)) == (done.returncode, done.stdout), (template, done.stderr)


@pytest.mark.parametrize("words", [
    ("pods", "-o", PODS), ("pod", "etcd-0", "-o", READY), ("pvc", "data-etcd-0", "-o", "jsonpath={.metadata.name}/{.status.phase}"),
    ("statefulset", "etcd", "-o", "jsonpath={.spec.replicas}/{.status.readyReplicas}/{.spec.ordinals.start}/{.spec.volumeClaimTemplates[*].metadata.name}"),
    ("statefulsets", "-o", 'jsonpath={range .items[*]}{.metadata.name} {.spec.template.spec.initContainers[*].name}{"\\n"}{end}'),
    ("services", "-l", "etcd-usher.io/names-of", "-o", PODS),
    ("configmap", "etcd-usher", "-o", "jsonpath={.data.permit}"),
    *(("secret", name, "-o", f'go-template={{{{with .data}}}}{{{{with index . "{key}"}}}}{{{{base64decode .}}}}{{{{end}}}}{{{{end}}}}')
      for name, key in (("credentials", "KEY"), ("credentials", "OTHER"), ("other", "KEY"))),
    *((kind, "other", *flag, "-o", "jsonpath={.metadata.name}/") for kind in ("pod", "statefulset", "configmap") for flag in ([], ["--ignore-not-found"])),
], ids=lambda words: " ".join(words[:-2]))
def test_get(pair, words):
    pair.agree("get", *words)


@pytest.fixture(scope="module")
def stub_and_namespace(api, tmp_path_factory):
    """The stub has copies of the objects in this namespace of the real API server. No controller changes them."""
    with namespace_in(api) as namespace, contextlib.closing(kubectl_stub.Stub(tmp_path_factory.mktemp("stub"))) as stub:
        api.kubectl("create", "secret", "generic", "credentials", "-n", namespace, "--from-literal=KEY=a secret")
        for name in ("b", "a"):
            api.kubectl("create", "service", "clusterip", name, "-n", namespace, "--clusterip=None")
        stub.set_all("pods")
        stub.add(*api.get("secrets,services", "-n", namespace)["items"])
        yield stub, namespace
        assert not stub.errors


@pytest.mark.parametrize("line", [
    "secret credentials -o json", "secret credentials --ignore-not-found -o json", "secret other -o json", "secret other --ignore-not-found -o json",
    "pods -o json", "services,secrets -o json", "service b a -o json", "service a other --ignore-not-found -o json", "services -o name",
    "services -l app -o json", "services -l app=b -o json", "services -l other -o json", "services --field-selector metadata.name=a -o json"])
def test_the_reads_that_the_fake_and_the_stub_share(api, stub_and_namespace, line):
    def result_of(program):
        done = charts.run(program, "--namespace", namespace, "get", *line.split(), env=api.env())
        return done.returncode, done.stdout and (json.loads(done.stdout) if line.endswith("json") else done.stdout), re.findall(CAUSES, done.stderr)
    stub, namespace = stub_and_namespace
    assert result_of(stub.folder / "kubectl") == result_of("kubectl")


def test_the_simulated_objects_decode_into_the_types_of_kubernetes(api, fake_bed):
    """The API server decodes an object before it validates it. The simulated objects lack required fields, so they may be invalid."""
    def decodes(item):
        item = {"apiVersion": "v1", **item, "metadata": item["metadata"] | {"namespace": "default", "resourceVersion": ""}}
        done = charts.run("kubectl", "create", "--dry-run=server", "--validate=strict", "-f", "-", input=json.dumps(item), env=api.env())
        return done.returncode == 0 or " is invalid: " in done.stderr
    with simulated_set(fake_bed, 1) as stateful_set:
        stateful_set.unschedulable, stateful_set.replicas, stateful_set.secret = set(stateful_set.pods), 1, {"KEY": "a secret"}
        listed = charts.output_of("kubectl", "get", "statefulsets,pods,pvc,configmaps,secrets", "-o", "json", env=stateful_set.kubectl.env)
    items = [*json.loads(listed)["items"], kubectl_stub.stateful_set("etcd"), kubectl_stub.pod("etcd-0", is_terminating=True)]
    assert len(items) == 7 and not [item for item in items if not decodes(item)]
    assert not decodes(kubectl_stub.pod("etcd-0") | {"status": {"phase": 1}}) and not decodes(kubectl_stub.pod("etcd-0") | {"status": {"typo": ""}})


def test_get_without_permission(pair, monkeypatch):
    monkeypatch.setattr(pair.set.kubectl, "forbidden", {"configmap"})
    words = "get", "configmap", "other", "--ignore-not-found", "-o", "jsonpath={.metadata.uid}"
    for done in (pair.real("--as=nobody", *words), pair.fake(*words)):
        assert (done.returncode, done.stdout, re.findall(CAUSES, done.stderr)) == (1, "", ["(Forbidden)"])


@pytest.mark.parametrize("line, code", [
    ("etcd-0 -c usher -- etcd-usher version", 0), ("-i etcd-0 -c usher -- etcd-usher verify --no-such-flag", 2),
    ("etcd-0 -c usher-init -- etcd-usher version", 1), ("etcd-7 -c usher -- etcd-usher version", 1), ("etcd-0 -- no-such-program", 1)])
def test_exec(pair, line, code):
    assert pair.agree("exec", *line.split(), read=lambda output: output.split()[:1]) == code


@pytest.mark.parametrize("line, code", [("etcd-0 -c usher --tail=2", 0), ("etcd-0 -c usher-init --tail=1", 1), ("etcd-7 -c usher --tail=1", 1)])
def test_logs(pair, line, code):
    assert pair.agree("logs", *line.split(), read=lambda output: output.count("\n")) == code


def test_annotations(pair):
    for words in (["--overwrite", "statefulset", "etcd", "a/b=1", "c=x=y"], ["--overwrite", "statefulset", "etcd", "a/b=2"], ["statefulset", "etcd", "c-"],
                  ["statefulset", "etcd", "c-"], ["--overwrite", "statefulset", "other", "a/b=3"]):
        pair.change("annotate", *words)
        pair.agree("get", "statefulset", "etcd", "-o", "jsonpath={.metadata.annotations.a/b} {.metadata.annotations.c}")


def test_patches_of_the_set_record(pair):
    def patch(text):
        code = pair.change("patch", "configmap", "etcd-usher", "--type=merge", "-p", text)
        pair.agree("get", "configmap", "etcd-usher", "-o", "jsonpath={.data.permit}")
        pair.agree("get", "configmap", "etcd-usher", "-o", r"jsonpath={.data.cluster-id}={.metadata.annotations.etcd-usher\.io/cluster-id}",
                   read=lambda output: bool(re.fullmatch(r"(\w+)=\1", output)))
        return code
    assert patch("data: {permit: drop=abc}") == 0
    assert patch('{"metadata":{"resourceVersion":"1"},"data":{"permit":"drop=def"}}') == 1
    assert patch('{"data":{"permit":null}}') == 0
    for kubectl in (pair.real, pair.fake):
        def patch_current_version():
            version = kubectl("get", "configmap", "etcd-usher", "-o", "jsonpath={.metadata.resourceVersion}").stdout
            text = json.dumps({"metadata": {"resourceVersion": version}, "data": {"permit": ""}})
            return kubectl("patch", "configmap", "etcd-usher", "--type=merge", "-p", text).returncode == 0
        wait_until(patch_current_version, "no agent writes the record between the read and the patch")


def test_deletions_that_change_nothing(pair):
    assert pair.change("delete", "pod", "etcd-7") == pair.change("delete", "pvc", "data-etcd-7", "--wait=false") == 1
    assert pair.change("delete", "pod", "etcd-7", "--ignore-not-found") == 0
    assert pair.change("delete", "pod", "etcd-0", "--ignore-not-found", "--wait=false", "--dry-run=server") == 0
    pair.agree("get", "pod", "etcd-0", "-o", READY)


def test_the_temporary_pod(pair):
    manifest = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": TEMPORARY_POD}, "spec": {
        "terminationGracePeriodSeconds": 1, "containers": [{"name": "usher", "image": "etcd-usher:test", "command": ["etcd-usher", "errand"]}]}}
    wait = "wait", "--for=condition=ContainersReady", f"pod/{TEMPORARY_POD}", "--timeout=2m"
    assert pair.change("apply", "-f", "-", stdin=json.dumps(manifest)) == pair.change(*wait) == 0
    pair.agree("get", "pods", "-o", PODS)
    assert pair.agree("exec", TEMPORARY_POD, "-c", "usher", "--", "etcd-usher", "version", read=bool) == 0
    assert pair.change("delete", "pod", TEMPORARY_POD, "--ignore-not-found") == 0
    pair.agree("get", "pods", "-o", PODS)
    assert pair.change(*wait) == 1


def test_a_changed_template_and_a_pod_without_a_node(pair):
    """The partition keeps the changes of the template away from the pod that the other tests use."""
    unschedulable = {"spec": {"updateStrategy": {"rollingUpdate": {"partition": 1}}, "template": {"spec": {"nodeSelector": {"no-such": "node"}}}}}
    pair.real("patch", "statefulset", "etcd", "-p", json.dumps(unschedulable)).check_returncode()
    pair.set.unschedulable.add(pair.set.pods[1])
    for word in ("USHER_RESTORE_FROM=file:/a=b", "USHER_RESTORE_FROM-"):
        assert pair.change("set", "env", "statefulset", "etcd", "-c", "usher*", word) == 0
        pair.agree("get", "statefulset", "etcd", "-o",
                   'jsonpath={.spec.template.spec.initContainers[?(@.name=="usher")].env[?(@.name=="USHER_RESTORE_FROM")].value}')
    assert pair.change("scale", "statefulset", "other", "--replicas=2") == 1
    assert pair.change("scale", "statefulset", "etcd", "--replicas=2") == 0
    try:
        wait_until(lambda: pair.real("get", "pod", "etcd-1").returncode == 0, "the controller has created the pod", every=0.5)
        pair.agree("get", "pod", "etcd-1", "-o", READY)
        assert pair.agree("exec", "etcd-1", "-c", "usher", "--", "etcd-usher", "version") == 1
        pair.agree("logs", "etcd-1", "-c", "usher", "--tail=1")
    finally:
        pair.change("scale", "statefulset", "etcd", "--replicas=1")
        pair.real("wait", "--for=delete", "pod/etcd-1", "--timeout=2m")
