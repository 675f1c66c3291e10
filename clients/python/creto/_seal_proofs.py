# SPDX-License-Identifier: Apache-2.0
"""Proves records and their authors by receipts (docs/spec/sealed.md, rule 1)."""
import json
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from typing import Any, NamedTuple, cast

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
from ._seal_formats import hash_of
from ._seal_source import Source, Versions
from ._seal_write_cache import WriteCache
from ._subject import path_of_key, with_query
from ._trust import Trust
from ._trust_format import era_of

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


class Wanted(NamedTuple):
    """A version of a record whose PUT is to be proven."""

    key: bytes
    hash: str
    version: int
    value: bytes | None  # None: a list has given only the hash
    owner: str = ""  # as the nodes agree on it, like the next
    writer: str = ""


def value_hash_of(entry: Mapping[str, Any]) -> str | None:
    """None: the value is deleted or pruned."""
    return hash_of(to_bytes(entry["value"])) if "value" in entry else entry.get("value_sha256")


class FoundPut(NamedTuple):
    author: str
    value: bytes | None  # None: the cache had no room for it
    evidence: "Evidence | None" = None  # None: it is from the cache


class Evidence(NamedTuple):
    """A transaction with its receipt. `signed_part` is there if the receipt has no room for it."""

    proven: Proven
    receipt: bytes
    signed_part: bytes

    def put_of(self, wanted: Wanted) -> FoundPut | None:
        puts = last_puts(self.proven) if self.proven["commit_index"] == wanted.version else []
        return next((FoundPut(put.author, put.value, self) for put in puts
                     if put.key == wanted.key and hash_of(put.value) == wanted.hash), None)

    def given_keys(self) -> list[bytes]:
        return [to_bytes(op["key"]) for op in self.proven["operations"] if op["op"] == "give"]

    def keep_later_writes(self, cache: WriteCache, reached: bytes) -> None:
        """Keeps the writes of the keys that a list reaches after this one."""
        for put in last_puts(self.proven):
            if put.key > reached:
                cache.add_put(self.proven["commit_index"], *put)
        for key in self.given_keys():
            if key > reached:
                cache.add_give(self.proven["commit_index"], key, self.proven["id"])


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
        self._last: tuple[Evidence, Trust] | None = None  # successive reads often come from one transaction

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

        count = self.source.witnesses if present.shown is None else 2  # an agreed read shows what is current
        return max(await self.source.gather(count, attempt), key=lambda each: each["commit_index"])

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

    def _ask_id(self, peer: Peer, wanted: Wanted) -> Steps[str]:
        """Which transaction has made this version. A cursor must not lie beyond the newest commit."""
        key, version, hashes = wanted.key, wanted.version, wanted.value is None
        entries = yield from self.source.ask_page(peer, Versions(key, 0, 1, hashes))
        if entries and entries[0]["version"] > version:
            entries = yield from self.source.ask_page(peer, Versions(key, version + 1, 1, hashes))
        if not entries or entries[0]["version"] != version:
            raise NodeError(f"{peer.url} does not have version {version}", 202, "behind")
        if "transaction" not in entries[0]:
            raise NodeError(f"{peer.url} has pruned commit {version}", 410, "pruned")
        return str(entries[0]["transaction"])

    def _recall_put(self, wanted: Wanted, cache: WriteCache | None) -> FoundPut | None:
        if cache:
            put = cache.take_put(wanted.version, wanted.key, wanted.hash, wanted.writer or wanted.owner)
            return FoundPut(*put) if put else None
        last = self._last
        return last[0].put_of(wanted) if last and last[1] is self.trust else None

    async def _find_write(self, wanted: Wanted, cache: WriteCache | None = None) -> FoundPut | None:
        """Proves that a PUT of this value has made this version. None: a GIVE has made it."""
        def attempt(peer: Peer) -> Steps[Evidence | None]:
            tx_id = yield from self._ask_id(peer, wanted)
            if cache and cache.knows_give(wanted.version, wanted.key, tx_id):
                return None
            found = yield from self._ask_evidence(peer, tx_id)
            with judging(peer):
                fits = found.put_of(wanted) or wanted.key in found.given_keys()
                demand(fits and found.proven["commit_index"] == wanted.version, "it is another one")
            return found

        if known := self._recall_put(wanted, cache):
            return known
        trust = self.trust
        evidence = (await self.source.gather(1, attempt))[0]
        if not evidence:
            return None
        self._last = evidence, trust
        if cache:
            evidence.keep_later_writes(cache, wanted.key)
        return evidence.put_of(wanted)

    async def is_written_by(self, record: Proven, account: str) -> bool:
        """Whether this account has written this version. Raises NodeError "pruned" if no node knows."""
        key, value = to_bytes(record["key"]), to_bytes(record["value"])
        if record["owner"] != account:
            return False
        put = await self._find_write(Wanted(key, hash_of(value), record["version"], value))
        return put is not None and put.author == account

    async def _find_put_of_writer(self, wanted: Wanted, cache: WriteCache | None) -> FoundPut | None:
        """If the nodes name the writer of a given record, one of them can lead to its PUT in the cache."""
        def attempt(peer: Peer) -> Steps[list[Any]]:
            return self.source.ask_page(peer, Versions(wanted.key, wanted.version, 1, hashes=True))

        if not (cache and wanted.writer and wanted.value is None):
            return None
        older = (await self.source.gather(1, attempt))[0]
        put = self._recall_put(wanted._replace(version=older[0]["version"]), cache) if older else None
        return put if put and put.author == wanted.writer else None

    async def find_put(self, wanted: Wanted, cache: WriteCache | None) -> FoundPut | None:
        """The PUT of the value of this version, perhaps before some GIVEs.
        None: the history does not name it, as when it shares its commit with a GIVE."""
        if cache and cache.knows_give(wanted.version, wanted.key):
            put = await self._find_put_of_writer(wanted, cache) or await self._find_write(wanted, cache)
        else:
            put = await self._find_write(wanted, cache) or await self._find_put_of_writer(wanted, cache)
        if put:
            return put
        cursor, count = Versions(wanted.key, wanted.version, hashes=wanted.value is None), 0
        while not cursor.has_ended:
            for older in await self.source.fetch_page(cursor):
                value_hash = value_hash_of(older)
                has_value = value_hash == wanted.hash if value_hash else older.get("given")
                if not has_value or count == GIVES_MAX:
                    return None
                count += 1
                if put := await self._find_write(wanted._replace(version=older["version"]), cache):
                    return put
        return None

    async def fetch_value(self, wanted: Wanted) -> bytes:
        """Fetches a value for which the cache had no room."""
        def read(body: bytes) -> bytes:
            value = to_bytes(json.loads(body)["value"])
            demand(hash_of(value) == wanted.hash, "it sends another value than the transaction has")
            return value

        path = with_query(path_of_key("/v1/state/", wanted.key), f"at={wanted.version}")
        return (await self.source.gather(1, lambda peer: self.source.ask(peer, path, read)))[0]
