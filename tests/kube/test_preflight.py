"""`etcd-usher preflight` in a pod of the new side that waits, as docs/migrate-between-clusters.md has it, and the way back from the old side."""
import json
import threading

from release import Release


def preflight(release, *flags):
    """In its first pod, with the settings that the chart gave it: what is found, by name."""
    said = release.kubectl("exec", "etcd-0", "-c", "usher", "--", "etcd-usher", "preflight", "--output=json", *flags, check=False)
    findings = json.loads(said[said.index("["):said.rindex("]") + 1])
    return {finding["name"]: finding for finding in findings}


def test_a_new_side_looks_first(lab, namespace):
    west = Release(lab, namespace).install(1)
    lab.kubectl("create", "namespace", f"{namespace}-east")
    east = Release(lab, f"{namespace}-east")
    try:
        east.helm("install", 1, usher__bootstrap="never")
        lab.wait(lambda: "wait-for-cluster" in east.log("etcd-0"), "east's pod waits", 120)
        there = f"{west.scheme}://etcd-0.etcd-headless.{namespace}.svc.cluster.local"
        here = f"{west.scheme}://etcd-0.etcd-headless.{namespace}-east.svc.cluster.local"
        found = preflight(east, f"--endpoints={there}:2379")
        assert not [name for name, finding in found.items() if finding["severity"] != "note" and name not in ("fsync-above-limit", "disk-slow")], found
        assert here in found["way-back-not-checked"]["paste"], found
        waiting = threading.Thread(target=lambda: found.update(preflight(east, f"--endpoints={there}:2379", "--listen-for=60s")))
        waiting.start()
        lab.wait(lambda: "reached" in preflight(west, f"--reach={here}:2380"), "west's pod reaches it", 60)
        waiting.join(90)
        assert west.pods()["etcd-0"]["status"]["podIP"] in found["way-back"]["seen"], found
        assert len(west.members()) == 1
    finally:
        lab.kubectl("delete", "namespace", f"{namespace}-east", "--wait=false")
