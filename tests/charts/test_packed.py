"""The charts as `make packages` packs them: what helm would pack, and an OCI layout that says so."""
import hashlib
import json
import os
import tarfile

import pytest

import charts

PACK = os.path.join(charts.ROOT, "packaging", "pack-chart")


def contents(path):
    """Of an archive; Chart.yaml as it is read, since helm writes it anew."""
    with tarfile.open(path) as archive:
        found = {entry.name: archive.extractfile(entry).read() for entry in archive if entry.isfile()}
    return {name: charts.yaml.safe_load(data) if name.endswith("Chart.yaml") else data for name, data in found.items()}


@pytest.mark.parametrize("name", ["etcd", "etcd-usher"])
def test_packed_as_helm_does(name, tmp_path):
    chart = os.path.realpath(os.path.join(charts.ROOT, "charts", name))
    for folder in ("one", "two", "helm"):
        (tmp_path / folder).mkdir()
    for folder in ("one", "two"):
        charts.output_of(PACK, chart, str(tmp_path / folder), env={**os.environ, "SOURCE_DATE_EPOCH": "1700000000"})
    done = charts.helm("package", chart, "--destination", str(tmp_path / "helm"))
    assert done.returncode == 0, done.stderr
    archive, = (tmp_path / "helm").iterdir()
    assert contents(tmp_path / "one" / archive.name) == contents(archive)

    layout = (tmp_path / "one" / archive.name).with_suffix(".oci.tar")
    for path in (tmp_path / "one").iterdir():
        assert path.read_bytes() == (tmp_path / "two" / path.name).read_bytes()
    files = contents(layout)
    assert all(hashlib.sha256(data).hexdigest() == path.split("/")[-1] for path, data in files.items() if path.startswith("blobs/"))
    index = json.loads(files["index.json"])
    manifest = json.loads(files["blobs/" + index["manifests"][0]["digest"].replace(":", "/")])
    assert files["blobs/" + manifest["layers"][0]["digest"].replace(":", "/")] == (tmp_path / "one" / archive.name).read_bytes()
