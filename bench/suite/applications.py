# SPDX-License-Identifier: Apache-2.0
"""What an application gets through the gateway or a library, beside etcd."""
import json
import os
from dataclasses import replace
from functools import partial

from .experiment import SECONDS, Figures, Rows, Unavailable, experiment, run
from .gateway import through_gateway
from .libraries import has_writer, run_program
from .network import network
from .records import count_records, cpu_figures
from .speed import BATCHES, ETCD, SINGLE, TRANSACTIONS
from .windows import Way, measure_ways


def through_library(language: str, mode: str, callers: int) -> Figures:
    if mode == "shared" and language != "C" and not has_writer(language):
        raise Unavailable("the library of this build does not have a writer")
    with network() as net:
        arguments = f"{net.urls()} {net.home}/client.key {mode} {callers} {SECONDS}"
        nodes_before, children_before = net.cpu_seconds(), sum(os.times()[2:4])
        said = run(f"bin/writer_bench {arguments}") if language == "C" else run_program(language, "writes", arguments)
        of_nodes, of_library = net.cpu_seconds() - nodes_before, sum(os.times()[2:4]) - children_before
        result = json.loads(said)
        records = count_records(net, (result["puts_per_second"] - 1) * SECONDS)  # the rate may be rounded up
        return {"puts/s": result["puts_per_second"], "p50, ms": result["p50_ms"], "p99, ms": result["p99_ms"],
                **cpu_figures(net, records, of_nodes, of_library)}


SIGNERS = [Way("gateway", partial(through_gateway, ""), 1024),
           Way("gateway, shared", partial(through_gateway, "--share-signatures"), 1024),
           Way("C", partial(through_library, "C", "plain"), 1024),
           Way("C, shared", partial(through_library, "C", "shared"), 4096),
           Way("JavaScript", partial(through_library, "JavaScript", "plain"), 32),
           Way("JavaScript, shared", partial(through_library, "JavaScript", "shared"), 1024),
           Way("Python", partial(through_library, "Python", "plain"), 128),
           Way("Python, shared", partial(through_library, "Python", "shared"), 1024)]
WAYS = [replace(SINGLE, name="creto bench"), *ETCD, *SIGNERS]


@experiment("Applications", "way", plots=("puts/s",))
def applications() -> Rows:
    """Each call is one put, and each caller waits for its result before it makes the next, so *open* is the number of
    callers. `creto bench` signs in advance. The gateway and the libraries sign during the measurement, with one key,
    and compare the answers of several nodes. In the rows marked *shared*, all waiting calls become one transaction with
    one signature: the gateway runs with `--share-signatures`, and a library uses a writer.

    The gateway and etcd get JSON over HTTP from `wrk`, and etcd gets gRPC from `h2load`. Each request to the gateway
    has a token and an idempotency key, which goes into its journal on disk. Python uses asyncio, and JavaScript warms
    up for a second. Afterwards the nodes must have at least as many records as were acknowledged, and etcd as many
    revisions. CPU time is for one put. For a library, it includes the start of the process."""
    for row, figures in measure_ways(WAYS):
        yield row, {column: value for column, value in figures.items() if "for a put" not in column}


@experiment("Windows", "way", runs=(1, 3), on_request=True)
def windows() -> Rows:
    """The rows of *Transactions*, *Batches* and *Applications* with half their window, with that window, and with twice
    as much. If another one gives a higher rate beyond the noise, the report understates that row on this machine."""
    for way in *TRANSACTIONS, *(replace(way, name=f"{way.name}, 64 puts") for way in BATCHES), *SIGNERS:
        trials = [replace(way, name=f"{way.name}: {window:,} open", window=window)
                  for window in (way.window // 2, way.window, 2 * way.window)]
        for row, figures in measure_ways(trials):
            yield row, {column: figures[column] for column in ("puts/s", "p50, ms")}
