# SPDX-License-Identifier: Apache-2.0
"""Goal: the Python library as a client of tests/interop/rules.sh; with the argument `asyncio`, its AsyncClient.
Method: the protocol of clients.mjs. One process has all clients, and each call has a thread or a task."""
import asyncio
import contextlib
import contextvars
import functools
import json
import os
import ssl
import sys
import threading
import warnings
from pathlib import Path

import creto

IS_ASYNC = sys.argv[1:] == ["asyncio"]
caller = contextvars.ContextVar("caller")
clients, tasks = {}, {}
printing = threading.Lock()


class Closed(BaseException):
    """Ends the thread of a follower at its next warning or event."""


def say(kind, text=""):
    if caller.get() not in clients and kind in ("item", "warning") and not IS_ASYNC:
        raise Closed
    with printing:
        print(caller.get(), kind, text.replace("\n", "\t"), sep="\t", flush=True)


def show_warning(message, category, filename, lineno, file=None, line=None):
    if issubclass(category, creto.NodeWarning):
        say("warning", str(message))


def say_json(item):
    if item is not None:
        say("item", json.dumps(item, default=vars))


@functools.cache
def key_of(path):
    return creto.Key.from_pem(Path(path).read_bytes())


@functools.cache
def context_of(ca):
    return ssl.create_default_context(cafile=ca)


def open_client(urls, agree, seconds, trust, token_file, ca):
    clients[caller.get()] = (creto.AsyncClient if IS_ASYNC else creto.Client)(
        urls.split(","), agree=2 if agree else 1, timeout=int(seconds), trust=trust and Path(trust).read_bytes(),
        token_file=token_file, tls=context_of(ca))


def call_blocking(client, call, word=None, other=None):
    if call == "write":
        say("item", client.submit(client.sign(key_of(other), [{"op": "put", "key": word, "value": "x"}]))["result"])
    elif call == "read":
        say_json(client.get(word))
    elif call == "receipt":
        say("item", client.receipt(word).decode())
    elif call == "close":
        clients.pop(caller.get()).close()
    else:
        for item in client.list(word) if call == "list" else client.events(prefix=word, after=other):
            say_json(item)


async def call_async(client, call, word=None, other=None):
    if call == "write":
        tx = await client.sign(key_of(other), [{"op": "put", "key": word, "value": "x"}])
        say("item", (await client.submit(tx))["result"])
    elif call == "read":
        say_json(await client.get(word))
    elif call == "receipt":
        say("item", (await client.receipt(word)).decode())
    elif call == "close":
        if caller.get() in tasks:
            tasks.pop(caller.get()).cancel()
        await clients.pop(caller.get()).aclose()
    else:
        tasks[caller.get()] = asyncio.current_task()
        async for item in client.list(word) if call == "list" else await client.events(prefix=word, after=other):
            say_json(item)


@contextlib.contextmanager
def answering(line):
    name, *words = (None if word == "-" else word for word in line.rstrip("\n").split("\t"))
    caller.set(name)
    try:
        yield clients.get(name), words
        say("done")
    except Closed:
        pass
    except Exception as error:
        say("error", f"{type(error).__name__}: {error}")


def serve_blocking(line):
    with answering(line) as (client, words):
        open_client(*words[1:]) if words[0] == "open" else call_blocking(client, *words)


async def serve_async(line):
    with answering(line) as (client, words):
        open_client(*words[1:]) if words[0] == "open" else await call_async(client, *words)


def main():
    warnings.simplefilter("always")
    warnings.showwarning = show_warning
    loop, calls = asyncio.new_event_loop(), []
    threading.Thread(target=loop.run_forever).start()
    for line in sys.stdin:
        if IS_ASYNC:
            calls.append(asyncio.run_coroutine_threadsafe(serve_async(line), loop))
        else:
            threading.Thread(target=serve_blocking, args=[line]).start()
    os._exit(0)  # followers never end


main()
