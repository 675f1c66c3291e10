# SPDX-License-Identifier: Apache-2.0
"""What readers get: events, receipts, contents and lists."""
import json
import random
import subprocess
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path

from .experiment import ROOT, SECONDS, Figures, Rows, Unavailable, experiment, ms_since, require, run
from .network import HEADERS, Node, fetch, network
from .speed import percentiles

VERIFY_PY = """import creto, statistics, timeit
files = open("receipt", "rb").read(), open("trust", "rb").read()
print(1000 * statistics.median(timeit.repeat(lambda: creto.verify_receipt(*files), number=1, repeat=200)))"""
VERIFY_JS = """import(process.argv[1]).then(({ verifyReceipt }) => {
    const begin = performance.now();
    verifyReceipt(fs.readFileSync("receipt"), fs.readFileSync("trust"));
    console.log(performance.now() - begin);
})"""


def get(connection: HTTPConnection, path: str) -> HTTPResponse:
    connection.request("GET", path, headers=HEADERS)
    answer = connection.getresponse()
    require(answer.status == 200, f"{path} is answered with {answer.status}")
    return answer


def time_request(connection: HTTPConnection, path: str) -> float:
    begin = time.monotonic()
    get(connection, path).read()
    return ms_since(begin)


def stream_events(node: Node, query: str) -> Iterator[bytes]:
    return (line[6:] for line in get(HTTPConnection(node.address), "/v1/events?" + query) if line.startswith(b"data: "))


def summarize(ms: list[float]) -> Figures:
    return {f"p{p}, ms": sorted(ms)[len(ms) * p // 100] for p in (50, 99)}


@experiment("Events and receipts", "until", on_request=True, runs=(1, 3))
def followers() -> Rows:
    """From the answer `final` until a client has the event of its transaction, and until it has the receipt. It sends
    200 transactions in turn, beside a load of 200 transactions/s."""
    with network() as net:
        node, to_event, to_receipt = net.nodes[0], [], []
        transactions = [net.sign_put("probe", str(number)) for number in range(200)]
        net.keep_busy()
        events, connection = stream_events(node, "prefix=probe"), HTTPConnection(node.address)
        for signed in transactions:
            outcome, begin = json.loads(fetch(node.url + "/v1/transactions", signed)), time.monotonic()
            require(outcome["id"].encode() in next(events, b""), "a transaction has no event")
            to_event.append(ms_since(begin))
            to_receipt.append(to_event[-1] + time_request(connection, f"/v1/transactions/{outcome['id']}/receipt"))
        yield "the event", summarize(to_event)
        yield "the receipt", summarize(to_receipt)


@experiment("Readers", on_request=True, runs=(1, 3))
def readers() -> Rows:
    """One client replays 30,000 events. Then the state grows to a million records, and the client reads the contents of
    1,000 random transactions and as many pages of 100 records. Last, that node gets 500 transactions/s, alone and while
    8 clients list records without a pause."""
    def list_records(_: int) -> None:
        connection = HTTPConnection(node.address)
        while not writer.done():
            get(connection, "/v1/state").read()

    with network() as net, ThreadPoolExecutor(9) as threads:
        node = net.nodes[0]
        net.load("--rate max --txs 30000", 600)
        begin, events = time.monotonic(), stream_events(node, "after=0&type=put")
        lines = [next(events, b"") for _ in range(30000)]
        yield "replay", {"events/s": 1000 * len(lines) / ms_since(begin)}
        net.load("--rate max --txs 3900 --ops-per-tx 250 --op-bytes 32 --in-flight 2", 600)
        time.sleep(10)  # the index catches up
        some, commit = list(map(json.loads, random.sample(lines, 1000))), node.get("/v1/state")["commit_index"]
        connection, keys = HTTPConnection(node.address), (tx["operations"][0]["key"].encode().hex() for tx in some)
        yield "contents", summarize([time_request(connection, f"/v1/transactions/{tx['id']}/contents") for tx in some])
        yield "a page", summarize([time_request(connection, f"/v1/state?cursor={commit}.{key}..") for key in keys])
        for listers in 0, 8:
            writer = threads.submit(run, f"bin/creto bench --json --api {node.url} --rate 500 --seconds {2 * SECONDS}")
            list(threads.map(list_records, range(listers)))
            yield f"finality while {listers} clients list", percentiles(json.loads(writer.result()), "p50", "p99")


@experiment("Receipts in the libraries", "validators", on_request=True, runs=(1, 3))
def libraries() -> Rows:
    """The libraries verify a receipt from a log of 1,000 transactions, after the nodes have ended. The figure of Python
    is the median of 200 calls, and that of node.js is its first call."""
    python, module = ROOT / ".deps/python/bin/python", ROOT / "clients/js/dist/index.js"
    if not (python.exists() and module.exists()):
        raise Unavailable("the libraries are not built; run `make test ARGS='-R interop.packages'`")
    Path("creto").symlink_to(ROOT / "clients/python/creto")
    for count in 4, 10:
        with network(count) as net:
            node = net.nodes[0]
            net.load("--rate max --txs 1000")
            run(f"bin/creto trust new --genesis {net.home}/genesis.json --api {node.url} --out {net.home}/trust")
            (net.home / "trust").replace("trust")
            path = f"/v1/transactions/{net.put(node)['id']}/receipt"
            Path("receipt").write_bytes(get(HTTPConnection(node.address), path).read())
        yield str(count), {"Python, ms": float(subprocess.check_output([python, "-Bc", VERIFY_PY])),
                           "node.js, ms": float(subprocess.check_output(["node", "-e", VERIFY_JS, module]))}
