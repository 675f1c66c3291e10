# SPDX-License-Identifier: Apache-2.0
"""What a path asks for, and whether an answer is about that."""
import re
from typing import Any, NamedTuple
from urllib.parse import quote, unquote_to_bytes

from ._bytes import Text, demand, to_bytes
from ._nodes import canonical


class Route(NamedTuple):
    pattern: str
    has: str  # a member of every success
    names: str = ""  # the member with the key or id of the request
    is_final: bool = False  # it has the outcome of a transaction


# The routes whose answers nodes must agree on.
ROUTES = [Route("/v1/state", "records"),
          Route("/v1/state/(.*)", "value", "key"),
          Route("/v1/history/(.*)", "versions", "key"),
          Route("/v1/prefixes/(.+)", "owner"),
          Route("/v1/accounts/([0-9a-fA-F]{64})", "balance", "id"),
          Route("/v1/accounts/([0-9a-fA-F]{64})/transactions", "transactions"),
          Route("/v1/transactions/([0-9a-fA-F]{64})(?:/contents)?", "state", "id", True),
          Route("/v1/contracts/([0-9a-fA-F]{64})", "code", "id"),
          Route("/v1/proposals", "proposals"),
          Route("/v1/proposals/([0-9a-fA-F]{64})", "state", "id")]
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


class Subject:
    def __init__(self, path: str) -> None:
        demand(re.fullmatch("/[!-~]*", path), "a path begins with a slash, and is percent-encoded")
        bare, _, query = path.partition("?")
        self._parameters = {name: unquote_to_bytes(value.replace("+", " "))
                            for name, _, value in (pair.partition("=") for pair in query.split("&"))}
        self.path, self._name = path, b""
        self.route = next((route for route in ROUTES if re.fullmatch(route.pattern, bare)), None)
        if keyed := re.fullmatch("(/v1/(?:state|history|prefixes|proofs)/)(.*)", bare):
            self._name = self._parameters.get("key", unquote_to_bytes(keyed[2]))
            if "key" not in self._parameters:
                self.path = with_query(path_of_key(keyed[1], self._name), query)
        elif self.route and self.route.names:
            self._name = bare.split("/")[3].lower().encode()
        self.is_of_node = not bare.startswith("/v1/") or bare.startswith(("/v1/node/", "/v1/status"))
        self.is_final = bool(self.route and self.route.is_final)
        self.is_first_page = bare == "/v1/state" and not self._parameters.keys() & {"at", "cursor"}

    def check(self, answer: Any) -> None:
        if not self.route:
            return
        demand(isinstance(answer, dict) and self.route.has in answer
               and (not self.route.names or to_bytes(answer[self.route.names]) == self._name),
               "its answer is about something else")
        if self.route.has == "value" and "at" in self._parameters:
            demand("at" in answer, "it is too old to read at a commit")

    def essence_of(self, answer: Any) -> str:
        """Equal for nodes that agree. A contract and the first page of records name their commit, the page also
        in `next`. After a state sync a node may not know yet whether a transaction has a trace."""
        if self.route and self.route.has == "code":
            return canonical({**answer, "commit_index": 0})
        if self.is_final and answer.get("trace") == "unavailable":
            return canonical({name: value for name, value in answer.items() if name != "trace"})
        if self.is_first_page and type(commit := answer.get("commit_index")) is int:
            if "next" not in answer:
                return canonical([answer["records"]])
            if str(answer["next"]).startswith(f"{commit}."):
                return canonical([answer["records"], str(answer["next"]).partition(".")[2]])
        return canonical(answer)
