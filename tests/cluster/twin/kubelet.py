"""A StatefulSet whose containers are restarted as by a kubelet. The same code runs the pods with and without the agent."""
import threading
import time

from bed.process import THRIFTY_GO, Process, wait_until
from bed.stateful_set import MOUNT, StatefulSet

BACK_OFF_S = 3


class Kubelet(StatefulSet):
    """exits                (pod, time, status) of each etcd that exited while its pod was not being stopped
    etcd_env, agent_env  further variables for each pod's containers, from their next start
    """

    def __init__(self, pods, api_address, has_agents, env):
        self.has_agents, self.exits = has_agents, []
        self.etcd_env, self.agent_env = {pod: {} for pod in pods}, {pod: {} for pod in pods}
        self.deleted, self.ready, self.exited_at = {}, {}, {}
        super().__init__(pods, api_address, env=env)
        for pod in pods if has_agents else ():
            threading.Thread(target=self._probe_readiness, args=(pod,), daemon=True).start()

    def restart(self, *pods, while_down=lambda: None):
        """As `kubectl delete pod`. Returns when the new pods have started, whether or not etcd starts in them."""
        self.deleted.update(dict.fromkeys(pods, while_down))
        wait_until(lambda: not self.deleted and all(map(self.has_started, pods)), "the new pods have started", 150)

    def crash(self, *pods):
        """As a power failure: no hook runs."""
        self.lose_nodes(*pods)
        self.return_nodes(*pods)

    def is_ready(self, pod):
        """The result of the last probe, so that a frozen agent does not block the API server."""
        return pod not in self.terminating and self.ready.get(pod.uid, False)

    def existing_pods(self):
        return self.pods

    def _probe_readiness(self, pod):
        while not self.is_closed:
            uid = pod.uid
            self.ready[uid] = pod.probe()[0] == 200
            time.sleep(1)

    def _is_wanted(self, pod):
        return super()._is_wanted(pod) and pod not in self.deleted

    def _run_pod(self, pod):
        super()._run_pod(pod)
        if pod in self.deleted:
            self.deleted[pod]()
            del self.deleted[pod]

    def _is_due(self, process):
        if process is None:
            return True
        return not process.is_running and time.monotonic() >= self.exited_at.setdefault(process, time.monotonic()) + BACK_OFF_S

    def _start_containers(self, pod):
        if self.has_agents and self._is_due(pod.sidecar):
            variables = [f"{name}={value}" for name, value in self.agent_env[pod].items()]
            command = [*pod.wrap, *MOUNT, pod.folder, "env", *variables, pod.usher, "sidecar", "--with-init"]
            pod.sidecar = self.running[pod]["usher"] = Process(command, pod.folder / "sidecar.log", pod.env_extra)
        if pod.etcd is None:
            if not self.has_agents or pod.probe("/startupz")[0] == 200:
                self._start_etcd(pod)
        elif not pod.etcd.is_running:
            if pod.etcd not in self.exited_at:
                self.exits.append((pod, time.monotonic(), pod.etcd.popen.returncode))
            if self._is_due(pod.etcd):
                self._start_etcd(pod)

    def _start_etcd(self, pod):
        launcher = [pod.launcher, "--"] if self.has_agents else []
        command = [*pod.wrap, *launcher, self.bed.etcd_of(pod.version), *pod.etcd_flags]
        pod.etcd = Process(command, pod.folder / "etcd.log", {**THRIFTY_GO, **pod.env(), **self.etcd_env[pod]})

    def _terminate(self, pod):
        if self.has_agents:
            super()._terminate(pod)
        elif pod.etcd is not None:
            pod.etcd.stop()
