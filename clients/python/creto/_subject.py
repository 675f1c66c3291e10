# SPDX-License-Identifier: Apache-2.0
"""What a path asks for, and whether an answer is about that."""
import re
from typing import Any
from urllib.parse import quote, unquote_to_bytes

from ._bytes import Text, demand, to_bytes
from ._nodes import canonical
from ._shape import route_of

BREAKS_PATH = re.compile(rb"[\0-\x1f\\]|(\A|/)\.\.?(/|\Z)")
MAY_CHANGE_IN_PATH = re.compile(rb"\A/|//|[;\x7f]")


def percent(text: Text | bytes) -> str:
    return quote(to_bytes(text), safe="")


def with_query(path: str, query: str) -> str:
    return path + ("&" if "?" in path else "?") + query if query else path


def path_of_key(route: str, key: Text | bytes) -> str:
    """Proxies change or refuse some paths, so such a key goes into a parameter. It also stays in the
    path where that is harmless: version 0.3.0 knows no parameter."""
    data, encoded = to_bytes(key), percent(key)
    if BREAKS_PATH.search(data):
        return f"{route}?key={encoded}"
    return route + encoded + (f"?key={encoded}" if MAY_CHANGE_IN_PATH.search(data) else "")


def without_dates(contract: dict[str, Any]) -> dict[str, Any]:
    """The times of an upgrade are estimates, which move with the commit."""
    upgrade = contract.get("upgrade")
    if isinstance(upgrade, dict):
        upgrade = {**upgrade, "from_ms": 0, "until_ms": 0}
    return {**contract, "commit_index": 0, "upgrade": upgrade}


class Subject:
    def __init__(self, path: str) -> None:
        demand(re.fullmatch("/[!-~]*", path), "a path begins with a slash, and is percent-encoded")
        bare, _, query = path.partition("?")
        self._parameters = {name: unquote_to_bytes(value.replace("+", " "))
                            for name, _, value in (pair.partition("=") for pair in query.split("&"))}
        self.path, self._name = path, b""
        self._route = route = route_of(bare)
        if route.path.endswith("{key}"):
            start = route.path.removesuffix("{key}")
            self._name = self._parameters.get("key", unquote_to_bytes(bare.removeprefix(start)))
            if "key" not in self._parameters:
                self.path = with_query(path_of_key(start, self._name), query)
        elif route.names:
            self._name = bare.split("/")[3].lower().encode()
        self.is_of_node = route.kind == "local"
        self.is_compared = route.kind in ("compared", "dated")
        self.is_final = route.shape in ("FoundOutcome", "Contents")  # it has the outcome of a transaction
        self.is_first_page = bare == "/v1/state" and not self._parameters.keys() & {"at", "cursor"}

    def check(self, answer: Any) -> None:
        if self._route.names:
            demand(to_bytes(answer[self._route.names]) == self._name, "its answer is about something else")
        if self._route.shape == "Record" and "at" in self._parameters:
            demand("at" in answer, "it is too old to read at a commit")

    def essence_of(self, answer: Any) -> str:
        """Equal for nodes that agree. A contract and the first page of records name their commit, the page also
        in `next`. After a state sync a node may not know yet whether a transaction has a trace."""
        if self._route.shape == "Contracts":
            return canonical({**answer, "contracts": [*map(without_dates, answer["contracts"])]})
        if self._route.kind == "dated":
            return canonical(without_dates(answer))
        if self.is_final and answer.get("trace") == "unavailable":
            return canonical({name: value for name, value in answer.items() if name != "trace"})
        if self.is_first_page and type(commit := answer.get("commit_index")) is int:
            if "next" not in answer:
                return canonical([answer["records"]])
            if str(answer["next"]).startswith(f"{commit}."):
                return canonical([answer["records"], str(answer["next"]).partition(".")[2]])
        return canonical(answer)
