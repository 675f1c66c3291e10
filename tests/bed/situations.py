# SPDX-License-Identifier: Apache-2.0
"""What can have happened to a network. A new situation is one function here.

The function gets four running validators with short epochs, and a client that may write. It calls `meanwhile` once,
after its backups and before its event. It returns when all nodes serve again, and it has verified the situation.
"""
import json
import os
import shutil
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from .commands import CRETO, PATIENCE_S, Fault, Program, happens, require, wait_until
from .network import Network
from .node import Node

Meanwhile = Callable[[], None]
Happen = Callable[[Network, Meanwhile], None]
LAST_RELEASE = Program(Path(os.environ.get("CRETO_LAST_RELEASE", "CRETO_LAST_RELEASE is not set")))


@dataclass(frozen=True)
class Situation:
    happen: Happen
    founder: Program  # creates the network, and runs its nodes


SITUATIONS: dict[str, Situation] = {}


def situation(founder: Program = CRETO) -> Callable[[Happen], Happen]:
    def enter(happen: Happen) -> Happen:
        SITUATIONS[happen.__name__] = Situation(happen, founder)
        return happen
    return enter


# ---- steps ----

def write_mark(network: Network) -> int:
    """Returns the commit of a new transaction."""
    return int(json.loads(network.ask("put", "situation", "mark", "--new", "--json"))["commit_index"])


def back_up(node: Node, commit: int) -> Path:
    """The backup contains at least this commit."""
    folder = node.home.with_name(f"{node.name}.backup")
    wait_until(f"{node.name} has a backup", lambda: node.program.attempt(
        "backup", "new", folder, "--home", node.home).code == 0 and last_commit_of(folder) >= commit)
    return folder


def last_commit_of(backup: Path) -> int:
    return int(json.loads((backup / "manifest.json").read_text())["commit"])


def await_whole(node: Node, has_history: bool = True) -> None:
    """The guide for incidents waits for this before the next disk is replaced."""
    def is_whole() -> bool:
        status = node.status()
        lacks = status.get("lacks_certificates") or status.get("lacks_cosigner_keys")
        if not status.get("ready") or lacks or (has_history and status["first_commit"] != 1):
            return False
        return bool(node.get("/v1/state?limit=1"))  # the index has caught up
    if not happens(is_whole, PATIENCE_S):
        raise Fault(f"{node.name} still lacks something: {node.status()}")


def keys_of(node: Node) -> set[bytes]:
    return {(node.home / "keys" / name).read_bytes() for name in ("consensus.key", "transport.key")}


def rotate_all(network: Network) -> None:
    for node in network.nodes:
        before = keys_of(node)
        network.rotate(node)
        wait_until(f"{node.name} uses other keys", lambda: keys_of(node).isdisjoint(before))


def prune(network: Network, nodes: list[Node]) -> None:
    mark = write_mark(network)
    for node in network.nodes:
        node.stop()
        node.configure("storage", "snapshot_seconds = 1")
        network.up()
    network.pass_epochs(4)  # a new node fetches one of the last two snapshots
    for node in nodes:
        network.prune(node)
        await_whole(node, has_history=False)
    for node in network.nodes:
        has_mark = bool(node.get(f"/v1/commits?from={mark}&limit=1"))
        require(has_mark == (node not in nodes), f"{node.name} begins at commit {node.status()['first_commit']}")


# ---- situations ----

@situation()
def plain(network: Network, meanwhile: Meanwhile) -> None:
    """Nothing happens. The other situations are compared with this one."""
    meanwhile()


@situation()
def rotated(network: Network, meanwhile: Meanwhile) -> None:
    """All validators replace their keys."""
    meanwhile()
    rotate_all(network)


@situation()
def restored(network: Network, meanwhile: Meanwhile) -> None:
    """One node after the other loses its disk, and starts from a backup that lacks the last transactions."""
    mark = write_mark(network)
    backups = [back_up(node, mark) for node in network.nodes]
    meanwhile()
    network.pass_epochs()
    mark = write_mark(network)
    for node, backup in zip(network.nodes, backups):
        require(last_commit_of(backup) < mark, f"the backup of {node.name} lacks nothing")
        (stain := node.home / "data/stain").touch()
        network.restore(node, backup)
        await_whole(node)
        require(not stain.exists(), f"{node.name} has kept its disk")


@situation()
def restored_after_rotation(network: Network, meanwhile: Meanwhile) -> None:
    """The first node loses its whole folder. The backup of its keys is newer than the backup of its data."""
    node = network.nodes[0]
    backup, former_keys = back_up(node, write_mark(network)), keys_of(node)
    meanwhile()
    rotate_all(network)
    node.run("key", "backup", safe := node.home.with_name("safe"))
    node.stop()
    shutil.rmtree(node.home)
    node.run("key", "restore", safe)
    node.run("backup", "restore", backup)
    network.introduce(node)
    node.start()
    await_whole(node)
    require(keys_of(node).isdisjoint(former_keys), f"{node.name} has the keys of the older backup")


@situation()
def recovered(network: Network, meanwhile: Meanwhile) -> None:
    """All nodes lose their data, and the chain continues from one backup. What happens meanwhile is lost."""
    backup = back_up(network.nodes[0], write_mark(network))
    meanwhile()
    network.ask("put", "situation", "lost")
    network.recover_from(network.nodes[0], backup)
    network.start()
    for node in network.nodes:
        await_whole(node)
    require(network.ask("get", "situation").strip() == "mark", "the recovery has lost nothing")


@situation()
def pruned(network: Network, meanwhile: Meanwhile) -> None:
    """No node has the history."""
    meanwhile()
    prune(network, network.nodes)


@situation()
def half_pruned(network: Network, meanwhile: Meanwhile) -> None:
    """The two nodes that clients ask first have no history. The others are just enough for an answer."""
    meanwhile()
    prune(network, network.nodes[:2])


@situation(founder=LAST_RELEASE)
def last_release(network: Network, meanwhile: Meanwhile) -> None:
    """Only the clients are new."""
    meanwhile()
    for node in network.nodes:
        runs = Path(f"/proc/{node.process and node.process.pid}/exe")
        require(runs.samefile(LAST_RELEASE.path) and not runs.samefile(CRETO.path), f"{node.name} is not old")
