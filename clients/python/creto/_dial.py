# SPDX-License-Identifier: Apache-2.0
"""Looks up a name and connects to one of its addresses, without blocking (docs/spec/client-pool.md)."""
import os
import socket
import threading
import time
from contextlib import suppress
from typing import Any

from ._http import PATIENCE, Clock, Steps

LOOK_UP_SECONDS = 30  # enough to reach the third name server
KEEP_SECONDS = 30  # of addresses
HEAD_START_SECONDS = 0.25  # of each address before the next (RFC 8305)


def is_connected(attempt: socket.socket) -> bool:
    """Raises OSError if the attempt has failed."""
    if number := attempt.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
        raise OSError(number, os.strerror(number))
    with suppress(OSError):
        return bool(attempt.getpeername())
    return False


class Host:
    def __init__(self, name: str, port: int) -> None:
        self._name, self._port = name, port
        self._addresses: list[Any] = []  # as getaddrinfo gives them
        self._working: Any = None
        self._kept_until, self._failure = 0.0, ""
        self._looking = threading.Lock()
        with suppress(OSError, ValueError):
            self._addresses = socket.getaddrinfo(name, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
            self._kept_until = float("inf")

    def _look_up(self) -> None:
        try:
            self._addresses = socket.getaddrinfo(self._name, self._port, type=socket.SOCK_STREAM)
            self._kept_until = time.monotonic() + KEEP_SECONDS
        except (OSError, ValueError) as error:
            self._failure = str(error)
        finally:
            self._looking.release()

    def _find_addresses(self, clock: Clock) -> Steps[list[Any]]:
        """The resolver blocks, so it gets a thread. Old addresses are used if it fails or is slow."""
        begun = time.monotonic()
        if begun > self._kept_until and self._looking.acquire(blocking=False):
            try:
                threading.Thread(target=self._look_up, daemon=True).start()
            except RuntimeError:  # the interpreter is exiting
                self._look_up()
        while self._looking.locked():
            waited = time.monotonic() - begun
            if waited > (HEAD_START_SECONDS if self._addresses else LOOK_UP_SECONDS):
                break
            yield clock.wait((), until=float("inf"))._replace(seconds=min(0.001 + waited / 4, 0.1))
        if not self._addresses:
            raise ConnectionError(f"cannot look up {self._name}: {self._failure or 'no name server answers in time'}")
        return sorted(self._addresses, key=lambda address: address != self._working)

    def connect(self, clock: Clock) -> Steps[socket.socket]:
        addresses = yield from self._find_addresses(clock)
        attempts: dict[socket.socket, Any] = {}
        begun, failure = 0.0, ""
        try:
            while addresses or attempts:
                attempt = None
                try:
                    if addresses and (not attempts or time.monotonic() > begun + HEAD_START_SECONDS):
                        address, begun = addresses.pop(0), time.monotonic()
                        attempts[attempt := socket.socket(*address[:3])] = address
                        attempt.setblocking(False)
                        attempt.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                        with suppress(BlockingIOError):
                            attempt.connect(address[4])
                    for attempt in attempts:
                        if is_connected(attempt):
                            self._working = attempts.pop(attempt)
                            return attempt
                except OSError as error:
                    failure = error.strerror or str(error)
                    if attempt:
                        del attempts[attempt]
                        attempt.close()
                else:
                    yield clock.wait(list(attempts), True, begun + PATIENCE)
            raise ConnectionError(f"cannot connect: {failure}")
        finally:
            for attempt in attempts:
                attempt.close()
