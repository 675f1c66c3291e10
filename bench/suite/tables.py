# SPDX-License-Identifier: Apache-2.0
"""What it costs to load a table, and to seal a value."""
import os
import subprocess
import time
from pathlib import Path
from statistics import median

from .experiment import Figures, Rows, experiment, ms_since, require, run, words
from .network import Network, network

ROWS_PER_TX = 512


def sender_options(net: Network) -> str:
    return f"--key {net.home}/client.key --api {','.join(node.url for node in net.nodes)}"


def write_table(rows: int) -> None:
    """The value of each row has 128 bytes."""
    with open("table.csv", "w") as table:
        table.write("code,name,remark\n")
        table.writelines(f"{row:08},Town {row:08},{row:074}\n" for row in range(rows))


def time_import(net: Network, rows: int) -> Figures:
    command = f"{net.creto} import table.csv --prefix town/ --key-column code {sender_options(net)}"
    begin = time.monotonic()
    with open("import.log", "w") as log:
        process = subprocess.Popen(words(command), stdout=log, stderr=log)
    _, status, usage = os.wait4(process.pid, 0)
    seconds = ms_since(begin) / 1000
    require(status == 0, f"the import has failed: {Path('import.log').read_text()[-600:]}")
    return {"rows/s": rows / seconds, "time, s": seconds, "memory, MB": usage.ru_maxrss / 1000}


@experiment("Importing a table", "load", runs=(3, 3), on_request=True)
def tables() -> Rows:
    """Four new validators for each size. A row is a put of 128 bytes and a check, and a transaction has 512 rows. The
    time includes reading the file, comparing and signing. `creto bench` sends as many puts in as many transactions,
    which it has signed before."""
    with network() as net:
        result = net.load(f"--rate max --clients 8 --ops-per-tx {ROWS_PER_TX} --txs {100_000 // ROWS_PER_TX + 1}", 60)
        yield "creto bench, 100,000", {"rows/s": result["final"] * ROWS_PER_TX / result["seconds"],
                                       "time, s": result["seconds"]}
    for rows in 100_000, 1_000_000:
        write_table(rows)
        with network() as net:
            yield f"import of {rows:,}", time_import(net, rows)


@experiment("Sealing a value", "creto put", on_request=True)
def sealed() -> Rows:
    """Four validators. The command runs 50 times with a sealed value of 1,000 bytes, and in turn with a plain one of
    the same stored size. The head was proven before. The time is that of the whole process."""
    with network() as net:
        def creto(command: str) -> None:
            run(f"{net.creto} {command} {sender_options(net)} --trust {net.home}/trust.json",
                XDG_DATA_HOME=str(net.home.resolve()))

        run(f"{net.creto} trust new --out {net.home}/trust.json --genesis {net.home}/genesis.json "
            f"--api {net.nodes[0].url}")
        creto(f"seal key {net.home}/reader.age")
        creto(f"seal new deals --reader {net.home}/client.key --out {net.home}/deals.json")
        commands = {"plain": f"put plain/1 {'x' * (1000 + 1739)}",
                    "sealed": f"put deals/1 {'x' * 1000} --seal {net.home}/deals.json"}
        ms: dict[str, list[float]] = {name: [] for name in commands}
        for _ in range(50):
            for name, command in commands.items():
                begin = time.monotonic()
                creto(command)
                ms[name].append(ms_since(begin))
        for name, times in ms.items():
            yield name, {"p50, ms": median(times), "against plain, ratio": median(times) / median(ms["plain"])}
