# SPDX-License-Identifier: Apache-2.0
"""Puts on a real node, beside a flood of contracts whose reads all need the disk."""
import json
import os
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from .contracts import deploy
from .experiment import SECONDS, Rows, experiment, wait_for
from .network import Network, network


def reader_module() -> bytes:
    """`together` gets absent records until its fuel ends. Their keys come from the id of the transaction.
    `singly` does that only if it can read what it has put, so a rehearsal finds nothing."""
    def vector(content: bytes) -> bytes:
        return bytes([len(content)]) + content

    at_id = b"\x41\x80\1"  # i32.const 128
    context = b"\x41\0\x41\xd8\1\x10\0\x1a"  # context(0, 216)
    arguments = at_id + b"\x41\x20\x41\0\x41\0"  # the id as the key, and no value
    get, put = arguments + b"\x10\1", arguments + b"\x10\2"
    next_key = at_id + at_id + b"\x28\0\0\x41\1\x6a\x36\0\0"
    loop = b"\x03\x40" + next_key + get + b"\x1a\x0c\0\x0b\x0b"
    imports = (b"context", b"get", b"put")
    sections = {1: b"\4\x60\2\x7f\x7f\1\x7f\x60\4\x7f\x7f\x7f\x7f\1\x7f\x60\4\x7f\x7f\x7f\x7f\0\x60\0\0",
                2: b"\3" + b"".join(vector(b"creto1") + vector(name) + bytes([0, i]) for i, name in enumerate(imports)),
                3: b"\2\3\3", 5: b"\1\1\1\1",
                7: b"\2" + vector(b"together") + b"\0\3" + vector(b"singly") + b"\0\4",
                10: b"\2" + vector(b"\0" + context + loop) + vector(b"\0" + context + put + get + b"\x0d\0\x10\3\x0b")}
    return b"\0asm\1\0\0\0" + b"".join(bytes([number]) + vector(content) for number, content in sections.items())


@contextmanager
def cold_pages(net: Network) -> Iterator[None]:
    stop = threading.Event()

    def drop_from_cache() -> None:
        while not stop.wait(0.05):
            for path in net.home.glob("*/data/state/*.pages"):
                with suppress(FileNotFoundError), open(path, "rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    thread = threading.Thread(target=drop_from_cache)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def puts_beside(function: str, validators: int = 1) -> Rows:
    with network(validators, CRETO_STORAGE_MEMORY_BYTES="16MiB", CRETO_STORAGE_INDEX="none") as net:
        node = net.nodes[0]
        call = {"op": "call", "contract": deploy(net, reader_module()), "function": function, "fuel": 10**7}
        Path("call").write_text(json.dumps(call))
        net.load("--rate max --clients 4 --ops-per-tx 1000 --op-bytes 1 --txs 700", 100)
        with cold_pages(net):
            net.start("flood", net.bench("--rate max --clients 1 --in-flight 16 --seconds 600 --txs 1000 "
                                         "--operation call"))
            wait_for("the flood has begun", lambda: node.metric("fuel_used_total") >= 2 * 10**7)
            before, begin = node.metric("fuel_used_total"), time.monotonic()
            ms = net.load(f"--rate 100 --clients 1 --key {net.home}/client.key", 2 * SECONDS)["latency_ms"]
            rate = (node.metric("fuel_used_total") - before) / (time.monotonic() - begin)
            net.kill("flood")
        yield function, {"p50, ms": ms["p50"], "p99, ms": ms["p99"], "million fuel/s": rate / 10**6}


@experiment("Puts beside cold contracts", "the contract reads", on_request=True)
def cold_calls() -> Rows:
    """One validator with the default fuel has 700,000 records and a budget of 16 MiB. Its pages are dropped from the
    page cache every 50 ms. One client floods it with calls that each read 4,900 absent records. They are fetched
    *together*, or *singly* if the contract defeats its rehearsal. The latency is that of 100 puts a second."""
    yield from puts_beside("together")
    yield from puts_beside("singly")
