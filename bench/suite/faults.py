# SPDX-License-Identifier: Apache-2.0
"""Validators that lie, and links that fail."""
import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from .experiment import FULL, SECONDS, Rows, experiment, ms_since, require, run_json, wait_for, words
from .network import Link, fetch, network
from .speed import percentiles

LINKS: dict[str, dict[str, int]] = {
    "delay only": {}, "jitter of ±10 ms": {"jitter_ms": 10}, "1 % loss": {"loss_percent": 1},
    "5 % loss": {"loss_percent": 5}, "10 Mbit/s": {"megabits": 10}}


def simulate(scenario: str, seeds: int) -> Rows:
    done = subprocess.run(words(f"bin/creto-sim --scenario {scenario} --nodes 10 --seconds 2 --count {seeds} --json"),
                          capture_output=True, text=True)
    runs = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
    yield f"simulated: {scenario}", {"violations": sum(not run["held"] for run in runs),
                                     "commits": sum(run.get("commits", 0) for run in runs)}
    require(done.returncode == 0 and len(runs) == seeds and any(run["commits"] for run in runs),
            f"{' '.join(done.args)}: {done.stderr[-600:]}")


@experiment("Safeguards", runs=(1, 1))
def safeguards() -> Rows:
    """A build that left out the costly parts would be faster. So this one must refuse a transaction with a forged
    signature, take it with the right one, and show its value at each node. When each `fdatasync` takes 200 ms more,
    a put must wait for that. No power is cut here: the simulator does that, at each disk operation (`make sim`)."""
    words("bin/inject.so")  # an old build has none
    with network(LD_PRELOAD="bin/inject.so") as net:
        url, signed = net.nodes[0].url + "/v1/transactions", net.sign_put("probe", "right")
        require(not fetch(url, signed.replace(b"right", b"wrong")), "a forged transaction is final")
        require(fetch(url, signed), "a right transaction is refused")
        require(all(node.get("/v1/state/probe")["value"] == "right" for node in net.nodes), "a node has another value")
        for node in net.nodes:
            (node.home / "sync-ms").write_text("200")
        begin = time.monotonic()
        net.put(net.nodes[0])
        require(ms_since(begin) >= 200, "a transaction is final before it is on disk")
        yield "slow disks", {"until final, ms": ms_since(begin)}


def flood(faulty: int, count: int) -> Rows:
    with network(count, round_ms=150) as net:
        liars = [net.nodes.pop() for _ in range(faulty)]
        for liar, ally in zip(liars, liars[1:] + liars[:1]):
            liar.kill()
            liar.start("copies", BYZ_ALLY=str(ally.home / "keys/consensus.key"))
        hidden = net.common_commit() + 70
        wait_for("the liars have hidden a horizon of rounds", lambda: net.common_commit() > hidden)
        for liar in liars:
            (liar.home / "data/flood").touch()
        wait_for("the liars flood", lambda: all("flooded" in net.log(liar.name) for liar in liars))
        before = net.common_commit()
        time.sleep(10)
        last = net.common_commit()
        yield f"{faulty} of {count} flooding", {"violations": net.differences(1, last) + (last < before + 20),
                                                "commits": last}


@experiment("Byzantine validators", "faulty", runs=(1, 3))
def byzantine() -> Rows:
    """Real processes lie while the others get 40 transactions/s. *Silent* ones stay connected, *equivocating* ones
    sign two vertices in each round, and *late* ones stall for 30 ms before each vertex. A violation is a commit whose
    order or effects differ between two honest nodes; all commits are compared.

    *Flooding* ones share their keys, show each honest node 500 copies of its own, and are silent otherwise. There a
    round takes 150 ms, so that the copies are signed in time, and it is a violation too if an honest node makes
    fewer than 20 commits in the next 10 s.

    Real processes seldom meet the worst order of messages. So the simulator also runs ten validators of which up to
    three lie, with 8 seeds for a scenario, or 100 in the full form. There a violation is a seed that breaks any of
    its checks."""
    for scenario in "byz", "copies", "twins", "collusion":
        yield from simulate(scenario, 100 if FULL else 8)
    for faulty, count in ((1, 4), (3, 10)) if FULL else ((3, 10),):
        for name, lie in ("silent", "silent"), ("equivocating", "equivocate"), ("late", "slow"):
            with network(count) as net:
                liars = [net.nodes.pop() for _ in range(faulty)]
                for liar in liars:
                    liar.kill()
                    liar.start(lie)
                begun = "slow from now on" if lie == "slow" else "event=peer-up"
                wait_for("the lies begin", lambda: all(begun in net.log(liar.name) for liar in liars))
                result = net.load("--rate 40 --clients 4")
                if lie == "equivocate":
                    wait_for("each honest node has proof against each liar", lambda: all(
                        len({offence["validator"] for offence in node.get("/v1/offences")["offences"]}) == faulty
                        for node in net.nodes))
                last = net.common_commit()
                yield f"{faulty} of {count} {name}", {"violations": net.differences(1, last), "commits": last,
                                                      **percentiles(result, "p50", "p99")}
    yield from flood(3, 10)


