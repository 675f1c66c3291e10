# SPDX-License-Identifier: Apache-2.0
"""What surrounds consensus: detection, breakers, replacement, state sync, pool and receipts."""
import random
import signal
import time
from datetime import datetime
from pathlib import Path
from statistics import median

from .clients import TLS_PORT, TLS_URLS, TRANSPORTS, tls_network
from .experiment import FULL, Failed, Figures, Rows, Unavailable, experiment, ms_since, require, run, run_json, wait_for
from .network import Link, Node, network


@experiment("Detection", runs=(5, 50))
def detection() -> Rows:
    """From SIGKILL of a validator in an idle network until the last of the three others suspects it, by their logs."""
    def suspected(node: Node) -> float | None:
        times = (datetime.fromisoformat(event["time"]).timestamp()
                 for event in node.events("peer-suspected validator=node3"))
        return next((at for at in times if at > killed), None)

    with network() as net:
        time.sleep(random.uniform(2, 2.1))
        wait_for("nobody is suspected", lambda: all(
            peer["state"] == "alive" for node in net.nodes for peer in node.get("/v1/node/status")["peers"]))
        killed = time.time()
        net.nodes.pop().kill()
        last = max(wait_for("a suspicion", lambda: suspected(node)) for node in net.nodes)
        yield "a crash", {"suspected by all, ms": 1000 * (last - killed)}


@experiment("Breakers")
def breakers() -> Rows:
    """The share of four nodes' samples in `perf record` that fall into functions of `src/peer`: breakers, detector,
    timeouts, budgets and degraded levels. The load is 2,000 transactions/s. Samples of the kernel are not counted,
    which makes the share larger. Callees in other layers and code inlined there are left out, which makes it smaller.
    """
    record = "perf record --output perf.data --quiet --no-buildid --event cpu-clock:u --freq 4000"
    try:
        run(f"{record} true")
        names = set(run("nm --defined-only --just-symbols bin/../src/peer/libcr_peer.a").split())
    except Failed as cause:
        raise Unavailable(cause)
    with network() as net:
        net.start("perf", f"{record} --pid {','.join(str(process.pid) for process in net.processes.values())}")
        net.load("--rate 2000")
        net.processes["perf"].send_signal(signal.SIGINT)
        net.processes.pop("perf").wait()
    symbols = [line.split()[-1] for line in run("perf script --input perf.data --fields ip,sym").splitlines()]
    own = sum(symbol in names for symbol in symbols)
    if own == 0:
        raise Unavailable("perf names no function of src/peer")
    yield "under load", {"share of the CPU, %": 100 * own / len(symbols), "samples": len(symbols)}


@experiment("Replacement")
def replacement() -> Rows:
    """From SIGKILL of one validator of four until a transaction is final that only the standby has received."""
    for row in ("idle", "under load") if FULL else ("under load",):
        with network(standbys=1) as net:
            standby, victim = net.nodes.pop(), net.nodes.pop()
            if row != "idle":
                net.keep_busy()
            time.sleep(4 if FULL else 2)
            begin = time.monotonic()
            victim.kill()
            standby.wait_ready()
            net.put(standby)
            yield row, {"replaced, ms": ms_since(begin)}
            net.nodes.append(standby)


@experiment("State sync", "records")
def sync() -> Rows:
    """A validator starts with an empty disk while the others get 200 transactions/s. *Transfer* is from the first
    offer of a snapshot until it is verified and durable. *Ready* is from the start of the process until it signs.
    Epochs have 200 rounds here, and a snapshot is due each second; with the defaults a node also executes up to ten
    minutes of commits."""
    for records in (10_000, 1_000_000) if FULL else (10_000,):
        with network(genesis="--profile lan --epoch-rounds 200", CRETO_STORAGE_SNAPSHOT_SECONDS="1") as net:
            first, last = net.nodes[0], net.nodes.pop()
            net.load(f"--rate max --clients 4 --txs 5000 --ops-per-tx {records // 5000}", 600)
            net.keep_busy()
            first.wait_epochs(10 if FULL else 3)
            last.lose_disk()
            ready, events = last.time_start(), last.events("state-synced")
            require(events and int(events[0]["entries"]) >= records, f"the records have not come by a sync: {events}")
            yield f"{records:,}", {"entries": int(events[0]["entries"]), "ready, ms": ready,
                                   "transfer, ms": int(events[0]["fetch_ms"]) + int(events[0]["save_ms"])}
            net.put(last)
            net.nodes.append(last)


def time_pool(transport: str, urls: str) -> Figures:
    result = run_json(f"../bin/pool_bench {transport} {urls}")[0]
    new, resumed, warm = result["new"], result["resumed"], result["warm"]
    return {"new, µs": new["sent_us"], "resumed, µs": resumed["sent_us"], "pooled, µs": warm["sent_us"],
            "busy, µs": result["busy"]["sent_us"], "sent sooner, times": new["sent_us"] / warm["sent_us"],
            "answered sooner, times": new["done_us"] / warm["done_us"]}


@experiment("Pool", "transport")
def pool() -> Rows:
    """The C client asks a node for its status, with a token: on the loopback, and over a link with a round trip of
    25 ms. Times are medians of 40, from the call until it has a connection and the request is **sent**. Each request
    follows a pause of 45 ms; *busy* ones follow each other at once on the pooled connection. The last column compares
    the times until the answer."""
    with tls_network():
        for name, transport in TRANSPORTS.items():
            yield name, time_pool(transport, ",".join(TLS_URLS))
    link = Link()
    link.set(12.5)
    with tls_network(1, CRETO_API_TLS=f"0.0.0.0:{TLS_PORT}"):
        tokens = Path("client.tokens")
        tokens.write_text(tokens.read_text().replace("https://127.0.0.1", f"https://{link.HOST}"))
        yield "HTTP/3, 25 ms", time_pool("http3", f"https://{link.HOST}:{TLS_PORT}#node0")


@experiment("Receipts", "validators", runs=(2, 5))
def receipts() -> Rows:
    """Medians of 20 receipts in a log of 1,000 transactions: from the end of `creto put` until the node has served
    the receipt, and `creto-verify` with the start of its process."""
    for count in 4, 10:
        with network(count) as net:
            node, samples = net.nodes[0], []
            net.load("--rate max --txs 1000")
            run(f"bin/creto trust new --genesis {net.home}/genesis.json --api {node.url} --out {net.home}/trust")
            for _ in range(20):
                path, begin = f"/v1/transactions/{net.put(node)['id']}/receipt", time.monotonic()
                size = Path("receipt").write_bytes(wait_for("a receipt", lambda: node.fetch(path)))
                served, begin = ms_since(begin), time.monotonic()
                run(f"bin/creto-verify receipt --trust {net.home}/trust")
                samples.append((size, served, ms_since(begin)))
            yield str(count), dict(zip(("size, bytes", "served, ms", "verified, ms"), map(median, zip(*samples))))
