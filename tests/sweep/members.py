# SPDX-License-Identifier: Apache-2.0
"""Finds the members of an answer, and by docs/openapi.json those that are required."""
import json
import re
from pathlib import Path

OPENAPI = json.loads((Path(__file__).parents[2] / "docs/openapi.json").read_text())


def route_of(request):
    path = request.path.partition("?")[0]
    for route in sorted(OPENAPI["paths"], key=lambda route: "{" in route):
        if re.fullmatch(re.sub(r"{\w+}", "[^/]+", route.replace("{key}", ".*")), path):
            return route
    raise LookupError(f"docs/openapi.json has no route for {path}")


def resolve(schema, value):
    if "$ref" in schema:
        return resolve(OPENAPI["components"]["schemas"][schema["$ref"].rpartition("/")[2]], value)
    for choice in schema.get("oneOf", []) + schema.get("anyOf", []):
        choice = resolve(choice, value)
        if isinstance(value, dict) and "properties" in choice and set(choice.get("required", [])) <= set(value):
            return choice
    return schema


def walk(value, schema):
    """Yields the path of each member, and whether it is required. The first item stands for its list."""
    schema = resolve(schema, value)
    if isinstance(value, dict):
        children = [(name, schema.get("properties", {}).get(name, {})) for name in value]
    else:
        children = [(0, schema.get("items", {}))] if isinstance(value, list) and value else []
    for name, child in children:
        yield (name,), name in schema.get("required", [])
        for path, is_required in walk(value[name], child):
            yield (name, *path), is_required


def of_answer(request, only_required):
    """Returns the route of a request, and the members of its answer if that is a success."""
    route = route_of(request)
    if request.answer is None or request.answer.status != 200 or request.answer.json() is None:
        return route, []
    content = OPENAPI["paths"][route][request.method.lower()]["responses"]["200"]["content"]
    found = walk(request.answer.json(), content["application/json"]["schema"])
    return route, [path for path, is_required in found if is_required or not only_required]
