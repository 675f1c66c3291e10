# SPDX-License-Identifier: Apache-2.0
"""Fetches receipts, and keeps the trust file up to date for them."""
import json
import threading
import time
from collections.abc import Callable

from ._bytes import Text, demand, encode_id, to_bytes
from ._contents import ACCOUNT, RECORD, entry_key, lacks_transaction, subject_of
from ._errors import NodeError
from ._http import Request
from ._nodes import Nodes
from ._receipt import Receipt, ReceiptError, prove
from ._subject import path_of_key, percent
from ._transaction import Transaction, decode_signed_part, encode_signed_part
from ._trust import Trust
from ._trust_update import update_trust

HOUR = 3600
UPDATES_MAX = 3  # for one receipt


def read_signed_part(tx_id: str, body: bytes) -> bytes:
    """Reads the answer of GET /v1/transactions/{id}/contents."""
    answer = json.loads(body)
    data = bytes.fromhex(answer["binary"]) if "binary" in answer else encode_signed_part(answer["transaction"])
    decoded, signature = decode_signed_part(data)
    demand(decoded.id == tx_id.lower(), "it sends another transaction")
    return data[:len(data) - len(signature.rest)]


class Receipts:
    def __init__(self, nodes: Nodes, trust: Trust | None, on_trust: Callable[[str], object] | None,
                 timeout: float) -> None:
        self.trust = trust
        self._nodes, self._on_trust, self._timeout = nodes, on_trust, timeout
        self._updated_at = time.monotonic()
        self._lock = threading.RLock()  # never held across an await

    async def update_trust(self) -> None:
        while known := self.trust:
            text = await update_trust(self._nodes, known, self._timeout)
            trust = Trust(text)
            with self._lock:
                if self.trust is not known:  # another call has updated it meanwhile
                    continue
                if trust.file != known.file:
                    if self._on_trust:
                        self._on_trust(text)
                    self.trust = trust
                self._updated_at = time.monotonic()
                return
        raise ValueError("this client has no trust file")

    async def update_old_trust(self) -> None:
        if self.trust and time.monotonic() > self._updated_at + HOUR:
            await self.update_trust()

    async def signed_part(self, tx_id: str) -> bytes:
        return await self._ask_patiently(f"/v1/transactions/{percent(tx_id)}/contents",
                                         lambda body: read_signed_part(tx_id, body), False)

    async def of_transaction(self, transaction: Transaction | str) -> bytes:
        tx_id, data = ((transaction.lower(), b"") if isinstance(transaction, str)
                       else (transaction.id, transaction.bytes))
        return await self._fetch(f"/v1/transactions/{percent(tx_id)}/receipt", tx_id, data)

    async def of_record(self, key: Text | bytes) -> bytes:
        return await self._fetch(path_of_key("/v1/receipts/", key), entry_key(RECORD, to_bytes(key)), b"")

    async def of_balance(self, account: str) -> bytes:
        return await self._fetch(f"/v1/accounts/{percent(account)}/receipt",
                                 entry_key(ACCOUNT, encode_id(account)), b"")

    async def _fetch(self, path: str, subject: str | bytes, transaction: bytes) -> bytes:
        """New validators may have signed it. Their certificate can come some seconds later."""
        steps: list[str] = []

        def read(body: bytes) -> bytes:
            demand(not body.lstrip().startswith((b"<", b"{")), "its answer is not that of a node")
            try:
                parts = Receipt(body)
                demand(subject_of(parts.extra) == subject, "it is about something else")
                if self.trust and not transaction and lacks_transaction(parts.extra):
                    return b""
                if self.trust:
                    prove(parts, self.trust, transaction)
                return body
            except (ValueError, ReceiptError) as error:
                steps.append(getattr(error, "step", "format"))
                raise NodeError(f"a node's receipt fails: {error}", 200, "bad-receipt") from None

        await self.update_old_trust()
        updates = 0
        while True:
            steps.clear()
            try:
                return (await self._ask_patiently(path, read, ages=True)
                        or await self._fetch(path, subject, await self.signed_part(str(subject))))
            except NodeError:
                if "quorum" not in steps or updates == UPDATES_MAX:
                    raise
            await self._nodes.transport.sleep(updates / 2)
            await self.update_trust()
            updates += 1

    async def _ask_patiently(self, path: str, read: Callable[[bytes], bytes], ages: bool) -> bytes:
        deadline = time.monotonic() + self._timeout
        while True:
            try:
                await self._nodes.confirm_chain()
                return await self._nodes.ask_any(Request(path, 2), read, ages)
            except NodeError as error:
                if not error.is_transient or time.monotonic() > deadline:
                    raise
            await self._nodes.transport.sleep(0.25)
