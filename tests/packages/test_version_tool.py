"""tests/tools/version, on a copy of the project."""
import re
import shutil
import subprocess

from bed.bed import ROOT


def test_a_new_version_changes_its_copies_and_no_history(tmp_path):
    shutil.copytree(ROOT, tmp_path, dirs_exist_ok=True, symlinks=True, ignore=shutil.ignore_patterns(".*", "build", "__pycache__"))
    old = re.search(r'USHER_VERSION "(.*)"', (ROOT / "include/usher/version.h").read_text())[1]
    page = tmp_path / "docs/example.md"
    page.write_text(f"Agents up to {old} differ. Use etcd-usher:{old}, or tag: {old}\n")
    subprocess.run([tmp_path / "tests/tools/version", "99.0.0"], check=True, timeout=60)
    assert page.read_text() == f"Agents up to {old} differ. Use etcd-usher:99.0.0, or tag: 99.0.0\n"
    for name in ("docs/older-builds.md", "docs/compatibility.md", "docs/performance.md"):
        assert (tmp_path / name).read_text() == (ROOT / name).read_text()
