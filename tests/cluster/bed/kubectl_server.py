"""A `kubectl` program that passes each call to the test's process. The fake kubectl and the stub of tests/packages answer there."""
import contextlib
import dataclasses
import marshal
import socket
import sys
import threading

from .kubectl_reads import KubectlError

# It imports only built-in modules, because a test starts it hundreds of times.
CLIENT = f"""#!{sys.executable} -IS
import _signal, _socket, marshal, posix, sys
if _signal.getsignal(_signal.SIGINT) is _signal.default_int_handler:
    _signal.signal(_signal.SIGINT, _signal.SIG_DFL)
arguments = sys.argv[1:]
server = _socket.socket(_socket.AF_UNIX)
server.connect(%r)
server.sendall(marshal.dumps((arguments, sys.stdin.buffer.read() if "-i" in arguments or "-f" in arguments else b"", posix.environ, posix.getpid())))
server.shutdown(_socket.SHUT_WR)
reply = marshal.loads(open(server.detach(), "rb").read())
if isinstance(reply, dict):  # a command to run here, so that its output is not held back
    import os
    os.execvpe(reply["command"][0], reply["command"], reply["env"])
code, out, err = reply
sys.stderr.buffer.write(err)
sys.stderr.flush()
sys.stdout.buffer.write(out)
sys.exit(code)
"""
SUCCESS = 0, b"", b""


def streamed(command, env):
    """A reply for which kubectl becomes this command."""
    return {"command": list(map(str, command)), "env": env}


@dataclasses.dataclass
class Call:
    flags: dict  # the global flags before the verb, with their values
    verb: str
    arguments: list
    stdin: bytes  # empty without -i and -f
    environment: dict  # in bytes
    pid: int

    @classmethod
    def parse(cls, words, *rest):
        flags = {}
        while words[0].startswith("-"):
            if words[0] in ("--context", "--namespace", "-n"):
                name, value, *words = words
            else:
                (name, _, value), words = words[0].partition("="), words[1:]
            flags["--namespace" if name == "-n" else name] = value
        return cls(flags, words[0], words[1:], *rest)


class KubectlServer:
    """Writes the program into `folder`. A subclass defines reply_to(call), which returns (exit code, stdout, stderr) or streamed().

    `errors` lists the calls for which that has raised an unexpected exception. The plugin takes those for ordinary failures of kubectl."""

    def __init__(self, folder):
        self.folder, self.errors = folder, []
        (folder / "kubectl").write_text(CLIENT % str(folder / "socket"))
        (folder / "kubectl").chmod(0o755)
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(str(folder / "socket"))
        self.listener.listen()
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):  # the listener is closed
            while True:
                threading.Thread(target=self._serve, args=(self.listener.accept()[0],), daemon=True).start()

    def _serve(self, connection):
        with connection, connection.makefile("rb") as reader, contextlib.suppress(OSError, EOFError):  # kubectl was killed
            connection.sendall(marshal.dumps(self._reply(marshal.loads(reader.read()))))

    def _reply(self, request):
        try:
            return self.reply_to(Call.parse(*request))
        except KubectlError as error:
            return 1, b"", f"{error}\n".encode()
        except Exception as error:
            self.errors.append(f"kubectl {' '.join(request[0])}: {error!r}")
            return 1, b"", b""
