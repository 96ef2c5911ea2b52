"""The kubectl plugin under test, which `make plugin` builds. USHER_PLUGIN names another `kubectl-usher`, whose other names are links beside it."""
import os
from pathlib import Path

from .bed import ROOT

PLUGIN = Path(os.environ.get("USHER_PLUGIN") or ROOT / "build/plugin/kubectl-usher").absolute()
