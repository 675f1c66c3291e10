# SPDX-License-Identifier: Apache-2.0
"""Sends the same bytes until their outcome is known (docs/guides/payments.md)."""
import json
import random
import time
from typing import Any, Literal, NotRequired, TypedDict

from ._bytes import sized
from ._nodes import NodeError, Nodes, Request, result_of
from ._transaction import Transaction

# These are not stored for the id, so the transaction can still execute later.
REFUSALS = """unknown-account ttl-too-long bad-signature account-locked not-admitted known-key
fee-unpaid needs-protocol above-quota wrong-chain unauthorized forbidden""".split()


class Outcome(TypedDict):
    """After "rejected" and "expired" the transaction can never take effect."""

    id: str
    state: Literal["final", "rejected", "expired"]
    result: str
    commit_index: NotRequired[int]
    position: NotRequired[int]


class OutcomeOpen(Exception):
    """It may have executed, or may still. Submit the same bytes again; sign nothing new."""

    def __init__(self, transaction: Transaction, reason: str) -> None:
        super().__init__(f"the outcome of {transaction.id} is not known ({reason}); "
                         "submit the same bytes again")
        self.transaction, self.reason = transaction, reason


def outcome_of(tx_id: str, answer: dict[str, Any]) -> Outcome | None:
    result, commit, position = result_of(answer), answer.get("commit_index"), answer.get("position")
    if result == "malformed" and not commit:
        return Outcome(id=tx_id, state="rejected", result=result)
    if answer.get("id") != tx_id:
        return None
    if result == "expired":
        return Outcome(id=tx_id, state="expired", result=result)
    if (answer.get("state") in ("final", "rejected") and commit
            and type(commit) is int and type(position) is int):
        return Outcome(id=tx_id, state=answer["state"], result=result, commit_index=commit,
                       position=position)
    return None


def deliver(nodes: Nodes, transaction: Transaction, agree: int, deadline: float) -> Outcome:
    request = Request("/v1/transactions", 2, sized(transaction.bytes, 4), deadline)
    # After a failure the caller pays again.
    agree_on_failure = max(agree, 2 if len(nodes.all) >= 3 else 1)
    claims: dict[int, Outcome] = {}
    reason, pause = "", 0.05
    while True:
        may_change = False
        for node in (node for node in nodes.in_turn() if node not in claims):
            try:
                answer = nodes.ask(node, request, lambda body: dict(json.loads(body)["results"][0]))
            except NodeError as error:
                reason = reason or str(error)
                may_change |= error.result not in REFUSALS
                continue
            outcome = outcome_of(transaction.id, answer)
            if not outcome:
                reason = result_of(answer) or "no result yet"
                may_change |= reason not in REFUSALS
                continue
            claims[node], reason = outcome, "too few nodes report the same one"
            needed = agree if outcome["state"] == "final" else agree_on_failure
            if list(claims.values()).count(outcome) >= needed:
                nodes.first = node
                return outcome
        if not may_change or time.monotonic() + pause > deadline:
            raise OutcomeOpen(transaction, reason)
        time.sleep(pause * random.uniform(0.5, 1))
        pause = min(2 * pause, 1)