def search_payloads(options: str) -> dict[str, dict[str, int]]:
    return {row["bench"]: row for row in run_json(f"bin/payload_search {options}")}


@experiment("Large vertices", "validators", runs=(1, 1))
def large_vertices() -> Rows:
    """Simulated validators of the profile `wan` are 20 ms apart, and each can send 100 Mbit/s. The faulty third has no
    such limits. It attacks for up to 4 s with valid vertices of up to 512 KiB, and then falls silent. A search chooses
    the size of the vertices, who gets them and when, and whom the attackers acknowledge, request from and serve. It
    makes 200 tries for each of three seeds, or 1,000 in the full form. Time is virtual.

    The *pause* is the longest time without a commit at any correct node, and the *wait* is the longest time until a
    transaction is final. Clients send 20 transactions a second, or keep 1,024 open under *full load*.

    The last columns are for one validator that has all clients, with 40 ms between the validators. They give its
    throughput at 100 Mbit/s and 1 Gbit/s, and while attackers request its payloads without acknowledging them."""
    loads = search_payloads("loads")
    for count in 4, 7, 13:
        with ThreadPoolExecutor() as pool:  # Time is virtual, so the searches do not disturb each other.
            found = list(pool.map(search_payloads, [f"{count} {seed} {1000 if FULL else 200}" for seed in (1, 2, 3)]))
        worst = {name: max(each[f"{name}_n{count}"]["ms"] for each in found)
                 for name in ("pause", "pause_under_load", "wait", "wait_outrun")}
        yield str(count), {"pause, ms": worst["pause"], "pause under full load, ms": worst["pause_under_load"],
                           "wait, ms": max(worst["wait"], worst["wait_outrun"]),
                           "100 Mbit: transactions/s": loads[f"one_full_n{count}"]["txs_per_s"],
                           "1 Gbit: transactions/s": loads[f"one_full_gigabit_n{count}"]["txs_per_s"],
                           "attacked: transactions/s": loads[f"one_full_gigabit_attacked_n{count}"]["txs_per_s"]}


@experiment("Bad links", "link", runs=(1, 5), plots=("p99, ms", "puts/s"))
def links() -> Rows:
    """Four validators of the profile `wan` are 40 ms apart, one way, with packets of 1,500 bytes. The other rows add
    one fault each. The narrow link limits what each node sends, and buffers 100 ms. Latency is at 50 transactions/s.
    Then 512 transactions of 64 puts are kept open for twice as long, or 128 in the last two rows. The process that
    plays the link runs on the same cores."""
    link = Link()
    for name, fault in LINKS.items():
        link.set(40)
        with network(host=link.HOST, genesis="--profile wan") as net:
            link.set(40, **fault)
            calm = net.load("--rate 50 --clients 4")
            each = 16 if name in list(LINKS)[-2:] else 64
            busy = net.load(f"--rate max --clients 8 --ops-per-tx 64 --in-flight {each} --txs {3000 * SECONDS}",
                            2 * SECONDS)
            yield name, {**percentiles(calm, "p50", "p99"), "puts/s": busy["operations_per_second"],
                         "% of packets dropped": link.set(40)}


@experiment("Partitions", "cut off")
def partitions() -> Rows:
    """Under a load of 200 transactions/s, one validator of four is cut off until it has missed 10,000 vertices. It is
    reconciled when it is at most two commits behind. Then two halves are separated for 3 s, or 60 s in the full form,
    in which neither may commit. They are reconciled when all four have a new commit."""
    link = Link()
    with network(host=link.HOST) as net:
        first, last = net.nodes[0], net.nodes.pop()
        net.keep_busy()
        net.nodes.append(last)
        link.set(side=0b1000)
        goal = first.status("round") + 10000 / 3
        wait_for("the others go on", lambda: first.status("round") > goal)
        require(link.set() > 0, "the partition has dropped nothing")
        begin = time.monotonic()
        wait_for("it catches up", lambda: first.status() - 2 <= last.status())
        yield "one of four", {"reconciled, ms": ms_since(begin)}
        link.set(side=0b1100)
        time.sleep(1)
        stuck = max(node.status("ordered_index") for node in net.nodes)
        time.sleep((60 if FULL else SECONDS) - 1)
        require(all(node.status() <= stuck for node in net.nodes), "safety is violated: a half commits alone")
        link.set()
        begin = time.monotonic()
        wait_for("all commit again", lambda: net.common_commit() > stuck)
        yield "two halves", {"reconciled, ms": ms_since(begin)}
