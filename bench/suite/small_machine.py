# SPDX-License-Identifier: Apache-2.0
"""A real node whose state is larger than its memory."""
import json
import os
import random
import shutil
import sys
import time
from collections.abc import Callable
from pathlib import Path

from .ageing import found_unequal_pair
from .experiment import FULL, Figures, Rows, Unavailable, experiment, require, run, wait_for
from .memory_limit import memory_limit
from .network import Network, Node

LIMIT_MB = 512
PUTS = 1000  # in a transaction
LOADS = 20  # the transactions of a single one would expire
PATIENCE_SECONDS = 1800


class Meter:
    """The time of a step, and the most memory and disk that a node has taken in it."""

    def __init__(self, node: Node) -> None:
        self.node, self.begin, self.disk = node, time.monotonic(), 0

    def wait(self, what: str, is_done: Callable[[], object]) -> None:
        begin = time.monotonic()
        while not is_done():
            for node in self.node.net.nodes:
                node.net.check_alive(node.name)
            if shutil.disk_usage(".").free < 2e9:
                raise Unavailable("the disk is nearly full; make room, or set RECORDS lower")
            self.disk, waited = max(self.disk, self.node.disk_bytes()), time.monotonic() - begin
            require(waited < PATIENCE_SECONDS, f"not within {PATIENCE_SECONDS} s: {what}")
            time.sleep(min(1, 0.02 + waited / 50))

    def end_step(self, name: str) -> tuple[str, Figures]:
        node = self.node
        node.net.check_alive(node.name)
        require("level=error" not in (log := node.net.log(node.name)), log.partition("level=error")[2][:600])
        figures = {"time, s": time.monotonic() - self.begin, "memory, MB": node.memory_bytes() / 1e6,
                   "disk, MB": max(self.disk, node.disk_bytes()) / 1e6}
        print(f"  {name}:", "; ".join(f"{column} {value:.1f}" for column, value in figures.items()), file=sys.stderr)
        Path(f"/proc/{node.net.processes[node.name].pid}/clear_refs").write_text("5")  # resets the peak
        self.begin, self.disk = time.monotonic(), 0
        return name, figures


def send(meter: Meter, txs: int, options: str) -> None:
    net = meter.node.net
    net.start("load", net.bench(f"--rate max --clients 1 --op-bytes 8 --seconds {PATIENCE_SECONDS} --txs {txs} "
                                + options))
    meter.wait("the load ends", lambda: net.processes["load"].poll() is not None)
    require(net.processes.pop("load").wait() == 0, f"the load has failed: {net.log('load')[-600:]}")
    result = net.check_load(json.loads(net.log("load").splitlines()[-1]))
    require(result["final"] == txs, f"the load has ended early: {result}")


def find_prefixes(node: Node, txs: int) -> list[str]:
    """Each has the records of one transaction. Their keys are bench/RUN/CLIENT/TURN/OPERATION, with a random RUN."""
    keys = [record["key"] for byte in range(256)
            for record in node.get(f"/v1/state?prefix=bench/{byte:02x}&limit=1")["records"]]
    return [f"{key.removesuffix('0/0')}{turn}/" for key in keys if key.endswith("/0/0/0") for turn in range(txs)]


def serve(meter: Meter, who: str, prefixes: list[str]) -> Rows:
    node = meter.node
    for prefix in random.choices(prefixes, k=1000):
        key = f"{prefix}{random.randrange(PUTS)}"
        require(node.fetch(f"/v1/state/{key}"), f"{node.name} does not serve {key}")
    yield meter.end_step(f"{who} serves 1,000 reads")
    for prefix in random.choices(prefixes, k=100):
        keys = [record["key"] for record in node.get(f"/v1/state?prefix={prefix}&limit=100&values=1")["records"]]
        require(keys == sorted(f"{prefix}{put}" for put in range(PUTS))[:100], f"the list of {prefix} is wrong")
    yield meter.end_step(f"{who} serves 100 lists of 100")
    for prefix in random.choices(prefixes, k=10):
        Path("receipt").write_bytes(wait_for("a receipt", lambda: node.fetch(f"/v1/receipts/{prefix}0")))
        require(f"{prefix}0" in run("bin/creto-verify receipt --trust trust"), "the receipt is of another record")
    yield meter.end_step(f"{who} gives 10 receipts")


