#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Makes the clients' tables of routes, shapes, classes of results and additions from docs/openapi.json.

As a test it fails if a table is out of date, or if that file and the node have different routes.
With CR_GOLDEN_REWRITE (`make golden`) it writes the tables. docs/internals/routes.md describes them.
"""
import json
import os
import re
import sys
import textwrap
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parent.parent
API = json.loads((ROOT / "docs/openapi.json").read_text())
SCHEMAS = API["components"]["schemas"]
NOTICE = "Written by `make golden`, from docs/openapi.json. Do not edit."
LEGEND = "docs/internals/routes.md explains the notation."

NAMED_TYPES = {"Count": "count", "Hash": "hash", "Hex": "hex", "Bytes": "bytes", "Numbers": "counts"}
JSON_TYPES = {"integer": "integer", "number": "number", "string": "text", "boolean": "flag", "null": "null",
              "object": "object"}
OBJECT_KEYWORDS = {"description", "type", "required", "properties", "additionalProperties", "dependentRequired",
                   "allOf", "anyOf"}


class Sparse(NamedTuple):
    """What a mock node may do to a shape. An object with one of the `signs` is a real node's, and is checked fully."""
    omits: str = ""
    mistypes: str = ""
    signs: str = ""


# Programs are tested against mock nodes. The sparse answers in the tests of version 0.4.0 stay valid.
SPARSE = {"Prefix": Sparse("prefix")}
SPARSE_IN_SCRIPTS = {
    **SPARSE,
    "Record": Sparse("version", "owner", signs="timestamp_ms"),
    "Records": Sparse("commit_index"),
    "ListedRecord": Sparse("version", "value owner", signs="owner"),
    "Events": Sparse("events more", signs="more"),
    "Account": Sparse("registered_at threshold", signs="key contract proposal_ttl_max"),
    "Commits": Sparse(mistypes="next"),
    "Commit": Sparse("effects_digest transactions", "digest", signs="effects_digest transactions"),
    "Contract": Sparse("code_bytes notice_ms frozen balance deployed_at", "code", signs="frozen balance"),
    "TransactionEvent": Sparse("commit_index position timestamp_ms account result operations", "id",
                               signs="position result"),
    "Proposal": Sparse("group proposer mode operations approvals valid_until_commit last_result weight threshold",
                       "id", signs="mode approvals"),
    "Proposals": Sparse("open"),
    "Lane": Sparse(mistypes="parents"),
    "NodeStatus": Sparse(" ".join({*SCHEMAS["NodeStatus"]["required"]} - {"genesis_id", "commit_index", "ready"}),
                         signs="chain version"),
}

Schema = dict[str, Any]


class Member(NamedTuple):
    name: str
    type: str
    is_required: bool
    conditions: tuple[str, ...] = ()  # "name", "!name" or "name=word"


class Route(NamedTuple):
    path: str
    kind: str
    shape: str  # empty: the answer is not JSON
    names: str
    own: str  # the members that are not compared, with blanks between them


Shapes = dict[str, list[Member]]


# ---- reading the description ----

def name_of(reference: Schema) -> str:
    return str(reference["$ref"]).rpartition("/")[2]


def type_of(schema: Schema) -> str:
    if "$ref" in schema:
        name = name_of(schema)
        if name in NAMED_TYPES:
            return NAMED_TYPES[name]
        return name if SCHEMAS[name].get("type") == "object" else type_of(SCHEMAS[name])
    if "oneOf" in schema:
        return "|".join(map(type_of, schema["oneOf"]))
    assert "properties" not in schema, f"give this object a name: {schema}"
    return f"[{type_of(schema['items'])}]" if schema["type"] == "array" else JSON_TYPES[schema["type"]]


def members_of(schema: Schema, conditions: tuple[str, ...] = ()) -> Iterator[Member]:
    assert schema.keys() <= OBJECT_KEYWORDS, f"clients cannot check {schema.keys() - OBJECT_KEYWORDS}"
    properties, required = schema.get("properties", {}), schema.get("required", [])
    for name, member in properties.items():
        yield Member(name, type_of(member) if member else "any", name in required, conditions)
    for name in required:
        if name not in properties:
            yield Member(name, "any", True, conditions)
    for present, names in schema.get("dependentRequired", {}).items():
        yield from members_of({"required": names}, (*conditions, present))
    if "anyOf" in schema:
        [first], *others = (choice["required"] for choice in schema["anyOf"])
        yield Member(first, "any", True, (*conditions, *(f"!{name}" for [name] in others)))
    for part in schema.get("allOf", []):
        if "$ref" in part:
            yield from members_of(SCHEMAS[name_of(part)], conditions)
        else:
            [(name, value)] = part["if"]["properties"].items()
            yield from members_of(part["then"], (*conditions, f"{name}={value['const']}"))


