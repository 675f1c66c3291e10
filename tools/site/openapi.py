# SPDX-License-Identifier: Apache-2.0
"""The references of the HTTP interfaces, as Markdown, so that the search finds their routes and members."""
import json
import re
from pathlib import Path
from typing import Any, Iterator

from libraries import prose

TITLES = {"openapi.json": "HTTP: a node", "openapi-gateway.json": "HTTP: the gateway"}
COMBINATIONS = {"allOf": "all of", "anyOf": "any of", "oneOf": "one of"}
STRUCTURE = {"$ref", "type", "description", "properties", "required", "items", "enum", "x-since", *COMBINATIONS}
KINDS = {"parameters": "Parameter", "headers": "Header", "responses": "Response", "schemas": "Schema"}


def meaning(item: Any) -> str:
    text = re.sub(r"\b(reference|spec|guides)/[\w-]+\.md", r"[\g<0>](../docs/\g<0>)",
                  prose(item.get("description", "")))
    return f"{text} (since version {item['x-since']})".lstrip() if "x-since" in item else text


def link(reference: str) -> str:
    file, _, kind, name = reference.split("/")
    return f"[{name}]({file.replace('.json', '.md')}{KINDS[kind].lower()}-{name.lower()})"


def entry(label: str, facts: list[str], item: Any, children: list[str]) -> list[str]:
    """An item of a nested list."""
    facts = [link(item["$ref"]), *facts] if "$ref" in item else facts
    text = ". ".join(filter(None, [", ".join(facts), meaning(item)]))
    return ["- " + ": ".join(filter(None, [label, text])), *(f"  {line}" for line in children)]


def schema(label: str, item: Any) -> list[str]:
    if isinstance(item, bool):
        return [f"- {label}: {'any value' if item else 'absent'}"]
    kind, members, required = item.get("type", []), item.get("properties", {}), item.get("required", [])
    facts = [kind if isinstance(kind, str) else " or ".join(kind)] if kind else []
    if "enum" in item:
        facts.append("one of " + ", ".join(f"`{json.dumps(value)}`" for value in item["enum"]))
    facts += [f"requires `{name}`" for name in required if name not in members]
    facts += [f"{key} `{json.dumps(value)}`" for key, value in item.items() if key not in STRUCTURE]
    children = schema("each item", item["items"]) if "items" in item else []
    for name, member in members.items():
        children += schema(f"`{name}`" + ("" if name in required else " (optional)"), member)
    for key, words in COMBINATIONS.items():
        if key in item:
            facts.append(words)
            children += [line for part in item[key] for line in schema("", part)]
    return entry(label, facts if facts or "$ref" in item else ["object" if members else "any value"], item, children)


def element(label: str, item: Any) -> list[str]:
    """A parameter, a header, the body of a request, or a response."""
    if "in" in item:
        label = f"`{item['name']}` in the {item['in']}" + ("" if item.get("required") else " (optional)")
    if "schema" in item:
        return schema(label, item["schema"] | {key: item[key] for key in ["description", "x-since"] if key in item})
    children = [line for kind, body in item.get("content", {}).items() for line in element(f"`{kind}`", body)]
    children += [line for name, value in item.get("headers", {}).items() for line in element(f"header `{name}`", value)]
    return entry(label, [], item, children)


def page(file: str) -> Iterator[str]:
    document = json.loads(Path("docs", file).read_text())
    yield f"# {TITLES[file]}\n\nThis page is generated from [{file}](../docs/{file}). {meaning(document['info'])}"
    yield "\n## Routes"
    for path, methods in document["paths"].items():
        shared = methods.pop("parameters", [])
        for method, route in methods.items():
            yield f"\n### `{method.upper()} {path}`\n\n{prose(route['summary'])}. {meaning(route)}\n"
            for parameter in shared + route.get("parameters", []):
                yield from element("parameter", parameter)
            if "requestBody" in route:
                yield from element("body", route["requestBody"])
            for status, response in route["responses"].items():
                yield from element(f"**{status}**", response)
    for kind, word in KINDS.items():
        if kind in document["components"]:
            yield f"\n## {word}s"
            for name, item in document["components"][kind].items():
                yield f"\n### {word} {name}\n"
                yield from schema("", item) if kind == "schemas" else element("", item)


def references() -> dict[str, str]:
    return {f"api/{Path(file).stem}.md": "\n".join(page(file)) + "\n" for file in TITLES}
