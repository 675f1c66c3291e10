# SPDX-License-Identifier: Apache-2.0
"""The network of tests/interop/sealed.sh, its users, and a node that lies as a test tells it."""
import os
import ssl
import threading
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import unquote

from creto import Client, Key
from creto.sealed import Collection, Identity

URLS = os.environ["NODES"].split(",")
TRUST = Path("trust.json").read_bytes()
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # the default one takes long to load


def new_client(nodes=URLS, agree=1):
    return Client(nodes, trust=TRUST, tls=TLS, agree=agree)


RAW = new_client()  # it opens no collection, so it may write anything
EACH = [new_client(url) for url in URLS]


def settle(result):
    """Waits until every node has executed what one has."""
    commit = max(node.read("/v1/node/status")["commit_index"] for node in EACH)
    for url in URLS:
        fetch(url, f"/v1/state/-?at={commit}", wait=30)
    return result


def fetch(url, path, body=None, wait=2):
    connection = HTTPConnection(url.removeprefix("http://"))
    headers = {"Prefer": f"wait={wait}", "Content-Type": "application/octet-stream"}
    try:
        connection.request("POST" if body else "GET", path, body, headers)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    finally:
        connection.close()


def send(user, operations):
    return settle(RAW.submit(RAW.sign(user.key, operations)))


def user_of(number):
    """The same number gives the same user, and another one than in JavaScript."""
    seed = bytes([128 + number]) * 32
    key = Key(seed=seed)
    return SimpleNamespace(key=key, id=key.account, identity=Identity(seed))


def enrol(*numbers):
    """Registers users, and publishes their keys."""
    users = [user_of(number) for number in numbers]
    settle(RAW.submit_all(RAW.sign(u.key, [{"op": "register"}, u.identity.publication(u.id)]) for u in users))
    return users


def open_as(user, file=None, nodes=URLS, agree=1, **options):
    """Each call of the result waits until all nodes have what it has written."""
    collection = Collection(new_client(nodes, agree=agree), file, identities=user.identity if user else (), **options)
    for name in "create", "add", "remove", "renew", "grant", "put":
        setattr(collection, name, settling(getattr(collection, name)))
    return collection


def settling(call):
    return lambda *given, **named: settle(call(*given, **named))


def create(name, manager, readers=(), **options):
    collection = open_as(manager, name=name, manager=manager.id, **options)
    collection.create(manager.key, [user.id for user in (manager, *readers)])
    return collection


def contents(values):
    """Each value, or why it has none."""
    return [each.get("value", each.get("unreadable", "deleted")) for each in values]


def start_liar(test, lie):
    """`lie` gets a request, and returns a text, a status with a text, or None for the truth."""
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0))) or None
            request = SimpleNamespace(url=unquote(self.path), body=body, truth=lambda: fetch(URLS[0], self.path, body))
            reply = lie(request) or request.truth()
            status, text = (200, reply) if isinstance(reply, str) else reply
            self.wfile.write(f"HTTP/1.0 {status} -\r\nCreto-Level: 0\r\n"
                             f"Content-Length: {len(text.encode())}\r\n\r\n{text}".encode())

        do_POST = do_GET

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
    test.addCleanup(server.server_close)
    test.addCleanup(server.shutdown)
    return f"http://127.0.0.1:{server.server_port}"
