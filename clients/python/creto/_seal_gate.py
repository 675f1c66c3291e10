# SPDX-License-Identifier: Apache-2.0
"""The guard of sealed collections for signed transactions, which may have been sent before."""
import time

from ._delivery import REFUSALS, OutcomeOpen, Refused
from ._errors import NodeError
from ._http import time_limit
from ._nodes import Nodes
from ._reading import Reading
from ._seal_guard import SealGuard
from ._seal_hazards import Hazard, find_hazards
from ._transaction import Transaction

RETRY_SECONDS = 0.2


async def has_executed(nodes: Nodes, tx_id: str) -> bool:
    try:
        return "commit_index" in await Reading(nodes, "/v1/transactions/" + tx_id).run()
    except NodeError as error:
        if error.result not in ("unknown-transaction", "received"):
            raise
        return False


async def check(guard: SealGuard, nodes: Nodes, suspects: dict[str, list[Hazard]]) -> None:
    """An executed transaction can do no further harm, and its sender needs the outcome."""
    real = set(await guard.find_real([hazard for hazards in suspects.values() for hazard in hazards]))
    for tx_id, hazards in suspects.items():
        if (own := [hazard for hazard in hazards if hazard in real]) and not await has_executed(nodes, tx_id):
            await guard.refuse(own)
        guard.clear(tx_id)


async def admit(guard: SealGuard, nodes: Nodes, transactions: list[Transaction], timeout: float) -> None:
    """Like a delivery, it tries for `timeout`, and then leaves the outcome open."""
    suspects = {}
    for each in transactions:
        guard.check_opened(hazards := find_hazards(each.operations, each.account))
        if hazards and each.id not in guard.cleared:
            suspects[each.id] = hazards

    deadline, failure = time.monotonic() + timeout, NodeError("no answer in time")
    with time_limit(deadline):
        while True:
            try:
                return await check(guard, nodes, suspects)
            except NodeError as error:
                failure, pause = error, error.retry_after or RETRY_SECONDS
            if not failure.is_transient or time.monotonic() + pause > deadline:
                break
            await nodes.transport.sleep(pause)
    first = transactions[0]
    unknown = Refused(first, failure.result) if failure.result in REFUSALS else OutcomeOpen(first, str(failure))
    unknown.outcomes = [None] * len(transactions)
    raise unknown
