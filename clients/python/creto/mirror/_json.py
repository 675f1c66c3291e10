# SPDX-License-Identifier: Apache-2.0
"""Decides which values get into the column value_json."""
import json
import re
from typing import Any

DEPTH_MAX = 100
NUMBER = re.compile(r"[-.0-9]+([eE][-+]?[0-9]{1,3})?")  # PostgreSQL writes an exponent out in digits
NUL_OR_SURROGATE = re.compile("[\0\ud800-\udfff]")


def check_number(text: str) -> None:
    if not NUMBER.fullmatch(text):
        raise ValueError


def flatten_object(members: list[tuple[str, Any]]) -> list[Any]:
    """Of two members with one name, SQLite would read the first and PostgreSQL the last."""
    by_name = dict(members)
    if len(by_name) < len(members):
        raise ValueError
    return [*by_name, *by_name.values()]


DECODER = json.JSONDecoder(object_pairs_hook=flatten_object, parse_int=check_number, parse_float=check_number,
                           parse_constant=check_number)


def is_storable(item: Any, depth: int) -> bool:
    if isinstance(item, list):
        return depth < DEPTH_MAX and all(is_storable(each, depth + 1) for each in item)
    return not (isinstance(item, str) and NUL_OR_SURROGATE.search(item))


def json_of(text: str | None) -> str | None:
    """The same text if it is JSON that both databases accept, and otherwise None."""
    try:
        return text if text and is_storable(DECODER.decode(text), 0) else None
    except (ValueError, RecursionError):
        return None
