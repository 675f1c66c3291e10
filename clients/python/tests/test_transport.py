# SPDX-License-Identifier: Apache-2.0
"""Connections, bounds, proxies and tokens."""
import asyncio
import datetime
import gzip
import json
import os
import select
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from ipaddress import ip_address
from pathlib import Path
from unittest.mock import patch

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

from creto import AsyncClient, Client, NodeError
from creto._proxy import choose_proxy
from mock_node import NodeTest, problem, record
from test_contexts import FILE, member


def get_blocking(url, count=1, **options):
    with Client(url, **options) as client:
        return [client.get("a")["value"] for _ in range(count)]


def get_with_asyncio(url, count=1, **options):
    async def main():
        async with AsyncClient(url, **options) as client:
            return [(await client.get("a"))["value"] for _ in range(count)]
    return asyncio.run(main())


BOTH = get_blocking, get_with_asyncio


def count_connections(server):
    return len({address for _, _, address in server.seen})


class Connections(NodeTest):
    def test_a_connection_is_kept_and_a_url_may_have_a_path(self):
        for get in BOTH:
            node = self.serve(record("x"))
            self.assertEqual(get(node.url + "/ledger/", 3), ["x"] * 3)
            self.assertEqual((count_connections(node), node.seen[0][0]), (1, "/ledger/v1/state/a"))

    def test_a_kept_connection_that_the_node_closes_is_replaced(self):
        for get in BOTH:
            node = self.serve(lambda request: None if len(node.seen) == 2 else record("x")(request))
            self.assertEqual(get(node.url, 2), ["x"] * 2)
            self.assertRaises(NodeError, get, self.serve(lambda request: None).url)

    def test_threads_share_a_client(self):
        client = self.client(lambda request: record("x", key=request.path.split("/")[-1])(request))
        keys = [str(n) for n in range(200)]
        with ThreadPoolExecutor(4) as pool:
            self.assertEqual([found["key"] for found in pool.map(client.get, keys)], keys)

    def test_a_forked_child_has_its_own_connection(self):
        client = self.client(record("x"))
        client.get("a")
        if (child := os.fork()) == 0:
            try:
                client.get("a")
                client.close()
            finally:
                os._exit(0)
        os.waitpid(child, 0)
        client.get("a")
        before, of_child, after = (address for _, _, address in self.nodes[0].seen)
        self.assertEqual(before, after)
        self.assertNotEqual(before, of_child)

    def test_the_blocking_client_works_inside_a_running_loop(self):
        async def main():
            return get_blocking(self.serve(record("x")).url)
        self.assertEqual(asyncio.run(main()), ["x"])

    @patch("creto._http.PATIENCE", 0.5)
    def test_a_trickle_does_not_hold_a_call(self):
        for get in BOTH:
            for start in b"HTTP/1.1 200 OK\r\nX: ", b"HTTP/1.1 200 OK\r\nContent-Length: 999\r\n\r\n":
                def trickle(request):
                    request.wfile.write(start)
                    for _ in range(100):
                        request.wfile.write(b" ")
                        time.sleep(0.05)
                self.assertRaisesRegex(NodeError, "in time", get, self.serve(trickle).url)

    @patch("creto._http.PATIENCE", 0.8)
    def test_the_bound_grows_with_the_answer(self):
        def slow(request):
            request.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
            for _ in range(12):
                request.wfile.write(b" " * 8000)
                time.sleep(0.1)
            request.wfile.write(b'{"key": "a", "value": "x"}')
        for get in BOTH:
            self.assertEqual(get(self.serve(slow).url), ["x"])

    def test_redirects_compression_and_long_answers_are_refused(self):
        other, body = self.serve(record("x")), b'{"key": "a", "value": "x"}'
        for get in BOTH:
            for answer in ((307, b"", {"Location": other.url + "/v1/state/a"}),
                           (200, gzip.compress(body), {"Content-Encoding": "gzip"}),
                           (200, body + b" " * (8 << 20), {})):
                self.assertRaises(NodeError, get, self.serve(lambda request: answer).url)
        self.assertEqual(other.seen, [])

    def test_a_path_is_encoded_and_the_limit_is_that_of_the_body(self):
        client = self.client(lambda request: (200, b"{}".ljust(8 << 20), {"X": "x" * 90_000}))
        self.assertEqual(client.read("/v1/other?prefix=<b%2F#c"), {})
        self.assertEqual(self.nodes[0].seen[0][0], "/v1/other?prefix=%3Cb%2F")

    def test_offline_use_needs_no_http_library(self):
        program = ("import sys; sys.modules['h11'] = None\n"
                   "import creto; print(len(creto.Key().account))")
        self.assertEqual(subprocess.check_output([sys.executable, "-c", program]).strip(), b"64")


