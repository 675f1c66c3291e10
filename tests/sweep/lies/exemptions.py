# SPDX-License-Identifier: Apache-2.0
"""All that a liar may change, and all that needs no scenario."""
import re
from urllib.parse import unquote

from members import OPENAPI

COMMANDS = {
    "status": "it shows what each node says about itself",
    "may-stop": "each node makes its own roll call, so only verdicts are compared; e2e.may_stop has a liar",
    "doctor": "it examines the user's own node",
    "tlog check": "it audits each node, so it fails and names a liar",
    "bench": "it measures each node by that node's answers",
}

# Kinds of routes in docs/openapi.json that the gateway passes on from one node. Lies in them still must not change
# the result of a command or a library that uses them.
ROUTE_KINDS = {
    "local": "a node or the gateway speaks about itself",
    "single": "certificates and proofs differ among honest nodes, and the caller verifies them",
}

# A client may ask one node alone for these, and then names no liar. Lies in them still must change nothing.
HINTS = {
    r"/v1/history/.*\?limit=1\b": "it names a transaction, whose receipt decides",
    r"/v1/state\?(.*&)?prefix=(readers|.*/\.grant)/": "keys have receipts, and grants must fit the proven head",
    r"/contents$": "they must have the hash of their id",
}

# The routes on which a command gets no lies.
SKIPPED_ROUTES = {
    # It takes these from another node in each turn, so no lie is sure to arrive. "link import" has the same code.
    "link relay": {"/v1/epochs/{epoch}", "/v1/cosigners", "/v1/proofs", "/v1/tlog/state", "/v1/state",
                   "/v1/contracts/{id}", "/v1/settings", "/v1/prefixes/{key}"},
}

# A liar can make a client update its context earlier than it would. So only invented values count in these files.
CONTEXT_CACHE = "contexts/.files/*"

# Public calls that ask no node.
CALLS = {"close", "aclose", "set_tls", "trust", "file", "id_of", "name_of", "names", "with_signal"}
C_CALLS = {"cr_client_close", "cr_client_add_node", "cr_client_remove_node", "cr_client_run", "cr_client_next_done",
           "cr_client_verify", "cr_client_verify_disclosure", "cr_collection_make_file", "cr_collection_open",
           "cr_collection_close", "cr_client_set_unguarded", "cr_client_set_log"}
# These only filter what `events` and cr_client_follow deliver, and their positions differ from run to run.
CALLS.add("changes")
C_CALLS.add("cr_client_changes")


def is_hint(path: str) -> bool:
    return any(re.search(pattern, unquote(path)) for pattern in HINTS)


def is_own_header(name: str, value: str, height: dict[str, int]) -> bool:
    """The level of a gateway is about itself. Its commit and epoch are lower bounds, which a liar can lower."""
    return name == "Creto-Level" or (name in height and int(value) <= height[name])


def rules_of(route: str) -> dict[str, str]:
    return next(iter(OPENAPI["paths"][route].values()))["x-answer"]


def is_own(route: str, place: tuple[str | int, ...]) -> bool:
    """Such a member names a node's version, or the commit at which it has run a query. It may be printed as one node
    gives it, but must change nothing that is signed or stored."""
    return any(member in place for member in rules_of(route).get("own", "").split())
