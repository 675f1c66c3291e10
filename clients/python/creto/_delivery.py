# SPDX-License-Identifier: Apache-2.0
"""Sends the same bytes until their outcome is known (docs/guides/payments.md)."""
import json
import math
import random
import time
from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any

from ._bytes import demand, sized
from ._errors import DENIALS, Error, NodeError, warn
from ._http import Request, Steps, time_limit
from ._likeness import CONTRARY, SAME, canonical, result_of
from ._nodes import Nodes, Peer, Reply
from ._operations import runs_code
from ._results import Outcome
from ._routes import CLASSES
from ._rule import Ruling
from ._steps import fits_operations, read_trace
from ._transaction import Transaction
from ._transport import Flights

BATCH_MAX, BATCH_BYTES_MAX = 4096, 1 << 20
WAIT_SECONDS = 2
MUTE_PAUSE = 0.8  # a node that has given nothing until the pause has grown so long confirms nothing
QUORUM_SECONDS = 5  # for which a confirmed outcome waits for a quorum; a silent witness is replaced in this time
Prove = Callable[[Transaction], Awaitable[Outcome]]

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
    operation: for a call of a writer, the number of its operation in the transaction; otherwise None.
    """

    operation: int | None = None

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


def outcome_of(tx_id: str, answer: dict[str, Any], has_results: bool = True) -> Outcome | None:
    """Raises ValueError if its trace is malformed."""
    result, commit = result_of(answer), answer.get("commit_index")
    if result == "malformed" and not commit or result == "expired" and answer.get("id") == tx_id:
        return Outcome(id=tx_id, state="expired" if result == "expired" else "rejected", result=result)
    if answer.get("id") != tx_id or answer["state"] not in ("final", "rejected") or not commit:
        return None
    outcome = Outcome(id=tx_id, state=answer["state"], result=result, commit_index=commit, position=answer["position"])
    if "operations" in answer and (has_results or result == "check-failed"):
        outcome["operations"] = results = answer["operations"]
        if outcome["state"] == "final":
            outcome["failed"] = len(results) - results.count("ok")
    if trace := read_trace(answer):
        outcome["trace"] = trace
    return outcome


class Parcel:
    """A transaction, and what the nodes have said about it."""

    def __init__(self, transaction: Transaction, needs_two: bool) -> None:
        self.transaction, self.has_trace = transaction, any(map(runs_code, transaction.operations))
        self.flags = transaction.independent | self.has_trace << 1
        self.outcome: Outcome | None = None
        self.claims: dict[Peer, Reply[Outcome]] = {}
        self.refuted: set[Peer] = set()  # they contradict the transaction, or themselves
        self.labels: dict[Peer, str] = {}  # of the other answers in this round; empty: it waits there
        self.reached: dict[Peer, int] = {}  # the newest commit that each node has named
        self.confirmed_at = math.inf  # since when its outcome only waits for a quorum
        self.reason, self.is_open, self.needs_two = "", True, needs_two

    def refusals(self) -> dict[Peer, str]:
        return {peer: label for peer, label in self.labels.items() if label in REFUSALS}

    def may_change(self) -> bool:
        return len(self.refusals()) < len(self.labels)

    def is_refused(self, nodes: Nodes) -> bool:
        return (2 * len(self.labels) > len(nodes.all) and not self.may_change() and not self.claims
                and (nodes.rigour != "strict" or nodes.are_enough(self.labels)))

    def rule(self, nodes: Nodes, is_over: bool) -> Ruling:
        poll = nodes.poll_of(list(self.claims))
        for voice, claim in zip(poll.voices, self.claims.values()):
            poll.hear(voice, "stale" if claim.stale and nodes.needed > 1 else "answer", claim,
                      lambda a, b: SAME if canonical(a.content) == canonical(b.content) else CONTRARY)
        return poll.end() if is_over else poll.find_confirmed(SAME, "answer") or Ruling("wait")

    def may_stay_unconfirmed(self, nodes: Nodes) -> bool:
        """After a failure the caller pays again, and a stale node may have missed a recovery."""
        voices = self.rule(nodes, True).voices if nodes.rigour == "lenient" and not nodes.is_narrow else []
        is_denied = any(label == "" or CLASSES.get(label) == "refused" for label in self.labels.values())
        is_success = any(not claim.stale and claim.value()["state"] == "final" and not claim.value().get("failed")
                         for claim in self.claims.values())
        return not is_denied and len(voices) == len(self.claims) >= (1 if is_success and not self.needs_two else 2)

    def error(self) -> OutcomeOpen:
        if self.claims:
            return OutcomeOpen(self.transaction, "too few nodes report the same one")
        if not self.is_open:
            return Refused(self.transaction, max(labels := list(self.labels.values()), key=labels.count))
        return OutcomeOpen(self.transaction, self.reason or "it was not sent")


class Delivery:
    """Of as many transactions as fit into one request. `prove` takes an outcome from its receipt."""

    def __init__(self, nodes: Nodes, parcels: list[Parcel], timeout: float, prove: Prove | None) -> None:
        self._nodes, self._parcels, self._deadline = nodes, parcels, time.monotonic() + timeout
        self._prove, self._half_time = prove, self._deadline - timeout / 2
        self._warnings: set[str] = set()
        self._retry_at: dict[Peer, float] = {}  # by Retry-After
        self._failures: dict[Peer, NodeError] = {}  # of the last request with the bytes
        self._lacks_quorum = False

    def _open(self) -> list[Parcel]:
        return [parcel for parcel in self._parcels if parcel.is_open]

    def _read_item(self, reply: Reply[Any], parcel: Parcel, item: dict[str, Any]) -> Steps[Outcome | None]:
        """Older nodes call a late copy of an executed transaction expired, or do not send the results of
        operations. The answer to a large batch has no room for all traces. These are looked up."""
        tx = parcel.transaction
        is_incomplete = (tx.independent and item["state"] == "final" and "operations" not in item
                         or parcel.has_trace and not isinstance(item.get("trace"), list))
        if is_incomplete if item.get("commit_index") else result_of(item) == "expired" and not reply.has_level:
            request = Request("/v1/transactions/" + tx.id, deadline=self._deadline)
            found = yield from self._nodes.ask(reply.peer, request, json.loads)
            whole = item if getattr(found.content, "result", "") == "unknown-transaction" else found.value()
            if item.get("commit_index") and whole.get("commit_index") and result_of(item) != result_of(whole):
                parcel.refuted.add(reply.peer)
            item = whole
        outcome = outcome_of(tx.id, item, tx.independent and item["state"] == "final")
        if outcome and outcome["state"] == "final":
            results = outcome.get("operations", [])
            demand(len(results) == tx.independent * len(tx.operations), "it does not say which operations have failed")
            if not fits_operations(outcome.get("trace", []), tx.operations, results):
                if isinstance(item.get("trace"), list):
                    parcel.refuted.add(reply.peer)
                raise ValueError("it does not say what the contracts have done")
        return outcome

    def _awaits_quorum(self, parcel: Parcel, commit: int, is_last: bool) -> bool:
        """An executed transaction is reported once a quorum has its commit, so that every later read sees it."""
        quorum, now = self._nodes.quorum, time.monotonic()
        if not quorum.weight or not commit:
            return False
        there = {peer for peer, reached in parcel.reached.items() if reached >= commit}
        if sum(peer.weight for peer in there) >= quorum.weight:
            quorum.note_reached()
            return False
        denying = {peer for peer, error in self._failures.items() if error.result in DENIALS}
        lost = {*parcel.claims, *denying, *(peer for peer, error in self._failures.items() if not error.status)}
        possible = sum(peer.weight for peer in self._nodes.all if peer in there or peer not in lost)
        parcel.confirmed_at = min(parcel.confirmed_at, now)
        if not is_last and now < parcel.confirmed_at + QUORUM_SECONDS and 0 < quorum.sought_weight() <= possible:
            return True
        if denying or now >= parcel.confirmed_at + 1:
            quorum.pause()
        self._lacks_quorum = True
        return False

    def _settle(self, parcel: Parcel, ruling: Ruling, is_last: bool = False) -> None:
        claim, commit = ruling.chosen.says, ruling.chosen.says.content.get("commit_index", 0)
        if self._awaits_quorum(parcel, commit, is_last):
            return
        parcel.outcome, parcel.is_open = claim.content, False
        self._nodes.note_outcome(claim.peer, commit)
        self._warnings.add(min(voice.says.warning for voice in ruling.voices))
        if ruling.step == "accept":
            self._nodes.remember(ruling.voices, commit)
        else:
            self._warnings.add(f"the outcome that {claim.peer.url} reports is not confirmed by enough other nodes")
        contrary = [peer for peer, other in parcel.claims.items()  # an honest node may not have the trace
                    if not other.stale and not other.value().items() <= claim.content.items()]
        for peer in *parcel.refuted, *contrary:
            peer.overrule()

    def _exchange(self, peer: Peer, parcels: list[Parcel], path: str, body: bytes) -> Steps[None]:
        request = Request("/v1/transactions" + path, WAIT_SECONDS, body, self._deadline, is_brief=True)
        reply = yield from self._nodes.ask(peer, request, json.loads)
        demand(len(reply.value()["results"]) == len(parcels), "its answer is about something else")
        for parcel, item in zip(parcels, reply.value()["results"]):
            if not parcel.is_open or path == "/outcomes" and not item.get("commit_index"):
                continue
            outcome = yield from self._read_item(reply, parcel, item)
            parcel.reached[peer] = max(reply.height[1], outcome.get("commit_index", 0) if outcome else 0)
            if outcome:
                parcel.claims[peer] = replace(reply, content=outcome)
                if self._nodes.are_enough(parcel.claims) and (ruling := parcel.rule(self._nodes, False)).voices:
                    self._settle(parcel, ruling)
            else:
                label, parcel.reason = result_of(item), result_of(item) or "no result yet"
                parcel.labels[peer] = label or ("unavailable" if reply.stale else "")
                if label not in REFUSALS:
                    peer.demote()

    def _watch(self, peer: Peer, parcels: list[Parcel]) -> Steps[None]:
        rows = b"".join(bytes.fromhex(parcel.transaction.id) + bytes([parcel.flags]) for parcel in parcels)
        with suppress(NodeError, ValueError):
            yield from self._exchange(peer, parcels, "/outcomes", rows)

    def _send(self, peer: Peer, parcels: list[Parcel]) -> Steps[None]:
        self._failures.pop(peer, None)
        try:
            yield from self._exchange(peer, parcels, "?operations=1" if any(each.flags for each in parcels) else "",
                                      b"".join(sized(parcel.transaction.bytes, 4) for parcel in parcels))
        except (NodeError, ValueError) as failure:
            error = failure if isinstance(failure, NodeError) else NodeError(f"{peer.url}: {failure}")
            peer.demote()
            self._failures[peer] = error
            self._retry_at[peer] = 0 if error.result in REFUSALS else time.monotonic() + error.retry_after
            for parcel in parcels:
                if error.status or error.result in REFUSALS:
                    parcel.labels[peer], parcel.reason = error.result or "unavailable", str(error)
                parcel.reason = parcel.reason or str(error)

    def _needs_answer(self, parcel: Parcel, peer: Peer) -> bool:
        """A node that was late is spared while another one works on the transaction, for half of the time."""
        return peer not in parcel.claims and not (self._nodes.is_avoided(peer) and (
            parcel.may_change() and time.monotonic() < self._half_time
            or parcel.is_refused(self._nodes) or parcel.may_stay_unconfirmed(self._nodes)))

    async def _advance(self, flights: Flights) -> None:
        await flights.advance()
        for parcel in self._open():
            is_overdue = time.monotonic() >= parcel.confirmed_at + QUORUM_SECONDS
            if is_overdue and (ruling := parcel.rule(self._nodes, True)).step == "accept":
                self._settle(parcel, ruling)

    async def _send_round(self, flights: Flights) -> None:
        """One node after the other gets the bytes. Meanwhile just enough of the next ones wait for the ids."""
        nodes, peers = self._nodes, self._nodes.in_turn()
        sought = max(nodes.needed, nodes.quorum.sought_weight())
        for number, peer in enumerate(peers, 1):
            due = [parcel for parcel in self._open() if self._needs_answer(parcel, peer)]
            if time.monotonic() < self._retry_at.get(peer, 0):
                for parcel in due:
                    parcel.labels[peer] = "overloaded"
            elif due and (peer not in flights.waits or flights.is_prompt(peer)):
                flights.start(peer, self._send(peer, due))
                for other in (each for each in peers[number:] if each.names_commits and not nodes.is_avoided(each)):
                    counted = {*due[0].claims, *filter(flights.is_prompt, peers)}
                    if other not in {*counted, *flights.waits} and sum(each.weight for each in counted) < sought:
                        flights.start(other, self._watch(other, due))
                while (due := self._open()) and (flights.is_prompt(peer) or any(map(flights.is_prompt, peers)) and all(
                        any("commit_index" in claim.value() for claim in each.claims.values()) for each in due)):
                    await self._advance(flights)
        while self._open() and flights.waits:
            await self._advance(flights)

    async def _conclude(self, parcel: Parcel, has_waited: bool, is_last: bool) -> None:
        nodes, ruling = self._nodes, parcel.rule(self._nodes, True)
        may_stay = parcel.may_stay_unconfirmed(nodes)
        if ruling.step == "accept" or may_stay and (has_waited or not parcel.may_change()):
            return self._settle(parcel, ruling, is_last)
        if self._prove and parcel.claims and not may_stay and time.monotonic() < self._deadline:
            with suppress(NodeError), time_limit(self._deadline):
                parcel.outcome = await self._prove(parcel.transaction)
        is_spent = has_waited and len({*parcel.claims, *parcel.refusals()}) == len(nodes.all)
        parcel.is_open = not (parcel.outcome or is_spent or parcel.is_refused(nodes))

    async def _has_current_weights(self) -> bool:
        with time_limit(self._deadline):
            if self._nodes.keep_current:
                await self._nodes.keep_current()
            return True
        self._parcels[0].reason = "it was not sent, because the validators could not be checked in time"
        return False

    async def run(self) -> None:
        if not await self._has_current_weights():
            return
        pause = 0.05
        while True:
            for parcel in self._open():
                parcel.labels = {}
            async with Flights(self._nodes.transport, "waiting") as flights:
                await self._send_round(flights)
            is_last = time.monotonic() + pause > self._deadline
            for parcel in self._open():
                await self._conclude(parcel, is_last or pause >= MUTE_PAUSE, is_last)
            if is_last or not self._open():
                break
            await self._nodes.transport.sleep(pause * random.uniform(0.5, 1))
            pause = min(2 * pause, 1)
        if self._lacks_quorum:
            self._nodes.quorum.warn_of_write()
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


async def deliver(nodes: Nodes, parcels: list[Parcel], timeout: float, prove: Prove | None) -> list[Outcome]:
    for batch in split_into_batches(parcels):
        await Delivery(nodes, batch, timeout, prove).run()
        if any(parcel.is_open for parcel in batch):
            break
    if errors := [parcel.error() for parcel in parcels if not parcel.outcome]:
        error = min(errors, key=lambda each: isinstance(each, Refused))
        error.outcomes = [parcel.outcome for parcel in parcels]
        raise error
    return [parcel.outcome for parcel in parcels if parcel.outcome]
