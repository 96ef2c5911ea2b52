"""Seats that were given up without their member leaving (docs/design.md, Dead members)."""
import time

from release import Release

GHOST_AFTER_S = 10


def test_ghost(lab, namespace):
    """--leave=never stands for a node that dies in the middle of a scale-down: the pod goes, its member stays, and is taken out by the others
    when --ghost-after is over. The member of a pod that is gone just as long, but that the StatefulSet wants, stays."""
    release = Release(lab, namespace).install(4, usher__leave="never", usher__ghostAfter=f"{GHOST_AFTER_S}s")
    before, writer, began = release.ids(), release.write(), time.monotonic()
    release.scale(3)
    lab.wait(lambda: release.events("GhostRemoved"), "the member of etcd-3 is removed", 120)
    removal_s = time.monotonic() - began
    assert removal_s > GHOST_AFTER_S and not release.events("Left")
    release.check(3)

    # The quota keeps the controller from creating a successor, so only the number of replicas distinguishes this pod from etcd-3.
    release.kubectl("create", "quota", "two-pods", "--hard=pods=2")
    release.end_pods("etcd-2")
    release.wait_ready(2)
    release.stays(lambda: "etcd-2" not in release.pods() and len(release.members()) == 3, "etcd-2 is a member without a pod", removal_s + GHOST_AFTER_S)
    release.kubectl("delete", "quota", "two-pods")
    release.kubectl("annotate", "statefulset", release.name, "retry=now")  # the controller backs off after each refusal
    release.wait_ready(3).scale(4)
    release.check(4, writer)
    after = release.ids()
    assert after.pop("etcd-3") != before.pop("etcd-3") and after == before
