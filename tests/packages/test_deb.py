"""The Debian package: what comes with it agrees with the programs, installing it leaves the machine as it is, and the main job runs from it."""
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from bed.bed import BUILD, ROOT
from child_processes import output_of

ETCD_USHER = BUILD / "etcd-usher"


def flags_of(command):
    return re.findall(r"^  (--[a-z0-9-]+)", output_of(ETCD_USHER, command, "--help"), re.M)


def completed(*words):
    """What bash offers for the last word; it takes --flag=word apart itself."""
    parts = [part for word in words for part in re.split("(=)", word) if part or not word]
    current, before = ("" if parts[-1] == "=" else parts[-1]), parts[-2]
    script = 'compopt() { :; }; . packaging/help/etcd-usher.bash; COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _etcd_usher "$0" "$1" "$2"; echo "${COMPREPLY[*]}"'
    quoted = " ".join(f"'{part}'" for part in parts)
    return set(output_of("bash", "-uc", f"COMP_WORDS=({quoted}); {script}", ETCD_USHER, current, before, cwd=ROOT).split())


def test_completion_offers_what_the_program_takes():
    assert {"init", "sidecar", "migrate", "move", "transfer-leader", "handover", "import-v2"} <= completed("etcd-usher", "")
    assert completed("etcd-usher", "shrink", "--k") == completed("etcd-usher", "defrag", "--k") == {"--keep", "--key"}
    assert completed("etcd-usher", "sidecar", "--shrink") == {"--shrink-at"} and completed("etcd-usher", "sidecar", "--defrag-at=") == {"off"}
    assert completed("etcd-usher", "sidecar", "--") == set(flags_of("sidecar"))
    assert completed("etcd-usher", "sidecar", "--leave=") == {"proven", "always", "asked", "never"}
    assert completed("etcd-usher", "init", "--bootstrap", "o") == {"once:"}
    assert completed("etcd-usher", "sidecar", "--janitor-after=") == {"off"}
    assert completed("etcd-usher", "snapshot", "--li") == {"--list"}
    assert completed("etcd-usher", "snapshot", "--s3-addressing=") == {"auto", "path", "virtual"}
    assert completed("etcd-usher", "receive", "--output=") == {"table", "json"}
    assert completed("etcd-usher", "explain", "") == set()


def test_the_man_page_has_every_flag():
    page = output_of(ROOT / "packaging/help/page", ETCD_USHER).replace("\\-", "-")
    for command in ("init", "sidecar", "status", "preflight", "retire", "shrink", "snapshot", "receive"):
        assert not [flag for flag in flags_of(command) if f".TP\n\\fB{flag}" not in page]
    assert ".SH DEFRAG\n" in page and "\\fBshrink\\fR\nalias of defrag" in page


def test_what_is_built_with_is_named():
    """debian/control, and what `make deps` installs."""
    script = re.search(r"^ +build\) echo (.*?) ;;", (ROOT / "tests/tools/deps").read_text(), re.M).group(1)
    control = re.search(r"^Build-Depends: (.*)", (ROOT / "debian/control").read_text(), re.M).group(1)
    assert set(script.split()) <= set(control.split(", "))


def can_judge():
    return shutil.which("systemd-analyze") and "--offline" in output_of("systemd-analyze", "--help")


@pytest.mark.skipif(not can_judge(), reason="needs systemd 250 or later")
@pytest.mark.parametrize("unit, tenths", [("etcd", 20), ("etcd-usher", 15)])
def test_the_units_are_shut_in(unit, tenths):
    """Of 100, as `systemd-analyze security` counts what a service could do to its machine."""
    output_of("systemd-analyze", "security", "--offline=true", f"--threshold={tenths}", "--no-pager", ROOT / f"manifests/systemd/{unit}.service")


def can_install():
    return os.geteuid() == 0 and shutil.which("dpkg-deb") and subprocess.run(["unshare", "--mount", "true"], check=False).returncode == 0


@pytest.mark.skipif(not can_install(), reason="installing needs root on a Debian that may mount")
@pytest.mark.one_version
def test_the_main_job_from_the_installed_programs(bed, tmp_path, monkeypatch):
    output_of("make", "deb", f"PACKED={tmp_path}", cwd=ROOT)
    sbom, = tmp_path.glob("*.spdx.json")
    assert {"libcurl4", "musl-dev", "stdlib", "k8s.io/api"} <= {package["name"] for package in json.loads(sbom.read_text())["packages"]}
    installed = tmp_path / "installed"
    installed.mkdir()
    output_of(Path(__file__).with_name("install-purge"), *tmp_path.glob("*.deb"), installed)
    monkeypatch.setattr("bed.bed.USHER", installed / "etcd-usher")
    monkeypatch.setattr("bed.bed.LAUNCHER", installed / "etcd-usher-exec")

    pods = bed.grow(bed.set(3))
    bed.check(pods)
    pods[2].stop()
    bed.check(pods[:2])
    pods[2].start_and_wait()
    bed.check(pods)
