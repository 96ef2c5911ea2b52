"""What `make release-publish` leaves in a registry and in build/dist, as a user would fetch and verify it."""
import json
import os
import re
import shutil
import tarfile

import pytest
import yaml
from publishing import IMAGES, PLUGIN_PLATFORMS, REPOSITORY, VERSION, plugin_archive, revision_of, run

CHECKOUT_IMAGE = "ghcr.io/etcd-usher/etcd-usher"
ARTIFACTS = ("", "/charts/etcd", "/charts/etcd-usher")
# The test's signatures are not in a transparency log.
OFFLINE = ("--key", "cosign.pub", "--rekor-threshold=0", "--trusted-root", "trusted-root.json")


def digests(published):
    return [published.run("crane", "digest", f"{published.image}{name}:{VERSION}").stdout.strip() for name in ARTIFACTS]


def verify_signatures(published):
    for name in ARTIFACTS:
        published.run("cosign", "verify", *OFFLINE, f"{published.image}{name}:{VERSION}")
    published.run("cosign", "verify-blob", *OFFLINE, "--bundle", published.files / "SHA256SUMS.bundle", published.files / "SHA256SUMS")


def test_the_checksums_cover_every_file(published):
    expected = {"digests.txt", *map(plugin_archive, PLUGIN_PLATFORMS), "usher.yaml", f"etcd-{VERSION}.tgz", f"etcd-usher-{VERSION}.tgz"}
    expected |= {f"etcd-usher_{VERSION}_{name}" for name in (
        "amd64.deb", "amd64.spdx.json", "manifests.tar.gz", "linux_amd64.tar.gz", "linux_amd64.spdx.json", "linux_arm64.tar.gz", "linux_arm64.spdx.json")}
    assert set(os.listdir(published.files)) == expected | {"SHA256SUMS", "SHA256SUMS.bundle"}
    assert set(run("sha256sum", "--check", "SHA256SUMS", cwd=published.files).stdout.splitlines()) == {f"{name}: OK" for name in expected}
    assert (published.files / "digests.txt").read_text().count(published.image) == 3
    assert all(digest in (published.files / "digests.txt").read_text() for digest in digests(published))


def test_everything_is_signed(published):
    verify_signatures(published)
    assert json.loads((published.files / "SHA256SUMS.bundle").read_text())["mediaType"].startswith("application/vnd.dev.sigstore.bundle")


@pytest.mark.parametrize("architecture, machine, emulator", [("amd64", "X86-64", []), ("arm64", "AArch64", ["qemu-aarch64-static"])])
def test_the_programs_of_the_image_run(published, tmp_path, architecture, machine, emulator):
    image = ("--platform", f"linux/{architecture}", f"{published.image}:{VERSION}")
    config = json.loads(published.run("crane", "config", *image).stdout)
    assert (config["architecture"], config["config"]["User"]) == (architecture, "65532:65532")
    assert config["config"]["Labels"]["org.opencontainers.image.source"] == f"https://github.com/{REPOSITORY}"
    published.run("crane", "export", *image, tmp_path / "root.tar")
    run("tar", "-xf", "root.tar", cwd=tmp_path)
    programs, name = tmp_path / "usr/local/bin", f"etcd-usher_{VERSION}_linux_{architecture}"
    assert run(*emulator, programs / "etcd-usher", "version").stdout.startswith(f"etcd-usher {VERSION}")
    assert "etcd-usher-exec" in run(*emulator, programs / "etcd-usher-exec", "--help").stdout
    with tarfile.open(published.files / f"{name}.tar.gz") as archive:
        for program in ("etcd-usher", "etcd-usher-exec"):
            headers = run("readelf", "-hl", programs / program).stdout
            assert machine in headers and "INTERP" not in headers
            assert archive.extractfile(program).read() == (programs / program).read_bytes()
    packages = [package["name"] for package in json.loads((published.files / f"{name}.spdx.json").read_text())["packages"]]
    assert {"etcd-usher", "curl", "openssl", "glibc", "musl-dev"} <= set(packages) and len(packages) == len(set(packages))


def test_the_chart_uses_the_published_image(published):
    def install(*words):
        return published.run("helm", "template", "etcd", f"oci://{published.image}/charts/etcd", "--version", VERSION, "--plain-http", *words).stdout
    assert f'image: "{published.image}:{VERSION}"' in install() and CHECKOUT_IMAGE not in install()
    assert f'image: "mirror.example.com/{REPOSITORY.lower()}:{VERSION}"' in install("--set", "global.imageRegistry=mirror.example.com")


def test_the_runbook_links_lead_to_the_site(published):
    def links(*words):
        text = published.run("helm", "template", "etcd", published.files / f"etcd-{VERSION}.tgz", "--set", "metrics.prometheusRule.enabled=true", *words).stdout
        return [link.split("#") for link in re.findall(r'runbook_url: "(.*)"', text)]
    published.make("release-site")
    page = (published.checkout / "build/site/docs/monitoring.html").read_text()
    address = "https://example-owner.github.io/Usher-Fork/docs/monitoring.html"
    assert f'<link rel="canonical" href="{address}">' in page
    assert {url for url, _ in links()} == {address} and all(f' id="{anchor}"' in page for _, anchor in links())
    own = links("--set", "metrics.prometheusRule.runbookBaseUrl=https://git.example.com/usher")
    assert {url for url, _ in own} == {"https://git.example.com/usher/docs/monitoring.md"}


