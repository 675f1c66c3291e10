# SPDX-License-Identifier: Apache-2.0
"""What the library needs of HTTP, and how long an exchange may take."""
import math
import time
from collections.abc import Mapping
from typing import NamedTuple, Protocol

from ._proxy import Proxy

PATIENCE = 5  # seconds beyond the wait that was asked for, and the longest pause within an answer
BYTES_PER_SECOND = 8000


class Stop(Protocol):
    """A threading.Event or an asyncio.Event."""

    def is_set(self) -> bool: ...


class Stopped(Exception):
    """The caller has set its event."""


class Request(NamedTuple):
    path: str
    wait: int = 0  # seconds for which the node may hold it
    body: bytes | None = None
    deadline: float = math.inf
    stop: Stop | None = None


class Response(NamedTuple):
    status: int
    headers: Mapping[str, str]  # the names are in lower case
    body: bytes


class Clock:
    """The bound of one exchange, which grows with its progress."""

    def __init__(self, request: Request) -> None:
        now = time.monotonic()
        self._due = now + request.wait + len(request.body or b"") / BYTES_PER_SECOND
        self._deadline, self._stop = max(request.deadline, now + 0.1), request.stop
        self._progress_at = math.inf
        self.has_connected = False  # it does not use a kept connection

    def note_progress(self, count: int) -> None:
        self._due += count / BYTES_PER_SECOND
        self._progress_at = time.monotonic()

    def has_answer(self) -> bool:
        return self._progress_at < math.inf

    def is_late(self) -> bool:
        return time.monotonic() > self._due + 1

    def seconds_left(self) -> float:
        """Raises TimeoutError or Stopped if the exchange must end."""
        if self._stop and self._stop.is_set():
            raise Stopped
        end = min(self._deadline, min(self._due, self._progress_at) + PATIENCE)
        if (seconds := end - time.monotonic()) <= 0:
            raise TimeoutError("no answer in time")
        return seconds

    def seconds_to_block(self) -> float:
        """After so long, the bound and the caller's event are checked again."""
        return min(self.seconds_left(), 0.1 if self._stop else 1)


class Exchange(NamedTuple):
    url: str
    headers: Mapping[str, str]
    body: bytes | None
    proxy: Proxy | None
    clock: Clock


class Transport(Protocol):
    async def request(self, exchange: Exchange) -> Response:
        """Raises OSError or ValueError if there is no whole answer."""

    async def sleep(self, seconds: float) -> None: ...
