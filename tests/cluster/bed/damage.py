"""Damages stored data."""
from .process import wait_until


def garble(path, at, length):
    data = bytearray(path.read_bytes())
    data[at:at + length] = b"\xa5" * length
    path.write_bytes(data)


def flipped(content, at):
    return content[:at] + bytes([content[at] ^ 1]) + content[at + 1:]


def keep_starting(pod, condition, what, limit=120):
    """Restarts etcd whenever it has exited, as the kubelet does, until the condition holds."""
    def is_so():
        if not pod.etcd.is_running:
            pod.start_etcd()
        return condition()
    return wait_until(is_so, what, limit, every=1.0)
