"""The kubectl plugin under test. USHER_PLUGIN is the path of a `kubectl-usher`, whose other names are links beside it."""
import os
from pathlib import Path

from .bed import ROOT

SCRIPT = ROOT / "plugin/kubectl-usher"  # for the tests that read the script, or call its functions
PLUGIN = Path(os.environ.get("USHER_PLUGIN") or SCRIPT).absolute()
