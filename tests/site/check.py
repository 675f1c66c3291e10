# SPDX-License-Identifier: Apache-2.0
"""check.py SITE MARKDOWN: prints each fault of a built site, and exits with 1 if it has any.

Every link and anchor must exist inside the site, and nothing is loaded from elsewhere. Each page must have the elements
and the text that GitHub's renderer, cmark-gfm, makes of its Markdown, and a page of docs must be in the navigation.
"""
import html
import posixpath
import re
import subprocess
import sys
from itertools import zip_longest
from pathlib import Path
from typing import Iterator
from urllib.parse import unquote, urlsplit


def link_faults(pages: dict[str, str], files: set[str]) -> Iterator[str]:
    anchors = {path: set(re.findall(r'<\w[^>]* id="([^"]*)"', text)) for path, text in pages.items()}
    for path, text in pages.items():
        for tag, value in re.findall(r'<(\w+)[^>]* (?:href|src|action)="([^"]*)"', text):
            url = urlsplit(html.unescape(value))
            target = posixpath.normpath(posixpath.join(path, "..", unquote(url.path))) if url.path else path
            if url.scheme or url.netloc:
                if tag != "a" or url.scheme not in ("https", "mailto"):
                    yield f"{path}: outside of the site: {value}"
            elif target not in files:
                yield f"{path}: broken link: {value}"
            elif url.fragment and unquote(url.fragment) not in anchors.get(target, ()):
                yield f"{path}: broken anchor: {value}"


def outline(markup: str) -> list[str]:
    """Tags and texts, without attributes and colours. Only code keeps the space around it."""
    parts = re.split(r"(</?\w+)[^>]*>", re.sub(r"</?span[^>]*>|<!--.*?-->", "", markup))
    return [html.unescape(part if before == "<code" else part.strip())
            for before, part in zip(["", *parts], parts) if part.strip()]


def page_faults(path: str, text: str, source: Path) -> Iterator[str]:
    github = subprocess.check_output(["cmark-gfm", "-e", "table", "-e", "strikethrough", source], text=True)
    article = text.partition("<article>")[2].partition("</article>")[0]
    for ours, theirs in zip_longest(outline(article), outline(github)):
        if ours != theirs:
            yield f"{path}: GitHub shows {theirs!r}, and the site {ours!r}"
            break
    is_signpost = "This page has moved</h1>" in text
    if path.startswith("docs/") and 'aria-current="page"' not in text and not is_signpost:
        yield f"{path}: not in the navigation; list it in the README.md of its folder"


def main(site: Path, markdown: Path) -> int:
    files = {str(file.relative_to(site)) for file in site.rglob("*") if file.is_file()}
    pages = {path: (site / path).read_text() for path in sorted(files) if path.endswith(".html")}
    faults = list(link_faults(pages, files))
    for source in sorted(markdown.rglob("*.md")):
        path = str(source.relative_to(markdown).with_suffix(".html")).replace("README", "index")
        faults += page_faults(path, pages.get(path, ""), source)
    print(*faults, f"{len(pages)} pages, {len(faults)} faults", sep="\n")
    return 1 if faults or not pages else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]), Path(sys.argv[2])))
