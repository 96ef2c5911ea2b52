#!/usr/bin/python3
"""house.py RULE: the rules of the house that a reader of text can hold. Prints each breach as file:line: text; ends with 1 when there was one."""
import os
import re
import subprocess
import sys

# What is forbidden, and what to use instead.
BANNED = {
    "strcpy": "bounded_text", "strncpy": "bounded_text", "strcat": "bounded_text", "strncat": "bounded_text", "stpcpy": "bounded_text",
    "sprintf": "snprintf or bounded_text", "vsprintf": "vsnprintf", "gets": "fgets", "atoi": "strtoull with its checks",
    "atol": "strtoull with its checks", "atoll": "strtoull with its checks", "atof": "strtod with its checks", "strtok": "strcspn",
    "strtok_r": "strcspn", "system": "nothing: no shell is ever started", "popen": "nothing: no shell is ever started",
    "tmpnam": "mkstemp", "mktemp": "mkstemp", "tempnam": "mkstemp", "alloca": "a bounded array", "rand": "getrandom",
    "srand": "getrandom", "random": "getrandom", "gethostbyname": "getaddrinfo", "inet_addr": "inet_pton", "asctime": "utc_time_text",
    "strftime": "utc_time_text", "strptime": "utc_time_read", "ctime": "utc_time_text", "localtime": "gmtime_r", "gmtime": "gmtime_r", "vfork": "fork or posix_spawn", "signal": "sigaction (signal(X, SIG_IGN) and SIG_DFL are fine)",
    "setjmp": "a return value", "longjmp": "a return value",
}

# The one file that wraps a banned function for the others.
WRAPPED_IN = {"strftime": "agent/util/utc_time.c", "strptime": "agent/util/utc_time.c"}

# The scanf family splits bounded words; numbers it reads without seeing overflow, and a word without a width it writes without end.
SCANF = re.compile(r'\bf?s?scanf\s*\([^"]*"(?:\\.|[^"\\])*?%(?:\d*(?:hh|ll|[hljzt])?[diouxXeEfg]|s|\[)')
HARMLESS_SIGNAL = re.compile(r"\bsignal\s*\(\s*SIG\w+,\s*SIG_(IGN|DFL)\s*\)")

FUNCTION_LINES, FILE_LINES = 75, 1000      # about a screen, and one job: what is a little over is told as a note, not refused
FUNCTION_NOTE, FILE_NOTE = 60, 900


def files(*roots, endings=(".c", ".h")):
    for root in roots:
        for folder, _, names in sorted(os.walk(root)):
            for name in sorted(names):
                if name.endswith(endings):
                    yield os.path.join(folder, name)


def read(path):
    with open(path, encoding="utf-8") as source:
        return source.read()


def code_of(text):
    """The text with comments and the insides of literals blanked, line for line."""
    def blank(match):
        piece = match.group(0)
        if piece[0] in "\"'":
            return piece[0] + " " * (len(piece) - 2) + piece[-1]
        return re.sub(r"[^\n]", " ", piece)
    return re.sub(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'', blank, text, flags=re.S)


def banned():
    pattern = re.compile(r"(?<![\w.>])(" + "|".join(BANNED) + r")\s*\(")
    breaches = []
    for path in files("agent", "include"):
        text = read(path)
        for number, line in enumerate(code_of(text).splitlines(), 1):
            for found in pattern.finditer(HARMLESS_SIGNAL.sub("", line)):
                if WRAPPED_IN.get(found.group(1)) == path:
                    continue
                breaches.append(f"{path}:{number}: {found.group(1)}(): use {BANNED[found.group(1)]}")
        for number, line in enumerate(text.splitlines(), 1):
            if SCANF.search(line):
                breaches.append(f"{path}:{number}: scanf without a width, or for a number: use strtoull with its checks")
    return breaches