def has_reached(node: Node, metric: str, commit: int) -> bool:
    return bool(node.fetch("/readyz")) and node.metric(metric, hides_zero=True) >= commit


def newest_snapshot(node: Node) -> int:
    return max((int(path.stem, 16) for path in node.home.glob("data/state/*.snapshot")), default=0)


def sync_peer(peer: Node, commit: int, prefixes: list[str]) -> Rows:
    meter = Meter(peer)
    peer.net.nodes.append(peer)
    peer.start()
    meter.wait("the state sync", lambda: peer.events("state-synced") and has_reached(peer, "executed_index", commit))
    require(int(peer.events("state-synced")[-1]["commit"]) >= commit, "the peer has fetched an older snapshot")
    yield meter.end_step("the peer fetches the state")
    meter.wait("the index of the peer", lambda: peer.fetch("/v1/state?limit=1"))
    yield meter.end_step("the peer builds its index")
    yield from serve(meter, "the peer", prefixes)


@experiment("A node in 512 MB", "step", runs=(1, 1))
def small_machine() -> Rows:
    """One validator has nearly all stake, and its peer starts later. Each is in a control group of 512 MB with its page
    cache. Their settings are the default ones, but the quick form has a snapshot every 10 s. Epochs take 10 s. A
    transaction puts 1,000 new records of 8 bytes, and the kill follows the last one at once. Reads, lists and receipts
    are of random records, one at a time, and `creto-verify` checks each receipt. The time of the snapshot is mostly the
    wait for its period. *Memory* is the peak of the process in that step, and *disk* the most that was seen."""
    txs = max(1, int(os.environ.get("RECORDS", 20e6 if FULL else 2e6)) // LOADS // PUTS)
    settings = {} if FULL else {"CRETO_STORAGE_SNAPSHOT_SECONDS": "10"}
    with (memory_limit("node", LIMIT_MB) as group, memory_limit("peer", LIMIT_MB) as peer_group,
          Network("bin/creto", settings) as net):
        found_unequal_pair(net, "--epoch-time 10s")
        peer, node = net.nodes.pop(), net.nodes[0]
        net.groups = {node.name: group, peer.name: peer_group}
        node.time_start()
        run(f"bin/creto trust new --genesis {net.home}/genesis.json --api {node.url} --out trust")
        meter = Meter(node)
        for load in range(1, LOADS + 1):
            send(meter, txs, f"--ops-per-tx {PUTS} --in-flight 16")
            if load % (LOADS // 4) == 0:
                yield meter.end_step(f"the node grows to {load * txs * PUTS:,} records")
        filled = int(node.metric("executed_index"))
        node.kill()
        node.start()
        meter.wait("the start", lambda: has_reached(node, "executed_index", filled))
        yield meter.end_step("it starts after a kill")
        # A snapshot needs one transaction for 1,024 entries, and an idle network is slow to end an epoch.
        send(meter, LOADS * txs, "--keys 10 --in-flight 512")
        yield meter.end_step(f"it takes {LOADS * txs:,} single puts")
        meter.wait("the index", lambda: has_reached(node, "searchable_index", filled))
        prefixes = find_prefixes(node, txs)
        yield meter.end_step("it completes its index")
        net.start("trickle", net.bench("--rate 2 --clients 1 --keys 1 --seconds 3600 --sign-live"))
        yield from serve(meter, "it", prefixes)
        meter.wait("a snapshot of all records", lambda: newest_snapshot(node) >= filled)
        yield meter.end_step("it has a snapshot of all")
        node.wait_epochs(1)  # for the certificate of the snapshot
        yield from sync_peer(peer, filled, prefixes)
        last = net.put(node)["commit_index"]
        require(net.differences(last, last) == 0, f"safety is violated: the nodes differ in commit {last}")
        yield meter.end_step("the node meanwhile")
