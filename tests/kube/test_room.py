"""The database reaches its quota, and etcd takes no writes: with `usher.shrinkAt` that ends by itself."""
import time

import pytest
from release import Release, call, encode

QUOTA = 25_000_000


def overwrite(address, round_):
    """A hundred of 300 keys, half a megabyte: what is live stays small, the rest is history."""
    puts = [{"request_put": {"key": encode(f"fill-{(round_ * 100 + i) % 300}"), "value": encode("x" * 5000)}} for i in range(100)]
    return call(address, "/v3/kv/txn", {"success": puts}, timeout=20)


def has_alarm(address):
    return "NOSPACE" in str(call(address, "/v3/maintenance/status").get("errors"))


@pytest.mark.slow
def test_a_full_database(lab, namespace):
    release, hour = Release(lab, namespace), time.gmtime().tm_hour
    release.install(3, usher__shrinkAt=f"{(hour + 10) % 24:02}:00-{(hour + 11) % 24:02}:00", extraArgs=f"{{--quota-backend-bytes={QUOTA},--auto-compaction-mode=periodic,--auto-compaction-retention=15s}}")
    address, round_ = release.addresses()[0], 0
    while not has_alarm(address):
        try:
            overwrite(address, round_ := round_ + 1)
        except RuntimeError as error:
            assert "space exceeded" in str(error), error
    lab.wait(lambda: not has_alarm(address), "the alarm is taken off", 240)
    assert all(int(call(other, "/v3/maintenance/status")["dbSize"]) < QUOTA / 2 for other in release.addresses())
    overwrite(address, 0)
    lab.wait(lambda: release.events("RoomMade"), "the event RoomMade", 30)
