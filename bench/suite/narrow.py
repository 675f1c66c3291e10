# SPDX-License-Identifier: Apache-2.0
"""Validators whose uplinks are the limit."""
import re
from pathlib import Path

from .experiment import SECONDS, Figures, Rows, experiment
from .network import Link, network
from .speed import percentiles

OPEN = "--rate max --clients 8 --in-flight 64 --txs 20000"


def passed_bytes() -> int:
    return int(re.findall(r"bad:\s*(\d+)", Path("/proc/net/dev").read_text())[0])


def measure(link: Link, count: int, with_clients: int, load: str) -> Figures:
    link.set(40, megabits=10)
    with network(count, host=link.HOST, genesis="--profile wan") as net:
        nodes, net.nodes = net.nodes, net.nodes[:with_clients]
        passed, logged = passed_bytes(), nodes[-1].metric("log_bytes_total")
        result = net.load(f"{load} --sign-live", 3 * SECONDS)
        needed = (count - 1) * (nodes[-1].metric("log_bytes_total") - logged)
        net.nodes = nodes
        return {"sent, times the needed bytes": (passed_bytes() - passed) / needed,
                "transactions/s": result["transactions_per_second"], **percentiles(result, "p50", "p99")}


@experiment("Narrow links", "validators and load", runs=(1, 3))
def narrow() -> Rows:
    """Validators of the profile `wan` are 40 ms apart, one way. Each can send 10 Mbit/s, with a buffer of 100 ms.
    A transaction has one put. The needed bytes bring each vertex once to each peer: they are the growth of a log,
    times the number of peers. The sent bytes are all packets that have passed, with their headers."""
    link = Link()
    yield "4, 250 a second", measure(link, 4, 4, "--rate 250 --clients 8")
    for count in 4, 7, 10:
        yield f"{count}, 512 open", measure(link, count, count, OPEN)
        yield f"{count}, 128 open at one", measure(link, count, 1, OPEN.replace("64", "16"))