def read_routes() -> list[Route]:
    routes = []
    for path, methods in API["paths"].items():
        [operation] = methods.values()
        answer, content = operation["x-answer"], operation["responses"]["200"]["content"]
        shape = name_of(content["application/json"]["schema"]) if "application/json" in content else ""
        routes.append(Route(path.replace("{hash}", "{id}"), answer["kind"], answer.get("shape", shape),
                            answer.get("names", ""), answer.get("own", "")))
    return routes


def relax(member: Member, sparse: Sparse) -> Iterator[Member]:
    if member.name not in f"{sparse.omits} {sparse.mistypes}".split():
        yield member
        return
    if member.name in sparse.omits.split() and member.type != "any":
        yield member._replace(is_required=False)
        member = member._replace(type="any")
    for sign in sparse.signs.split():
        if (member.name, member.type) != (sign, "any"):
            yield member._replace(conditions=(*member.conditions, sign))


def read_shapes(routes: list[Route], sparse: dict[str, Sparse]) -> Shapes:
    """Each shape comes after those that it contains. None contains itself, so a check has a bounded depth."""
    shapes: Shapes = {}

    def add(name: str) -> None:
        members = [row for member in members_of(SCHEMAS[name]) for row in relax(member, sparse.get(name, Sparse()))]
        for inner in re.findall(r"[A-Z]\w+", " ".join(member.type for member in members)):
            add(inner)
        shapes.setdefault(name, members)

    for route in routes:
        if route.shape:
            add(route.shape)
    return shapes


def find_differing_routes() -> list[str]:
    """In the node's table, a path ends where its handler reads on."""
    served = set(re.findall(r'\{"([A-Z]+)", "(/[^"]*)"', (ROOT / "src/api/serve.c").read_text()))
    described = {(method.upper(), re.sub(r"\{.*\}$", "", path).replace("{id}", "*"))
                 for path, methods in API["paths"].items() for method in methods}
    return [f"only one of src/api/serve.c and docs/openapi.json has {method} {path}"
            for method, path in sorted(served ^ described)]


def read_additions() -> dict[str, str]:
    """For each route and "route?parameter" with an `x-since`, the last release that lacks it."""
    def order(version: str) -> list[int]:
        return [int(part) for part in version.split(".")]

    dated = {}
    for path, methods in API["paths"].items():
        [operation] = methods.values()
        dated[path] = operation.get("x-since")
        dated |= {f"{path}?{each['name']}": each["x-since"]
                  for each in operation.get("parameters", []) if "x-since" in each}
    return {name: [release for release in API["x-releases"] if order(release) < order(since)][-1]
            for name, since in dated.items() if since}


def find_undated_refusals() -> Iterator[str]:
    """A refusal runs only against an older node, so a wrong name in it could stay unnoticed."""
    additions = read_additions()
    for folder, pattern in (("src", "*.c"), ("clients/js/src", "*.ts"), ("clients/python/creto", "*.py")):
        for file in (ROOT / folder).rglob(pattern):
            for name in re.findall(r'older_?[Rr]efusal\(\s*"([^"]*)"', file.read_text()):
                if name not in additions:
                    yield f"{file.relative_to(ROOT)}: {name} has no x-since in docs/openapi.json"


# ---- C ----

def c_name(shape: str) -> str:
    prefix = "cr_" if shape in ("Outcome", "Events") else ""
    return prefix + re.sub(r"(?<=.)(?=[A-Z])", "_", shape).lower() + "_shape"


def c_condition(condition: str) -> str:
    name, _, word = condition.lstrip("!").partition("=")
    if word:
        return f'IS("{name}", "{word}")'
    return f'LACKS("{name}")' if condition.startswith("!") else f'HAS("{name}")'


def c_member(member: Member) -> str:
    usual, _, other = member.type.partition("|")
    item = usual.strip("[]")
    parts = [f'"{member.name}"', f"OBJECT, .shape = {c_name(item)}" if item[0].isupper() else item.upper()]
    if item != usual:
        parts.append("LIST")
    if other:
        parts.append(f"OR({other.upper()})")
    if member.conditions:
        parts.append(f"IF({', '.join(map(c_condition, member.conditions))})")
    return f"    {'NEEDS' if member.is_required else 'MAY'}({', '.join(parts)}),"


def c_route(route: Route) -> str:
    start, name, end = [*re.split(r"[{}]", route.path), "", ""][:3]
    name = {"": "NONE", "key": "KEY", "id": "ID"}.get(name, "WORD")
    return (f'    ROUTE("{start}", {name}, "{end}", {route.kind.upper()}, '
            f'{c_name(route.shape) if route.shape else "NULL"}, {json.dumps(route.names) if route.names else "NULL"}, '
            f'"{route.own}"),')


