# SPDX-License-Identifier: Apache-2.0
"""Throughput and latency of whole networks."""
import os
from functools import partial
from statistics import median
from typing import Any

from . import peers
from .experiment import CORES, FULL, SECONDS, VERIFIERS, Figures, Rows, experiment, run, run_json, wait_for
from .network import Network, network
from .windows import Way, measure_ways


def at_full_load(net: Network, puts: int, signed: int = 0, bundle: int = 64, window: int = 0) -> Figures:
    cpu = net.cpu_seconds()
    result = net.full_load(puts, signed, bundle, window)
    return peers.figures(result["final"] * puts, result["seconds"], result["latency_ms"]["p50"],
                         result["latency_ms"]["p99"], net.cpu_seconds() - cpu)


def percentiles(result: Any, *names: str) -> Figures:
    ms = result["latency_ms"]
    return {f"{name}, ms": ms[key] for name in names if (key := name.replace(".", "")) in ms}  # old builds lack p95


def four_validators(creto: str, puts: int, bundle: int, window: int) -> Figures:
    with network(creto=creto) as net:
        figures = peers.with_replica_cpu(4, at_full_load(net, puts, 0, bundle, window))
        logged = net.nodes[0].metric("log_bytes_total") / net.nodes[0].metric("operations_total")
        return figures | {"log for a put, bytes": logged}


def many_accounts(count: int) -> Figures:
    with network() as net:
        cpu = net.cpu_seconds()
        result = net.load(f"--rate max --clients {count} --in-flight 1 --txs {8000 * SECONDS}")
        return peers.with_replica_cpu(4, peers.figures(result["final"], result["seconds"], result["latency_ms"]["p50"],
                                                       result["latency_ms"]["p99"], net.cpu_seconds() - cpu))


SINGLE = Way("Creto", partial(four_validators, "bin/creto", 1, 1), 512)
ETCD = [Way("etcd", partial(peers.etcd, 1), 256, is_peer=True),
        Way("etcd, gRPC", partial(peers.etcd_grpc, 1), 2048, is_peer=True)]
TRANSACTIONS = [Way("Creto, bundled", partial(four_validators, "bin/creto", 1, 64), 2048),
                SINGLE,
                Way("Creto with Ed25519", partial(four_validators, "ed25519/creto", 1, 1), 512, is_extra=True),
                *ETCD,
                Way("Redis", partial(peers.redis, 1), 1024, is_peer=True)]
BATCHES = [Way("Creto, bundled", partial(four_validators, "bin/creto", 64, 64), 256),
           Way("Creto", partial(four_validators, "bin/creto", 64, 1), 256),
           Way("Creto with Ed25519", partial(four_validators, "ed25519/creto", 64, 1), 256, is_extra=True),
           Way("etcd", partial(peers.etcd, 64), 32, is_peer=True),
           Way("etcd, gRPC", partial(peers.etcd_grpc, 64), 32, is_peer=True),
           Way("Redis", partial(peers.redis, 64), 512, is_peer=True)]


@experiment("Transactions", "system", plots=("puts/s", "CPU for a put, µs"))
def transactions() -> Rows:
    """One put in a request, at full load. Each system has as many transactions *open* as gave it the highest rate
    ([windows](#method)). Only in the rows *bundled* does a request carry up to 64 transactions, each with its own
    signature. The CPU time for a put is the sum over all servers, and the time for one replica is their mean.
    For Creto both include the check of every transaction after the run. The 4,096 accounts have one transaction open
    each, and their CPU
    includes their registration. The systems promise different things:

    | | tolerates | a put is acknowledged when | clients sign | between servers |
    |---|---|---|---|---|
    | Creto, 4 nodes | one hostile node | a quorum has it on disk, and it is executed | ML-DSA-44 | QUIC |
    | etcd, 3 nodes | one crash | two nodes have it on disk | no | not encrypted |
    | Redis, 3 nodes | nothing: a failover loses puts | the primary has it on disk | no | not encrypted |

    etcd gets JSON from `wrk`, and gRPC from `h2load`, which writes the same keys each time. Redis has
    `appendfsync always`, and gets a fixed number of puts from `redis-benchmark`. *Creto with Ed25519* shows the price
    of post-quantum signatures: it is the same program with libsodium's signatures of 64 bytes, and the same handshakes.
    That library has neither prepared keys nor batches, which Creto's ML-DSA has. This build is not secure, and only for
    benchmarks.
    """
    bundled, *others = TRANSACTIONS
    accounts = Way("Creto, bundled, 4,096 accounts", many_accounts, 4096, is_extra=True)
    yield from measure_ways([bundled, accounts, *others])


@experiment("Batches", "system", runs=(2, 5), plots=("puts/s", "CPU for a put, µs"))
def batches() -> Rows:
    """The same with 64 puts in a request: under one signature, in one transaction of etcd, in one `MSET` of Redis.
    On a slow machine more may be open than a node admits, and those that it refuses are sent again. In the row
    *bundled* a request carries up to 64 such transactions."""
    yield from measure_ways(BATCHES)


