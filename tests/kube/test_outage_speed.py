"""How long an outage takes if the user types only what `kubectl usher status` prints. Use -s to see the times."""
import re
import time

import pytest
from clients import RecordingWriter
from lab import Lab
from production import PASSWORD
from release import Release, client
from restores import Shell, cluster_id

STATUS_LIMIT_S, RESCUE_LIMIT_S = 5, 45
RULE = "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0]"
ONE_POD_PER_NODE = {f"{RULE}.topologyKey": "kubernetes.io/hostname",
                    rf"{RULE}.labelSelector.matchLabels.app\.kubernetes\.io/component": "etcd"}


@pytest.mark.slow
def test_two_of_three_nodes_are_switched_off(tmp_path):
    """The survivor is the last pod. The others look ready until Kubernetes notices, and nobody deletes them."""
    durations = []

    def printed_command():
        began = time.monotonic()
        output = shell.run("kubectl usher status")
        durations.append(time.monotonic() - began)
        return re.search(r"`(kubectl usher rescue [^`\n]+)`", output)

    with Lab(node_grace_s=50) as lab:  # Kubernetes' default since 1.32
        lab.up(nodes=3)
        lab.load_usual_images()
        release, shell = Release(lab, "default"), Shell(lab, "default", tmp_path)
        release.install(3, **ONE_POD_PER_NODE)
        old, survivor = cluster_id(release), release.address("etcd-2")
        nodes = [int(release.pods()[pod]["spec"]["nodeName"].removeprefix("n")) for pod in ("etcd-0", "etcd-1")]
        with RecordingWriter(lambda: [survivor], PASSWORD if client.TLS else None) as writer:
            lab.wait(lambda: writer.writes, "the first write", 60)
            for node in nodes:
                lab.power_off(node)
            lost_at = time.monotonic()
            command = lab.wait(printed_command, "the status names a command", 180, 1)[1]
            typed_at = time.monotonic()
            shell.run(f"{command} --yes")
            resumed = lab.wait(lambda: next((write for write in writer.writes if write.cluster != old), None),
                               "a write to the new cluster", 60)
        print(f"slowest status: {max(durations):.1f} s; advice after {typed_at - lost_at:.0f} s; "
              f"writes resumed {resumed.at - typed_at:.0f} s after the command")
        assert [member["name"] for member in release.members([survivor])] == ["etcd-2"]
        assert max(durations) <= STATUS_LIMIT_S and resumed.at - typed_at <= RESCUE_LIMIT_S
