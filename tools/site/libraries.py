# SPDX-License-Identifier: Apache-2.0
"""The references of the client libraries, as Markdown.

TypeDoc writes that of JavaScript. The libraries for Python and C explain members in plain comments, which the usual
generators drop, so their declarations are quoted from the source.
"""
import ast
import re
import textwrap
from pathlib import Path
from typing import Iterator

from pages import Page

PYTHON = Path("clients/python/creto")
Function = ast.FunctionDef | ast.AsyncFunctionDef


def code(language: str, text: str) -> str:
    return f"```{language}\n{textwrap.dedent(text).strip()}\n```"


def prose(comment: str) -> str:
    """Outside of backquotes, a comment has no markup."""
    return re.sub(r"(`[^`]*`)|[*<\[\\]", lambda match: match[1] or "\\" + match[0], comment)


def typedoc_page(module: str, entry: str) -> str:
    """The exports and the types that they refer to. TypeDoc also describes the types of private members."""
    parts = re.split(r"(?m)^(?=###? )", Path(f"build/site/javascript/{module}.md").read_text())
    names = ["".join(re.findall(r"^### (\w+)", part)) for part in parts]
    kept: set[str] = set()
    wanted = {"", *re.findall(r"\w+", Path("clients/js/src", entry).read_text())}
    while wanted - kept:
        kept |= wanted
        text = "".join(part for name, part in zip(names, parts) if name in kept)
        wanted = set(re.findall(r"\w+", " ".join(re.findall(r"(?s)```.*?```|\[`\w+`\]", text))))
    return text


def javascript(name: str) -> Iterator[str]:
    """TypeDoc numbers equal anchors in another order than that of the page, so links go by the names of exports."""
    texts = {"javascript-sealed": typedoc_page("sealed", "sealed/index.ts"),
             "javascript": typedoc_page("index", "index.ts")}
    links = {}
    for page, text in texts.items():
        for section in Page(page, "\n".join(re.findall(r"(?m)^#.*", text))).sections:
            if section.level == 3:
                export = section.title.removesuffix("()")
                links[export] = f"[`{export}`]({page}.md#{section.anchor})"
    text = re.sub(r'<a id="[\w-]+"></a> |\\?<`?ArrayBufferLike`?\\?>', "", texts[name])
    yield "It also has the types that the exports refer to; not all of these can be imported."
    yield re.sub(r"\[`?(\w+)`?\]\([\w.]*#[\w-]+\)", lambda match: links.get(match[1], f"`{match[1]}`"), text)


class Module:
    def __init__(self, name: str) -> None:
        text = (PYTHON / f"{name}.py").read_text()
        self.lines = text.splitlines()
        self.body = ast.parse(text).body

    def find(self, name: str) -> "tuple[Module, ast.stmt] | None":
        """The definition of a name, if the library has it."""
        for node in self.body:
            if isinstance(node, ast.ImportFrom) and node.level and name in (alias.name for alias in node.names):
                return Module(str(node.module)).find(name)
            if name_of(node) == name:
                return self, node
        return None

    def quote(self, node: ast.stmt) -> str:
        """A declaration with the comments above it, and without its body."""
        first = min(part.lineno for part in [node, *getattr(node, "decorator_list", [])]) - 1
        last = node.end_lineno
        if isinstance(node, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef)):
            last = node.lineno
            while not re.search(r":( \.\.\.)?( +#.*)?$", self.lines[last - 1]):
                last += 1
        while self.lines[first - 1].lstrip().startswith("#"):
            first -= 1
        return textwrap.dedent("\n".join(self.lines[first:last]))


def name_of(node: ast.stmt) -> str:
    if isinstance(node, (ast.Assign, ast.AnnAssign)):
        return ast.unparse(node.targets[0] if isinstance(node, ast.Assign) else node.target)
    return getattr(node, "name", "")


def docstring(node: ast.ClassDef | Function) -> str:
    """Lines such as "timeout: seconds" become a list."""
    return re.sub(r"(?m)^([a-z_]+): ", r"- `\1`: ", prose(ast.get_docstring(node) or ""))


