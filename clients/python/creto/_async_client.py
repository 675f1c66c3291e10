# SPDX-License-Identifier: Apache-2.0
"""The client for asyncio."""
import builtins
import os
import ssl
from collections.abc import AsyncIterator, Callable, Iterable, Sequence
from typing import Any, Literal, Self

from ._bytes import Text
from ._core import Core
from ._events import Follower
from ._http import Stop
from ._key import Signer
from ._nodes import Node
from ._operations import Operation
from ._reading import Pages
from ._results import Account, Event, Outcome, Proposal, Record, Version
from ._transaction import Transaction
from ._trust import Trust


async def items_of(pages: Pages) -> AsyncIterator[Any]:
    while not pages.has_ended:
        for item in await pages.fetch():
            yield item


async def events_of(follower: Follower) -> AsyncIterator[Event]:
    while not follower.has_ended:
        for event in await follower.fetch():
            if follower.has_ended:
                return
            yield event


class AsyncClient:
    """Client for asyncio, with the same arguments, results and errors. Tasks may share one.

    A `submit` that is cancelled has an open outcome: submit the same bytes again.
    """

    def __init__(self, nodes: Node | str | Sequence[Node | str], *, genesis_id: str = "",
                 trust: Trust | bytes | str | None = None, agree: int = 1, timeout: float = 30,
                 tls: ssl.SSLContext | None = None, on_trust: Callable[[str], object] | None = None,
                 token_file: str | os.PathLike[str] | None = None) -> None:
        from ._transport import AsyncioTransport  # offline use needs no HTTP library

        self._transport = AsyncioTransport(tls or ssl.create_default_context())
        self._core = Core(self._transport, nodes, genesis_id, trust, agree, timeout, on_trust, token_file)

    async def aclose(self) -> None:
        """See Client.close."""
        await self._transport.aclose()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.aclose()

    @property
    def trust(self) -> Trust | None:
        """See Client.trust."""
        return self._core.receipts.trust

    async def update_trust(self) -> None:
        """See Client.update_trust."""
        await self._core.receipts.update_trust()

    async def genesis_id(self) -> str:
        """See Client.genesis_id."""
        return await self._core.genesis_id()

    async def sign(self, key: Signer, operations: Sequence[Operation], *, valid_until: int | None = None,
                   account: str | None = None, client_id: str | None = None, independent: bool = False,
                   once: Text | bytes | None = None) -> Transaction:
        """See Client.sign."""
        return await self._core.sign(key, operations, valid_until, account, client_id, independent, once)

    async def propose(self, key: Signer, group: str, operations: Sequence[Operation], *,
                      account: str | None = None, independent: bool = False,
                      once: Text | bytes | None = None) -> Transaction:
        """See Client.propose."""
        return await self._core.propose(key, group, operations, account, independent, once)

    async def approve(self, key: Signer, proposal_id: str, *, account: str | None = None,
                      withdraw: bool = False) -> Transaction:
        """See Client.approve."""
        return await self._core.approve(key, proposal_id, account, withdraw)

    async def submit(self, transaction: Transaction | bytes) -> Outcome:
        """See Client.submit."""
        return (await self.submit_all([transaction]))[0]

    async def submit_all(self, transactions: Iterable[Transaction | bytes]) -> builtins.list[Outcome]:
        """See Client.submit_all."""
        return await self._core.submit_all(transactions)

    async def outcome(self, tx_id: str) -> Outcome | None:
        """See Client.outcome."""
        return await self._core.outcome(tx_id)

    async def read(self, path: str) -> Any:
        """See Client.read."""
        return await self._core.read(path)

    async def get(self, key: Text | bytes, at: int | None = None) -> Record | None:
        """See Client.get."""
        return await self._core.get(key, at)

    async def account(self, account: str) -> Account | None:
        """See Client.account."""
        return await self._core.account(account)

    def list(self, prefix: Text | bytes = "") -> AsyncIterator[Record]:
        """For `async for`. See Client.list."""
        return items_of(self._core.records(prefix))

    def history(self, key: Text | bytes) -> AsyncIterator[Version]:
        """For `async for`. See Client.history."""
        return items_of(self._core.history(key))

    async def proposal(self, proposal_id: str) -> Proposal | None:
        """See Client.proposal."""
        return await self._core.proposal(proposal_id)

    def proposals(self) -> AsyncIterator[Proposal]:
        """For `async for`. See Client.proposals."""
        return items_of(self._core.proposals())

    async def signed_part(self, tx_id: str) -> bytes:
        """See Client.signed_part."""
        return await self._core.receipts.signed_part(tx_id)

    async def receipt(self, transaction: Transaction | str) -> bytes:
        """See Client.receipt."""
        return await self._core.receipts.of_transaction(transaction)

    async def record_receipt(self, key: Text | bytes) -> bytes:
        """See Client.record_receipt."""
        return await self._core.receipts.of_record(key)

    async def balance_receipt(self, account: str) -> bytes:
        """See Client.balance_receipt."""
        return await self._core.receipts.of_balance(account)

    async def events(self, *, after: str | None = None, prefix: str | Sequence[str] | None = None,
                     account: str | Sequence[str] | None = None, type: str | Sequence[str] | None = None,
                     result: Literal["ok", "all"] = "ok", stop: Stop | None = None) -> AsyncIterator[Event]:
        """`events = await client.events()` takes the position; then use `async for`.
        `stop` may also be an asyncio.Event. See Client.events."""
        filters = {"prefix": prefix, "account": account, "type": type, "result": result}
        return events_of(await self._core.follow(after, filters, stop))