@experiment("Latency", "transactions/s", plots=("p50, ms", "p95, ms", "p99, ms", "p99.9, ms"), curve=True)
def latency() -> Rows:
    """Transactions of one put are offered at a fixed rate. Beyond what the machine can do, they queue up, and the
    curve ends where the median exceeds a second. In the quick form p99.9 rests on the slowest 2 to 24 of a run."""
    for rate in (100, 500, 1000, 2000, 4000, 8000, 16000) if FULL else (500, 1000, 2000, 4000, 8000):
        with network() as net:
            figures = percentiles(net.load(f"--rate {rate}"), "p50", "p95", "p99", "p99.9")
            yield f"{rate:,}", figures
        if figures["p50, ms"] > 1000 and rate >= 2000:  # at twice that rate the load would give up
            return


@experiment("Lone transactions")
def lone() -> Rows:
    """Ten transactions a second, so that each finds the network idle."""
    with network() as net:
        yield "four validators", percentiles(net.load("--rate 10"), "p50", "p90")


@experiment("Signing process", "consensus key", runs=(1, 5))
def signer() -> Rows:
    """Two networks take 15 turns with a second of 20 lone transactions each, so that they meet the same noise. In one
    of them each node has a signing process. The last column is the median of the ratios of the turns."""
    with network() as plain, network(shift=100) as net:
        for node in net.nodes:
            node.kill()
            net.start(f"{node.name}-signer", f"bin/creto signer start {node.home}-signer")
            wait_for("the signer starts", lambda: "event=started" in net.log(f"{node.name}-signer"))
            run(f"bin/creto signer add {node.home}-signer --home {node.home}")
            node.start()
        for node in net.nodes:
            node.wait_ready()
        turns = [[each.load("--rate 20", 1)["latency_ms"]["p50"] for each in (plain, net)] for _ in range(15)]
        yield "in the node", {"p50, ms": median(a for a, _ in turns)}
        yield "in a signer", {"p50, ms": median(b for _, b in turns),
                              "against the node, %": median(100 * b / a for a, b in turns)}


def serial_load(net: Network) -> Figures:
    node, shareable = net.nodes[0], "execution_shareable_seconds_total"
    before = node.thread_ns()
    result = net.load(f"--rate max --clients 8 --ops-per-tx 64 --in-flight 128 --txs {5000 * SECONDS}")
    used = node.thread_ns() - before
    serial = max(ns - (1e9 * node.metric(shareable) if name.startswith("cr-executor") else 0)
                 for name, ns in used.items() if not name.startswith("cr-worker"))
    return {"puts/s": result["operations_per_second"], "serial share, %": 100 * serial / used.total(),
            "bound for 16 cores, puts/s": 64e9 * result["final"] / max(serial, used.total() / 16)}


@experiment("Cores", "cores", plots=("puts/s",))
def cores() -> Rows:
    """One validator with 1,024 open transactions of 64 puts, and its load on the same cores. The *serial share* of the
    node's CPU time is the time of its busiest thread, without the parts that any worker could have taken.
    The bound is computed from that time, not measured: it is what this thread could do if it never waited for
    another."""
    allowed, alone = sorted(os.sched_getaffinity(0)), 0.0
    for count in sorted({1, min(2, CORES), min(16, CORES)}):
        os.sched_setaffinity(0, allowed[:count])
        with network(1) as net:
            figures = serial_load(net)
        os.sched_setaffinity(0, allowed)
        alone = alone or figures["puts/s"]
        yield str(count), figures | {"against one, times": figures["puts/s"] / alone}


@experiment("Five regions", "decision rule", runs=(1, 1))
def regions() -> Rows:
    """Ten simulated validators of the profile `wan`, two in each of five regions that are 32 to 108 ms apart, with 10 %
    jitter. Signatures, disks and processors cost nothing, so the machine does not matter. The time is from the proposal
    of a vertex to its commit, over all vertices and nodes in ten runs of a minute."""
    for row in "fast", "classic":
        line = run_json(f"bin/latency_bench {row}")[0]
        yield row, {f"{name}, ms": line[name] for name in ("mean", "median", "p99")}


@experiment("Code and workers", "verifier, workers", runs=(1, 5), plots=("puts/s", "CPU for a put, µs"))
def workers() -> Rows:
    """A network of one validator at full load, one put in a transaction, bundled. Only the verification of
    signatures changes: scalar or vector code, one worker or one for each core."""
    for code, environment in VERIFIERS.items():
        for name, count in ("one", 1), ("all", min(CORES, 16)):
            with network(1, standbys=0, shift=0, round_ms=0, CRETO_NODE_WORKERS=str(count), **environment) as net:
                yield f"{code}, {name}", at_full_load(net, 1, 10000 * SECONDS)