def length():
    breaches, notes = [], []
    for path in files("agent", "include"):
        lines = code_of(read(path)).splitlines()
        for limit, out in ((FILE_LINES, breaches), (FILE_NOTE, notes)):
            if len(lines) > limit:
                out.append(f"{path}: {len(lines)} lines (at most {FILE_LINES})")
                break
        begin = None
        for number, line in enumerate(lines, 1):
            if line.startswith("{"):
                begin = number
            elif line.startswith("}") and begin:
                size, previous = number - begin + 1, lines[begin - 2].strip()
                if line.rstrip() == "}" and size > FUNCTION_LINES:
                    breaches.append(f"{path}:{begin - 1}: {size} lines (at most {FUNCTION_LINES}): {previous}")
                elif line.rstrip() == "}" and size > FUNCTION_NOTE:
                    notes.append(f"{path}:{begin - 1}: {size} lines: {previous}")
                begin = None
    for note in notes:
        print("note:", note)
    return breaches


def tracked():
    listed = subprocess.run(["git", "ls-files", "--cached", "--others", "--exclude-standard"], capture_output=True, text=True, check=False)
    names = listed.stdout.split("\n") if listed.returncode == 0 else list(files(".", endings=""))
    return [name for name in names if name and os.path.isfile(name)]


def whitespace():
    breaches = []
    for path in tracked():
        if path == "LICENSE" or path.startswith("tests/wire/") or path.endswith((".age", ".bin", ".wal", ".patch", ".diff", ".png", ".svg")):
            continue                        # not ours to lay out: a licence, recorded bytes, patches
        with open(path, "rb") as source:
            data = source.read()
        if b"\0" in data:
            continue
        for number, line in enumerate(data.split(b"\n"), 1):
            if line.endswith((b" ", b"\t", b"\r")):
                breaches.append(f"{path}:{number}: blank at the end of the line")
            if b"\t" in line and not path.endswith(("Makefile", "debian/rules", ".mk", ".go", "go.mod", ".tsv", "build-etcd")):
                breaches.append(f"{path}:{number}: tab")
        if data and not data.endswith(b"\n"):
            breaches.append(f"{path}: no newline at the end")
    return breaches


def headings(path):
    """As a link names them."""
    plain = (re.sub(r"[^\w -]", "", heading.strip().lower()) for heading in re.findall(r"^#+ (.*)$", read(path), re.M))
    return {heading.replace(" ", "-") for heading in plain} | set(re.findall(r'<a id="([^"]+)">', read(path)))


def names():
    """Every path that a document names exists, relative to the document or to the root, and so does every heading that it links to."""
    breaches = []
    for path in tracked():
        if not path.endswith(".md"):
            continue
        inside = False
        for number, line in enumerate(read(path).splitlines(), 1):
            if line.lstrip().startswith("```"):
                inside = not inside
            if inside:
                continue
            for name, heading in re.findall(r"\]\(([^):#\s]*)#([^)\s]+)\)", line):
                target = os.path.join(os.path.dirname(path), name) if name else path
                if os.path.exists(target) and heading not in headings(target):
                    breaches.append(f"{path}:{number}: {target} has no heading #{heading}")
            links = re.findall(r"\]\(([^)#\s]+)(?:#[^)]*)?\)", line)
            paths = re.findall(r"`((?:agent|include|tests|docs|charts|manifests|\.ci)/[\w./*-]*\w[\w./*-]*)`", line)
            for name in [link for link in links if ":" not in link] + paths:
                name = name.split("*")[0]
                if not os.path.exists(os.path.join(os.path.dirname(path), name)) and not os.path.exists(name) \
                        and not os.path.isdir(os.path.dirname(name)):
                    breaches.append(f"{path}:{number}: there is no {name}")
                elif "*" not in line and not os.path.exists(os.path.join(os.path.dirname(path), name)) and not os.path.exists(name):
                    breaches.append(f"{path}:{number}: there is no {name}")
    return breaches


def main():
    rules = {"banned": banned, "length": length, "whitespace": whitespace, "names": names}
    breaches = rules[sys.argv[1]]()
    print("\n".join(breaches))
    sys.exit(1 if breaches else 0)


main()
