# SPDX-License-Identifier: Apache-2.0
"""Requests to nodes, any of which may be down, behind or lying."""
import json
import re
import socket
import ssl
import threading
import time
from collections.abc import Callable, Sequence
from contextlib import closing, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from typing import Any, NamedTuple, TypeVar
from urllib.parse import urlsplit

from ._bytes import demand

T = TypeVar("T")
ANSWER_BYTES_MAX = 8 << 20
# Of the connection, and of reading an answer that has another form.
FAILURES = (OSError, HTTPException, ValueError, LookupError, TypeError, AttributeError,
            RecursionError, OverflowError)


@dataclass(frozen=True)
class Node:
    """A token goes only to its own node."""

    url: str
    token: str = field(default="", repr=False)


class NodeError(Exception):
    """`status` is 0 without an answer. `result` is a label such as "pruned" or "unauthorized"."""

    def __init__(self, message: str, status: int = 0, result: str = "unavailable",
                 is_definite: bool = False) -> None:
        super().__init__(message)
        self.status, self.result, self.is_definite = status, result, is_definite
        self.is_transient = (status in (0, 202, 429) and result != "certificate") or status >= 500


class Request(NamedTuple):
    path: str
    wait: int = 0  # seconds for which the node may hold it
    body: bytes | None = None
    deadline: float = float("inf")


def result_of(answer: dict[str, Any]) -> str:
    label = str(answer.get("result", answer.get("type"))).removeprefix("urn:creto:problem:")
    return label if re.fullmatch("[a-z-]{1,40}", label) else ""


def cut(connection: socket.socket) -> None:
    with suppress(OSError):
        connection.shutdown(socket.SHUT_RDWR)


def read_body(response: HTTPResponse) -> bytes:
    """read() would ignore its limit after a negative chunk size."""
    body = bytearray()
    while part := response.read1(65536):
        body += part
        demand(len(body) <= ANSWER_BYTES_MAX, "the answer is too long")
    demand(not response.length, "the answer is cut off")
    return bytes(body)


class Nodes:
    def __init__(self, nodes: Sequence[Node], genesis_id: str, tls: ssl.SSLContext | None) -> None:
        for node in nodes:
            demand(re.fullmatch("https?://[^@]+", node.url),
                   "a node is a URL like https://node.example:7443")
            demand(re.fullmatch("[!-~]*", node.token.strip()), "a token is one word")
        self.all = [Node(n.url.split("#")[0].rstrip("/"), n.token.strip()) for n in nodes]
        demand(len({node.url.lower() for node in self.all}) == (len(nodes) or 1),
               "name at least one node, and each once")
        self.genesis_id = genesis_id
        self.tls = tls or ssl.create_default_context()
        self.first = 0  # the node that has answered last, so it has the caller's own writes

    def in_turn(self) -> list[int]:
        first, count = self.first, len(self.all)
        return [(first + i) % count for i in range(count)]

    def fetch(self, node: Node, request: Request) -> tuple[HTTPResponse, bytes]:
        url = urlsplit(node.url)
        seconds = max(0.1, min(request.wait + 5, request.deadline - time.monotonic()))
        headers = {"Content-Type": "application/octet-stream", "Prefer": f"wait={request.wait}"}
        if node.token:
            headers["Authorization"] = "Bearer " + node.token
        with closing(HTTPConnection(url.netloc, timeout=seconds) if url.scheme == "http" else
                     HTTPSConnection(url.netloc, timeout=seconds, context=self.tls)) as connection:
            connection.connect()
            # The timeout of a socket begins anew with each byte.
            timer = threading.Timer(seconds, cut, [connection.sock])
            timer.daemon = True
            timer.start()
            try:
                connection.request("POST" if request.body else "GET", url.path + request.path,
                                   request.body, headers)
                with connection.getresponse() as response:
                    return response, read_body(response)
            finally:
                timer.cancel()

    def ask(self, index: int, request: Request, read: Callable[[bytes], T]) -> T:
        """`read` takes the body of a success, and raises if it is wrong. Raises NodeError."""
        node = self.all[index]
        try:
            response, body = self.fetch(node, request)
            chain = response.getheader("Creto-Chain", "")
            if self.genesis_id and not self.genesis_id.startswith(chain):
                raise NodeError(f"{node.url} serves another chain", 421, "wrong-chain")
            if response.status == 200 or (response.status == 202 and request.body):
                return read(body)
            problem = json.loads(body)
            result, detail = result_of(problem), problem.get("detail", problem.get("state"))
            is_definite = problem.get("outcome") == "definite" and result != "no-such-resource"
        except ssl.SSLCertVerificationError as error:
            raise NodeError(f"{node.url}: {error}", 0, "certificate") from None
        except FAILURES as error:
            raise NodeError(f"{node.url}: {error!r}") from None
        raise NodeError(f"{node.url} answers {response.status}: {detail!r}", response.status,
                        result, is_definite)

    def ask_any(self, request: Request | Callable[[int], Request], read: Callable[[bytes], T],
                doubts: bool = False) -> T:
        """Asks one after the other. It raises the failure that says most. With `doubts`, also a
        definite one does not end the search."""
        failures = []
        for index in self.in_turn():
            try:
                answer = self.ask(index, request(index) if callable(request) else request, read)
                self.first = index
                return answer
            except NodeError as error:
                if error.is_definite and not doubts:
                    raise
                failures.append(error)
        raise max(failures, key=lambda error: (error.status > 0, error.is_transient))
