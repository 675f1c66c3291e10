# SPDX-License-Identifier: Apache-2.0
"""What contracts cost: the time for a unit of fuel, a token on real nodes, a flood of the worst calls, and a link."""
import json
import random
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median
from typing import Any

from .experiment import (ROOT, SECONDS, Figures, Rows, Unavailable, experiment, ms_since, require, run, run_json,
                         wait_for)
from .network import Network, fetch, network

MODULES = ROOT / "build/contracts"
TURNS = 3
ORDINARY = "against ordinary code, ratio"


def module(name: str) -> bytes:
    if not (path := MODULES / f"{name}.wasm").exists():
        raise Unavailable(f"{path} is missing; run make -C contracts")
    return path.read_bytes()


@experiment("Fuel", "code")
def fuel() -> Rows:
    """Processor time for a unit of fuel, as the best of several trials. *Ordinary code* is the Rust escrow: `open`
    and `release` together, with their host functions and writes, and without the fuel for loading the module, which
    is in the cache. The examples, host functions and modules are those of `contracts_bench`, on the state of a node
    with 50,000 records in the page cache. Kernels and instructions are those of `wasm_bench`; `wasm-interp` of wabt
    runs the kernels without counting fuel. The last four rows are the worst of their kind."""
    module("escrow")
    Path("state").mkdir()
    Path("modules").symlink_to(MODULES)
    ledger, engine = run_json("bin/contracts_bench state modules"), run_json("bin/wasm_bench")
    examples = {line["case"]: line for line in ledger if line["kind"] == "example"}
    escrow = [examples["open"], examples["release"]]
    ordinary = 1000 * sum(line["us"] for line in escrow) / sum(line["fuel"] for line in escrow)

    def figures(*lines: Any) -> Figures:
        ns = max(line["ns_per_fuel"] for line in lines)
        return {"a unit, ns": ns, ORDINARY: ns / ordinary}

    yield "Rust escrow", figures({"ns_per_fuel": ordinary})
    yield "C token", figures(examples["transfer"])
    for line in engine:
        if line["bench"] == "wasm_program":
            wabt = {"against wabt, times": line["times_wabt"]} if "times_wabt" in line else {}
            yield f"C kernel {line['module'].removesuffix('.wasm')}", figures(line) | wabt
    for line in ledger:
        if line["kind"] == "cold":  # it waits for the disk, so it is not compared with processor time
            yield f"records on disk, {line['case']}", {"real time of a unit, ns": line["ns_per_fuel"]}
    yield "instructions", figures(*(line for line in engine if line["bench"] == "wasm_pattern"))
    for row, kind in ("host functions", "host"), ("storing a module", "store"), ("loading a module", "load"):
        yield row, figures(*(line for line in ledger if line["kind"] == kind))


@contextmanager
def chain(fuel_per_second: int, options: str = "") -> Iterator[Network]:
    with network(genesis=f"--profile lan --set fuel_per_second={fuel_per_second} {options}") as net:
        yield net


def submit(net: Network, **operation: object) -> Any:
    answer = json.loads(fetch(net.nodes[0].url + "/v1/transactions", net.sign(operation)) or "{}")
    require(answer.get("state") == "final", f"the operation {operation['op']} is not final: {answer}")
    return answer


def deploy(net: Network, code: bytes, text: str = "") -> str:
    submit(net, op="code", module=code.hex())
    Path("module").write_bytes(code)
    stored = run_json(f"{net.creto} contract check module --json")[0]["code"]
    deployed = submit(net, op="deploy", code=stored, owner=64 * "0", notice_ms=0, fuel=10**7, input=text)
    return str(deployed["trace"][0]["actions"][0]["contract"])


def cpu_ns(net: Network) -> int:
    return sum(node.thread_ns().total() for node in net.nodes)


