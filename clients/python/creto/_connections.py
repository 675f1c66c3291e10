# SPDX-License-Identifier: Apache-2.0
"""HTTP with kept connections to one node. Nothing here blocks. Only this module imports h11 and idna."""
import socket
import ssl
import time
import weakref
from collections import deque
from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any
from urllib.parse import quote, urlsplit

import h11

from ._bytes import demand
from ._dial import Host
from ._http import PATIENCE, Clock, Request, Response, Steps, T
from ._proxy import Proxy

ANSWER_BYTES_MAX = 8 << 20  # nothing is decompressed, so this also bounds the memory
HEAD_BYTES_MAX = 100 << 10
IDLE_SECONDS = 30
PORTS = {"http": 80, "https": 443}


def to_ascii(name: str) -> str:
    """Python's own codec has the rules of 2003, by which a name with a sharp s leads to another host."""
    if name.isascii():
        return name
    import idna

    return idna.encode(name).decode()


class Connection:
    def __init__(self, connected: socket.socket) -> None:
        self.socket, self._http, self.used_at = connected, h11.Connection(h11.CLIENT, HEAD_BYTES_MAX), 0.0
        self._until: float | None = None  # the end of the time for a tunnel and a handshake

    def _retry(self, clock: Clock, writes: bool, call: Callable[..., T], *arguments: Any) -> Steps[T]:
        while True:
            try:
                return call(*arguments)
            except (ssl.SSLWantReadError, ssl.SSLWantWriteError) as error:
                writes = isinstance(error, ssl.SSLWantWriteError)
            except BlockingIOError:
                pass
            yield clock.wait([self.socket], writes, self._until)

    def _send(self, clock: Clock, *events: h11.Event) -> Steps[None]:
        rest = memoryview(b"".join(self._http.send(event) or b"" for event in (*events, h11.EndOfMessage())))
        with suppress(ConnectionError, ssl.SSLEOFError):  # a server may refuse a body before its end, and say why
            while rest:
                rest = rest[(yield from self._retry(clock, True, self.socket.send, rest[:65536])):]

    def _receive(self, clock: Clock) -> Steps[Response]:
        status, headers, body, count = 0, {}, bytearray(), 0
        while True:
            event = self._http.next_event()
            if event is h11.NEED_DATA:
                if count:  # so a node that sends without a pause does not hold up the others
                    yield clock.wait((), until=self._until)._replace(seconds=0)
                data = yield from self._retry(clock, False, self.socket.recv, 65536)
                if not data and not status:
                    raise ConnectionError("the connection was closed without an answer")
                count += len(data)
                demand(count <= 2 * ANSWER_BYTES_MAX, "the answer is too long")  # with heads and chunk sizes
                if not self._until:
                    clock.note_progress(len(data))
                self._http.receive_data(data)
            elif isinstance(event, h11.Response):
                status = event.status_code
                headers = {name.decode(): value.decode("latin-1") for name, value in event.headers}
            elif isinstance(event, h11.Data):
                body += event.data
                demand(len(body) <= ANSWER_BYTES_MAX, "the answer is too long")
            elif not isinstance(event, h11.InformationalResponse):
                return Response(status, headers, bytes(body))

    def exchange(self, clock: Clock, method: str, target: str, headers: Mapping[str, str],
                 body: bytes = b"") -> Steps[Response]:
        try:
            head = h11.Request(method=method, target=target, headers=list(headers.items()))
            yield from self._send(clock, head, *([h11.Data(body)] if body else []))
            return (yield from self._receive(clock))
        except h11.ProtocolError as error:
            raise ConnectionError(str(error)[:200]) from None

    def secure(self, clock: Clock, tls: ssl.SSLContext, name: str, target: str, proxy: Proxy | None) -> Steps[None]:
        self._until = time.monotonic() + PATIENCE
        if proxy:
            headers = {"Proxy-Authorization": proxy.authorization} if proxy.authorization else {}
            response = yield from self.exchange(clock, "CONNECT", target, {"Host": target, **headers})
            demand(200 <= response.status < 300, f"the proxy refuses the tunnel: {response.status}")
            self._http = h11.Connection(h11.CLIENT, HEAD_BYTES_MAX)
        tls.set_alpn_protocols(["http/1.1"])  # another library may have offered HTTP/2 with this context
        self.socket = tls.wrap_socket(self.socket, server_hostname=name.rstrip("."), do_handshake_on_connect=False)
        yield from self._retry(clock, False, self.socket.do_handshake)
        self._until = None

    def end_exchange(self) -> bool:
        """Returns whether it can have another one."""
        if self._http.our_state is self._http.their_state is h11.DONE and not any(self._http.trailing_data):
            self._http.start_next_cycle()
            self.used_at = time.monotonic()
            return True
        return False

    def is_idle(self) -> bool:
        """False if the server has closed it, or has sent what nobody asked for."""
        try:
            self.socket.recv(1)
        except OSError as error:
            is_quiet = isinstance(error, (BlockingIOError, ssl.SSLWantReadError))
            return is_quiet and time.monotonic() < self.used_at + IDLE_SECONDS
        return False


def close_all(connections: deque[Connection]) -> None:
    with suppress(IndexError):
        while True:
            connections.pop().socket.close()


class Connections:
    """Threads and event loops may share them."""

    def __init__(self, url: str, proxy: Proxy | None, tls: ssl.SSLContext | None) -> None:
        node, near = urlsplit(url), urlsplit(proxy.url if proxy else url)
        self._name, self._path = to_ascii(node.hostname or ""), node.path
        host = f"[{self._name}]" if ":" in self._name else self._name
        self._target = f"{host}:{node.port or PORTS[node.scheme]}"
        self._authority = self._target.removesuffix(f":{PORTS[node.scheme]}")
        self._host = Host(to_ascii(near.hostname or ""), near.port or PORTS[near.scheme])
        assert tls or node.scheme == "http"
        self._proxy, self._tls = proxy, tls if node.scheme == "https" else None
        self._kept: deque[Connection] = deque()
        weakref.finalize(self, close_all, self._kept)

    def close(self) -> None:
        close_all(self._kept)

    def _take_kept(self) -> Connection | None:
        with suppress(IndexError):
            while not (connection := self._kept.pop()).is_idle():
                connection.socket.close()
            return connection
        return None

    def request(self, request: Request, token: str, clock: Clock) -> Steps[Response]:
        """Raises OSError or ValueError if there is no whole answer."""
        headers = {"Host": self._authority, "Accept-Encoding": "identity", "Prefer": f"wait={request.wait}"}
        if request.path.startswith(("/v1/state", "/v1/history/")):
            headers["Prefer"] += ", writer"
        if request.body is not None:
            headers |= {"Content-Type": "application/octet-stream", "Content-Length": str(len(request.body))}
        if token:
            headers["Authorization"] = "Bearer " + token
        path = quote(self._path + request.path.partition("#")[0], "/?%:@!$&'()*+,;=[]")
        kept = self._take_kept()
        while True:
            connection = kept or Connection((yield from self._host.connect(clock)))
            try:
                if self._tls and not kept:
                    yield from connection.secure(clock, self._tls, self._name, self._target, self._proxy)
                clock.note_connection()
                return (yield from connection.exchange(clock, "GET" if request.body is None else "POST",
                                                       path, headers, request.body or b""))
            except (ConnectionError, ssl.SSLError):
                # A server may close an idle connection just as it is used. Every request can be repeated.
                if not kept or clock.has_answer():
                    raise
                kept = None
            finally:
                if clock.has_answer() and connection.end_exchange():
                    self._kept.append(connection)
                else:
                    connection.socket.close()
