"""The site's hooks and its address, on a small repository."""
import json
import os
import re
import shutil

import pytest
from publishing import ROOT, run

PAGES = {
    "README.md": "# Home\n\n[guide](docs/guide.md#a---b-c-1) [source](mkdocs.yml)\n",
    "docs/README.md": "# Index\n\n## Use\n\n| to | read |\n|---|---|\n| Look | [Why](reasons.md), [Guide](guide.md#guide) |\n| Again | [Other](guide.md) |\n",
    "docs/guide.md": "# Guide\n\n## A - b, `c`\n\n## A - b, `c`\n\n1. Step\n   - Detail\n",
    "docs/reasons.md": '# Reasons\n\n| a | b | c | d |\n|---|---|---|---|\n| `voter-away` | 160 | waits | <a id="voter-away"></a>J9 |\n',
}


def build(folder, pages=None, **env):
    shutil.copytree(ROOT / "packaging", folder / "packaging")
    shutil.copy(ROOT / "mkdocs.yml", folder)
    for name, text in {**PAGES, "include/usher/version.h": '#define USHER_VERSION "1.0.0"\n', **(pages or {})}.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    run("git", "init", cwd=folder)
    run("git", "-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgSign=false", "commit", "--allow-empty", "-m", "site", cwd=folder)
    settings = {"PATH": os.environ["PATH"], "RELEASE_REPOSITORY": "Owner/Name", "RELEASE_TAG": "v1.0.0", "RELEASE_REGISTRY": "127.0.0.1", **env}
    return run(folder / "packaging/release", "site", env=settings, check=False)


def test_the_site_has_the_index_as_navigation_and_working_links(tmp_path):
    done = build(tmp_path)
    assert done.returncode == 0, done.stderr
    site = tmp_path / "build/site"
    home = (site / "index.html").read_text()
    assert re.findall(r'<a href="docs/(\w+)\.html" class="md-nav__link">\s*(.*)', home) == [
        ("index", "All pages by task"), ("reasons", "Why"), ("guide", "Guide")]
    assert 'href="docs/guide.html#a---b-c-1"' in home and 'href="https://github.com/Owner/Name/blob/v1.0.0/mkdocs.yml"' in home
    assert 'href="https://owner.github.io/Name/index.html"' in home and "fonts.g" not in home
    assert "<li>Step\n<ul>\n<li>Detail" in (site / "docs/guide.html").read_text()
    entries = json.loads((site / "search/search_index.json").read_text())["docs"]
    assert [entry["location"] for entry in entries if entry["title"] == "voter-away"] == ["docs/reasons.html#voter-away"]


@pytest.mark.parametrize("page, text, message", [
    ("README.md", "[a](docs/none.md)", "links to docs/none.md, which is missing"),
    ("README.md", "[a](agent/none.c)", "links to agent/none.c, which is missing"),
    ("README.md", "[a](docs/guide.md#none)", "#none, which is missing from docs/guide.html"),
    ("README.md", "[a](#none)", "#none, which is missing from index.html"),
    ("README.md", "![a](https://example.com/a.png)", "from another host"),
    ("docs/new.md", "# New", "docs/new.md is missing from the navigation")])
def test_a_mistake_fails_the_build(tmp_path, page, text, message):
    done = build(tmp_path, {page: text})
    assert done.returncode != 0 and message in done.stderr


@pytest.mark.parametrize("env, address", [
    ({"RELEASE_REPOSITORY": "Owner/Owner.github.io"}, "https://owner.github.io"),
    ({"RELEASE_SITE_URL": "https://docs.example.com/usher/"}, "https://docs.example.com/usher")])
def test_the_site_can_have_another_address(tmp_path, env, address):
    assert build(tmp_path, **env).returncode == 0
    assert f'<link rel="canonical" href="{address}/docs/guide.html">' in (tmp_path / "build/site/docs/guide.html").read_text()
