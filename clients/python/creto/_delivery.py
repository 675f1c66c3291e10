# SPDX-License-Identifier: Apache-2.0
"""Sends the same bytes until their outcome is known (docs/guides/payments.md)."""
import json
import random
import time
from collections.abc import Iterator, Sequence
from typing import Any

from ._bytes import demand, sized
from ._errors import Error, NodeError, warn
from ._http import Request
from ._nodes import Nodes, Peer, Reply, canonical, result_of
from ._operations import runs_code
from ._results import Outcome
from ._routes import CLASSES
from ._steps import fits_operations, read_trace
from ._transaction import Transaction

BATCH_MAX, BATCH_BYTES_MAX = 4096, 1 << 20
WAIT_SECONDS = 2

# These are not stored for the id, so the transaction can still execute later.
REFUSALS = {label for label, kind in CLASSES.items() if kind in ("refused", "denied")} | {"wrong-chain", "certificate"}
REMEDIES = {
    "unknown-account": "register the account",
    "ttl-too-long": "wait until valid_until is near enough",
    "bad-signature": "check that the key is the account's current one",
    "account-locked": "unlock the account",
    "not-admitted": "have an organisation enrol the account",
    "known-key": "check `account`, because the key belongs to another one",
    "fee-unpaid": "give the account the money for the fee",
    "needs-protocol": "wait until the network runs a later protocol",
    "above-quota": "have the quota raised",
    "wrong-chain": "name nodes of the chain that it was signed for",
    "unauthorized": "give the client a valid token",
    "forbidden": "give the client a token that may write",
    "certificate": "give the client the nodes' authority in `tls`",
}


class OutcomeOpen(Error):
    """It may have executed, or may still. Submit the same bytes again; sign nothing new.

    transaction: one without an outcome.
    reason: why it has none.
    outcomes: one for each transaction of the call, in order; None where it is open.
    """

    def __init__(self, transaction: Transaction, reason: str) -> None:
        super().__init__(f"the outcome of {transaction.id} is not known ({reason}); "
                         "submit the same bytes again")
        self.transaction, self.reason = transaction, reason
        self.outcomes: list[Outcome | None] = [None]


class Refused(OutcomeOpen):
    """The nodes do not take the transaction, and waiting will not help. `result` is their label, such
    as "unknown-account". The same bytes can still execute once the cause is gone."""

    def __init__(self, transaction: Transaction, result: str) -> None:
        super().__init__(transaction, result)
        self.result = result
        self.args = (f"the nodes refuse {transaction.id} ({result}): {REMEDIES.get(result, 'remove the cause')}, "
                     "and then submit the same bytes again. They can execute until commit "
                     f"{transaction.valid_until_commit}, so sign no replacement before that, except with `once`",)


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


def add_operations(outcome: Outcome, answer: dict[str, Any]) -> bool:
    """Returns whether the answer has the results of the operations."""
    results = answer.get("operations")
    if not isinstance(results, list) or not all(isinstance(result, str) for result in results):
        return False
    outcome["operations"] = results
    if outcome["state"] == "final":
        outcome["failed"] = len(results) - results.count("ok")
    return True


def add_trace(outcome: Outcome, answer: dict[str, Any]) -> None:
    """Raises ValueError if the trace is malformed."""
    if "commit_index" in outcome and (trace := read_trace(answer)):
        outcome["trace"] = trace


def take_trace(peer: Peer, tx: Transaction, outcome: Outcome, answer: dict[str, Any]) -> None:
    """The trace is part of the outcome on which nodes must agree, so one without it does not count."""
    try:
        add_trace(outcome, answer)
        demand(outcome["state"] != "final"
               or fits_operations(outcome.get("trace", []), tx.operations, outcome.get("operations")),
               "it does not say what the contracts have done")
    except ValueError as error:
        raise NodeError(f"{peer.url}: {error}") from None


def has_details(tx: Transaction) -> bool:
    """Whether its outcome needs the result of each operation, or a trace."""
    return tx.independent or any(map(runs_code, tx.operations))


