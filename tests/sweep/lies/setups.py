# SPDX-License-Identifier: Apache-2.0
"""The networks on which nodes lie, and how clients name them."""
import json
import shutil
import signal
from dataclasses import dataclass
from pathlib import Path

from bed.commands import wait_until
from bed.node import Node
from bed.proxy import Answer, Request
from world import NODES, Network, World, commit_of, shared

from .fronts import Fronts

PORTS = 40  # of a stage


class Stage(World):
    """One validator behind four fronts."""
    stakes: tuple[int, ...] = (1,)
    left_out = "command: context "  # a pattern of scenarios; a context has only one URL for a validator
    abandoned_port = 0

    # Of the present run:
    network: Network
    commit_before = 0
    are_old = False
    context = ""

    def __init__(self, folder: Path, port: int, fronts: Fronts) -> None:
        super().__init__(folder, port)
        self.proxy = fronts
        self.past: dict[tuple[int, str], Answer] = {}

    def front(self, ports: range) -> str:
        return self.proxy.add_node(*ports)

    def is_worn(self) -> bool:
        """Scenarios add validators, of which a chain takes 128."""
        return any(len(each.get("/v1/validators")["validators"]) > 40 or commit_of(each.port) > 20_000
                   for each in self.networks)

    def remember(self, network: Network, *paths: str) -> None:
        for path in paths:
            self.past[network.port, path] = Request(network.port, "GET", path, {"Prefer": "wait=60, writer"}).forward()

    def before_change(self, network: Network, key: str) -> None:
        self.remember(network, *(f"/v1/{route}/{key}" for route in ("state", "history", "receipts", "proofs")),
                      f"/v1/state?prefix={key.rpartition('/')[0]}/", f"/v1/proofs?keys={key.encode().hex()}")

    def found_net(self) -> Network:
        network = self.found("net", self.port + 4, ",token_decimals=2", self.stakes)
        self.remember(network, "/v1/node/status", "/tlog/checkpoint")
        self.past[network.port, "/v1/epochs/latest"] = Request(network.port, "GET", "/v1/epochs/2", {}).forward()
        self.keep(network.trust.read_text() + json.dumps(network.get("/v1/validators")))
        return network

    @shared
    def net(self) -> Network:
        return self.found_net()

    @shared
    def network_file(self) -> Path:
        nodes = [{"name": f"node{number}", "url": url} for number, url in enumerate(self.net.proxy.split(","))]
        return self.file({"format": "creto-network-1", "nodes": nodes, "genesis": self.net.genesis.read_text(),
                          "trust": json.loads(self.net.trust.read_text())})

    @shared
    def own_id(self) -> str:
        return self.keep(self.json(f"key show {self.net.key}")["account"])

    @shared
    def saver(self) -> Path:
        key = self.account()
        account = self.keep(self.json(f"key show {key}")["account"])
        self.remember(self.net, *(f"/v1/accounts/{account}{end}" for end in ("", "/receipt", "/transactions")))
        self.keep(self.do(f"transfer {key} 10.50"))
        return key

    @shared
    def saver_id(self) -> str:
        return self.json(f"key show {self.saver}")["account"]

    @shared
    def collection(self) -> Path:
        """The liars know an older value, and a head that has a reader who was removed since."""
        path = self.new_collection(self.shop)
        self.do(f"put {path.name}/1 former --seal {path}")
        for record in self.net.get(f"/v1/state?prefix={path.name}/")["records"]:
            self.before_change(self.net, record["key"])
        self.do(f"seal remove {path} {self.shop}")
        self.do(f"put {path.name}/1 secret --seal {path}")
        return path


class Seven(Stage):
    """The two liars have 3 of 10, which is all that the chain tolerates."""
    stakes = (2, 1, 1, 1, 1, 2, 2)
    left_out = "command: epoch show, a proof"  # honest nodes have different votes


class Recovered(Stage):
    """A copy of the validator has recovered the chain, and the original goes on with the abandoned branch."""
    left_out = f"{Stage.left_out}|trust new|service"  # they need --trusted, or an epoch that has ended since

    def found_net(self) -> Network:
        network = super().found_net()
        home, original = network.home, self.folder / "abandoned"
        self.abandoned_port = network.port + 1
        network.stop()
        shutil.copytree(home.rename(original), home)
        network.recover(network.nodes[0])
        network.up()
        network.do(f"trust update {network.trust} --genesis {network.genesis} {network.trusted()}")
        self.abandoned = Node(original / "node0", self.abandoned_port, self.abandoned_port + 20, NODES)
        self.abandoned.words += ("--set", f"api.listen=127.0.0.1:{self.abandoned.port}",
                                 "--set", f"p2p.listen=127.0.0.1:{self.abandoned.p2p_port}")
        self.abandoned.start()
        write = f"put invoice/1 abandoned --api {self.abandoned.url}"
        wait_until("the abandoned branch takes a write", lambda: network.run(write).code == 0)
        return network

    def close(self) -> None:
        super().close()
        if "abandoned" in vars(self):
            self.abandoned.stop(signal.SIGKILL)


@dataclass(frozen=True)
class Setup:
    name: str
    stage: type[Stage]
    are_old: bool = False
    has_context: bool = False
    first_liar: int = 0


SETUPS = (
    Setup("four", Stage),
    Setup("second", Stage, first_liar=1),
    Setup("old", Stage, are_old=True),
    Setup("seven", Seven),
    Setup("context", Seven, has_context=True),
    Setup("recovered", Recovered),
)
