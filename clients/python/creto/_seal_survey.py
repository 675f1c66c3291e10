# SPDX-License-Identifier: Apache-2.0
"""Asks the ledger which sealed collections bind an account (docs/spec/sealed-guard.md)."""
import math
import time
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from ._bytes import to_bytes
from ._errors import NodeError
from ._nodes import Nodes
from ._receipt_fetch import Receipts
from ._seal_hazards import CIPHERTEXT_START, HEAD_START, names_of
from ._shared_reading import SharedReading
from ._subject import path_of_key, percent

HEAD_READERS_AT, HEAD_READER_BYTES = 1265, 72
RECORDS_MAX, PAGES_MAX = 100, 1000
FEW_NAMES = 4  # so many are asked for one by one
NAMES_MAX, CHARACTERS_MAX = 256, 7000  # the limits of /v1/seals
ENDLESS = "cannot find out whether a key is in a sealed collection: the list of records does not end"


class FoundHead(NamedTuple):
    owner: str
    writer: str
    readers: set[str]
    value: bytes


def readers_of(head: bytes) -> set[str]:
    return {head[at:at + 32].hex() for at in range(HEAD_READERS_AT, len(head), HEAD_READER_BYTES)}


def writer_of(record: Any) -> str:
    return str(record.get("writer") or record["owner"])


def is_sealed(record: Any) -> bool:
    return to_bytes(record["value"]).startswith(CIPHERTEXT_START)


