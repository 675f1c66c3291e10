# SPDX-License-Identifier: Apache-2.0
"""A sealed collection of the client for asyncio."""
import builtins
from collections.abc import AsyncIterator

from ._async_client import AsyncClient, Items
from ._bytes import Text, demand
from ._key import Signer
from ._operations import Operation
from ._results import Event, Outcome
from ._seal_changes import Change
from ._seal_core import Accounts, Identities, SealCore
from ._seal_disclosure import Disclosure
from ._seal_heads import OnHead
from ._seal_values import SealedValue, Values


def values_of(values: Values) -> AsyncIterator[SealedValue]:
    async def fetch() -> list[SealedValue] | None:
        return [value] if (value := await values.fetch()) else None

    return Items(fetch)


class AsyncCollection:
    """Collection for asyncio, with the same arguments, results and errors. Tasks may share one."""

    def __init__(self, client: AsyncClient, file: str | bytes | None = None, *, name: str = "", manager: str = "",
                 identities: Identities = (), remembered: str | bytes | None = None, on_head: OnHead | None = None,
                 unproven: bool = False) -> None:
        demand(isinstance(client, AsyncClient), "an AsyncCollection needs an AsyncClient, and a Collection a Client")
        self._core = SealCore(client._core, file, name, manager, identities, remembered, on_head, unproven)

    @property
    def file(self) -> str:
        """See Collection.file."""
        return self._core.file

    async def create(self, key: Signer, readers: Accounts, *, account: str | None = None) -> Change:
        """See Collection.create."""
        return await self._core.create(key, readers, account)

    async def add(self, key: Signer, readers: Accounts, *, history: bool = False, account: str | None = None) -> Change:
        """See Collection.add."""
        return await self._core.add(key, readers, history, account)

    async def remove(self, key: Signer, readers: Accounts, *, account: str | None = None) -> Change:
        """See Collection.remove."""
        return await self._core.remove(key, readers, account)

    async def renew(self, key: Signer, *, account: str | None = None) -> Change:
        """See Collection.renew."""
        return await self._core.remove(key, [], account)

    async def grant(self, key: Signer, reader: str, *, account: str | None = None) -> builtins.list[int]:
        """See Collection.grant."""
        return await self._core.grant(key, reader, account)

    async def head(self) -> Change:
        """See Collection.head."""
        return await self._core.head()

    async def put(self, key: Signer, record_key: Text | bytes, value: Text | bytes, *,
                  account: str | None = None) -> Outcome:
        """See Collection.put."""
        return await self._core.put(key, record_key, value, account)

    async def operations(self, sender: str, record_key: Text | bytes, value: Text | bytes) -> builtins.list[Operation]:
        """See Collection.operations."""
        return await self._core.operations(sender, record_key, value)

    async def get(self, key: Text | bytes, at: int | None = None) -> SealedValue | None:
        """See Collection.get."""
        return await self._core.get(key, at)

    def list(self, prefix: Text | bytes | None = None) -> AsyncIterator[SealedValue]:
        """For `async for`. See Collection.list."""
        return values_of(self._core.records(prefix))

    def history(self, key: Text | bytes) -> AsyncIterator[SealedValue]:
        """For `async for`. See Collection.history."""
        return values_of(self._core.history(key))

    async def open_event(self, event: Event) -> builtins.list[SealedValue]:
        """See Collection.open_event."""
        return await self._core.open_event(event)

    async def disclose(self, key: Text | bytes, at: int | None = None) -> Disclosure:
        """See Collection.disclose."""
        return await self._core.disclose(key, at)
