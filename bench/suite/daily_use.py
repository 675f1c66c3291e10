# SPDX-License-Identifier: Apache-2.0
"""What a user gets beyond a short burst of writes: a lasting load, reads, and the cost of a small load."""
import re
import time
from bisect import bisect_right
from collections import Counter
from http.client import HTTPConnection
from pathlib import Path

from . import peers
from .experiment import Failed, Figures, Rows, Unavailable, experiment, ms_since, notes, require, run
from .network import Node, network
from .reading import summarize

SEGMENT_BYTES = 16 << 20


def kernel_counts(node: Node) -> Counter[str]:
    """What the kernel has counted for the process: bytes and calls of its I/O, and how often its threads were run."""
    process = Path(f"/proc/{node.net.processes[node.name].pid}")
    counts = Counter({name: int(value) for name, value in re.findall(r"(\w+): (\d+)", (process / "io").read_text())})
    for thread in (process / "task").iterdir():
        try:
            counts["switches"] += int((thread / "schedstat").read_text().split()[2])
        except OSError:
            continue  # it has ended
    return counts


def watch_index(node: Node, seconds: int) -> Figures:
    """Lists records five times a second, and finds how old the oldest commit is that the index does not have."""
    connection, begin = HTTPConnection(node.address), time.monotonic()
    commits, times, list_ms, refused, lag_ms = list[float](), list[float](), list[float](), 0, 0.0
    while time.monotonic() < begin + seconds:
        commits.append(node.metric("executed_index"))
        times.append(time.monotonic())
        missing = bisect_right(commits, node.metric("searchable_index"))
        lag_ms = max(lag_ms, ms_since(times[missing]) if missing < len(times) else 0)
        asked = time.monotonic()
        connection.request("GET", "/v1/state?prefix=bench/&limit=100")
        answer = connection.getresponse()
        answer.read()
        list_ms.append(ms_since(asked))
        refused += answer.status != 200
        time.sleep(0.2)
    return {"index behind, ms": lag_ms, **{f"list {name}": ms for name, ms in summarize(list_ms).items()},
            "lists refused, %": 100 * refused / len(list_ms)}


@experiment("A minute of full load", "puts in a transaction", runs=(1, 3))
def minute() -> Rows:
    """Clients sign while the clock runs, and write 100,000 records again and again, so the state is compacted. Epochs
    take 10 s and end with a snapshot, and the log is pruned at 128 MiB, so the history is read back and checked. One
    more client lists 100 records five times a second. *Index behind* is the most that was seen. Bytes and thread
    switches are those of one node."""
    with network(genesis="--profile lan --epoch-time 10s", CRETO_STORAGE_SNAPSHOT_SECONDS="10",
                 CRETO_STORAGE_LOG_BYTES="128MiB") as net:
        node = net.nodes[0]
        with net.under_load("--rate max --clients 8 --ops-per-tx 64 --keys 100k", 63):
            puts, cpu, counts = node.metric("operations_total"), net.cpu_seconds(), kernel_counts(node)
            begin = time.monotonic()
            lists = watch_index(node, 60)
            seconds, puts = time.monotonic() - begin, node.metric("operations_total") - puts
            cpu, counts = net.cpu_seconds() - cpu, kernel_counts(node) - counts
        require(node.events("pruned"), "the log was not pruned")
        yield "64", {"puts/s": puts / seconds, "CPU for a put, µs": 1e6 * cpu / puts, **lists,
                     "written for a put, bytes": counts["write_bytes"] / puts,
                     "for 1,000 puts, switches": 1000 * counts["switches"] / puts}


def creto_reads() -> Figures:
    with network() as net:
        node = net.nodes[0]
        run(f"{net.creto} put record {'v' * 128} --key {net.home}/client.key --api {node.url}")
        require(node.fetch("/v1/state/record"), "the record is missing")
        return peers.reads(net, node.url + "/v1/state/record", "")


@experiment("Reads", "system", runs=(2, 5))
def reads() -> Rows:
    """32 connections of `wrk` ask one server for one record of 128 bytes. A node of Creto answers from its own state,
    after it has checked the record against the state's digest. etcd does so only for a *serializable* read; by default
    it first asks a quorum whether it is current."""
    yield "Creto", creto_reads()
    try:
        yield from peers.etcd_reads()
    except (Unavailable, Failed) as cause:
        notes.append(f"etcd: {cause}")


@experiment("A day at one transaction a second", on_request=True, runs=(1, 1))
def small_load() -> Rows:
    """One node of four, scaled to a day from the time in which it fills a segment of its log: about six minutes.
    *Written* is what the kernel counts for the process, in whole pages of its cache; *handed over* is what the node has
    passed to write calls. Syncs are those of the log; the guard has one more for each round."""
    with network() as net:
        node, metrics = net.nodes[0], ("log_bytes_total", "log_sync_seconds_count", "net_bytes_total.*out")
        net.start("load", net.bench("--rate 1 --clients 4 --seconds 900 --sign-live"))
        time.sleep(10)
        before, counts, begin = [node.metric(name) for name in metrics], kernel_counts(node), time.monotonic()
        while node.metric(metrics[0]) < before[0] + SEGMENT_BYTES:
            time.sleep(2)
        days, counts = (time.monotonic() - begin) / 86400, kernel_counts(node) - counts
        log, syncs, sent = ((node.metric(name) - old) / days for name, old in zip(metrics, before))
        net.kill("load")
        yield "four validators", {"log, GB": log / 1e9, "written, GB": counts["write_bytes"] / days / 1e9,
                                  "handed over, GB": counts["wchar"] / days / 1e9, "log, syncs": syncs,
                                  "sent in frames, GB": sent / 1e9}


@experiment("Idle committees", "validators", on_request=True, runs=(1, 3))
def idle_committees() -> Rows:
    """The CPU of a node in 20 s without load, after the pauses between rounds have grown."""
    for count in 4, 32:
        with network(count) as net:
            time.sleep(20)
            before = net.cpu_seconds()
            time.sleep(20)
            yield str(count), {"CPU of a node, %": 100 * (net.cpu_seconds() - before) / 20 / count}
