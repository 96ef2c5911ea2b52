"""plugin/kubectl-usher, which builds the plugin in a checkout. Go is a script here, except in the last test."""
import os
import shutil
import signal
import subprocess
import time

import pytest
from bed.bed import ROOT
from bed.process import wait_until

TOOLS = "sh cat chmod dirname find ln mkdir mktemp mv readlink rm sleep touch".split()
# It turns main.go into a shell script. The commands in the file `meanwhile` run during a build.
GO = """#!/bin/sh
[ "$1" = build ] || { echo go1.27.0; exit; }
echo 'go: downloading'
cat >/dev/null
echo build >>"$HOME/builds"
source=$(cat main.go)
[ ! -e "$HOME/meanwhile" ] || . "$HOME/meanwhile"
while [ "$1" != -o ]; do shift; done
printf '#!/bin/sh\\n%s\\n' "$source" >"$2"
chmod 755 "$2"
"""
PRINTS_ITS_WORDS = 'echo "${0##*/}" "$@"'


class Checkout:
    """Has the real launcher with its scripts. Its only source file is the body of a shell script."""

    def __init__(self, folder):
        self.root, self.home, self.tools = folder / "a checkout", folder / "home", folder / "bin"
        for directory in (self.root / "plugin", self.root / "charts", self.root / "packaging", self.home, self.tools):
            directory.mkdir(parents=True)
        for path in [*ROOT.glob("plugin/kubectl*"), *ROOT.glob("packaging/*plugin*")]:
            shutil.copy(path, self.root / path.relative_to(ROOT), follow_symlinks=False)
        for name in TOOLS:
            (self.tools / name).symlink_to(shutil.which(name))
        self.add_tool("go", GO)
        self.add_tool("uname", "#!/bin/sh\necho Linux x86_64\n")
        self.launcher = self.root / "plugin/kubectl-usher"
        (self.root / "plugin/main.go").write_text(PRINTS_ITS_WORDS)

    def add_tool(self, name, text):
        (self.tools / name).write_text(text)
        (self.tools / name).chmod(0o755)

    def remove_go(self):
        (self.tools / "go").unlink()
        settings = self.root / "packaging/plugin-settings"
        modified = settings.stat().st_mtime_ns
        settings.write_text(settings.read_text().replace("/usr/local/go/bin", "/nonexistent"))
        os.utime(settings, ns=(modified, modified))

    def age(self):
        """Dates all files back, because a timestamp has a resolution of several milliseconds."""
        past = time.time() - 60
        for path in self.root.rglob("*"):
            os.utime(path, (past, past), follow_symlinks=False)

    def start(self, *command, **options):
        env = {"PATH": f"{self.root / 'plugin'}:{self.tools}", "HOME": str(self.home)}
        return subprocess.Popen(command or ["kubectl-usher"], cwd=self.home, env=env, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE, **options)

    def run(self, *command, stdin="", **options):
        process = self.start(*command, **options)
        out, err = process.communicate(stdin, timeout=60)
        return process.returncode, out, err

    @property
    def builds(self):
        log = self.home / "builds"
        return len(log.read_text().split()) if log.exists() else 0


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


def test_only_the_first_call_builds_and_needs_go(checkout):
    code, out, err = checkout.run("kubectl-usher", "status", "two  words")
    assert (code, out) == (0, "kubectl-usher status two  words\n") and "building the plugin" in err
    checkout.remove_go()
    assert checkout.run("kubectl-usher", "verify") == (0, "kubectl-usher verify\n", "")


def test_the_program_gets_the_input_and_sets_the_exit_code(checkout):
    (checkout.root / "plugin/main.go").write_text("cat; exit 3")
    assert checkout.run(stdin="a manifest")[:2] == (3, "a manifest")


def test_the_program_replaces_the_launcher_so_that_it_gets_the_signals(checkout):
    (checkout.root / "plugin/main.go").write_text("echo $$")
    process = checkout.start()
    assert process.communicate(timeout=60)[0] == f"{process.pid}\n"


@pytest.mark.parametrize("change", ["echo >>plugin/main.go", "touch charts/new.tpl", "rm charts/old.tpl", "echo >>packaging/compile-plugin"])
def test_a_change_of_the_sources_causes_one_build(checkout, change):
    (checkout.root / "charts/old.tpl").touch()
    checkout.run()
    checkout.age()
    subprocess.run(change, shell=True, cwd=checkout.root, check=True)
    assert [checkout.run()[0], checkout.run()[0], checkout.builds] == [0, 0, 2]


