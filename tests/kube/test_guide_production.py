"""values-production.yaml on pods: one command, and then only what the notes print. Run with -s to see the time."""
import socket
import ssl
import time

import guides
import pytest
from guides import type_line
from release import Release, call, client

pytestmark = pytest.mark.slow
GUIDE = "charts/etcd/README.md"


def secrets(release):
    return {item["metadata"]["name"]: item["data"] for item in release.lab.items("secrets", release.namespace) if "helm" not in item["type"]}


def test_install_upgrade_and_reinstall(town, namespace, tmp_path):
    town.kubectl("label", "namespace", namespace, "pod-security.kubernetes.io/enforce=restricted")
    walk = guides.Walk(GUIDE, tmp_path, guides.kubeconfig(tmp_path / "kubeconfig", namespace, town=town), {"YOUR": "ghcr.io/etcd-usher"})
    release, began = Release(town, namespace), time.monotonic()
    notes = walk.run("Production")
    release.wait_ready(3)
    print(f"three members were ready after {time.monotonic() - began:.0f} s")
    lines = [line for line in notes.splitlines() if line.startswith(("  kubectl ", "  helm ")) and " scale " not in line and " patch " not in line]
    assert len(lines) >= 6, notes
    for line in lines:
        type_line(walk, line)
    assert "refuses clients without credentials" in release.log("etcd-test", "auth")

    context = ssl.create_default_context(cafile=tmp_path / "ca.crt")
    context.check_hostname = False  # members are addressed by their pod IPs
    client.TLS.append(context)
    with pytest.raises(RuntimeError, match="user name is empty"):
        call(release.address("etcd-0"), "/v3/kv/range", {"key": "YQ=="})
    client.ROOT_PASSWORD.append((tmp_path / "password").read_text())
    writer, before, pods = release.write(), secrets(release), release.uids()

    type_line(walk, "helm upgrade etcd charts/etcd --reuse-values --set 'replicaCount=4,tls.extraHosts={etcd.example.com}'")
    named = ssl.create_default_context(cafile=tmp_path / "ca.crt")
    town.wait(lambda: serves_as(release.address("etcd-0"), named, "etcd.example.com"), "etcd serves the renewed certificate", 240, 2)
    release.check(4, writer)
    assert pods.items() <= release.uids().items(), "a renewal restarted pods"
    print(f"renewal and scale-up: {len(writer.acknowledged)} writes, {writer.failures} failed, longest gap {writer.longest_gap:.1f} s")

    release.scale(3)
    type_line(walk, "helm uninstall etcd --wait")
    town.wait(lambda: not release.pods(), "the pods are gone", 120)
    walk.run("Production")
    release.check(3, writer)
    assert [secrets(release)[name] for name in ("etcd-ca", "etcd-auth")] == [before[name] for name in ("etcd-ca", "etcd-auth")]


def serves_as(address, context, name):
    host, port = address.rsplit(":", 1)
    try:
        with socket.create_connection((host, int(port)), 5) as connection, context.wrap_socket(connection, server_hostname=name):
            return True
    except OSError:
        return False
