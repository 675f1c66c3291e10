# SPDX-License-Identifier: Apache-2.0
"""The ways of JavaScript, Python and asyncio. Each case gets a new client."""
import asyncio
import functools
import inspect
import json
import re
import subprocess
from concurrent.futures import Future
from pathlib import Path
from typing import Any

import creto
from stage import ROOT, Stage
from ways import NO_CONTRACT, Ending, Operations, Way

OTHER = {"op": "put", "key": "other", "value": ""}  # a head that is put alone gets only a warning
CALL = {"op": "call", "contract": NO_CONTRACT, "function": "f", "fuel": 1000}
# These send no operations.
READS = set("""account aclose balance_receipt changes close contract enrolment events genesis_id get history id_of
    key_change list name_of names outcome proposal proposals query read receipt record_receipt set_tls signed_part
    trust update_trust with_signal""".split())


def key_of(path: Path) -> creto.Key:
    return creto.Key.from_pem(path.read_bytes())


def signed(stage: Stage, operations: Operations) -> bytes:
    genesis_id = json.loads(stage.net.trust.read_text())["genesis_id"]
    return creto.Transaction.sign(key_of(stage.sender), operations, genesis_id=genesis_id, valid_until=60000).bytes


def once(operations: Operations) -> dict[str, str]:
    return {"once": operations[0]["key"]}


# The arguments of each call, and last its options. A path stands for the key in that file. What is signed is submitted.
CALLS = {
    "write": lambda w, ops: [w.sender, [OTHER, *ops], {}],
    "put": lambda w, ops: [w.sender, ops[0]["key"], ops[0]["value"], {}],
    "delete": lambda w, ops: [w.sender, ops[0]["key"], {}],
    "transfer, once": lambda w, ops: [w.sender, key_of(w.sender).account, 1, once(ops)],
    "sign": lambda w, ops: [w.sender, [OTHER, *ops], {}],
    "sign, offline": lambda w, ops: [w.sender, [OTHER, *ops], {"valid_until": 60000}],
    "sign, once": lambda w, ops: [w.sender, [OTHER], once(ops)],
    "submit": lambda w, ops: [signed(w, [OTHER, *ops]), {}],
    "submit_all": lambda w, ops: [[signed(w, [OTHER]), signed(w, [OTHER, *ops])], {}],
    "execute": lambda w, ops: [signed(w, [*ops, CALL]), {}],
    "dry_run": lambda w, ops: [key_of(w.sender).account, [OTHER, *ops], {}],
    "dry_run, once": lambda w, ops: [key_of(w.sender).account, [OTHER], once(ops)],
    "propose": lambda w, ops: [w.sender, w.group, ops, {}],
    "propose, once": lambda w, ops: [w.sender, w.group, [OTHER], once(ops)],
    "submit, a proposal": lambda w, ops: [signed(w, [proposing(w, ops)]), {}],
    "approve": lambda w, ops: [w.sender, w.open_proposal_of([OTHER, *ops]), {}],
    "deploy, once": lambda w, ops: [w.sender, NO_CONTRACT, once(ops)],
    "call, once": lambda w, ops: [w.sender, NO_CONTRACT, "f", once(ops)],
    "upgrade, once": lambda w, ops: [w.sender, NO_CONTRACT, {"freeze": True, **once(ops)}],
    "writer": lambda w, ops: [w.sender, {}],
}
ONLY = {"writer": "put delete", "put": "text", "delete": "delete"}


def proposing(stage: Stage, operations: Operations) -> dict[str, Any]:
    with creto.Client(stage.net.url, unguarded=True) as client:
        return client.propose(key_of(stage.sender), stage.group, operations).operations[0]


async def result_of(called: Any) -> Any:
    if isinstance(called, Future):
        return called.result()
    return await called if inspect.isawaitable(called) else called


async def write(writer: Any, op: str, **members: Any) -> None:
    """A refusal must not fail the call that shares its transaction."""
    calls = writer.put("other", ""), getattr(writer, op)(**members)
    other, tried = await asyncio.gather(*map(result_of, calls), return_exceptions=True)
    await result_of(writer.close())
    assert other["commit_index"] > 0
    if isinstance(tried, Exception):
        raise tried


async def call_python(client: Any, name: str, arguments: list[Any], operations: Operations) -> Ending:
    *values, options = [key_of(each) if isinstance(each, Path) else each for each in arguments]
    try:
        result = await result_of(getattr(client, name)(*values, **options))
        if name == "writer":
            await write(result, **operations[0])
        elif isinstance(result, creto.Transaction):
            await result_of(client.submit(result))
        return False, ""
    except (creto.SealError, creto.ContractError, creto.Rejected) as error:
        return True, str(error)
    finally:
        await result_of(client.close() if isinstance(client, creto.Client) else client.aclose())


def run_python(kind: type, title: str, stage: Stage, operations: Operations) -> Ending:
    arguments = CALLS[title](stage, operations)
    return asyncio.run(call_python(kind(stage.net.proxy), title.partition(",")[0], arguments, operations))


@functools.cache
def start_javascript(stage: Stage) -> tuple[subprocess.Popen[str], list[str]]:
    """The driver, and the public calls that it lists."""
    words = ["node", ROOT / "clients/js/test/live/sealing.js", stage.net.proxy, stage.net.trust]
    process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    return stage.processes.enter_context(process), json.loads(process.stdout.readline())


def run_javascript(title: str, stage: Stage, operations: Operations) -> Ending:
    def tagged(value: bytes | Path) -> dict[str, str]:
        return {"bytes": value.hex()} if isinstance(value, bytes) else {"pem": value.read_text()}

    driver, _ = start_javascript(stage)
    order = [title.partition(",")[0], CALLS[title](stage, operations), operations[0]]
    print(json.dumps(order, default=tagged), file=driver.stdin, flush=True)
    return tuple(json.loads(driver.stdout.readline()))


def list_ways(stage: Stage) -> list[Way]:
    names = [*start_javascript(stage)[1], *dir(creto.Client), *dir(creto.AsyncClient)]
    public = {re.sub("([A-Z])", r"_\1", name).lower() for name in names if name[0] != "_"}
    missing = public - READS - {title.partition(",")[0] for title in CALLS}
    assert not missing, f"each public call needs a place in CALLS or in READS: {missing}"

    clients = {"JavaScript": run_javascript, "Python": functools.partial(run_python, creto.Client),
               "asyncio": functools.partial(run_python, creto.AsyncClient)}
    return [Way(f"{client}: {title}", functools.partial(run, title),
                only=ONLY.get(title, "text" if title.endswith("once") else ""),
                shares=title == "writer", tries_roles=title in ("submit", "writer"))
            for client, run in clients.items() for title in CALLS]
