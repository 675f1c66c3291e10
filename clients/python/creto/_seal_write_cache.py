# SPDX-License-Identifier: Apache-2.0
"""The writes of proven transactions that a list has not reached yet. With them, a list fetches each transaction once,
in whichever order the rows were written (docs/spec/sealed.md, Lists)."""
from hashlib import sha256
from typing import NamedTuple

from ._seal_formats import hash_of

WRITES_MAX = 500_000  # then the cache starts over
VALUE_BYTES_MAX = 128 << 20  # further puts are kept without their values


class CachedPut(NamedTuple):
    author: str
    value: bytes | None  # None: the cache had no room for it


def name_of(commit: int, key: bytes, detail: str) -> bytes:
    return sha256(f"{commit} {detail} ".encode() + key).digest()


class WriteCache:
    """A list has each record once, so an entry is removed when it is used."""

    def __init__(self) -> None:
        self._puts: dict[bytes, CachedPut] = {}
        self._gives: dict[bytes, bool] = {}
        self._value_bytes = 0

    def _make_room(self) -> None:
        if len(self._puts) + len(self._gives) >= WRITES_MAX:
            self._puts, self._gives, self._value_bytes = {}, {}, 0

    def add_put(self, commit: int, key: bytes, value: bytes, author: str) -> None:
        name = name_of(commit, key, hash_of(value))
        if name in self._puts:
            return
        self._make_room()
        fits = self._value_bytes + len(value) <= VALUE_BYTES_MAX
        self._puts[name] = CachedPut(author, value if fits else None)
        self._value_bytes += len(value) if fits else 0

    def take_put(self, commit: int, key: bytes, value_hash: str) -> CachedPut | None:
        put = self._puts.pop(name_of(commit, key, value_hash), None)
        self._value_bytes -= len(put.value) if put and put.value else 0
        return put

    def add_give(self, commit: int, key: bytes, tx_id: str) -> None:
        self._make_room()
        self._gives[name_of(commit, key, tx_id)] = True

    def take_give(self, commit: int, key: bytes, tx_id: str) -> bool:
        return self._gives.pop(name_of(commit, key, tx_id), False)
