# SPDX-License-Identifier: Apache-2.0
"""Long runs: without load, at full load, and beyond it."""
import random
import shutil
import signal
import time
from statistics import median

from .experiment import FULL, SECONDS, Figures, Rows, experiment, ms_since, require, run, wait_for
from .network import Network, Node, network
from .speed import percentiles

LONG_SECONDS = 600 if FULL else 40
RANDOM_PUTS = "--rate max --clients 8 --ops-per-tx 64 --op-bytes 64"
MIB = 1 << 20


@experiment("An idle network", on_request=True, runs=(1, 3))
def idle() -> Rows:
    """The CPU of a node in 20 s without load. Then one transaction is sent every 40 s, which is longer than the longest
    pause between rounds: 3 transactions, or 15 in the full form."""
    with network() as net:
        net.load("--rate 200")
        time.sleep(2)
        before = net.cpu_seconds()
        time.sleep(20)
        share = (net.cpu_seconds() - before) / 20 / len(net.nodes)
        result = net.load("--clients 1 --pause 40", 600 if FULL else 120)
        yield "four validators", {"CPU of a node, %": 100 * share, **percentiles(result, "p50", "p90")}


def bytes_of_a_day(net: Network, seconds: int) -> Figures:
    node = net.nodes[0]
    log = node.metric("log_bytes_total")
    node.get("/v1/state?limit=1")  # the answer waits for the index
    net.processes[node.name].terminate()  # the node writes what it has in memory
    net.processes[node.name].wait()
    sizes = {"log": log, **{folder: node.disk_bytes(folder) for folder in ("history", "index", "epochs")}}
    require(all(sizes.values()), f"a part of the data is empty: {sizes}")
    node.start()
    return {f"{name}, MB": size * 86400 / seconds / 1e6 for name, size in sizes.items()}


@experiment("Disk by folder", "transactions/s", on_request=True, runs=(1, 1))
def folders() -> Rows:
    """What one node writes for transactions of one put, scaled to a day. The networks of the first three rows run side
    by side for 610 s, which includes the end of an epoch of the default length. The last row is scaled from 30 s,
    in an epoch of 40 s."""
    with network() as none, network(shift=100) as one, network(shift=200) as ten:
        with one.under_load("--rate 1 --clients 4", 610), ten.under_load("--rate 10 --clients 4", 610):
            pass
        for row, net in ("0", none), ("1", one), ("10", ten):
            yield row, bytes_of_a_day(net, 610)
    with network(genesis="--profile lan --epoch-time 40s") as net:
        net.load("--rate 1000 --clients 4 --sign-live", 30)
        net.nodes[0].wait_epochs(1)
        time.sleep(2.5)  # a piece of history ends with the epoch, and is written a second later
        yield "1,000", bytes_of_a_day(net, 30)


@experiment("Overload", "puts in a transaction", on_request=True, runs=(1, 3))
def overload() -> Rows:
    """One network finds the highest rate of transactions, and a second one is offered twice that rate for 10 s. The
    nodes refuse the excess, which is sent again. Latency counts from the attempt that a node has accepted."""
    for puts in 64, 1:
        with network() as net:
            highest = net.full_load(puts)["transactions_per_second"]
        with network() as net:
            result = net.load(f"--ops-per-tx {puts} --rate {2 * highest:.0f}", 10)
            yield str(puts), {"highest/s": highest, "final/s": result["transactions_per_second"],
                              "p99, ms": result["accepted_p99_ms"], "refusals": result["refusals"],
                              "clock warnings": sum(len(node.events("clock-wrong")) for node in net.nodes)}


@experiment("Sustained load", "until second", on_request=True, runs=(1, 1))
def sustained() -> Rows:
    """Full load for 40 s, or for ten minutes in the full form, which takes up to 80 GB of disk. A transaction has 64
    puts of 64 bytes, each to one of 10 million records at random. Clients sign while the clock runs."""
    with network() as net, net.under_load(f"{RANDOM_PUTS} --keys 10M --in-flight 128", LONG_SECONDS + SECONDS):
        node, step = net.nodes[0], LONG_SECONDS // 10
        for end in range(step, LONG_SECONDS + 1, step):
            yield str(end), {"puts/s": node.rate("operations_total", step),
                             "memory of a node, MB": node.memory_bytes() / 1e6,
                             "disk of a node, MB": node.disk_bytes() / 1e6}


