# SPDX-License-Identifier: Apache-2.0
"""fixed_answer.py STATUS BODY COMMAND...: runs the command against a server that always gives this answer.

Only a request for a further page gets an empty object instead.
"""
import subprocess
import sys

from bed.proxy import Answer, Request, listen

status, body, *command = sys.argv[1:]


def respond(request: Request) -> Answer:
    headers = [("Content-Type", "application/json" if status == "200" else "application/problem+json"),
               ("Connection", "close")]
    return Answer(int(status), headers, b"{}" if "cursor" in request.path else body.encode())


sys.exit(subprocess.call([*command, "--api", listen(respond)]))
