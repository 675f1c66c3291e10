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
import openapi
from pages import Page, site_path

STAGE = Path("build/site/pages")
MINISEARCH = Path(".deps/site/node_modules/minisearch")
COPIED = (".json", ".png", ".svg")  # Browsers show these. They would offer other files for download.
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
    """The chapters of the two indexes. A page stands where it is first listed; an introduction counts last."""
    unplaced = dict(pages)

    def place(paths: list[str]) -> Navigation:
        return [{unplaced.pop(path).title: path} for path in paths if path in unplaced]

    def chapters(index: Page) -> Navigation:
        result: Navigation = []
        for title in (section.title for section in index.sections if section.level == 2):
            links = [link for link in index.links if link.chapter == title]
            entries = place([link.path for link in links if link.is_in_table])
            if others := place([link.path for link in links]):
                entries.append({"Reference": others})
            if entries:
                result.append({title: entries})
        return result

    manual, spec = pages["docs/README.md"], pages["docs/spec/README.md"]
    start = place(["README.md", manual.path])
    specification = place([spec.path]) + chapters(spec)
    readers = chapters(manual)
    start += place([link.path for link in manual.links])
    generated = place(references)
    project = place([path for path in pages if not path.startswith("docs/")])
    return [{"Start": start}, *readers, {"API reference": generated}, {"Specification": specification},
            {"Project": project}]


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
    stage("assets/minisearch.js", (MINISEARCH / "dist/umd/index.js").read_bytes())
    stage("assets/minisearch-licence.txt", (MINISEARCH / "LICENSE.txt").read_bytes())

    (STAGE.parent / "html.linked").write_text("".join(f"{path}\n" for path in sorted(add_linked_files(pages))))
    pages["search.md"] = Page("search.md", "# Search\n")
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