def check_memory(node: Node) -> tuple[float, float]:
    """Returns the used and the planned bytes. docs/internals/threads.md lists what the printed plan leaves out."""
    plan, used = node.events("memory-plan")[-1], node.memory_bytes("RssAnon")
    parts = "core_mib", "verify_mib", "mempool_mib_max", "bodies_mib_max"
    planned = MIB * (256 + sum(float(plan[part]) for part in parts))
    require(used <= planned, f"{node.name} takes {used} bytes of memory, and has planned {planned:.0f}")
    excess = node.metric("vertex_memory_bytes") - node.metric("vertex_memory_bytes_max")
    require(excess <= MIB, f"{node.name} keeps {excess:.0f} bytes of vertices too many")  # its own vertex always fits
    return used, planned


@experiment("Full payloads", "validators", on_request=True, runs=(1, 1))
def payloads() -> Rows:
    """Validators get more transactions of 224 KB than their payloads hold, for 40 s, or for ten minutes in the full
    form. The run fails if nothing is committed for 30 s, or if a node takes more memory than it has planned. The load
    rewrites its records, and pauses whenever three quarters of the free disk would not last until the end."""
    with network(16) as net:
        net.start("load", net.bench("--rate max --clients 64 --ops-per-tx 28 --op-bytes 8000 --rewrite 2 --in-flight 8 "
                                    f"--seconds {2 * LONG_SECONDS} --sign-live"))
        first, free, memory = net.nodes[0], shutil.disk_usage(".").free, list[tuple[float, float]]()
        before, begin, seen = first.status(), time.monotonic(), dict[int, float]()
        while (seconds := time.monotonic() - begin) < LONG_SECONDS:
            time.sleep(5)
            has_room = shutil.disk_usage(".").free > free * (0.75 - 0.5 * seconds / LONG_SECONDS)
            net.check_alive("load")
            net.processes["load"].send_signal(signal.SIGCONT if has_room else signal.SIGSTOP)
            require(ms_since(seen.setdefault(first.status(), time.monotonic())) < 30000, "no commit for 30 s")
            memory += map(check_memory, net.nodes)
        net.kill("load")
        commits, (used, planned) = first.status() - before, max(memory)
        payload = 8 * first.metric("operations_total") / commits / 16  # most rounds have one commit
        yield "16", {"commits/s": commits / seconds, "KB in a payload": payload,
                     "memory of a node, MB": used / 1e6, "planned, MB": planned / 1e6}


def check_logs(*nodes: Node) -> None:
    for node in nodes:
        node.net.check_alive(node.name)
        for line in node.net.log(node.name).splitlines():
            require("level=error" not in line and "event=state-rebuilt" not in line, f"{node.name} logs: {line}")


@experiment("Restarts at full load", "the node", on_request=True, runs=(1, 1))
def restarts() -> Rows:
    """Validators are at full load on a million records, with a snapshot every 30 s and 512 MiB for log and history. One
    is killed and started once a minute, for one minute or for ten in the full form; the time is the median until it
    has executed what the others had at its crash. After the load, one validator starts with an empty disk and one from
    its backup; these times are until it signs. No node may log an error or rebuild its state."""
    minutes, times = 10 if FULL else 1, []
    with network(genesis="--profile lan --epoch-rounds 500", CRETO_STORAGE_SNAPSHOT_SECONDS="30",
                 CRETO_STORAGE_KEEP_BYTES="512MiB") as net:
        victim, (first, restored, emptied) = net.nodes.pop(), net.nodes
        with net.under_load(f"{RANDOM_PUTS} --keys 1M", 60 * minutes):
            start = time.monotonic()
            for minute in range(minutes):
                time.sleep(max(0, start + 60 * minute + random.uniform(10, 30) - time.monotonic()))
                check_logs(victim)
                victim.kill()
                begin, goal = time.monotonic(), first.status()
                victim.start()
                wait_for("it catches up", lambda: victim.status() >= goal and victim.metric("executed_index") >= goal)
                times.append(ms_since(begin))
                require(first.rate("operations_total", 10) > 0, "nothing is executed for 10 s")
        yield "was killed", {"back, ms": median(times),
                             **{f"{folder}, MB": victim.disk_bytes(folder) / 1e6 for folder in ("log", "state")}}
        net.nodes.append(victim)
        check_logs(*net.nodes)
        emptied.lose_disk()
        yield "has an empty disk", {"back, ms": emptied.time_start()}
        run(f"bin/creto backup create {net.home}/backup --home {restored.home}", **net.environment)
        restored.lose_disk()
        begin = time.monotonic()
        run(f"bin/creto backup restore {net.home}/backup --home {restored.home}", **net.environment)
        yield "is restored", {"back, ms": ms_since(begin) + restored.time_start()}
        check_logs(*net.nodes)
