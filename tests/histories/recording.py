# SPDX-License-Identifier: Apache-2.0
"""Records a history through faults that may take the quorum away. tools/soak uses it."""
import math
import random
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from threading import Event

from .checker import Call
from .clients import Client, Doubt

CALLS_OF_EACH_MAX = 80  # the checker recurses for each call


def make_calls(name: str, client: Client, key: str, enough: Event) -> list[Call]:
    """A read that fails or warns promises nothing. Such a write may take effect at any later time, or never."""
    calls: list[Call] = []
    while len(calls) < CALLS_OF_EACH_MAX and not enough.wait(random.uniform(0, 1)):
        call = Call(name, random.random() < 0.35, f"{name}-{len(calls)}", time.monotonic(), math.inf)
        try:
            if call.is_write:
                client.set(key, call.value)
            else:
                call = replace(call, value=client.get(key))
            calls.append(replace(call, ended=time.monotonic()))
        except Doubt:
            if call.is_write:
                calls.append(call)
    return calls


@contextmanager
def recording(clients: Sequence[Client], key: str) -> Iterator[list[Call]]:
    """The clients use a new record while the block runs. The list is filled when it ends."""
    history: list[Call] = []
    enough = Event()
    with ThreadPoolExecutor(len(clients)) as threads:
        runs = [threads.submit(make_calls, f"client{n}", client, key, enough) for n, client in enumerate(clients)]
        try:
            yield history
        finally:
            enough.set()
    history.extend(call for run in runs for call in run.result())
