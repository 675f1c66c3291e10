# SPDX-License-Identifier: Apache-2.0
"""What the figures of several runs allow one to say."""
import math
from collections.abc import Iterable
from dataclasses import dataclass
from statistics import median

from .runner import Run

BUSY = 0.2  # of the cores; the kernel's own threads take up to half of that


def table(runs: list[Run]) -> dict[str, dict[str, list[float]]]:
    """The values of all runs, by row and column."""
    rows: dict[str, dict[str, list[float]]] = {}
    for run in runs:
        for row, figures in run["rows"].items():
            for column, value in figures.items():
                rows.setdefault(row, {}).setdefault(column, []).append(value)
    return rows


def number(value: float) -> str:
    """Three significant digits."""
    return f"{float(f'{value:.3g}'):,.10g}"


def spread(values: list[float]) -> str:
    least, most = number(min(values)), number(max(values))
    return number(median(values)) + (f" ({least} to {most})" if least != most else "")


def direction(column: str) -> int:
    """1 if more is better, -1 if less is, 0 for a count that only describes the run."""
    return 1 if column.endswith(("/s", ", times")) else -1 if ", " in column or column == "violations" else 0


@dataclass(frozen=True)
class Promise:
    text: str
    includes: str
    experiment: str
    row: str | None  # None: the worst of all
    column: str
    limit: float

    def value(self, run: Run) -> float | None:
        values = [figures[self.column] for row, figures in run["rows"].items()
                  if self.row in (row, None) and self.column in figures]
        if not values:
            return None
        if self.column == "violations":
            return sum(values)
        return min(values) if direction(self.column) > 0 else max(values)

    def values(self, runs: list[Run]) -> list[float]:
        return [value for run in runs if (value := self.value(run)) is not None]

    def is_kept(self, value: float, excuse: float = 1) -> bool:
        return value * excuse >= self.limit if direction(self.column) > 0 else value / excuse <= self.limit

    def is_missed(self, run: Run) -> bool:
        value, other = self.value(run), min(run["other_work"], 0.95)
        return value is not None and not self.is_kept(value, 5 / (1 - other) if other > BUSY else 1)

    def verdict(self, runs: list[Run]) -> str:
        values = self.values(runs)
        if any(run["failure"] for run in runs) or (self.column == "violations" and any(values)):
            return "failed"
        if not values or (self.row is None and any(run["left_out"] for run in runs)):
            return "not measured"
        if all(map(self.is_kept, values)):
            return "met"
        return "missed" if sum(map(self.is_missed, runs)) >= 0.75 * len(values) else "undecided"


