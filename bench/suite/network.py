# SPDX-License-Identifier: Apache-2.0
"""Real processes for an experiment: any servers, validators, and the link between them."""
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPException
from pathlib import Path
from typing import Any, Self
from urllib.request import ProxyHandler, Request, build_opener

from .experiment import SECONDS, Unavailable, require, run, run_json, wait_for, words

P2P_PORT, API_PORT = 7040, 7080  # bad_link.c needs a multiple of 32 for the first
HEADERS = {"Content-Type": "application/json", "Prefer": "wait=25"}
opener = build_opener(ProxyHandler({}))


def fetch(url: str, body: bytes | None = None) -> bytes:
    """Empty unless the status is 200."""
    try:
        with opener.open(Request(url, body, HEADERS if body else {}), timeout=30) as answer:
            return bytes(answer.read()) if answer.status == 200 else b""
    except (OSError, HTTPException):
        return b""


class Servers:
    """A folder and processes. Both end with the `with` block."""

    def __init__(self) -> None:
        self.home = Path(Path(tempfile.mkdtemp(dir=".")).name)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill(*self.processes)
        shutil.rmtree(self.home)

    def start(self, name: str, command: str, **environment: str) -> None:
        with open(self.home / f"{name}.log", "w") as log:
            self.processes[name] = subprocess.Popen(words(command), stdout=log, stderr=log,
                                                    env=os.environ | environment)

    def kill(self, *names: str) -> None:
        for name in names:
            self.processes[name].kill()
        for name in names:
            self.processes.pop(name).wait()

    def log(self, name: str) -> str:
        return (self.home / f"{name}.log").read_text(errors="replace")

    def check_alive(self, name: str) -> None:
        if (code := self.processes[name].poll()) is not None:
            require(False, f"{name} has ended with code {code}: {self.log(name)[-600:]}")

    def cpu_seconds(self) -> float:
        fields = (Path(f"/proc/{process.pid}/stat").read_text().split() for process in self.processes.values())
        return sum(int(field[13]) + int(field[14]) for field in fields) / os.sysconf("SC_CLK_TCK")


class Node:
    def __init__(self, net: "Network", number: int) -> None:
        self.net, self.name, self.address = net, f"node{number}", f"127.0.0.1:{API_PORT + net.shift + number}"
        self.home, self.url = net.home / self.name, f"http://{self.address}"

    def start(self, lie: str = "") -> None:
        self.net.start(self.name, f"{'bin/creto-byz' if lie else self.net.creto} start --home {self.home} "
                       f"--set api.listen={self.address}", BYZ_STRATEGY=lie, **self.net.environment)

    def kill(self) -> None:
        self.net.kill(self.name)

    def fetch(self, path: str) -> bytes:
        self.net.check_alive(self.name)
        return fetch(self.url + path)

    def get(self, path: str) -> Any:
        return json.loads(wait_for(f"{self.name} answers {path}", lambda: self.fetch(path)))

    def wait_ready(self) -> None:
        wait_for(f"{self.name} is ready", lambda: self.fetch("/readyz"))

    def status(self, member: str = "commit_index") -> int:
        return int(self.get("/v1/node/status")[member])

    def metric(self, name: str) -> float:
        values = re.findall(rf"^creto_{name}\b.* (\S+)$", self.fetch("/metrics").decode(), re.MULTILINE)
        require(values, f"{self.name} has no metric {name}")
        return sum(map(float, values))

    def events(self, text: str) -> list[dict[str, str]]:
        lines = (shlex.split("time=" + line) for line in self.net.log(self.name).split("\n")[:-1]
                 if f" event={text}" in line)
        return [dict(word.partition("=")[::2] for word in line) for line in lines]

    def memory_bytes(self) -> int:
        status = Path(f"/proc/{self.net.processes[self.name].pid}/status").read_text()
        return 1024 * int(re.findall(r"VmHWM:\s*(\d+)", status)[0])

    def thread_ns(self) -> Counter[str]:
        """The CPU time of its threads, by their names and numbers."""
        threads = Path(f"/proc/{self.net.processes[self.name].pid}/task").iterdir()
        return Counter({f"{(each / 'comm').read_text().strip()} {each.name}":
                        int((each / "schedstat").read_text().split()[0]) for each in threads})

    def digests(self, first: int, last: int) -> Iterator[tuple[str, str]]:
        while first <= last:
            path = f"/v1/commits?from={first}&limit={min(100, last + 1 - first)}"
            commits = wait_for(f"{self.name} shows commit {first}", lambda: list(self.get(path)["commits"]))
            yield from ((commit["digest"], commit["effects_digest"]) for commit in commits)
            first += len(commits)