def c_lines(routes: list[Route], shapes: Shapes) -> Iterator[str]:
    yield textwrap.dedent(f"""\
        /* SPDX-License-Identifier: Apache-2.0 */
        /* {NOTICE} */
        #include "client/routes.h"

        /* clang-format off */
        #define NEEDS(name, ...) {{name, .is_required = true, .type = CR_TYPE_##__VA_ARGS__}}
        #define MAY(name, ...)   {{name, .type = CR_TYPE_##__VA_ARGS__}}
        #define LIST             .is_list = true
        #define OR(type)         .other_type = CR_TYPE_##type
        #define IF(...)          .conditions = {{__VA_ARGS__}}
        #define IS(name, word)   {{name, word, false}}
        #define HAS(name)        {{name, NULL, false}}
        #define LACKS(name)      {{name, NULL, true}}
        #define ROUTE(start, name, end, kind, ...) \\
            {{start, end, CR_NAMED_##name, CR_ROUTE_##kind, __VA_ARGS__}}
        """)
    for name, members in shapes.items():
        storage = "" if c_name(name).startswith("cr_") else "static "
        yield f"{storage}const struct cr_shape_member {c_name(name)}[] = {{"
        yield from map(c_member, members)
        yield "    {0}};"
    yield "\nconst struct cr_route cr_routes[] = {"
    yield from map(c_route, routes)
    yield "    {0}};\n\nconst struct cr_classed_result cr_classed_results[] = {"
    for kind, labels in API["x-results"].items():
        yield from (f'    {{"{label}", CR_CLASS_{kind.upper()}}},' for label in labels)
    yield "    {0}};\n\nconst struct cr_addition cr_additions[] = {"
    yield from (f'    {{"{name}", "{release}"}},' for name, release in read_additions().items())
    yield "    {0}};"
    for kind, names in API["x-members"].items():
        yield f"\nconst char cr_{kind}_members[] ="
        yield "\n".join(f'    "{line} "' for line in textwrap.wrap(" ".join(names), 88)) + ";"


# ---- JavaScript and Python, which write the rows of a table in the same way ----

def route_rows(routes: list[Route]) -> Iterator[str]:
    for route in routes:
        yield f'"{route.path}": {json.dumps(route[1:])},'


def shape_rows(shapes: Shapes) -> Iterator[str]:
    for name, members in shapes.items():
        groups: dict[tuple[str, ...], list[str]] = {}
        for member in members:
            word = f"{member.name}{':' if member.is_required else '?'}{member.type}"
            groups.setdefault(member.conditions, []).append(word)
        yield f'"{name}": ['
        for conditions, words in groups.items():
            start = f"{' '.join(conditions)} => " if conditions else ""
            yield from (f'    "{start}{line}",' for line in textwrap.wrap(" ".join(words), 88 - len(start)))
        yield "],"


def class_rows(table: str) -> Iterator[str]:
    for kind, labels in API[table].items():
        yield from (f'"{label}": "{kind}",' for label in labels)


def addition_rows() -> Iterator[str]:
    for name, release in read_additions().items():
        yield f'"{name}": "{release}",'


def typescript_lines(routes: list[Route], shapes: Shapes) -> Iterator[str]:
    yield f"// SPDX-License-Identifier: Apache-2.0\n// {NOTICE}\n// {LEGEND}"
    for head, rows in (("ROUTES: Record<string, [kind: string, shape: string, names: string, own: string]>",
                        route_rows(routes)),
                       ("SHAPES: Record<string, string[]>", shape_rows(shapes)),
                       ("CLASSES: Record<string, string>", class_rows("x-results")),
                       ("MEMBERS: Record<string, string>", class_rows("x-members")),
                       ("ADDITIONS: Record<string, string>", addition_rows())):
        yield f"\n// biome-ignore format: generated\nexport const {head} = {{"
        yield from ("  " + row.replace("    ", "  ") for row in rows)
        yield "};"


def python_lines(routes: list[Route], shapes: Shapes) -> Iterator[str]:
    yield f"# SPDX-License-Identifier: Apache-2.0\n# {NOTICE}\n# {LEGEND}"
    for head, rows in (("ROUTES: dict[str, list[str]]", route_rows(routes)),
                       ("SHAPES: dict[str, list[str]]", shape_rows(shapes)),
                       ("CLASSES: dict[str, str]", class_rows("x-results")),
                       ("MEMBERS: dict[str, str]", class_rows("x-members")),
                       ("ADDITIONS: dict[str, str]", addition_rows())):
        yield f"\n{head} = {{"
        yield from ("    " + row for row in rows)
        yield "}"


def main() -> None:
    routes, faults = read_routes(), [*find_differing_routes(), *find_undated_refusals()]
    for name, lines_of, sparse in (("src/client/routes.c", c_lines, SPARSE),
                                   ("clients/js/src/routes.ts", typescript_lines, SPARSE_IN_SCRIPTS),
                                   ("clients/python/creto/_routes.py", python_lines, SPARSE_IN_SCRIPTS)):
        text = "\n".join(lines_of(routes, read_shapes(routes, sparse))) + "\n"
        if (ROOT / name).exists() and (ROOT / name).read_text() == text:
            continue
        if "CR_GOLDEN_REWRITE" in os.environ:
            (ROOT / name).write_text(text)
        else:
            faults.append(f"{name} is out of date: run make golden")
    if faults:
        sys.exit("\n".join(faults))


if __name__ == "__main__":
    main()
