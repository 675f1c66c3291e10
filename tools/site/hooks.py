# SPDX-License-Identifier: Apache-2.0
"""What mkdocs calls. The site has the paths of the repository, so a page is where a message says it is."""
import gc
import json
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import libraries
import moved
import openapi
from pages import Page, site_path

STAGE = Path("build/site/pages")
MINISEARCH = Path(".deps/site/node_modules/minisearch")
COPIED = (".json", ".png", ".svg")  # Browsers show these. They would offer other files for download.
INDEXES = {"Reference": "docs/reference/README.md", "Releases": "docs/releases/README.md",
           "Specification": "docs/spec/README.md", "Internals": "docs/internals/README.md"}
Navigation = list[dict[str, Any]]


def source_page(path: Path) -> str:
    if path.is_dir():
        names = sorted(file.relative_to(path.parent) for file in path.rglob("*") if file.is_file())
        return f"# `{path}`\n\n" + "".join(f"- [`{name}`]({name})\n" for name in names)
    language = {".h": "c", ".yml": "yaml", ".sol": "solidity"}.get(path.suffix, path.suffix[1:])
    return f"# `{path}`\n\n``````{language}\n{path.read_text(errors='replace')}``````\n"


def stage(path: str, content: bytes) -> None:
    (STAGE / path).parent.mkdir(parents=True, exist_ok=True)
    (STAGE / path).write_bytes(content)


def add_linked_files(pages: dict[str, Page]) -> set[str]:
    """Brings each file of the repository that a page links to into the site. Returns their paths."""
    linked = set()
    links = [link for page in pages.values() for link in page.links]
    while links:
        link = links.pop()
        file = Path(link.path)
        if link.path in pages or link.path.startswith(("..", "/")):
            continue
        linked.add(link.path)
        if not file.exists():
            continue  # tests/site reports the broken link.
        if file.suffix in COPIED:
            stage(link.path, file.read_bytes())
            continue
        link.path = link.path.removesuffix(".md") + ".md"
        if link.path not in pages:
            pages[link.path] = Page(link.path, file.read_text() if file.suffix == ".md" else source_page(file))
            links += pages[link.path].links
    return linked


def navigation(pages: dict[str, Page], references: list[str]) -> Navigation:
    """The chapters of the manual, and one for each further index. A page stands in the first table that lists it."""
    unplaced = dict(pages)

    def place(paths: list[str]) -> Navigation:
        return [{unplaced.pop(path).title: path} for path in paths if path in unplaced]

    def chapters(index: str) -> Navigation:
        links = [link for link in pages[index].links if link.is_in_table]
        titles = dict.fromkeys(link.chapter for link in links)
        listed = {title: place([link.path for link in links if link.chapter == title]) for title in titles}
        return [{title: entries} for title, entries in listed.items() if entries]

    introduction = place(["README.md", "docs/README.md"])
    result = chapters("docs/README.md")
    result[0]["Start"][:0] = introduction
    for title, index in INDEXES.items():
        result.append({title: place([index]) + chapters(index)})
        if title == "Reference":
            result[-1][title].append({"Libraries and routes": place(references)})
    return [*result, {"Project": place([path for path in pages if not path.startswith("docs/")])}]


def search_entries(pages: dict[str, Page]) -> str:
    """A script, because a page from file:// cannot fetch JSON."""
    entries: list[dict[str, str]] = []
    for path, page in pages.items():
        for section in page.sections:
            text = " ".join(section.text.split())
            if section.level <= 3:
                entries.append({"url": f"{site_path(path)}#{section.anchor}", "page": page.title,
                                "heading": section.title, "text": text})
            else:
                entries[-1]["text"] += f" {section.title} {text}"
    return f"const SECTIONS = {json.dumps(entries, separators=(',', ':'))};\n"


def on_config(config: Any) -> None:
    gc.disable()  # The tokens of all pages live until the end, so collections only take time.
    shutil.rmtree(STAGE)
    files = subprocess.check_output(["tools/docs", "--pages"], text=True).splitlines()
    references = libraries.references() | openapi.references()
    texts = {path: Path(path).read_text() for path in files if path.endswith(".md")} | references
    pages = {path: Page(path, text) for path, text in texts.items()}
    config["nav"] = navigation(pages, list(references))
    stage("assets/sections.js", search_entries(pages).encode())
    stage("assets/moved.js", moved.script().encode())
    stage("assets/minisearch.js", (MINISEARCH / "dist/umd/index.js").read_bytes())
    stage("assets/minisearch-licence.txt", (MINISEARCH / "LICENSE.txt").read_bytes())

    (STAGE.parent / "html.linked").write_text("".join(f"{path}\n" for path in sorted(add_linked_files(pages))))
    pages["search.md"] = Page("search.md", "# Search\n")
    pages |= moved.signposts(pages)
    for path, page in pages.items():
        stage(path, page.markdown.encode())
    config["extra"]["pages"] = pages
    config["extra"]["version"] = re.findall(r"project\(creto VERSION ([\d.]+)", Path("CMakeLists.txt").read_text())[0]


def on_page_markdown(_markdown: str, **_: Any) -> str:
    return ""  # on_page_content renders the page.


def on_page_content(_html: str, page: Any, config: Any, **_: Any) -> str:
    source: Page = config["extra"]["pages"][page.file.src_uri]
    return source.render()


def on_post_build(config: Any) -> None:
    for file in Path(config["site_dir"]).glob("sitemap.xml*"):
        file.unlink()  # A sitemap needs a host, and has the date of the build.
