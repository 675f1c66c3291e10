# SPDX-License-Identifier: Apache-2.0
"""The client for asyncio."""
import asyncio
import builtins
import os
import ssl
from collections import deque
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Sequence
from typing import Any, Literal, Self

from ._async_writer import AsyncWriter
from ._bytes import Text
from ._changes import ChangeBatch, ChangeFeed, position_of
from ._context import Context, Place
from ._contracts import DAY_MS, OnSigned, Sending, intend_call, intend_deploy, intend_upgrade
from ._core import Core
from ._events import Follower
from ._http import Stop, T
from ._key import Signer
from ._nodes import Node
from ._operation_types import TypedOperation
from ._operations import Operation
from ._reading import OnGap, Pages
from ._results import Account, Contract, DryRun, Event, Execution, Outcome, Proposal, QueryResult, Record, Version
from ._transaction import Transaction
from ._transport import AsyncioTransport
from ._trust import Trust
from ._write import Written, write
from ._writer_core import BYTES_USUAL, CALLS_USUAL


class Items(AsyncIterator[T]):
    """Unlike a generator, it goes on after a cancellation, such as that of a timeout. `fetch` gives None at the end."""

    def __init__(self, fetch: Callable[[], Awaitable[list[T] | None]], is_stopped: Callable[[], bool] = bool) -> None:
        self._fetch, self._is_stopped, self._has_ended = fetch, is_stopped, False
        self._waiting: deque[T] = deque()
        self._fetching = asyncio.Lock()

    async def __anext__(self) -> T:
        async with self._fetching:
            while not self._has_ended and not self._is_stopped():
                if self._waiting:
                    return self._waiting.popleft()
                try:
                    items = await self._fetch()
                except Exception:
                    self._has_ended = True  # to go on could skip items
                    raise
                self._has_ended |= items is None
                self._waiting += items or []
        raise StopAsyncIteration

    async def aclose(self) -> None:
        self._has_ended = True


class PagedItems(Items[T]):
    def __init__(self, pages: Pages) -> None:
        super().__init__(self._fetch_page)
        self._pages = pages

    async def _fetch_page(self) -> list[T] | None:
        return None if self._pages.has_ended else await self._pages.fetch()


class AsyncListing(PagedItems[Record]):
    """The records of `AsyncClient.list`."""

    @property
    def position(self) -> str:
        """See Listing.position."""
        return position_of(self._pages)


def events_of(follower: Follower | ChangeFeed) -> AsyncIterator[Any]:
    return Items[Any](follower.fetch, lambda: follower.has_ended)


