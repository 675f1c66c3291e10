# SPDX-License-Identifier: Apache-2.0
"""Leads from the former address of a page or section to its present one, by docs/moved.txt."""
import json
import posixpath
from pathlib import Path

from pages import Page, site_path


def moves() -> dict[str, str]:
    lines = Path("docs/moved.txt").read_text().splitlines()
    return dict(line.split(" ") for line in lines if line and not line.startswith("#"))


def url(place: str) -> str:
    path, mark, anchor = place.partition("#")
    return site_path(path) + mark + anchor


def signposts(pages: dict[str, Page]) -> dict[str, Page]:
    """A page for each former path. Its link serves a browser that runs no scripts."""
    result = {}
    for old, new in moves().items():
        if "#" not in old:
            path, mark, anchor = new.partition("#")
            link = posixpath.relpath(path, posixpath.dirname(old)) + mark + anchor
            result[old] = Page(old, f"# This page has moved\n\nContinue with [{pages[path].title}]({link}).\n")
    return result


def script() -> str:
    """The table, followed by the code that uses it. The search uses it, too."""
    table = json.dumps({url(old): url(new) for old, new in moves().items()}, separators=(",", ":"))
    return f"const MOVED = {table};\n{Path('tools/site/moved.js').read_text()}"
