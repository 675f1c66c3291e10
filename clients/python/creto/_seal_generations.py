# SPDX-License-Identifier: Apache-2.0
"""Finds the identities of the generations that count (docs/spec/sealed.md, rule 8)."""
import re
from collections.abc import AsyncIterator, Mapping
from hashlib import sha256
from typing import NamedTuple

from ._age import decrypt
from ._bytes import to_bytes
from ._results import Record
from ._seal_formats import Head, Pins, hash_of
from ._seal_identity import Identity
from ._seal_source import Source

GRANT_BYTES = 1737


class Generation(NamedTuple):
    number: int
    identity: Identity


def open_grant(reader: Identity, grant: bytes) -> Identity | None:
    file_key = reader._unwrap(grant)
    try:
        return Identity.from_file(file_key and decrypt(file_key, grant) or b"")[0]
    except ValueError:
        return None


class Generations:
    def __init__(self, source: Source, pins: Pins, readers: list[Identity]) -> None:
        self._source, self._pins, self.readers = source, pins, readers
        self._links: dict[bytes, bytes] = {}  # those that count, by their hashes
        self._opened: dict[str, Identity] = {}  # by their key hashes
        self.newest: list[Generation] = []  # what `find` has returned last

    async def find(self, head: Head) -> list[Generation]:
        """Those up to this head that the readers can open, the newest first."""
        hashes = self._follow_links(head, {})
        if len(hashes) < head.generation:
            listed: dict[bytes, bytes] = {}
            for records in await self._source.lists(self._pins.prefix_of_links):
                links = (to_bytes(record["value"]) async for record in records)
                listed |= {sha256(link).digest(): link async for link in links if len(link) == 64}
                if len(hashes := self._follow_links(head, listed)) == head.generation:
                    break
        missing = {number: key_hash for number, key_hash in hashes.items() if key_hash not in self._opened}
        for reader in self.readers:
            if not missing:
                break
            for grants in await self._source.lists(self._pins.prefix_of_grants(reader.key_hash)):
                if missing:
                    await self._open_grants(reader, grants, missing)
        self.newest = found = [Generation(number, self._opened[key_hash])
                               for number, key_hash in hashes.items() if key_hash in self._opened]
        return found

    def _follow_links(self, head: Head, listed: Mapping[bytes, bytes]) -> dict[int, str]:
        """The key hash of each generation, from the head back to the first link that is missing."""
        hashes, previous = {head.generation: hash_of(head.recipient)}, head.previous
        for number in range(head.generation - 1, 0, -1):
            link = self._links.get(previous) or listed.get(previous)
            if not link:
                break
            self._links[previous] = link
            previous, hashes[number] = link[:32], link[32:].hex()
        return hashes

    async def _open_grants(self, reader: Identity, grants: AsyncIterator[Record], missing: dict[int, str]) -> None:
        async for record in grants:
            named = re.search(rb"/([0-9]{1,10})/[^/]*\Z", to_bytes(record["key"]))
            number, grant = int(named[1]) if named else 0, to_bytes(record["value"])
            if number not in missing or len(grant) != GRANT_BYTES:
                continue
            identity = open_grant(reader, grant)
            if identity and identity.key_hash == missing[number]:
                self._opened[missing.pop(number)] = identity
                if not missing:
                    return
