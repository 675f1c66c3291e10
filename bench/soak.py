# SPDX-License-Identifier: Apache-2.0
"""The program behind tools/soak. It needs network and process namespaces of its own."""
import fcntl
import itertools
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

from histories.checker import Call, describe, is_linearizable
from histories.clients import Command
from histories.recording import recording

BIN = Path(os.environ["CRETO_BIN_DIR"]).resolve()
MIB = 1 << 20
LOG_BYTES = 64 * MIB
PAGES_BYTES = 16 * MIB  # the smallest memory budget
BALLAST_RECORDS = 400_000  # their pages take twice that budget
WRITES_PER_SECOND = 5
CALL_SHARE = 0.2  # of the writes; they call a contract that counts
KEYS = int(os.environ.get("SOAK_KEYS", 0))  # that are overwritten in turn; 0: each write has a new key
RING = "soak/ring/"
WITH_SIGNERS = (2, 3)  # the other nodes rotate their keys
turns = itertools.count()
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


def retry(command: str) -> str:
    """For a command that may meet a process that is still starting."""
    for _ in range(30):
        if (done := subprocess.run(command.split(), capture_output=True, text=True)).returncode == 0:
            return done.stdout
        time.sleep(1)
    return run(command)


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
        self.signer_folder = Path(f"signer{number}") if number in WITH_SIGNERS else None
        self.impair()
        self.start()

    def start_signer(self) -> None:
        with open(self.home / "signer.log", "a") as log:
            self.processes.append(subprocess.Popen(["creto", "signer", "start", str(self.signer_folder)], stderr=log))
        if b"PRIVATE KEY" in (self.home / "keys/consensus.key").read_bytes():
            retry(f"creto signer add {self.signer_folder} --home {self.home}")

    def start(self) -> None:
        self.processes: list[subprocess.Popen[bytes]] = []  # the signer, if any, and the node
        if self.signer_folder:
            self.start_signer()
        command = f"creto start --home {self.home} --set storage.log_bytes={LOG_BYTES}"
        more = {"LD_LIBRARY_PATH": str(BIN), "LD_PRELOAD": "inject.so", "CRETO_STORAGE_SNAPSHOT_SECONDS": "30",
                "CRETO_STORAGE_MEMORY_BYTES": str(PAGES_BYTES), "CRETO_SANDBOX_KILLS": "1"}
        with open(self.home / "node.log", "a") as log:
            self.process = subprocess.Popen(command.split(), stderr=log, env=os.environ | more)
        self.processes.append(self.process)

    def impair(self, sync_ms: int = 0, clock_s: int = 0) -> None:
        for name, value in ("sync-ms", sync_ms), ("clock-s", clock_s):
            if value:
                (self.home / name).write_text(str(value))
            else:  # a sync-ms of 0 would skip the syncs
                (self.home / name).unlink(missing_ok=True)

    def get(self, path: str) -> Any:
        """None if it fails."""
        for process in self.processes:
            require(process.poll() is None, f"{process.args!r} has ended with code {process.returncode}")
        try:
            with fetch(self.url + path, timeout=30) as answer:
                return json.load(answer) if path.startswith("/v1/") else True
        except OSError:
            return None

    def metric(self, name: str) -> int:
        with fetch(f"{self.url}/metrics", timeout=30) as answer:
            return int(re.findall(rf"^{name} (\d+)", answer.read().decode(), re.MULTILINE)[0])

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
        require(rest <= 1024 * MIB + 16384 * count_writes(), f"{self.home} has {rest} bytes beside its log")
        return {"memory_bytes": memory, "descriptors": descriptors, "log_bytes": log, "other_bytes": rest,
                "pages_read_bytes": self.metric("creto_state_pages_read_bytes_total")}


def all_urls() -> str:
    return ",".join(node.url for node in random.sample(nodes, len(nodes)))


def count_writes() -> int:
    return len(writes) + len(calls)


def send(words: str) -> dict[str, Any] | None:
    """None: the outcome is open."""
    command = f"creto {words} --key net/client.key --api {all_urls()} --timeout 5s --json"
    done = subprocess.run(command.split(), capture_output=True, text=True)
    require(done.returncode in (0, 5), f"{command}: {done.stdout}{done.stderr}")
    return dict(json.loads(done.stdout)) if done.returncode == 0 else None


def call_counter() -> None:
    """A call is noted before it is sent, because it may execute although this program is killed."""
    attempts.add()
    if outcome := send(f"contract call counter.json add --fuel 200000 --id {os.urandom(16).hex()}"):
        calls.add(id=outcome["id"], commit=outcome["commit_index"])


