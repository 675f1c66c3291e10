# SPDX-License-Identifier: Apache-2.0
"""client.py KEY_FILE: makes the calls that clients.py sends, with the Python library."""
import logging
import sys
import warnings
from logging.handlers import BufferingHandler
from pathlib import Path

from creto import Client, Key, NodeWarning

KEY = Key.from_pem(Path(sys.argv[1]).read_bytes())
LOG = BufferingHandler(1000)


def call(client: Client, verb: str, key: str, *value: str) -> str:
    if verb == "get":
        record = client.get(key)
        return str(record["value"]) if record else ""
    operation = {"op": verb, "key": key, **dict(zip(["value"], value))}
    result = client.submit(client.sign(KEY, [operation]))["result"]
    logged = [record.getMessage() for record in LOG.buffer if "overruled" not in record.getMessage()]
    if logged or result not in ("ok", "no-such-key"):
        raise ValueError(result, logged)
    return ""


warnings.simplefilter("error", NodeWarning)
logging.getLogger("creto").addHandler(LOG)
for verb, subject, *rest in map(str.split, sys.stdin):
    try:
        if verb == "open":
            client = Client(subject) if "://" in subject else Client(context=subject)
            LOG.flush()
        print("ok", "" if verb == "open" else call(client, verb, subject, *rest), flush=True)
    except Exception as error:
        print(repr(error), flush=True)
