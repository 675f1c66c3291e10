# SPDX-License-Identifier: Apache-2.0
"""Real nodes and commands in the current folder. They share a clock that can be set ahead, and sync no disk."""
import contextlib
import http.client
import json
import os
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

BIN = Path(os.environ["CRETO_BIN_DIR"]).absolute()
CRETO = BIN / "creto"
PATIENCE_S = int(os.environ.get("PATIENCE_S", 180))
processes: list[subprocess.Popen] = []


class Wrong(Exception):
    """The life does not hold."""


def require(fact: object, complaint: str) -> None:
    if not fact:
        raise Wrong(complaint)


def wait_until(what: str, condition: Callable[[], Any], pause_s: float = 0.1) -> Any:
    until = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        require(time.monotonic() < until, f"waited in vain until {what}")
        time.sleep(pause_s)
    return result


def note(text: str) -> None:
    with open("life.log", "a") as log:
        print(time.strftime("%T"), text.rstrip(), file=log)


def environment(folder: str) -> dict[str, str]:
    return {"LD_LIBRARY_PATH": str(BIN), "LD_PRELOAD": "inject.so", "INJECT_FOLDER": folder, "HOME": os.getcwd()}


def attempt(*words: object) -> subprocess.CompletedProcess:
    done = subprocess.run([CRETO, *map(str, words)], env=environment("."), text=True, capture_output=True,
                          timeout=10 * PATIENCE_S)
    note(f"creto {' '.join(map(str, words))}: {done.returncode} {done.stderr}")
    return done


def conclude(*words: object) -> subprocess.CompletedProcess:
    """Repeats the command while its outcome is unknown, as its help says."""
    def run() -> subprocess.CompletedProcess | None:
        done = attempt(*words)
        return None if done.returncode == 5 else done

    return wait_until(f"'{words[0]} {words[1]}' has an outcome", run, 0.5)


def creto(*words: object) -> str:
    done = conclude(*words)
    require(done.returncode == 0, f"'{words[0]} {words[1]}' exits with {done.returncode}: {done.stderr}")
    return done.stdout


def spawn(name: str, *words: object, program: Path = CRETO, folder: str = ".") -> subprocess.Popen:
    note(f"{name} starts: {' '.join(map(str, words))}")
    with open(f"{name}.log", "a") as log:
        processes.append(subprocess.Popen([program, *map(str, words)], env=environment(folder), stdout=log, stderr=log,
                                          start_new_session=True))  # its own share of the processors
    return processes[-1]


def kill(process: subprocess.Popen) -> None:
    process.kill()
    process.wait()


def set_clock(ahead_s: int) -> None:
    """A node follows at its next start."""
    Path("clock-s.new").write_text(str(ahead_s))
    os.replace("clock-s.new", "clock-s")


class Node:
    """It takes two ports."""

    def __init__(self, name: str, port: int) -> None:
        self.name = self.home = name
        self.port = port
        self.url = f"http://127.0.0.1:{port}"
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
        self.run("init", "--name", name, "--address", f"127.0.0.1:{port + 1}")
        Path(name, "sync-ms").write_text("0")
        Path(name, "creto.conf").write_text(f"[api]\nlisten = 127.0.0.1:{port}\n[recorder]\nbytes = 0\n"
                                            "[storage]\nsnapshot_seconds = 1\nkeep_bytes = 0\n")

    def run(self, *words: object) -> str:
        return creto(*words, "--home", self.home)

    def start(self) -> None:
        shutil.copy("clock-s", self.home)
        self.process = spawn(self.name, "start", "--home", self.home, folder=self.home)

    def ask(self, path: str, body: str | None = None) -> dict:
        def fetch() -> dict | None:
            require(self.process.poll() is None, f"{self.name} has exited with {self.process.returncode}")
            try:
                self.connection.request("GET" if body is None else "POST", path, body and body.encode(),
                                        {"Content-Type": "application/octet-stream"})
                response = self.connection.getresponse()
                text = response.read()
                return json.loads(text) if response.status == 200 else None
            except (OSError, http.client.HTTPException):
                self.connection.close()
                return None

        return wait_until(f"{self.name} answers {path}", fetch)

    def status(self) -> dict:
        return self.ask("/v1/node/status")


class Network:
    def __init__(self, name: str, size: int, port: int, *options: object) -> None:
        self.nodes = [Node(f"{name}{number}", port + 2 * number) for number in range(size)]
        self.first = self.nodes[0]
        self.urls = ",".join(node.url for node in self.nodes)
        members = [word for node in self.nodes for word in ("--validator", f"{node.home}/validator.json")]
        creto("genesis", "new", f"{name}.json", "--chain", name, "--profile", "lan", "--decider", "admin.key",
              "--epoch-time", 0, "--set", "absent_epochs=0,unbonding_ms=21d", *members, *options)
        for node in self.nodes:
            shutil.copy(f"{name}.json", f"{node.home}/genesis.json")
        self.start()

    def start(self) -> None:
        for node in self.nodes:
            node.start()
        wait_until("the nodes are ready", lambda: all(node.status()["ready"] for node in self.nodes))

    def stop(self) -> None:
        for node in self.nodes:
            node.process.terminate()
        for node in self.nodes:
            node.process.wait()

    def send(self, signer: str, *words: object) -> dict:
        """Returns the outcome, which all nodes have by then."""
        outcome = json.loads(creto(*words, "--key", f"{signer}.key", "--api", self.first.url, "--json"))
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
        for node in self.nodes:
            node.home = shutil.copytree(node.name, f"{node.name}.copy")
            node.run("guard", "adopt")
        self.start()
        yield
        self.stop()
        for node in self.nodes:
            shutil.rmtree(node.home)
            node.home = node.name
