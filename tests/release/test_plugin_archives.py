"""The archives of the kubectl plugin, and their installation through krew. These tests need no images."""
import hashlib
import os
import shutil
import tarfile

import pytest
import yaml
from publishing import PLUGIN_PLATFORMS, ROOT, VERSION, plugin_archive, run, tool

# The first bytes of each format, and its field for the processor.
HEADERS = {
    "darwin/amd64": (b"\xcf\xfa\xed\xfe", 4, b"\x07\x00\x00\x01"),
    "darwin/arm64": (b"\xcf\xfa\xed\xfe", 4, b"\x0c\x00\x00\x01"),
    "linux/amd64": (b"\x7fELF", 18, b"\x3e\x00"),
    "linux/arm64": (b"\x7fELF", 18, b"\xb7\x00"),
    "windows/amd64": (b"MZ", 128, b"PE\x00\x00\x64\x86"),
}


def pack(checkout, folder, **variables):
    run(checkout / "packaging/pack-plugin", folder, env={name: value for name, value in os.environ.items() if not name.startswith("RELEASE_")} | variables)
    return folder


def manifest_in(folder):
    return yaml.safe_load((folder / "usher.yaml").read_text())["spec"]


@pytest.fixture(scope="module")
def packed(tmp_path_factory):
    return pack(ROOT, tmp_path_factory.mktemp("packed"))


@pytest.mark.parametrize("platform", PLUGIN_PLATFORMS)
def test_each_archive_has_the_program_for_its_platform_and_the_licences(packed, platform):
    entry, = (entry for entry in manifest_in(packed)["platforms"] if "{os}/{arch}".format(**entry["selector"]["matchLabels"]) == platform)
    assert entry["uri"] == plugin_archive(platform) and entry["sha256"] == hashlib.sha256((packed / entry["uri"]).read_bytes()).hexdigest()
    with tarfile.open(packed / entry["uri"]) as archive:
        assert {member.name: member.mode for member in archive} == {"LICENSE": 0o644, "THIRD-PARTY-LICENSES": 0o644, entry["bin"]: 0o755}
        program, licences = (archive.extractfile(name).read() for name in (entry["bin"], "THIRD-PARTY-LICENSES"))
    magic, offset, processor = HEADERS[platform]
    assert program.startswith(magic) and program[offset:].startswith(processor)
    # Go records the modules of a program as lines of text.
    modules = {b"@".join(line.split(b"\t")[1:3]) for line in program.split(b"\n") if line.startswith(b"dep\t")} - {b"etcd-usher/charts@v0.0.0"}
    assert len(modules) > 10 and not [module for module in modules if b"===== " + module + b": " not in licences]


def test_a_manifest_has_no_address_that_was_not_given(packed):
    assert "homepage" not in manifest_in(packed) and "://" not in (packed / "usher.yaml").read_text()


def test_another_checkout_gives_the_same_archive(packed, tmp_path):
    for name in ("plugin", "charts", "packaging", "include"):
        shutil.copytree(ROOT / name, tmp_path / "checkout" / name, symlinks=True)
    shutil.copy(ROOT / "LICENSE", tmp_path / "checkout")
    again, name = pack(tmp_path / "checkout", tmp_path / "packed", PLUGIN_PLATFORMS="linux/amd64"), plugin_archive("linux/amd64")
    assert (again / name).read_bytes() == (packed / name).read_bytes()


def test_the_arm64_program_runs(packed, tmp_path):
    run("tar", "-xf", packed / plugin_archive("linux/arm64"), cwd=tmp_path)
    assert run("qemu-aarch64-static", tmp_path / "kubectl-usher", "version", "--client").stdout == f"kubectl usher: {VERSION}\n"


def test_krew_installs_a_plugin_that_runs_without_the_checkout(packed, tmp_path):
    def shell(command):
        """The PATH has no Go. Without its check for a newer version, krew uses no network."""
        env = {"PATH": f"{programs}:/usr/bin:/bin", "HOME": str(tmp_path), "KREW_NO_UPGRADE_CHECK": "1"}
        return run("sh", "-ec", command, cwd=tmp_path, env=env)
    programs = tmp_path / ".krew/bin"
    shell(f"{tool('krew')} install --manifest={packed}/usher.yaml --archive={packed}/{plugin_archive('linux/amd64')}")
    assert shell("kubectl-usher version --client").stdout == f"kubectl usher: {VERSION}\n"
    assert shell("kubectl-usher migrate --help").stdout.startswith("usage: kubectl usher migrate ")

    shell(manifest_in(packed)["caveats"].splitlines()[-1])
    assert shell("kubectl_complete-usher defr").stdout.startswith("defrag\t")
