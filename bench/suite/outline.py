# SPDX-License-Identifier: Apache-2.0
"""The order of the page's sections, and the figures that its first table and the README repeat."""
from typing import NamedTuple


class Figure(NamedTuple):
    experiment: str
    row: str
    column: str = "puts/s"
    note: str = ""


class Line(NamedTuple):
    text: str
    creto: list[Figure]  # of one experiment
    etcd: tuple[Figure, ...] = ()


class Part(NamedTuple):
    title: str
    introduction: str
    experiments: str


def puts(*ways: str) -> list[Figure]:
    return [Figure("applications", way) for way in ways]


ETCD_HTTP = Figure("applications", "etcd", note="HTTP")
ETCD_GRPC = Figure("applications", "etcd, gRPC", note="gRPC")
ETCD_BATCHES = Figure("batches", "etcd, gRPC", note="batched")
WRITERS = puts("C, shared", "Python, shared", "JavaScript, shared")
GATEWAY = Line("puts/s, gateway with shared signatures", puts("gateway, shared"), (ETCD_HTTP,))
READS = Line("reads/s, one server, HTTP", [Figure("reads", "Creto", "reads/s")],
             (Figure("reads", "etcd, serializable", "reads/s"),))
LONE = Line("one write on an idle network", [Figure("lone", "four validators", "p50, ms")])
DISTANT_PAYMENTS = Line("payments/s, validators 40 ms apart", [Figure("distant_payers", "full", "payments/s")])

README = [Line("puts/s, writer in C; Python; JavaScript", WRITERS, (ETCD_GRPC, ETCD_BATCHES)),
          GATEWAY, READS, LONE, DISTANT_PAYMENTS]

SUMMARY = [
    Line("puts/s, writer in C", WRITERS[:1], (ETCD_GRPC,)),
    Line("puts/s, writer in Python", WRITERS[1:2], (ETCD_GRPC,)),
    Line("puts/s, writer in JavaScript", WRITERS[2:], (ETCD_GRPC,)),
    Line("puts/s without a writer in C; Python; JavaScript", puts("C", "Python", "JavaScript"), (ETCD_GRPC,)),
    GATEWAY,
    Line("puts/s, gateway with one signature for each put", puts("gateway"), (ETCD_HTTP,)),
    Line("puts/s, batches of 64 that are signed in advance", [Figure("batches", "Creto")],
         (ETCD_BATCHES._replace(note="gRPC"),)),
    LONE,
    Line("latency at 500 writes/s: median; p99", [Figure("latency", "500", each) for each in ("p50, ms", "p99, ms")]),
    READS,
    Line("payments/s among 100,000 accounts", [Figure("payers", "100,000", "payments/s")]),
    DISTANT_PAYMENTS]

APPLICATIONS = """A *put* writes one record of 128 bytes. A library's *writer*, and a gateway with *shared signatures*,
sign all waiting puts as one transaction. Creto runs four validators, tolerates one that lies, and verifies every
signature. etcd runs three servers, tolerates one crash, and its clients do not sign."""

FIRST_PARTS = [
    Part("Writes, reads and payments", "The validators in this part have no network delay between them.",
         "applications lone latency reads gateway payers batched_payments million_accounts tokens receipts"),
    Part("Latency over distance", "A commit takes two or three message delays, so the distance between the validators "
         "determines the latency of a write. Their bandwidth limits the throughput.",
         "distant_payers links regions narrow"),
    Part("Disk and memory", "These runs are short. To plan the disk for a year, use the manual's guide on capacity.",
         "disk space growing small_machine")]

LATER_PARTS = [
    Part("Throughput in detail", "", "transactions batches minute validators cores workers signer safeguards"),
    Part("Faults and attacks", "", "byzantine large_vertices partitions detection replacement sync"),
    Part("Costs of clients and contracts", "", "answers round_trips pool contracts fuel"),
    Part("Parts of a node", "", "validation signatures hashing breakers entries budget stores")]
