"""What the user supplies for an operator: its finished program, and a checkout with its manifests. The checks only read them."""
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple


class WrongInput(Exception):
    """The message is the cause."""


class OperatorInput(NamedTuple):
    checkout: Path
    program: Path
    program_revision: str


def go(*arguments):
    """Returns the output, which is empty after a failure."""
    program = shutil.which("go") or shutil.which("/usr/local/go/bin/go")
    if not program:
        raise WrongInput("Go is missing, on the PATH or in /usr/local/go/bin")
    return subprocess.run([program, *arguments], capture_output=True, text=True, timeout=60, check=False).stdout


def build_info(program):
    """Returns what Go has recorded in the program: its main package, its modules, and its settings by name."""
    if not program.is_file():
        raise WrongInput("it is not a file")
    if not os.access(program, os.X_OK):
        raise WrongInput("it is not executable")
    text = go("version", "-m", program)
    package = re.search(r"(?m)^\tpath\t(\S+)", text)
    if not package:
        raise WrongInput("it is not a Go program")
    return package[1], re.findall(r"(?m)^\t(?:mod|dep)\t(\S+)", text), dict(re.findall(r"(?m)^\tbuild\t([^=]+)=(.*)", text))


def checked_revision(operator, program):
    """Returns the revision of `program`. Raises WrongInput unless it is that operator, and can run in an image without libraries."""
    package, modules, settings = build_info(program)
    is_unnamed = package == "command-line-arguments"  # Go records no package for a list of files
    if operator.module not in modules or not (is_unnamed or package == operator.package):
        raise WrongInput(f"its main package is {package}, not {operator.package}")
    for name, wanted in {"GOOS": "linux", "GOARCH": go("env", "GOHOSTARCH").strip(), "CGO_ENABLED": "0", "-buildmode": "exe"}.items():
        if settings.get(name) != wanted:
            raise WrongInput(f"the pod needs a static program for this machine, with {name}={wanted}, but it has {name}={settings.get(name, '')}")
    if "vcs.revision" not in settings:
        return "an unknown revision"
    return settings["vcs.revision"][:7] + ("-dirty" if settings.get("vcs.modified") == "true" else "")


def checkout_problem(operator, checkout):
    """Returns why `checkout` does not have that operator's manifests, or None."""
    if not checkout.is_dir():
        return "it is not a directory"
    if not (checkout / "go.mod").is_file():
        return "it has no go.mod"
    module = re.search(r"(?m)^module\s+(\S+)", (checkout / "go.mod").read_text(errors="replace"))
    if not module or module[1] != operator.module:
        return f"its Go module is {module[1] if module else 'unnamed'}, not {operator.module}"
    return None if (checkout / operator.manifest).is_file() else f"it has no {operator.manifest}"
