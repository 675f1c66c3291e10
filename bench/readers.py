#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""bench/readers.py PART: what readers get from a local network. One line for each figure.

verify   the time to verify a receipt in Python and JavaScript
follow   receipts and events, beside 500 transactions/s
read     replay of events, contents, and pages out of 1,000,000 records; finality beside them

It needs the packages of `tools/check clients`, and creto in $PATH.
"""
import json
import random
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import chdir, contextmanager
from http.client import HTTPConnection, HTTPResponse
from pathlib import Path
from tempfile import TemporaryDirectory

from creto import Client, Key, verify_receipt

NODE = "127.0.0.1:7280"
IN_NODE_JS = f"""import({json.dumps(str(Path(__file__).resolve().parents[1] / "clients/js/dist/index.js"))})
    .then(({{ verifyReceipt }}) => {{
        console.time("node.js, first call");
        verifyReceipt(fs.readFileSync("r"), fs.readFileSync("trust.json"));
        console.timeEnd("node.js, first call");
    }})"""


def run(command: str) -> bytes:
    return subprocess.check_output(command.split())


@contextmanager
def network(nodes: int = 4) -> Iterator[None]:
    with TemporaryDirectory() as home, chdir(home):
        try:
            run(f"creto localnet up -n {nodes} --home . --api-port 7280 --p2p-port 7300")
            run("creto trust new --home .")
            yield
        finally:
            run("creto localnet down --home .")


def load(options: str) -> subprocess.Popen[bytes]:
    return subprocess.Popen(f"creto bench --home . --json {options}".split(), stdout=subprocess.PIPE)


def get(path: str, connection: HTTPConnection | None = None) -> HTTPResponse:
    connection = connection or HTTPConnection(NODE)
    connection.request("GET", path)
    answer = connection.getresponse()
    assert answer.status == 200, answer.read()
    return answer


def events(query: str) -> Iterator[bytes]:
    return (line[6:] for line in get("/v1/events?" + query) if line.startswith(b"data: "))


def say(what: str, seconds: list[float]) -> None:
    p50, p99 = (1000 * sorted(seconds)[len(seconds) * p // 100] for p in (50, 99))
    print(f"{what}: p50 {p50:.2f} ms, p99 {p99:.2f} ms, of {len(seconds)}", flush=True)


def timed(work: Callable[[], object]) -> float:
    begin = time.monotonic()
    work()
    return time.monotonic() - begin


def verify() -> None:
    for nodes in 4, 10:
        with network(nodes):
            load("--rate 500 --seconds 2").communicate()
            run("creto put invoice/42 paid --receipt r --home .")
            run("creto localnet down --home .")
            receipt, trust = Path("r").read_bytes(), Path("trust.json").read_bytes()
            print(f"{nodes} validators")
            say("Python", [timed(lambda: verify_receipt(receipt, trust)) for _ in range(200)])
            subprocess.check_call(["node", "-e", IN_NODE_JS])


@network()
def follow() -> None:
    client, key = Client("http://" + NODE), Key.from_pem(Path("client.key").read_bytes())
    stream, to_event, to_receipt = events("prefix=probe"), [], []
    with load("--rate 500 --seconds 20 --sign-live") as others:
        while others.poll() is None:
            outcome = client.submit(client.sign(key, [{"op": "put", "key": "probe", "value": ""}]))
            to_event.append(timed(lambda: next(stream)))
            to_receipt.append(to_event[-1] + timed(lambda: client.receipt(outcome["id"])))
    say("event after final", to_event)
    say("receipt after final", to_receipt)


def finality(listers: int) -> None:
    def list_records(_: int) -> None:
        connection = HTTPConnection(NODE)
        while writer.poll() is None:
            get("/v1/state", connection).read()

    with load(f"--rate 500 --seconds 6 --api http://{NODE}") as writer, ThreadPoolExecutor(8) as pool:
        list(pool.map(list_records, range(listers)))
        print(f"finality with {listers} listers:", json.loads(writer.communicate()[0])["latency_ms"])


@network()
def read() -> None:
    load("--rate max --txs 30000 --seconds 60").communicate()
    stream, lines = events("after=0&type=put"), list[bytes]()
    print(f"replay: {30000 / timed(lambda: lines.extend(next(stream) for _ in range(30000))):.0f} events/s")
    load("--rate max --txs 3900 --ops-per-tx 250 --op-bytes 32 --in-flight 2 --seconds 120").communicate()
    time.sleep(10)  # for the index
    some, connection = [json.loads(line) for line in random.sample(lines, 1000)], HTTPConnection(NODE)
    commit = json.load(get("/v1/state"))["commit_index"]
    for what, paths in {
        "contents": [f"/v1/transactions/{tx['id']}/contents" for tx in some],
        "page of 100": [f"/v1/state?cursor={commit}.{tx['operations'][0]['key'].encode().hex()}.." for tx in some],
    }.items():
        say(what, [timed(lambda: get(path, connection).read()) for path in paths])
    for listers in (0, 8) * 3:
        finality(listers)


if __name__ == "__main__":
    {"verify": verify, "follow": follow, "read": read}.get("".join(sys.argv[1:]), lambda: sys.exit(__doc__))()
