# SPDX-License-Identifier: Apache-2.0
"""Real nodes and signers in the folder `live`, and what their clients were told."""
from __future__ import annotations

import http.client
import json
import os
import shutil
import subprocess
import time
import urllib.request
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Callable

CRETO = Path(os.environ["CRETO_BIN_DIR"]).absolute() / "creto"
API_PORT = int(os.environ.get("E2E_API_PORT", 7480))
P2P_PORT = int(os.environ.get("E2E_P2P_PORT", 7500))
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
LIVE = Path("live")
CLIENT = LIVE / "client.key"
TIMEOUT_S = 240  # of a step that must succeed


class Fault(Exception):
    """The product has done something wrong."""


@dataclass
class Result:
    code: int
    text: str


def attempt(*words: object) -> Result:
    done = subprocess.run([CRETO, *map(str, words)], timeout=TIMEOUT_S, text=True, errors="replace",
                          stdin=subprocess.DEVNULL, capture_output=True)
    if done.returncode < 0:
        raise Fault(f"{words} crashes: {done.stderr}")
    return Result(done.returncode, done.stdout + done.stderr)


def creto(*words: object) -> str:
    result = attempt(*words)
    if result.code != 0:
        raise Fault(f"creto {' '.join(map(str, words))} exits with {result.code}: {result.text}")
    return result.text


def happens(condition: Callable[[], Any], seconds: float) -> bool:
    until = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > until:
            return False
        time.sleep(0.1)
    return True


def wait_until(what: str, condition: Callable[[], Any]) -> None:
    if not happens(condition, TIMEOUT_S):
        raise Fault(f"waited in vain until {what}")


class Service:
    def __init__(self, name: str, *words: object) -> None:
        self.command = [CRETO, *map(str, words)]
        self.log = LIVE / f"{name}.log"
        self.process: subprocess.Popen | None = None

    def runs(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def start(self) -> None:
        if not self.runs():
            with self.log.open("w") as log:
                self.process = subprocess.Popen(self.command, stdout=log, stderr=log)

    def complaints(self) -> str:
        """Since its last start, the newest first."""
        lines = self.log.read_text(errors="replace").splitlines() if self.log.exists() else []
        return "\n".join(line for line in reversed(lines) if "level=info" not in line)


def stop(*services: Service) -> None:
    processes = [service.process for service in services if service.runs()]
    for process in processes:
        process.terminate()
    for process in processes:
        process.wait(TIMEOUT_S)
    for service in services:
        service.process = None


class Node(Service):
    def __init__(self, number: int) -> None:
        self.name = f"v{number}"
        self.home = LIVE / self.name
        super().__init__(self.name, "start", "--home", self.home)
        self.api = f"127.0.0.1:{API_PORT + number}"
        self.p2p = f"127.0.0.1:{P2P_PORT + number}"
        self.url = f"http://{self.api}"
        self.backup = self.home / "backup"
        self.key_backup = self.home / "safe"
        self.signer_folder = self.home / "signer"
        self.signer = Service(f"signer{number}", "signer", "start", self.signer_folder)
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

    def run(self, *words: object) -> str:
        return creto(*words, "--home", self.home)

    def configure(self, section: str, line: str) -> None:
        with (self.home / "creto.conf").open("a") as file:
            file.write(f"[{section}]\n{line}\n")

    def get(self, path: str) -> dict:
        """An empty answer stands for any failure."""
        try:
            return json.load(OPENER.open(self.url + path, timeout=10))
        except (OSError, ValueError, http.client.HTTPException):
            return {}

    def metric(self, name: str) -> int:
        lines = OPENER.open(self.url + "/metrics", timeout=TIMEOUT_S).read().decode().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(name + " "))

    def status(self, member: str) -> Any:
        return self.get("/v1/node/status").get(member, 0)


@dataclass
class Write:
    key: str
    value: str
    id: str
    commit: int


@dataclass
class Network:
    nodes: list[Node]
    writes: list[Write] = field(default_factory=list)  # those that were acknowledged as final
    certificates: dict[int, str] = field(default_factory=dict)  # the origin of each epoch
    disks: list[Path] = field(default_factory=list)

    def start(self) -> None:
        for node in self.nodes:
            node.start()

    def is_ready(self) -> bool:
        return all(node.status("ready") for node in self.nodes)

    def up(self) -> None:
        self.start()
        wait_until("all nodes are ready", self.is_ready)

    def stop(self) -> None:
        stop(*self.nodes)
        stop(*(node.signer for node in self.nodes))

    def try_write(self, node: Node, seconds: int = 10) -> bool:
        key = f"key-{time.time_ns()}"
        value = f"value-of-{key}"
        result = attempt("put", key, value, "--key", CLIENT, "--api", node.url, "--timeout", seconds, "--json")
        if result.code == 0:
            answer = json.loads(result.text.splitlines()[0])
            self.writes.append(Write(key, value, answer["id"], answer["commit_index"]))
        return result.code == 0

    def write(self, node: Node) -> None:
        wait_until(f"{node.name} takes a write", lambda: self.try_write(node))

    def pass_epoch(self) -> None:
        wait_until("a node answers", lambda: self.nodes[0].status("epoch"))
        epoch = self.nodes[0].status("epoch") + 1
        for node in self.nodes:
            wait_until(f"{node.name} has the certificate of epoch {epoch}",
                       lambda: node.get("/v1/epochs/latest").get("epoch", 0) >= epoch)

    def note_certificates(self) -> None:
        for epoch in range(2, self.nodes[0].status("epoch") + 1):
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

    def close(self) -> None:
        for service in self.nodes + [node.signer for node in self.nodes]:
            if service.runs():
                service.process.kill()
                service.process.wait()
        while self.disks:
            subprocess.run(["umount", self.disks.pop()], check=True)