@pytest.mark.parametrize("chart", ["etcd", "etcd-usher"])
def test_a_pulled_chart_names_the_old_image_only_in_its_warning(published, tmp_path, chart):
    published.run("helm", "pull", f"oci://{published.image}/charts/{chart}", "--version", VERSION, "--plain-http", "-d", tmp_path)
    name = f"{chart}-{VERSION}.tgz"
    assert (tmp_path / name).read_bytes() == (published.files / name).read_bytes()
    with tarfile.open(tmp_path / name) as archive:
        found = [entry.name for entry in archive if CHECKOUT_IMAGE.encode() in archive.extractfile(entry).read()]
    assert found == (["etcd/templates/_warnings.tpl"] if chart == "etcd" else [])


def test_the_manifests_and_krew_name_the_repository(published):
    with tarfile.open(published.files / f"etcd-usher_{VERSION}_manifests.tar.gz") as archive:
        text = b"".join(archive.extractfile(entry).read() for entry in archive if entry.isfile()).decode()
    assert f"image: {published.image}:{VERSION}" in text and CHECKOUT_IMAGE not in text
    plugin = yaml.safe_load((published.files / "usher.yaml").read_text())["spec"]
    assert plugin["homepage"] == f"https://github.com/{REPOSITORY}"
    assert [platform["uri"] for platform in plugin["platforms"]] == [
        f"https://github.com/{REPOSITORY}/releases/download/v{VERSION}/{plugin_archive(platform)}" for platform in PLUGIN_PLATFORMS]


def relabelled(published, folder, label):
    """Images with other digests, as a rebuild gives them."""
    for name in ("amd64.tar", "arm64.tar"):
        scratch = f"{published.env['RELEASE_REGISTRY']}/scratch:image"
        published.run("crane", "push", IMAGES / name, scratch)
        published.run("crane", "mutate", scratch, "--label", label, "--output", folder / name)
    return str(folder)


def test_a_repeated_run_completes_the_release_and_replaces_nothing(published, tmp_path):
    before, checksums = digests(published), (published.files / "SHA256SUMS").read_text()
    # As after an interruption: the last chart, the image's signature and the files are missing.
    published.run("crane", "delete", f"{published.image}/charts/etcd:{VERSION}")
    published.run("crane", "delete", f"{published.image}:{before[0].replace(':', '-')}")
    shutil.rmtree(published.files)
    published.make("release-publish", RELEASE_IMAGES=relabelled(published, tmp_path, "rebuilt=yes"))
    assert digests(published) == before and (published.files / "SHA256SUMS").read_text() == checksums
    verify_signatures(published)


def test_the_github_release_is_a_draft_until_it_is_complete(published, tmp_path):
    """A mock replaces gh. It keeps the release's state in a file, and fails the first upload."""
    (tmp_path / "gh").write_text(f"""#!/bin/sh
cd {tmp_path}
echo "$GH_REPO $2" >>calls
case $2 in
    view) cat draft 2>/dev/null || {{ echo 'release not found' >&2; exit 1; }} ;;
    create) echo true >draft ;;
    upload) [ -e failed ] || {{ touch failed; exit 1; }} ;;
    edit) echo false >draft ;;
esac
""")
    (tmp_path / "gh").chmod(0o755)
    results = [published.make("release-github", check=False, PATH=f"{tmp_path}:{os.environ['PATH']}").returncode for _ in range(3)]
    assert results == [2, 0, 0]
    assert (tmp_path / "calls").read_text().splitlines() == [f"{REPOSITORY} {call}" for call in "view create upload view upload edit view".split()]


@pytest.mark.parametrize("env, message", [
    ({"GITHUB_REF_NAME": "v99.0.0"}, "differs from the version"),
    ({"GITHUB_REPOSITORY": ""}, "must be OWNER/NAME"),
    ({"RELEASE_KEY": ""}, "cannot sign"),
    ({"RELEASE_IMAGES": "build/none"}, "run make release-images")])
def test_wrong_settings_are_refused(published, env, message):
    done = published.make("release-publish", check=False, **env)
    assert done.returncode != 0 and message in done.stderr


def test_a_modified_checkout_is_refused(published):
    (published.checkout / "stray").touch()
    done = published.make("release-check", check=False)
    (published.checkout / "stray").unlink()
    assert done.returncode != 0 and "uncommitted changes" in done.stderr


def test_another_commit_cannot_replace_the_version(published, tmp_path):
    before, files = digests(published), shutil.copytree(published.files, tmp_path / "files")
    images = relabelled(published, tmp_path, "org.opencontainers.image.revision=0000000")
    done = published.make("release-publish", check=False, RELEASE_IMAGES=images, COMMIT="0000000")
    shutil.copytree(files, published.files, dirs_exist_ok=True)  # other tests read them
    assert done.returncode != 0 and f"already published from commit {revision_of(IMAGES / 'amd64.tar')}" in done.stderr
    assert digests(published) == before
