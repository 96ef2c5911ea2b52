"""Parses the --help of etcd-usher, for the man page and docs/reference/."""
import functools
import re
import subprocess
from dataclasses import dataclass, field, replace

OWN_FLAGS = "flags"  # the heading of a command's own flags; shared flags have headings such as "S3 flags"


@dataclass
class Command:
    name: str
    summary: str
    group: str


@dataclass
class Flag:
    term: str  # "--keep N"
    text: str
    variables: list[str]
    group: str
    commands: list[str] = field(default_factory=list)

    @property
    def name(self) -> str:
        return self.term.split()[0]


@functools.cache
def help_of(*command: str) -> str:
    return subprocess.run([*command, "--help"], check=True, capture_output=True, text=True).stdout


def sections_of(text: str) -> dict[str, str]:
    """The indented lines below each heading."""
    return dict(re.findall(r"^(\S.*):\n((?:  .*\n)+)", text, re.M))


def items_of(section: str) -> list[tuple[str, str]]:
    """Terms and their texts, with wrapped lines joined."""
    return re.findall(r"^  (\S.*?) {2,}(\S.*)$", re.sub(r"\n {3,}", " ", section), re.M)


def commands_of(program: str) -> list[Command]:
    sections = sections_of(help_of(program))
    return [Command(name, summary, group) for group in sections if "commands" in group for name, summary in items_of(sections[group])]


def flags_of(program: str, command: str) -> list[Flag]:
    flags = []
    for group, section in sections_of(help_of(program, command)).items():
        for term, text in items_of(section) if group.endswith("flags") else []:
            found = re.fullmatch(r"(.*) \[(USHER_.*)\]", text)
            flags.append(Flag(term, found[1], found[2].split(", "), group) if found else Flag(term, text, [], group))
    return flags


def all_flags(program: str) -> list[Flag]:
    """Each meaning of each flag, with the commands in which it has that meaning. Its group is the shared one, if any command lists it there."""
    flags: dict[tuple[str, str], Flag] = {}
    groups: dict[str, str] = {}
    for command in commands_of(program):
        for flag in flags_of(program, command.name):
            flags.setdefault((flag.name, flag.text), flag).commands.append(command.name)
            if flag.group != OWN_FLAGS:
                groups[flag.name] = flag.group
    return [replace(flag, group=groups.get(flag.name, OWN_FLAGS)) for flag in flags.values()]
