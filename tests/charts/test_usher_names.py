"""`kubectl usher names` before two real API servers: what it makes on each side, and what it leaves alone. Pods are written down, none runs."""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import charts
import pytest
from bed.plugin import PLUGIN


@pytest.fixture(scope="module")
def other(api):
    """One more cluster, beside the session's own."""
    sys.path.insert(0, str(Path(charts.ROOT) / "tests/kube"))
    from lab import Lab
    with Lab() as lab:
        yield lab.up(nodes=0)


@pytest.fixture
def types(api, other, tmp_path):
    sys.path.insert(0, str(Path(charts.ROOT) / "tests/kube"))
    import guides
    env = guides.kubeconfig(tmp_path / "kubeconfig", "default", west=api, east=other)

    (tmp_path / "getent").write_text('#!/bin/sh\n[ "$2" != ready.balancer.example ] || printf "%s STREAM\\n" 10.9.8.2 10.9.8.1 fd00::1 10.9.8.1\n')
    (tmp_path / "getent").chmod(0o755)
    env["PATH"] = f"{tmp_path}:{env['PATH']}"

    def run(*words, to="east", command="names"):
        done = subprocess.run([PLUGIN, command, "--from=west", f"--to={to}", *words], capture_output=True, text=True, timeout=100, check=False,
                              env={**os.environ, **env})
        print(words, done.returncode, done.stdout, done.stderr)
        run.stdout = done.stdout
        return done.returncode, re.sub(r"(?m)^(  .* \(\d+s\)|(Published|Deleted) .*)\n", "", done.stdout + done.stderr)  # without progress
    return run


