"""One turn: a new cluster of one contender goes through the rows, while the writer writes."""
import contextlib
import json
import os
import subprocess
import time

from contenders import post
from lab import WaitExpired
from results import describe
from rows import ROWS
from watch import is_ready

WRITER_IMAGE = "writer:race"
PAUSE_S = 6  # etcd refuses a membership change for 5 s after a member has connected
TAIL_S = 2.5  # longer than the writer's timeout, so that a write that hangs at the end of a row is counted
FAILURES = (OSError, RuntimeError, WaitExpired, subprocess.TimeoutExpired)


class Turn:
    def __init__(self, race, contender, number):
        self.race, self.lab, self.cluster = race, race.lab, contender(race, f"{contender.name}-{number}")
        self.logs, self.last_change = {}, 0

    def run(self, schedule):
        """A row that fails ends the turn, because the cluster's state is then unknown."""
        try:
            self.prepare()
            for row, is_timed in schedule:
                if not self.record(row, is_timed):
                    print(self.cluster.kubectl("get", "pods,pvc", "-o", "wide", check=False), flush=True)
                    break
        finally:
            self.save_logs()
        self.delete_cluster()

    def prepare(self):
        cluster = self.cluster
        self.lab.kubectl("create", "namespace", cluster.namespace)
        cluster.wait(lambda: self.lab.items("serviceaccounts", cluster.namespace), "the default service account")
        cluster.prepare()
        cluster.apply(apiVersion="v1", kind="Pod", metadata={"name": "writer"},
                      spec={"terminationGracePeriodSeconds": 1, "containers": [{"name": "writer", "image": WRITER_IMAGE}]})
        cluster.wait(lambda: any(map(is_ready, self.race.watch.pods_in(cluster.namespace).values())), "the writer runs")

    def record(self, row, is_timed):
        """Runs the row, appends its result to results.jsonl, and returns whether it succeeded."""
        run = {"contender": self.cluster.name, "row": row, "timed": is_timed, "namespace": self.cluster.namespace}
        try:
            self.measure(run)
        except FAILURES as error:
            run.update(error=str(error), failed_at=time.time())
            if "leader" in run and "writer" not in run:
                with contextlib.suppress(OSError):  # a cluster that missed the limit may also have lost writes
                    run["writer"] = self.ask_writer("/report")
        self.open_logs()
        with open(self.race.options.results / "results.jsonl", "a", encoding="utf-8") as file:
            file.write(json.dumps(run) + "\n")
        print(time.strftime("%T"), describe(run), flush=True)
        return "error" not in run

    def measure(self, run):
        cluster, row = self.cluster, run["row"]
        if row != "create":
            run["members"], run["leader"] = cluster.wait(self.connect_writer, "the leader stays the same until the row starts")
        replaced = {pod["metadata"]["uid"] for name, pod in cluster.pods().items() if row == "roll" or (row == "leader" and name == run["leader"])}
        command = {"create": cluster.create, "leader": lambda: cluster.delete_pod(run["leader"]), "roll": cluster.roll}.get(
            row, lambda: cluster.scale(ROWS[row].after))

        run["began"] = time.time()
        command()
        cluster.wait(lambda: cluster.is_complete(ROWS[row].after, replaced), f"{ROWS[row].after} voters serve")
        self.last_change = time.time()
        run.update(seconds=self.last_change - run["began"], load=os.getloadavg()[0])

        cluster.wait(cluster.is_ready, "all pods are Ready")
        run["ready_s"] = time.time() - run["began"]
        if row != "create":
            time.sleep(max(0, self.last_change + TAIL_S - time.time()))
            run["writer"] = self.ask_writer("/report")
            run["members"].update(cluster.members()[0])

    def connect_writer(self):
        """Connects it to the leader, the worst case, and waits out the pause. Returns the members and the leader's pod, unless the leader changed."""
        names, leader = self.cluster.members()
        if leader is None:
            return None
        services = {service["metadata"]["name"]: service for service in self.lab.items("services", self.cluster.namespace)}
        self.ask_writer("/connect", {"endpoint": f"http://{services[self.cluster.service]['spec']['clusterIP']}:2379", "member": leader})
        time.sleep(max(0.3, self.last_change + PAUSE_S - time.time()))
        return (names, names[leader]) if self.cluster.members()[1] == leader else None

    def ask_writer(self, path, body=None):
        return post(self.race.watch.pods_in(self.cluster.namespace)["writer"], 8080, path, body, timeout=40)

    def open_logs(self):
        """The kubelet deletes a pod's logs with the pod, but an open file stays readable."""
        for node in self.lab.nodes.values():
            for path in set(node.folder.glob(f"log/pods/{self.cluster.namespace}_*/*/*.log")) - self.logs.keys():
                with contextlib.suppress(FileNotFoundError):
                    self.logs[path] = open(path, "rb")

    def save_logs(self):
        self.open_logs()
        for path, file in self.logs.items():
            with file:
                (self.race.options.results / "logs" / "_".join(path.parts[-3:])).write_bytes(file.read())

    def delete_cluster(self):
        self.cluster.delete()
        self.cluster.kubectl("delete", "pods", "--all", "--grace-period=1", "--wait=false", check=False)
        self.cluster.wait(lambda: not self.race.watch.pods_in(self.cluster.namespace), f"the pods of {self.cluster.namespace} are gone")
