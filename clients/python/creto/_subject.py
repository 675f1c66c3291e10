# SPDX-License-Identifier: Apache-2.0
"""What a path asks for, and whether an answer is about that."""
import re
from typing import Any
from urllib.parse import quote, unquote_to_bytes

from ._bytes import Text, demand, to_bytes
from ._shape import route_of
from ._transaction import signed_part_of

BREAKS_PATH = re.compile(rb"[\0-\x1f\\]|(\A|/)\.\.?(/|\Z)")
MAY_CHANGE_IN_PATH = re.compile(rb"\A/|//|[;\x7f]")
PREFIX_IN_CURSOR = re.compile(rb"\d+\.\w*\.((?:[0-9a-fA-F]{2})*)\.")  # of a list of records


def percent(text: Text | bytes) -> str:
    return quote(to_bytes(text), safe="")


def with_query(path: str, query: str) -> str:
    return path + ("&" if "?" in path else "?") + query if query else path


def path_of_key(route: str, key: Text | bytes) -> str:
    """Proxies change or refuse some paths, so such a key goes into a parameter. It also stays in the
    path where that is harmless: older nodes know no parameter."""
    data, encoded = to_bytes(key), percent(key)
    if BREAKS_PATH.search(data):
        return f"{route}?key={encoded}"
    return route + encoded + (f"?key={encoded}" if MAY_CHANGE_IN_PATH.search(data) else "")


def prefix_in_cursor(cursor: bytes) -> bytes:
    found = PREFIX_IN_CURSOR.match(cursor)
    return bytes.fromhex(found[1].decode()) if found else b""


class Subject:
    def __init__(self, path: str) -> None:
        demand(re.fullmatch("/[!-~]*", path), "a path begins with a slash, and is percent-encoded")
        bare, _, query = path.partition("#")[0].partition("?")
        self._parameters = {name: unquote_to_bytes(value.replace("+", " "))
                            for name, _, value in (pair.partition("=") for pair in query.split("&"))}
        self.path, self._name = path, b""
        self.route = route = route_of(bare)
        if route.path.endswith("{key}"):
            start = route.path.removesuffix("{key}")
            self._name = self._parameters.get("key", unquote_to_bytes(bare.removeprefix(start)))
            if "key" not in self._parameters:
                self.path = with_query(path_of_key(start, self._name), query)
        elif route.names:
            self._name = bare.split("/")[3].lower().encode()
        self.is_list = bare == "/v1/state"
        self.prefix = self._parameters.get("prefix") or prefix_in_cursor(self._parameters.get("cursor", b""))
        self.is_fixed = "at" in self._parameters or self.is_list and "cursor" in self._parameters

    def check(self, answer: Any) -> None:
        if self.route.names:
            demand(to_bytes(answer[self.route.names]) == self._name, "its answer is about something else")
        if self.is_list:
            demand(all(to_bytes(record["key"]).startswith(self.prefix) for record in answer["records"]),
                   "its answer is about something else")
        if self.route.shape == "Record" and "at" in self._parameters:
            demand("at" in answer, "it is too old to read at a commit")
        if self.route.shape == "Contents":
            signed_part_of(answer["id"], answer)
