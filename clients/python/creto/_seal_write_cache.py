# SPDX-License-Identifier: Apache-2.0
"""The writes of proven transactions that a list has not reached yet. With them, a list fetches each transaction once,
in whichever order the rows were written (docs/spec/sealed.md, Lists)."""
import tempfile
import weakref
from hashlib import sha256
from typing import IO, NamedTuple

from ._seal_formats import hash_of

WRITES_MAX = 500_000  # of further ones it keeps only fingerprints
FINGERPRINTS_MAX = 16_000_000  # then it forgets these
VALUE_BYTES_MAX = 128 << 20  # further values wait in a temporary file
SPILLED_BYTES_MAX = 2000 << 20  # further puts are kept without their values


class CachedPut(NamedTuple):
    author: str
    value: bytes | None  # None: the cache had no room for it


class Spilled(NamedTuple):
    author: str
    start: int
    size: int


class Spill:
    """A file without a name. It has only what the ledger shows to everybody. A failure only costs requests."""

    def __init__(self) -> None:
        self._file: IO[bytes] | None = None
        self._end = 0

    def write(self, author: str, value: bytes) -> Spilled | CachedPut:
        if self._end + len(value) > SPILLED_BYTES_MAX:
            return CachedPut(author, None)
        try:
            if not self._file:
                self._file = tempfile.TemporaryFile(buffering=0)
                weakref.finalize(self, self._file.close)
            self._file.seek(self._end)
            self._file.write(value)
        except OSError:
            return CachedPut(author, None)
        self._end += len(value)
        return Spilled(author, self._end - len(value), len(value))

    def read(self, put: Spilled, value_hash: str) -> bytes | None:
        assert self._file
        try:
            self._file.seek(put.start)
            value = self._file.read(put.size)
        except OSError:
            return None
        return value if hash_of(value) == value_hash else None


def name_of(commit: int, key: bytes, detail: str) -> bytes:
    return sha256(f"{commit} {detail} ".encode() + key).digest()


class Fingerprints:
    """A set of names that takes 16 bytes for each. Two further bytes choose its bucket."""

    def __init__(self) -> None:
        self._buckets: dict[bytes, bytes] = {}
        self._count = 0

    def add(self, name: bytes) -> None:
        self._count += 1
        if self._count % FINGERPRINTS_MAX == 0:
            self._buckets.clear()
        self._buckets[name[:2]] = self._buckets.get(name[:2], b"") + name[2:18]

    def __contains__(self, name: bytes) -> bool:
        return name[2:18] in self._buckets.get(name[:2], b"")


class WriteCache:
    """A list has each record once, so an entry is removed when it is used."""

    def __init__(self) -> None:
        self._puts: dict[bytes, CachedPut | Spilled] = {}
        self._fingerprints = Fingerprints()
        self._value_bytes = 0
        self._spill = Spill()

    def add_put(self, commit: int, key: bytes, value: bytes, author: str) -> None:
        name = name_of(commit, key, hash_of(value))
        if name in self._puts:
            return
        if len(self._puts) >= WRITES_MAX:
            self._fingerprints.add(name_of(commit, key, hash_of(value) + author))
            return
        fits = self._value_bytes + len(value) <= VALUE_BYTES_MAX
        self._puts[name] = CachedPut(author, value) if fits else self._spill.write(author, value)
        self._value_bytes += len(value) if fits else 0

    def take_put(self, commit: int, key: bytes, value_hash: str, author: str) -> CachedPut | None:
        """A fingerprint can only confirm an `author`."""
        put = self._puts.pop(name_of(commit, key, value_hash), None)
        if not put and author and name_of(commit, key, value_hash + author) in self._fingerprints:
            return CachedPut(author, None)
        if isinstance(put, Spilled):
            return CachedPut(put.author, self._spill.read(put, value_hash))
        self._value_bytes -= len(put.value) if put and put.value else 0
        return put

    def add_give(self, commit: int, key: bytes, tx_id: str) -> None:
        self._fingerprints.add(name_of(commit, key, tx_id))
        self._fingerprints.add(name_of(commit, key, ""))

    def knows_give(self, commit: int, key: bytes, tx_id: str = "") -> bool:
        """Without a transaction, any of that commit counts."""
        return name_of(commit, key, tx_id) in self._fingerprints
