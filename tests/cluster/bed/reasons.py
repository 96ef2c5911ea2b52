"""Lets a test name a reason where a command prints only its message."""
import functools
import subprocess

from .bed import USHER


@functools.cache
def message_of(reason):
    """The message of a reason, without its next step. Raises for an unknown name."""
    explained = subprocess.run([USHER, "explain", reason], capture_output=True, text=True, timeout=60, check=True).stdout
    message = explained.partition(". Next: ")[0].strip()
    assert message, explained
    return message
