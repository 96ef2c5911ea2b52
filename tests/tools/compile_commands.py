"""compile_commands.py SOURCES COMMAND [SOURCES COMMAND...]: prints a compilation database (`make compile_commands.json`).

SOURCES is a list of C files, and COMMAND is the shell command that compiles each of them. In COMMAND, {dir} stands for the file's directory.
A file that is listed twice keeps its first command."""
import json
import os
import shlex
import sys

# clang 14 refuses these options of gcc. They affect only code generation.
GCC_ONLY = ("-ftrivial-auto-var-init=", "-fstrict-flex-arrays=")


def main(arguments):
    if not arguments or len(arguments) % 2:
        sys.exit(__doc__)
    entries = {}
    for sources, command in zip(arguments[::2], arguments[1::2]):
        words = [word for word in shlex.split(command) if not word.startswith(GCC_ONLY)]
        for source in sources.split():
            own = [word.replace("{dir}", os.path.dirname(source)) for word in words]
            entries.setdefault(source, {"directory": os.getcwd(), "file": source, "arguments": [*own, "-c", source]})
    print("[\n" + ",\n".join(map(json.dumps, entries.values())) + "\n]")


if __name__ == "__main__":
    main(sys.argv[1:])