def write_for(seconds: float) -> list[float]:
    """Returns the milliseconds of each acknowledged put, with the start of the command."""
    end, times = time.monotonic() + seconds, []
    while (begin := time.monotonic()) < end:
        value = os.urandom(8).hex()
        key = f"{RING}{next(turns) % KEYS}" if KEYS else f"soak/{value}"
        if seconds >= 1 and random.random() < CALL_SHARE and Path("counter.json").exists():
            call_counter()
        elif outcome := send(f"put {key} {value}"):
            times.append(1000 * (time.monotonic() - begin))
            writes.add(key=key, value=value, id=outcome["id"], commit=outcome["commit_index"])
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
    processes = [process for node in victims for process in node.processes]
    for process in processes:
        Timer(random.uniform(0, 0.05), process.kill).start()  # during the next write
    yield len(victims) == 1
    for process in processes:
        process.wait()
    for node in victims:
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
    node = random.choice([node for node in nodes if not node.signer_folder])
    run(f"creto validator rotate --home {node.home} --timeout 120s")
    yield True
    write_until(f"{node.home} has its new keys", lambda: not (node.home / "keys/next").exists())


def has_write(record: dict[str, Any], write: dict[str, Any]) -> bool:
    if write["key"].startswith(RING) and record.get("version", 0) > write["commit"]:
        return True
    value = write.get("value", write["key"][::-1])  # version 0.4.0 noted no value
    return (record.get("value"), record.get("version")) == (value, write["commit"])


def check_writes(some: list[dict[str, Any]]) -> None:
    """Each node must have each of them, in its state and in its history."""
    newest = max((write["commit"] for write in some), default=1)
    for node in nodes:
        write_until(f"{node.home} has commit {newest}",
                    lambda: (node.get(f"/v1/commits?from={newest}&limit=1") or {}).get("commits"))
        for write in some:
            record = node.get("/v1/state/" + write["key"]) or {}
            tx = node.get(f"/v1/transactions/{write['id']}/contents") or {}
            require(has_write(record, write) and tx.get("commit_index") == write["commit"],
                    f"{node.home} has lost {write}: {record}, in commit {tx.get('commit_index')}")


def check_counter() -> None:
    """Each acknowledged call has counted once, and no call twice."""
    counted_before, newest = len(calls), max((call["commit"] for call in calls), default=1)
    contract = json.loads(Path("counter.json").read_text())["contract"]
    for node in nodes:
        write_until(f"{node.home} has commit {newest}",
                    lambda: (node.get(f"/v1/commits?from={newest}&limit=1") or {}).get("commits"))
    for node in nodes:
        count = int((node.get(f"/v1/state/{contract}/count") or {}).get("value", 0))
        require(counted_before <= count <= len(attempts),
                f"{node.home} counts {count}; {counted_before} calls were final, and {len(attempts)} sent")


def check_receipts(write: dict[str, Any]) -> None:
    """The trust file follows all rotations, and still proves a receipt of any earlier cycle."""
    api = f"--genesis net/genesis.json --api {all_urls()}"
    retry(f"creto trust {'update' if Path('trust.json').exists() else 'new'} {api}")
    Path("receipts").mkdir(exist_ok=True)
    retry(f"creto tx receipt {write['id']} --out receipts/{write['id']} --trust trust.json --api {all_urls()}")
    for name in write["id"], random.choice(os.listdir("receipts")):
        run(f"creto-verify receipts/{name} --trust trust.json --expect id={name}")


class Follower:
    """It runs through all faults, and must print each acknowledged write of this run exactly once."""

    def __init__(self) -> None:
        after = writes[-1]["commit"] if writes else 0
        command = f"creto watch --prefix soak/ --after {after} --api {all_urls()}"
        with open("followed.jsonl", "w") as events, open("follower.log", "a") as log:
            self.process = subprocess.Popen(command.split(), stdout=events, stderr=log)
        self.events, self.line, self.seen = open("followed.jsonl"), "", set[str]()

    def has(self, some: list[dict[str, Any]]) -> bool:
        require(self.process.poll() is None, f"the follower has ended with code {self.process.returncode}")
        *lines, self.line = (self.line + self.events.read()).split("\n")
        for event in map(json.loads, lines):
            require(event["id"] not in self.seen, f"the follower has printed {event['id']} twice")
            self.seen.add(event["id"])
        return all(write["id"] in self.seen for write in some)


def start_clients() -> list[Command]:
    """Their contexts follow the rotations."""
    clients = [Command(Path("net/client.key")) for _ in range(3)]
    for number, client in enumerate(clients):
        run(f"creto context add client{number} net/network.json --replace")
        client.open(Path(f"client{number}"))
    return clients


def check_history(history: list[Call]) -> None:
    require(any(call.value and not call.is_write for call in history), "no client of the history has read a value")
    require(is_linearizable(history), f"this history is not linearizable:\n{describe(history)}\n")


