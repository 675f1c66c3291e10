# SPDX-License-Identifier: Apache-2.0
"""A proxy before a node. Its mood says how it answers:

honest   as the node does
late     after a pause
down     not at all
stuck    with its first answer to each path
hiding   without events and records
lying    with false proofs, votes and digests, and an invented record
foreign  as a node of another network does
losing   honestly until it has passed on a transaction; it loses that answer, and is then down
"""
import contextlib
import http.client
import http.server
import json
import threading
import time
from collections import Counter

Answer = tuple[int, list[tuple[str, str]], bytes]
FALSIFIED = {"proofs": "entry", "votes": "signature", "commits": "effects_digest"}


def falsify(answer: dict) -> None:
    for items, member in FALSIFIED.items():
        for item in answer.get(items, []):
            text = item.get(member) or "00"
            item[member] = text[:-1] + ("1" if text[-1] == "0" else "0")
    if "records" in answer:
        answer["records"].append({"key": "cargo/~invented", "owner": 64 * "0", "version": 1})


def hide(answer: dict) -> None:
    for items in answer.keys() & {"events", "records"}:
        answer[items] = []


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Proxy"

    def forward(self, port: int) -> Answer:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
            connection.request(self.command, self.path, body or None, dict(self.headers))
            response = connection.getresponse()
            headers = [pair for pair in response.getheaders() if pair[0].startswith(("Creto-", "Content-Type"))]
            return response.status, headers, response.read()

    def make_answer(self, mood: str) -> Answer:
        proxy = self.server
        if mood == "down":
            raise ConnectionError
        if mood == "losing" and self.command == "POST" and self.path.partition("?")[0] == "/v1/transactions":
            proxy.mood = "down"
        status, headers, body = self.forward(proxy.foreign_port if mood == "foreign" else proxy.node_port)
        if mood == "losing" and proxy.mood == "down":
            raise ConnectionError
        if mood == "late":
            time.sleep(0.3)
        if mood == "stuck":
            return proxy.first_answers.setdefault(self.path, (status, headers, body))
        if mood in ("lying", "hiding") and body.startswith(b"{"):
            answer = json.loads(body)
            (falsify if mood == "lying" else hide)(answer)
            body = json.dumps(answer).encode()
        return status, headers, body

    def do_GET(self) -> None:
        self.server.requests[self.server.mood] += 1
        status, headers, body = self.make_answer(self.server.mood)
        self.send_response_only(status)
        for name, value in [*headers, ("Content-Length", str(len(body)))]:
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_GET

    def handle(self) -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):  # either side may be killed
            super().handle()


class Proxy(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, node_port: int, foreign_port: int) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.node_port, self.foreign_port = node_port, foreign_port
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.mood = "honest"
        self.first_answers: dict[str, Answer] = {}
        self.requests: Counter[str] = Counter()
        threading.Thread(target=self.serve_forever, daemon=True).start()
