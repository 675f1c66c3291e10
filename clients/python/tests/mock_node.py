# SPDX-License-Identifier: Apache-2.0
"""Nodes that a test scripts."""
import json
import threading
import unittest
import warnings
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qs, urlsplit

from creto import Client, Key, NodeWarning, Transaction

GENESIS = "ab" * 32
KEY = Key()
PUT = {"op": "put", "key": "a", "value": "b"}
STATUS = {"genesis_id": GENESIS, "commit_index": 5, "tx_ttl_max": 65536, "ready": True}
STALE = {"Creto-Stale": "cut-off"}


def sign(operations=(PUT,), **options):
    return Transaction.sign(KEY, operations, genesis_id=GENESIS, valid_until=9, **options)


def record(value, headers=None, key="a"):
    return lambda request: (200, {"key": key, "value": value, "owner": "", "version": 1}, headers or {})


def problem(status, label, outcome="definite", headers=None, **members):
    return lambda request: (status, {"type": "urn:creto:problem:" + label, "outcome": outcome, **members},
                            headers or {})


def lists(newest: int, edit: Callable[[Any], object] = bool) -> Callable[[Any], Any]:
    """Lists a and b on a page each, up to this commit. The value of b is the commit of its page."""
    def answer(request: Any) -> Any:
        commit = int(request.query.get("cursor", request.query.get("at", str(newest))).split(".")[0])
        if commit > newest:
            return problem(404, "no-such-commit", "unknown")(request)
        key, value = ("b", str(commit)) if "cursor" in request.query else ("a", "first")
        page = {"commit_index": commit, "records": [{"key": key, "value": value, "version": 1, "timestamp_ms": 7}]}
        if key == "a":
            page["next"] = f"{commit}.62.."
        edit(page)
        return 200, page, {}
    return answer


class Handler(BaseHTTPRequestHandler):
    """`server.answer(request)` returns status, body and headers; or None if it has used the socket itself."""

    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.query = {name: values[0] for name, values in parse_qs(urlsplit(self.path).query).items()}
        self.server.seen.append((self.path, self.headers, self.client_address))
        answer = self.server.answer(self)
        if answer is None:
            self.close_connection = True
            return
        status, body, headers = answer
        if not isinstance(body, bytes):
            body = json.dumps(body).encode()
            headers = {"Creto-Level": "0", "Creto-Chain": GENESIS[:16], **headers}
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_POST = do_CONNECT = do_GET

    def log_message(self, *arguments):
        pass


class NodeTest(unittest.TestCase):
    """A test fails if it leaves a NodeWarning that it has not looked at."""

    def setUp(self):
        self.caught = self.enterContext(warnings.catch_warnings(record=True))
        warnings.simplefilter("default", NodeWarning)
        self.ended = threading.Event()
        self.has_trickled_to_the_end = False

    def tearDown(self):
        self.ended.set()
        self.assertEqual(self.warnings(), [])

    def warnings(self):
        texts = [str(each.message) for each in self.caught if issubclass(each.category, NodeWarning)]
        self.caught.clear()
        return texts

    def assert_warned(self, *patterns):
        texts = self.warnings()
        self.assertEqual(len(texts), len(patterns), texts)
        for text, pattern in zip(texts, patterns):
            self.assertRegex(text, pattern)

    def hang(self, request):
        self.ended.wait(30)

    def trickle(self, request: Any) -> None:
        """Pads an answer as fast as a slow link would carry it."""
        request.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
        for _ in range(150):
            request.wfile.write(b" " * 4000)
            if self.ended.wait(0.1):
                return
        self.has_trickled_to_the_end = True

    def serve(self, answer, tls=None):
        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        server.answer, server.seen, server.url = answer, [], f"http://127.0.0.1:{server.server_port}"
        server.handle_error = lambda *arguments: None  # clients hang up on purpose
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def client(self, *answers, **options):
        self.nodes = [self.serve(answer) for answer in answers]
        return self.enterContext(Client([node.url for node in self.nodes], **{"genesis_id": GENESIS, **options}))
