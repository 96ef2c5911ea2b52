"""A kubectl for one simulated StatefulSet, and the real plugin on top of it."""
import contextlib
import copy
import dataclasses
import json
import marshal
import os
import signal
import socketserver
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from . import jsonpath
from .bed import ROOT
from .process import DIE_WITH_PARENT, wait_until

PLUGIN = ROOT / "plugin/kubectl-usher"
CLIENT = f"""#!{sys.executable} -IS
import marshal, os, socket, sys
arguments = sys.argv[1:]
with socket.socket(socket.AF_UNIX) as server:
    server.connect(%r)
    server.sendall(marshal.dumps((arguments, sys.stdin.buffer.read() if "-i" in arguments or "apply" in arguments else b"")))
    server.shutdown(socket.SHUT_WR)
    reply = marshal.loads(server.makefile("rb").read())
if isinstance(reply, dict):  # a command to run here, so that its output is not held back
    os.execvpe(reply["command"][0], reply["command"], reply["env"])
code, out, err = reply
sys.stdout.buffer.write(out)
sys.stderr.buffer.write(err)
sys.exit(code)
"""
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
                                            env={"PATH": f"{kubectl.folder}:{os.environ['PATH']}"}, start_new_session=True)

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


class Kubectl:
    """A test may set these at any time:

    plugin           the plugin to run
    allowed_changes  the verbs that may change the StatefulSet, its pods or its record. Any other one fails the test
    forbidden        the kinds of objects that `get` may not read
    upload_limit     the number of bytes after which `exec -i` loses its input, without an error
    """

    def __init__(self, stateful_set):
        self.set, self.folder, self.plugin = stateful_set, stateful_set.folder, PLUGIN
        self.allowed_changes, self.forbidden, self.upload_limit = set(), set(), None
        self.changes, self.answers, self.errors, self.runs, self.temporary_pod = [], [], [], [], None
        (self.folder / "kubectl").write_text(CLIENT % str(self.folder / "socket"))
        (self.folder / "kubectl").chmod(0o755)
        self.server = socketserver.ThreadingUnixStreamServer(str(self.folder / "socket"), self._serve)
        self.server.daemon_threads = True
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        for run in self.runs:
            run.signal(signal.SIGKILL)
            run.process.wait()
        self.server.shutdown()
        self.server.server_close()

    def start_usher(self, *arguments, stdin=subprocess.DEVNULL):
        return PluginRun(self, arguments, stdin)

    def usher(self, *arguments):
        """Runs `kubectl usher ARGUMENTS` to its end."""
        return self.start_usher(*arguments).wait()

    def _serve(self, connection, *_):
        with connection.makefile("rb") as reader:
            arguments, stdin = marshal.loads(reader.read())
        flags = {}
        while arguments[0] in ("--context", "--namespace", "-n"):
            flags[arguments[0]], arguments = arguments[1], arguments[2:]
        try:
            reply = self._in_namespace(flags.get("--namespace"))._run(arguments[0], arguments[1:], stdin)
        except Exception as error:  # the plugin would take it for an ordinary failure of kubectl
            self.errors.append(f"kubectl {' '.join(arguments)}: {error!r}")
            reply = 1, b"", b""
        with contextlib.suppress(OSError):  # the test has killed the plugin
            connection.sendall(marshal.dumps(reply))

    def _in_namespace(self, namespace):
        return self

    def _run(self, verb, arguments, stdin):
        if verb == "exec":
            return self._exec(arguments, stdin[:self.upload_limit])
        if verb == "get" and arguments[0] in self.forbidden:
            return 1, b"", b"Error from server (Forbidden)\n"
        if verb == "rollout":
            self.set.wait_ready()
        elif verb in ("apply", "wait") or arguments[:2] == ["pod", TEMPORARY_POD]:
            self._manage_temporary_pod(verb, stdin)
        elif verb not in ("get", "config", "logs"):
            self._change(verb, arguments)
        return 0, (self._get(arguments) if verb == "get" else self.set.namespace if verb == "config" else "").encode(), b""

    def _get(self, arguments):
        kind, name, template = arguments[0], arguments[1], arguments[-1].split("=", 1)[1]
        if kind == "secret":
            return self.set.secret[template.split('"')[1]]
        if kind == "pods":
            return jsonpath.render(template, {"items": list(filter(None, (self.set.find("pods", pod.name) for pod in self.set.pods)))})
        if kind == "configmap":
            found = self.set.api.config_map if name == self.set.api.config_map["metadata"]["name"] else None
        else:
            found = self.set.find(f"{kind}s", name)
        return jsonpath.render(template, found) if found else ""

    def _exec(self, arguments, stdin):
        name, container, words = arguments[arguments.index("-c") - 1], arguments[arguments.index("-c") + 1], arguments[arguments.index("--") + 2:]
        pod = next((pod for pod in self.set.pods if pod.name == name), None)
        if name == TEMPORARY_POD and self.temporary_pod:
            done = self.set.exec(self.temporary_pod, *words, stdin=stdin)
        elif self.set.agent_container(pod) == container:
            done = self.set.exec(pod, *words, stdin=stdin)
        else:
            return 1, b"", f'error: unable to upgrade connection: container not found ("{container}")\n'.encode()
        if words[0] == "restore" and done.stdout.startswith(b"{"):
            self.answers.append(json.loads(done.stdout))
        return done.returncode, done.stdout, done.stderr + (f"command terminated with exit code {done.returncode}\n".encode() if done.returncode else b"")

    def _manage_temporary_pod(self, verb, manifest):
        """It has the name and the settings of the first pod, an empty volume, and no etcd."""
        if verb == "delete":
            self.temporary_pod = None
        elif verb == "apply":
            assert json.loads(manifest)["metadata"]["name"] == TEMPORARY_POD
            pod = copy.copy(self.set.pods[0])
            pod.folder = Path(tempfile.mkdtemp(dir=self.folder))
            pod.data, pod.plan, pod.env_extra = pod.folder / "data", pod.folder / "plan", {}
            pod.data.mkdir()
            pod.new_life()
            pod.env_extra = self.set.environment(pod)
            self.temporary_pod = pod

    def _change(self, verb, arguments):
        assert verb in self.allowed_changes, "the plugin must not change this"
        self.changes.append(verb)
        if verb == "scale":
            self.set.replicas = int(arguments[-1].removeprefix("--replicas="))
        elif verb == "patch":
            with self.set.api.lock:
                self.set.api.write_record({**self.set.record, "permit": arguments[-1].split("permit: ")[1].rstrip("}")})
        else:
            values = {"set": self.set.env, "annotate": self.set.annotations}[verb]
            for argument in arguments[arguments.index("etcd") + 1:]:
                if "=" in argument:
                    values.update([argument.split("=", 1)])
                elif argument.endswith("-"):
                    values.pop(argument[:-1], None)