def token() -> Rows:
    receiver = run_json("bin/creto key new receiver.key --json")[0]["account"]
    with chain(100 * 10**6, "--account receiver.key=1") as net:
        contract = deploy(net, module("token"), json.dumps({"supply": 10**12}))
        call = {"op": "call", "contract": contract, "function": "transfer", "fuel": 200_000,
                "input": json.dumps({"to": receiver, "amount": 1}, separators=(",", ":"))}
        submit(net, **call)  # opens the balance
        used = submit(net, **call)["trace"][0]["fuel_used"]
        Path("transfer").write_text(json.dumps(call))
        key = f"--key {net.home}/client.key --clients 4"
        loads = {"two puts": "--ops-per-tx 2 --rewrite 1", "token transfers": "--operation transfer"}
        us: dict[str, list[float]] = {name: [] for name in loads}
        for _ in range(TURNS):
            for name, options in loads.items():
                before = cpu_ns(net)
                final = net.load(f"{key} --rate 1000 {options}", SECONDS // TURNS)["final"]
                us[name].append((cpu_ns(net) - before) / 1000 / final)
        yield "two puts", {"CPU for one, µs": median(us["two puts"])}
        yield "token transfers", {
            "CPU for one, µs": median(us["token transfers"]), "fuel": used,
            "against two puts, ratio": median(b / a for a, b in zip(us["two puts"], us["token transfers"]))}


def worst_module() -> bytes:
    """Its `run` is an endless loop of 240,000 random instructions for one i32, whose order no processor predicts."""
    def vector(content: bytes) -> bytes:
        count = len(content)
        return bytes([count & 127 | 128, count >> 7 & 127 | 128, count >> 14]) + content

    unary = bytes(random.Random(1).choices(b"\x45\x67\x68\x69\xc0\xc1", k=240_000))
    body = b"\0\x03\x40\x41\0" + unary + b"\x1a\x0c\0\x0b\x0b"  # loop, i32.const 0, ..., drop, br 0, end, end
    sections = {1: b"\1\x60\0\0", 3: b"\1\0", 7: b"\1\3run\0\0", 10: b"\1" + vector(body)}
    return b"\0asm\1\0\0\0" + b"".join(bytes([number]) + vector(content) for number, content in sections.items())


def flood() -> Rows:
    with chain(10 * 10**6) as net:
        Path("worst").write_text(json.dumps({"op": "call", "contract": deploy(net, worst_module()), "function": "run",
                                             "fuel": 10**7}))
        calm = net.load("--rate 200", 2 * SECONDS)["latency_ms"]
        yield "puts, calm", {"p50, ms": calm["p50"], "p99, ms": calm["p99"]}

        def calls() -> float:
            return net.nodes[0].metric("fuel_used_total") // 10**7

        net.start("flood", f"{net.creto} bench --api {net.nodes[3].url} --rate max --clients 4 --in-flight 4 "
                  "--seconds 600 --txs 1000 --operation worst")
        wait_for("the flood has used up what the budgets had saved", lambda: calls() >= 4)
        before = calls()
        flooded = net.load("--rate 200", 2 * SECONDS)["latency_ms"]
        require((count := calls() - before) >= SECONDS, f"only {count} calls of the flood have run")
        net.kill("flood")
        yield "puts, flooded", {"p50, ms": flooded["p50"], "p99, ms": flooded["p99"], "calls": count,
                                "against calm, ratio": flooded["p50"] / calm["p50"]}


@experiment("Contracts", "load")
def contracts() -> Rows:
    """Networks of protocol 3. *Token transfers* call the example in C, which reads and writes two balances and emits an
    event; one account pays another, and the budget is 100 million fuel a second. *Two puts* write the same records
    again, with the same key. The two take turns at 1,000 transactions a second, and the CPU time covers all four
    nodes, including their rounds.

    Then the budget is 10 million a second, and one validator gets more calls than it can propose. Each uses 10
    million fuel for the slowest instructions. Meanwhile all four get 200 puts a second."""
    yield from token()
    yield from flood()


def link_to(source: Network, home: Network) -> str:
    """Returns the beginning of the URL of the link's values."""
    sender = f"--key {home.home}/client.key --api {','.join(node.url for node in home.nodes)}"
    nodes = f"--from {','.join(node.url for node in source.nodes)}"
    wait_for("the source has a certificate", lambda: source.nodes[0].fetch("/v1/epochs/latest"))
    run(f"{home.creto} link new link --genesis {source.home}/genesis.json --prefix cargo/ "
        f"--module {MODULES}/link.wasm {nodes} {sender}")
    home.start("relayer", f"{home.creto} link relay link {nodes} {sender}")
    return f"{home.nodes[0].url}/v1/state/{json.loads(Path('link').read_text())['contract']}/1/is/"


@experiment("A link", "from a put until", on_request=True)
def link() -> Rows:
    """Two networks of four validators, and one relayer. A client sends 60 puts to the source, one at a time. In turn it
    waits for the receipt of one, and until the other network has imported the next, for which it asks every 5 ms."""
    module("link")
    settings = "--profile lan --protocol 2 --prefix cargo/=CLIENT --set epoch_ms=10s,unbonding_ms=21d"
    with network(genesis=settings, shift=10) as source, chain(50 * 10**6) as home:
        values, node = link_to(source, home), source.nodes[0]
        ms: dict[str, list[float]] = {"its receipt": [], "its import": []}
        for number in range(-2, 60):  # the first two wait for the relayer
            is_imported = number % 2 == 1
            key = f"{'cargo' if is_imported else 'other'}/{number}"
            signed, begin = source.sign_put(key, "cleared"), time.monotonic()
            outcome = json.loads(fetch(node.url + "/v1/transactions", signed))
            while not fetch(values + key if is_imported else f"{node.url}/v1/transactions/{outcome['id']}/receipt"):
                require(ms_since(begin) < 30_000, f"{key} has not arrived: {home.log('relayer')[-600:]}")
                time.sleep(0.005)
            if number >= 0:
                ms["its import" if is_imported else "its receipt"].append(ms_since(begin))
        p50 = {name: median(times) for name, times in ms.items()}
        for name in ms:
            yield name, {"p50, ms": p50[name], "against the receipt, ratio": p50[name] / p50["its receipt"]}
