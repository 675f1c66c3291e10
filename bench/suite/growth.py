# SPDX-License-Identifier: Apache-2.0
"""More validators, more entries, more days."""
import shutil
import time

from .experiment import FULL, Failed, Rows, experiment, notes, require, run_json, wait_for
from .network import Servers, network
from .speed import at_full_load


@experiment("Validators", "validators", runs=(1, 5), plots=("puts/s", "CPU of a node for a put, µs"))
def validators() -> Rows:
    """Full load with 64 puts in a transaction. All validators share this machine, so the throughput falls with their
    number. The CPU of one node shows what each would spend on a machine of its own."""
    for count in 1, 4, 7, 10, 16:
        with network(count) as net:
            figures = at_full_load(net, 64)
            figures["CPU of a node for a put, µs"] = figures.pop("CPU for a put, µs") / count
            yield str(count), figures | {"memory of a node, MB": net.nodes[0].memory_bytes() / 1e6}


@experiment("Entries", "store, entries", runs=(1, 2), plots=("updates/s", "gets/s"))
def entries() -> Rows:
    """The store of the state alone: one thread, entries of 150 bytes, random keys, commits of 250 puts without a sync,
    files in the page cache. A *change* reads the old entry, as a transfer does; an *update* need not. Creto computes a
    root digest for each commit, and verifies each read. The quick form ends before a save of the index. The full form
    includes saves, 50 million entries, and 5 s of LMDB and RocksDB, which leaves out part of their writeback.
    Creto's whole tree is loaded first."""
    form = "" if FULL else "quick"
    for millions in (1, 10, 50) if FULL else (1, 10):
        if shutil.disk_usage(".").free < millions * 500e6:
            notes.append(f"{millions} million entries need {millions / 2} GB of free disk")
            continue
        for store in ("Creto", "LMDB", "RocksDB") if FULL else ("Creto",):
            try:
                with Servers() as folder:
                    lines = run_json(f"bin/state_bench {folder.home} {store.lower()} {millions} {form}")
            except Failed as cause:
                if store == "Creto":
                    raise
                notes.append(f"{store}: {cause}")
                continue
            of = {line["bench"].removeprefix("state_"): line for line in lines}
            yield f"{store}, {millions} million", {
                **{f"{kind}s/s": of[kind]["per_second"] for kind in ("insert", "update", "change", "get")},
                **({"before the tree is loaded, gets/s": of["first_get"]["per_second"]} if "first_get" in of else {}),
                "memory for an entry, bytes": of["update"]["memory_per_entry"],
                "start after a crash, s": of["start_after_kill"]["seconds"]}


@experiment("Disk for a day", "transactions/s", runs=(1, 2))
def disk() -> Rows:
    """What one node writes for transactions of one put, scaled to a day from 10 s, or from 120 s in the full form. The
    log is pruned, and the history is kept. Index and state come on top."""
    seconds = 120 if FULL else 10
    for rate in (1, 10, 1000) if FULL else (1, 10):
        with network(genesis=f"--profile lan --epoch-time {seconds + 3}s") as net:
            node = net.nodes[0]
            before = node.metric("log_bytes_total")
            net.load(f"--rate {rate} --clients 1 --sign-live", seconds)
            log, epoch = node.metric("log_bytes_total") - before, node.status("epoch")
            wait_for("the epoch ends", lambda: node.status("epoch") > epoch)
            time.sleep(2.5)  # a piece of history ends with it, and is written a second later
            history = sum(file.stat().st_size for file in node.home.glob("data/history/*"))
            require(history > 2420 * rate * seconds, "the history is smaller than its signatures")
            days = node.metric("operations_total") / rate / 86400  # the account of the load is one more
            yield f"{rate:,}", {"log, MB": log / days / 1e6, "history, MB": history / days / 1e6}
