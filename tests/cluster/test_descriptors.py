"""The agent's HTTP server and control socket after a lack of file descriptors."""
import contextlib
import http.client
import socket
import time

import pytest
from bed.waits import assert_eventually
from twin.resources import cpu_seconds, no_free_descriptor


@pytest.mark.one_version
def test_probes_are_answered_again_while_other_connections_stay_open(bed):
    pod, = bed.grow(bed.set(1))
    others = [http.client.HTTPConnection(pod.ip, 2383, timeout=10) for _ in range(2)]

    def keep_others_open():
        for connection in others:
            with contextlib.suppress(OSError, http.client.HTTPException):
                connection.request("GET", "/livez")
                connection.getresponse().read()

    def is_live():
        keep_others_open()
        with contextlib.closing(http.client.HTTPConnection(pod.ip, 2383, timeout=1)) as probe:  # the others must not become idle meanwhile
            probe.request("GET", "/livez")
            return probe.getresponse().status == 200
    keep_others_open()
    with no_free_descriptor([pod.sidecar]), socket.create_connection((pod.ip, 2383), timeout=10):
        time.sleep(2)
    assert_eventually(is_live, "the agent answers a probe", 30)


@pytest.mark.one_version
def test_a_command_that_cannot_be_accepted_causes_no_busy_loop(bed):
    pod, = bed.grow(bed.set(1))
    with socket.socket(socket.AF_UNIX) as command:
        command.settimeout(30)
        with no_free_descriptor([pod.sidecar]):
            command.connect(str(pod.plan / "control.sock"))
            command.sendall(b"status\n")
            used_s = cpu_seconds(pod.sidecar)
            time.sleep(5)
            assert cpu_seconds(pod.sidecar) - used_s < 0.3
        assert pod.name in command.makefile().read()