def test_a_change_during_the_build_causes_another(checkout):
    (checkout.home / "meanwhile").write_text('rm "$HOME/meanwhile"; until [ -n "$(find main.go -newer "$HOME/builds")" ]; do echo echo changed >main.go; done')
    assert [checkout.run()[1], checkout.run()[1]] == ["kubectl-usher\n", "changed\n"]


def test_a_program_for_another_system_is_replaced(checkout):
    checkout.run()
    checkout.add_tool("uname", "#!/bin/sh\necho Darwin arm64\n")
    assert [checkout.run()[0], checkout.run()[0], checkout.builds] == [0, 0, 2]


def test_each_name_reaches_the_program(checkout):
    names = sorted(path.name for path in ROOT.glob("plugin/kubectl*"))
    assert len(names) == 8 and [checkout.run(name)[1].strip() for name in names] == names


def test_links_from_another_directory(checkout):
    (checkout.home / "kubectl-usher").symlink_to(os.path.relpath(checkout.launcher, checkout.home))
    (checkout.home / "kubectl_complete-usher").symlink_to("kubectl-usher")
    (checkout.home / "alias").symlink_to(checkout.launcher)
    printed = [checkout.run(f"./{name}")[1] for name in ("kubectl-usher", "kubectl_complete-usher", "alias")]
    assert printed == ["kubectl-usher\n", "kubectl_complete-usher\n", "kubectl-usher\n"]


def test_a_copy_of_the_launcher_says_what_to_copy_instead(checkout):
    code, out, err = checkout.run(shutil.copy(checkout.launcher, checkout.home))
    assert (code, out) == (1, "") and "copy build/plugin/kubectl-usher" in err


def test_without_go_it_says_what_to_install(checkout):
    checkout.remove_go()
    code, out, err = checkout.run()
    assert (code, out) == (1, "") and "needs Go 1.27 or later" in err


def test_after_a_failed_build_the_outdated_program_does_not_run(checkout):
    checkout.run()
    checkout.age()
    (checkout.root / "plugin/main.go").touch()
    (checkout.home / "meanwhile").write_text("echo 'syntax error' >&2; exit 1")
    code, out, err = checkout.run()
    assert (code, out) == (1, "") and "syntax error" in err and not list(checkout.root.glob("build/plugin/new.*"))


def test_a_checkout_that_cannot_be_written_builds_in_the_cache(checkout):
    (checkout.root / "build").touch()  # permissions would not stop root
    assert [checkout.run()[:2], checkout.run()[:2], checkout.builds] == [(0, "kubectl-usher\n"), (0, "kubectl-usher\n"), 1]
    assert any(checkout.home.glob(".cache/etcd-usher/plugin/**/kubectl-usher"))


def test_several_first_calls_at_once(checkout):
    (checkout.home / "meanwhile").write_text('until [ -e "$HOME/go-on" ]; do sleep 0.05; done')
    processes = [checkout.start("kubectl_complete-usher") for _ in range(4)]
    try:
        wait_until(lambda: checkout.builds == 4, "all calls are building")
    finally:
        (checkout.home / "go-on").touch()
    assert [(process.communicate(timeout=60)[0], process.returncode) for process in processes] == [("kubectl_complete-usher\n", 0)] * 4


def test_ctrl_c_during_the_build_leaves_nothing_behind(checkout):
    (checkout.home / "meanwhile").write_text("exec sleep 100")
    process = checkout.start(shutil.which("env"), "--default-signal=INT", "kubectl-usher", start_new_session=True)
    try:
        wait_until(lambda: checkout.builds, "the build has begun")
    finally:
        os.killpg(process.pid, signal.SIGINT)
    assert process.communicate(timeout=60)[0] == "" and process.returncode != 0
    assert not list(checkout.root.glob("build/plugin/*"))


def test_the_real_program_runs_from_the_path(tmp_path):
    def output_of(*command):
        env = {**os.environ, "PATH": f"{ROOT / 'plugin'}:{os.environ['PATH']}"}
        return subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True, check=True, timeout=900).stdout
    assert output_of("kubectl-usher", "version", "--client").startswith("kubectl usher: ")
    assert output_of("kubectl-usher-status", "--help").startswith("usage: kubectl usher status ")
    assert output_of("kubectl_complete-usher", "defr").startswith("defrag\t")
