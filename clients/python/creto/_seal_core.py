# SPDX-License-Identifier: Apache-2.0
"""The calls of a collection, written once for Collection and AsyncCollection."""
import inspect
from collections.abc import Sequence
from typing import NoReturn

from ._bytes import Text, demand, encode_id, to_bytes
from ._core import Core
from ._key import Signer
from ._operations import Operation
from ._results import Event, Outcome
from ._seal_changes import Change, Wish, describe_head
from ._seal_disclosure import Disclosure
from ._seal_formats import FORMAT, check_pins, read_pins, write_file
from ._seal_generations import Generations
from ._seal_guard import SealError, to_secret_bytes
from ._seal_heads import Heads, OnHead
from ._seal_identity import Identity
from ._seal_proofs import Proofs
from ._seal_source import Records, Source, Versions
from ._seal_values import Opener, SealedValue, Values
from ._seal_writes import Writes, sender_of

Accounts = str | Sequence[str]
Identities = Identity | Sequence[Identity]


def read_ids(accounts: Accounts) -> list[str]:
    return [encode_id(each).hex() for each in ([accounts] if isinstance(accounts, str) else accounts)]


class SealCore:
    def __init__(self, core: Core, file: str | bytes | None, name: str, manager: str, identities: Identities,
                 remembered: str | bytes | None, on_head: OnHead | None, unproven: bool) -> None:
        if not (trust := core.receipts.trust):
            raise ValueError("a collection needs a client with trust")
        demand((file is None) == bool(name) == bool(manager), "give the contents of a file, or name and manager")
        demand(not inspect.iscoroutinefunction(on_head), "on_head must be a plain function")
        self._pins = pins = check_pins(trust.genesis_id, name, manager) if file is None else read_pins(file)
        demand(pins.genesis_id == trust.genesis_id == core.nodes.chain,
               "the collection belongs to another chain than the client")
        readers = [identities] if isinstance(identities, Identity) else list(identities)
        demand(all(isinstance(each, Identity) for each in readers), "identities are what Identity.from_file returns")
        source = Source(core)
        self._heads = Heads(Proofs(source), pins, remembered, on_head, unproven)
        self._generations = Generations(source, pins, readers)
        self._writes = Writes(core, self._heads, self._generations)
        self.file = write_file(FORMAT, pins)
        core.guard.add(pins.name)

    def __reduce__(self) -> NoReturn:
        raise TypeError("a collection holds secrets; store its file, and what on_head gets")

    def _key_of(self, key: Text | bytes) -> bytes:
        data = to_bytes(key)
        demand(self._pins.is_key_of_value(data), f"a key begins with {self._pins.name}/, and no dot follows that")
        return data

    # ---- readers ----

    async def create(self, key: Signer, readers: Accounts, account: str | None) -> Change:
        return await self._writes.change(sender_of(key, account), Wish(creates=True, add=read_ids(readers)))

    async def add(self, key: Signer, readers: Accounts, history: bool, account: str | None) -> Change:
        return await self._writes.add(sender_of(key, account), read_ids(readers), history)

    async def remove(self, key: Signer, readers: Accounts, account: str | None) -> Change:
        return await self._writes.change(sender_of(key, account), Wish(remove=read_ids(readers)))

    async def grant(self, key: Signer, reader: str, account: str | None) -> list[int]:
        return await self._writes.grant(sender_of(key, account), encode_id(reader).hex())

    async def head(self) -> Change:
        return describe_head((await self._heads.for_reader())[0])

    # ---- writing ----

    async def put(self, key: Signer, record_key: Text | bytes, value: Text | bytes, account: str | None) -> Outcome:
        return await self._writes.put(sender_of(key, account), self._key_of(record_key), to_secret_bytes(value))

    async def operations(self, sender: str, record_key: Text | bytes, value: Text | bytes) -> list[Operation]:
        return await self._writes.seal(sender, self._key_of(record_key), to_secret_bytes(value))

    # ---- reading ----

    def _new_opener(self) -> Opener:
        return Opener(self._heads, self._generations, self._heads.unproven)

    async def get(self, key: Text | bytes, at: int | None) -> SealedValue | None:
        opened = await self._new_opener().open_record(self._key_of(key), at)
        return opened.result if opened else None

    def records(self, prefix: Text | bytes | None) -> Values:
        start = self._key_of(self._pins.name + "/" if prefix is None else prefix)
        opener = self._new_opener()
        return Values(opener, Records(start, hashes=not opener.unproven or len(opener.source.nodes.all) > 1))

    def history(self, key: Text | bytes) -> Values:
        data = self._key_of(key)
        return Values(self._new_opener(), Versions(data), data)

    async def open_event(self, event: Event) -> list[SealedValue]:
        return await self._new_opener().open_event(event)

    async def disclose(self, key: Text | bytes, at: int | None) -> Disclosure:
        opened = await Opener(self._heads, self._generations, unproven=False).open_record(self._key_of(key), at)
        if not opened or not opened.file_key or not opened.evidence:
            raise SealError(opened.result["unreadable"] if opened else "no-such-key", "it has no readable value")
        return Disclosure(opened.file_key, opened.evidence.receipt, opened.evidence.signed_part)
