# SPDX-License-Identifier: Apache-2.0
"""The nodes and commands of a life, in the current folder. They share a clock that can be set ahead."""
import contextlib
import json
import os
import shutil
import time
from collections.abc import Iterator
from pathlib import Path

import bed.network
import bed.node
from bed.commands import BIN, CRETO, PATIENCE_S, Program, Result, Service, require, wait_until


def note(text: str) -> None:
    with open("life.log", "a") as log:
        print(time.strftime("%T"), text.rstrip(), file=log)


class RepeatingProgram(Program):
    """Repeats a command while its outcome is unknown, as the help says. Each attempt is noted."""

    def attempt_once(self, *words: object) -> Result:
        result = super().attempt(*words)
        note(f"{self.spell(*words)}: {result.code} {result.messages}")
        return result

    def attempt(self, *words: object) -> Result:
        def conclude() -> Result | None:
            result = self.attempt_once(*words)
            return None if result.code == 5 else result

        return wait_until(f"'{words[0]} {words[1]}' has an outcome", conclude, 0.5)


def with_clock(folder: Path = Path("."), path: Path = CRETO.path) -> RepeatingProgram:
    """The program obeys the files `clock-s` and `sync-ms` in this folder."""
    return RepeatingProgram(path, {"LD_LIBRARY_PATH": str(BIN), "LD_PRELOAD": "inject.so",
                                   "INJECT_FOLDER": str(folder), "HOME": os.getcwd()})


def set_clock(ahead_s: int) -> None:
    """A node follows at its next start."""
    Path("clock-s.new").write_text(str(ahead_s))
    os.replace("clock-s.new", "clock-s")


def spawn(name: str, *words: object, path: Path = CRETO.path) -> Service:
    note(f"{name} starts: {' '.join(map(str, words))}")
    service = Service(Path(f"{name}.log"), *words, program=with_clock(path=path))
    service.start()
    return service


class Node(bed.node.Node):
    """It takes two ports."""

    def __init__(self, home: Path, port: int) -> None:
        super().__init__(home, port, port + 1, with_clock(home))

    def start(self) -> None:
        note(f"{self.name} starts")
        shutil.copy("clock-s", self.home)
        super().start()

    def ask(self, path: str, body: str | None = None) -> dict:
        def fetch() -> bytes | None:
            require(self.runs(), f"{self.name} has exited with {self.process.returncode}")
            return self.fetch(path, body and body.encode(), PATIENCE_S)

        return json.loads(wait_until(f"{self.name} answers {path}", fetch))

    def status(self) -> dict:
        return self.ask("/v1/node/status")


class Network(bed.network.Network):
    """Its nodes keep no history, and sync no disk."""

    def __init__(self, name: str, size: int, port: int, *options: object) -> None:
        super().__init__([Node(Path(f"{name}{number}"), port + 2 * number) for number in range(size)],
                         Path(f"{name}.json"), with_clock())
        for node in self.nodes:
            node.init()
            node.configure("recorder", "bytes = 0")
            node.configure("storage", "snapshot_seconds = 1", "keep_bytes = 0")
            (node.home / "sync-ms").write_text("0")
        self.write_genesis("--chain", name, "--decider", "admin.key", "--epoch-time", 0,
                           "--set", "absent_epochs=0,unbonding_ms=21d", *options)
        self.up()

    @property
    def first(self) -> Node:
        return self.nodes[0]

    def urls(self) -> str:
        """Also those of stopped nodes."""
        return ",".join(node.url for node in self.nodes)

    def send(self, signer: str, *words: object) -> dict:
        """Returns the outcome, which all nodes have by then."""
        outcome = self.client.json(*words, "--key", f"{signer}.key", "--api", self.first.url)
        for node in self.nodes[1:]:
            node.ask(f"/v1/state?limit=1&values=0&at={outcome['commit_index']}")
        return outcome

    def next_epoch(self) -> dict:
        """The certificate of an epoch that begins after this call."""
        return self.first.ask(f"/v1/epochs/{self.first.ask('/v1/settings')['epoch'] + 1}")

    @contextlib.contextmanager
    def fork(self) -> Iterator[None]:
        """Copies of the nodes run in their place. Afterwards the nodes are stopped, and know nothing of that."""
        self.stop()
        originals = self.nodes
        self.nodes = [Node(shutil.copytree(node.home, Path(f"{node.name}.copy")), node.port) for node in originals]
        for node in self.nodes:
            node.run("guard", "adopt")
        self.up()
        yield
        self.stop()
        for node in self.nodes:
            shutil.rmtree(node.home)
        self.nodes = originals
