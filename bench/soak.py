# SPDX-License-Identifier: Apache-2.0
"""The program behind tools/soak. It needs network and process namespaces of its own."""
import fcntl
import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median
from threading import Timer
from typing import Any
from urllib.request import ProxyHandler, build_opener

BIN = Path(os.environ["CRETO_BIN_DIR"]).resolve()
MIB = 1 << 20
LOG_BYTES = 64 * MIB
WRITES_PER_SECOND = 5
fetch = build_opener(ProxyHandler({})).open


def require(holds: object, fault: str) -> None:
    """A failure is recorded, so that a later run in the same folder cannot hide it."""
    if shutil.disk_usage(".").free < 1024 * MIB:
        sys.exit(f"soak: {Path.cwd()} has less than 1 GiB of free disk; make room, and run it again")
    if not holds:
        Path("failed").write_text(fault)
        sys.exit(f"soak: {fault}; see the logs in {Path.cwd()}")


def run(command: str) -> str:
    done = subprocess.run(command.split(), capture_output=True, text=True)
    require(done.returncode == 0, f"{command}: {done.stdout}{done.stderr}")
    return done.stdout


class Journal(list[dict[str, Any]]):
    """A list that outlives the process, as JSON Lines."""

    def __init__(self, name: str) -> None:
        self.file = open(name, "a+b", buffering=0)
        text = Path(name).read_bytes()
        self.file.truncate(text.rfind(b"\n") + 1)  # a torn line
        try:
            self.extend(map(json.loads, text.split(b"\n")[:-1]))
        except ValueError:
            sys.exit(f"soak: line {len(self) + 1} of {Path.cwd() / name} is damaged; remove that line")

    def add(self, **item: Any) -> None:
        self.file.write(json.dumps(item).encode() + b"\n")
        self.append(item)


class Node:
    def __init__(self, number: int) -> None:
        self.home, self.url, self.port = Path(f"net/node{number}"), f"http://127.0.0.1:{7080 + number}", 7000 + number
        self.impair()
        self.start()

    def start(self) -> None:
        command = f"creto start --home {self.home} --set storage.log_bytes={LOG_BYTES}"
        more = {"LD_PRELOAD": str(BIN / "inject.so"), "CRETO_STORAGE_SNAPSHOT_SECONDS": "30",
                "CRETO_SANDBOX_KILLS": "1"}
        with open(self.home / "node.log", "a") as log:
            self.process = subprocess.Popen(command.split(), stderr=log, env=os.environ | more)

    def impair(self, sync_ms: int = 0, clock_s: int = 0) -> None:
        for name, value in ("sync-ms", sync_ms), ("clock-s", clock_s):
            if value:
                (self.home / name).write_text(str(value))
            else:  # a sync-ms of 0 would skip the syncs
                (self.home / name).unlink(missing_ok=True)

    def get(self, path: str) -> Any:
        """None if it fails."""
        require(self.process.poll() is None, f"{self.home} has ended with code {self.process.returncode}")
        try:
            with fetch(self.url + path, timeout=30) as answer:
                return json.load(answer) if path.startswith("/v1/") else True
        except OSError:
            return None

    def resources(self) -> dict[str, int]:
        proc = Path(f"/proc/{self.process.pid}")
        memory = 1024 * int(re.findall(r"RssAnon:\s*(\d+)", (proc / "status").read_text())[0])
        plan = re.findall(r"event=memory-plan.*", (self.home / "node.log").read_text())[-1]
        # docs/internals/threads.md lists what the printed plan leaves out.
        planned = MIB * (256 + sum(map(int, re.findall(r" (?:core|verify|mempool|bodies)_mib\w*=(\d+)", plan))))
        # du complains of files that the node deletes meanwhile.
        sizes = subprocess.run(["du", "-sB1", "log", "."], cwd=self.home / "data", capture_output=True).stdout
        log, rest = map(int, sizes.split()[::2])
        descriptors = len(os.listdir(proc / "fd"))
        files = sum(len(names) for _, _, names in os.walk(self.home))
        require(memory <= planned, f"{self.home} takes {memory} bytes of memory, and has planned {planned}")
        require(descriptors <= 64 + files, f"{self.home} has {descriptors} descriptors for {files} files")
        require(log <= 4 * LOG_BYTES, f"the log of {self.home} is not pruned: {log} bytes")
        require(rest <= 256 * MIB + 16384 * len(writes), f"{self.home} has {rest} bytes beside its log")
        return {"memory_bytes": memory, "descriptors": descriptors, "log_bytes": log, "other_bytes": rest}


