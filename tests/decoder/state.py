# SPDX-License-Identifier: Apache-2.0
"""Follows the first file of entries of a running node (docs/spec/state.md)."""
from pathlib import Path

from formats import Fields, Name, Reader, decode_entry
from hashing import blake3

ENTRY, ERASED = 1, 2


class State:
    def __init__(self, path: Path) -> None:
        self.path = path
        self.genesis_id = path.read_bytes()[16:48]
        self.offset = 64
        self.check = bytes(16)
        self.commit = 0
        self.names: dict[bytes, Name] = {}
        self.entries: dict[Name, Fields] = {}

    def advance_to(self, commit: int) -> bool:
        """Returns False if the node has not written that commit completely yet."""
        with self.path.open("rb") as file:
            file.seek(self.offset)
            while self.commit < commit:
                check, size = file.read(16), file.read(4)
                batch = Reader(file.read(max(0, int.from_bytes(size, "little") - 20)))
                if check != blake3(b"CRETOSTA" + self.genesis_id + self.check + size + batch.rest)[:16]:
                    return False
                batch.take(4)
                self.offset, self.check, self.commit = file.tell(), check, batch.number(8)
                while batch.rest:
                    self.apply_record(batch)
        return True

    def apply_record(self, batch: Reader) -> None:
        kind, _, key_bytes, value_bytes = (batch.number(width) for width in (1, 1, 2, 4))
        key, value = batch.take(key_bytes), batch.take(value_bytes)
        batch.take(-(key_bytes + value_bytes) % 8)
        if kind == ENTRY and (decoded := decode_entry(key, value)):
            name, fields = decoded
            self.names[key], self.entries[name] = name, fields
        elif kind == ERASED and key in self.names:
            del self.entries[self.names.pop(key)]
