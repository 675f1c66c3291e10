# SPDX-License-Identifier: Apache-2.0
"""A proxy between a command and its nodes. It numbers the requests, and lets a disturbance answer each."""
import http.client
import http.server
import json
import threading
from dataclasses import dataclass


@dataclass
class Answer:
    status: int
    headers: list[tuple[str, str]]
    body: bytes

    def json(self):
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

    def forward(self):
        node = http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)
        try:
            node.request(self.method, self.path, self.body or None, self.headers)
            reply = node.getresponse()
            headers = [(name, value) for name, value in reply.getheaders() if name.lower() != "content-length"]
            self.answer = Answer(reply.status, headers, reply.read())
            return self.answer
        finally:
            node.close()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def setup(self):
        super().setup()
        self.run = self.server.proxy.run  # a request that outlives its command must not count for the next one

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = Request(self.server.node_port, self.command, self.path, dict(self.headers), body)
        request.front = self.server.url
        answer = self.run.answer(request)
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

    def handle(self):
        try:
            super().handle()
        except (ConnectionError, http.client.IncompleteRead):
            pass  # the command or the node has ended


class Run:
    """The requests of one run of a command."""

    def __init__(self, disturbance=None):
        self.disturbance = disturbance
        self.requests = []
        self.lock = threading.Lock()

    def answer(self, request):
        """None closes the connection."""
        if request.path == "/readyz":  # clients send these probes by the clock
            return request.forward()
        with self.lock:
            number = len(self.requests)
            self.requests.append(request)
        return self.disturbance.answer(number, request) if self.disturbance else request.forward()


class Proxy:
    def __init__(self):
        self.run = Run()

    def add_node(self, node_port):
        """Returns the URL at which the proxy stands for that node."""
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.proxy, server.node_port = self, node_port
        server.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=[None], daemon=True).start()
        return server.url
