#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Renders the OpenAPI files as Markdown: the manual's nine HTTP pages for a node, and the site's page for the gateway.

As a test it fails if one of the node's pages is out of date. With CR_GOLDEN_REWRITE (`make golden`) it writes them.

Descriptions are Markdown with one line for each paragraph, and their links start at the repository's root.
`info` and each tag specify their page in `x-page`, and its heading in `x-title`. A route appears on the page of its
tag. A tag with `x-traitTag` has no routes, and becomes a section after the routes of its page. An object is described
after the first route that uses it, unless a page claims it in `x-objects`.
"""
import json
import os
import posixpath
import re
import sys
import textwrap
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[2]
NODE, GATEWAY = "openapi.json", "openapi-gateway.json"
GATEWAY_PAGE = {"x-page": "api/openapi-gateway.md", "x-title": "HTTP: the gateway"}
WIDTH = 110

Json = dict[str, Any]


class Route(NamedTuple):
    title: str
    operation: Json


# ---- reading the description ----

def load(file: str) -> Json:
    """Each reference gets the name of its file, so that it means the same in both documents."""
    document: Json = json.loads((ROOT / "docs" / file).read_text().replace('"$ref": "#', f'"$ref": "{file}#'))
    return document


DOCUMENTS = {file: load(file) for file in (NODE, GATEWAY)}


def name_of(reference: str) -> str:
    return reference.rpartition("/")[2]


def target(reference: str) -> Json:
    file, _, kind, name = reference.split("/")
    found: Json = DOCUMENTS[file.removesuffix("#")]["components"][kind][name]
    return found


def resolve(item: Json) -> Json:
    """A description beside a reference overrides the target's description."""
    return target(item["$ref"]) | item if "$ref" in item else item


def is_object(schema: Json) -> bool:
    return "properties" in schema or "allOf" in schema


def schemas_in(value: Any) -> Iterator[str]:
    """The references to all schemas that a value uses, directly or not. No schema contains itself."""
    if isinstance(value, dict) and "$ref" in value:
        if "/schemas/" in value["$ref"]:
            yield value["$ref"]
        yield from schemas_in(target(value["$ref"]))
    elif isinstance(value, (dict, list)):
        for child in value.values() if isinstance(value, dict) else value:
            yield from schemas_in(child)


def routes_of(file: str, tag: str | None = None) -> list[Route]:
    routes = []
    for path, methods in DOCUMENTS[file]["paths"].items():
        for method, operation in methods.items():
            if method != "parameters" and (tag is None or tag in operation.get("tags", [])):
                parameters = methods.get("parameters", []) + operation.get("parameters", [])
                routes.append(Route(f"{method.upper()} {path}", operation | {"parameters": parameters}))
    return routes


OVERVIEW = DOCUMENTS[NODE]["info"]
CHAPTERS = [tag for tag in DOCUMENTS[NODE]["tags"] if "x-traitTag" not in tag]


def place_objects() -> dict[str, str]:
    """The page of each object, by its reference."""
    places = {f"{NODE}#/components/schemas/{name}": page["x-page"]
              for page in (OVERVIEW, *CHAPTERS) for name in page.get("x-objects", [])}
    pages = [(tag, routes_of(NODE, tag["name"])) for tag in CHAPTERS] + [(GATEWAY_PAGE, routes_of(GATEWAY))]
    for page, routes in pages:
        for reference in schemas_in([route.operation for route in routes]):
            if is_object(target(reference)):
                places.setdefault(reference, page["x-page"])
    return places


PLACES = place_objects()


# ---- Markdown ----

def link(text: str, page: str, heading: str) -> str:
    return f"[{text}]({page}#{re.sub(r'[^a-z0-9 _-]', '', heading.lower()).replace(' ', '-')})"


def series(words: Iterable[str], conjunction: str) -> str:
    *others, last = words
    return f"{', '.join(others)} {conjunction} {last}" if others else last


def table(columns: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in [columns, *rows]]
    return "\n".join([lines[0], "|---" * len(columns) + "|", *lines[1:]]) if rows else ""


