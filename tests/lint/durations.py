#!/usr/bin/python3
"""Fails for a duration constant in pure code that has no comment, on its line or directly above, to say what it depends on."""
import pathlib
import re
import sys

from layers import pure_files

DURATION = re.compile(r"(?:#define +|(?:^|[{,]|\bconst \w+) *)([A-Z][A-Z0-9_]*_(?:US|MS|S|SECONDS|MINUTES|HOURS|DAYS))(?: = | +[(\dA-Z])")
PREFLIGHT = "preflight"  # its limits are thresholds for advice, and nothing waits for them


def main() -> int:
    failed = False
    for path in map(pathlib.Path, pure_files()):
        lines = [] if path.name.startswith(PREFLIGHT) else path.read_text(encoding="utf-8").splitlines()
        for number, (above, line) in enumerate(zip(["", *lines], lines), 1):
            found = DURATION.search(line)
            is_explained = "/*" in line or (above.endswith("*/") and above.lstrip().startswith(("/*", "*")))
            if found and not is_explained:
                print(f"{path}:{number}: say in a comment what {found.group(1)} depends on")
                failed = True
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
