"""The sources of a migration between two clusters. Each installs three members, and prepares what the target needs beforehand."""
import contextlib
from pathlib import Path

from production import Production


@contextlib.contextmanager
def production(source, target, folder):
    """A release of the chart with the settings of production.py."""
    Production.get().prepare(target)
    source.install(3)
    yield


@contextlib.contextmanager
def plain(source, target, folder):
    """A release of the chart without TLS or authentication."""
    source.plain = target.plain = True
    source.install(3, **{"extraArgs[0]": "--quota-backend-bytes=4294967296"})
    yield


@contextlib.contextmanager
def foreign(source, target, folder):
    """A StatefulSet without an agent, which starts etcd from a shell."""
    source.plain = target.plain = True
    source.selector = "app=etcd"
    source.kubectl("apply", "-f", Path(__file__).parent / "own-set.yaml")
    source.wait_ready(3)
    yield
