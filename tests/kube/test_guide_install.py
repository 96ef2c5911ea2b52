"""Runs the install and uninstall commands of docs/kubernetes.md."""
import guides
import pytest
from release import Release

pytestmark = pytest.mark.slow
GUIDE = "docs/kubernetes.md"


def test_reinstalling_resumes_the_cluster(town, namespace, tmp_path):
    env = guides.kubeconfig(tmp_path / "kubeconfig", namespace, town=town)
    walk, release = guides.Walk(GUIDE, tmp_path, env, {"YOUR": "ghcr.io/etcd-usher"}), Release(town, namespace)
    walk.run("Install with Helm")
    release.check(3)
    member_ids = release.ids()

    walk.run("Uninstall")
    town.wait(lambda: not release.pods(), "the pods are gone", 120)
    walk.run("Install with Helm")
    release.check(3)
    assert release.ids() == member_ids
