# SPDX-License-Identifier: Apache-2.0
"""Chooses the key of a reader (docs/spec/sealed.md, rule 5)."""
from collections.abc import Mapping
from typing import Any, NamedTuple

from ._age import read_recipient
from ._bytes import to_bytes
from ._contents import Proven
from ._errors import NodeError
from ._seal_formats import Head, HeadReader, hash_of, key_of_reader, prefix_of_reader
from ._seal_guard import SealError
from ._seal_proofs import Proofs

KEYS_TRIED = 64


class ReaderKey(NamedTuple):
    reader: HeadReader
    recipient: bytes


def read_key(account: str, record: Mapping[str, Any]) -> ReaderKey | None:
    """None: the value is no recipient, or the name does not fit."""
    try:
        recipient = read_recipient(str(record["value"]))
    except ValueError:
        return None
    reader = HeadReader(account, hash_of(recipient), record["version"])
    return ReaderKey(reader, recipient) if record["key"] == key_of_reader(account, reader.key_hash) else None


async def judge_key(proofs: Proofs, account: str, record: Proven, head: Head | None) -> ReaderKey | None:
    """None: it does not count. A member of a managing group could name a false key, so the head vouches only after
    pruning."""
    if not (found := read_key(account, record)):
        return None
    try:
        return found if await proofs.is_written_by(record, account) else None
    except NodeError as error:
        if error.result != "pruned":
            raise
        return found if head and found.reader in head.readers else None


def is_replaced(key: HeadReader, head: Head | None, undone: Head | None) -> bool:
    """Whether the head names a later key, or one that a recovery has undone did. This one may be stolen."""
    named = next((each for each in (head.readers if head else ()) if each.account == key.account), None)
    later = next((each for each in (undone.readers if undone else ()) if each.account == key.account), key)
    return bool(named and (key.version < named.version or (key == named and later.key_hash != key.key_hash)))


async def find_reader_key(proofs: Proofs, account: str, head: Head | None, undone: Head | None = None) -> ReaderKey:
    """The key with the highest version that counts. Strangers can give a reader any number of false keys, so the
    search goes to the end, and skips ahead to the key of the head if that is listed."""
    counting: dict[bytes, ReaderKey] = {}
    readers = head.readers if head else ()
    named = [key_of_reader(account, each.key_hash) for each in readers if each.account == account]
    for listed in await proofs.source.lists(prefix_of_reader(account), "&owner=" + account):
        candidates = [each async for each in listed if read_key(account, each)]
        candidates.sort(key=lambda each: -each["version"])
        if any(each["key"] in named for each in candidates):
            candidates[KEYS_TRIED:] = [each for each in candidates[KEYS_TRIED:] if each["key"] in named]
        for candidate in candidates:
            if (key := to_bytes(candidate["key"])) in counting:
                break
            record = await proofs.record(key, fresh=True)
            if record["state"] == "absent":  # so the rest of this list is not believed
                break
            if found := await judge_key(proofs, account, record, head):
                counting[key] = found
                break
    newest = max(counting.values(), key=lambda each: each.reader.version, default=None)
    if not newest or is_replaced(newest.reader, head, undone):
        raise SealError("no-reader-key", f"{account} must publish its key again")
    return newest