def write_side(lab, space, name, service, address, follows=None):
    """A StatefulSet without pods of its own, its Service, and a pod at that address in its place."""
    lab.kubectl("create", "namespace", space, check=False)
    labels = {"app": name}
    pod = {"hostname": f"{name}-0", "subdomain": service, "containers": [{"name": "etcd", "image": "etcd"}]}
    items = [{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name, "annotations": {"etcd-usher.io/from-set": follows} if follows else {}},
              "spec": {"replicas": 0, "serviceName": service, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": {"containers": pod["containers"]}}}},
             {"apiVersion": "v1", "kind": "Service", "metadata": {"name": service}, "spec": {"clusterIP": "None", "selector": labels, "ports": [{"port": 2379}]}},
             {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"{name}-0"}, "spec": pod}]
    lab.wait(lambda: lab.kubectl("-n", space, "get", "serviceaccount", "default", check=False), "the service account", 60)
    lab.kubectl("-n", space, "apply", "-f", "-", input=json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
    move_pod(lab, space, f"{name}-0", address)


def move_pod(lab, space, pod, address):
    lab.kubectl("-n", space, "patch", "pod", pod, "--type=merge", "--subresource=status", "-p", json.dumps({"status": {"podIP": address, "podIPs": [{"ip": address}]}}))


def known(lab, space, service):
    """POD -> address, as that side's name server has it from the plugin."""
    found = lab.get("endpointslices", "-n", space, "-l", f"kubernetes.io/service-name={service},etcd-usher.io/names-of")["items"]
    for_coredns = [(endpoint["hostname"], endpoint["addresses"][0]) for item in found for endpoint in item["endpoints"] or []]
    # kube-dns makes the records of a headless Service from the ready addresses of its Endpoints, by their hostname.
    found = lab.get("endpoints", "-n", space, "-l", "etcd-usher.io/names-of", f"--field-selector=metadata.name={service}")["items"]
    for_kube_dns = [(address["hostname"], address["ip"]) for item in found for subset in item.get("subsets", []) for address in subset["addresses"]]
    assert sorted(for_kube_dns) == sorted(for_coredns)
    return {pod: ",".join(address for name, address in for_coredns if name == pod) for pod, _ in for_coredns}


def test_each_side_knows_the_other(types, api, other):
    """The sets are found by what `kubectl usher values` wrote down; a new address, or a balancer, takes the place of the old one; all of it goes."""
    write_side(api, "one", "etcd", "etcd-headless", "10.9.0.1")
    write_side(other, "one", "etcd-b", "etcd-b-headless", "10.9.0.2", follows="etcd")
    other.kubectl("-n", "one", "create", "service", "clusterip", "mine", "--tcp=80")
    assert types("-n", "one") == (0, "")
    assert known(other, "one", "etcd-headless") == {"etcd-0": "10.9.0.1"} and known(api, "one", "etcd-b-headless") == {"etcd-b-0": "10.9.0.2"}
    move_pod(api, "one", "etcd-0", "10.9.0.3")
    api.kubectl("-n", "one", "create", "service", "loadbalancer", "unrelated", "--tcp=80")
    assert types("-n", "one")[0] == 0 and known(other, "one", "etcd-headless") == {"etcd-0": "10.9.0.3"}
    ended = subprocess.Popen(["true"])  # whoever ends and is not asked for his exit code is still in the list of processes
    os.waitid(os.P_PID, ended.pid, os.WEXITED | os.WNOWAIT)
    assert types("-n", "one", "--keep", f"--while={ended.pid}")[0] == 0
    ended.wait()
    api.kubectl("-n", "one", "create", "service", "loadbalancer", "etcd-0", "--tcp=2379")
    api.kubectl("-n", "one", "patch", "service", "etcd-0", "--subresource=status", "-p", '{"status": {"loadBalancer": {"ingress": [{"ip": "10.9.9.9"}]}}}')
    assert types("-n", "one")[0] == 0 and known(other, "one", "etcd-headless") == {"etcd-0": "10.9.9.9"}
    assert types("-n", "one", "--remove") == (0, "")
    left = {lab: set(lab.kubectl("-n", "one", "get", "services", "-o", "name").split()) for lab in (api, other)}
    assert left == {api: {"service/etcd-headless", "service/unrelated", "service/etcd-0"}, other: {"service/etcd-b-headless", "service/mine"}}


def test_namespaces_that_differ(types, api, other):
    """Long names have the other side's namespace, short ones that of who asks."""
    write_side(api, "old", "etcd", "etcd", "10.9.1.1")
    write_side(other, "new", "etcd", "etcd-headless", "10.9.1.2")
    words = ("--from-namespace=old", "--to-namespace=new")
    code, said = types(*words)
    assert code == 1 and 'namespaces "old" not found' in said and "cannot publish the DNS names in context east" in said
    for lab, space in ((api, "new"), (other, "old")):
        lab.kubectl("create", "namespace", space)
    assert types(*words) == (0, "")
    assert known(other, "old", "etcd") == known(other, "new", "etcd") == {"etcd-0": "10.9.1.1"}
    assert known(api, "new", "etcd-headless") == known(api, "old", "etcd-headless") == {"etcd-0": "10.9.1.2"}
    assert types(*words, "--remove") == (0, "") and not known(api, "new", "etcd-headless")


def test_what_is_somebody_elses_stays(types, api, other):
    write_side(api, "same", "etcd", "etcd", "10.9.2.1")
    write_side(other, "same", "etcd", "etcd", "10.9.2.2")
    code, said = types("-n", "same")
    assert code == 4 and said.count("\n") == 1 and "east already has a Service same/etcd" in said
    assert not known(other, "same", "etcd") and not known(api, "same", "etcd")
    assert types("-n", "same", to="west") == (0, "") and not known(api, "same", "etcd")  # one cluster: all know each other
    assert "there is no StatefulSet nobody" in types("-n", "same", "--from-set=nobody")[1]


def test_a_load_balancer_with_a_host_name(types, api, other):
    """The Services come from `--services`. The pod's own address never stands in for a host name that does not resolve."""
    write_side(api, "aws", "etcd", "etcd", "10.9.3.1")
    write_side(other, "aws", "etcd-b", "etcd-b", "10.9.3.2", follows="etcd")
    api.kubectl("-n", "aws", "scale", "statefulset", "etcd", "--replicas=1")
    code, said = types("-n", "aws", "--services=source")
    assert code == 0 and "may be PUBLIC elsewhere" in said
    api.kubectl("-n", "aws", "apply", "-f", "-", input=types.stdout)
    service = api.get("service", "etcd-0", "-n", "aws")
    assert service["metadata"]["annotations"]["service.beta.kubernetes.io/azure-load-balancer-internal"] == "true"
    assert service["spec"]["publishNotReadyAddresses"] and [port["port"] for port in service["spec"]["ports"]] == [2379, 2380, 2383]

    def assign(host):
        api.kubectl("-n", "aws", "patch", "service", "etcd-0", "--subresource=status", "-p", json.dumps({"status": {"loadBalancer": {"ingress": [{"hostname": host}]}}}))

    assign("new.balancer.example")
    for command in ("names", "hosts"):
        code, said = types("-n", "aws", command=command)
        assert code == 1 and "new.balancer.example, which does not resolve" in said and "10.9.3.1" not in said
    assert not known(other, "aws", "etcd")
    assign("ready.balancer.example")
    assert types("-n", "aws")[0] == 0 and known(other, "aws", "etcd") == {"etcd-0": "10.9.8.1,10.9.8.2"}
    assert "{ip: 10.9.8.2, hostnames: [etcd-0.etcd," in types("-n", "aws", command="hosts")[1]
