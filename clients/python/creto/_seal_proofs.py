# SPDX-License-Identifier: Apache-2.0
"""Proves records and their authors by receipts (docs/spec/sealed.md, rule 1)."""
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import NamedTuple, cast

from ._bytes import demand, encode_id, to_bytes
from ._contents import Proven, lacks_transaction
from ._errors import NodeError
from ._http import Steps
from ._nodes import MALFORMED, Peer
from ._operations import actor_of
from ._present import find_present
from ._receipt import RETIRED, Receipt, ReceiptError, prove
from ._receipt_fetch import is_fresh, read_signed_part
from ._results import Event
from ._seal_source import Source, Versions
from ._subject import path_of_key
from ._trust import Trust, era_of

GIVES_MAX = 64


class Put(NamedTuple):
    key: bytes
    value: bytes
    author: str


def last_puts(transaction: Proven | Event) -> list[Put]:
    """The puts that are the last write of their key."""
    puts: dict[bytes, Put] = {}
    for op in transaction.get("operations", []):
        if op["op"] in ("put", "delete"):
            key = to_bytes(op["key"])
            puts.pop(key, None)
            if op["op"] == "put":
                puts[key] = Put(key, to_bytes(op["value"]), actor_of(op, transaction["account"]))
    return list(puts.values())


class Evidence(NamedTuple):
    """A transaction with its receipt. `signed_part` is there if the receipt has no room for it."""

    proven: Proven
    receipt: bytes
    signed_part: bytes

    def author_of(self, key: bytes, value: bytes) -> str | None:
        return next((put.author for put in last_puts(self.proven) if (put.key, put.value) == (key, value)), None)

    def gives(self, key: bytes) -> bool:
        return any(op["op"] == "give" and to_bytes(op["key"]) == key for op in self.proven["operations"])


@contextmanager
def judging(peer: Peer) -> Iterator[None]:
    """What fails inside is the fault of the node that has sent the receipt."""
    try:
        yield
    except (ReceiptError, *MALFORMED) as error:
        result = "no-quorum" if getattr(error, "step", "") == "quorum" else "bad-receipt"
        raise NodeError(f"the receipt of {peer.url} fails: {error}", 200, result) from None


class Proofs:
    def __init__(self, source: Source) -> None:
        self.source = source
        self._last: tuple[Evidence, Trust] | None = None  # the values of a list often come from one transaction

    @property
    def trust(self) -> Trust:
        return cast(Trust, self.source.receipts.trust)  # a collection is not opened without one

    @property
    def era(self) -> int:
        """The newest one of the trust file."""
        return era_of(self.trust.newest_first[0]["epoch"])

    def _prove(self, receipt: bytes, signed_part: bytes = b"") -> Proven:
        """Today's validators sign every receipt on request, so an honest node needs no retired keys."""
        proven = prove(Receipt(receipt), self.trust, signed_part)
        if "retired" in proven or era_of(proven["epoch"]) != self.era:
            raise ReceiptError("quorum", RETIRED)
        return proven

    async def record(self, key: bytes, since: int = 0, fresh: bool = False) -> Proven:
        """The newest of the receipts of some nodes. It is as current as an agreed read.

        since: the receipt is of this commit or a later one.
        fresh: it is at most 2 minutes old.
        """
        path = path_of_key("/v1/state/", key)
        present = await self.source.receipts.retry(lambda: find_present(self.source.nodes, path), self.source.timeout)

        def attempt(peer: Peer) -> Steps[Proven]:
            receipt = yield from self.source.ask(peer, path_of_key("/v1/receipts/", key), bytes)
            with judging(peer):
                record = self._prove(receipt)
                demand("key" in record and to_bytes(record["key"]) == key, "it is about something else")
            if record["commit_index"] < since or not present.admits(record):
                raise NodeError(f"{peer.url} has not reached commit {max(since, present.commit)}", 202, "behind")
            if fresh and not is_fresh(record["timestamp_ms"]):
                raise NodeError(f"the receipt of {peer.url} is over 2 minutes old", 200, "too-old")
            return record

        return max(await self.source.gather(self.source.witnesses, attempt), key=lambda each: each["commit_index"])

    def _ask_evidence(self, peer: Peer, tx_id: str) -> Steps[Evidence]:
        path, signed_part = "/v1/transactions/" + encode_id(tx_id).hex(), b""
        receipt = yield from self.source.ask(peer, path + "/receipt", bytes)
        with judging(peer):
            if lacks_transaction(Receipt(receipt).extra):
                signed_part = yield from self.source.ask(peer, path + "/contents", partial(read_signed_part, tx_id))
            proven = self._prove(receipt, signed_part)
            demand(proven.get("id") == tx_id, "it is about something else")
        return Evidence(proven, receipt, signed_part)

    async def transaction(self, tx_id: str) -> Evidence:
        return (await self.source.gather(1, lambda peer: self._ask_evidence(peer, tx_id)))[0]

    def _ask_id(self, peer: Peer, key: bytes, version: int) -> Steps[str]:
        """Which transaction has made this version. A cursor must not lie beyond the newest commit."""
        entries = yield from self.source.ask_page(peer, Versions(key, 0, 1))
        if entries and entries[0]["version"] > version:
            entries = yield from self.source.ask_page(peer, Versions(key, version + 1, 1))
        if not entries or entries[0]["version"] != version:
            raise NodeError(f"{peer.url} does not have version {version}", 202, "behind")
        if "transaction" not in entries[0]:
            raise NodeError(f"{peer.url} has pruned commit {version}", 410, "pruned")
        return str(entries[0]["transaction"])

    async def _find_write(self, key: bytes, value: bytes, version: int) -> Evidence:
        """The transaction that has made this version, by a PUT of this value or by a GIVE."""
        def attempt(peer: Peer) -> Steps[Evidence]:
            tx_id = yield from self._ask_id(peer, key, version)
            found = yield from self._ask_evidence(peer, tx_id)
            with judging(peer):
                fits = found.author_of(key, value) or found.gives(key)
                demand(fits and found.proven["commit_index"] == version, "it is another one")
            return found

        last, trust = self._last, self.trust
        if last and last[1] is trust and last[0].proven["commit_index"] == version and last[0].author_of(key, value):
            return last[0]
        evidence = (await self.source.gather(1, attempt))[0]
        self._last = evidence, trust
        return evidence

    async def is_written_by(self, record: Proven, account: str) -> bool:
        """Whether this account has written this version. Raises NodeError "pruned" if no node knows."""
        key, value = to_bytes(record["key"]), to_bytes(record["value"])
        if record["owner"] != account:
            return False
        return (await self._find_write(key, value, record["version"])).author_of(key, value) == account

    async def find_put(self, key: bytes, value: bytes, version: int) -> Evidence | None:
        """The transaction that has put the value of this version, perhaps before some GIVEs.
        None: the history does not name it, as when it shares its commit with a GIVE."""
        evidence = await self._find_write(key, value, version)
        if evidence.author_of(key, value):
            return evidence
        cursor, count = Versions(key, version), 0
        while not cursor.has_ended:
            for older in await self.source.fetch_page(cursor):
                has_value = to_bytes(older["value"]) == value if "value" in older else older.get("given")
                if not has_value or count == GIVES_MAX:
                    return None
                evidence, count = await self._find_write(key, value, older["version"]), count + 1
                if evidence.author_of(key, value):
                    return evidence
        return None