class Parcel:
    """A transaction, and what the nodes have said about it."""

    def __init__(self, transaction: Transaction) -> None:
        self.transaction = transaction
        self.outcome: Outcome | None = None
        self.claims: dict[Peer, Outcome] = {}
        self.reason = ""
        self.is_given_up = False
        # Of the current round:
        self.refusals: dict[Peer, str] = {}
        self.may_change = False

    def is_open(self) -> bool:
        return not self.outcome and not self.is_given_up

    def note_open(self, peer: Peer, result: str, reason: str) -> None:
        self.reason = reason
        if result in REFUSALS:
            self.refusals[peer] = result
        else:
            self.may_change = True

    def is_refused_by_most(self, nodes: Nodes) -> bool:
        return not self.may_change and not self.claims and 2 * len(self.refusals) > len(nodes.all)

    def error(self) -> OutcomeOpen:
        if self.claims:
            return OutcomeOpen(self.transaction, "too few nodes report the same one")
        if self.is_given_up:
            results = list(self.refusals.values())
            return Refused(self.transaction, max(results, key=results.count))
        return OutcomeOpen(self.transaction, self.reason or "it was not sent")


class Delivery:
    """Of as many transactions as fit into one request."""

    def __init__(self, nodes: Nodes, parcels: list[Parcel], timeout: float, agree: int) -> None:
        self._nodes, self._parcels, self._deadline = nodes, parcels, time.monotonic() + timeout
        self._agree, self._half_time = agree, self._deadline - timeout / 2
        self._warnings: set[str] = set()
        self._retry_at: dict[Peer, float] = {}  # of the nodes that have sent Retry-After

    async def _look_up(self, peer: Peer, tx_id: str) -> dict[str, Any]:
        request = Request("/v1/transactions/" + tx_id, deadline=self._deadline)
        return (await self._nodes.ask(peer, request, lambda body: dict(json.loads(body)))).value()

    async def _read_item(self, reply: Reply[Any], tx: Transaction, item: dict[str, Any]) -> Outcome | None:
        outcome = outcome_of(tx.id, item)
        if outcome and outcome["state"] == "expired" and not reply.has_level and not item.get("commit_index"):
            try:  # version 0.1.0 says "expired" if it gets a late copy of an executed transaction
                item = await self._look_up(reply.peer, tx.id)
                outcome = outcome_of(tx.id, item)
            except NodeError as error:
                if error.result != "unknown-transaction":
                    raise
        if outcome and outcome["result"] == "check-failed":
            add_operations(outcome, item)
        elif outcome and outcome["state"] == "final" and tx.independent:
            if not add_operations(outcome, item):  # version 0.3.0 does not send them at once
                add_operations(outcome, await self._look_up(reply.peer, tx.id))
            if len(outcome.get("operations", [])) != len(tx.operations):
                raise NodeError(f"{reply.peer.url} does not say which operations have failed")
        if outcome and "commit_index" in outcome and any(map(runs_code, tx.operations)):
            if not isinstance(item.get("trace"), list):  # the answer to a large batch has no room for all traces
                item = await self._look_up(reply.peer, tx.id)
            take_trace(reply.peer, tx, outcome, item)
        return outcome

    def _take_claim(self, parcel: Parcel, reply: Reply[Any], outcome: Outcome) -> None:
        parcel.claims[reply.peer] = outcome
        has_failed = outcome["state"] != "final" or outcome.get("failed")
        # A stale node may have missed a recovery that has undone it.
        needed = self._nodes.agree_on_failure if has_failed or reply.stale else self._agree
        if list(map(canonical, parcel.claims.values())).count(canonical(outcome)) >= needed:
            parcel.outcome = outcome
            self._nodes.note_outcome(reply.peer, outcome.get("commit_index", 0))
            self._warnings.add(reply.warning)

    def _build_request(self, parcels: list[Parcel]) -> Request:
        """A node that hangs gets only half of the time that is left, so that another one can be asked."""
        now, deadline = time.monotonic(), self._deadline
        if len(self._nodes.all) > 1:
            deadline = min(deadline, now + max((deadline - now) / 2, WAIT_SECONDS + 1.5))
        query = "?operations=1" if any(has_details(parcel.transaction) for parcel in parcels) else ""
        body = b"".join(sized(parcel.transaction.bytes, 4) for parcel in parcels)
        return Request("/v1/transactions" + query, WAIT_SECONDS, body, deadline)

    async def _send(self, peer: Peer, parcels: list[Parcel]) -> None:
        def read(body: bytes) -> list[dict[str, Any]]:
            items = [dict(item) for item in json.loads(body)["results"]]
            demand(len(items) == len(parcels), "its answer is about something else")
            return items

        try:
            reply = await self._nodes.ask(peer, self._build_request(parcels), read)
            for parcel, item in zip(parcels, reply.value()):
                if outcome := await self._read_item(reply, parcel.transaction, item):
                    self._take_claim(parcel, reply, outcome)
                else:
                    parcel.note_open(peer, result_of(item), result_of(item) or "no result yet")
                    if result_of(item) not in REFUSALS:
                        peer.demote()
        except NodeError as error:
            peer.demote()
            if error.retry_after and error.result not in REFUSALS:
                self._retry_at[peer] = time.monotonic() + error.retry_after
            for parcel in parcels:
                if error.status or error.result in REFUSALS:
                    parcel.note_open(peer, error.result, str(error))
                parcel.reason = parcel.reason or str(error)

    def _needs_answer(self, parcel: Parcel, peer: Peer) -> bool:
        """A node that was late is spared while another one works on the transaction, for half of the time."""
        if not parcel.is_open() or peer in parcel.claims:
            return False
        if not self._nodes.is_avoided(peer):
            return True
        is_in_progress = parcel.may_change and time.monotonic() < self._half_time
        return not is_in_progress and not parcel.is_refused_by_most(self._nodes)

    async def _send_round(self, parcels: list[Parcel]) -> None:
        nodes = self._nodes
        for parcel in parcels:
            parcel.refusals, parcel.may_change = {}, False
        for peer in nodes.in_turn():
            due = [parcel for parcel in parcels if self._needs_answer(parcel, peer)]
            if time.monotonic() < self._retry_at.get(peer, 0):
                for parcel in due:
                    parcel.may_change = True
            elif due:
                await self._send(peer, due)
        for parcel in parcels:
            is_spent = len(parcel.claims.keys() | parcel.refusals.keys()) == len(nodes.all)
            parcel.is_given_up = is_spent or parcel.is_refused_by_most(nodes)

    async def run(self) -> None:
        pause = 0.05
        while True:
            await self._send_round([parcel for parcel in self._parcels if parcel.is_open()])
            if not any(map(Parcel.is_open, self._parcels)) or time.monotonic() + pause > self._deadline:
                break
            await self._nodes.transport.sleep(pause * random.uniform(0.5, 1))
            pause = min(2 * pause, 1)
        for text in sorted(self._warnings - {""}):
            warn(text)


def split_into_batches(parcels: list[Parcel]) -> Iterator[list[Parcel]]:
    batch: list[Parcel] = []
    size = 0
    for parcel in parcels:
        count = 4 + len(parcel.transaction.bytes)
        if batch and (len(batch) == BATCH_MAX or size + count > BATCH_BYTES_MAX):
            yield batch
            batch, size = [], 0
        batch.append(parcel)
        size += count
    if batch:
        yield batch


async def deliver(nodes: Nodes, transactions: Sequence[Transaction], timeout: float, agree: int) -> list[Outcome]:
    parcels = [Parcel(transaction) for transaction in transactions]
    for batch in split_into_batches(parcels):
        await Delivery(nodes, batch, timeout, agree).run()
        if any(map(Parcel.is_open, batch)):
            break
    if errors := [parcel.error() for parcel in parcels if not parcel.outcome]:
        error = min(errors, key=lambda each: isinstance(each, Refused))
        error.outcomes = [parcel.outcome for parcel in parcels]
        raise error
    return [parcel.outcome for parcel in parcels if parcel.outcome]
