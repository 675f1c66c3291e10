# SPDX-License-Identifier: Apache-2.0
"""seal_liar.py NODE-URL PORT...: a proxy for tests of sealed records that passes on reads and writes.

Each line of the file `lies` is a part of a path, and either a status or the file that is sent in place of the answer.
The word no-writer takes that member out of the answer. The file `sizes` gets status, bytes and path of each answer.
The word other-values changes ciphertexts at the first port. The word other-keys changes a key, unless `sizes` has
such an answer already. The port 0 is any free one; the file `proxies` gets the URLs.
"""
import re
import signal
import sys
from functools import partial
from pathlib import Path
from urllib.parse import unquote

from bed.proxy import Answer, Request, listen, port_of


def tell(lie: str, part: str, answer: Answer, is_first_port: bool) -> None:
    if lie == "no-writer":
        answer.body = re.sub(rb',"writer":"[0-9a-f]*"', b"", answer.body)
    elif lie == "other-values":
        if is_first_port:
            answer.body = answer.body.replace(b'"hex":"61', b'"hex":"62')
    elif lie == "other-keys":
        if part not in Path("sizes").read_text():
            answer.body = answer.body.replace(b'/0001"', b'/0000"')
    elif lie == "400":
        answer.status, answer.body = 400, b'{"type":"urn:creto:problem:malformed","outcome":"definite"}'
    elif lie.isdigit():
        answer.status, answer.body = int(lie), b'{"type":"urn:creto:problem:pruned"}'
    else:
        answer.status, answer.body = 200, Path(lie).read_bytes()


def respond(is_first_port: bool, request: Request) -> Answer:
    answer, path = request.forward(), unquote(request.path)
    for part, lie in map(str.split, Path("lies").read_text().splitlines()):
        if part in path:
            tell(lie, part, answer, is_first_port)
    with open("sizes", "a") as sizes:
        sizes.write(f"{answer.status} {len(answer.body)} {path}\n")
    return answer


node_url, *ports = sys.argv[1:]
urls = [listen(partial(respond, number == 0), port_of(node_url), int(port)) for number, port in enumerate(ports)]
Path("proxies").write_text(",".join(urls))
signal.pause()
