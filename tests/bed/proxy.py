# SPDX-License-Identifier: Apache-2.0
"""The HTTP server of the tests. It stands before a node, and lets a function answer each request.

`listen` takes any such function. `Proxy` numbers the requests of each run of a command, so that one can be disturbed.
"""
import http.client
import http.server
import json
import signal
import threading
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Protocol
from urllib.parse import urlsplit


@dataclass
class Answer:
    status: int
    headers: list[tuple[str, str]]
    body: bytes

    def json(self) -> Any:
        """The body, if it is JSON."""
        return json.loads(self.body) if self.body.startswith(b"{") else None


@dataclass
class Request:
    port: int  # of the node
    method: str
    path: str
    headers: dict[str, str]
    body: bytes = b""
    answer: Answer | None = None  # of the node
    front: str = ""  # the URL at which the proxy has received it

    def forward(self) -> Answer:
        node = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        try:
            node.request(self.method, self.path, self.body or None, self.headers)
            reply = node.getresponse()
            headers = [(name, value) for name, value in reply.getheaders() if name.lower() != "content-length"]
            self.answer = Answer(reply.status, headers, reply.read())
            return self.answer
        finally:
            node.close()


Respond = Callable[[Request], Answer | None]  # None closes the connection


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Server"

    def handle(self) -> None:
        self.respond = self.server.choose_responder()
        try:
            super().handle()
        except (ConnectionError, http.client.HTTPException):
            pass  # the command or the node has ended

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = Request(self.server.node_port, self.command, self.path, dict(self.headers), body)
        request.front = self.server.url
        answer = self.respond(request)
        if answer is None:
            self.close_connection = True
            return
        self.send_response_only(answer.status)
        for name, value in answer.headers:
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(answer.body)))
        self.end_headers()
        self.wfile.write(answer.body)

    do_POST = do_GET


class Server(http.server.ThreadingHTTPServer):
    """It serves until the process ends. Each connection keeps the function that was chosen when it opened."""
    request_queue_size = 64

    def __init__(self, choose_responder: Callable[[], Respond], node_port: int, port: int = 0) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.choose_responder, self.node_port = choose_responder, node_port
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[None], daemon=True).start()


def listen(respond: Respond, node_port: int = 0, port: int = 0) -> str:
    """Returns the URL. Port 0 is any free port. A function that forwards no request needs no node."""
    return Server(lambda: respond, node_port, port).url


def port_of(url: str) -> int:
    return urlsplit(url).port or 80


def serve_forever(respond: Respond, node_url: str, port: str) -> None:
    """The main function of a proxy that a script starts with these two arguments."""
    listen(respond, port_of(node_url), int(port))
    signal.pause()


class Disturbance(Protocol):
    def answer(self, number: int, request: Request) -> Answer | None: ...


class Run:
    """The requests of one run of a command."""

    def __init__(self, disturbance: Disturbance | None = None) -> None:
        self.disturbance = disturbance
        self.requests: list[Request] = []
        self.lock = threading.Lock()

    def answer(self, request: Request) -> Answer | None:
        if request.path == "/readyz":  # clients send these probes by the clock
            return request.forward()
        with self.lock:
            number = len(self.requests)
            self.requests.append(request)
        return self.disturbance.answer(number, request) if self.disturbance else request.forward()


class Proxy:
    def __init__(self) -> None:
        self.run = Run()

    def add_node(self, node_port: int) -> str:
        """Returns the URL of the proxy for that node. A request that outlives its command counts for no later run."""
        return Server(lambda: self.run.answer, node_port).url
