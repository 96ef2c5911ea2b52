"""(m) a snapshot: `etcd-usher snapshot s3://...`, and `etcdctl snapshot save` to a file, from one member in turn. As a program, `snapshots.py ADDRESS PORT`, it is the
server: it takes what comes, looks at nothing, and so costs next to nothing itself."""
import re
import socket
import sys


def swallow(address, port):
    listener, room = socket.create_server((address, port)), bytearray(1 << 20)
    while True:
        connection, _ = listener.accept()
        with connection:
            left = int((re.search(rb"Content-Length: (\d+)", connection.recv(1 << 16)) or [0, 0])[1])
            connection.sendall(b"HTTP/1.1 100 Continue\r\n\r\n" if left else b"")
            while left > 0 and (taken := connection.recv_into(room)):
                left -= taken
            connection.sendall(b'HTTP/1.1 200 OK\r\nETag: "0"\r\nContent-Length: 0\r\n\r\n')


if __name__ == "__main__":
    swallow(sys.argv[1], int(sys.argv[2]))

from bed.bed import USHER  # noqa: E402
from bed.process import Process, wait_until  # noqa: E402
from measure import Run, processor_ms  # noqa: E402
from restarts import Plain  # noqa: E402
from shrink import fill  # noqa: E402


def measure(pod, args, env=None):
    before = processor_ms(pod.etcd)
    run = Run([*args, f"--endpoints=http://{pod.client}"], env)
    return {"seconds": run.wall_ms / 1000, "cpu": (run.cpu_ms + processor_ms(pod.etcd) - before) / 1000}


def snapshots(table, fresh_bed, megabytes, times):
    ours, theirs = [], []
    with fresh_bed("3.6") as bed:
        pod, = Plain(bed, 1).pods
        fill([pod], megabytes // 2)  # it writes every key twice
        host = bed.address(240)
        server = Process([sys.executable, __file__, host, 9000], bed.folder / "s3.log", {})
        wait_until(lambda: socket.socket().connect_ex((host, 9000)) == 0, server.tail)
        keys = {"AWS_ENDPOINT_URL_S3": f"http://{host}:9000", "AWS_ACCESS_KEY_ID": "key", "AWS_SECRET_ACCESS_KEY": "secret"}
        for number in range(times):
            ours.append(measure(pod, [USHER, "snapshot", "s3://backups/west"], keys))
            theirs.append(measure(pod, ["etcdctl", "--command-timeout=10m", "snapshot", "save", bed.folder / f"{number}.db"]))
        server.kill()
    for key, what in (("seconds", "total"), ("cpu", "CPU of the command and of the member")):
        table.ratio("m", f"snapshot of {megabytes} MB, {what}: usher to S3 / etcdctl to a file", [run[key] for run in ours], [run[key] for run in theirs], 1.1, "s")