class AsyncClient:
    """Client for asyncio, with the same arguments, results and errors. Tasks may share one.

    A `submit` that is cancelled has an open outcome: submit the same bytes again. So has a cancelled `write`, `put`,
    `delete` or `transfer`, which is safe to repeat only with `once`.
    """

    def __init__(self, nodes: Node | str | Sequence[Node | str] = (), *, genesis_id: str = "",
                 trust: Trust | bytes | str | None = None, agree: int = 1, timeout: float = 30,
                 tls: ssl.SSLContext | None = None, on_trust: Callable[[str], object] | None = None,
                 token_file: str | os.PathLike[str] | None = None, context: Context | Place | None = None,
                 unguarded: bool = False) -> None:
        self._transport = AsyncioTransport(tls)
        self._core = Core(self._transport, nodes, genesis_id, trust, agree, timeout, on_trust, token_file, context,
                          unguarded)

    async def aclose(self) -> None:
        """See Client.close."""
        self._transport.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.aclose()

    @property
    def names(self) -> dict[str, str]:
        """See Client.names."""
        return dict(self._core.names)

    @property
    def trust(self) -> Trust | None:
        """See Client.trust."""
        return self._core.receipts.trust

    async def update_trust(self) -> None:
        """See Client.update_trust."""
        await self._core.receipts.update_trust(needs_answer=True)

    async def genesis_id(self) -> str:
        """See Client.genesis_id."""
        return await self._core.genesis_id()

    async def write(self, key: Signer, operations: Sequence[TypedOperation], *,
                    once: Text | bytes | None = None) -> Written:
        """See Client.write."""
        return await write(self._core, key, operations, once)

    async def put(self, key: Signer, record_key: Text | bytes, value: Text | bytes, *,
                  once: Text | bytes | None = None) -> Written:
        """See Client.put."""
        return await self.write(key, [{"op": "put", "key": record_key, "value": value}], once=once)

    async def delete(self, key: Signer, record_key: Text | bytes, *, once: Text | bytes | None = None) -> Written:
        """See Client.delete."""
        return await self.write(key, [{"op": "delete", "key": record_key}], once=once)

    async def transfer(self, key: Signer, to: str, amount: int, *, once: Text | bytes | None = None) -> Written:
        """See Client.transfer."""
        return await self.write(key, [{"op": "transfer", "to": to, "amount": amount}], once=once)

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

    def writer(self, key: Signer, *, account: str | None = None, calls_max: int = CALLS_USUAL,
               bytes_max: int = BYTES_USUAL) -> AsyncWriter:
        """See Client.writer."""
        return AsyncWriter(self._core, key, account, calls_max, bytes_max)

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

    def list(self, prefix: Text | bytes = "", *, writer: str | None = None) -> AsyncListing:
        """For `async for`. See Client.list."""
        return AsyncListing(self._core.records(prefix, writer))

    def history(self, key: Text | bytes, *, on_gap: OnGap | None = None) -> AsyncIterator[Version]:
        """For `async for`. See Client.history."""
        return PagedItems(self._core.history(key, on_gap))

    async def proposal(self, proposal_id: str) -> Proposal | None:
        """See Client.proposal."""
        return await self._core.proposal(proposal_id)

    def proposals(self) -> AsyncIterator[Proposal]:
        """For `async for`. See Client.proposals."""
        return PagedItems(self._core.proposals())

    async def deploy(self, key: Signer, code: bytes | str, input: Text | bytes = b"", *, owner: str | None = None,
                     notice_ms: int = DAY_MS, freeze: bool = False, amount: int = 0,
                     fuel: int | None = None, once: Text | bytes | None = None, account: str | None = None,
                     valid_until: int | None = None, on_signed: OnSigned | None = None,
                     max_fee: int | None = None) -> Execution:
        """See Client.deploy."""
        intent = intend_deploy(account or key.account, code, owner, notice_ms, freeze, amount)
        return await self._core.run(key, intent, Sending(input, fuel, once, account, valid_until, on_signed, max_fee))

    async def call(self, key: Signer, contract: str, function: str, input: Text | bytes = b"", *,
                   amount: int = 0, code: str | None = None,
                   fuel: int | None = None, once: Text | bytes | None = None, account: str | None = None,
                   valid_until: int | None = None, on_signed: OnSigned | None = None,
                   max_fee: int | None = None) -> Execution:
        """See Client.call."""
        intent = intend_call(contract, function, code, amount)
        return await self._core.run(key, intent, Sending(input, fuel, once, account, valid_until, on_signed, max_fee))

    async def upgrade(self, key: Signer, contract: str, code: bytes | str | None = None, input: Text | bytes = b"",
                      *, owner: str | None = None, notice_ms: int | None = None, freeze: bool = False,
                      cancel: bool = False,
                      fuel: int | None = None, once: Text | bytes | None = None, account: str | None = None,
                      valid_until: int | None = None, on_signed: OnSigned | None = None,
                      max_fee: int | None = None) -> Execution:
        """See Client.upgrade."""
        intent = intend_upgrade(contract, code, owner, notice_ms, freeze, cancel)
        return await self._core.run(key, intent, Sending(input, fuel, once, account, valid_until, on_signed, max_fee))

    async def execute(self, transaction: Transaction | bytes) -> Execution:
        """See Client.execute."""
        return await self._core.execute(transaction)

    async def query(self, contract: str, function: str, input: Text | bytes = b"") -> QueryResult:
        """See Client.query."""
        return await self._core.query(contract, function, input)

    async def dry_run(self, account: str, operations: Sequence[Operation], *, independent: bool = False,
                      once: Text | bytes | None = None, max_fee: int | None = None,
                      skip_notice: bool = False) -> DryRun:
        """See Client.dry_run."""
        return await self._core.dry_run(account, operations, independent, once, max_fee, skip_notice)

    async def contract(self, contract: str) -> Contract | None:
        """See Client.contract."""
        return await self._core.contract(contract)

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
        return await self._core.receipts.of_balance(self._core.id_of(account))

    async def events(self, *, after: str | None = None, prefix: str | Sequence[str] | None = None,
                     account: str | Sequence[str] | None = None, type: str | Sequence[str] | None = None,
                     result: Literal["ok", "all"] = "ok", stop: Stop | None = None,
                     event: str | Sequence[str] | None = None,
                     writer: str | Sequence[str] | None = None) -> AsyncIterator[Event]:
        """`events = await client.events()` takes the position; then use `async for`.
        `stop` may also be an asyncio.Event. See Client.events."""
        filters = {"prefix": prefix, "account": account, "type": type, "event": event, "result": result,
                   "writer": writer}
        return events_of(await self._core.follow(after, filters, stop))

    async def changes(self, prefix: Text | bytes = "", *, after: str | None = None,
                      stop: Stop | None = None) -> AsyncIterator[ChangeBatch]:
        """`batches = await client.changes()` takes the position; then use `async for`. See Client.changes."""
        return events_of(await self._core.follow_changes(prefix, after, stop))