def write_for(seconds: float) -> list[float]:
    """Returns the milliseconds of each acknowledged write, with the start of the command."""
    end, times = time.monotonic() + seconds, []
    while (begin := time.monotonic()) < end:
        key, urls = f"soak/{os.urandom(8).hex()}", ",".join(node.url for node in random.sample(nodes, len(nodes)))
        command = f"creto put {key} {key[::-1]} --key net/client.key --api {urls} --timeout 5s --json"
        done = subprocess.run(command.split(), capture_output=True, text=True)
        require(done.returncode in (0, 5), f"{command}: {done.stdout}{done.stderr}")  # 5: the outcome is open
        if done.returncode == 0:
            times.append(1000 * (time.monotonic() - begin))
            outcome = json.loads(done.stdout)
            writes.add(key=key, id=outcome["id"], commit=outcome["commit_index"])
        time.sleep(max(0, begin + 1 / WRITES_PER_SECOND - time.monotonic()))
    return times


def write_until(what: str, holds: Callable[[], object]) -> None:
    end = time.monotonic() + 600
    while not holds():
        require(time.monotonic() < end, f"not within ten minutes: {what}")
        write_for(1)


def settle() -> None:
    write_until("all nodes are ready", lambda: all(node.get("/readyz") for node in nodes) and write_for(0.1))


# A fault yields whether a quorum is left.
@contextmanager
def crash() -> Iterator[bool]:
    victims = random.sample(nodes[1:], random.randint(1, 3))  # node 0 lives long, so that a leak shows
    for node in victims:
        Timer(random.uniform(0, 0.05), node.process.kill).start()  # during the next write
    yield len(victims) == 1
    for node in victims:
        node.process.wait()
        node.start()


@contextmanager
def partition() -> Iterator[bool]:
    side = random.sample(nodes, random.randint(1, 2))
    run("tc qdisc add dev lo root handle 1: htb")
    run("tc class add dev lo parent 1: classid 1:4 htb rate 1mbit")
    run("tc qdisc add dev lo parent 1:4 pfifo limit 0")
    for a, b in ((a, b) for a in nodes for b in nodes if (a in side) != (b in side)):
        run(f"tc filter add dev lo protocol ip u32 match ip sport {a.port} 0xffff match ip dport {b.port} 0xffff "
            "flowid 1:4")
    yield len(side) == 1
    require(json.loads(run("tc -s -j qdisc show dev lo"))[0]["drops"] > 0, "the partition has dropped nothing")
    run("tc qdisc del dev lo root")


@contextmanager
def slow_disk() -> Iterator[bool]:
    node = random.choice(nodes)
    node.impair(sync_ms=random.choice([20, 200, 3000]))
    yield True
    node.impair()


@contextmanager
def clock_step() -> Iterator[bool]:
    node = random.choice(nodes)
    node.impair(clock_s=random.choice([-1, 1]) * random.choice([2, 3600, 400 * 86400]))
    yield True
    node.impair()


@contextmanager
def rotation() -> Iterator[bool]:
    node = random.choice(nodes)
    run(f"creto validator rotate --home {node.home} --timeout 120s")
    yield True
    write_until(f"{node.home} has its new keys", lambda: not (node.home / "keys/next").exists())


