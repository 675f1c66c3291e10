# SPDX-License-Identifier: Apache-2.0
"""Proves the head of a collection for a reader, a writer or the manager, and remembers the last one
(docs/spec/sealed.md, rules 2, 3, 5, 8 and 9)."""
import json
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import NamedTuple

from ._bytes import decode_file, to_bytes
from ._contents import Proven
from ._errors import NodeError
from ._nodes import MALFORMED
from ._receipt_fetch import is_fresh
from ._seal_formats import Head, Pins, decode_head, write_file
from ._seal_guard import SealError
from ._seal_proofs import Proofs
from ._steps import is_count

FORMAT = "creto-seal-head-1"
ANY_COMMIT = 1 << 64
OnHead = Callable[[str], object]


class Stored(NamedTuple):
    """A head, and the version of its record."""

    head: Head
    version: int


def goes_back(head: Head, known: Stored | None) -> bool:
    return known is not None and head != known.head and (
        (head.era, head.generation) <= (known.head.era, known.head.generation))


def read_remembered(text: str | bytes, pins: Pins) -> Stored:
    with suppress(SealError, *MALFORMED):
        file = json.loads(decode_file(text))
        if file["format"] == FORMAT and tuple(map(file.get, pins._fields)) == pins and is_count(file["version"]):
            return Stored(decode_head(bytes.fromhex(file["head"])), file["version"])
    raise ValueError("remembered is not what on_head has given for this collection")


class Heads:
    def __init__(self, proofs: Proofs, pins: Pins, remembered: str | bytes | None, on_head: OnHead | None,
                 unproven: bool) -> None:
        self.proofs, self.pins, self.unproven, self._on_head = proofs, pins, unproven, on_head
        # The last proven head. It never goes back.
        self._known = None if remembered is None else read_remembered(remembered, pins)
        # What a writer may use without another receipt, and the time of its receipt.
        self._usable: tuple[Stored, int] | None = None
        self._lock = threading.RLock()  # never held across an await

    async def for_reader(self, since: int = 0) -> tuple[Head, int]:
        """The head, and the commit as of which it is; that is `since` or later."""
        if not self.unproven:
            found, _, record = await self._prove(since, fresh=False)
            return self._need(found).head, record["commit_index"]
        shown = await self.proofs.source.get(self.pins.key_of_head)
        found = Stored(decode_head(to_bytes(shown["value"])), shown["version"]) if shown else None
        return self._need(found).head, ANY_COMMIT

    async def for_writer(self) -> Stored:
        """The head that a writer has proven last, if that is still usable."""
        return await self._find_usable() or await self.prove_for_writer()

    async def prove_for_writer(self, since: int = 0) -> Stored:
        self._usable = None
        found, known, record = await self._prove(since, fresh=True)
        stored = self._need(found)
        if stored.head.era != self.proofs.era:
            raise SealError("other-era", "the head is not of the chain's era; the manager must renew it")
        if known and goes_back(stored.head, known):
            raise went_back(known)
        self._usable = stored, record["timestamp_ms"]
        return stored

    async def for_manager(self, since: int = 0) -> tuple[Stored | None, Head | None]:
        """The head; and the remembered one, if a recovery has undone it."""
        found, known, _ = await self._prove(since, fresh=True, takes_owner=self.unproven)
        if found and found.head.era > self.proofs.era:
            raise SealError("other-era", "the head is of a later era; run 'creto trust update'")
        if not known or (found and not goes_back(found.head, known)):
            return found, None
        if known.head.era >= self.proofs.era:
            raise went_back(known)
        return found, known.head

    def _need(self, found: Stored | None) -> Stored:
        if not found:
            raise SealError("no-head", f"the collection {self.pins.name} does not exist")
        return found

    async def _find_usable(self) -> Stored | None:
        """A node that hides a new head only delays it: the CHECK fails, and the receipt gets too old."""
        if not (usable := self._usable):
            return None
        (stored, timestamp_ms), shown = usable, None
        with suppress(NodeError):
            shown = await self.proofs.source.get(self.pins.key_of_head)
        is_current = shown and shown["version"] == stored.version and self._known == stored
        return stored if is_current and is_fresh(timestamp_ms) and stored.head.era == self.proofs.era else None

    async def _prove(self, since: int, fresh: bool,
                     takes_owner: bool = False) -> tuple[Stored | None, Stored | None, Proven]:
        """The head, what was remembered before its receipt was requested, and what that receipt proves."""
        known = self._known
        if known and known.head.era == self.proofs.era:  # after a recovery, the chain can be shorter
            since = max(since, known.version)
        record = await self.proofs.record(self.pins.key_of_head, since, fresh)
        return await self._take(record, takes_owner) if record["state"] == "present" else None, known, record

    async def _take(self, record: Proven, takes_owner: bool) -> Stored:
        known, value, version = self._known, to_bytes(record["value"]), record["version"]
        if known and (known.version, known.head.encode()) == (version, value):
            return known
        try:
            if not await self.proofs.is_written_by(record, self.pins.manager):
                raise SealError("not-manager", f"the manager has not written the head of {self.pins.name}")
        except NodeError as error:
            if not (takes_owner and error.result == "pruned"):
                raise
            return Stored(decode_head(value), version)
        stored = Stored(decode_head(value), version)
        self._remember(stored)
        return stored

    def _remember(self, stored: Stored) -> None:
        with self._lock:
            if goes_back(stored.head, self._known) or stored.head.era > self.proofs.era:
                return
            self._known = stored
            if self._on_head:
                self._on_head(write_file(FORMAT, self.pins, version=stored.version, head=stored.head.encode().hex()))


def went_back(known: Stored) -> SealError:
    return SealError("went-back", f"the head does not follow generation {known.head.generation}, which was proven")
