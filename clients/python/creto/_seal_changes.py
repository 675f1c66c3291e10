# SPDX-License-Identifier: Apache-2.0
"""The operations that begin a generation, and those of grants (docs/spec/sealed.md, rules 5 to 7)."""
from collections.abc import Sequence
from hashlib import sha256
from typing import NamedTuple, NotRequired, TypedDict

from ._age import encrypt, read_recipient
from ._errors import warn
from ._operations import Operation
from ._seal_formats import NO_PREVIOUS, READERS_MAX, Head, Pins, key_of_reader, new_key
from ._seal_generations import Generation
from ._seal_guard import SealError
from ._seal_heads import Heads, Stored
from ._seal_identity import Identity
from ._seal_reader_keys import ReaderKey, find_reader_key


class Change(TypedDict):
    """A head, or one that a group has yet to approve."""

    generation: int
    readers: list[str]  # their accounts, in ascending order
    proposal: NotRequired[str]  # its id, while the managing group has not executed it


class Wish(NamedTuple):
    creates: bool = False
    add: Sequence[str] = ()
    remove: Sequence[str] = ()


def describe_head(head: Head) -> Change:
    return {"generation": head.generation, "readers": head.accounts}


def make_grant(pins: Pins, generation: Generation, to: ReaderKey) -> Operation:
    try:
        value = encrypt(to.recipient, generation.identity.to_file().encode())
    except SealError:
        raise SealError("bad-key", f"the key of {to.reader.account} is not valid") from None
    return {"op": "put", "key": new_key(pins.prefix_of_grants(to.reader.key_hash), generation.number), "value": value}


def choose_readers(name: str, wish: Wish, former: Head | None, undone: Head | None) -> list[str]:
    if wish.creates and former:
        raise SealError("exists", f"the collection {name} exists")
    if not wish.creates and not former:
        raise SealError("no-head", f"the collection {name} does not exist")
    readers = set(former.accounts if former else [])
    if strangers := set(wish.remove) - readers:
        raise SealError("not-reader", f"{min(strangers)} is not a reader")
    for account in sorted(readers - {*undone.accounts, *wish.add} if undone else []):
        warn(f"a recovery has undone the removal of {account} from {name}; it is left out again")
        readers.remove(account)
    readers = readers - set(wish.remove) | set(wish.add)
    if len(readers) > READERS_MAX:
        raise SealError("too-many", f"a collection has at most {READERS_MAX} readers")
    return sorted(readers)


def operations_of_head(pins: Pins, head: Head, former: Stored | None) -> list[Operation]:
    condition = {"version": former.version} if former else {"absent": True}
    operations: list[Operation] = [{"op": "check", "key": pins.key_of_head, **condition}]
    for account, key_hash, version in head.readers:
        operations.append({"op": "check", "key": key_of_reader(account, key_hash), "version": version})
    if former:
        link = new_key(pins.prefix_of_links, former.head.generation)
        operations.append({"op": "put", "key": link, "value": former.head.link})
    return [*operations, {"op": "put", "key": pins.key_of_head, "value": head.encode()}]


async def plan_change(heads: Heads, sender: str, wish: Wish) -> tuple[Head, list[Operation], list[Operation]]:
    """The new head, and the operations of the two transactions. `sender` makes the identity. Nothing is sent."""
    pins, (stored, undone) = heads.pins, await heads.for_manager()
    former = stored.head if stored else None
    accounts = choose_readers(pins.name, wish, former, undone)
    if sender not in accounts and pins.manager not in accounts:
        raise SealError("not-reader", f"{sender} makes the identity, so it must be a reader")
    keys = [await find_reader_key(heads.proofs, account, former, undone) for account in accounts]
    generation = Generation(former.generation + 1 if former else 1, Identity())
    head = Head(heads.proofs.era, generation.number, sha256(former.link).digest() if former else NO_PREVIOUS,
                read_recipient(generation.identity.recipient), [key.reader for key in keys])
    return head, [make_grant(pins, generation, key) for key in keys], operations_of_head(pins, head, stored)
