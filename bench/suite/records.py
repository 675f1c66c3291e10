# SPDX-License-Identifier: Apache-2.0
"""What the nodes have after the load of an application, and what it has cost."""
from . import peers
from .experiment import Figures, require, wait_for
from .network import Network


def count_records(net: Network, acknowledged: float) -> int:
    """Without the record of `Network.put` and the gateway's own. All nodes execute the commit of the list, so the
    comparison of their digests covers it."""
    newest: int = net.put(net.nodes[0])["commit_index"]  # the status of a node may lag behind its answers
    wait_for(f"all nodes have commit {newest}", lambda: net.common_commit() >= newest)
    count, query = 0, f"at={newest}"
    while query:
        page = net.nodes[0].get(f"/v1/state?values=0&limit=1000&{query}")
        count += sum(each["key"] != "a" and not each["key"].startswith("creto-gateway/") for each in page["records"])
        query = f"cursor={page['next']}" if "next" in page else ""
    require(0 < acknowledged <= count, f"{acknowledged:.0f} puts were acknowledged, and the nodes have {count}")
    return count


def cpu_figures(net: Network, records: int, of_nodes: float, of_signer: float) -> Figures:
    return {peers.REPLICA_CPU: 1e6 * of_nodes / len(net.nodes) / records,
            "CPU of gateway or library, µs": 1e6 * of_signer / records}
