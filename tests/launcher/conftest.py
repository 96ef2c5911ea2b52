"""Makes the helpers of the cluster tests importable, for wait_until()."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "cluster"))
