# SPDX-License-Identifier: Apache-2.0
"""Runs the exchanges of a call at the same time, blocking or in asyncio, and bounds the calls that are under way."""
import asyncio
import os
import selectors
import ssl
import threading
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Hashable, Sequence
from contextlib import AbstractAsyncContextManager, ExitStack, asynccontextmanager, nullcontext, suppress
from typing import TYPE_CHECKING, Any, cast

from ._http import Steps, T, Wait, check_time_limit
from ._proxy import Proxy

if TYPE_CHECKING:
    from ._connections import Connections

# How many calls have a turn. Each has at most one connection to a node. A follower never ends, so it needs no turn.
LANES = {"prompt": 32, "waiting": 64}
Selector = getattr(selectors, "PollSelector", selectors.SelectSelector)
LOOK_SECONDS = 0.1  # between two looks at the time limit


def run(call: Coroutine[Any, Any, T]) -> T:
    """The blocking transport never suspends, so one step completes a call, without an event loop."""
    try:
        call.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise RuntimeError("a call of the blocking client has suspended")


class Transport:
    """The blocking one, whose coroutines never suspend. Each process has its own connections."""

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self.tls = tls
        self.tls_by_url: dict[str, ssl.SSLContext] = {}  # of nodes with their own authority
        self._connections: dict[tuple[int, str], Connections] = {}
        self._turns: dict[tuple[Any, str], Any] = {}
        self._shared: dict[Hashable, tuple[Any, list[Any]]] = {}  # an event, and the result once there is one

    def load_authorities(self, urls: Sequence[str]) -> None:
        """So SSL_CERT_FILE counts as it is when the client is made, and no call blocks on these files."""
        if not self.tls and any(url.startswith("https:") and url not in self.tls_by_url for url in urls):
            self.tls = ssl.create_default_context()

    def connections_to(self, url: str, proxy: Proxy | None) -> "Connections":
        key = os.getpid(), url
        if key not in self._connections:
            from ._connections import Connections  # offline use needs no HTTP library

            self._connections.setdefault(key, Connections(url, proxy, self.tls_by_url.get(url, self.tls)))
        return self._connections[key]

    def close(self) -> None:
        for connections in list(self._connections.values()):
            connections.close()

    @asynccontextmanager
    async def turn(self, lane: str) -> AsyncIterator[None]:
        key = os.getpid(), lane
        with self._turns.get(key) or self._turns.setdefault(key, threading.Semaphore(LANES[lane])):
            yield

    async def share(self, key: Hashable, work: Callable[[], Awaitable[T]]) -> T:
        """Calls with the same key wait for the work of the first. If that call raises, as when it is cancelled,
        the next one does the work."""
        home, ended = self._make_event()
        results: list[T] = []
        while (first := self._shared.setdefault((home, key), (ended, results)))[0] is not ended:
            while not first[0].is_set():
                check_time_limit()
                await self._wait_briefly(first[0])
            if first[1]:
                return cast(T, first[1][0])
        try:
            results.append(await work())
            return results[0]
        finally:
            del self._shared[home, key]
            ended.set()

    def _make_event(self) -> tuple[Hashable, Any]:
        """The first value tells who can wait for the event."""
        return os.getpid(), threading.Event()

    async def _wait_briefly(self, event: Any) -> None:
        event.wait(LOOK_SECONDS)

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    async def wait(self, waits: Sequence[Wait], seconds: float) -> None:
        with Selector() as selector:
            for wait in waits:
                for socket in wait.sockets:
                    selector.register(socket, selectors.EVENT_WRITE if wait.writes else selectors.EVENT_READ)
            selector.select(seconds)


class AsyncioTransport(Transport):
    @asynccontextmanager
    async def turn(self, lane: str) -> AsyncIterator[None]:
        key = asyncio.get_running_loop(), lane
        if not (turns := self._turns.get(key)):
            self._turns = {old: each for old, each in list(self._turns.items()) if not old[0].is_closed()}
            turns = self._turns[key] = asyncio.Semaphore(LANES[lane])
        async with turns:
            yield

    def _make_event(self) -> tuple[Hashable, Any]:
        return asyncio.get_running_loop(), asyncio.Event()

    async def _wait_briefly(self, event: Any) -> None:
        with suppress(TimeoutError):
            async with asyncio.timeout(LOOK_SECONDS):
                await event.wait()

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def wait(self, waits: Sequence[Wait], seconds: float) -> None:
        loop, ready = asyncio.get_running_loop(), asyncio.Event()
        with ExitStack() as undo:
            try:
                for wait in waits:
                    for socket in wait.sockets:
                        (loop.add_writer if wait.writes else loop.add_reader)(socket.fileno(), ready.set)
                        undo.callback(loop.remove_writer if wait.writes else loop.remove_reader, socket.fileno())
            except NotImplementedError:  # the default loop of Windows cannot watch a socket
                seconds = min(seconds, 0.005)
            undo.callback(loop.call_later(seconds, ready.set).cancel)
            await ready.wait()


class Flights:
    """The exchanges of one call that are under way. `async with` waits for a turn, and ends those that are left."""

    def __init__(self, transport: Transport, lane: str) -> None:
        self._transport = transport
        self._turn: AbstractAsyncContextManager[None] = transport.turn(lane) if lane in LANES else nullcontext()
        self._steps: dict[Hashable, Steps[None]] = {}
        self.waits: dict[Hashable, Wait] = {}

    async def __aenter__(self) -> "Flights":
        await self._turn.__aenter__()
        return self

    async def __aexit__(self, *exception: object) -> None:
        for steps in self._steps.values():
            steps.close()
        await self._turn.__aexit__(None, None, None)

    def start(self, key: Hashable, steps: Steps[None]) -> None:
        """It takes the place of an earlier one with this key, and begins with the next `advance`."""
        if key in self._steps:
            self._steps[key].close()
        self._steps[key], self.waits[key] = steps, Wait(0)

    def is_prompt(self, key: Hashable) -> bool:
        return key in self.waits and not self.waits[key].is_late

    def hurry(self) -> None:
        """The call can do without the answers that are left, so a node gains no time by trickling."""
        for wait in self.waits.values():
            if wait.clock:
                wait.clock.hurry()

    async def advance(self) -> None:
        waits = list(self.waits.values())
        seconds = min(wait.seconds for wait in waits)
        if seconds and any(wait.sockets for wait in waits):
            await self._transport.wait(waits, seconds)
        elif seconds or isinstance(self._transport, AsyncioTransport):
            await self._transport.sleep(seconds)
        for key, steps in list(self._steps.items()):
            if wait := next(steps, None):
                self.waits[key] = wait
            else:
                del self._steps[key], self.waits[key]