PROMISES = [
    Promise("10,000 transactions/s", "four validators; each transaction signed, ordered, on disk and executed; "
            "up to 64 in a request",
            "transactions", "Creto, bundled", "puts/s", 10_000),
    Promise("3.6 million records/s validated", "hash, format and the vertex's signature on all cores; no client "
            "signatures, network or execution; the best tenth of trials",
            "validation", "vector, all", "records/s", 3.6e6),
    Promise("p99 of finality 200 ms", "four validators at 2,000 transactions/s, with no distance between them",
            "latency", "2,000", "p99, ms", 200),
    Promise("three faulty of ten, no violation", "silent, equivocating, late and flooding processes, and simulated "
            "liars; commits go on",
            "byzantine", None, "violations", 0),
    Promise("hashing 2.34 times faster", "vector code against the portable C of BLAKE3, records of 512 bytes",
            "hashing", "node", "against scalar, times", 2.34),
    Promise("verification 5.41 times faster", "vector code against our scalar code, ML-DSA-65, prepared keys; "
            "the best tenth of trials",
            "signatures", "node", "against scalar, times", 5.41),
    Promise("a pooled connection 50 times faster", "the time to get a connection of HTTP/3 over a link of 25 ms, "
            "against a new one; the section has the loopback's figure, too",
            "pool", "HTTP/3, 25 ms", "sent sooner, times", 50),
    Promise("breakers below 0.8 %", "with detector and timeouts; of the nodes' CPU outside the kernel",
            "breakers", None, "share of the CPU, %", 0.8),
    Promise("detection in 100 ms", "from a crash until all others suspect the node",
            "detection", None, "suspected by all, ms", 100),
    Promise("replacement in 5,000 ms", "from a crash until a standby has made a transaction final",
            "replacement", None, "replaced, ms", 5000),
    Promise("reconciliation in 2,000 ms", "the slower of: 10,000 missed vertices, two halves",
            "partitions", None, "reconciled, ms", 2000),
    Promise("10,000 entries synced in 15,000 ms", "from a start with an empty disk until the node signs",
            "sync", "10,000", "ready, ms", 15_000),
    Promise("no fuel 5 times slower", "the worst instructions, host function or module, against the Rust escrow",
            "fuel", None, "against ordinary code, ratio", 5),
    Promise("a token transfer for 1.5 times two puts", "the CPU of four validators, with signatures and consensus",
            "contracts", "token transfers", "against two puts, ratio", 1.5),
    Promise("1,200 token transfers a second", "one in each transaction, for 60 s with the default budget",
            "tokens", "default budget, pay", "transfers/s", 1200),
    Promise("5,000 token transfers a second in batches", "100 in each call, for 60 s with the default budget",
            "tokens", "default budget, pay 100", "transfers/s", 5000),
    Promise("token transfers at 0.5 times the rate of payments", "with protocol 4 and its greatest budget",
            "tokens", "raised budget, pay", "against payments, times", 0.5),
    Promise("puts 3 times slower in a flood of calls", "their p50, while one validator spends 10 million fuel a second "
            "on the slowest instructions",
            "contracts", "puts, flooded", "against calm, ratio", 3),
    Promise("10 bytes of memory for an entry", "the peak of the store's process beyond its budget",
            "budget", None, "beyond the budget for an entry, bytes", 10),
    Promise("a save of 5 bytes for an entry", "all that a save writes after 250 changes",
            "budget", None, "saved for an entry, bytes", 5),
    Promise("a change in 40 µs beyond the budget", "the CPU of the store, with a tenth of its leaves in memory",
            "budget", None, "CPU for a change, µs", 40),
    Promise("a growing state keeps 0.64 of its rate", "four validators take new records at full load; "
            "for two minutes only in the full form",
            "growing", None, "last against first, times", 0.64),
    Promise("a node in 512 MB", "it serves, proves, takes snapshots and syncs a peer; its section has the number of "
            "records, which is 20 million in the full form",
            "small_machine", None, "memory, MB", 512),
]


def judge_all(runs: dict[str, list[Run]]) -> dict[str, str]:
    """The verdicts of the promises that these experiments decide, and of each experiment that has gone wrong."""
    verdicts = {each.text: each.verdict(runs[each.experiment]) for each in PROMISES if each.experiment in runs}
    verdicts |= {name: "not measured" for name in runs if not table(runs[name])}
    return verdicts | {name: "failed" for name in runs if any(run["failure"] for run in runs[name])}


def change(column: str, old: list[float], new: list[float]) -> str:
    """Decided if all new values lie beyond all old ones, which chance must do less than once in a hundred times."""
    apart = min(new) > max(old) or max(new) < min(old)
    gain = direction(column) * (median(new) - median(old))
    if not apart or math.comb(len(old) + len(new), len(old)) < 200 or abs(gain) <= 0.03 * median(old):
        return "undecided" if abs(gain) > 0.25 * median(old) else ""
    return "better" if gain > 0 else "worse"


def exit_code(verdicts: Iterable[str]) -> int:
    found = set(verdicts)
    return 1 if found & {"missed", "failed", "worse"} else 3 if found & {"undecided", "not measured"} else 0