def python_methods(module: Module, node: ast.ClassDef) -> dict[str, tuple[Module, Function]]:
    methods: dict[str, tuple[Module, Function]] = {}
    for base in node.bases:
        found = module.find(ast.unparse(base))
        if found and isinstance(found[1], ast.ClassDef):
            methods |= python_methods(found[0], found[1])
    methods.pop("__init__", None)  # That of a base class is internal, or is shown there.
    for member in node.body:
        if isinstance(member, (ast.FunctionDef, ast.AsyncFunctionDef)):
            if re.match(r"[a-z]|__(init|a?enter|a?iter)__", member.name):
                methods[member.name] = module, member
    return methods


def python_class(module: Module, node: ast.ClassDef) -> Iterator[str]:
    methods = python_methods(module, node)
    fields = [module.quote(member) for member in node.body
              if isinstance(member, (ast.Assign, ast.AnnAssign)) and not name_of(member).startswith("_")]
    yield code("python", module.quote(node) + "\n" + textwrap.indent("\n".join(fields), "    "))
    yield docstring(node)
    for name, (owner, method) in methods.items():
        attributes = [owner.quote(line) for line in method.body
                      if name == "__init__" and re.match(r"\(?self\.[a-z]", name_of(line))]
        yield f"### `{node.name}.{name}`"
        yield code("python", owner.quote(method) + "\n" + textwrap.indent("\n".join(attributes), "    "))
        yield docstring(method)


def python(entry: str) -> Iterator[str]:
    package = Module(entry)
    exports = package.find("__all__")
    assert exports and isinstance(exports[1], ast.Assign)
    for name in ast.literal_eval(exports[1].value):
        found = package.find(name)
        assert found, f"{entry}.py exports {name}, which has no definition"
        module, node = found
        yield f"## `{name}`"
        if isinstance(node, ast.ClassDef):
            yield from python_class(module, node)
        else:
            yield code("python", module.quote(node))
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef)):
            yield docstring(node)


def c_header(path: str) -> Iterator[str]:
    """A comment in the first column explains the next declaration, and /* ---- this ---- */ begins a chapter."""
    text = re.sub(r"(?ms)^#ifdef __cplusplus.*?^#endif|^#[^\n]*", "", Path(path).read_text())
    comment_form = r"/\*(?:(?!\*/).)*\*/"
    declaration_form = r"(?:[^\n]*\{\n.*?^\}|\w[^;]*);[^\n]*"
    _licence, introduction, *parts = re.findall(rf"(?ms)^(?:{comment_form}|{declaration_form})", text)

    def explanation(comment: str) -> str:
        return prose(re.sub(r"(?m)^ \* ?", "", comment[2:-2]).strip())

    yield explanation(introduction)
    yield "## Common types"
    comments = []
    for part in parts:
        if part.startswith("/* ----"):
            title = part.strip("/*- ")
            yield f"## {title[0].upper()}{title[1:]}"
        elif part.startswith("/*"):
            comments.append(explanation(part))
        else:
            name = re.findall(r"(?:struct|enum) cr_\w+(?= \{|;)|\bcr_\w+(?=\)?\()|\bCR_\w+", part)[0]
            yield from [f"### `{name}`", code("c", part), *comments]
            comments = []


def references() -> dict[str, str]:
    pages = [
        ("javascript", "JavaScript: `creto`", "clients/js/README.md", javascript("javascript")),
        ("javascript-sealed", "JavaScript: `creto/sealed`", "docs/guides/sealed.md", javascript("javascript-sealed")),
        ("python", "Python: `creto`", "clients/python/README.md", python("__init__")),
        ("python-sealed", "Python: `creto.sealed`", "docs/guides/sealed.md", python("sealed")),
        ("c", "C: `creto/client.h`", "docs/reference/c-library.md", c_header("src/client/client.h")),
    ]
    introduction = "# {}\n\nThis page is generated from the source of the library. [The guide](../{}) has examples."
    return {f"api/{name}.md": "\n\n".join([introduction.format(title, guide), *blocks]) + "\n"
            for name, title, guide, blocks in pages}
