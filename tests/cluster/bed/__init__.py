"""Pods of real processes: each on its own loopback address, with its own volume and plan directory."""
from .bed import DEFAULT_VERSION, VERSIONS, Bed, Pod
from .client import Writer, call

__all__ = ["DEFAULT_VERSION", "VERSIONS", "Bed", "Pod", "Writer", "call"]
