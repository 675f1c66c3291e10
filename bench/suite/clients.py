# SPDX-License-Identifier: Apache-2.0
"""What clients get from nodes with TLS and tokens."""
import json
import os
import re
import signal
import sys
import time
from collections.abc import Iterator
from contextlib import chdir, contextmanager
from pathlib import Path
from threading import Timer
from typing import Any

from .experiment import ROOT, SECONDS, Rows, experiment, require, run, run_json, wait_for
from .network import API_PORT, Servers, fetch, memory_of

TLS_PORT, GATEWAY = 7443, "127.0.0.1:7090"
TLS_URLS = [f"https://127.0.0.1:{TLS_PORT + n}#node{n}" for n in range(4)]
TRANSPORTS = {"TLS": "tcp", "HTTP/3": "http3"}
CREDENTIALS = "--genesis genesis.json --token-file client.tokens --ca-file tls.crt"
CROWDS = {  # protocol, connections, new connections a second, request
    "10 new connections a second, TLS": ("tls", 100, 10, ""),
    "10 new connections a second, QUIC": ("quic", 100, 10, ""),
    "10,000 silent connections": ("plain", 10000, 2500, ""),
    "2,000 handshakes a second, TLS": ("tls", 10000, 2000, ""),
    "2,000 handshakes a second, QUIC": ("quic", 10000, 2000, ""),
    "600 list records": ("tls", 600, 2000, "GET /v1/state?limit=1000 reader"),
    "600 read the status": ("tls", 600, 2000, "GET /v1/node/status reader"),
    "600 have a wrong token": ("tls", 600, 2000, "GET /v1/status"),
    "600 send broken HTTP/3 requests": ("quic", 600, 2000, "( /")}


@contextmanager
def tls_network(count: int = 4, **environment: str) -> Iterator[int]:
    """Changes into the folder of a new local network, and yields the process id of node 0."""
    with Servers() as folder, chdir(folder.home):
        run(f"../bin/creto localnet up --tls -n {count} --home .", **environment)
        yield int(Path("node0/node.pid").read_text().split()[0])
        run("../bin/creto localnet down --home .")


def load(urls: list[str], transport: str, options: str) -> Any:
    return run_json(f"../bin/creto bench --json {CREDENTIALS} --api {','.join(urls)} --transport {transport} "
                    + options)[0]


@experiment("Followers at a gateway", "1,000 followers of", on_request=True, runs=(3, 5))
def gateway_followers() -> Rows:
    """A client sends 20 transactions/s through a gateway to four validators for 35 s, first alone and then beside
    1,000 followers that wait there, and renew their requests within that time. These stand for other machines, so they
    run at the lowest priority. Each of them must get an event."""
    writes = f"../bin/creto bench --json --api http://{GATEWAY} --rate 20 --seconds 35"
    for row, query in ("their own prefixes", "prefix=own/{}/"), ("all transactions", "result=ok"):
        with tls_network(), Servers() as servers:
            servers.start("gateway", f"../bin/creto gateway --home . {CREDENTIALS} --listen {GATEWAY}")
            wait_for("the gateway is ready", lambda: fetch(f"http://{GATEWAY}/readyz"))
            alone = run_json(writes)[0]["latency_ms"]
            servers.start("followers", f"nice -n 19 {sys.executable} {ROOT}/bench/suite/long_polls.py "
                          f"{GATEWAY.split(':')[1]} 1000 {query}")
            wait_for("the followers wait", lambda: "waiting" in servers.log("followers"))
            time.sleep(2)  # their first requests are served
            beside = run_json(writes)[0]["latency_ms"]
            for first in range(0, 1000, 50):
                puts = [{"op": "put", "key": f"own/{n}/", "value": ""} for n in range(first, first + 50)]
                Path("puts").write_text(json.dumps(puts))
                run(f"../bin/creto tx submit puts --key client.key --pending pending --api http://{GATEWAY}")
            wait_for("each has an event", lambda: "served=1000" in servers.log("followers"))
            servers.processes["followers"].terminate()
            servers.processes["followers"].wait()
            require("failed=0" in servers.log("followers"), servers.log("followers"))
            yield row, {"p99 alone, ms": alone["p99"], "p99 beside them, ms": beside["p99"],
                        **{f"{name} against alone, %": 100 * beside[name] / alone[name] for name in ("p50", "p99")}}


