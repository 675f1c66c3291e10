# SPDX-License-Identifier: Apache-2.0
"""What the nodes of older releases lack, and how the library copes with that. No other module names the version of a
node. A new feature gets `older_refusal`, and no workaround (docs/internals/routes.md#older-nodes).

The `x-since` fields of docs/openapi.json date the routes, parameters and fields. Older nodes also behave differently.
The named modules handle the differences that have no function here:

    up to 0.4.0  The headers name no commit. Only a list of records names its commit and takes `at`, and no route takes
                 `time` (_reading, _present, _quota).
                 A dry run uses the node's own clock, and quotes neither fee nor fuel (_trials).
    up to 0.3.0  Only the status names the chain (_terms).
                 An event id with an era is refused (_events).
                 An outcome lacks the results of its operations (_delivery).
                 A record key is read only from the path (_subject).
                 A proposal comes without its bytes (_core).
                 A list takes no `at`, and no header says that the node is stale.
    0.1.0        The node sends no headers of its own, and calls a late copy of an executed transaction expired
                 (_delivery).
"""
from typing import Any

from ._errors import NodeError
from ._routes import ADDITIONS

LEVEL_READ_ONLY = 3


def older_refusal(addition: str, what: str) -> NodeError:
    """`addition` is a route or "route?parameter" with an `x-since`."""
    return NodeError(f"{what} needs nodes newer than {ADDITIONS[addition]}")


def may_refuse_parameter(error: NodeError) -> bool:
    """Older nodes refuse an unknown parameter. If only some nodes do, they disagree, and the error has no status."""
    return error.status in (0, 400)


def has_pruned(problem: dict[str, Any]) -> bool:
    """Whether an "unknown-transaction" without `first_commit` is from a node with pruned history."""
    return "history begins" in str(problem.get("detail"))


def is_behind(level: int) -> bool:
    """Whether a reply with this Creto-Level and without Creto-Stale is from a node that is behind."""
    return level >= LEVEL_READ_ONLY