class Credentials(NodeTest):
    def setUp(self):
        super().setUp()
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def make_tls(self):
        """The contexts of a server named node.test, and of a client that trusts it."""
        key, name = ec.generate_private_key(ec.SECP256R1()), x509.Name.from_rfc4514_string(f"CN={os.urandom(8).hex()}")
        now, day = datetime.datetime.now(datetime.UTC), datetime.timedelta(1)
        names = [x509.DNSName("node.test"), x509.IPAddress(ip_address("127.0.0.1"))]
        certificate = x509.CertificateBuilder(name, name, key.public_key(), 1, now - day, now + day).add_extension(
            x509.SubjectAlternativeName(names), False).sign(key, hashes.SHA256())
        pem, path = serialization.Encoding.PEM, self.folder / "tls.pem"
        path.write_bytes(certificate.public_bytes(pem)
                         + key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()))
        server = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        server.load_cert_chain(path)
        return server, ssl.create_default_context(cafile=path)

    def test_https_goes_through_a_tunnel(self):
        def tunnel(request):
            with socket.create_connection(node.server_address) as far:
                request.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
                other = {far: request.connection, request.connection: far}
                while data := (end := select.select(list(other), [], [])[0][0]).recv(65536):
                    other[end].sendall(data)

        server_tls, tls = self.make_tls()
        node = self.serve(record("x"), server_tls)
        for get in BOTH:
            proxy = self.serve(tunnel)
            with patch.dict(os.environ, {"HTTPS_PROXY": proxy.url.replace("//", "//me:p%40ss@")}, clear=True):
                self.assertEqual(get("https://node.test:7443", 2, tls=tls), ["x"] * 2)
                self.assertEqual([(path, headers["Proxy-Authorization"]) for path, headers, _ in proxy.seen],
                                 [("node.test:7443", "Basic bWU6cEBzcw==")])
                with self.assertRaises(NodeError) as caught:
                    get("https://node.test:7443")
                self.assertEqual(caught.exception.result, "certificate")
                proxy.answer = lambda request: (407, b"", {})
                self.assertRaisesRegex(NodeError, "proxy.*407", get, "https://node.test:7443")

    def serve_https(self, answer):
        """The URL of a node that prefers HTTP/2, and its own authority."""
        tls, _ = self.make_tls()
        tls.set_alpn_protocols(["h2", "http/1.1"])
        authority = (self.folder / "tls.pem").read_text().partition("-----BEGIN PRIVATE")[0]
        return self.serve(answer, tls).url.replace("http:", "https:"), authority

    def test_an_authority_of_a_context_counts_only_for_its_node(self):
        def context_with(*authorities):
            nodes = [{"name": name, "url": url, **({"authority": authority} if authority else {})}
                     for name, url, authority in zip("abcd", urls, authorities)]
            return json.dumps({**FILE, "nodes": nodes})

        urls, (a, b, c, d) = zip(*(self.serve_https(member(record("x"))) for _ in range(4)))
        trusts_all = ssl.create_default_context(cadata=a + b + c + d)
        for get in BOTH:
            self.assertEqual(get((), context=context_with(a, b, c, d)), ["x"])
            self.assertEqual(get((), context=context_with("", "", "", ""), tls=trusts_all), ["x"])
            self.assertRaisesRegex(NodeError, "certificate", get, (), context=context_with(b, a, d, c), tls=trusts_all)
            self.assertRaisesRegex(NodeError, "certificate", get, (), context=context_with(b + c + d, "", "", ""))

    def test_ssl_cert_file_counts_when_the_client_is_made(self):
        url, _ = self.serve_https(lambda request: record(request.connection.selected_alpn_protocol())(request))
        with patch.dict(os.environ, SSL_CERT_FILE=str(self.folder / "tls.pem")):
            client = self.enterContext(Client(url))
        self.assertEqual(client.get("a")["value"], "http/1.1")

    def test_an_international_name_keeps_its_letters(self):
        proxy = self.serve(lambda request: (407, b"", {}))
        with patch.dict(os.environ, {"HTTPS_PROXY": proxy.url}, clear=True):
            self.assertRaises(NodeError, get_blocking, "https://fa\u00df.test")
        self.assertEqual(proxy.seen[0][0], "xn--fa-hia.test:443")

    def test_no_proxy(self):
        def is_used(url, exceptions=""):
            return choose_proxy(url, {"HTTPS_PROXY": "proxy.test:3128", "NO_PROXY": exceptions}) is not None

        for url in "http://a.test", "https://localhost:1", "https://127.0.0.9", "https://[::1]:1":
            self.assertFalse(is_used(url), url)
        for exceptions in "*", "b.test", ".B.test", "*.b.test", "x, a.b.test", "a.b.test:7443":
            self.assertFalse(is_used("https://a.b.test:7443", exceptions), exceptions)
        for exceptions in "", "est", "a.b.test:1", "c.a.b.test", ".", "10.0.0.0/8":
            self.assertTrue(is_used("https://a.b.test:7443", exceptions), exceptions)
        self.assertFalse(is_used("https://10.1.2.3", "10.0.0.0/8"))
        self.assertTrue(is_used("https://11.1.2.3", "10.0.0.0/8"))
        self.assertFalse(is_used("https://[fd00::1]:1", "fd00::/8"))
        self.assertRaises(ValueError, choose_proxy, "https://a.test", {"https_proxy": "socks5://proxy.test"})

    def test_a_request_is_sent_again_if_its_token_was_replaced_meanwhile(self):
        def answer(request):
            path.write_text(f"{node.url} second\n")
            return (problem(401, "unauthorized") if len(node.seen) == 1 else record("x"))(request)

        node, path = self.serve(answer), self.folder / "tokens"
        path.touch(0o600)
        path.write_text(f"{node.url} first\n")
        self.assertEqual(self.enterContext(Client(node.url, token_file=path)).get("a")["value"], "x")

    def test_a_token_file_is_read_again_when_it_changes(self):
        node, path = self.serve(record("x")), self.folder / "tokens"
        path.touch(0o600)
        path.write_text(f"# tokens\n{node.url}/ first\nhttps://other.test other\n")
        client = self.enterContext(Client(node.url, token_file=path))
        client.get("a")
        for text in f"{node.url} second\n", "damaged\n":
            path.write_text(text)
            client.get("a")
        self.assertEqual([headers["Authorization"] for _, headers, _ in node.seen],
                         ["Bearer first", "Bearer second", "Bearer second"])
        self.assert_warned("tokens:1")
        path.chmod(0o644)
        self.assertRaisesRegex(ValueError, "other users", Client, node.url, token_file=path)
