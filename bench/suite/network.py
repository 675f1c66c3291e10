# SPDX-License-Identifier: Apache-2.0
"""Real processes for an experiment: any servers, validators, and the link between them."""
import json
import os
import re
import shlex
import shutil
import subprocess
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import HTTPException
from pathlib import Path
from typing import Any, Self
from urllib.request import ProxyHandler, Request, build_opener

from .experiment import SECONDS, Unavailable, ms_since, require, run, run_json, wait_for, words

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


def memory_of(pid: int, kind: str = "VmHWM") -> int:
    return 1024 * int(re.findall(rf"{kind}:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0])


def written_bytes(pid: int) -> int:
    """What the process has written to files. Sockets do not count, because it uses `send` for them."""
    return int(re.findall(r"^wchar: (\d+)", Path(f"/proc/{pid}/io").read_text(), re.MULTILINE)[0])


class Servers:
    """A folder and processes. Both end with the `with` block."""

    def __init__(self) -> None:
        self.home = Path(Path(tempfile.mkdtemp(dir=".")).name)
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.groups: dict[str, Path] = {}  # the control groups of those processes that have one

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill(*self.processes)
        shutil.rmtree(self.home)

    def start(self, name: str, command: str, **environment: str) -> None:
        group = self.groups.get(name)
        enter = ["sh", "-ec", 'echo 0 >"$0/cgroup.procs"; exec "$@"', str(group)] if group else []
        with open(self.home / f"{name}.log", "w") as log:
            self.processes[name] = subprocess.Popen(enter + words(command), stdout=log, stderr=log,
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

    def start(self, lie: str = "", **environment: str) -> None:
        self.net.start(self.name, f"{'bin/creto-byz' if lie else self.net.creto} start --home {self.home} "
                       f"--set api.listen={self.address}", BYZ_STRATEGY=lie,
                       **self.net.environment, **environment)

    def kill(self) -> None:
        self.net.kill(self.name)

    def lose_disk(self) -> None:
        self.kill()
        shutil.rmtree(self.home / "data")
        (self.home / "keys/guard").unlink()

    def time_start(self) -> float:
        """Starts the node, and returns the milliseconds until it is ready."""
        begin = time.monotonic()
        self.start()
        self.wait_ready()
        return ms_since(begin)

    def fetch(self, path: str) -> bytes:
        self.net.check_alive(self.name)
        return fetch(self.url + path)

    def get(self, path: str) -> Any:
        return json.loads(wait_for(f"{self.name} answers {path}", lambda: self.fetch(path)))

    def wait_ready(self) -> None:
        wait_for(f"{self.name} is ready", lambda: self.fetch("/readyz"))

    def wait_epochs(self, count: int) -> None:
        goal = self.status("epoch") + count
        wait_for(f"epoch {goal}", lambda: self.status("epoch") >= goal)

    def status(self, member: str = "commit_index") -> int:
        return int(self.get("/v1/node/status")[member])

    def metric(self, name: str, hides_zero: bool = False) -> float:
        values = re.findall(rf"^creto_{name}\b.* (\S+)$", self.fetch("/metrics").decode(), re.MULTILINE)
        require(values or hides_zero, f"{self.name} has no metric {name}")
        return sum(map(float, values))

    def rate(self, metric: str, seconds: int = SECONDS) -> float:
        before, begin = self.metric(metric), time.monotonic()
        time.sleep(seconds)
        return 1000 * (self.metric(metric) - before) / ms_since(begin)

    def events(self, text: str) -> list[dict[str, str]]:
        lines = (shlex.split("time=" + line) for line in self.net.log(self.name).split("\n")[:-1]
                 if f" event={text}" in line)
        return [dict(word.partition("=")[::2] for word in line) for line in lines]

    def memory_bytes(self, kind: str = "VmHWM") -> int:
        return memory_of(self.net.processes[self.name].pid, kind)

    def disk_bytes(self, name: str = "") -> int:
        """The size of a file or folder of its data. find complains of files that the node deletes meanwhile."""
        command = words(f"find {self.home}/data/{name} -type f -printf %s\\n")
        return sum(map(int, subprocess.run(command, capture_output=True).stdout.split()))

    def thread_ns(self) -> Counter[str]:
        """The CPU time of its threads, by their names and numbers."""
        threads = Path(f"/proc/{self.net.processes[self.name].pid}/task").iterdir()
        return Counter({f"{(each / 'comm').read_text().strip()} {each.name}":
                        int((each / "schedstat").read_text().split()[0]) for each in threads})

    def digests(self, first: int, last: int) -> Iterator[tuple[str, str]]:
        return ((commit["digest"], commit["effects_digest"]) for commit in self.commits(first, last))

    def commits(self, first: int, last: int) -> Iterator[Any]:
        while first <= last:
            path = f"/v1/commits?from={first}&limit={min(100, last + 1 - first)}"
            commits = wait_for(f"{self.name} shows commit {first}", lambda: list(self.get(path)["commits"]))
            yield from commits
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
        options = f"--chain report --account CLIENT=1 {options}".replace("CLIENT", f"{self.home}/client.key")
        run(f"{self.creto} genesis new {self.home}/genesis.json {options}")

    def listen_everywhere(self) -> None:
        """So that a client can reach the nodes through a Link."""
        for node in self.nodes:
            node.kill()
            node.address = node.address.replace("127.0.0.1", "0.0.0.0")
            node.time_start()

    def urls(self) -> str:
        return ",".join(node.url for node in self.nodes)

    def bench(self, options: str) -> str:
        return f"{self.creto} bench --json --api {self.urls()} {options}"

    def load(self, options: str, seconds: int = SECONDS) -> Any:
        return self.check_load(run_json(self.bench(f"--seconds {seconds} {options}"))[0])

    @contextmanager
    def under_load(self, options: str, seconds: int) -> Iterator[dict[str, Any]]:
        """A load runs beside the block, which waits for it at its end. Then the dictionary has the result."""
        result, before = dict[str, Any](), self.nodes[0].metric("operations_total")
        supply = f"--txs {8000 * seconds}" if "--rate max" in options else ""
        self.start("load", self.bench(f"--seconds {seconds} --sign-live {supply} {options}"))
        wait_for("the load begins", lambda: self.nodes[0].metric("operations_total") > before)
        yield result
        require(self.processes.pop("load").wait() == 0, f"the load has failed: {self.log('load')[-600:]}")
        result |= self.check_load(json.loads(re.findall(r"^\{.*", self.log("load"), re.MULTILINE)[0]))
        require(result["rejected"] == 0 and result["seconds"] > seconds - 2,
                f"the load was rejected, or has ended early: {result}")

    def check_load(self, result: Any) -> Any:
        require(0 < result["final"] == result["submitted"] and result["verified_nodes"] == len(self.nodes),
                f"not all transactions are final at all nodes: {result}")
        return result

    def full_load(self, puts: int, signed: int = 0, bundle: int = 64, window: int = 0) -> Any:
        """It ends early if the transactions that were signed for it run out."""
        clients, rate = (16, 60000) if puts == 1 else (8, 10000)
        signed = signed or rate * SECONDS // max(2, len(self.nodes))
        return self.load(f"--rate max --clients {clients} --ops-per-tx {puts} --txs {signed} --batch {bundle} "
                         f"--in-flight {window // clients or 32}")

    def keep_busy(self) -> None:
        self.start("load", self.bench("--rate 200 --clients 2 --keys 100 --seconds 600 --sign-live"))
        goal = self.nodes[0].metric("operations_total") + 20
        wait_for("the load begins", lambda: self.nodes[0].metric("operations_total") > goal)

    def put(self, node: Node, options: str = "") -> Any:
        return run_json(f"{self.creto} put a b --json --key {self.home}/client.key --api {node.url} {options}")[0]

    def sign_put(self, key: str, value: str) -> bytes:
        return self.sign({"op": "put", "key": key, "value": value})

    def sign(self, operation: dict[str, Any]) -> bytes:
        client = f"{self.home}/client.key --genesis {self.home}/genesis.json"
        Path("operation").write_text(json.dumps(operation))
        Path("tx").write_text(run(f"{self.creto} tx build operation --account {client} --valid-until 50000"))
        run(f"{self.creto} tx sign tx --key {client} --yes")
        return Path("tx").read_bytes()

    def common_commit(self) -> int:
        return min(node.status() for node in self.nodes)

    def differences(self, first: int, last: int) -> int:
        return sum(len(set(each)) > 1 for each in zip(*(node.digests(first, last) for node in self.nodes)))


@contextmanager
def network(count: int = 4, *, standbys: int = 0, host: str = "127.0.0.1", genesis: str = "--profile lan",
            creto: str = "bin/creto", shift: int = 0, round_ms: int = 0, **environment: str) -> Iterator[Network]:
    """New validators. At the end they must agree on a commit, whose digests cover all commits before it."""
    with Network(creto, environment, shift) as net:
        net.found(count, standbys, host, genesis)
        if round_ms:
            path = net.home / "genesis.json"
            path.write_text(re.sub(r'("(round|idle)_delay_us":)\d+', rf"\g<1>{round_ms}000", path.read_text()))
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

    def set(self, delay_ms: float = 0, jitter_ms: int = 0, loss_percent: int = 0, megabits: int = 0,
            side: int = 0) -> float:
        """Returns the percentage of packets that were dropped since the last call."""
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(b"%d %d %d %d %d\n" % (1000 * (delay_ms - jitter_ms), 2000 * jitter_ms,
                                                        10000 * loss_percent, megabits, side))
        passed, dropped = self.passed, self.dropped
        self.passed, self.dropped = map(int, self.process.stdout.readline().split())
        return 100 * (self.dropped - dropped) / max(1, self.dropped - dropped + self.passed - passed)