def check_writes(some: list[dict[str, Any]]) -> None:
    """Each node must have each of them, in its state and in its history."""
    newest = max((write["commit"] for write in some), default=1)
    for node in nodes:
        write_until(f"{node.home} has commit {newest}",
                    lambda: (node.get(f"/v1/commits?from={newest}&limit=1") or {}).get("commits"))
        for write in some:
            record = node.get("/v1/state/" + write["key"]) or {}
            tx = node.get(f"/v1/transactions/{write['id']}/contents") or {}
            found = record.get("value"), record.get("version"), tx.get("commit_index")
            require(found == (write["key"][::-1], write["commit"], write["commit"]),
                    f"{node.home} has lost {write}: {found}")


def check_growth(life: list[dict[str, Any]]) -> None:
    """Of node 0 since its start. In the first quarter its buffers fill."""
    if quarter := len(life) // 4:
        early, late = life[quarter:2 * quarter], life[-quarter:]
        old, new = (min(cycle["nodes"][0]["memory_bytes"] for cycle in part) for part in (early, late))
        require(new - old <= 24 * MIB + 2048 * (late[0]["writes"] - early[0]["writes"]),
                f"the memory of node 0 has grown from {old} to {new} bytes")


def run_cycle() -> None:
    faults = crash, partition, slow_disk, clock_step, rotation
    fault, begin, before = faults[len(cycles) % len(faults)], time.monotonic(), len(writes)
    with fault() as has_quorum:
        write_for(random.uniform(2, 20))
        require(not has_quorum or any(write_for(0.1) for _ in range(12)), f"no write beside one {fault.__name__}")
    settle()
    calm = write_for(10)
    require(calm, "no write is acknowledged, although all nodes are ready")
    check_writes(writes[before:])
    cycles.add(fault=fault.__name__, nodes=[node.resources() for node in nodes], p50_ms=round(median(calm), 1),
               seconds=round(time.monotonic() - begin, 1), writes=len(writes))
    check_growth(cycles[cycles_before:])
    print(f"{hours():.2f} h  {fault.__name__:10}  {len(writes)} writes  p50 {median(calm):.0f} ms", file=sys.stderr)


def hours() -> float:
    return float(sum(cycle["seconds"] for cycle in cycles)) / 3600


def report() -> None:
    quarter = max(1, len(cycles) // 4)
    # The best cycle of a quarter, because other work on the machine only adds time.
    first, last = (min(cycle["p50_ms"] for cycle in part) for part in (cycles[:quarter], cycles[-quarter:]))
    require(quarter < 10 or last <= 2 * first, f"the latency has drifted from {first} to {last} ms")
    print(json.dumps({"hours": round(hours(), 2), "writes": len(writes), "p50_ms": [first, last],
                      "faults": Counter(cycle["fault"] for cycle in cycles),
                      "node0": [cycles[quarter - 1]["nodes"][0], cycles[-1]["nodes"][0]]}))


if __name__ == "__main__":
    if os.getpid() != 1:
        sys.exit(__doc__)
    for number in signal.SIGHUP, signal.SIGINT, signal.SIGTERM:  # before it blames the nodes for their end
        signal.signal(number, lambda number, _: os._exit(128 + number))
    os.makedirs(sys.argv[2], exist_ok=True)
    os.chdir(sys.argv[2])
    if set(os.listdir()) - {"lost+found"} and not Path("cycles.jsonl").exists():
        sys.exit(f"soak: {Path.cwd()} has other files; name a new folder")
    if Path("failed").exists():
        sys.exit(f"soak: name a new folder, for {Path.cwd()}/failed says: {Path('failed').read_text()}")
    try:
        fcntl.flock(os.open(".", os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"soak: another one runs in {Path.cwd()}")
    cycles, writes = Journal("cycles.jsonl"), Journal("writes.jsonl")
    cycles_before = len(cycles)
    os.environ.update(PATH=f"{BIN}:{os.environ['PATH']}", XDG_STATE_HOME=os.getcwd(), XDG_DATA_HOME=os.getcwd())
    run("ip link set lo up")
    if not writes:
        run("creto localnet up --home net --epoch-rounds 1000")
        run("creto localnet down --home net")
    nodes = [Node(number) for number in range(4)]
    settle()
    while not cycles or hours() < float(sys.argv[1]):
        run_cycle()
    check_writes(writes[:])
    report()
