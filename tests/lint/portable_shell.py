#!/usr/bin/python3
"""portable_shell.py FILE...: reports constructs that fail on macOS, which has bash 3.2 and BSD tools, and then exits with 1.

In Markdown it checks the sh blocks and the inline code. In the templates of a chart's notes it checks the indented lines.
"""
import re
import sys

PATTERNS = {
    "needs bash 4 or later": r"\b(mapfile|readarray|coproc|BASHPID|EPOCH(SECONDS|REALTIME)|SRANDOM|globstar|lastpipe|inherit_errexit)\b"
                             r"|\b(declare|local|typeset) -\w*[Agnlu]|\$\{[\w@]+(\[[^]]*\])?(,|\^|@\w\})|\$\{\w+\[-\d|\$\{\w+:[^:}=?+-]+: ?-\d"
                             r"|&>>|\|&|;;?&|\[\[? -v |\bwait -[nfp]|\bread\b[^;|]*(-t ?\d*\.|-\w*[Ni] )|%\([^)]*\)T|\{\w+\}[<>]|\{\d+\.\.\d+\.\.",
    "with `set -u`, bash 3.2 fails on an empty array: write ${a[@]+\"${a[@]}\"}": r'(?<!\]\+")\$\{(\w+\[[@*]\]|[@*])\}',
    "a quoted regular expression is a literal string": r"=~ +[\"']",
    "needs GNU tools": r"\b(readlink -[fem]|sed (-\w+ )*(-[nE]*(i(?!\.)|[rsz])|--)|date( -u)? (-d|--|-I)|date .*%N|grep (-\w+ )*-\w*P|stat (-c|--)"
                       r"|mktemp (-d )?(-p|--)|xargs (-\w+ )*(-[rda]|--)|head -[cn] ?-|base64 (-d )?(-w|--wrap)|ps .*--)"
                       r"|(^|[;|&({]|\b(then|do|sudo)) *(timeout|realpath|tac|nproc|flock|setsid) |\bsed (-[ne] |-i\S* )*('[^']*|\"[^\"]*)\\[+?|sSwWbt]",
    "macOS has no sha256sum: fall back to `shasum -a 256` on the same line": r"^(?!.*\bshasum\b).*\bsha256sum\b",
}


def documented_commands(path, text):
    """Yields (line number, command)."""
    fence = None
    for number, line in enumerate(text.splitlines(), 1):
        if path.endswith(".tpl"):
            yield number, re.sub(r"\{\{.*?\}\}", "", line) if line.startswith("  ") else ""
        elif line.lstrip().startswith("```"):
            fence = line.strip()[3:] if fence is None else None
        elif fence == "sh" or (fence == "console" and line.startswith("$ ")):
            yield number, line.removeprefix("$ ")
        elif fence is None:
            yield from ((number, code) for code in re.findall(r"`([^`]*)`", line) if " " in code)


def problems(path, text):
    """Yields (line number, problem)."""
    is_document = path.endswith((".md", ".tpl"))
    for number, line in documented_commands(path, text) if is_document else enumerate(text.splitlines(), 1):
        code = re.sub(r"(^|\s)# .*", "", line)
        yield from ((number, problem) for problem, pattern in PATTERNS.items() if re.search(pattern, code))


if __name__ == "__main__":
    findings = [f"{path}:{number}: {problem}" for path in sys.argv[1:] for number, problem in problems(path, open(path, encoding="utf-8").read())]
    print(*findings, sep="\n", end="\n" * bool(findings))
    sys.exit(bool(findings))
