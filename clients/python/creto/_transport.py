# SPDX-License-Identifier: Apache-2.0
"""HTTP with kept connections, blocking or for asyncio. Only this module imports httpx2."""
import asyncio
import os
import ssl
import time
import weakref
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from contextvars import ContextVar
from http.cookiejar import CookieJar, DefaultCookiePolicy
from typing import Any

import httpcore2
import httpx2

from ._bytes import demand
from ._http import PATIENCE, Clock, Exchange, Response
from ._proxy import Proxy

ANSWER_BYTES_MAX = 8 << 20
CONNECTION_LOST = (httpx2.ReadError, httpx2.WriteError, httpx2.RemoteProtocolError)
CLOCK: ContextVar[Clock] = ContextVar("clock")  # of the exchange that this thread is in


def options_of(tls: ssl.SSLContext, proxy: Proxy | None) -> dict[str, Any]:
    headers = {"Proxy-Authorization": proxy.authorization} if proxy and proxy.authorization else {}
    return {"verify": tls, "trust_env": False, "follow_redirects": False,
            "proxy": proxy and httpx2.Proxy(proxy.url, headers=headers),
            "cookies": CookieJar(DefaultCookiePolicy(allowed_domains=[])),
            "limits": httpx2.Limits(max_connections=None, max_keepalive_connections=None,
                                    keepalive_expiry=30)}


def build_request(exchange: Exchange, trace: object) -> httpx2.Request:
    timeouts = {"connect": min(PATIENCE, exchange.clock.seconds_left())}
    return httpx2.Request("GET" if exchange.body is None else "POST", exchange.url, content=exchange.body,
                          headers={**exchange.headers, "Accept-Encoding": "identity"},
                          extensions={"timeout": timeouts, "trace": trace})


def add_part(body: bytearray, part: bytes, clock: Clock) -> None:
    """The parts are raw: nothing is decompressed, so the limit also bounds the memory."""
    body += part
    demand(len(body) <= ANSWER_BYTES_MAX, "the answer is too long")
    clock.note_progress(len(part))


def has_lost_kept_connection(clock: Clock) -> bool:
    """A server may close an idle connection just as it is used. Every request can be repeated."""
    return not clock.has_connected and not clock.has_answer()


@contextmanager
def standard_errors() -> Iterator[None]:
    try:
        yield
    except httpx2.TimeoutException:
        raise TimeoutError("no answer in time") from None
    except httpx2.ProxyError as error:
        raise ConnectionError(f"the proxy refuses the tunnel: {str(error)[:100]!r}") from None
    except (httpx2.HTTPError, httpx2.InvalidURL) as error:
        cause: BaseException | None = error
        while cause and not isinstance(cause, ssl.SSLCertVerificationError):
            cause = cause.__cause__ or cause.__context__
        raise cause or ConnectionError(str(error)[:200] or type(error).__name__) from None


def bind_to_clock(stream: Any) -> None:
    """The timeouts of httpx2 begin anew with each byte, so a node could send its header for ever."""
    read, write = type(stream).read, type(stream).write
    owner = weakref.proxy(stream)

    def read_in_time(max_bytes: int, timeout: float | None = None) -> Any:
        while True:
            with suppress(httpcore2.ReadTimeout):
                return read(owner, max_bytes, CLOCK.get().seconds_to_block())

    def write_in_time(buffer: bytes, timeout: float | None = None) -> None:
        for start in range(0, len(buffer), 16384):
            write(owner, buffer[start:start + 16384], min(PATIENCE, CLOCK.get().seconds_left()))

    stream.read, stream.write = read_in_time, write_in_time


def trace_blocking(event: str, info: dict[str, Any]) -> None:
    if event.endswith((".connect_tcp.complete", ".start_tls.complete")):
        CLOCK.get().has_connected = True
        bind_to_clock(info["return_value"])


Pools = dict[tuple[int, Proxy | None], httpx2.Client]


def close_pools(pools: Pools) -> None:
    for key in list(pools):
        if key[0] == os.getpid() and (pool := pools.pop(key, None)):
            pool.close()


class BlockingTransport:
    """Its coroutines never suspend. Each process has its own connections."""

    def __init__(self, tls: ssl.SSLContext) -> None:
        self._tls = tls
        self._pools: Pools = {}
        weakref.finalize(self, close_pools, self._pools)

    def _send(self, exchange: Exchange) -> Response:
        key = os.getpid(), exchange.proxy
        pool = self._pools.get(key) or self._pools.setdefault(
            key, httpx2.Client(**options_of(self._tls, exchange.proxy)))
        body = bytearray()
        with closing(pool.send(build_request(exchange, trace_blocking), stream=True)) as response:
            exchange.clock.note_progress(0)
            for part in response.iter_raw():
                add_part(body, part, exchange.clock)
        return Response(response.status_code, dict(response.headers), bytes(body))

    async def request(self, exchange: Exchange) -> Response:
        token = CLOCK.set(exchange.clock)
        try:
            with standard_errors():
                while True:
                    try:
                        return self._send(exchange)
                    except CONNECTION_LOST:
                        if not has_lost_kept_connection(exchange.clock):
                            raise
        finally:
            CLOCK.reset(token)

    async def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def close(self) -> None:
        close_pools(self._pools)


class AsyncioTransport:
    """Each process and each event loop has its own connections."""

    def __init__(self, tls: ssl.SSLContext) -> None:
        self._tls = tls
        self._pools: dict[tuple[int, asyncio.AbstractEventLoop, Proxy | None], httpx2.AsyncClient] = {}

    def _pool_of(self, proxy: Proxy | None) -> httpx2.AsyncClient:
        key = os.getpid(), asyncio.get_running_loop(), proxy
        if key not in self._pools:
            self._pools = {old: pool for old, pool in self._pools.items() if not old[1].is_closed()}
            self._pools[key] = httpx2.AsyncClient(**options_of(self._tls, proxy))
        return self._pools[key]

    async def _send(self, exchange: Exchange) -> Response:
        async def trace(event: str, info: dict[str, Any]) -> None:
            exchange.clock.has_connected |= event.endswith(".connect_tcp.complete")

        body = bytearray()
        response = await self._pool_of(exchange.proxy).send(build_request(exchange, trace), stream=True)
        try:
            exchange.clock.note_progress(0)
            async for part in response.aiter_raw():
                add_part(body, part, exchange.clock)
        finally:
            await response.aclose()
        return Response(response.status_code, dict(response.headers), bytes(body))

    async def _send_in_time(self, exchange: Exchange) -> Response:
        task = asyncio.create_task(self._send(exchange))
        task.add_done_callback(lambda done: done.cancelled() or done.exception())  # else asyncio logs it
        try:
            while not task.done():
                await asyncio.wait([task], timeout=exchange.clock.seconds_to_block())
            return task.result()
        finally:
            while task.cancel():
                await asyncio.wait([task], timeout=0.1)

    async def request(self, exchange: Exchange) -> Response:
        with standard_errors():
            while True:
                try:
                    return await self._send_in_time(exchange)
                except CONNECTION_LOST:
                    if not has_lost_kept_connection(exchange.clock):
                        raise

    async def sleep(self, seconds: float) -> None:
        await asyncio.sleep(seconds)

    async def aclose(self) -> None:
        for key in list(self._pools):
            if key[:2] == (os.getpid(), asyncio.get_running_loop()) and (pool := self._pools.pop(key, None)):
                await pool.aclose()
