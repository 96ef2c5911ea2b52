"""Helm's notes fit on a screen, begin with the warnings, and end with the next step."""
import charts
import pytest
import yaml
from chart_values import PRODUCTION, PRODUCTION_FILE
from notes_template import unwrapped

LINES, COLUMNS = 25, 120
CHECKLIST_FILE = f"{charts.CHART}/values-checklist.yaml"
FILLED_IN = ("-f", CHECKLIST_FILE, "--set", "snapshots.to=s3://backups/prod,snapshots.s3.endpoint=https://s3.example.com,snapshots.recipients=null,"
             "restoreTest.decryptionKeySecret=")
MISTAKES = ("--set", "persistence.enabled=false,service.type=LoadBalancer,podManagementPolicy=OrderedReady,auth.enabled=true,auth.generatePassword=true")
TARGET = (*PRODUCTION, "--set", "join.endpoints={https://west:2379},join.waitForMigration=true")
RECORD = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "etcd-usher"}, "data": {"cluster-id": "cdf8"}}


def text_of(objects):
    return charts.only(objects, "Notes")["text"]


@pytest.mark.parametrize("words", [(), PRODUCTION, FILLED_IN, MISTAKES, TARGET], ids=["default", "production", "checklist", "mistakes", "target"])
def test_the_notes_fit_on_a_screen(chart_with_notes, words):
    text = text_of(charts.objects("-n", "production", *words, chart=chart_with_notes))
    assert len(text.splitlines()) <= LINES and max(map(len, text.splitlines())) <= COLUMNS, text
    first, *others = text.split("\n\n")
    assert first.startswith("WARNING") == ("WARNING" in text) and "WARNING" not in "".join(others)
    assert others[-1].startswith("Next, ")


@pytest.mark.parametrize("values, expected", [
    ("autoCompaction.retention=1000", "1000 hours, so it compacts nothing for 41 days"),
    ("autoCompaction.retention=0s", "auto-compaction is off"),
    ("autoCompaction.retention=24", None),
    ("autoCompaction.retention=1000,autoCompaction.mode=revision", None)])
def test_a_retention_that_hardly_compacts_is_named(notes, values, expected):
    text = notes("--set", f"usher.image.repository=mine/usher,{values}")
    assert expected in text if expected else "WARNING" not in text


def test_a_flag_and_its_value_in_one_word_are_refused():
    assert "Write --log-level=VALUE" in charts.refusal("--set-json", 'extraArgs=["--log-level warn"]')
    assert charts.objects("--set-json", 'extraArgs=["--log-outputs=a b", "--log-level", "warn"]')


def test_the_checklists_file_has_the_production_values():
    def leaves(values, path=()):
        return {path: values} if not isinstance(values, dict) else {
            key: leaf for name, inner in values.items() for key, leaf in leaves(inner, (*path, name)).items()}
    with open(PRODUCTION_FILE) as production, open(CHECKLIST_FILE) as checklist:
        wanted, found = leaves(yaml.safe_load(production)), leaves(yaml.safe_load(checklist))
    assert {path: found.get(path) for path, value in wanted.items() if found.get(path) != value} == {
        ("separateNodes",): "required", ("auth", "jwt", "enabled"): True}


def test_the_checklists_file_is_refused_with_its_placeholders():
    assert "ENDPOINT" in charts.refusal("-f", CHECKLIST_FILE)
    assert "LOCATION" in charts.refusal("-f", CHECKLIST_FILE, "--set", "snapshots.s3.endpoint=null")


def test_a_reinstall_names_the_earlier_cluster(live, chart_with_notes):
    text = text_of(live(None, others=[RECORD], chart=chart_with_notes))
    assert "the cluster cdf8" in text and "patch configmap etcd-usher" in text and "forget=CLUSTER_ID" in text


@pytest.mark.parametrize("mode", ["ReadWriteOnce", "ReadWriteMany"])
def test_a_backup_claim_that_the_pods_cannot_share_is_named(live, chart_with_notes, mode):
    claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
             "spec": {"accessModes": [mode], "resources": {"requests": {"storage": "1Gi"}}}}
    text = text_of(live(None, "--set", "snapshots.to=file:/backups,snapshots.existingClaim=backups", others=[claim], chart=chart_with_notes))
    assert ("the backup claim backups is ReadWriteOnce" in text) == (mode == "ReadWriteOnce")


def test_a_stale_replica_count_is_the_first_warning(running):
    def notes_after(settings):
        running.kubectl("scale", "statefulset/etcd", "--replicas=5")
        assert not running.upgrade(settings)
        return unwrapped(running.api.helm("get", "notes", "etcd", "-n", running.namespace).removeprefix("NOTES:\n"))
    running.install()
    assert notes_after("scaledBy=helm").startswith("WARNING: this upgrade removes 2 of the 5 members, because replicaCount is still 3")
    chosen = notes_after("replicaCount=4")
    assert "removes" not in chosen and "scales etcd from 5 to 4 members" in chosen
    assert "etcd has 5 members" in notes_after("scaledBy=kubectl")


def test_a_forgotten_values_file_is_the_last_advice(running):
    running.install("tls.client.enabled=true,auth.enabled=true,auth.generatePassword=true,auth.autoEnable=true")
    done = charts.helm("upgrade", "etcd", charts.CHART, "-n", running.namespace, "--set", "replicaCount=3", kubeconfig=str(running.api.kubeconfig))
    lines = done.stderr.strip().splitlines()
    assert "These values disable TLS and authentication" in done.stderr and lines[-1].startswith("If you forgot your values file"), done.stderr
