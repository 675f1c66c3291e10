# SPDX-License-Identifier: Apache-2.0
"""Performs a call with a new client of each library, and describes how it has ended in the same words."""
import asyncio
import json
import os
import subprocess
from collections.abc import Callable
from dataclasses import asdict, dataclass
from functools import cache, partial
from pathlib import Path
from typing import Any

import creto
from bed.commands import BIN, PATIENCE_S

Ending = dict[str, Any]  # its `status` is "done", "done before", "rejected", "open" or "invalid"


@dataclass
class Call:
    name: str
    values: list[Any]
    once: str | None = None
    key: str = "client.key"
    account: str = ""
    context: str = "proxied.json"
    timeout_ms: int = 1000 * PATIENCE_S


async def call_async(call: Call, key: creto.Key) -> Any:
    async with creto.AsyncClient(context=call.context, timeout=call.timeout_ms / 1000) as client:
        return await getattr(client, call.name)(key, *call.values, once=call.once)


def call_blocking(call: Call, key: creto.Key) -> Any:
    with creto.Client(context=call.context, timeout=call.timeout_ms / 1000) as client:
        return getattr(client, call.name)(key, *call.values, once=call.once)


def run_python(perform: Callable[[Call, creto.Key], Any], call: Call) -> Ending:
    key = creto.Key.from_pem(Path(call.key).read_bytes())
    try:
        return dict(perform(call, key.for_account(call.account) if call.account else key))
    except creto.Rejected as error:
        operation = -1 if error.operation is None else error.operation
        return {"status": "rejected", "result": error.result, "operation": operation}
    except creto.OutcomeOpen as error:
        return {"status": "open", "transaction": error.transaction.bytes.hex()}
    except ValueError:
        return {"status": "invalid"}


@cache
def start_javascript() -> subprocess.Popen[str]:
    return subprocess.Popen(["node", "client.mjs"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def run_javascript(call: Call) -> Ending:
    driver = start_javascript()
    assert driver.stdout
    print(json.dumps(asdict(call)), file=driver.stdin, flush=True)
    return dict(json.loads(driver.stdout.readline()))


def run_c(call: Call) -> Ending:
    words = [each if isinstance(each, str) else json.dumps(each) for each in call.values]
    variables = {"CRETO_CONTEXT": call.context, "CRETO_KEY": call.key, "WRITE_TIMEOUT_MS": str(call.timeout_ms)}
    variables |= {"WRITE_ACCOUNT": call.account} if call.account else {}
    variables |= {} if call.once is None else {"WRITE_ONCE": call.once}
    done = subprocess.run([BIN / "lies_client", f"cr_client_{call.name}", *words], env={**os.environ, **variables},
                          capture_output=True, text=True, timeout=PATIENCE_S)
    return dict(json.loads(done.stdout.partition("\n")[0]))


LIBRARIES: dict[str, Callable[[Call], Ending]] = {
    "C": run_c,
    "JavaScript": run_javascript,
    "Python": partial(run_python, call_blocking),
    "asyncio": partial(run_python, lambda call, key: asyncio.run(call_async(call, key))),
}
