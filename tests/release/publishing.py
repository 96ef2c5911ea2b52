"""A registry on loopback, and a tagged copy of the checkout that publishes to it."""
import functools
import json
import os
import re
import select
import shutil
import socket
import subprocess
import tarfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
IMAGES = ROOT / os.environ.get("RELEASE_IMAGES", "build/images")
VERSION = re.search(r'USHER_VERSION "(.*)"', (ROOT / "include/usher/version.h").read_text(encoding="utf-8"))[1]
PLUGIN_PLATFORMS = ("darwin/amd64", "darwin/arm64", "linux/amd64", "linux/arm64", "windows/amd64")
REPOSITORY = "Example-Owner/Usher-Fork"  # upper case is valid on GitHub, but not in a registry


def run(*words, check=True, **options):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=1200, check=False, **options)
    assert not check or done.returncode == 0, f"{words}\n{done.stdout}{done.stderr}"
    return done


@functools.cache
def tool(name):
    words = ["build-helm"] if name == "helm" else ["build-release-tool", name]
    return run(ROOT / "tests/tools" / words[0], *words[1:]).stdout.strip()


def plugin_archive(platform):
    return f"kubectl-usher_v{VERSION}_{platform.replace('/', '_')}.tar.gz"


def go_caches():
    """With these variables, Go downloads and compiles nothing again under another HOME."""
    return json.loads(run("go", "env", "-json", "GOCACHE", "GOMODCACHE", env={**os.environ, "PATH": f"{os.environ['PATH']}:/usr/local/go/bin"}).stdout)


def revision_of(image):
    with tarfile.open(image) as archive:
        config = json.load(archive.extractfile(json.load(archive.extractfile("manifest.json"))[0]["Config"]))
    return config["config"]["Labels"]["org.opencontainers.image.revision"]


class Publisher:
    def __init__(self, folder):
        assert (IMAGES / "arm64.tar").exists(), "run `make release-images` first"
        self.folder, self.checkout, self.files = folder, folder / "checkout", folder / "checkout/build/dist"
        self._copy_checkout()
        # Go programs bypass a proxy only for loopback, so a connection to this one reveals a request to any other host.
        self.proxy = socket.create_server(("127.0.0.1", 0))
        proxy = f"http://127.0.0.1:{self.proxy.getsockname()[1]}"
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self.image = f"127.0.0.1:{self.port}/{REPOSITORY.lower()}"
        # The workflow's own tokens and the user's registry credentials are not passed on.
        self.env = {
            "PATH": os.environ["PATH"], "HOME": str(folder), "ETCD_USHER_CACHE": str(Path(tool("crane")).parents[2]), "HTTP_PROXY": proxy, "HTTPS_PROXY": proxy,
            "GITHUB_REPOSITORY": REPOSITORY, "GITHUB_REF_NAME": f"v{VERSION}", "RELEASE_REGISTRY": f"127.0.0.1:{self.port}", "RELEASE_IMAGES": str(IMAGES),
            "RELEASE_KEY": str(folder / "cosign.key"), "COSIGN_PASSWORD": "", "COMMIT": revision_of(IMAGES / "amd64.tar"), **go_caches()}
        self.run("cosign", "generate-key-pair")
        # Even with a key, `cosign verify` downloads Sigstore's trust root, unless it is given one.
        self.run("cosign", "trusted-root", "create", "--out", "trusted-root.json")
        with open(folder / "registry.log", "wb") as log:
            self.registry = subprocess.Popen([tool("crane"), "registry", "serve", "--address", f"127.0.0.1:{self.port}"], stdout=log, stderr=log, env=self.env)

    def _copy_checkout(self):
        """Includes uncommitted changes. The object files keep their timestamps, which saves a full build."""
        shutil.copytree(ROOT, self.checkout, symlinks=True, ignore=lambda parent, _: [".git", "build"] if Path(parent) == ROOT else [])
        for name in ("build/generated", "build/release"):
            shutil.copytree(ROOT / name, self.checkout / name)
        for words in (["init"], ["add", "."], ["commit", "-m", "release"], ["tag", f"v{VERSION}"]):
            self.git(*words)

    def wait_for_registry(self):
        deadline = time.monotonic() + 60
        while self.run("crane", "catalog", self.env["RELEASE_REGISTRY"], check=False).returncode != 0:
            assert time.monotonic() < deadline and self.registry.poll() is None, (self.folder / "registry.log").read_text()
            time.sleep(0.1)

    def close(self):
        self.registry.kill()
        self.registry.wait()
        with self.proxy:
            assert not select.select([self.proxy], [], [], 0)[0], "a tool tried to reach a host other than loopback"

    def git(self, *words):
        return run("git", "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgSign=false", *words, cwd=self.checkout)

    def make(self, target, check=True, **env):
        return run("make", target, cwd=self.checkout, env={**self.env, **env}, check=check)

    def run(self, name, *words, **options):
        return run(tool(name), *words, cwd=self.folder, env=self.env, **options)