def wrap(line: str) -> str:
    """Keeps code spans whole, and starts no line with a word that would begin a list."""
    line = re.sub(r"`[^`]*`| (?=(?:[-+*]|\d+[.)]) )", lambda match: match[0].replace(" ", "\0"), line)
    return textwrap.fill(line, WIDTH, subsequent_indent="  " if line.startswith("- ") else "",
                         break_long_words=False, break_on_hyphens=False).replace("\0", " ")


def lay_out(page: str, blocks: Iterable[str]) -> str:
    """Joins the blocks, makes their links relative to the page, and wraps their paragraphs."""
    def relative(match: re.Match[str]) -> str:
        is_here = match[1] == page and match[2]
        return f"]({'' if is_here else posixpath.relpath(match[1], posixpath.dirname(page))}{match[2]})"

    lines, is_code = [], False
    for line in "\n\n".join(filter(None, blocks)).splitlines():
        is_code ^= line.startswith("```")
        if not is_code:
            line = re.sub(r"\]\(([\w./-]+)((?:#[\w-]+)?)\)", relative, line)
        lines.append(line if is_code or line.startswith("|") else wrap(line))
    return "\n".join(lines) + "\n"


# ---- objects and routes ----

def type_of(schema: Json) -> str:
    """An object is a link, a type with a description keeps its name, and any other type is spelled out."""
    if "$ref" in schema:
        reference, name = schema["$ref"], name_of(schema["$ref"])
        if reference in PLACES:
            return link(name, PLACES[reference], f"{name} object")
        return name if "description" in target(reference) else type_of(target(reference))
    if choices := schema.get("oneOf") or schema.get("anyOf"):
        return series(map(type_of, choices), "or")
    if values := [schema["const"]] if "const" in schema else schema.get("enum"):
        return series((f"`{value}`" for value in values), "or")
    return f"list of {type_of(schema['items'])}" if "items" in schema else str(schema["type"])


def row(name: str, schema: Json, is_required: bool, item: Json) -> list[str]:
    since = f"since {item['x-since']}" if "x-since" in item else ""
    facts = [type_of(schema), "" if is_required else "optional", since]
    return [name, ", ".join(filter(None, facts)), item.get("description", "")]


def parameter_table(parameters: Iterable[Json]) -> str:
    places = {"path": "`{{{}}}`", "query": "`{}`", "header": "header `{}`"}
    return table(["parameter", "type", "description"],
                 [row(places[each["in"]].format(each["name"]), each["schema"], each.get("required", False), each)
                  for each in map(resolve, parameters)])


def object_blocks(reference: str) -> Iterator[str]:
    schema = target(reference)
    parts = [part for part in schema.get("allOf", []) if "if" not in part]
    bases = [f"Contains the fields of {type_of(part)}." for part in parts if "properties" not in part]
    yield f"### {name_of(reference)} object"
    yield " ".join([*bases, schema.get("description", "")]).strip()
    yield table(["field", "type", "description"],
                [row(f"`{name}`", field, name in part.get("required", []), field)
                 for part in (schema, *parts) for name, field in part.get("properties", {}).items()])


def message_item(label: str, message: Json) -> str:
    """A request body or a response, as an item of a list."""
    forms = [type_of(body["schema"]) if "schema" in body else f"`{media}`"
             for media, body in message["content"].items()]
    description = message.get("description", "OK")
    return f"- **{label}**: {', or '.join(forms)}." + ("" if description == "OK" else f" {description}")


def route_blocks(route: Route) -> Iterator[str]:
    operation = route.operation
    since = f" (since {operation['x-since']})" if "x-since" in operation else ""
    yield f"## {route.title}"
    yield f"{operation['summary']}{since}."
    yield operation.get("description", "")

    common = [each for each in operation["parameters"] if each.keys() == {"$ref"}]
    yield parameter_table(each for each in operation["parameters"] if each not in common)
    if common:
        names = ", ".join(f"`{resolve(each)['name']}`" for each in common)
        yield f"{link('Common parameters', OVERVIEW['x-page'], 'Common parameters')}: {names}."

    items = [message_item("Request body", operation["requestBody"])] if "requestBody" in operation else []
    for status, response in operation["responses"].items():
        if name_of(response.get("$ref", "")) != "Problem":
            items.append(message_item(status, resolve(response)))
        elif "description" in response:  # Any route can fail with a problem, so only its own errors are listed.
            items.append(f"- **{status}**: {response['description']}")
    yield "\n".join(items)


