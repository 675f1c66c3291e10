# SPDX-License-Identifier: Apache-2.0
"""Payments with fees among many accounts."""
import json
import os
import re
import subprocess
from collections import Counter
from contextlib import suppress
from pathlib import Path
from typing import Any

from .experiment import FULL, ROOT, SECONDS, Figures, Rows, Unavailable, experiment, require, run, words
from .network import Link, Network, Node, network, written_bytes
from .speed import percentiles

FEES = "--set economy=1,fee_transaction=10 --account funds.key=10000000000"
PAYMENTS = 100000 if FULL else 16000


def usage(node: Node) -> Counter[str]:
    """CPU time in nanoseconds, how often threads have gone to sleep, and the bytes for the disk."""
    used = Counter(written=written_bytes(node.net.processes[node.name].pid))
    for thread in Path(f"/proc/{node.net.processes[node.name].pid}/task").iterdir():
        name, ns = (thread / "comm").read_text().strip(), int((thread / "schedstat").read_text().split()[0])
        waits = re.findall(r"\nvoluntary_ctxt_switches:\s*(\d+)", (thread / "status").read_text())[0]
        used.update({"ns": ns, f"{name} ns": ns, f"{name} waits": int(waits)})
    return used


def drop_state_from_cache(node: Node) -> None:
    for path in (*node.home.glob("data/state/*.dat"), *node.home.glob("data/state/*.pages")):
        with suppress(FileNotFoundError), open(path, "rb") as file:
            os.fdatasync(file)
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def run_load(net: Network, options: str, program: str = "bin/creto") -> tuple[Any, list[Counter[str]]]:
    """The result of a full load, and what each node has used since the transactions were signed."""
    command = net.bench(f"--rate max --seconds 120 {options}").replace("bin/creto", program)
    with subprocess.Popen(words(command), stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as load:
        assert load.stderr
        line = load.stderr.readline()
        before = [usage(node) for node in net.nodes]
        output, errors = load.communicate()
    require(load.returncode == 0 and "signed" in line, f"{command}: {line}{errors}")
    return net.check_load(json.loads(output)), [usage(node) - old for node, old in zip(net.nodes, before)]


def pay(net: Network, accounts: int, payments: int) -> Figures:
    result, used = run_load(net, f"--key funds.key --payers {accounts} --txs {payments} --in-flight 64")
    total, executed = sum(used, Counter[str]()), result["final"] * len(net.nodes)
    return {"payments/s": result["transactions_per_second"],
            "CPU of a node for a payment, µs": total["ns"] / executed / 1000,
            "CPU of the thread that takes it, µs": total["cr-api-submit ns"] / result["final"] / 1000,
            "waits of an executor for 1,000 payments": 1000 * total["cr-executor waits"] / executed,
            "memory of a node, MB": net.nodes[0].memory_bytes() / 1e6}


def make_funds() -> None:
    if "--payers" not in run("bin/creto help bench"):
        raise Unavailable("creto bench of this build sends no payments")
    run("bin/creto key new funds.key")


@experiment("Many payers", "accounts", runs=(1, 3), plots=("CPU of a node for a payment, µs",))
def payers() -> Rows:
    """Four validators at full load, with 1,024 open transactions and up to 64 in a request. Each is a payment with a
    fee from a random account. A node has prepared keys for about 11,000 accounts. The last row is of 2,000 payments
    after the state has been dropped from the page cache. A *wait* is any sleep of the thread, for the disk or for work.
    """
    make_funds()
    with network(genesis=f"--profile lan {FEES}") as net:
        for accounts in 4096, 100000:
            pay(net, accounts, PAYMENTS // 2)  # sets the accounts up, and warms the caches
            yield f"{accounts:,}", pay(net, accounts, PAYMENTS)
        for node in net.nodes:
            drop_state_from_cache(node)
        yield "100,000, on disk", pay(net, 100000, 2000)


def pay_in_batches(validators: int, accounts: int) -> Figures:
    """The load is of this tree, because that of 0.5.0 has no batches of payments."""
    with network(validators, genesis="--profile lan --account funds.key=100000000000") as net:
        result, used = run_load(net, f"--key funds.key --payers {accounts} --ops-per-tx 1024 --txs {200 * SECONDS} "
                                "--in-flight 1", str(ROOT / "build/release/bin/creto"))
        total, executed = sum(used, Counter[str]()), 1024 * result["final"] * validators
        return {"payments/s": result["operations_per_second"],
                "CPU of a node for a payment, µs": total["ns"] / executed / 1000,
                "written for a payment, bytes": total["written"] / executed,
                "memory of a node, MB": net.nodes[0].memory_bytes() / 1e6}


@experiment("Batched payments", "validators, accounts", runs=(3, 5))
def batched_payments() -> Rows:
    """Each transaction has 1,024 payments from one account to random others, without fees, and 16 are open. The bytes
    are those that one node writes to its disk."""
    make_funds()
    yield "four, 10,000", pay_in_batches(4, 10000)


@experiment("A million accounts", "validators, accounts", runs=(1, 1))
def million_accounts() -> Rows:
    """The load of *Batched payments* at one validator, because four would need 40 GB for so many registrations. The
    accounts of the first row fit into the node's cache of entries, and those of the second do not."""
    make_funds()
    for accounts in 10000, 1000000:
        yield f"one, {accounts:,}", pay_in_batches(1, accounts)


@experiment("Payments far apart", "load", runs=(3, 3))
def distant_payers() -> Rows:
    """Four validators of the profile `wan` are 40 ms apart, one way, and each can send 100 Mbit/s. Each transaction is
    a payment with a fee from a random one of 20,000 accounts, which are more than a node has prepared keys for.
    Clients are beside their nodes. The full load has 1,024 open transactions, and up to 64 in a request."""
    make_funds()
    link, accounts = Link(), "--key funds.key --payers 20000"
    with network(host=link.HOST, genesis=f"--profile wan {FEES}") as net:
        run_load(net, f"{accounts} --txs {PAYMENTS // 2} --in-flight 64")  # sets the accounts up, without distance
        link.set(40, megabits=100)
        net.load(f"{accounts} --rate 500")  # the connections learn the distance
        results = {"500 a second": net.load(f"{accounts} --rate 500", 3 * SECONDS),
                   "full": run_load(net, f"{accounts} --txs {PAYMENTS} --in-flight 64")[0]}
        for row, result in results.items():
            yield row, {"payments/s": result["transactions_per_second"], **percentiles(result, "p50", "p99")}
