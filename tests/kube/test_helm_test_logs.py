"""A failing `helm test --logs` shows the cause."""
import pytest
from restores import Shell
from test_guide_day_two import Cluster

pytestmark = [pytest.mark.slow, pytest.mark.extended]


def test_the_cause_is_shown(town, namespace, tmp_path):
    cluster, run = Cluster(town, namespace, tmp_path), Shell(town, namespace, tmp_path).run
    cluster.install("auth.autoEnable=false")
    output = run("helm test etcd --logs", 1)
    assert "without credentials" in output.split("POD LOGS: etcd-test\n")[1] and "PodInitializing" not in output

    cluster.release.scale(2)
    output = run("helm test etcd --logs", 1)
    assert [line for line in output.splitlines() if "etcd-2." in line and "is unhealthy" in line] and "PodInitializing" not in output
