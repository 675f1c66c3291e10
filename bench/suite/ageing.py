# SPDX-License-Identifier: Apache-2.0
"""What an operator's tasks cost on a young chain and on an old one, and how a daily backup grows."""
import json
import statistics
import time
from collections.abc import Callable
from fnmatch import fnmatch
from pathlib import Path

from .experiment import FULL, Rows, experiment, ms_since, require, run, wait_for
from .network import Network, Node, network

DAY, YEAR = 144, 52560  # epochs of the profile lan
ENTRIES_OF_EPOCH = 3
OPEN_ORDERS = 100
SHORT_LOG = {"CRETO_STORAGE_LOG_BYTES": "0", "CRETO_STORAGE_SNAPSHOT_SECONDS": "2"}


def found_unequal_pair(net: Network, options: str, **parameters: int) -> None:
    """Node 0 has a quorum alone."""
    net.found(2, 0, "127.0.0.1", f"--profile lan {options} --set absent_epochs=0")
    path = net.home / "genesis.json"
    genesis = json.loads(path.read_text())
    genesis["parameters"] |= parameters
    for validator in genesis["validators"]:
        validator["stake"] = 1000 if validator["name"] == "node0" else 1
    path.write_text(json.dumps(genesis, separators=(",", ":")) + "\n")


def found(net: Network) -> None:
    """Epochs take a few milliseconds."""
    found_unequal_pair(net, "--epoch-rounds 8 --epoch-time 0", round_delay_us=500, idle_delay_us=1000)


def submit(net: Network, operations: list[dict[str, str]]) -> None:
    Path("operations").write_text(json.dumps(operations))
    run(f"{net.creto} tx submit operations --key {net.home}/client.key --api {net.nodes[0].url}")


def grow(net: Network, epochs: int, filler: int) -> None:
    """An application opens and closes four orders in each epoch. In the end the same orders are open at any age."""
    node, other = net.nodes
    node.start()
    other.time_start()
    for first in range(0, 4 * epochs, 1000):
        keys = [f"order/{number:08}" for number in range(first, first + 1000)]
        submit(net, [{"op": "put", "key": key, "value": "x"} for key in keys])
        submit(net, [{"op": "delete", "key": key} for key in keys])
        wait_for("250 epochs", lambda: node.status("epoch") >= first // 4 + 250)
    for first in range(0, filler, 1000):
        submit(net, [{"op": "put", "key": f"filler/{first + number}", "value": "x"} for number in range(1000)])
    submit(net, [{"op": "put", "key": f"order/z{number}", "value": "x"} for number in range(OPEN_ORDERS)])
    net.kill(node.name, other.name)


def list_orders(node: Node) -> None:
    page = node.get(f"/v1/state?prefix=order/&limit={OPEN_ORDERS}")
    count = len(page["records"])
    while count < OPEN_ORDERS:
        page = node.get(f"/v1/state?cursor={page['next']}")
        count += len(page["records"])


def come_back(node: Node, commit: int) -> None:
    node.start()
    wait_for(f"{node.name} has commit {commit}", lambda: node.status() >= commit)
    list_orders(node)


def prune_beyond(net: Network, commit: int) -> None:
    """Only whole segments leave the log, so it needs a load."""
    while not any(int(event["first_commit"]) > commit for event in net.nodes[0].events("pruned")):
        submit(net, [{"op": "put", "key": f"ballast/{number}", "value": "x" * 4000} for number in range(50)])


def timed(task: Callable[[], object]) -> float:
    begin = time.monotonic()
    task()
    return ms_since(begin)


def tasks(net: Network) -> dict[str, float]:
    """Begins and ends with both nodes stopped."""
    node, other = net.nodes
    backup = f"{net.creto} backup new {net.home}/backup --home {node.home}"
    begin = time.monotonic()
    figures = {"start, ms": node.time_start()}
    list_orders(node)
    figures["start and the first list, ms"] = ms_since(begin)
    figures["epochs at the start"] = node.status("epoch")
    figures["list, ms"] = statistics.median(timed(lambda: list_orders(node)) for _ in range(20))
    run(backup)
    node.wait_epochs(DAY)
    figures["daily backup, ms"] = timed(lambda: run(backup))
    come_back(other, node.status())
    wait_for("it has the history", lambda: other.status("first_commit") == 1)
    other.kill()
    node.wait_epochs(DAY)
    figures["return after a day, ms"] = timed(lambda: come_back(other, node.status()))
    other.kill()
    prune_beyond(net, node.status())
    figures["return by a snapshot, ms"] = timed(lambda: come_back(other, node.status()))
    require(other.events("state-synced"), "it has returned without a snapshot")
    figures["epochs at the end"] = node.status("epoch")
    net.kill(node.name, other.name)
    return figures


def tasks_when_young(age: int) -> dict[str, float]:
    """The tasks take some thousand epochs, so each turn needs a new chain."""
    with Network("bin/creto", SHORT_LOG) as net:
        found(net)
        grow(net, age // 60, ENTRIES_OF_EPOCH * age)
        return tasks(net)


@experiment("Ten times the age", "chain", runs=(1, 1), on_request=True)
def old_age() -> Rows:
    """Two chains, one of them with ten times the epochs and deleted records, or more. The full form has the epochs of
    a year. Each epoch leaves three entries in the state, so the young chain gets as many records more. One validator
    has nearly all stake, and the other one is away. A start follows a SIGKILL, and ends when the node is ready. A
    return ends when the node has executed what it has missed, and answers the list. Each figure is the median of
    three."""
    age = YEAR if FULL else 14000
    with Network("bin/creto", SHORT_LOG, shift=10) as old:
        found(old)
        grow(old, age, 0)
        turns = [(tasks_when_young(age), tasks(old)) for _ in range(3)]
    for name, runs in zip(("young", "old"), zip(*turns)):
        yield name, {column: statistics.median(figures[column] for figures in runs) for column in runs[0]}


def backup_parts(folder: Path) -> dict[str, int]:
    files = json.loads((folder / "manifest.json").read_text())["files"]
    kinds = {"log": "log/*", "certificates": "epochs", "rows": "*.run", "entries": "*.dat", "pages": "*.pages",
             "saved index": "*.tree"}
    parts = {kind: sum(file["bytes"] for file in files if fnmatch(file["name"], name)) for kind, name in kinds.items()}
    return parts | {"history": sum(file.stat().st_size for file in folder.glob("history/*.piece"))}


@experiment("Growth of a backup", "part", runs=(1, 1), on_request=True)
def backup_growth() -> Rows:
    """One of four validators is backed up seven times, every five minutes, and epochs are as long. One transaction a
    second puts 128 bytes into a new record. The growth from the second backup on is scaled to a day. Log and entries
    do not go on like that: the backup has only the newest segments, and the node compacts its entries."""
    period, sizes = 300, []
    with network(genesis=f"--profile lan --epoch-time {period}s", shift=20) as net:
        with net.under_load("--rate 1 --clients 1 --op-bytes 128 --keys 1000000000", 7 * period + 30):
            begin = time.monotonic()
            for number in range(1, 8):
                time.sleep(begin + number * period + 20 - time.monotonic())
                run(f"{net.creto} backup new {net.home}/backup --home {net.nodes[0].home}")
                sizes.append(backup_parts(net.home / "backup"))
    for part, last in sizes[-1].items():
        yield part, {"growth in a day, MB": (last - sizes[1][part]) * 86400 / (5 * period) / 1e6,
                     "largest, MB": max(size[part] for size in sizes) / 1e6}