@experiment("Failover", "the node is", on_request=True)
def failover() -> Rows:
    """The C client has 1,000 transactions open at four nodes when one node gets SIGKILL or SIGSTOP. The time is from
    the signal until all transactions are final."""
    put = '{"op":"put","key":"k","value":"v"}'
    for fault, number in ("killed", signal.SIGKILL), ("stopped", signal.SIGSTOP):
        for name, transport in TRANSPORTS.items():
            with tls_network() as pid:
                result = run_json(f"../bin/pool_bench {transport} {','.join(TLS_URLS)} {put} {pid} {number}")[0]
                require(result["final"] == 1000, f"not all transactions are final: {result}")
                yield f"{fault}, {name}", {"all final, ms": result["ms"]}


@experiment("Transports", "transport", on_request=True)
def transports() -> Rows:
    """A load of 500 transactions/s gives the share of requests that find an open connection. Full load follows, with
    one put in a transaction. The gateway takes plain HTTP, and uses HTTP/3 to the nodes."""
    plain = [f"http://127.0.0.1:{API_PORT + n}#node{n}" for n in range(4)]
    for row, urls, transport in (("plain", plain, "tcp"), ("TLS", TLS_URLS, "tcp"), ("HTTP/3", TLS_URLS, "http3"),
                                 ("gateway", [f"http://{GATEWAY}"], "tcp")):
        with tls_network(), Servers() as servers:
            if row == "gateway":
                servers.start(row, f"../bin/creto gateway --home . {CREDENTIALS} --listen {GATEWAY}")
                wait_for("the gateway is ready", lambda: fetch(f"http://{GATEWAY}/readyz"))
            calm = load(urls, transport, f"--rate 500 --seconds {SECONDS}")
            busy = load(urls, transport, f"--rate max --seconds {SECONDS} --txs {10000 * SECONDS}")
            yield row, {"transactions/s": busy["transactions_per_second"],
                        "% of requests pooled": 100 * calm["requests_warm"] / calm["requests"]}


@experiment("Other clients", "other clients", on_request=True, runs=(1, 3))
def crowds() -> Rows:
    """A client sends 500 transactions/s to one node for 4 s, first alone and then beside other clients of that node.
    These stand for other machines, so they run at the lowest priority. If they send requests, they connect before the
    load begins and never pause. Otherwise they begin 0.7 s after the client, which shares their address and thus their
    limit of handshakes. The node must answer its health check over TLS."""
    for row, (protocol, connections, rate, request) in CROWDS.items():
        client = TLS_URLS[:1], "http3" if protocol == "quic" else "tcp", "--rate 500 --seconds 4"
        with tls_network() as pid, Servers() as servers:
            Path("reader").write_text("Bearer " + run("../bin/creto token new crowd --right read --home node0"))
            os.kill(pid, signal.SIGHUP)
            alone, seconds = load(*client)["latency_ms"], 9 if request else 5
            crowd = f"nice -n 19 ../bin/crowd_bench {protocol} {TLS_PORT} {seconds} {connections} {rate} {request}"
            Timer(0 if request else 0.7, servers.start, ("crowd", crowd)).start()
            time.sleep(3 if request else 0)
            crowded = load(*client)["latency_ms"]
            run(f"curl --fail --max-time 30 --cacert tls.crt https://127.0.0.1:{TLS_PORT}/livez")
            servers.processes["crowd"].wait()
            count, said = "answered" if request.endswith("reader") else "connected", servers.log("crowd")
            require(re.search(f'"{count}":[1-9]', said), f"none of the other clients was {count}: {said}")
            yield row, {**{f"{name} against alone, %": 100 * crowded[name] / alone[name] for name in ("p50", "p99")},
                        "memory of the node, MB": memory_of(pid) / 1e6}
