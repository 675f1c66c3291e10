# SPDX-License-Identifier: Apache-2.0
"""The nodes of one chain, and the procedures that the guides give their operators."""
import json
import shutil
import signal
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from .commands import CRETO, PATIENCE_S, Program, stop, wait_until
from .node import Node


def make_localnet(home: Path, ports: range, program: Program, *options: object) -> list[Node]:
    """Returns the stopped nodes of a new `creto localnet`. Their peers use the ports 20 above."""
    try:
        program.run("localnet", "up", "--home", home, "-n", len(ports), "--api-port", ports[0],
                    "--p2p-port", ports[0] + 20, "--timeout", PATIENCE_S, *options)
    finally:
        program.attempt("localnet", "down", "--home", home)
    return [Node(home / f"node{number}", port, port + 20, program) for number, port in enumerate(ports)]


class Network:
    def __init__(self, nodes: Iterable[Node], genesis: Path, client: Program = CRETO) -> None:
        self.nodes, self.genesis, self.client = list(nodes), genesis, client
        self.recoveries: list[str] = []  # NUMBER:ORIGIN of each

    # ---- starting and stopping ----

    def write_genesis(self, *options: object, founders: Iterable[Node] | None = None) -> None:
        """Gives all nodes a new genesis. By default each is a validator in it."""
        validators = [word for node in (self.nodes if founders is None else founders)
                      for word in ("--validator", node.home / "validator.json")]
        self.nodes[0].program.run("genesis", "new", self.genesis, "--profile", "lan", *validators, *options)
        for node in self.nodes:
            shutil.copy(self.genesis, node.home / "genesis.json")

    def start(self) -> None:
        for node in self.nodes:
            node.start()

    def is_ready(self) -> bool:
        return all(node.is_ready() for node in self.nodes)

    def up(self) -> None:
        self.start()
        wait_until("all nodes are ready", self.is_ready)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        stop(*self.nodes, how=how)

    # ---- asking ----

    def running(self) -> list[Node]:
        return [node for node in self.nodes if node.runs()]

    def urls(self) -> str:
        return ",".join(node.url for node in self.running())

    def ask(self, *words: object) -> str:
        """Runs a command of a client that names all running nodes."""
        return self.client.run(*words, "--api", self.urls())

    def keeper(self) -> Node:
        """The node that is asked about the chain."""
        return self.running()[0]

    def get(self, path: str) -> dict[str, Any]:
        return wait_until(f"a node answers {path}", lambda: self.keeper().get(path))

    def validators(self) -> dict[str, dict[str, Any]]:
        return {row["name"]: row for row in self.get("/v1/validators")["validators"]}

    def pass_epochs(self, count: int = 1) -> dict[str, Any]:
        """Returns the certificate of the last epoch that has begun meanwhile."""
        return self.get(f"/v1/epochs/{self.get('/v1/node/status')['epoch'] + count}")

    # ---- procedures ----

    def rotate(self, node: Node, *options: object) -> None:
        """Replaces both keys of a validator, which takes the end of an epoch."""
        before: str = self.validators()[node.name]["signer"]
        self.ask("validator", "rotate", "--home", node.home, *options)
        wait_until(f"the new keys of {node.name} count", lambda: before != str(self.validators()[node.name]["signer"]))
        self.pass_epochs()

    def introduce(self, node: Node) -> None:
        """Gives a stopped node without data a trusted epoch, and the present keys of its peers."""
        proof = node.home.with_name("epochs.json")
        proof.unlink(missing_ok=True)
        node.configure("node", "trusted_epoch = {epoch}:{origin}".format(**self.get("/v1/epochs/latest")))
        wait_until("the certificates are complete", lambda: self.client.attempt(
            "epoch", "show", "--proof", "--out", proof, "--api", self.keeper().url).code == 0)
        node.run("init", "--epochs", proof)

    def replace_disk(self, node: Node) -> None:
        """The node is stopped afterwards."""
        node.stop()
        node.lose_disk()
        self.introduce(node)

    def restore(self, node: Node, backup: Path) -> None:
        """The node loses its disk, and starts from a folder of `creto backup new`."""
        self.replace_disk(node)
        node.run("backup", "restore", backup)
        node.start()

    def prune(self, node: Node) -> None:
        """The node starts without history, and keeps none."""
        node.configure("storage", "keep_bytes = 0")
        self.replace_disk(node)
        node.start()

    def recover(self, author: Node) -> str:
        """Continues the chain from the author's last commit. All nodes must be stopped, and stay so."""
        manifest = author.home.with_name(f"manifest{len(self.recoveries)}.json")
        author.run("recover", "new", manifest)
        trusted = "{epoch}:{origin}".format(**json.loads(author.run("recover", "show", manifest, "--json")))
        members = {row["name"] for row in json.loads(manifest.read_text())["validators"] if row["stake"] > 0}
        for node in self.nodes:
            if node.name in members:
                node.run("recover", "sign", manifest, "--trusted", trusted)
        for node in self.nodes:
            node.run("recover", "apply", manifest, "--trusted", trusted)
        self.recoveries.append(trusted)
        return trusted

    def recover_from(self, author: Node, backup: Path) -> str:
        """All nodes lose their data, and only this backup is left. They are stopped afterwards."""
        self.stop()
        for node in self.nodes:
            shutil.rmtree(node.home / "data")
        author.run("backup", "restore", backup)
        return self.recover(author)
