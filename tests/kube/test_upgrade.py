"""etcd is upgraded by one minor version while the set grows."""
import pytest
from bed.bed import etcd_binary
from lab.image import etcd_image
from release import Release

pytestmark = pytest.mark.slow
OLD = "v3.5.37"


@pytest.fixture
def release(lab, namespace, tmp_path):
    lab.load_image(etcd_image(etcd_binary("3.5"), lab.bin / "etcdctl", f"quay.io/coreos/etcd:{OLD}", into=tmp_path))
    return Release(lab, namespace)


def test_two_join_during_an_upgrade(release):
    """New pods come with the new version while those of the old one are replaced: nobody is added who cannot run beside the others, and nobody is held up."""
    release.install(3, image__tag=OLD)
    writer, before = release.write(), release.ids()
    release.helm("upgrade", 5)
    release.wait_rolled(400)
    release.check(5, writer)
    after = release.ids()
    assert {pod: after[pod] for pod in before} == before
    assert not release.events("Left")
    images = {container["image"] for pod in release.pods().values() for container in pod["spec"]["containers"] if container["name"] == "etcd"}
    assert images == {"quay.io/coreos/etcd:v3.6.18"}


def test_from_the_install_container_to_the_hook(lab, namespace):
    """Afterwards the hook also runs beside a running etcd, when the sidecar alone restarts."""
    release = Release(lab, namespace).install(3, usher__installBy="container")
    writer, before = release.write(), release.ids()
    release.helm("upgrade", 3, usher__installBy="hook")
    release.wait_rolled()
    assert all([container["name"] for container in pod["spec"]["initContainers"]] == ["usher"] for pod in release.pods().values())
    release.signal("etcd-1", "usher", "SIGKILL")
    lab.wait(lambda: release.restarts("etcd-1", "usher") == 1 and release.container("etcd-1", "usher")["ready"], "the sidecar is back")
    release.check(3, writer)
    assert release.ids() == before and release.restarts("etcd-1", "etcd") == 0
    assert not release.events("FailedPostStartHook")
