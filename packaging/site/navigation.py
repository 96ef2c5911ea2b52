"""mkdocs hook: selects the site's files from the whole repository, and derives the navigation from the index.

Each `## Section` of the index is a section of the navigation. The links to pages in its table are its entries. A page appears once, at its first link.
"""
import logging
import posixpath
import re
import subprocess
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files

ROOT = Path(__file__).resolve().parents[2]
HOME, INDEX = "README.md", "docs/README.md"
UNLISTED = {
    "docs/operations.md",  # only redirects the readers of older messages
    "docs/rotate-manually.md",  # likewise
    "docs/older-builds.md",  # concerns only the first builds
}

log = logging.getLogger("mkdocs.navigation")


def site_files() -> list[str]:
    listing = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "*.md", "*.png", "*.svg", "packaging/site/*.css"],
                             cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True, timeout=60).stdout
    return sorted({path for path in listing.split("\0") if not path.startswith(".") and (ROOT / path).is_file()})


def sections_of(index: str) -> dict[str, dict[str, str]]:
    """Returns the title of each page by its path in the repository, for each section."""
    sections: dict[str, dict[str, str]] = {}
    seen = {HOME, INDEX}
    for heading, body in re.findall(r"^## ([^\n]+)\n(.*?)(?=^## |\Z)", index, re.M | re.S):
        rows = "\n".join(re.findall(r"^\|.*", body, re.M))
        for title, target in re.findall(r"\[([^\]]+)\]\(([^):#]+\.md)(?:#[^)]*)?\)", rows):
            path = posixpath.normpath(posixpath.join(posixpath.dirname(INDEX), target))
            if path not in seen:
                seen.add(path)
                sections.setdefault(heading, {})[path] = title.replace("`", "")
    return sections


def on_files(files: Files, config: MkDocsConfig) -> Files:
    paths = site_files()
    sections = sections_of((ROOT / INDEX).read_text(encoding="utf-8"))
    listed = {HOME, INDEX, *UNLISTED}.union(*sections.values())
    for path in paths:
        if path.startswith("docs/") and path.endswith(".md") and path not in listed:
            log.warning("%s is missing from the navigation: link to it from a table in %s", path, INDEX)
    config["nav"] = [{"Home": HOME}, {"All pages by task": INDEX},
                     *({heading: [{title: path} for path, title in pages.items()]} for heading, pages in sections.items())]
    of_theme = [file for file in files if not Path(file.abs_src_path).is_relative_to(config.docs_dir)]
    return Files(of_theme + [File(path, str(ROOT), config.site_dir, config.use_directory_urls) for path in paths])
