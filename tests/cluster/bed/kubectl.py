"""The fake kubectl, for a simulated StatefulSet, and the real plugin on top of it.

tests/charts/test_fake_kubectl.py compares it with the real kubectl."""
import copy
import dataclasses
import fnmatch
import json
import os
import signal
import subprocess
import tempfile
from pathlib import Path

import yaml

from . import kubectl_reads
from .intercepts import Intercepts
from .kube_api import failure, not_found
from .kubectl_reads import KubectlError, resource_of, server_error, value_of
from .kubectl_server import SUCCESS, KubectlServer, streamed
from .plugin import PLUGIN
from .process import DIE_WITH_PARENT, wait_until

TEMPORARY_POD = "etcd-errand"


@dataclasses.dataclass
class Result:
    code: int
    output: str
    answers: list  # the JSON results of `etcd-usher restore`, in order

    @property
    def outcome(self):
        """The exit code, and the reason in the agent's last answer."""
        return self.code, self.answers[-1]["reason"] if self.answers else None


class PluginRun:
    def __init__(self, kubectl, arguments, stdin):
        self.kubectl, self.arguments, self.first_answer = kubectl, [str(argument) for argument in arguments], len(kubectl.answers)
        kubectl.runs.append(self)
        self.log = kubectl.folder / f"plugin-{len(kubectl.runs)}.log"
        # A shell that starts the tests in the background leaves SIGINT ignored.
        command = [*DIE_WITH_PARENT, "env", "--default-signal=INT", kubectl.plugin, *self.arguments]
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(command, cwd=kubectl.folder, stdin=stdin, stdout=log, stderr=log,
                                            env=kubectl.env, start_new_session=True)

    @property
    def output(self):
        return self.log.read_text(errors="replace")

    def signal(self, number):
        """To the whole process group, as a terminal does."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, number)

    def wait(self):
        wait_until(lambda: self.process.poll() is not None, lambda: f"the plugin exits:\n{self.output}", 240, every=0.1)
        print(f"$ kubectl usher {' '.join(self.arguments)}\n{self.output}[exit code {self.process.returncode}]")
        assert not self.kubectl.errors, self.kubectl.errors
        return Result(self.process.returncode, self.output, self.kubectl.answers[self.first_answer:])


class Kubectl(KubectlServer):
    """A test may set these at any time:

    plugin           the plugin to run
    allowed_changes  the verbs that may change the StatefulSet, its pods or its record. Any other one fails the test
    forbidden        the kinds of objects that `get` may not read
    upload_limit     the number of bytes after which `exec -i` loses its input, without an error
    contexts         the name of another context -> its Kubectl. The current context has the name of the StatefulSet's namespace

    intercept(matches, reply) answers chosen calls instead; intercepts.py describes it.
    """

    def __init__(self, stateful_set):
        self.set, self.plugin = stateful_set, PLUGIN
        self.allowed_changes, self.forbidden, self.upload_limit = set(), set(), None
        self.intercepts = Intercepts()
        self.intercept, self.contexts, self.env = self.intercepts.add, {}, {"PATH": f"{stateful_set.folder}:{os.environ['PATH']}"}
        self.changes, self.answers, self.runs, self.temporary_pod = [], [], [], None
        super().__init__(stateful_set.folder)

    def close(self):
        for run in self.runs:
            run.signal(signal.SIGKILL)
            run.process.wait()
        super().close()
        self.intercepts.check()

    def start_usher(self, *arguments, stdin=subprocess.DEVNULL):
        return PluginRun(self, arguments, stdin)

    def usher(self, *arguments):
        """Runs `kubectl usher ARGUMENTS` to its end."""
        return self.start_usher(*arguments).wait()

    def reply_to(self, call):
        kubectl = self.contexts.get(call.flags.get("--context"), self)
        return kubectl._in_namespace(call.flags.get("--namespace"))._run(call.verb, call.arguments, call.stdin)

    def _in_namespace(self, namespace):
        return self

    def _run(self, verb, arguments, stdin):
        verbs = {"get": self._get, "logs": self._logs, "delete": self._delete, "patch": self._patch, "scale": self._scale, "annotate": self._annotate,
                 "set": self._set_env, "wait": self._wait, "rollout": self._rollout, "config": self._config,
                 "exec": lambda words: self._exec(words, stdin[:self.upload_limit]), "apply": lambda _: self._apply(stdin)}
        return self.intercepts.reply_to(verb, arguments) or verbs[verb](arguments)

    # -- reading --
    def _pod(self, name):
        return next(pod for pod in self.set.pods if name in (pod.name, f"data-{pod.name}"))

    def _find(self, resource, name):
        if (resource, name) == ("pods", TEMPORARY_POD):
            return self.temporary_pod and self.temporary_pod.manifest
        return self.set.find(resource, name)

    def _find_named(self, arguments):
        """The object of the arguments KIND NAME."""
        resource, name = resource_of(arguments[0]), arguments[1]
        found = self._find(resource, name)
        if not found and "--ignore-not-found" not in arguments:
            raise server_error(not_found(resource, name))
        return found

    def _get(self, arguments):
        for resource in set(kubectl_reads.requested(arguments)[0]) & set(map(resource_of, self.forbidden)):
            raise kubectl_reads.forbidden(resource)
        return 0, kubectl_reads.get(arguments, self._find, lambda resource: [*self.set.names(resource), TEMPORARY_POD]), b""

    def _config(self, arguments):
        namespaces = {name: kubectl.set.namespace for name, kubectl in {self.set.namespace: self, **self.contexts}.items()}
        return 0, kubectl_reads.config(arguments, self.set.namespace, namespaces), b""

    def _wait(self, arguments):
        self._find_named(arguments[1].split("/"))
        return SUCCESS

    def _rollout(self, _):
        self.set.wait_ready()
        return SUCCESS

    # -- containers --
    def _check_container(self, name, container, prefix="Error from server (BadRequest)"):
        """Returns False if the pod has no node. `prefix` starts the error about an unknown container."""
        spec = self._find_named(["pod", name])["spec"]
        if container not in [one["name"] for one in spec.get("initContainers", []) + spec["containers"]]:
            raise KubectlError(f"{prefix}: container {container} is not valid for pod {name}")
        return name == TEMPORARY_POD or "nodeName" in spec

    def _logs(self, arguments):
        name, container = arguments[0], value_of("-c", arguments)
        if not self._check_container(name, container, prefix="error"):  # for logs, kubectl checks the name itself
            return SUCCESS
        if "--previous" in arguments:  # all runs of a container share one log file
            raise server_error(failure(400, "BadRequest", f'previous terminated container "{container}" in pod "{name}" not found'))
        if container == "usher-install":  # it is not simulated
            return SUCCESS
        log = self._pod(name).folder / {"usher-init": "init.log", "usher": "sidecar.log", "etcd": "etcd.log"}[container]
        if not log.exists():
            raise server_error(failure(400, "BadRequest", f'container "{container}" in pod "{name}" is waiting to start'))
        count = int(arguments[-1].removeprefix("--tail="))
        return 0, b"".join(log.read_bytes().splitlines(keepends=True)[-count:]), b""

    def exec_target(self, arguments):
        """The pod in which `exec ARGUMENTS` runs the agent, and the agent's arguments. The agent is the only program in any container."""
        options, (program, *words) = arguments[:arguments.index("--")], arguments[arguments.index("--") + 1:]
        name, container = next(word for word in options if not word.startswith("-")), value_of("-c", options) or "etcd"
        if not self._check_container(name, container):
            raise server_error(failure(400, "BadRequest", f"pod {name} does not have a host assigned"))
        if container == "etcd" or program != "etcd-usher":
            raise KubectlError(f'error: Internal error occurred: exec: "{program}": executable file not found in $PATH')
        if name != TEMPORARY_POD and self.set.agent_container(self._pod(name)) != container:
            raise KubectlError(f'error: unable to upgrade connection: container not found ("{container}")')
        return self.temporary_pod if name == TEMPORARY_POD else self._pod(name), words

    def _exec(self, arguments, stdin):
        pod, words = self.exec_target(arguments)
        if any(word.startswith("--listen-for=") for word in words):  # the source has to connect while preflight holds the peer port open
            return streamed(*self.set.command(pod, *words))
        done = self.set.exec(pod, *words, stdin=stdin)
        if words[0] == "restore" and done.stdout.startswith(b"{"):
            self.answers.append(json.loads(done.stdout))
        return done.returncode, done.stdout, done.stderr + (f"command terminated with exit code {done.returncode}\n".encode() if done.returncode else b"")

    # -- changes --
    def _apply(self, text):
        """The temporary pod has the name and the settings of the first pod, an empty volume, and no etcd."""
        manifest = json.loads(text)
        assert manifest["metadata"]["name"] == TEMPORARY_POD
        pod = copy.copy(self.set.pods[0])
        pod.folder, pod.manifest = Path(tempfile.mkdtemp(dir=self.folder)), manifest | {"status": {"phase": "Running"}}
        pod.data, pod.plan, pod.env_extra = pod.folder / "data", pod.folder / "plan", {}
        pod.data.mkdir()
        pod.new_life()
        pod.env_extra = self.set.environment(pod)
        self.temporary_pod = pod
        return SUCCESS

    def _delete(self, arguments):
        assert arguments[:2] == ["pod", TEMPORARY_POD], "the plugin must not delete this"
        self._find_named(arguments)
        self.temporary_pod = None
        return SUCCESS

    def _record_change(self, verb):
        assert verb in self.allowed_changes, "the plugin must not change this"
        self.changes.append(verb)

    def _scale(self, arguments):
        if not self._find(resource_of(arguments[0]), arguments[1]):
            raise KubectlError(f'error: no objects passed to scale statefulsets.apps "{arguments[1]}" not found')
        self._record_change("scale")
        self.set.replicas = int(arguments[-1].removeprefix("--replicas="))
        return SUCCESS

    def _patch_record(self, arguments):
        """Returns the patch."""
        assert arguments[0] == "configmap" and "--type=merge" in arguments
        self._find_named(arguments)
        patch = yaml.safe_load(value_of("-p", arguments))
        answer = self.set.api.patch_record(patch)
        if answer[0] != 200:
            raise server_error(answer)
        return patch

    def _patch(self, arguments):
        self._record_change("patch")
        self._patch_record(arguments)
        return SUCCESS

    def _annotate(self, arguments):
        words = [word for word in arguments if word != "--overwrite"]
        self._find_named(words)
        assert words != arguments or not any("=" in word for word in words), "without --overwrite, the command cannot be repeated"
        self._record_change("annotate")
        return assign(self.set.annotations, words[2:])

    def _set_env(self, arguments):
        assert arguments[0] == "env" and arguments[3] == "-c" and all(fnmatch.fnmatch(name, arguments[4]) for name in ("usher", "usher-init"))
        self._find_named(arguments[1:])
        self._record_change("set")
        return assign(self.set.env, arguments[5:])


def assign(values, words):
    """KEY=VALUE sets a key, and KEY- removes it."""
    for word in words:
        if "=" in word:
            values.update([word.split("=", 1)])
        else:
            values.pop(word.removesuffix("-"), None)
    return SUCCESS
