"""The step `slow-disk` (docs/design.md, "Disks" and "Leader placement")."""
import contextlib
import json
from pathlib import Path

from bed.process import Process, strace_delay
from release import call, probe

DELAY_MS = 200


def slow_disk(scenario):
    """The leader's disk becomes slow, and recovers. `status` and an event must report it, and the leader must transfer the leadership.

    The agents attempt one such transfer in ten minutes. If one of them reports a recent attempt, the step requires no transfer.
    """
    site, wait = scenario.site, scenario.lab.wait
    pod = wait(lambda: leader(site), "a leader", 60)
    wait(lambda: disk_states(site)[pod] == "ok", f"the disk of {pod} is reported as ok", 120, 2)
    is_paused = any(agent_status(site, name)["disk"]["has_passed_leadership"] for name in site.pods())
    warnings, transfers = count_events(site, pod, "DiskSlow"), agent_status(site, pod)["counters"]["leader_moves"]

    with delayed_fsync(site, pod):
        wait(lambda: disk_states(site)[pod] == "slow", f"the disk of {pod} is reported as slow", 120, 2)
        wait(lambda: count_events(site, pod, "DiskSlow") > warnings, f"the event DiskSlow for {pod}", 60)
        if not is_paused:
            wait(lambda: agent_status(site, pod)["counters"]["leader_moves"] > transfers and leader(site) not in (pod, None),
                 f"{pod} transfers the leadership", 120, 1)
        site.run("kubectl usher status")
        print(f"the slow member is {pod}, and the leader is {leader(site)}; transfers were paused: {is_paused}")
    wait(lambda: disk_states(site)[pod] == "ok", f"the disk of {pod} has recovered", 120, 2)


def leader(site):
    for pod in site.pods():
        status = call(site.address(pod), "/v3/maintenance/status", timeout=20)
        if status.get("leader") == status["header"]["member_id"]:
            return pod
    return None


def agent_status(site, pod):
    return json.loads(probe(site.host(pod), "/status")[1])


def disk_states(site):
    """Member name -> the state of its disk, as `status` shows it."""
    status = json.loads(site.kubectl("exec", f"{site.name}-0", "-c", "usher", "--", "etcd-usher", "status", "--output=json"))
    return {member["name"]: (member.get("disk") or {}).get("state") for member in status["cluster"]["members"]}


def count_events(site, pod, reason):
    return sum(event.get("count", 1) for event in site.events(reason) if event["involvedObject"]["name"] == pod)


@contextlib.contextmanager
def delayed_fsync(site, pod):
    pid = etcd_pid(site, pod)
    tracer = Process(["strace", *strace_delay(DELAY_MS), "-p", pid], site.folder / "strace.log", {})
    try:
        site.lab.wait(lambda: "TracerPid:\t0\n" not in Path(f"/proc/{pid}/status").read_text(), tracer.tail, 60)
        yield
    finally:
        tracer.kill()


def etcd_pid(site, pod):
    """The ID that the pod's etcd process has on this machine. Only the processes of the pod's node are considered."""
    container = site.container(pod, "etcd")["containerID"].removeprefix("containerd://")
    node = site.lab.nodes[int(site.pods()[pod]["spec"]["nodeName"].removeprefix("n"))]
    for pid in node.cgroup.processes():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # another process has exited meanwhile
            if container in Path(f"/proc/{pid}/cgroup").read_text() and Path(f"/proc/{pid}/comm").read_text() == "etcd\n":
                return pid
    raise AssertionError(f"{pod} has no etcd process")
