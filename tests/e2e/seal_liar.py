# SPDX-License-Identifier: Apache-2.0
"""seal_liar.py NODE-URL PORT...: a proxy for tests of sealed records that passes on reads and writes.

Each line of the file `lies` is a part of a path, and either a status or the file that is sent in place of the answer.
The word no-writer takes that member out of the answer. The file `sizes` gets status, bytes and path of each answer.
The word other-values changes ciphertexts at the first port. The word other-keys changes a key, unless `sizes` has
such an answer already. The port 0 is any free one; the file `proxies` gets the URLs.
"""
import http.client
import http.server
import pathlib
import re
import sys
import threading
import urllib.parse


class Proxy(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self):
        node = http.client.HTTPConnection(sys.argv[1].removeprefix("http://"))
        sent = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        node.request(self.command, self.path, sent, dict(self.headers))
        true = node.getresponse()
        status, body = true.status, true.read()
        headers = {name: value for name, value in true.getheaders() if name.lower() != "content-length"}
        path = urllib.parse.unquote(self.path)
        for part, lie in map(str.split, pathlib.Path("lies").read_text().splitlines()):
            if part in path and lie == "no-writer":
                body = re.sub(rb',"writer":"[0-9a-f]*"', b"", body)
            elif part in path and lie == "other-values":
                if self.server is servers[0]:
                    body = body.replace(b'"hex":"61', b'"hex":"62')
            elif part in path and lie == "other-keys":
                if part not in pathlib.Path("sizes").read_text():
                    body = body.replace(b'/0001"', b'/0000"')
            elif part in path and lie == "400":
                status, body = 400, b'{"type":"urn:creto:problem:malformed","outcome":"definite"}'
            elif part in path and lie.isdigit():
                status, body = int(lie), b'{"type":"urn:creto:problem:pruned"}'
            elif part in path:
                status, body = 200, pathlib.Path(lie).read_bytes()
        with open("sizes", "a") as sizes:
            sizes.write(f"{status} {len(body)} {path}\n")
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = answer


servers = [http.server.ThreadingHTTPServer(("127.0.0.1", int(port)), Proxy) for port in sys.argv[2:]]
pathlib.Path("proxies").write_text(",".join(f"http://127.0.0.1:{server.server_port}" for server in servers))
for server in servers[1:]:
    threading.Thread(target=server.serve_forever, daemon=True).start()
servers[0].serve_forever()
