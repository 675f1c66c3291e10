# SPDX-License-Identifier: Apache-2.0
"""The rates of the example token: what the default budget pays for, and what the nodes can do without that limit."""
import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from . import peers
from .contracts import deploy, module, submit
from .experiment import SECONDS, Figures, Rows, Unavailable, experiment, notes, run, run_json
from .network import Network, network

SUSTAINED_SECONDS = 60
DEFAULT_FUEL = 50 * 10**6  # a second
SAVED_FUEL = 5 * 10**7  # by four seats and the pool
BATCH = 100
TURNS = 3


def new_accounts() -> list[str]:
    run("bin/creto key new funds.key")
    return [run_json(f"bin/creto key new {number}.key --json")[0]["account"] for number in range(BATCH)]


@contextmanager
def token_chain(receivers: list[str], options: str) -> Iterator[Network]:
    """Writes an operation into each of the files `payment`, `pay`, `transfer` and `batch`."""
    accounts = " ".join(f"--account {number}.key=1" for number in range(BATCH))
    with network(genesis=f"--profile lan --account funds.key=1000000000 {accounts} {options}") as net:
        call = {"op": "call", "contract": deploy(net, module("token"), json.dumps({"supply": 10**9})),
                "function": "pay", "fuel": 200_000}
        payment: dict[str, object] = {"to": receivers[0], "amount": 1}
        batch = call | {"input": ",".join(f"{one}=1" for one in receivers), "fuel": 3 * 10**6}
        operations = {"payment": payment | {"op": "transfer"}, "batch": batch,
                      "pay": call | {"input": f"{receivers[0]}=1"},
                      "transfer": call | {"function": "transfer", "input": json.dumps(payment, separators=(",", ":"))}}
        for name, operation in operations.items():
            Path(name).write_text(json.dumps(operation))
        submit(net, **batch)  # opens the balances
        yield net


def sustained(net: Network, name: str, transfers: int) -> Figures:
    least_fuel = submit(net, **json.loads(Path(name).read_text()))["trace"][0]["fuel_used"]
    calls = (SUSTAINED_SECONDS * DEFAULT_FUEL + SAVED_FUEL) // least_fuel
    result = net.load(f"--key {net.home}/client.key --clients 4 --rate max --in-flight {max(8, 128 // transfers)} "
                      f"--txs {calls} --operation {name}", SUSTAINED_SECONDS)
    earned = 1 - SAVED_FUEL / least_fuel / result["final"]
    return {"transfers/s": transfers * earned * result["transactions_per_second"],
            "fuel of one": least_fuel / transfers}


def default_budget(receivers: list[str]) -> Rows:
    with token_chain(receivers, "--protocol 3") as net:
        yield "default budget, pay", sustained(net, "pay", 1)
        yield f"default budget, pay {BATCH}", sustained(net, "batch", BATCH)


def raised_budget(receivers: list[str]) -> Rows:
    rates: dict[str, list[float]] = {"payment": [], "pay": [], "transfer": []}
    with token_chain(receivers, "--protocol 4 --set fuel_per_second=1000000000") as net:
        for _ in range(TURNS):
            for name in rates:
                key = "funds.key" if name == "payment" else f"{net.home}/client.key"
                result = net.load(f"--key {key} --clients 4 --rate max --in-flight 256 --txs {4000 * SECONDS} "
                                  f"--operation {name}")
                rates[name].append(result["transactions_per_second"])
    payments = rates.pop("payment")
    yield "plain payments", {"transfers/s": median(payments)}
    for name, own in rates.items():
        yield f"raised budget, {name}", {
            "transfers/s": median(own), "against payments, times": median(a / b for a, b in zip(own, payments))}


@experiment("A token", "load", runs=(1, 3))
def tokens() -> Rows:
    """Four validators at full load; one account sends the example token in C. Its function `pay` has one receiver or
    100, and `transfer` takes JSON and emits an event. With the *default budget* a load lasts 60 s, and the calls that
    saved fuel can pay for are not counted. The *raised budget* is 1,000 million fuel a second in protocol 4. There the
    calls take turns with plain payments of one account. Redis transfers in a Lua script, with two replicas and
    `appendfsync always`; no client signs, and only its primary runs the script."""
    receivers = new_accounts()
    yield from default_budget(receivers)
    yield from raised_budget(receivers)
    try:
        yield "Redis", {"transfers/s": peers.redis_transfers()}
    except Unavailable as cause:
        notes.append(str(cause))
