# SPDX-License-Identifier: Apache-2.0
"""jq_liar.py NODE-URL PORT: a proxy for lying_api.sh, which refuses all writes.

It passes each answer through the jq program in the file `lie`. Its only receipt is the file `old.r`.
"""
import subprocess
import sys
from pathlib import Path

from bed.proxy import Answer, Request, serve_forever


def respond(request: Request) -> Answer:
    if request.method != "GET":
        return Answer(501, [], b"")
    true = Request(request.port, "GET", request.path, {}).forward()
    if "receipt" in request.path:
        body = Path("old.r").read_bytes()
    else:
        body = subprocess.check_output(["jq", "--from-file", "lie"], input=true.body)
    return Answer(404 if b"urn:creto:problem" in body else 200, [("Creto-Level", "0")], body)


serve_forever(respond, *sys.argv[1:])
