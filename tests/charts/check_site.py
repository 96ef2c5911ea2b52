"""A StatefulSet without the agent, for `kubectl usher inject --check`. kubectl is the stub, and etcd and the agent are real if the test starts them."""
import collections
import dataclasses
import json
import os
import re

import charts
import contract  # noqa: F401 (it puts tests/packages on the path)
import kubectl_stub
from inject_inputs import IMAGE, Input, environment

from bed.bed import USHER
from bed.kubectl_server import streamed
from bed.plain_members import PlainMember, start_plain_members
from bed.plugin import PLUGIN

TEMPORARY_POD = "etcd-errand"
DOMAIN = f"etcd.{kubectl_stub.NAMESPACE}.svc"
DATA = "/data/etcd"
IDS = ["a1", "b2"]  # of the members, unless they are real


def finding(name, severity, *members, seen="", fix=""):
    return {"name": name, "severity": severity, "members": list(members), "sentence": f"the sentence of {name}", "seen": seen, "fix": fix, "paste": ""}


@dataclasses.dataclass
class Verdicts:
    code: int
    output: str
    ok: str = ""
    warn: str = ""
    stop: str = ""


class CheckSite:
    """At first, nothing is wrong with it. A test may change these:

    manifests     what the user passes to `inject`
    pods          the running pods
    findings      what preflight reports for the pod that would join next, unless the agent is real
    has_members   whether preflight finds a member with the peer URL of each pod, unless the agent is real
    """

    def __init__(self, folder):
        self.folder, self.kubectl, self.members = folder, kubectl_stub.Stub(folder), []
        self.manifests = Input("etcd").flags(initial_cluster=None, listen_client_urls="http://0.0.0.0:2379",
                                             advertise_client_urls=f"http://$(ME).{DOMAIN}:2379",
                                             initial_advertise_peer_urls=f"http://$(ME).{DOMAIN}:2380")
        self.manifests.objects[0]["spec"]["serviceName"] = self.manifests.objects[1]["metadata"]["name"] = "etcd"
        self.findings, self.has_members = [], True
        self.resize(len(IDS))
        self.kubectl.on("--raw /version", kubectl_stub.prints({"major": "1", "minor": "34"}))
        self.kubectl.on("etcd-usher preflight", self._answer_preflight)

    def close(self):
        for member in self.members:
            member.etcd.kill()
        self.kubectl.close()
        assert not self.kubectl.errors

    def resize(self, replicas):
        """Changes both the manifests and the running StatefulSet."""
        self.manifests.objects[0]["spec"]["replicas"] = replicas
        self.kubectl.add(kubectl_stub.stateful_set("etcd", replicas, has_agent=False))
        self.pods = [kubectl_stub.pod(f"etcd-{ordinal}", has_agent=False) for ordinal in range(replicas)]
        for pod in self.pods:
            pod["spec"]["containers"] = [{"name": self.manifests.etcd["name"], "command": ["etcd"], "args": [f"--data-dir={DATA}"]}]

    def check(self, *flags):
        self.kubectl.set_all("pods", *self.pods)
        env = environment(self.folder)
        done = charts.run(PLUGIN, "inject", "--check", "--image", IMAGE, *flags, input=self.manifests.text(), cwd=self.folder,
                          env=env | {"PATH": f"{self.folder}:{env['PATH']}"})
        verdicts = collections.defaultdict(str)
        for verdict, text in re.findall(r"^  (ok|warn|stop) +(.*\n)", done.stdout, re.M):
            verdicts[verdict] += text
        return Verdicts(done.returncode, done.stdout + done.stderr, **verdicts)

    def _answer_preflight(self, call):
        ordinal = int(re.search(r"--name=etcd-(\d+)", " ".join(call.arguments))[1])
        ids = IDS[:len(self.pods)] if self.has_members else []
        if ordinal == len(self.pods):
            return kubectl_stub.prints([finding("other-changers", "note", *ids), *self.findings])
        return kubectl_stub.prints([finding("peer-url-taken", "stop", ids[ordinal])] if ids else [])

    # -- real programs --
    def start_etcd(self, bed, size):
        """From now on, the real agent runs the commands of the temporary pod."""
        self.members = [PlainMember(bed, f"etcd-{ordinal}", ordinal) for ordinal in range(size)]
        start_plain_members(self.members, bed.version)
        self.resize(size)
        self.kubectl.on(f"exec {TEMPORARY_POD} etcd-usher", self._run_agent)
        return [f"{member.member_id:x}" for member in self.members]

    def _run_agent(self, call):
        manifest = json.loads(self.kubectl.called("apply")[-1].stdin)
        fields = {"metadata.namespace": kubectl_stub.NAMESPACE, "metadata.uid": "uid"}
        env = {"PATH": os.environ["PATH"]}
        for variable in manifest["spec"]["containers"][0]["env"]:
            value = fields[variable["valueFrom"]["fieldRef"]["fieldPath"]] if "valueFrom" in variable else variable["value"]
            env[variable["name"]] = self._on_this_machine(re.sub(r"\$\((\w+)\)", lambda match: env[match[1]], value))
        return streamed([USHER, *map(self._on_this_machine, kubectl_stub.command_of(call)[1][1:])], env)

    def _on_this_machine(self, text):
        """Replaces the pod's directories with local ones, and its DNS names with the members' loopback addresses."""
        bed = self.members[0].bed
        if text.startswith("/run/"):
            (self.folder / text[1:]).mkdir(parents=True, exist_ok=True)
            return f"{self.folder}{text}"
        text = text.replace(f"dns:{DOMAIN}:2379", ",".join(f"http://{member.client}" for member in self.members)).replace("127.0.0.1", bed.address(0))
        return re.sub(rf"etcd-(\d+)\.{re.escape(DOMAIN)}", lambda match: bed.address(200 + int(match[1])), text)
