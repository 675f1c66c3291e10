# SPDX-License-Identifier: Apache-2.0
"""Fetches receipts, and keeps the trust file up to date for them."""
import json
import threading
import time
from collections.abc import Awaitable, Callable
from functools import partial
from typing import cast

from ._bytes import Text, demand, encode_id, to_bytes
from ._contents import ACCOUNT, RECORD, Proven, entry_key, lacks_transaction, read_contents, results_of, subject_of
from ._delivery import outcome_of
from ._errors import NodeError, warn
from ._http import T
from ._nodes import Nodes
from ._present import Present, find_present
from ._receipt import RETIRED, Receipt, ReceiptError, prove
from ._results import Outcome
from ._search import Search
from ._subject import path_of_key, percent
from ._tables import RESULTS
from ._terms import confirm_chain
from ._transaction import Transaction, signed_part_of
from ._trust import Trust
from ._trust_format import era_of
from ._trust_update import CUT_SHORT, update_trust

HOUR = 3600
FRESH_SECONDS = 120
UPDATES_MAX = 3  # for one receipt


def read_signed_part(tx_id: str, body: bytes) -> bytes:
    return signed_part_of(tx_id, json.loads(body))


def is_fresh(timestamp_ms: int) -> bool:
    return time.time() - timestamp_ms / 1000 <= FRESH_SECONDS


class Receipts:
    def __init__(self, nodes: Nodes, trust: Trust | None, on_trust: Callable[[str], object] | None,
                 timeout: float) -> None:
        self.trust = trust
        self._nodes, self._on_trust, self._timeout = nodes, on_trust, timeout
        self._updated_at = time.monotonic()
        self._lock = threading.RLock()  # never held across an await

    async def update_trust(self, needs_answer: bool = False) -> bool:
        """Returns False if it was cut short. What it has proven is kept."""
        while known := self.trust:
            text, is_whole, has_keys = await update_trust(self._nodes, known, self._timeout)
            trust = Trust(text)
            with self._lock:
                if self.trust is not known:  # another call has updated it meanwhile
                    continue
                if trust.file != known.file:
                    if self._on_trust:
                        self._on_trust(text)
                    self.trust = trust
                self._updated_at = time.monotonic()
            if needs_answer and not is_whole:
                raise NodeError(CUT_SHORT)
            if needs_answer and not has_keys:
                raise NodeError("the trust may be out of date: no node has sent the keys of validators")
            return is_whole
        raise ValueError("this client has no trust file")

    async def update_old_trust(self) -> None:
        if self.trust and time.monotonic() > self._updated_at + HOUR:
            await self.update_trust()

    async def signed_part(self, tx_id: str) -> bytes:
        path, read = f"/v1/transactions/{percent(tx_id)}/contents", partial(read_signed_part, tx_id)
        return cast(bytes, await self.retry(lambda: Search(self._nodes, path, read, 2).run(), self._timeout))

    async def of_transaction(self, transaction: Transaction | str, timeout: float | None = None) -> bytes:
        tx_id, data = ((transaction.lower(), b"") if isinstance(transaction, str)
                       else (transaction.id, transaction.bytes))
        path, timeout = f"/v1/transactions/{percent(tx_id)}/receipt", self._timeout if timeout is None else timeout
        return (await self._fetch(path, tx_id, timeout, data)
                or await self._fetch(path, tx_id, timeout, await self.signed_part(tx_id)))

    async def of_record(self, key: Text | bytes) -> bytes:
        subject = entry_key(RECORD, to_bytes(key))
        return await self._of_state(path_of_key("/v1/receipts/", key), subject, path_of_key("/v1/state/", key))

    async def of_balance(self, account: str) -> bytes:
        subject, path = entry_key(ACCOUNT, encode_id(account)), "/v1/accounts/" + percent(account)
        return await self._of_state(path + "/receipt", subject, path)

    def prove(self, receipt: bytes, transaction: bytes = b"") -> Proven:
        """For a fetched receipt that takes the place of the nodes' agreement."""
        nodes, proven = self._nodes, prove(Receipt(receipt), cast(Trust, self.trust), transaction)
        if "retired" in proven:
            raise NodeError(f"a node's receipt fails: {RETIRED}", 200, "bad-receipt")
        nodes.floor = max(nodes.floor, (era_of(proven["epoch"]), proven["commit_index"]))
        if "id" not in proven and not is_fresh(proven["timestamp_ms"]):
            warn("the newest receipt is over 2 minutes old")
        return proven

    async def prove_outcome(self, transaction: Transaction | str) -> Outcome:
        """Makes one attempt. With the transaction, the outcome has the form that a delivery gives it."""
        sent = None if isinstance(transaction, str) else transaction
        receipt = await self.of_transaction(transaction, 0)
        extra = Receipt(receipt).extra
        data = sent.bytes if sent else await self.signed_part(str(transaction)) if lacks_transaction(extra) else b""
        proven = self.prove(receipt, data)
        answer = {**proven, "operations": [RESULTS.get(result, "unknown") for result in results_of(extra)]}
        has_results = not sent or sent.independent and proven["state"] == "final"
        return cast(Outcome, outcome_of(proven["id"], answer, has_results))

    async def _of_state(self, path: str, subject: bytes, plain_path: str) -> bytes:
        present = await self.retry(lambda: find_present(self._nodes, plain_path), self._timeout)
        return await self._fetch(path, subject, self._timeout, present=present)

    async def _fetch(self, path: str, subject: str | bytes, timeout: float, transaction: bytes = b"",
                     present: Present = Present()) -> bytes:
        """Empty: it needs the transaction. New validators may have signed it, whose certificate can come later."""
        steps: list[str] = []

        def read(body: bytes) -> bytes:
            demand(not body.lstrip().startswith((b"<", b"{")), "its answer does not come from a node")
            try:
                parts = Receipt(body)
                demand(subject_of(parts.extra) == subject, "it is about something else")
                if self.trust and not transaction and lacks_transaction(parts.extra):
                    return b""
                if self.trust:
                    prove(parts, self.trust, transaction)
                if present.commit and not present.admits(read_contents(parts.extra, b"")):
                    raise NodeError(f"a node's receipt is older than commit {present.commit}", 202, "behind")
                return body
            except (ValueError, ReceiptError) as error:
                steps.append(getattr(error, "step", "format"))
                raise NodeError(f"a node's receipt fails: {error}", 200, "bad-receipt") from None

        def is_earlier(body: bytes) -> bool:
            return present.commit > 0 and read_contents(Receipt(body).extra, b"")["commit_index"] < present.commit

        async def search() -> bytes:
            for updates in range(UPDATES_MAX):
                steps.clear()
                try:
                    return cast(bytes, await Search(self._nodes, path, read, 2, is_earlier).run())
                except NodeError:
                    if "quorum" not in steps:
                        raise
                await self._nodes.transport.sleep(updates / 2)
                await self.update_trust()
            return cast(bytes, await Search(self._nodes, path, read, 2, is_earlier).run())

        await self.update_old_trust()
        return await self.retry(search, timeout)

    async def retry(self, attempt: Callable[[], Awaitable[T]], timeout: float) -> T:
        deadline = time.monotonic() + timeout
        while True:
            try:
                await confirm_chain(self._nodes)
                return await attempt()
            except NodeError as error:
                if not error.is_transient or time.monotonic() >= deadline:
                    raise
            await self._nodes.transport.sleep(0.25)
