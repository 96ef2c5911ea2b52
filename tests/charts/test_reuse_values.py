"""`helm upgrade --reuse-values` renders this chart with the defaults of the installed one, so every newer value is missing."""
import shutil
from pathlib import Path

import pytest

import charts


@pytest.mark.parametrize("values", [
    "replicaCount=3",
    "tls.client.enabled=true,tls.client.existingSecret=s,tls.peer.enabled=true,tls.peer.existingSecret=p,auth.enabled=true,auth.existingSecret=a,"
    "snapshots.every=1h,snapshots.to=s3://b/p,snapshots.s3.secretName=s3,join.endpoints={https://west:2379},metrics.prometheusRule.enabled=true"])
def test_the_released_values_render_the_same_objects(tmp_path, values):
    chart = shutil.copytree(charts.CHART, tmp_path / "etcd")
    shutil.copy(Path(__file__).with_name("released-values.yaml"), chart / "values.yaml")
    images = ("--set", "image.tag=v3.6.17,usher.image.tag=0.1.0")  # the defaults that a release changes
    assert charts.objects("--set", values, *images, chart=str(chart)) == charts.objects("--set", values, *images)
