# SPDX-License-Identifier: Apache-2.0
"""Opens the values of a collection (docs/spec/sealed.md, rules 8 and 9)."""
from collections import deque
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Literal, NotRequired, TypedDict

from ._age import decrypt
from ._bytes import Text, demand, to_bytes, to_text
from ._errors import NodeError, warn
from ._receipt_fetch import is_fresh
from ._results import Event
from ._seal_formats import binding_of, skip_binding, unbind
from ._seal_generations import Generation, Generations
from ._seal_guard import AGE_HEADER
from ._seal_heads import Heads
from ._seal_proofs import Evidence, Put, Wanted, last_puts, value_hash_of
from ._seal_source import Cursor
from ._seal_write_cache import WriteCache

Unreadable = Literal[
    "not-sealed",  # the value is not an age file of the right kind
    "no-key",  # it is not sealed to a generation that this reader has
    "damaged",  # its payload does not verify
    "binding",  # it was sealed for another sender, key or chain; so it may be a copy
    "no-author",  # the history does not name its PUT
    "pruned",  # no node has the receipt of its PUT; it may open with `unproven`
]


class SealedValue(TypedDict):
    """It has one of `value`, `unreadable` and `deleted`."""

    key: Text
    version: int  # the commit that has made this version of the record
    value: NotRequired[Text]
    unreadable: NotRequired[Unreadable]
    deleted: NotRequired[Literal[True]]
    sender: NotRequired[str]  # who has put the value; with `unproven` it is only the word of the nodes
    sender_unknown: NotRequired[Literal[True]]  # with `unproven`: the value may be a copy of another record
    unproven: NotRequired[Literal[True]]


@dataclass(repr=False)
class Opened:
    """A value with what its disclosure needs."""

    result: SealedValue
    file_key: bytes = b""
    evidence: Evidence | None = None


def unwrap_by_any(generations: Iterable[Generation], file: bytes) -> bytes | None:
    return next(filter(None, (identity._unwrap(file) for _, identity in generations)), None)


class Opener:
    """Opens the values of one call."""

    def __init__(self, heads: Heads, generations: Generations, unproven: bool) -> None:
        demand(generations.readers, "reading needs identities")
        self.pins, self.source = heads.pins, heads.proofs.source
        self._heads, self._generations, self.unproven = heads, generations, unproven
        self._searched_for = 0  # the newest commit for which this call has looked for new generations and grants

    async def open_record(self, key: bytes, at: int | None) -> Opened | None:
        if at is not None or self.unproven:
            shown = await self.source.get(key, at)
            return await self.open_version(key, shown) if shown else None
        record = await self._heads.proofs.record(key)
        if not is_fresh(record["timestamp_ms"]):
            warn("the newest receipt is over 2 minutes old")
        return await self.open_version(key, record) if record["state"] == "present" else None

    async def open_event(self, event: Event) -> list[SealedValue]:
        if event["event"] != "transaction" or not any(self.pins.is_key_of_value(put.key) for put in last_puts(event)):
            return []
        tx = event if self.unproven else (await self._heads.proofs.transaction(event["id"])).proven
        return [(await self._open_put(put, tx["commit_index"])).result
                for put in last_puts(tx) if self.pins.is_key_of_value(put.key)]

    def _place_of(self, key: bytes, version: int) -> SealedValue:
        place = SealedValue(key=to_text(key), version=version)
        return {**place, "unproven": True} if self.unproven else place

    async def open_version(self, key: bytes, entry: Mapping[str, Any], cache: WriteCache | None = None) -> Opened:
        version = entry["version"]
        place = self._place_of(key, version)
        if entry.get("deleted"):
            return Opened({**place, "deleted": True})
        if not (value_hash := value_hash_of(entry)) or "owner" not in entry:
            return Opened({**place, "unreadable": "pruned"})
        value, writer = to_bytes(entry["value"]) if "value" in entry else None, entry.get("writer")
        if self.unproven and value is not None:
            return await self._open_put(Put(key, value, writer or entry["owner"]), version, is_guess=not writer)
        proofs, wanted = self._heads.proofs, Wanted(key, value_hash, version, value, entry["owner"], writer or "")
        try:
            if not (put := await proofs.find_put(wanted, cache)):
                return Opened({**place, "unreadable": "no-author"})
            if value is None:
                value = await proofs.fetch_value(wanted) if put.value is None else put.value
        except NodeError as error:
            if error.result != "pruned":
                raise
            return Opened({**place, "unreadable": "pruned"})
        opened = await self._open_put(Put(key, value, put.author), version)
        return Opened(opened.result, opened.file_key, put.evidence)

    async def _open_put(self, put: Put, version: int, is_guess: bool = False) -> Opened:
        """is_guess: the author is only the owner, who may have been given the record."""
        place: SealedValue = {**self._place_of(put.key, version), "sender": put.author}
        if not AGE_HEADER.match(put.value):
            return Opened({**place, "unreadable": "not-sealed"})
        if not (file_key := await self._find_file_key(put.value, version)):
            return Opened({**place, "unreadable": "no-key"})
        if (plaintext := decrypt(file_key, put.value)) is None:
            return Opened({**place, "unreadable": "damaged"})
        if (value := unbind(plaintext, binding_of(self.pins.genesis_id, put.author, put.key))) is not None:
            return Opened({**place, "value": to_text(value)}, file_key)
        if is_guess and (value := skip_binding(plaintext)) is not None:
            return Opened({**self._place_of(put.key, version), "sender_unknown": True, "value": to_text(value)})
        return Opened({**place, "unreadable": "binding"})

    async def _find_file_key(self, file: bytes, version: int) -> bytes | None:
        tried = self._generations.newest
        file_key = unwrap_by_any(tried, file)
        if file_key or version <= self._searched_for:
            return file_key
        head, commit = await self._heads.for_reader(version)
        found = await self._generations.find(head)
        self._searched_for = commit
        return unwrap_by_any((generation for generation in found if generation not in tried), file)


class Values:
    """Opens the records of a list, or the versions of `key`, one at a time."""

    def __init__(self, opener: Opener, cursor: Cursor, key: bytes = b"") -> None:
        self._opener, self._cursor, self._key = opener, cursor, key
        self._waiting: deque[Any] = deque()
        self._cache = None if key else WriteCache()

    async def fetch(self) -> SealedValue | None:
        """None at the end."""
        while self._waiting or not self._cursor.has_ended:
            if not self._waiting:
                self._waiting += await self._opener.source.fetch_page(self._cursor, needs_values=self._opener.unproven)
                continue
            entry = self._waiting[0]
            key = self._key or to_bytes(entry["key"])
            is_value = self._opener.pins.is_key_of_value(key)
            opened = await self._opener.open_version(key, entry, self._cache) if is_value else None
            self._waiting.popleft()  # only now, so that a cancelled call loses nothing
            if opened:
                return opened.result
        return None
