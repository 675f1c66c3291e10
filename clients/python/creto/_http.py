# SPDX-License-Identifier: Apache-2.0
"""What the library needs of HTTP, and how long an exchange may take."""
import math
import re
import time
from collections.abc import Generator, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from socket import socket
from typing import NamedTuple, Protocol, TypeVar

T = TypeVar("T")
PATIENCE = 5  # seconds beyond the wait that was asked for, and the longest pause within an answer
BYTES_PER_SECOND = 8000
ARRIVING_SECONDS = 20  # after so long, even an answer that keeps arriving is late
TIME_LIMIT = ContextVar("time_limit", default=math.inf)


class Stop(Protocol):
    """A threading.Event or an asyncio.Event."""

    def is_set(self) -> bool: ...


class Stopped(Exception):
    """The caller has set its event, or the time limit has passed."""


@contextmanager
def time_limit(deadline: float) -> Iterator[None]:
    """Abandons the block at this time. No request fails by that, so nothing is concluded from a node's silence."""
    token = TIME_LIMIT.set(deadline)
    try:
        with suppress(Stopped):
            yield
    finally:
        TIME_LIMIT.reset(token)


def check_time_limit() -> None:
    if time.monotonic() > TIME_LIMIT.get():
        raise Stopped


class Request(NamedTuple):
    path: str
    wait: int = 0  # seconds for which the node may hold it
    body: bytes | None = None
    deadline: float = math.inf
    stop: Stop | None = None
    is_brief: bool = False  # an honest answer is short, so progress does not keep it from being late


class Response(NamedTuple):
    status: int
    headers: Mapping[str, str]  # the names are in lower case
    body: bytes

    def number(self, header: str) -> int:
        """0 if it is missing or malformed."""
        text = self.headers.get(header, "")
        return int(text) if re.fullmatch("[0-9]{1,19}", text) else 0


class Wait(NamedTuple):
    """An exchange goes on when one of its sockets is ready, or after `seconds`. It may be resumed earlier."""

    seconds: float
    sockets: Sequence[socket] = ()
    writes: bool = False
    clock: "Clock | None" = None  # None: it has not begun
    is_late: bool = False


Steps = Generator[Wait, None, T]


class Clock:
    """The bound of one exchange, which grows with its progress."""

    def __init__(self, request: Request) -> None:
        now = time.monotonic()
        self._due = now + request.wait + len(request.body or b"") / BYTES_PER_SECOND
        self._begun_at, self._late_by = now, self._due + (1 if request.is_brief else ARRIVING_SECONDS)
        self._deadline, self._stop = max(request.deadline, now + 0.1), request.stop
        self._first_due, self._due_max = self._due, math.inf
        self._progress_at = math.inf
        self._connecting = 0.0  # seconds, which do not count against the node

    def note_connection(self) -> None:
        self._connecting = time.monotonic() - self._begun_at

    def note_progress(self, count: int) -> None:
        self._due = min(self._due + count / BYTES_PER_SECOND, self._due_max)
        self._progress_at = time.monotonic()

    def hurry(self) -> None:
        """Leaves it the time of a silent node. If that has passed, the link is slow, and it gets the excess again."""
        now = time.monotonic()
        excess = now - self._first_due
        self._due_max = min(self._due_max, now + excess if excess > 0 else self._first_due)
        self._due = min(self._due, self._due_max)

    def has_answer(self) -> bool:
        return self._progress_at < math.inf

    def is_late(self) -> bool:
        return time.monotonic() > min(self._due + 1, self._late_by)

    def wait(self, sockets: Sequence[socket], writes: bool = False, until: float | None = None) -> Wait:
        """Raises TimeoutError or Stopped if the exchange must end. The steps that connect name their own end."""
        check_time_limit()
        if self._stop and self._stop.is_set():
            raise Stopped
        end = until or min(self._due + self._connecting, self._progress_at) + PATIENCE
        if (seconds := min(end, self._deadline) - time.monotonic()) <= 0:
            raise TimeoutError("no answer in time")
        return Wait(min(seconds, 0.1), sockets, writes, self, self.is_late())
