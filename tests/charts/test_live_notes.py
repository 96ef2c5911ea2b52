"""The notes offer the permit `forget=` only where an earlier release left a cluster."""
import shutil

import charts
from test_helm_versions import live  # noqa: F401 (live is a fixture)
from test_rendered import NOTES

RECORD = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "etcd-usher"}, "data": {"cluster-id": "cdf8"}}


def test_a_reinstall_names_the_earlier_cluster(live, tmp_path):  # noqa: F811
    chart = shutil.copytree(charts.CHART, tmp_path / "etcd")
    (chart / "templates/notes.yaml").write_text(NOTES % (chart / "templates/NOTES.txt").read_text())
    text = charts.only(live(None, others=[RECORD], chart=str(chart)), "Notes")["text"]
    assert "the cluster cdf8" in text and "patch configmap etcd-usher" in text and "forget=CLUSTER_ID" in text
