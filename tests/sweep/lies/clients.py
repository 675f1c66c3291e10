# SPDX-License-Identifier: Apache-2.0
"""Runs a call with a new client, which has not learnt yet to avoid the liars."""
import asyncio
import inspect
import io
import itertools
import json
import logging
import os
import re
import shlex
import signal
import ssl
import subprocess
import sys
import warnings
from contextlib import contextmanager, redirect_stderr
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any, Callable, Iterator

import creto
import services
from bed.commands import BIN, CRETO, PATIENCE_S, wait_until
from bed.proxy import Answer, Request
from creto import sealed

from .exemptions import is_own_header
from .setups import Stage

Ending = tuple[int, Any, str]  # an exit code, the output and the messages
NO_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)  # loading the authorities would take longer than most calls


@dataclass
class Call:
    client: str
    title: str  # its name, and perhaps a comma and a variant
    prepare: Callable[[Stage], Any]
    run: Callable[[Stage, Any], Ending]
    code: int = 0
    network: str = "net"
    varies: str = ""

    def __str__(self) -> str:
        return f"{self.client}: {self.title}"


# ---- programs ----

@contextmanager
def started(stage: Stage, *words: Any) -> Iterator[subprocess.Popen[str]]:
    environment = stage.network.environment(stage.network.proxy)
    if stage.context:
        del environment["CRETO_API"], environment["CRETO_TRUST"]
        environment["CRETO_CONTEXT"] = stage.context
    with subprocess.Popen(words, env=environment, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE) as process:
        try:
            yield process
        finally:
            process.kill()


def run_program(stage: Stage, *words: Any, drive: Callable[..., Ending] | None = None) -> Ending:
    with started(stage, *words) as process:
        try:
            return (drive or services.to_its_end)(stage, process)
        except subprocess.TimeoutExpired as timeout:
            return -1, "it does not end", (timeout.stderr or b"").decode()


def run_command(command: str, drive: Callable[..., Ending] | None, stage: Stage, line: str) -> Ending:
    return run_program(stage, CRETO.path, *shlex.split(f"{command} {line}"), drive=drive)


def run_c(name: str, stage: Stage, words: list[Any]) -> Ending:
    return run_program(stage, BIN / "lies_client", name, *words)


def run_mirror(stage: Stage, line: str) -> Ending:
    return run_program(stage, sys.executable, "-m", "creto.mirror", "mirror.db", "--once", *shlex.split(line))


# ---- the gateway ----

@cache
def token_of(stage: Stage) -> str:
    return stage.do(f"token new caller --right write --file {stage.folder}/callers").strip()


def describe_answer(stage: Stage, answer: Answer) -> dict[str, Any]:
    height = {"Creto-Commit": stage.network.settle(), "Creto-Epoch": stage.network.get("/v1/node/status")["epoch"]}
    headers = {name: value for name, value in answer.headers
               if name.startswith(("Creto-", "Idempoten")) and not is_own_header(name, value, height)}
    return {"status": answer.status, **headers, "body": answer.json() or answer.body}


def run_gateway(method: str, stage: Stage, asked: tuple[str, Any]) -> Ending:
    """`asked` is a path with a body. A gateway that signs is asked twice, which shows what it has stored."""
    path, body = asked
    port, is_binary, signs = stage.port + 3, isinstance(body, bytes), path == "/v1/operations"
    headers = {"Authorization": f"Bearer {token_of(stage)}", "Idempotency-Key": Path.cwd().name, "Prefer": "wait=60",
               "Content-Type": "application/octet-stream" if is_binary else "application/json"}
    request = Request(port, method, path, headers, body if is_binary else json.dumps(body).encode())
    options = f"--listen 127.0.0.1:{port} --callers {stage.folder}/callers"
    if not stage.context:
        options += f" --trust {stage.network.trust}"
    if signs:
        options += f" --key {stage.network.key} --journal {stage.folder / stage.name()} --contract any"

    def knows_a_liar() -> bool:
        assert process.poll() is None, process.stderr.read()
        try:
            return bool(re.search(rb"nodes_ready [1-9]", Request(port, "GET", "/metrics", headers).forward().body))
        except ConnectionRefusedError:
            return False

    with started(stage, CRETO.path, "gateway", *shlex.split(options)) as process:
        wait_until("the gateway knows a liar", knows_a_liar, 0.02)
        answers = [describe_answer(stage, request.forward()) for _ in range(1 + signs)]
        process.terminate()
        log = process.communicate(timeout=PATIENCE_S)[1]
    return int(answers[0]["status"] != 200), answers, "\n".join(re.findall(".*overruled.*", log))


