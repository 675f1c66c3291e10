# SPDX-License-Identifier: Apache-2.0
"""one_liar.py NODE-URL PORT: a proxy for one_liar.sh.

The file `lie` has a pattern of paths in its first line. The second has what is sent in place of their answers:
@FILE, or a jq program. With the file `swallow` it spoils the signatures of transactions.
"""
import http.client
import http.server
import re
import subprocess
import sys
from pathlib import Path


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self) -> None:
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.path.startswith("/v1/transactions?") and Path("swallow").exists():
            sent = sent[:-500] + bytes(100) + sent[-400:]
        node = http.client.HTTPConnection(sys.argv[1].removeprefix("http://"))
        node.request(self.command, self.path, sent, dict(self.headers))
        true = node.getresponse()
        status, body = true.status, true.read()
        pattern, lie = Path("lie").read_text().splitlines()
        if re.search(pattern, self.path):
            command = ["cat", lie[1:]] if lie.startswith("@") else ["jq", lie]
            body = subprocess.check_output(command, input=body)
            status = 404 if b"urn:creto:problem" in body else 200
        self.send_response_only(status)
        for name, value in true.getheaders():
            self.send_header(name, str(len(body)) if name.lower() == "content-length" else value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = answer


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Proxy).serve_forever()
