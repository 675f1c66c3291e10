# SPDX-License-Identifier: Apache-2.0
"""Concurrent clients write and read one record while nodes lag, lie, pause and restart. Each history must be
linearizable. A seed chooses the clients, their calls and the faults, but not the timing.

A history with a warning or an error is repeated, because a busy machine can make a second node late. The test fails
if that happens four times in a row."""
import argparse
import json
import math
import os
import random
import signal
import sys
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from bed.commands import CRETO, ending_services, wait_until
from bed.network import Network, make_localnet
from bed.node import Node
from bed.proxy import Request, Respond, listen

from .checker import Call, describe, is_linearizable
from .clients import Client, Doubt, start_clients
from .fronts import CLAIMS, Laggard, Liar

FAULTS = "none", *CLAIMS, "pause", "restart"  # of one node; a claim is what a liar says about its state
CLIENTS_AT_ONCE, CALLS_OF_EACH = 4, 6
TRIES = 4  # a busy machine can make a second node late, and clients then warn


class Stage:
    def __init__(self, home: Path, port: int) -> None:
        self.home, self.count = home, 0
        self.network = Network(make_localnet(home, range(port, port + 4), CRETO), home / "genesis.json")
        self.network.up()
        self.clients = start_clients(home / "client.key", port + 9)
        self.fronts: dict[str, Respond] = {}
        self.urls = {node.name: self.serve(node) for node in self.network.nodes}

    def serve(self, node: Node) -> str:
        """A connection can outlast a history, so each request looks for its front."""
        return listen(lambda request: self.fronts[node.name](request), node.port)

    def place_fronts(self, faulty: Node, fault: str, dice: random.Random) -> None:
        wait_until("all nodes are ready", self.network.is_ready)
        for node in self.network.nodes:
            commit = wait_until("it answers", lambda: node.get("/v1/state?limit=1"))["commit_index"]
            if node is faulty and fault in CLAIMS:
                self.fronts[node.name] = Liar(commit, fault, dice.getrandbits(32)).answer
            elif dice.random() < 0.75:
                self.fronts[node.name] = Laggard(commit, dice.choice([0, 0.02, 0.1])).answer
            else:
                self.fronts[node.name] = Request.forward

    def write_context(self, name: str, order: list[str]) -> Path:
        file, path = json.loads((self.home / "network.json").read_text()), self.home / f"{name}-{self.count}.json"
        file["nodes"] = [{"name": node, "url": self.urls[node]} for node in order]
        path.write_text(json.dumps(file))
        return path

    def record_history(self, seed: int) -> list[Call]:
        dice, fault = random.Random(seed), FAULTS[seed % len(FAULTS)]
        self.count += 1
        faulty, names = dice.choice(self.network.nodes), dice.sample(sorted(self.clients), CLIENTS_AT_ONCE)
        self.place_fronts(faulty, fault, dice)
        order = dice.sample(sorted(self.urls), len(self.urls))
        for name in names:
            order.reverse()  # so half of the clients begin with the other nodes
            self.clients[name].open(self.write_context(name, order))
        with ThreadPoolExecutor(CLIENTS_AT_ONCE) as threads:
            runs = [threads.submit(make_calls, name, self.clients[name], f"history-{self.count}",
                                   random.Random(dice.getrandbits(32))) for name in names]
            disturb(faulty, fault, dice)
        return [call for run in runs for call in run.result()]


def disturb(node: Node, fault: str, dice: random.Random) -> None:
    assert node.process
    time.sleep(dice.uniform(0, 0.4))
    if fault == "pause":
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(dice.uniform(0.2, 2.5))
        node.process.send_signal(signal.SIGCONT)
    elif fault == "restart":
        node.stop(signal.SIGKILL)
        node.start()


def make_calls(name: str, client: Client, key: str, dice: random.Random) -> list[Call]:
    """A mirror can be ahead of the quorum, so later reads need not see what it has shown."""
    calls = []
    for number in range(2 if client.is_reader_only else CALLS_OF_EACH):
        time.sleep(dice.uniform(0, 0.1))
        began, is_write = time.monotonic(), not client.is_reader_only and dice.random() < 0.35
        if is_write:
            client.set(key, value := dice.choice([f"{name}{number}"] * 2 + [None]))
        else:
            value = client.get(key)
        calls.append(Call(name, is_write, value, began, math.inf if client.is_reader_only else time.monotonic()))
    return calls


def judge(record: Callable[[], list[Call]], totals: Counter[str]) -> str:
    """Returns what is wrong, or nothing. One faulty node must cause neither an error nor a warning."""
    for _ in range(TRIES):
        try:
            history = record()
        except Doubt as doubt:
            complaint = f"a client fails or warns: {doubt}"
            print(f"      repeated, because {complaint}", flush=True)
            totals["repetitions"] += 1
            continue
        totals["calls"] += len(history)
        return "" if is_linearizable(history) else f"it is not linearizable\n{describe(history)}"
    return complaint


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("home", type=Path)
    parser.add_argument("port", type=int)
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--count", type=int, default=200 if os.environ.get("CR_EXHAUSTIVE") == "1" else len(FAULTS))
    options, totals = parser.parse_args(), Counter[str]()
    with ending_services():
        stage = Stage(options.home, options.port)
        for seed in range(options.first, options.first + options.count):
            if complaint := judge(lambda: stage.record_history(seed), totals):
                print(f"      seed {seed}, fault '{FAULTS[seed % len(FAULTS)]}': {complaint}", flush=True)
                totals["wrong"] += 1
    print(f"      {options.count} histories with {totals['calls']} calls: {totals['wrong']} wrong, "
          f"{totals['repetitions']} repetitions")
    return totals["wrong"] > 0


sys.exit(main())
