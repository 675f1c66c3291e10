# SPDX-License-Identifier: Apache-2.0
"""What interrupts commits, and how fast a node gets what it has missed."""
import random
import signal
import time
from itertools import pairwise

from .experiment import FULL, SECONDS, Rows, experiment, ms_since, require, wait_for
from .network import Node, network


def longest_pause_ms(node: Node, seconds: int) -> float:
    seen, end = dict[int, float](), time.monotonic() + seconds
    while time.monotonic() < end:
        seen.setdefault(node.status(), time.monotonic())
        time.sleep(0.01)
    return 1000 * max(later - earlier for earlier, later in pairwise([*seen.values(), end]))


@experiment("Crashes", "killed", on_request=True, runs=(1, 5))
def crashes() -> Rows:
    """As many validators get SIGKILL as the network tolerates. Four validators are at full load with 64 puts in a
    transaction, and ten get 240 puts/s. The pause is the longest time without a commit in the next 5 s, seen by asking
    a node every 10 ms."""
    for count, load in (4, "--clients 8 --ops-per-tx 64 --rate max"), (10, "--clients 4 --ops-per-tx 8 --rate 30"):
        with network(count) as net:
            first, victims = net.nodes[0], [net.nodes.pop().name for _ in range((count - 1) // 3)]
            with net.under_load(load, 2 * SECONDS + 10):
                time.sleep(2)
                before = first.rate("operations_total")
                net.kill(*victims)
                yield f"{len(victims)} of {count}", {"pause, ms": longest_pause_ms(first, 5), "before, puts/s": before,
                                                     "afterwards, puts/s": first.rate("operations_total")}


@experiment("Suspension", on_request=True, runs=(1, 5))
def suspension() -> Rows:
    """Under a load of 200 transactions/s, one validator of four begins to send each vertex 30 ms late. The time is
    until all others have suspended it, which they must do within 10 s."""
    with network() as net:
        first, late = net.nodes[0], net.nodes.pop()
        late.kill()
        late.start("slow")
        with net.under_load("--rate 200 --clients 4", 24):
            time.sleep(3)
            before = first.rate("executed_index", 3)
            wait_for("it becomes late", lambda: "slow from now on" in net.log(late.name))
            begin = time.monotonic()
            for node in net.nodes:
                wait_for("a suspension", lambda: node.metric('validator_suspended{validator="node3'))
            suspended = ms_since(begin)
            require(suspended < 10000, f"the suspension has taken {suspended:.0f} ms")
            time.sleep(1)
            yield "one of four", {"suspended by all, ms": suspended, "before, commits/s": before,
                                  "afterwards, commits/s": first.rate("executed_index", 3)}


@experiment("False suspicions", "stops", on_request=True, runs=(1, 1))
def stalls() -> Rows:
    """The validators of an idle network are stopped in turn for 50 ms, which should raise no suspicion."""
    def count_suspicions() -> float:
        return sum(node.metric("peer_suspicions_total", hides_zero=True) for node in net.nodes)

    with network() as net:
        time.sleep(8)  # the detectors learn the intervals of the heartbeats
        before, stops = count_suspicions(), []
        for process in list(net.processes.values()) * (250 if FULL else 25):
            begin = time.monotonic()
            process.send_signal(signal.SIGSTOP)
            time.sleep(0.05)
            process.send_signal(signal.SIGCONT)
            stops.append(ms_since(begin))
            time.sleep(random.uniform(0.11, 0.16))
        time.sleep(1)
        yield f"{len(stops):,}", {"suspicions": count_suspicions() - before, "ms of the longest stop": max(stops)}


@experiment("End of an epoch", on_request=True, runs=(1, 3))
def epochs() -> Rows:
    """Epochs of 1,000 rounds end under a load of 3,840 puts/s, with 640,000 records or more. The pause at an end is the
    agreed time from the closing commit to the first commit with a later time. Other pauses are those between the 200
    commits around it. Each figure is the worst of the run."""
    with network(genesis="--profile lan --epoch-rounds 1000") as net:
        node, at_ends, others = net.nodes[0], [], list[int]()
        net.load("--clients 8 --ops-per-tx 64 --rate max --txs 10000", 600)
        with net.under_load("--clients 8 --ops-per-tx 64 --rate 60", 30) as result:
            time.sleep(2)
            first = node.status("epoch")
            time.sleep(25)
            last = node.status("epoch")
        require(last > first, "no epoch has ended")
        for epoch in range(first + 1, last + 1):
            closing = node.get(f"/v1/epochs/{epoch}")["commit_index"]
            times = (commit["timestamp_ms"] for commit in node.commits(closing - 100, closing + 100))
            pauses = [later - earlier for earlier, later in pairwise(times)]
            at_end, *following = (pause for pause in pauses[100:] if pause > 0)
            at_ends.append(at_end)
            others += pauses[:100] + following
        yield "four validators", {"ends": len(at_ends), "pause at an end, ms": max(at_ends),
                                  "other pause, ms": max(others), "transaction, ms": result["latency_ms"]["max"]}


@experiment("Backfill", "transactions", on_request=True, runs=(1, 3))
def backfill() -> Rows:
    """A validator starts with an empty disk. After its state sync it fetches the history, and verifies each signature.
    All transactions write the same 100 records."""
    with network(genesis="--profile lan --epoch-rounds 200", CRETO_STORAGE_SNAPSHOT_SECONDS="1") as net:
        last = net.nodes.pop()
        net.load("--rate max --clients 4 --txs 100000 --keys 100", 600)
        net.keep_busy()
        net.nodes[0].wait_epochs(8)
        last.lose_disk()
        last.start()
        event = wait_for("the whole history", lambda: last.events("history-fetched first_commit=1 "))[0]
        yield "100,000", {"fetched, MB": int(event["bytes"]) / 1e6, "backfill, ms": int(event["took_ms"])}
        net.nodes.append(last)


@experiment("State sync with a forger", "the node misses", on_request=True, runs=(1, 3))
def resync() -> Rows:
    """Five validators have a million records and prune all they can. One forges the snapshots that it serves, and must
    be found out. Another starts with an empty disk, and again after 10,000 entries were written without it. *Transfer*
    is from the first offer to the last verified entry, and *save* from there until the state is durable. *Ready* is
    from the start of the process until it signs."""
    def write_snapshot(puts: int) -> None:
        """A state of this size gets a snapshot after 1,000 transactions. Each adds an entry of its own."""
        first.wait_epochs(1)
        net.load(f"--rate max --clients 4 --txs 1250 --ops-per-tx {puts}", 600)
        first.wait_epochs(2)

    def come_back(row: str) -> Rows:
        ready, events = last.time_start(), last.events("state-synced")
        require(events, "the node has come back without a state sync")
        yield row, {"fetched, MB": int(events[0]["bytes"]) / 1e6, "transfer, ms": int(events[0]["fetch_ms"]),
                    "save, ms": int(events[0]["save_ms"]), "ready, ms": ready}

    with network(5, genesis="--profile lan --epoch-rounds 100 --epoch-time 2s", CRETO_STORAGE_SNAPSHOT_SECONDS="1",
                 CRETO_STORAGE_INDEX="none", CRETO_STORAGE_KEEP_BYTES="0") as net:
        first, forger, last = net.nodes[0], net.nodes.pop(), net.nodes.pop()
        forger.kill()
        forger.start("range-chain")
        net.load("--rate max --clients 4 --txs 4000 --ops-per-tx 250", 600)
        write_snapshot(1)
        last.lose_disk()
        yield from come_back("everything")
        accused = {event["validator"] for event in last.events("forged-snapshot")}
        require(accused == {forger.name}, f"the forger is {forger.name}, but the node accuses {accused}")
        last.kill()
        # Only whole segments of 16 MiB are pruned. Until then the node would fetch commits.
        net.load("--rate max --clients 1 --txs 100 --ops-per-tx 25 --op-bytes 8000 --keys 1", 600)
        write_snapshot(3)
        write_snapshot(3)
        yield from come_back("10,000 entries")
        net.nodes.append(last)
