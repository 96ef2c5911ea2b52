#!/usr/bin/python3
"""layers.py RULE: which code may include which (docs/architecture.md). Prints each violation, and exits with 1 if there is one.

`layers.py pure-files` prints the files that must be pure, for the rules that read them or their objects.
"""
import fnmatch
import glob
import os
import re
import sys

# Each directory may include those before it. None of them includes a feature.
SHARED = ["reasons", "net", "cluster", "launcher", "util", "settings", "record", "volume", "io", "destructive", "client", "world", "cli"]
# The core, and what is built directly on it. Again, each may include those before it.
CORE = ["member", "status", "server", "admin"]
# An optional feature may include the directories above, and the other features that are named here.
FEATURES = {"backup": [], "restore": ["backup"], "history": ["backup"], "maintain": [], "users": [], "secrets": [], "migrate": [], "import": [],
            "explain": ["migrate"]}
# These connect the features, and see only their entry_points.h.
TABLES = ["agent/command_table.c", "agent/sidecar/task_table.c"]
TOP = ["sidecar", "."]

PURE = ["reasons/*", "net/*", "cluster/*", "*/rules/*"]
PURE_SYSTEM_HEADERS = {"stdbool.h", "stdint.h", "stddef.h", "string.h", "assert.h", "limits.h"}
# The launcher links only libc, and the sources of these headers.
LAUNCHER_MAY_INCLUDE = {"net/url.h", "cluster/duration.h", "cluster/version.h", "cluster/etcd_flags.h"}
# This code runs in the simulator, so it reaches etcd and Kubernetes only through `struct world`. Entry points create that.
SIMULATED = ["member/*", "admin/*", "restore/*", "maintain/*", "migrate/*", "import/*", "*_task.c"]
ENTRY_POINTS = "*_command.c"

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')


def sources() -> list[str]:
    return sorted(glob.glob("agent/**/*.[ch]", recursive=True) + glob.glob("include/**/*.h", recursive=True))


def name_of(path: str) -> str:
    """The path below agent/ or include/usher/, which mirror each other."""
    return re.sub(r"^(agent|include/usher)/", "", path)


def directory_of(path: str) -> str:
    return name_of(path).split("/")[0] if "/" in name_of(path) else "."


def matches(path: str, patterns: list[str]) -> bool:
    return any(fnmatch.fnmatch(name_of(path), pattern) for pattern in patterns)


def is_common(path: str) -> bool:
    """True for a header that any file may include, such as usher/compiler.h."""
    return os.path.dirname(path) == "include/usher"


def includes(path: str) -> list[tuple[int, str]]:
    """Returns each include's line, and its path if it is one of our files, else its name."""
    found = []
    with open(path, encoding="utf-8") as file:
        for number, line in enumerate(file, 1):
            if match := INCLUDE.match(line):
                places = [os.path.normpath(os.path.join(root, match[2])) for root in (os.path.dirname(path), "include", "agent")]
                found.append((number, next((place for place in places if os.path.isfile(place)), match[2])))
    return found


def directories_below(directory: str) -> list[str]:
    order = SHARED + CORE
    if directory in order:
        return order[:order.index(directory)]
    return order + (FEATURES[directory] if directory in FEATURES else TOP[:TOP.index(directory)])


def objection(path: str, target: str) -> str:
    """Says why `path` may not include our header `target`. Empty if it may."""
    ours, theirs = directory_of(path), directory_of(target)
    if is_common(target):
        return ""
    if is_common(path):
        return "every file may include this header, so it includes no directory"
    if path.startswith("include/") and not target.startswith("include/"):
        return "a public header includes a private one"
    if ours == theirs:
        return ""
    if not target.startswith("include/"):
        return f"that header is private to {theirs}/"
    if ours == "launcher":
        return "" if name_of(target) in LAUNCHER_MAY_INCLUDE else "the launcher links only libc"
    if os.path.basename(target) == "entry_points.h":
        return "" if path in TABLES else "only the central tables include another directory's entry points"
    if theirs not in directories_below(ours):
        return f"{ours}/ may not depend on {theirs}/"
    if theirs in ("client", "world") and matches(path, SIMULATED) and not matches(path, [ENTRY_POINTS]):
        return "this code reaches etcd and Kubernetes only through `struct world`"
    return ""


def check_layers() -> list[str]:
    problems, used_elsewhere = [], set()
    for path in sources():
        if directory_of(path) not in [*SHARED, *CORE, *FEATURES, *TOP]:
            problems.append(f"{path}: add {directory_of(path)}/ to {sys.argv[0]}")
            continue
        for number, target in includes(path):
            if not os.path.isfile(target):
                continue
            if why := objection(path, target):
                problems.append(f"{path}:{number}: includes {target}: {why}")
            if directory_of(path) != directory_of(target) or path.startswith("include/"):
                used_elsewhere.add(target)
    problems += [f"{path}: no other directory uses it, so move it to agent/{name_of(path)}"
                 for path in sources() if path.startswith("include/") and path not in used_elsewhere and not is_common(path)]
    return problems


def text_of(path: str) -> str:
    with open(path, encoding="utf-8") as file:
        return file.read()


def check_optional_tasks() -> list[str]:
    """The loop can limit a feature's task only if its row says so, and it asks for its deadlines."""
    problems, table = [], text_of("agent/sidecar/task_table.c")
    for path in sources():
        text = text_of(path)
        tasks = re.findall(r"^const struct sidecar_task (\w+)", text, re.M) if directory_of(path) != "member" else []
        problems += [f"{path}: the row of {task} lacks TASK_OPTIONAL" for task in tasks if not re.search(rf"&{task},.*TASK_OPTIONAL", table)]
        if tasks and re.search(r"\bdeadline_(in_ms|never)\(", text):
            problems.append(f"{path}: an optional task takes its deadlines from usher_deadline()")
    return problems


def pure_files() -> list[str]:
    return [path for path in sources() if matches(path, PURE)]


def check_purity() -> list[str]:
    return [f"{path}:{number}: is pure, and includes {target}" for path in pure_files() for number, target in includes(path)
            if target not in PURE_SYSTEM_HEADERS and not (os.path.isfile(target) and (is_common(target) or matches(target, PURE)))]


def main() -> int:
    if sys.argv[1] == "pure-files":
        print("\n".join(pure_files()))
        return 0
    problems = {"layers": check_layers, "purity": check_purity, "optional-tasks": check_optional_tasks}[sys.argv[1]]()
    print("\n".join(problems))
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
