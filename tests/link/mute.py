# SPDX-License-Identifier: Apache-2.0
"""mute.py URL PORT: a proxy before a node. It delivers transactions, but never tells their outcome."""
import sys

from bed.proxy import Answer, Request, serve_forever

TIMEOUT = Answer(504, [("Content-Type", "text/html"), ("Connection", "close")], b"<h1>Gateway Timeout</h1>")


def respond(request: Request) -> Answer:
    answer = request.forward()
    return TIMEOUT if request.path.startswith("/v1/transactions") else answer


serve_forever(respond, *sys.argv[1:])