def check_growth(life: list[dict[str, Any]]) -> None:
    """Of node 0 since its start. In the first quarter its buffers fill."""
    if quarter := len(life) // 4:
        early, late = life[quarter:2 * quarter], life[-quarter:]
        old, new = (min(cycle["nodes"][0]["memory_bytes"] for cycle in part) for part in (early, late))
        require(new - old <= 24 * MIB + 2048 * (late[0]["writes"] - early[0]["writes"]),
                f"the memory of node 0 has grown from {old} to {new} bytes")


def upgrade_protocol() -> None:
    """For a folder that older programs have begun."""
    shown = json.loads(retry(f"creto protocol show --json --api {nodes[0].url}"))
    if shown["protocol"] < shown["known"]:
        run(f"creto settings set protocol={shown['known']} --key net/client.key --api {all_urls()}")
        write_until("the protocol has changed",
                    lambda: (nodes[0].get("/v1/protocol") or {}).get("protocol") == shown["known"])


def run_cycle() -> None:
    faults = crash, partition, slow_disk, clock_step, rotation
    fault, begin, before = faults[len(cycles) % len(faults)], time.monotonic(), len(writes)
    with recording(clients, f"history/{os.urandom(8).hex()}") as history:
        with fault() as has_quorum:
            write_for(random.uniform(2, 20))
            require(not has_quorum or any(write_for(0.1) for _ in range(12)), f"no write beside one {fault.__name__}")
        settle()
        calm = write_for(0.1) + write_for(10)  # a put comes first: on a busy machine, three calls can take all the time
    check_history(history)
    require(calm, "no write is acknowledged, although all nodes are ready")
    new = writes[before:]
    check_writes(new)
    check_counter()
    check_receipts(new[-1])
    write_until("the follower has all writes", lambda: follower.has(new))
    cycles.add(fault=fault.__name__, nodes=[node.resources() for node in nodes], p50_ms=round(median(calm), 1),
               seconds=round(time.monotonic() - begin, 1), writes=count_writes(), history_calls=len(history))
    check_growth(cycles[cycles_before:])
    print(f"{hours():.2f} h  {fault.__name__:10}  {len(writes)} writes  p50 {median(calm):.0f} ms", file=sys.stderr)


def hours() -> float:
    return float(sum(cycle["seconds"] for cycle in cycles)) / 3600


def report() -> None:
    quarter = max(1, len(cycles) // 4)
    # The best cycle of a quarter, because other work on the machine only adds time.
    first, last = (min(cycle["p50_ms"] for cycle in part) for part in (cycles[:quarter], cycles[-quarter:]))
    require(quarter < 10 or last <= 2 * first, f"the latency has drifted from {first} to {last} ms")
    require(cycles[-1]["nodes"][0]["pages_read_bytes"] > 0, "the state fits into the memory budget")
    print(json.dumps({"hours": round(hours(), 2), "writes": len(writes), "calls": len(calls), "p50_ms": [first, last],
                      "history_calls": sum(cycle.get("history_calls", 0) for cycle in cycles),
                      "faults": Counter(cycle["fault"] for cycle in cycles),
                      "node0": [cycles[quarter - 1]["nodes"][0], cycles[-1]["nodes"][0]]}))


if __name__ == "__main__":
    if os.getpid() != 1:
        sys.exit(__doc__)
    for number in signal.SIGHUP, signal.SIGINT, signal.SIGTERM:  # before it blames the nodes for their end
        signal.signal(number, lambda number, _: os._exit(128 + number))
    module = Path(sys.argv[3]).resolve()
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
    calls, attempts = Journal("calls.jsonl"), Journal("attempts.jsonl")
    cycles_before = len(cycles)
    os.environ.update(PATH=f"{BIN}:{os.environ['PATH']}", XDG_STATE_HOME=os.getcwd(), XDG_DATA_HOME=os.getcwd())
    run("ip link set lo up")
    if not writes:
        run("creto localnet up --home net --epoch-rounds 1000")
        run("creto localnet down --home net")
    nodes = [Node(number) for number in range(4)]
    settle()
    if not Path("counter.json").exists():
        run(f"creto contract deploy {module} --notice 2d --out counter.json --key net/client.key --api {all_urls()}")
    if nodes[0].metric("creto_state_entries") < BALLAST_RECORDS:
        run(f"creto bench --api {nodes[0].url} --rate max --seconds 600 --clients 2 --in-flight 8 "
            f"--txs {BALLAST_RECORDS // 1000} --ops-per-tx 1000 --op-bytes 8")
    follower, clients = Follower(), start_clients()
    upgrade_protocol()
    while not cycles or hours() < float(sys.argv[1]):
        run_cycle()
    check_writes(writes[:])
    report()
