# SPDX-License-Identifier: Apache-2.0
"""The store with a state that is larger than its memory, and a network whose state grows."""
import json
import shutil
from pathlib import Path
from typing import Any

from .experiment import FULL, Failed, Rows, Unavailable, experiment, notes, require, run_json
from .memory_limit import memory_limit
from .network import Servers, network

LEAF_BYTES = 80  # of the budget (docs/spec/pages.md)


def run_store(store: str, millions: int, cache_mb: int, group: Path | None = None) -> dict[str, Any]:
    """The lines of state_bench, by their names."""
    with Servers() as servers:
        if group:
            servers.groups[store] = group
        (servers.home / "files").mkdir()
        servers.start(store, f"bin/state_bench {servers.home}/files {store.lower()} {millions} {cache_mb} "
                      f"{10 if FULL else 2}")
        code, log = servers.processes[store].wait(), servers.log(store)
    if log.startswith("usage:"):
        raise Unavailable(f"this state_bench cannot measure {store} with a budget")
    require(code == 0, f"{store} has failed, or was killed for its memory: {log[-600:]}")
    lines = {line["bench"].removeprefix("state_"): line for line in map(json.loads, log.splitlines())}
    require("insert" in lines, f"{store} was killed early, probably for its memory")
    return lines


@experiment("A tenth of the tree in memory", "entries", runs=(1, 1))
def budget() -> Rows:
    """The store as in [Entries](#entries), with a budget for a tenth of its leaves. The page cache has no limit.
    Changes run for 2 s, or for 10 s in the full form, which is before entries are compacted. *Beyond the budget* is
    the peak of the whole process less the budget, so it includes the program and its buffers. The save follows one
    commit, and all its bytes count. The stop saves what a start after a crash has applied again."""
    for millions in (5, 10, 20) if FULL else (10,):
        budget_mb = millions * LEAF_BYTES // 10
        of = run_store("Creto", millions, budget_mb)
        change, entries = of["change"], of["change"]["entries"]
        yield f"{millions} million", {
            "CPU for a change, µs": change["cpu_us"], "written for a change, bytes": change["bytes_written"],
            "beyond the budget for an entry, bytes": (change["memory_peak"] - budget_mb * 1e6) / entries,
            "memory at a start for an entry, bytes": of["start_after_stop"]["memory_peak"] / entries,
            "saved for an entry, bytes": of["save"]["bytes_written"] / entries,
            "stop, s": of["stop"]["seconds"], "start, s": of["start_after_stop"]["seconds"],
            "start after a crash, s": of["start_after_kill"]["seconds"]}


@experiment("Stores with little memory", "store", runs=(1, 1), plots=("changes/s", "gets/s"))
def stores() -> Rows:
    """The work of [Entries](#entries) in a control group, whose limit includes the page cache: 3 million entries in
    128 MB, or 20 million in 512 MB in the full form. A quarter of that is Creto's budget. RocksDB gets a quarter for
    its block cache and another for its write buffers, and has Bloom filters and no compression. LMDB has a writable map
    without read-ahead. Creto and RocksDB are given all keys of a commit at once; LMDB has no call for that. Only Creto
    computes a root digest.

    Each kind of work runs for 2 s, or for 10 s in the full form. The time of puts includes a sync at their end, but
    not the compaction that Creto and RocksDB still owe then."""
    millions, limit_mb = (20, 512) if FULL else (3, 128)
    for store in "Creto", "LMDB", "RocksDB":
        try:
            with memory_limit("store", limit_mb) as group:
                of = run_store(store, millions, limit_mb // 4, group)
        except (Failed, Unavailable) as cause:
            if store == "Creto":
                raise
            notes.append(str(cause))
            continue
        yield store, {**{f"{kind}s/s": of[kind]["per_second"] for kind in ("insert", "update", "change", "get")},
                      "CPU for a change, µs": of["change"]["cpu_us"],
                      "written for a change, bytes": of["change"]["bytes_written"],
                      "start after a crash, s": of["start_after_kill"]["seconds"]}


@experiment("The state on disk after many overwrites", "records", runs=(1, 1))
def space() -> Rows:
    """The state store alone contains entries of 150 bytes, as for records with values of 100 bytes. The *live data* is
    the size of its files before any record is overwritten. Random records are then overwritten, ten times each on
    average, with a snapshot after each tenth of the writes. The table shows the largest size of all files, and of the
    two main kinds, which peak at different times.

    In the last row, the index does not fit into `storage.memory_bytes`, so most writes also replace a page. That peak
    varies with the speed of the disk, because replaced pages stay until a save ends."""
    for thousands, budget_mb in (500, 0), (2000, 0), (500, 16):
        Path("files").mkdir()
        updates, disk = run_json(f"bin/state_bench files space {thousands} {budget_mb}")
        shutil.rmtree("files")
        yield f"{thousands * 1000:,}" + (f", with a budget of {budget_mb} MB" if budget_mb else ""), {
            "live data, MB": disk["live"] / 1e6, "peak, MB": disk["most"] / 1e6,
            "peak for a live byte, bytes": disk["most"] / disk["live"],
            "entries, MB": disk["most_entries"] / 1e6, "pages, MB": disk["most_pages"] / 1e6,
            "written for a put, bytes": updates["bytes_written"]}


@experiment("A growing state", "seconds of load", runs=(1, 1))
def growing() -> Rows:
    """Four validators take new records of 8 bytes at full load, 64 in a transaction, for 30 s, or for two minutes in
    the full form. Clients sign while the clock runs. The last sixth of that time is compared with the first."""
    seconds, rates, cpu_us = 120 if FULL else 30, [], []
    with network() as net:
        node, step = net.nodes[0], seconds // 6
        with net.under_load("--rate max --clients 8 --ops-per-tx 64 --op-bytes 8", seconds + 3):
            for _ in range(6):
                if shutil.disk_usage(".").free < 3e9:
                    raise Unavailable("this machine writes more records than its disk holds; make more room")
                before = net.cpu_seconds()
                rates.append(node.rate("operations_total", step))
                cpu_us.append(1e6 * (net.cpu_seconds() - before) / step / rates[-1])
        yield str(seconds), {"first, puts/s": rates[0], "slowest, puts/s": min(rates), "last, puts/s": rates[-1],
                             "last against first, times": rates[-1] / rates[0],
                             "CPU for a put at first, µs": cpu_us[0], "at last, µs": cpu_us[-1],
                             "records": node.metric("operations_total"),
                             "memory of a node, MB": node.memory_bytes() / 1e6,
                             "disk of a node, MB": node.disk_bytes() / 1e6}