class Network(Servers):
    def __init__(self, creto: str, environment: dict[str, str], shift: int = 0) -> None:
        super().__init__()
        self.creto, self.environment = creto, environment
        self.shift = shift  # of its ports, beside another network
        self.nodes: list[Node] = []  # those that get the load, and must agree

    def found(self, count: int, standbys: int, host: str, options: str) -> None:
        run(f"{self.creto} keys new {self.home}/client.key")  # the name that old builds know
        for number in range(count + standbys):
            self.nodes.append(node := Node(self, number))
            port = P2P_PORT + self.shift + number
            run(f"{self.creto} init --home {node.home} --name {node.name} --address {host}:{port}")
            (node.home / "genesis.json").symlink_to("../genesis.json")
            options += f" {'--validator' if number < count else '--standby'} {node.home}/validator.json"
        if "draft" in run(f"{self.creto} help genesis new"):  # a build from before protocol 2
            options += " --protocol draft"
        run(f"{self.creto} genesis new {self.home}/genesis.json --chain report --account {self.home}/client.key=1 "
            + options)

    def bench(self, options: str) -> str:
        return f"{self.creto} bench --json --api {','.join(node.url for node in self.nodes)} {options}"

    def load(self, options: str, seconds: int = SECONDS) -> Any:
        result = run_json(self.bench(f"--seconds {seconds} {options}"))[0]
        require(0 < result["final"] == result["submitted"] and result["verified_nodes"] == len(self.nodes),
                f"not all transactions are final at all nodes: {result}")
        return result

    def full_load(self, puts: int, signed: int = 0, bundle: int = 64) -> Any:
        """It ends early if the transactions that were signed for it run out."""
        clients, rate = (16, 60000) if puts == 1 else (8, 10000)
        signed = signed or rate * SECONDS // max(2, len(self.nodes))
        return self.load(f"--rate max --clients {clients} --ops-per-tx {puts} --txs {signed} --batch {bundle}")

    def keep_busy(self) -> None:
        self.start("load", self.bench("--rate 200 --clients 2 --keys 100 --seconds 600 --sign-live"))
        goal = self.nodes[0].metric("operations_total") + 20
        wait_for("the load begins", lambda: self.nodes[0].metric("operations_total") > goal)

    def put(self, node: Node, options: str = "") -> Any:
        return run_json(f"{self.creto} put a b --json --key {self.home}/client.key --api {node.url} {options}")[0]

    def common_commit(self) -> int:
        return min(node.status() for node in self.nodes)

    def differences(self, first: int, last: int) -> int:
        return sum(len(set(each)) > 1 for each in zip(*(node.digests(first, last) for node in self.nodes)))


@contextmanager
def network(count: int = 4, *, standbys: int = 0, host: str = "127.0.0.1", genesis: str = "--profile lan",
            creto: str = "bin/creto", shift: int = 0, **environment: str) -> Iterator[Network]:
    """New validators. At the end they must agree on a commit, whose digests cover all commits before it."""
    with Network(creto, environment, shift) as net:
        net.found(count, standbys, host, genesis)
        for node in net.nodes:
            node.start()
        for node in net.nodes[:count]:
            node.wait_ready()
        yield net
        for name in net.processes:
            net.check_alive(name)
        last = wait_for("a commit", net.common_commit)
        require(net.differences(last, last) == 0, f"safety is violated: the nodes differ in commit {last}")


class Link:
    """Packets to HOST go through bench/bad_link.c. It lasts as long as the run."""
    HOST = "10.0.0.2"

    def __init__(self) -> None:
        if not os.access("/dev/net/tun", os.W_OK):
            raise Unavailable("this user cannot open /dev/net/tun")
        run("ip tuntap add bad mode tun")
        run(f"ip address add 10.0.0.1 peer {self.HOST} dev bad")
        run("ip link set bad up txqueuelen 30000")
        self.process = subprocess.Popen(words("./bad_link"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.passed = self.dropped = 0
        self.set()

    def set(self, delay_ms: int = 0, jitter_ms: int = 0, loss_percent: int = 0, megabits: int = 0,
            side: int = 0) -> float:
        """Returns the percentage of packets that were dropped since the last call."""
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(b"%d %d %d %d %d\n" % (1000 * (delay_ms - jitter_ms), 2000 * jitter_ms,
                                                        10000 * loss_percent, megabits, side))
        passed, dropped = self.passed, self.dropped
        self.passed, self.dropped = map(int, self.process.stdout.readline().split())
        return 100 * (self.dropped - dropped) / max(1, self.dropped - dropped + self.passed - passed)
