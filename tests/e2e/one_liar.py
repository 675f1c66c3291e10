# SPDX-License-Identifier: Apache-2.0
"""one_liar.py NODE-URL PORT: a proxy for one_liar.sh.

The file `lie` has a pattern of paths in its first line. The second has what is sent in place of their answers:
@FILE, or a jq program. With the file `swallow` it spoils the signatures of transactions.
"""
import re
import subprocess
import sys
from pathlib import Path

from bed.proxy import Answer, Request, serve_forever


def respond(request: Request) -> Answer:
    if request.path.startswith("/v1/transactions?") and Path("swallow").exists():
        request.body = request.body[:-500] + bytes(100) + request.body[-400:]
    answer = request.forward()
    pattern, lie = Path("lie").read_text().splitlines()
    if re.search(pattern, request.path):
        command = ["cat", lie[1:]] if lie.startswith("@") else ["jq", lie]
        answer.body = subprocess.check_output(command, input=answer.body)
        answer.status = 404 if b"urn:creto:problem" in answer.body else 200
    return answer


serve_forever(respond, *sys.argv[1:])
