# SPDX-License-Identifier: Apache-2.0
"""Parses and renders a page as GitHub does. The parser of mkdocs has other rules for lists and anchors."""
import html
import posixpath
import re
from collections import Counter
from dataclasses import dataclass
from typing import Any, Iterator
from urllib.parse import unquote, urlsplit

import pygments
from markdown_it import MarkdownIt
from pygments.formatters import HtmlFormatter
from pygments.lexers import get_all_lexers, get_lexer_by_name

LANGUAGES = {alias for _, aliases, _, _ in get_all_lexers(plugins=False) for alias in aliases}
FORMATTER = HtmlFormatter(nowrap=True)


def highlight_console(session: str) -> str:
    """A command begins with "$ " and continues in lines that begin with ">". All other lines are output."""
    marked = ""
    for number, part in enumerate(re.split(r"(?m)^(\$ .*\n(?:>(?: .*)?\n)*)", session)):
        if number % 2 == 0:
            marked += f'<span class="go">{html.escape(part, quote=False)}</span>' if part else ""
            continue
        lines = part.splitlines()
        coloured = highlight("".join(f"{line[2:]}\n" for line in lines), "bash", "").splitlines()
        marked += '<span class="command">' + "".join(
            f'<span class="gp{" continued" if line[0] == ">" else ""}">{html.escape(line[:2])}</span>{text}\n'
            for line, text in zip(lines, coloured, strict=True)) + "</span>"
    return marked


def highlight(code: str, language: str, _attributes: str) -> str:
    if language == "console":
        return highlight_console(code)
    if language not in LANGUAGES:
        return ""
    marked: str = pygments.highlight(code, get_lexer_by_name(language, stripnl=False), FORMATTER)
    # Spaces, punctuation, operators and plain names have no colour, and would be most of the markup.
    return re.sub(r'<span class="(?:w|p|o|n|nx)">([^<]*)</span>', r"\1", marked)


# Without HTML, a <placeholder> is text.
PARSER = MarkdownIt("commonmark", {"html": False, "highlight": highlight}).enable(["table", "strikethrough"])


def text_of(token: Any) -> str:
    if token.type != "inline":
        return str(token.content)
    return "".join(" " if child.type.endswith("break") else child.content for child in token.children)


def site_path(path: str) -> str:
    """Where mkdocs writes the page that has this path in the repository."""
    return re.sub(r"(^|/)README\.md$", r"\1index.md", path).removesuffix(".md") + ".html"


@dataclass
class Section:
    level: int
    title: str
    anchor: str
    text: str = ""


@dataclass
class Link:
    token: Any
    attribute: str
    path: str  # from the root of the repository
    anchor: str
    chapter: str  # the heading of level 2 above it; in a page without these, the label of its table row
    is_in_table: bool


class Page:
    def __init__(self, path: str, markdown: str) -> None:
        self.path = path
        self.markdown = markdown
        self.tokens = PARSER.parse(re.sub(r"(?m)^<!--.*-->$", "", markdown))
        self.sections = self._name_sections()
        self.title = self.sections[0].title if self.sections else path
        self.links = list(self._find_links())

    def _name_sections(self) -> list[Section]:
        sections: list[Section] = []
        seen: Counter[str] = Counter()
        for before, token in zip(self.tokens, self.tokens[1:]):
            if before.type == "heading_open":
                name = re.sub(r"[^\w -]", "", text_of(token).lower()).replace(" ", "-")
                anchor = f"{name}-{seen[name]}" if seen[name] else name
                seen[name] += 1
                before.attrSet("id", anchor)
                sections.append(Section(int(before.tag[1]), text_of(token), anchor))
            elif sections and token.content:
                sections[-1].text += text_of(token) + (" · " if before.tag in ("td", "th") else " ")
        return sections

    def _find_links(self) -> Iterator[Link]:
        chapter = ""
        has_chapters = any(section.level == 2 for section in self.sections)
        for before, token in zip(self.tokens, self.tokens[1:]):
            is_label = not has_chapters and before.type == "td_open" and "](" not in token.content
            if is_label or (before.type == "heading_open" and before.tag == "h2"):
                chapter = text_of(token)
            for child in token.children or []:
                attribute = "src" if child.type == "image" else "href"
                url = urlsplit(str(child.attrGet(attribute) or ""))
                if url.path and not url.scheme:
                    path = posixpath.normpath(posixpath.join(posixpath.dirname(self.path), unquote(url.path)))
                    yield Link(child, attribute, path, url.fragment, chapter, before.type == "td_open")

    def render(self) -> str:
        for link in self.links:
            target = site_path(link.path) if link.path.endswith(".md") else link.path
            url = posixpath.relpath(target, posixpath.dirname(self.path) or ".")
            link.token.attrSet(link.attribute, f"{url}#{link.anchor}" if link.anchor else url)
        return str(PARSER.renderer.render(self.tokens, PARSER.options, {}))