def routes_and_objects(page: str, routes: list[Route]) -> Iterator[str]:
    described = set()
    for route in routes:
        yield from route_blocks(route)
        for reference in schemas_in(route.operation):
            if PLACES.get(reference) == page and reference not in described:
                described.add(reference)
                yield from object_blocks(reference)


def type_blocks(file: str) -> Iterator[str]:
    yield "## Types"
    yield table(["type", "description"], [[name, schema["description"]]
                                          for name, schema in DOCUMENTS[file]["components"]["schemas"].items()
                                          if "description" in schema and not is_object(schema)])


# ---- pages ----

def opening(page: Json, description: str, file: str) -> Iterator[str]:
    yield f"# {page['x-title']}"
    yield description
    shared = "" if page is OVERVIEW else f"All routes share the same [conventions and types]({OVERVIEW['x-page']}). "
    yield f"{shared}This page is generated from [{file}](docs/{file})."


def topics(page: Json) -> Iterator[str]:
    for tag in DOCUMENTS[NODE]["tags"]:
        if "x-traitTag" in tag and tag["x-page"] == page["x-page"]:
            yield f"## {tag['name']}"
            yield tag["description"]


def overview() -> Iterator[str]:
    yield from opening(OVERVIEW, OVERVIEW["description"], NODE)
    yield "## Routes"
    for tag in CHAPTERS:
        yield table([f"[{tag['name']}]({tag['x-page']})", "purpose"],
                    [[link(f"`{title}`", tag["x-page"], title), operation["summary"]]
                     for title, operation in routes_of(NODE, tag["name"])])
    yield "## Common parameters"
    yield parameter_table(DOCUMENTS[NODE]["components"]["parameters"].values())
    yield from topics(OVERVIEW)
    yield from type_blocks(NODE)
    for reference, page in PLACES.items():
        if page == OVERVIEW["x-page"]:
            yield from object_blocks(reference)


def chapter(tag: Json) -> Iterator[str]:
    yield from opening(tag, tag["description"], NODE)
    yield from routes_and_objects(tag["x-page"], routes_of(NODE, tag["name"]))
    yield from topics(tag)


def gateway() -> Iterator[str]:
    document = DOCUMENTS[GATEWAY]
    headers = {name: resolve(header) for response in document["components"]["responses"].values()
               for name, header in response.get("headers", {}).items()}
    yield from opening(GATEWAY_PAGE, document["info"]["description"], GATEWAY)
    yield from routes_and_objects(GATEWAY_PAGE["x-page"], routes_of(GATEWAY))
    yield "## Response headers"
    yield table(["header", "type", "description"],
                [row(f"`{name}`", header["schema"], False, header) for name, header in headers.items()])
    yield from type_blocks(GATEWAY)


def references() -> dict[str, str]:
    """The pages that exist only in the site. The node's pages are files of the manual."""
    return {GATEWAY_PAGE["x-page"]: lay_out(GATEWAY_PAGE["x-page"], gateway())}


def main() -> None:
    listed = [route for tag in CHAPTERS for route in routes_of(NODE, tag["name"])]
    faults = [f"docs/{NODE}: {route.title} needs the tag of exactly one page"
              for route in routes_of(NODE) if listed.count(route) != 1]
    for page, blocks in [(OVERVIEW, overview()), *((tag, chapter(tag)) for tag in CHAPTERS)]:
        file, text = ROOT / page["x-page"], lay_out(page["x-page"], blocks)
        if file.exists() and file.read_text() == text:
            continue
        if "CR_GOLDEN_REWRITE" in os.environ:
            file.write_text(text)
        else:
            faults.append(f"{page['x-page']} is out of date: run make golden, which writes it from docs/{NODE}")
    if faults:
        sys.exit("\n".join(faults))


if __name__ == "__main__":
    main()
