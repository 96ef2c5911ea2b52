#!/usr/bin/python3
"""portable_shell.py FILE...: reports constructs that fail on macOS, which has bash 3.2 and BSD tools, and then exits with 1."""
import re
import sys

PATTERNS = {
    "needs bash 4 or later": r"\b(mapfile|readarray|coproc|BASHPID|EPOCH(SECONDS|REALTIME)|SRANDOM|globstar|lastpipe|inherit_errexit)\b"
                             r"|\b(declare|local|typeset) -\w*[Agnlu]|\$\{[\w@]+(\[[^]]*\])?(,|\^|@\w\})|\$\{\w+\[-\d|\$\{\w+:[^:}=?+-]+: ?-\d"
                             r"|&>>|\|&|;;?&|\[\[? -v |\bwait -[nfp]|\bread\b[^;|]*(-t ?\d*\.|-\w*[Ni] )|%\([^)]*\)T|\{\w+\}[<>]|\{\d+\.\.\d+\.\.",
    "with `set -u`, bash 3.2 fails on an empty array: write ${a[@]+\"${a[@]}\"}": r'(?<!\]\+")\$\{(\w+\[[@*]\]|[@*])\}',
    "a quoted regular expression is a literal string": r"=~ +[\"']",
    "needs GNU tools": r"\b(readlink -[fem]|sed (-\w+ )*-\w*[irsz]|date( -u)? (-d|--|-I)|date .*%N|grep (-\w+ )*-\w*P|stat -c|mktemp (-d )?(-p|--)|xargs -[rd]"
                       r"|head -[cn] ?-|base64 -w|ps .*--)|(^|[;|&({]) *(timeout|realpath|tac|nproc|flock|setsid) |\bsed (-n )?('[^']*|\"[^\"]*)\\[+?|sSwWbt]",
}
HERE_DOCUMENT = re.compile(r"<<-?'?(\w+)'?")
# The tokens that matter in each context: a command, a command in $( ), a subshell or arithmetic, double quotes, and ${ }.
EXPANSIONS = r"\\.|\$\(|\$\{"
COMMAND = re.compile(EXPANSIONS + r"""|\$'(?:\\.|[^'])*'|'[^']*'|"|<<<|<<-?'?\w+'?|[<>]?\(|\)|(?<![^\s(;])#[^\n]*|(?<![^\s(;])case |\n""", re.S)
TOKENS = {"command": COMMAND, "$(": COMMAND, "(": COMMAND, '"': re.compile(EXPANSIONS + r'|"|\{(?=[^{}"]*,[^{}"]*\})', re.S),
          "${": re.compile(EXPANSIONS + r'|"|\}', re.S)}


def substitution_problems(text):
    """Yields (offset, problem). bash 3.2 finds the end of $( ) by counting parentheses and quotes, without parsing the command."""
    stack, at, terminator = ["command"], 0, None
    while found := TOKENS[stack[-1]].search(text, at):
        token, at, is_nested = found[0], found.end(), "$(" in stack
        if token == "case " and is_nested:
            yield at, "bash 3.2 cannot parse `case` inside $( ): use a function"
            return  # its patterns would confuse this scanner too
        if token[0] == "#" and is_nested and re.search(r"""['"`()]""", token):
            yield at, "bash 3.2 may take a quote or parenthesis in a comment inside $( ) for code"
        elif token[0] == "{" and stack[-3:] == ['"', "$(", '"']:
            yield at, 'bash 3.2 expands {a,b} inside "$( "..." )"'
        elif here := HERE_DOCUMENT.fullmatch(token):
            terminator = here[1]
            if is_nested:
                yield at, "bash 3.2 counts the quotes and parentheses of a here-document inside $( )"
        elif token == "\n" and terminator:
            at, terminator = text.index(f"\n{terminator}\n", at - 1) + len(terminator) + 1, None
        elif (stack[-1], token) in (('"', '"'), ("${", "}"), ("$(", ")"), ("(", ")")):
            stack.pop()
        elif token in ("$(", "<(", ">(", "(", "${", '"'):
            stack.append("$(" if token in ("<(", ">(") else token)
    if stack != ["command"]:
        yield len(text) - 1, f"this check lost track of the syntax, inside {' '.join(stack)}"


def problems(text):
    """Yields (line number, problem)."""
    for number, line in enumerate(text.splitlines(), 1):
        code = re.sub(r"(^|\s)# .*", "", line)
        yield from ((number, problem) for problem, pattern in PATTERNS.items() if re.search(pattern, code))
    yield from ((text.count("\n", 0, offset) + 1, problem) for offset, problem in substitution_problems(text))


if __name__ == "__main__":
    findings = [f"{path}:{number}: {problem}" for path in sys.argv[1:] for number, problem in problems(open(path, encoding="utf-8").read())]
    print(*findings, sep="\n", end="\n" * bool(findings))
    sys.exit(bool(findings))
