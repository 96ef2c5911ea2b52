"""The output of `make demo`: numbered steps, commands with their output, and results."""
import re
import textwrap

COLUMNS = 110
INDENT = "   "
# Parts of a command's output that distract from the demo, and the line that replaces each.
TRIMMED = (
    (r"^(warning +etcd \d.*\n((seen|next| ).*\n)*)+", "[not shown: warnings about known bugs of this etcd release]\n"),
    (r"^(  put  create .*\n)+", "[not shown: a sample of the keys]\n"),
    (r"^only \d+ keys of each kind are shown.*\n", ""),
)


def paragraph(text, first="", rest=""):
    print(textwrap.fill(text, COLUMNS, initial_indent=first, subsequent_indent=rest, break_on_hyphens=False, break_long_words=False), flush=True)


def heading(number, title):
    print(f"\n{number}. {title}", flush=True)


def note(text):
    paragraph(text, INDENT, INDENT)


def log_line(member, text):
    paragraph(text, f"{INDENT}{member} log: ", INDENT + " " * len(f"{member} log: "))


def command(member, words):
    print(f"{INDENT}{member}$ {' '.join(words)}", flush=True)


def output(text):
    for pattern, replacement in TRIMMED:
        text = re.sub(pattern, replacement, text, flags=re.M)
    for line in filter(str.strip, text.splitlines()):
        paragraph(line, INDENT + "  ", INDENT + "    ")


def result(text):
    paragraph(text, f"{INDENT}OK: ", INDENT + "    ")
