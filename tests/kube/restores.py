"""What the restore tests share: a user at a shell, disasters, and the checks that follow every restore."""
import os
import re
import subprocess
import time
from pathlib import Path

from bed.plugin import PLUGIN
from guides import kubeconfig
from release import claims, read_keys

ADVICE = re.compile(r"run\s+`(kubectl usher [^`]+)`")


class Shell:
    """A user with the plugin on the PATH, and the context `here`."""

    def __init__(self, lab, namespace, folder):
        self.folder, self.env = folder, kubeconfig(folder / "kubeconfig", namespace, here=lab)
        self.env["PATH"] = os.pathsep.join((str(PLUGIN.parent), self.env["PATH"]))

    def run(self, line, status=0):
        """Returns both output streams. With status=None, any exit status is accepted."""
        done = subprocess.run(["bash", "-c", line], cwd=self.folder, env=self.env, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, timeout=900, check=False)
        print(f"{time.strftime('%T')} $ {line}\n{done.stdout}[{done.returncode}]", flush=True)
        assert status in (None, done.returncode), f"{line}: exit status {done.returncode}\n{done.stdout}"
        return done.stdout

    def save_snapshot(self, pod="etcd-0"):
        self.run(f"kubectl exec {pod} -c usher -- etcd-usher snapshot - >etcd.db")


def advice_in(text):
    """The last restore command that a log or a status names, or None."""
    return (ADVICE.findall(text) or [None])[-1]


def volume_of(release, pod):
    """The directory on this machine."""
    return Path(release.lab.get("pv", claims(release)[f"data-{pod}"]["spec"]["volumeName"])["spec"]["local"]["path"])


def replaced_archives(release, pod):
    """The names of the archives in which a restore left a database."""
    return {path.name for path in volume_of(release, pod).glob("usher-archive-*-replaced-*") if list(path.rglob("db"))}


def lose_volumes(release, *pods):
    """At once, and without a graceful shutdown. Returns when each pod has a successor with a new volume."""
    def claim_uids():
        return {name: claim["metadata"]["uid"] for name, claim in claims(release).items()}
    before, names = claim_uids(), [f"data-{pod}" for pod in pods]
    release.kubectl("delete", "pvc", *names, "--wait=false")
    release.end_pods(*pods, "--grace-period=0", "--force")
    release.lab.wait(lambda: all(claim_uids().get(name, before[name]) != before[name] for name in names) and set(pods) <= release.pods().keys(),
                     f"{pods} have new volumes", 180)


def cluster_id(release):
    return int(release.record()["data"]["cluster-id"], 16)


def workload(release):
    """What no restore may change: the StatefulSet's generation, its pods and its volumes."""
    generation = release.lab.get("statefulset", release.name, "-n", release.namespace)["metadata"]["generation"]
    return generation, release.uids(), {name: claim["metadata"]["uid"] for name, claim in claims(release).items()}


def first_write_to(release, writer, cluster):
    return release.lab.wait(lambda: next((write for write in writer.writes if write.cluster == cluster), None), "a write to the new cluster", 60)


def lost_writes(release, writes):
    """Those of `writes` that the cluster does not have. They must be the newest ones."""
    keys = read_keys(release.addresses()[0])
    lost = [write for write in writes if write.key not in keys]
    assert lost == writes[len(writes) - len(lost):], "a write is missing in the middle"
    return lost


def delete_namespace(lab, name):
    """The namespace controller looks again only after half the pods' grace period, or when the namespace changes."""
    def is_gone():
        lab.kubectl("annotate", "--overwrite", "namespace", name, f"polled={time.monotonic()}", check=False)
        return not lab.kubectl("get", "namespace", name, "--ignore-not-found")
    began = time.monotonic()
    lab.kubectl("delete", "namespace", name, "--wait=false")
    lab.wait(is_gone, "the namespace is deleted", 400, 3)
    print(f"the namespace was deleted in {time.monotonic() - began:.0f} s")
