# SPDX-License-Identifier: Apache-2.0
"""What it costs a client to believe no single node."""
import re
from typing import Any
from urllib.parse import quote

from .experiment import Rows, experiment, require, run_json, wait_for
from .libraries import run_program
from .network import Link, Network, network


def compare_in_c(net: Network, host: str, count: int, path: str) -> list[Any]:
    """The figures of a client with one node, and of one with all."""
    urls = ",".join(node.url.replace("127.0.0.1", host) for node in net.nodes)
    return run_json(f"bin/answers_bench {net.home}/client.key {urls} {count} {path}")


def cpu_figures(plain: float, checked: float) -> dict[str, float]:
    return {"one node, ms": plain, "checked, ms": checked, "against one node, ratio": checked / plain}


@experiment("Checked answers: CPU", "call", runs=(1, 3))
def answers() -> Rows:
    """The processor time of a client for one call. A client that names one of four validators takes turns with one
    that names all, and so compares two. A write is signed, sent and awaited. Writes follow each other at once, so C
    asks for their height once. JavaScript and Python ask once a second if several nodes confirm it, and else each time,
    which can make a checked write the cheaper one. A *lone* write always asks, and *submit* never."""
    with network() as net:
        for name, count, path in ("write", 500, ""), ("read", 5000, "/v1/state/cost"):
            plain, checked = compare_in_c(net, "127.0.0.1", count, path)
            yield f"C, {name}", cpu_figures(plain["cpu_ms"], checked["cpu_ms"])
        for language in "JavaScript", "Python":
            said = run_program(language, "cost", f"{net.home}/client.key {net.urls().replace(',', ' ')}")
            rows = re.findall(r"^(\w+): (\S+) ms.*, (\S+) ms", said, re.MULTILINE)
            require(len(rows) >= 2, f"{language} says {said}")
            for name, plain, checked in rows:
                yield f"{language}, {name}", cpu_figures(float(plain), float(checked))


@experiment("Checked answers: time", "call", runs=(1, 3))
def round_trips() -> Rows:
    """The same two clients in C make 100 calls each over a link with a round trip of 25 ms. The busy record changes
    50 times a second. No call may fail or have a warning. The validators have no distance between them; distant ones
    differ more often, so more reads of a busy record take a second round trip."""
    link = Link()
    link.set(12.5)
    with network() as net:
        def measure(path: str) -> dict[str, float]:
            plain, checked = compare_in_c(net, link.HOST, 100, path)
            return {"one node: p50, ms": plain["p50_us"] / 1000, "checked: p50, ms": checked["p50_us"] / 1000,
                    "checked: p99, ms": checked["p99_us"] / 1000}

        net.listen_everywhere()
        yield "write", measure("")
        yield "read", measure("/v1/state/cost")
        net.start("load", net.bench("--rate 50 --clients 1 --keys 1 --seconds 600 --sign-live"))
        [busy] = wait_for("the load begins",
                          lambda: {each["key"] for each in net.nodes[0].get("/v1/state")["records"]} - {"cost"})
        yield "read of a busy record", measure(f"/v1/state/{quote(busy)}")
