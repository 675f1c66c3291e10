# SPDX-License-Identifier: Apache-2.0
"""What an application gets through the gateway or a library, beside etcd."""
from functools import partial

from . import peers
from .clients import GATEWAY
from .experiment import Figures, Rows, Unavailable, experiment, require, run, wait_for
from .network import Network, Servers, fetch, network
from .speed import four_validators
from .windows import Way, at_best_windows


def count_records(net: Network, acknowledged: float) -> int:
    """All nodes execute the commit of the list, so the comparison of their digests covers it."""
    newest = max(node.status() for node in net.nodes)
    wait_for(f"all nodes have commit {newest}", lambda: net.common_commit() >= newest)
    count, query = 0, f"at={newest}"
    while query:
        page = net.nodes[0].get(f"/v1/state?values=0&limit=1000&{query}")
        count += len(page["records"])
        query = f"cursor={page['next']}" if "next" in page else ""
    require(0 < acknowledged <= count, f"{acknowledged:.0f} puts were acknowledged, and the nodes have {count}")
    return count


def cpu_figures(net: Network, records: int, of_nodes: float, of_signer: float) -> Figures:
    return {peers.REPLICA_CPU: 1e6 * of_nodes / len(net.nodes) / records,
            "CPU of gateway or library, µs": 1e6 * of_signer / records}


def through_gateway(option: str, callers: int) -> Figures:
    if option not in run("bin/creto help gateway"):
        raise Unavailable(f"this build does not have {option}")
    with network() as net, Servers() as gateway:
        token = run(f"bin/creto token new load --right write --file {gateway.home}/callers")
        gateway.start("gateway", f"bin/creto gateway --api {net.urls()} --listen {GATEWAY} --key {net.home}/client.key "
                      f"--callers {gateway.home}/callers --journal {gateway.home}/journal {option}")
        wait_for("the gateway is ready", lambda: fetch(f"http://{GATEWAY}/readyz"))
        run(f"curl --fail http://{GATEWAY}/v1/operations --oauth2-bearer {token} -H Idempotency-Key:first "
            '--json {"op":"put","key":"first","value":""}')  # at which it completes its journal
        before = net.cpu_seconds()
        puts, seconds, p50, p99, cpu = peers.wrk(gateway, "gateway.lua", f"-c{callers} http://{GATEWAY} -- {token}")
        of_nodes = net.cpu_seconds() - before
        gateway.check_alive("gateway")
        gateway.kill("gateway")
        records = count_records(net, puts)
        return {"puts/s": puts / seconds, "p50, ms": p50, "p99, ms": p99} | cpu_figures(net, records, of_nodes, cpu)


WAYS = [Way("creto bench", partial(four_validators, "bin/creto", 1, 1), 512),
        Way("etcd, HTTP", partial(peers.etcd, 1), 256, is_peer=True),
        Way("etcd, gRPC", partial(peers.etcd_grpc, 1), 256, is_peer=True),
        Way("gateway", partial(through_gateway, ""), 256),
        Way("gateway, shared", partial(through_gateway, "--share-signatures"), 256)]


@experiment("Applications", "way", plots=("puts/s",), on_request=True)
def applications() -> Rows:
    """Each call is one put, and each caller waits for its result before it makes the next."""
    for row, figures in at_best_windows(WAYS):
        yield row, {column: value for column, value in figures.items() if "for a put" not in column}
