"""Calls functions of the bash script, whichever plugin USHER_PLUGIN selects. Only the files test_script_*.py use this."""
import os
import subprocess

from bed.plugin import SCRIPT


def shell(user, script, text=""):
    """Runs `script` with the plugin's functions."""
    (user.home / "functions").write_text(SCRIPT.read_text().replace('\nmain "$@"\n', "\n"))
    done = subprocess.run(["bash", "-c", f". ./functions; set -uo pipefail; {script}"], cwd=user.home, input=text, capture_output=True, text=True, timeout=120,
                          env={"PATH": f"{user.home}:{os.environ['PATH']}", "HOME": str(user.home), "BASH_COMPAT": "3.2"})
    assert not done.stderr
    return done.returncode, done.stdout
