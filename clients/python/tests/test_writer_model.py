# SPDX-License-Identifier: Apache-2.0
"""Both writers against a seeded ledger that executes in any order, also long after it has left an outcome open."""
import asyncio
import os
import random
import threading
import time
import unittest
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest.mock import patch

from creto import AsyncClient, Client, NodeError, OutcomeOpen, Refused, Transaction
from mock_node import GENESIS

SEEDS = 1000 if os.environ.get("CR_EXHAUSTIVE") == "1" else 30
CALLS, QUOTA = 120, 2700


class Ledger:
    """Stands for the nodes and the signer. The value of each put is the number of its call."""

    algorithm, account = "ML-DSA-44", "cd" * 32

    def __init__(self, seed: int, is_async: bool) -> None:
        self.random, self.is_async, self.lock = random.Random(seed), is_async, threading.Lock()
        self.seen: dict[str, Transaction] = {}
        self.outcomes: dict[str, Any] = {}  # in the order of execution
        self.under_way = self.most_under_way = 0

    def next_put(self, number: int, caller: int = 0) -> tuple[str, str]:
        name = self.random.choice(["foreign", "sealed/1", "hot", "hot", self.random.randrange(5),
                                   *[f"new{number}"] * 3])
        return f"{caller}/{name}", str(number).ljust(self.random.choice([0] * 9 + [100, 100, 300]))

    async def pause(self) -> None:
        for _ in range(self.random.choice([0, 0, 1, 3, 20])):
            if self.is_async:
                await asyncio.sleep(0)
            else:
                time.sleep(0)

    def sign(self, message: bytes, context: str) -> bytes:
        if self.random.random() < 0.03:
            raise OSError("the signer is away")
        return bytes(2420)

    async def find_terms(self, nodes: object) -> tuple[str, int]:
        await self.pause()
        if self.random.random() < 0.02:
            raise NodeError("no node answers")
        return GENESIS, 9

    async def find_real(self, hazards: list[Any]) -> list[Any]:
        await self.pause()
        return [each for each in hazards if each.name.endswith(b"sealed")]

    async def find_bytes_max(self, nodes: object, account: str) -> int:
        return QUOTA

    def execute(self, tx: Transaction) -> Any:
        results = ["not-owner" if "foreign" in op["key"] else "ok" for op in tx.operations]
        outcome = {"state": "final", "result": "ok", "commit_index": len(self.outcomes) + 1, "operations": results}
        if self.random.random() < 0.1:
            outcome = {"state": "expired", "result": "expired"}
        return self.outcomes.setdefault(tx.id, {"id": tx.id, **outcome})

    async def deliver(self, nodes: object, parcels: Any, *options: object) -> list[Any]:
        tx = Transaction.decode(parcels[0].transaction.bytes)
        with self.lock:
            self.seen[tx.id] = tx
            self.under_way += 1
            self.most_under_way = max(self.most_under_way, self.under_way)
        await self.pause()
        with self.lock:
            self.under_way -= 1
            self.execute(self.random.choice(list(self.seen.values())))
            if len(tx.bytes) > QUOTA and tx.id not in self.outcomes:
                raise Refused(tx, "above-quota")
            if self.random.random() < 0.3:
                raise self.random.choice([OutcomeOpen(tx, "timeout"), Refused(tx, "fee-unpaid"), Warning("stale")])
            return [self.execute(tx)]


async def call_from_tasks(ledger: Ledger) -> dict[int, Any]:
    tasks = {}
    async with asyncio.timeout(60):
        async with AsyncClient("http://127.0.0.1:1").writer(ledger, calls_max=20, bytes_max=900) as writer:
            for number in range(CALLS):
                tasks[number] = asyncio.create_task(writer.put(*ledger.next_put(number)))
                if ledger.random.random() < 0.3:
                    await ledger.pause()
                    ledger.random.choice(list(tasks.values())[-30:]).cancel()
    return tasks


def call_from_threads(ledger: Ledger) -> dict[int, Any]:
    def call(caller: int) -> None:
        for number in range(caller, CALLS, 3):
            futures[number] = writer.put(*ledger.next_put(number, caller))
            if ledger.random.random() < 0.1:
                futures[number].cancel()

    futures: dict[int, Any] = {}
    with Client("http://127.0.0.1:1").writer(ledger, calls_max=20) as writer, ThreadPoolExecutor() as pool:
        list(pool.map(call, range(3)))
    return futures


class Model(unittest.TestCase):
    def check_ledger(self, ledger: Ledger) -> dict[int, tuple[str, int]]:
        """Returns the transaction and the index of each call that was sent."""
        for tx in reversed(ledger.seen.values()):
            ledger.execute(tx)
        places, newest = {}, {}
        for tx in (ledger.seen[tx_id] for tx_id in ledger.outcomes):
            self.assertTrue(tx.independent and (len(tx.bytes) <= QUOTA or len(tx.operations) == 1))
            for index, op in enumerate(tx.operations):
                number = int(op["value"])
                self.assertNotIn("sealed", op["key"], "it has passed the guard")
                self.assertNotIn(number, places, "it is signed twice")
                self.assertGreater(number, newest.get(op["key"], -1), "a later write has overtaken it")
                places[number], newest[op["key"]] = (tx.id, index), number
        self.assertLessEqual(ledger.most_under_way, 4)
        return places

    def check_answer(self, ledger: Ledger, future: Any, place: Any) -> str:
        """Returns the kind of the answer."""
        self.assertTrue(future.done(), "closing has not flushed")
        if future.cancelled():
            self.assertTrue(ledger.is_async or not place)
            return "cancelled late" if place else "cancelled"
        if isinstance(error := future.exception(), OutcomeOpen):
            self.assertEqual((error.transaction.id, error.operation), place)
        elif error:
            self.assertIsNone(place, error)
        else:
            outcome = ledger.outcomes[place[0]]
            label = outcome["operations"][place[1]] if "operations" in outcome else "expired"
            self.assertEqual(future.result(), {"id": place[0], "operation": place[1], "result": label,
                                               "commit_index": outcome.get("commit_index", 0)})
            return label
        return getattr(error, "result", type(error).__name__)

    def run_seeds(self, count: int, is_async: bool) -> Counter[str]:
        kinds: Counter[str] = Counter()
        for seed in range(count):
            ledger = Ledger(seed, is_async)
            with (self.subTest(seed=seed), patch("creto._core.deliver", ledger.deliver),
                  patch("creto._write_queue.STALLED_MAX", 64 if seed % 2 else 2),
                  patch("creto._core.SealGuard.find_real", ledger.find_real),
                  patch("creto._writer_core.find_terms", ledger.find_terms),
                  patch("creto._writer_core.is_confirmed_past", return_value=False),
                  patch("creto._writer_core.find_bytes_max", ledger.find_bytes_max)):
                futures = asyncio.run(call_from_tasks(ledger)) if is_async else call_from_threads(ledger)
                places = self.check_ledger(ledger)
                kinds.update(self.check_answer(ledger, futures[n], places.get(n)) for n in range(CALLS))
        return kinds

    def test_tasks_get_true_answers_and_keep_their_order(self) -> None:
        self.assertEqual(set(self.run_seeds(SEEDS, True)), {
            "ok", "not-owner", "expired", "OutcomeOpen", "fee-unpaid", "earlier-open", "above-quota", "unavailable",
            "OSError", "cancelled", "cancelled late", "not-sealed"})

    def test_threads_get_true_answers_and_keep_their_order(self) -> None:
        self.assertIn("ok", self.run_seeds(SEEDS // 3, False))
