# SPDX-License-Identifier: Apache-2.0
"""large_vertices.py hoard|mixed FOLDER PORT: real validators with large vertices, for large_vertices.sh."""
import os
import re
import sys
from pathlib import Path

from bed.commands import BIN, CRETO, Program, Service, ending_services, require, wait_until
from bed.network import Network, make_localnet
from bed.node import Node

MIB = 1024 * 1024
LARGE_PUTS = ("--ops-per-tx", 15, "--op-bytes", 8192, "--rewrite", 1, "--clients", 4)


def metric(node: Node, name: str) -> float:
    """The sum over all labels."""
    text = wait_until(f"{node.name} answers", lambda: node.fetch("/metrics")).decode()
    return sum(float(value) for value in re.findall(rf"^{name}(?:{{.*}})? (\S+)$", text, re.MULTILINE))


def watch_hoard(correct: list[Node], load: Service) -> tuple[Node, float]:
    """Waits until a node has got 100 MiB. Returns that victim, and the largest part that another node has got."""
    before = {node: metric(node, "creto_log_bytes_total") for node in correct}

    def logged_mib(node: Node) -> float:
        return (metric(node, "creto_log_bytes_total") - before[node]) / MIB

    def has_victim() -> bool:
        load.start()  # again, if it has ended
        return max(map(logged_mib, correct)) > 100

    wait_until("one node has got the vertices", has_victim)
    *others, victim = sorted(correct, key=logged_mib)
    return victim, max(map(logged_mib, others)) / logged_mib(victim)


def hoard(network: Network) -> None:
    """The liar's transactions never become final, so it fills one vertex after another with them."""
    *correct, liar = network.nodes
    trigger = liar.home / "data/hoard"
    liar.program = Program(BIN / "creto-byz", {**os.environ, "BYZ_STRATEGY": "hoard", "BYZ_TRIGGER": str(trigger)})
    network.up()
    trigger.touch()
    wait_until("the liar hoards", lambda: "hoards" in liar.read_last_run())
    key = liar.home.with_name("client.key")  # a new key would never be registered
    load = Service(liar.home / "bench.log", "bench", "--api", liar.url, "--key", key, "--rate", "max",
                   "--in-flight", 128, "--txs", 1000, "--seconds", 200, *LARGE_PUTS)

    # While a correct node starves on a busy machine, the quorum needs the liar, and its vertices are rightly passed on.
    for _ in range(3):
        victim, part = watch_hoard(correct, load)
        if part < 0.5:
            break
    require(part < 0.5, f"another node has got {part:.0%} of what {victim.name} was shown")
    CRETO.run("put", "heard", "yes", "--key", key, "--api", victim.url)


def mixed(network: Network) -> None:
    """Two nodes run the last release. All clients use one node of each kind in turn, and then all nodes."""
    for node in network.nodes[2:]:
        node.program = Program(Path(os.environ["CRETO_LAST_RELEASE"]))
    network.up()
    for urls in (network.nodes[0].url, network.nodes[3].url, network.urls()):
        CRETO.run("bench", "--api", urls, "--rate", "max", "--in-flight", 4, "--txs", 100, "--seconds", 200,
                  *LARGE_PUTS)
    newest = max(node.status()["commit_index"] for node in network.nodes)
    for node in network.nodes:
        wait_until(f"{node.name} has all commits", lambda: node.status().get("commit_index", 0) >= newest)
        text = wait_until(f"{node.name} answers", lambda: node.fetch("/metrics")).decode()
        require('reason="bad-frame"' not in text, f"{node.name} has got a message that it does not know")


def main(name: str, folder: str, port: str) -> None:
    home = Path(folder)
    nodes = make_localnet(home, range(int(port), int(port) + 4), CRETO)
    with ending_services():
        {"hoard": hoard, "mixed": mixed}[name](Network(nodes, home / "genesis.json"))


main(*sys.argv[1:])
