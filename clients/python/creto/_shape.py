# SPDX-License-Identifier: Apache-2.0
"""The route of a path, and the members that its answer must have (docs/internals/routes.md)."""
import json
import re
from collections.abc import Callable
from functools import cache, lru_cache
from typing import Any, NamedTuple, NoReturn

from ._bytes import demand
from ._routes import ROUTES, SHAPES


class Route(NamedTuple):
    path: str  # as docs/openapi.json writes it
    kind: str
    shape: str  # empty: the answer is not JSON
    names: str  # the member that repeats the key or the id, or empty
    own: str  # the members that are not compared, with blanks between them


FORMS = [(re.compile(re.sub("{[a-z]+}", ".*", path.replace("{id}", "[0-9a-fA-F]{64}"))), Route(path, *row))
         for path, row in ROUTES.items()]
HEX = re.compile("[0-9a-f]*")
ADVICE = "is it a creto node, or a proxy?"


@lru_cache(64)
def route_of(path: str) -> Route:
    bare = path.partition("?")[0]
    unknown = Route(bare, "single" if bare.startswith("/v1/") else "local", "", "", "")
    return next((route for form, route in FORMS if form.fullmatch(bare)), unknown)


def is_count(value: Any) -> bool:
    return type(value) is int and value >= 0


def is_hex(value: Any) -> bool:
    return type(value) is str and len(value) % 2 == 0 and bool(HEX.fullmatch(value))


TYPES: dict[str, tuple[str, Callable[[Any], bool]]] = {
    "any": ("anything", lambda value: True),
    "null": ("null", lambda value: value is None),
    "flag": ("true or false", lambda value: type(value) is bool),
    "count": ("a whole number from 0", is_count),
    "integer": ("a whole number", lambda value: type(value) is int),
    "number": ("a number from 0", lambda value: type(value) in (int, float) and value >= 0),
    "text": ("text", lambda value: type(value) is str),
    "hex": ("hexadecimal", is_hex),
    "hash": ("a hash", lambda value: is_hex(value) and len(value) == 64),
    "bytes": ("text or bytes", lambda value: type(value) is str or type(value) is dict and is_hex(value.get("hex"))),
    "counts": ("an object of whole numbers", lambda value: type(value) is dict and all(map(is_count, value.values()))),
    "object": ("an object", lambda value: type(value) is dict),
}


class Member(NamedTuple):
    is_required: bool
    name: str
    type: str
    other_type: str = ""


@cache
def read_row(row: str) -> tuple[list[str], list[Member]]:
    conditions, _, words = row.rpartition(" => ")
    return conditions.split(), [Member(":" in word, *re.split("[:?|]", word)) for word in words.split()]


def holds(condition: str, value: dict[str, Any]) -> bool:
    name, _, word = condition.lstrip("!").partition("=")
    return value.get(name) == word if word else (name in value) != condition.startswith("!")


def refuse(path: str, problem: str) -> NoReturn:
    raise ValueError(f'in its answer "{path[1:]}" {problem}; {ADVICE}')


def check_members(value: dict[str, Any], members: list[Member], path: str) -> None:
    for is_required, name, usual_type, other_type in members:
        if name not in value:
            if is_required:
                refuse(f"{path}.{name}", "is missing")
        elif usual_type in TYPES and TYPES[usual_type][1](value[name]):
            continue
        elif not (other_type and TYPES[other_type][1](value[name])):
            check_value(value[name], usual_type, f"{path}.{name}")


def check_value(value: Any, expected: str, path: str) -> None:
    if expected[0] == "[":
        if type(value) is not list:
            refuse(path, "is not a list")
        of_item = expected[1:-1]
        if not (of_item in TYPES and all(map(TYPES[of_item][1], value))):
            for i, item in enumerate(value):
                check_value(item, of_item, f"{path}[{i}]")
        return
    type_name, has_type = TYPES.get(expected) or TYPES["object"]
    if not has_type(value):
        refuse(path, f"is not {type_name}")
    for row in SHAPES.get(expected, ()):
        conditions, members = read_row(row)
        if not conditions or all(holds(condition, value) for condition in conditions):
            check_members(value, members, path)


def check_shape(path: str, body: bytes) -> None:
    """Raises ValueError if the body of a success lacks a member, or has one of another type."""
    if shape := route_of(path).shape:
        answer = json.loads(body)
        demand(type(answer) is dict, f"its answer is not a JSON object; {ADVICE}")
        check_value(answer, shape, "")
