# SPDX-License-Identifier: Apache-2.0
"""The signing gateway under full load."""
import os
from pathlib import Path

from . import peers
from .clients import GATEWAY
from .experiment import Figures, Rows, Unavailable, experiment, notes, run, wait_for
from .network import Link, Network, Servers, fetch, network, written_bytes
from .records import count_records, cpu_figures

SHARED = "--share-signatures"


def load_gateway(net: Network, option: str, callers: int, journal: Path, host: str = "127.0.0.1") -> Figures:
    if option not in run("bin/creto help gateway"):
        raise Unavailable(f"this build does not have {option}")
    with Servers() as gateway:
        token = run(f"bin/creto token new load --right write --file {gateway.home}/callers")
        urls = net.urls().replace("127.0.0.1", host)
        gateway.start("gateway", f"bin/creto gateway --api {urls} --listen {GATEWAY} --key {net.home}/client.key "
                      f"--callers {gateway.home}/callers --journal {journal} {option}")
        wait_for("the gateway is ready", lambda: fetch(f"http://{GATEWAY}/readyz"))
        run(f"curl --fail http://{GATEWAY}/v1/operations --oauth2-bearer {token} -H Idempotency-Key:first "
            '--json {"op":"put","key":"a","value":""}')  # at which it completes its journal
        pid = gateway.processes["gateway"].pid
        cpu_before, written_before, kept_before = net.cpu_seconds(), written_bytes(pid), journal.stat().st_size
        puts, seconds, p50, p99, cpu = peers.wrk(gateway, "gateway.lua", f"-c{callers} http://{GATEWAY} -- {token}")
        of_nodes, written = net.cpu_seconds() - cpu_before, written_bytes(pid) - written_before
        gateway.check_alive("gateway")
        gateway.kill("gateway")
        records = count_records(net, puts)
        return {"puts/s": puts / seconds, "p50, ms": p50, "p99, ms": p99, **cpu_figures(net, records, of_nodes, cpu),
                "written for a put, bytes": written / records,
                "kept for a put, bytes": (journal.stat().st_size - kept_before) / records}


def through_gateway(option: str, callers: int) -> Figures:
    with network() as net:
        return load_gateway(net, option, callers, net.home / "journal")


@experiment("Journals of a gateway", "journal", runs=(1, 3))
def gateway() -> Rows:
    """The row *gateway, shared* of *Applications*, with the bytes that the gateway writes to its disk, and those that
    stay in its journal. A program fills the large journal beforehand, with records of the real kinds and sizes. The
    load then meets it while the gateway writes its index anew, which takes half of the time in a long run.
    In the last row, each packet between the gateway and the nodes takes 40 ms."""
    yield "new", through_gateway(SHARED, 1024)
    if Path("bin/journal_fill").exists():
        run("bin/journal_fill large 10860000")
        with network() as net:
            yield "ten million keys", load_gateway(net, SHARED, 1024, Path("large"))
        os.remove("large")
    else:
        notes.append("this build does not have journal_fill")
    link = Link()
    link.set(40)
    with network() as net:
        net.listen_everywhere()
        yield "new, 40 ms from the nodes", load_gateway(net, SHARED, 1024, net.home / "journal", link.HOST)
