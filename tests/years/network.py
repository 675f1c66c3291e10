# SPDX-License-Identifier: Apache-2.0
"""A network in the current folder, with an economy and epochs of under a second."""
from pathlib import Path

import bed.network
import bed.node
from bed.commands import CRETO, wait_until

STAKE = 100_000
SETTINGS = (f"economy=1,vote_value={STAKE},emission=10000,emission_ms=1s,fee_transaction=7,"
            "idle_delay_us=35000,score_window=8,replace_ms=1s,absent_epochs=3")


class Node(bed.node.Node):
    def __init__(self, number, api_port, p2p_port):
        super().__init__(Path(f"node{number}"), api_port + number, p2p_port + number)
        self.owner = f"owner{number}.key"
        self.prunes = False
        self.backup = None
        self.init("--stake", 1)
        CRETO.run("key", "new", self.owner)

    def reset_configuration(self):
        super().reset_configuration()
        self.configure("storage", "snapshot_seconds = 1", "keep_bytes = 0" if self.prunes else "")


class Network(bed.network.Network):
    """Four members, and at least one standby."""

    def __init__(self, api_port, p2p_port):
        self.ports = (api_port, p2p_port)
        super().__init__([Node(number, *self.ports) for number in range(5)], Path("genesis.json"))
        self.former = []

    def found(self):
        CRETO.run("key", "new", "decider.key")
        CRETO.run("key", "new", "shop.key")
        options = ["--standby", self.nodes[-1].home / "validator.json", "--decider", "decider.key",
                   "--account", "decider.key=1000000000", "--account", "shop.key=1"]
        for node in self.nodes:
            options += ["--owner", f"{node.name}={node.owner}", "--account", f"{node.owner}=1000"]
        self.write_genesis("--chain", "years", "--epoch-rounds", 20, "--epoch-time", 0, "--set", SETTINGS, *options,
                           founders=self.nodes[:-1])
        self.start()
        self.settle()

    def keeper(self):
        """A running node with the whole history."""
        return next(node for node in self.running() if not node.prunes)

    def votes_of(self, node):
        return self.validators().get(node.name, {}).get("stake")

    def members(self):
        validators = self.validators()
        return [node for node in self.running() if validators[node.name]["stake"] > 0]

    def is_whole(self, node, epoch):
        """The guide for incidents waits for this before the next disk may go."""
        status = node.status()
        if status.get("epoch", 0) < epoch or not (status.get("ready") or status.get("following")):
            return False
        has_history = node.prunes or status["first_commit"] == 1
        return has_history and not status.get("lacks_certificates") and not status.get("lacks_cosigner_keys")

    def settle(self):
        epoch = max(wait_until(f"{node.name} answers", node.status)["epoch"] for node in self.nodes)
        for node in self.nodes:
            wait_until(f"{node.name} lacks nothing", lambda node=node: self.is_whole(node, epoch))

    def count_starts(self):
        """A node that has fallen behind starts anew by itself, and its port is closed for a moment."""
        self.settle()
        return sum(node.log.read_text().count("event=started") for node in self.nodes)
