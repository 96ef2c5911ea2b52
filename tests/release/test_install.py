"""Installs the published chart from oci:// on real Kubernetes, with no value that names the agent's image."""
import sys

from publishing import ROOT, VERSION

sys.path.insert(0, str(ROOT / "tests/kube"))
from lab import Lab  # noqa: E402
from lab.image import etcd_image  # noqa: E402
from release import VALUES, Release  # noqa: E402


def test_the_published_chart_runs_the_published_image(published, tmp_path):
    image = f"{published.image}:{VERSION}"
    # A node has its own loopback interface, and cannot reach the registry. So the image is pulled here and imported.
    published.run("crane", "pull", "--platform", "linux/amd64", image, tmp_path / "image.tar")
    with Lab() as lab:
        lab.up(nodes=1)
        lab.load_image(tmp_path / "image.tar")
        lab.load_image(etcd_image(lab.etcd, lab.bin / "etcdctl", into=lab.folder / "images"))
        values = ",".join(f"{key}={value}" for key, value in VALUES.items() if not key.startswith("usher.image."))
        notes = lab.helm("install", "etcd", f"oci://{published.image}/charts/etcd", "--version", VERSION, "--plain-http", "--set", values)
        assert "does not own" not in notes
        release = Release(lab, "default", plain=True)
        try:
            release.wait_ready(3)
            release.check(3)
        except Exception:
            print(lab.tails())
            raise
        for pod in release.pods().values():
            containers = pod["spec"]["initContainers"] + pod["spec"]["containers"]
            assert {container["image"] for container in containers if container["name"] != "etcd"} == {image}