class SealSurvey:
    """The answers that the checks of one second share. Threads only add to it, so it needs no lock."""

    def __init__(self, nodes: Nodes, receipts: Receipts) -> None:
        self._nodes, self._receipts, self.begun = nodes, receipts, time.monotonic()
        self._heads: dict[bytes, FoundHead | None] = {}
        self._bonds: dict[tuple[bytes, str], bool] = {}
        self._reservations: dict[tuple[bytes, str], bool] = {}

    async def find_heads(self, names: Iterable[bytes]) -> dict[bytes, FoundHead]:
        wanted = dict.fromkeys(names)
        unknown = [name for name in wanted if name not in self._heads]
        count = min(NAMES_MAX, CHARACTERS_MAX // (2 * max(map(len, unknown), default=0) + 1))
        for at in range(0, len(unknown), count):
            some = unknown[at:at + count]
            found = {name: await self._read_head(name) for name in await self._sift(some)}
            self._heads.update(dict.fromkeys(some) | found)
        return {name: head for name in wanted if (head := self._heads[name])}

    async def has_ciphertext(self, key: bytes) -> bool:
        record = await self._read(path_of_key("/v1/state/", key), "no-such-key")
        return bool(record) and is_sealed(record)

    async def has_plain_value_of(self, key: bytes, account: str) -> bool:
        record = await self._read(path_of_key("/v1/state/", key), "no-such-key")
        return bool(record) and not is_sealed(record) and writer_of(record) == account

    async def is_reserved_for(self, name: bytes, writer: str) -> bool:
        """Row 4 of the rule."""
        if (name, writer) not in self._reservations:
            self._reservations[name, writer] = await self._read_reservation(name, writer)
        return self._reservations[name, writer]

    async def takes_part(self, name: bytes, head: FoundHead, account: str) -> bool:
        """Rows 5 to 9 of the rule."""
        if (name, account) not in self._bonds:
            self._bonds[name, account] = await self._read_bond(name, head, account)
        return self._bonds[name, account]

    def _reading_of(self, path: str) -> SharedReading:
        reading = SharedReading(self._nodes, path, may_be_old=True)
        reading.scope = self  # the requests of an earlier survey are too old
        return reading

    async def _read(self, path: str, absence: str | None = None) -> Any:
        return await self._reading_of(path).run(absence) or {}

    async def _sift(self, names: list[bytes]) -> list[bytes]:
        """Leaves out names without a head. Older nodes do not have this route."""
        if len(names) <= FEW_NAMES:
            return names
        try:
            answer = await self._reading_of("/v1/seals?names=" + ".".join(map(bytes.hex, names))).run()
        except NodeError:
            return names
        return [name for number, name in enumerate(names) if number in answer["present"]]

    async def _read_record(self, key: bytes) -> Any:
        """With too few nodes a receipt proves the record, but only a read names its writer."""
        reading = self._reading_of(path_of_key("/v1/state/", key))
        if not self._nodes.is_narrow:
            return await reading.run("no-such-key")
        proven = self._receipts.prove(await self._receipts.of_record(key))
        if proven["state"] != "present":
            return None
        return {**proven, "writer": (await reading.run("no-such-key") or {}).get("writer")}

    async def _read_head(self, name: bytes) -> FoundHead | None:
        record = await self._read_record(name + b"/.seal")
        if not record or not (value := to_bytes(record["value"])).startswith(HEAD_START):
            return None
        return FoundHead(record["owner"], writer_of(record), readers_of(value), value)

    async def _read_reservation(self, name: bytes, writer: str) -> bool:
        owner = (await self._read(path_of_key("/v1/prefixes/", name + b"/"), "no-such-prefix")).get("owner")
        if owner in (None, writer):
            return owner is not None
        of_owner, of_writer = [await self._read("/v1/accounts/" + each, "unknown-account") for each in (owner, writer)]
        members = [each["account"] for each in of_owner.get("members", [])]
        return writer in members or of_writer.get("organisation") == owner

    async def _scan(self, name: bytes, filters: str, is_enough: Callable[[Any], bool],
                    pages_max: int = PAGES_MAX) -> bool:
        """Passes on the records below the name until one is enough. False: there are too many pages."""
        query = f"prefix={percent(name + b'/')}{filters}"
        for _ in range(pages_max):
            page = await self._read("/v1/state?" + query)
            if any(map(is_enough, page["records"])) or "next" not in page:
                return True
            query = f"cursor={percent(page['next'])}&limit=1000"
        return False

    async def _read_written(self, name: bytes, account: str) -> list[Any]:
        """The first records below the name that the account owns and has written."""
        written: list[Any] = []

        def add(record: Any) -> bool:
            if writer_of(record) == account:
                written.append(record)
            return len(written) == RECORDS_MAX

        async def collect(more: str, pages_max: int = PAGES_MAX) -> bool:
            written.clear()
            return await self._scan(name, f"&owner={account}&limit={RECORDS_MAX}{more}", add, pages_max)

        is_whole = await collect("", 1)
        try:
            is_whole = is_whole or await collect(f"&writer={account}")
        except NodeError:  # the nodes are too old for this filter, or have pruned a writer
            is_whole = await collect("")
        if not is_whole:
            raise NodeError(ENDLESS)
        return written

    async def _was_plain_table(self, name: bytes, manager: str) -> bool:
        plain_since = sealed_since = math.inf
        has_passed_head = was_table = False

        def add(record: Any) -> bool:
            nonlocal plain_since, sealed_since, has_passed_head, was_table
            rest = to_bytes(record["key"])[len(name):]
            has_passed_head |= rest == b"/.seal"  # the grants come before it
            if rest == b"/.seal" or rest.startswith(b"/.grant/"):
                sealed_since = min(sealed_since, record["version"])
            elif b"/." not in rest and "value" in record and not is_sealed(record) and writer_of(record) != manager:
                plain_since = min(plain_since, record["version"])
            was_table = has_passed_head and plain_since < sealed_since
            return was_table

        if not await self._scan(name, "", add):
            raise NodeError(ENDLESS)
        return was_table

    async def _read_bond(self, name: bytes, head: FoundHead, account: str) -> bool:
        def longer_names(record: Any) -> list[bytes]:
            return [each for each in names_of(to_bytes(record["key"])) if len(each) > len(name)]

        written = await self._read_written(name, account)
        nested = await self.find_heads(each for record in written for each in longer_names(record))
        writes_plain = seals_nested = False
        for record in written:
            managers = {nested[each].writer for each in longer_names(record) if each in nested}
            if account in managers:
                continue
            if not is_sealed(record):
                writes_plain = True
            elif not managers:
                return True
            elif head.writer not in managers:
                seals_nested = True
        if writes_plain or seals_nested:
            return not writes_plain
        if account not in head.readers or not await self._read_written(b"readers/" + account.encode(), account):
            return False
        return not await self._was_plain_table(name, head.writer)
