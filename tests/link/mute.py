# SPDX-License-Identifier: Apache-2.0
"""mute.py URL PORT: a proxy before a node. It delivers transactions, but never tells their outcome."""
import http.server
import sys
import urllib.error
import urllib.request

URL, PORT = sys.argv[1:]


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def forward(self) -> None:
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = urllib.request.Request(URL + self.path, sent or None, dict(self.headers), method=self.command)
        try:
            answer = urllib.request.urlopen(request)
        except urllib.error.HTTPError as problem:
            answer = problem
        body = answer.read()
        if self.path.startswith("/v1/transactions"):
            self.send_error(504)
            return
        self.send_response_only(answer.status)
        for name, value in answer.headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = forward


http.server.ThreadingHTTPServer(("127.0.0.1", int(PORT)), Proxy).serve_forever()
