# SPDX-License-Identifier: Apache-2.0
"""The nodes and signers in the folder `live`, their disks, and what their clients were told."""
import contextlib
import json
import os
import shutil
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import bed.network
import bed.node
from bed.commands import CRETO, PATIENCE_S, Service, ending_services, require, stop, wait_until

API_PORT = int(os.environ.get("E2E_API_PORT", 7480))
P2P_PORT = int(os.environ.get("E2E_P2P_PORT", 7500))
LIVE = Path("live")
CLIENT = LIVE / "client.key"


class Node(bed.node.Node):
    def __init__(self, number: int) -> None:
        super().__init__(LIVE / f"v{number}", API_PORT + number, P2P_PORT + number)
        self.backup = self.home / "backup"
        self.key_backup = self.home / "safe"
        self.signer_folder = self.home / "signer"
        self.signer = Service(LIVE / f"signer{number}.log", "signer", "start", self.signer_folder)
        self.has_signer = False
        self.forgets = False  # its history
        self.backed_up = 0  # the last commit of its backup

    def start(self) -> None:
        if self.has_signer:
            self.start_signer()
        super().start()

    def start_signer(self) -> None:
        if not self.signer.runs():
            (self.signer_folder / "socket").unlink(missing_ok=True)
        self.signer.start()
        wait_until("a signer listens", lambda: (self.signer_folder / "socket").exists() or not self.signer.runs())

    def metric(self, name: str) -> int:
        text = self.fetch("/metrics", seconds=PATIENCE_S)
        require(text, f"{self.name} shows no metrics")
        return next(int(line.split()[1]) for line in text.decode().splitlines() if line.startswith(name + " "))

    def field(self, name: str) -> Any:
        """A field of its status, or 0."""
        return self.status().get(name, 0)


@dataclass
class Write:
    key: str
    value: str
    id: str
    commit: int


class Network(bed.network.Network):
    def __init__(self, nodes: list[Node]) -> None:
        super().__init__(nodes, LIVE / "genesis.json")
        self.writes: list[Write] = []  # those that were acknowledged as final
        self.certificates: dict[int, str] = {}  # the origin of each epoch
        self.disks: list[Path] = []

    def stop(self) -> None:
        super().stop()
        stop(*(node.signer for node in self.nodes))

    def try_write(self, node: Node, seconds: int = 10) -> bool:
        key = f"key-{time.time_ns()}"
        value = f"value-of-{key}"
        result = CRETO.attempt("put", key, value, "--key", CLIENT, "--api", node.url, "--timeout", seconds, "--json")
        if result.code == 0:
            answer = json.loads(result.text.splitlines()[0])
            self.writes.append(Write(key, value, answer["id"], answer["commit_index"]))
        return result.code == 0

    def write(self, node: Node) -> None:
        wait_until(f"{node.name} takes a write", lambda: self.try_write(node))

    def pass_epoch(self) -> None:
        epoch = self.get("/v1/node/status")["epoch"] + 1
        for node in self.nodes:
            wait_until(f"{node.name} has the certificate of epoch {epoch}",
                       lambda: node.get("/v1/epochs/latest").get("epoch", 0) >= epoch)

    def note_certificates(self) -> None:
        for epoch in range(2, self.nodes[0].field("epoch") + 1):
            if certificate := self.nodes[0].get(f"/v1/epochs/{epoch}"):
                self.certificates[epoch] = certificate["origin"]

    def mount(self, folder: Path, percent: int) -> None:
        """Moves a folder to a disk of its own, which it fills to this percentage."""
        if folder in self.disks:
            return
        used = sum(path.stat().st_size + 4096 for path in folder.rglob("*"))
        former = folder.rename("former")
        folder.mkdir()
        options = f"mode=700,size={used * 100 // percent},nr_inodes=1000"
        subprocess.run(["mount", "-t", "tmpfs", "-o", options, "none", folder], check=True)
        self.disks.append(folder)
        shutil.copytree(former, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("socket"))
        shutil.rmtree(former)

    @contextlib.contextmanager
    def closing(self) -> Iterator[None]:
        try:
            with ending_services():
                yield
        finally:
            while self.disks:
                subprocess.run(["umount", self.disks.pop()], check=True)
