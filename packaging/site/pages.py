"""mkdocs hook: renders each page as GitHub does, resolves and checks its links, and adds each reason to the search index.

The pages are written for GitHub. mkdocs's own parser reads their nested lists, and code in their tables, differently, so GitHub's parser replaces it.
"""
import html
import json
import logging
import posixpath
import re
from pathlib import Path
from typing import Any
from urllib.parse import unquote, urlsplit

import cmarkgfm  # type: ignore[import]
from markdown.extensions.toc import nest_toc_tokens  # type: ignore[import]
from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import Files
from mkdocs.structure.pages import Page
from mkdocs.structure.toc import get_toc

ROOT = Path(__file__).resolve().parents[2]
REASONS = "docs/reasons.md"

log = logging.getLogger("mkdocs.pages")


def text_of(markup: str) -> str:
    return html.unescape(re.sub(r"<[^>]*>", "", markup))


def github_anchor(heading: str, taken: set[str]) -> str:
    anchor = base = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
    repeats = 0
    while anchor in taken:
        repeats += 1
        anchor = f"{base}-{repeats}"
    return anchor


def with_heading_anchors(content: str) -> tuple[str, list[dict[str, Any]]]:
    """Also returns the headings, as tokens for the table of contents."""
    headings: list[dict[str, Any]] = []

    def anchored(match: re.Match[str]) -> str:
        level, title = match[1], text_of(match[2])
        anchor = github_anchor(title, {heading["id"] for heading in headings})
        headings.append({"level": int(level), "id": anchor, "name": html.escape(title, quote=False)})
        return f'<h{level} id="{anchor}">{match[2]}<a class="headerlink" href="#{anchor}" title="Link to this section">#</a></h{level}>'

    return re.sub(r"<h([1-6])>(.*?)</h\1>", anchored, content), headings


def with_row_anchors(content: str) -> str:
    """Moves each reason's anchor to its row, so that a link shows the row from its start."""
    return re.sub(r'<tr>((?:\n<td>.*</td>)*\n<td>)<a id="([^"]+)"></a>', r'<tr id="\2">\1', content)


def resolved(attribute: str, link: str, page: Page, files: Files, source_url: str) -> str:
    """Returns the address of a link or an image on the site. A file that the site lacks is linked in the repository."""
    url, source = urlsplit(link), page.file.src_uri
    if url.scheme or url.netloc:
        if attribute == "src":
            log.warning("%s loads %s from another host: add the file to the repository", source, link)
        return link
    if not url.path:
        return link
    path = posixpath.normpath(posixpath.join(posixpath.dirname(source), unquote(url.path)))
    fragment = f"#{url.fragment}" if url.fragment else ""
    if target := files.get_file_from_path(path):
        return target.url_relative_to(page.file) + fragment
    if attribute == "src" or path.startswith(("/", "../")) or not (ROOT / path).exists():
        log.warning("%s links to %s, which is missing", source, link)
    return f"{source_url}/{path}{fragment}"


def on_page_markdown(markdown: str, **_: object) -> str:
    """Leaves nothing to mkdocs's parser. mkdocs has read the page's title by now."""
    return ""


def on_page_content(_: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    source = Path(page.file.abs_src_path).read_text(encoding="utf-8")
    # The option keeps the pages' own HTML: anchors and images.
    content, headings = with_heading_anchors(cmarkgfm.github_flavored_markdown_to_html(source, cmarkgfm.cmark.Options.CMARK_OPT_UNSAFE))
    page.toc = get_toc(nest_toc_tokens(headings))
    if page.file.src_uri == REASONS:
        content = with_row_anchors(content)
    return re.sub(r'(?<= )(href|src)="([^"]*)"', lambda match: f'{match[1]}="{resolved(match[1], match[2], page, files, config.extra["source_url"])}"', content)


def on_env(_: object, files: Files, **__: object) -> None:
    """Checks the anchors of all links. This is the first event after every page is rendered."""
    contents = {file.url: file.page.content or "" for file in files if file.page}
    anchors = {url: set(re.findall(r' id="([^"]+)"', content)) for url, content in contents.items()}
    for file in files.documentation_pages():
        for path, anchor in re.findall(r' href="([^":#]*)#([^"]+)"', contents[file.url]):
            target = posixpath.normpath(posixpath.join(posixpath.dirname(file.url), path)) if path else file.url
            if unquote(anchor) not in anchors.get(target, ()):
                log.warning("%s links to #%s, which is missing from %s", file.src_uri, anchor, target)


def on_post_build(config: MkDocsConfig) -> None:
    """The search plugin indexes only whole sections. An entry for each reason leads to its row."""
    site, url = Path(config.site_dir), REASONS.removesuffix(".md") + ".html"
    rows = re.findall(r'<tr id="([^"]+)">(.*?)</tr>', (site / url).read_text(encoding="utf-8"), re.S)
    if not rows:
        log.warning("%s has no row with an anchor: run `make reference`", REASONS)
    path = site / "search/search_index.json"
    index = json.loads(path.read_text(encoding="utf-8"))
    for name, row in rows:
        _, number, message, *_ = map(text_of, re.findall(r"<td>(.*)</td>", row))
        index["docs"].append({"location": f"{url}#{name}", "title": name, "text": f"Reason {number}: {message}"})
    path.write_text(json.dumps(index), encoding="utf-8")