# ---- libraries ----

@dataclass
class Arguments:
    """Of a call in JavaScript or Python. A path stands for the key in that file."""
    values: list[Any]
    options: dict[str, Any] = field(default_factory=dict)
    collection: Path | str | None = None  # its file, or the name of a new one
    identity: Path | None = None
    manager: str = ""
    trust: str | None = None  # the text, if it is not that of the network; empty: none
    items: int | None = None  # after which a follower ends


def client_options(stage: Stage, arguments: Arguments) -> tuple[list[str], dict[str, Any]]:
    if stage.context:
        return [], {"context": stage.context}
    trust = stage.network.trust.read_text() if arguments.trust is None else arguments.trust
    return stage.network.proxy.split(","), {"trust": trust} if trust else {}


def key_of(path: Path) -> creto.Key:
    return creto.Key.from_pem(path.read_bytes())


def begin_python(client: Any, name: str, arguments: Arguments) -> Any:
    if arguments.collection:
        kind = sealed.Collection if isinstance(client, creto.Client) else sealed.AsyncCollection
        pins = ({"file": arguments.collection.read_text()} if isinstance(arguments.collection, Path) else
                {"name": arguments.collection, "manager": arguments.manager})
        client = kind(client, identities=sealed.Identity.from_file(arguments.identity.read_text()),
                      on_head=Path("remembered").write_text, **pins)
    values = [key_of(each) if isinstance(each, Path) else each for each in arguments.values]
    return getattr(client, name)(*values, **arguments.options)


def open_python(kind: type, stage: Stage, arguments: Arguments) -> Any:
    urls, options = client_options(stage, arguments)
    return kind(*filter(None, [urls]), on_trust=Path("trust").write_text, tls=NO_TLS, **options)


def call_blocking(name: str, stage: Stage, arguments: Arguments) -> Any:
    with open_python(creto.Client, stage, arguments) as client:
        result = begin_python(client, name, arguments)
        if name == "writer":  # timing would decide whether two calls of a thread share a transaction
            return [result.put("shared", "x").result(), result.delete("nothing").result()]
        return list(itertools.islice(result, arguments.items)) if isinstance(result, Iterator) else result


async def call_async(name: str, stage: Stage, arguments: Arguments) -> Any:
    async with open_python(creto.AsyncClient, stage, arguments) as client:
        result = begin_python(client, name, arguments)
        if name == "writer":
            return await asyncio.gather(result.put("shared", "x"), result.delete("nothing"))
        result = await result if inspect.isawaitable(result) else result
        if not hasattr(result, "__anext__"):
            return result
        if arguments.items:
            return [await anext(result) for _ in range(arguments.items)]
        return [item async for item in result]


def give_up(*signal_and_frame: Any) -> None:
    raise AssertionError("the call does not end")


def run_python(is_async: bool, name: str, stage: Stage, arguments: Arguments) -> Ending:
    signal.signal(signal.SIGALRM, give_up)
    signal.alarm(PATIENCE_S)
    with redirect_stderr(io.StringIO()) as messages, warnings.catch_warnings(record=True) as warned:
        warnings.simplefilter("always", creto.NodeWarning)
        logging.basicConfig(force=True)
        try:
            call = (name, stage, arguments)
            code, result = 0, asyncio.run(call_async(*call)) if is_async else call_blocking(*call)
        except Exception as error:
            code, result = 1, f"{type(error).__name__}: {error}"
    signal.alarm(0)
    if isinstance(result, creto.Transaction):
        result = vars(result)
    elif isinstance(result, sealed.Disclosure):
        result = result.receipt
    return code, result, messages.getvalue() + "\n".join(str(each.message) for each in warned)


def javascript_words(folder: Path) -> list[Any]:
    return ["node", Path(__file__).with_name("client.mjs"), folder / "creto.mjs"]


@cache
def javascript_driver(folder: Path) -> subprocess.Popen[str]:
    return subprocess.Popen(javascript_words(folder), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def run_javascript(name: str, stage: Stage, arguments: Arguments) -> Ending:
    def tagged(value: bytes | Path) -> dict[str, str]:
        return {"bytes": value.hex()} if isinstance(value, bytes) else {"file": value.read_text()}

    driver = javascript_driver(stage.modules)
    order = {"name": name, "client": client_options(stage, arguments), "folder": os.getcwd(), **vars(arguments)}
    print(json.dumps(order, default=tagged), file=driver.stdin, flush=True)
    return tuple(json.loads(driver.stdout.readline()))
