#!/usr/bin/python3
"""Checks that each field of struct usher is assigned only by its owner. Prints each violation, and exits with 1 if there is one.

The check is textual: it finds assignments, increments, and the destinations of memcpy, snprintf and the like, but not writes through other pointers.
"""
import fnmatch
import glob
import re
import sys

HEADER = "include/usher/member/usher.h"
OBSERVE = "member/*/observe*.c"
# The files under agent/ that may write each field. usher_init() sets the initial values of all.
OWNERS = {
    "settings": [], "world": [], "record_store": [],
    "observed": [OBSERVE],
    "applied": ["member/join/apply.c"],
    "progress": ["member/join/join_loop.c"],
    "other_learner": ["member/usher.c", "member/tasks/iteration.c"],
    "advice": ["member/restore/restore_advice.c"],
    "restore_wait": ["member/restore/restore_deadline.c"],
    "call_limit": ["sidecar/optional_task.c"],
    "question": ["member/join/question.c"],
    "is_sidecar": ["sidecar/loop.c"],
    "has_seen_other_site": ["member/tasks/reconcile.c", "member/tasks/iteration.c"],
    # The last observation. An admin command adjusts its own instance.
    "view": [OBSERVE, "admin/*", "restore/*", "migrate/*", "maintain/defrag.c"],
    "facts": [OBSERVE, "migrate/preflight.c"],
    "record": [OBSERVE, "member/join/apply_record.c", "migrate/migrate.c", "restore/restore_watch.c"],
    "edited": [OBSERVE, "member/join/apply_record.c"],
    "state_file": [OBSERVE, "member/join/apply*.c"],
    "state_file_status": [OBSERVE, "member/join/apply_state.c"],
    # Statistics, which no decision reads.
    "counters": ["member/*", "*_task.c"],
}

FIELD = r"\busher(?:->|\.)(\w+)"
WRITES = [re.compile(pattern) for pattern in (
    FIELD + r"(?:\.\w+|\[[^]]*\])*\s*(?:[-+*/|&^]?=(?!=)|\+\+|--)",
    r"(?:\+\+|--)(?:\w+(?:->|\.))*" + FIELD,
    r"\b(?:memcpy|memmove|memset|snprintf|text_append|message_set\w*)\(\s*&?(?:\w+(?:->|\.))*" + FIELD,
)]
COMMENT = r"/\*.*?\*/"
INITIALIZER = r"^void usher_init\(.*?^}"


def read_without(path: str, pattern: str) -> str:
    """Returns the file without the matches of `pattern`, but with their line breaks."""
    with open(path, encoding="utf-8") as file:
        return re.sub(pattern, lambda match: "\n" * match[0].count("\n"), file.read(), flags=re.S | re.M)


def declared_fields() -> list[str]:
    body = read_without(HEADER, COMMENT).partition("\nstruct usher {")[2].partition("\n};")[0]
    return re.findall(r"(\w+)(?:\[[^]]*\])?[,;]", re.sub(r"\{.*?\}", "", body, flags=re.S))


def main() -> int:
    problems = [f"{HEADER}: {field} is in only one of struct usher and OWNERS" for field in sorted(set(declared_fields()) ^ set(OWNERS))]
    for path in sorted(glob.glob("agent/**/*.[ch]", recursive=True)):
        code = read_without(path, f"{COMMENT}|{INITIALIZER}")
        for write in (match for pattern in WRITES for match in pattern.finditer(code)):
            if not any(fnmatch.fnmatch(path, "agent/" + owner) for owner in OWNERS.get(write[1], [])):
                line = code.count("\n", 0, write.start()) + 1
                problems.append(f"{path}:{line}: writes usher->{write[1]}, which this file does not own")
    for problem in problems:
        print(problem)
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
