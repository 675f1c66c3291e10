# SPDX-License-Identifier: Apache-2.0
"""The limits, errors and cancellations of writers, against a scripted node."""
import asyncio
import itertools
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor, wait
from typing import Any
from unittest.mock import patch

from creto import AsyncClient, NodeError, OutcomeOpen, Refused, SealError, Transaction
from mock_node import KEY, STATUS, NodeTest, problem

ORGANISATION = "cd" * 32


def with_async_writer(test: Callable[[Any, Any], Awaitable[None]]) -> Callable[[Any], None]:
    async def main(self: Any) -> None:
        async with asyncio.timeout(60), AsyncClient(self.serve(self.answer).url) as client:
            await test(self, client.writer(KEY))

    return lambda self: asyncio.run(main(self))


class Writers(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.sent: list[Transaction] = []
        self.quota, self.refusal, self.balances = 0, "", itertools.count()
        self.is_exempt = False
        self.is_holding, self.released = threading.Event(), threading.Event()  # a transaction that begins with "slow"
        self.addCleanup(self.released.set)

    def answer(self, request: Any) -> Any:
        if request.path == "/v1/node/status":
            return 200, STATUS, {}
        if request.path == "/v1/accounts/" + KEY.account:
            return 200, {"id": KEY.account, "balance": next(self.balances), "organisation": ORGANISATION,
                         "registered_at": 1, "algorithm": KEY.algorithm, "key": ""}, {}
        if request.path == "/v1/organisations/" + ORGANISATION and self.quota:
            quota = {"transactions": 9, "bytes": self.quota, "accounts": 9}
            return 200, {"id": ORGANISATION, "quota": quota, "used": quota, "commit_index": 5,
                         "window": {"first_commit": 1, "last_commit": 9}}, {}
        if not request.body:
            return problem(404, "unknown-account" if "accounts" in request.path else "no-such-organisation")(request)
        self.sent.append(tx := Transaction.decode(request.body[4:]))
        if tx.operations[0]["key"] == "slow":
            self.is_holding.set()
            self.released.wait(60)
        refusal = "above-quota" if 0 < self.quota < len(tx.bytes) and not self.is_exempt else self.refusal
        item = {"state": "rejected", "result": refusal} if refusal else {
            "state": "final", "result": "ok", "commit_index": 6, "position": 0,
            "operations": ["ok" if op["op"] == "put" else "no-such-key" for op in tx.operations]}
        return 200, {"results": [{"id": tx.id, **item}]}, {}

    def sent_values(self) -> list[str]:
        return [op["value"] for tx in {tx.id: tx for tx in self.sent}.values() for op in tx.operations]

    @with_async_writer
    async def test_a_bad_call_fails_no_other(self, writer: Any) -> None:
        writer._core.guard.add("sealed")
        *errors, first, absent, last = await asyncio.gather(
            writer.put("", "x"), writer.put("a", 7), writer.put("a", bytes(8193)), writer.delete("k" * 257),
            writer.put("sealed/1", "x"), writer.put("a", "1"), writer.delete("b"), writer.put(b"a", "2"),
            return_exceptions=True)
        self.assertEqual(list(map(type, errors)), [ValueError] * 4 + [SealError])
        self.assertEqual([first, absent, last], [{"id": self.sent[0].id, "commit_index": 6, "operation": n, "result": r}
                                                 for n, r in enumerate(["ok", "no-such-key", "ok"])])
        self.assertEqual(writer.failed, 1)

    @with_async_writer
    async def test_a_transaction_fits_the_chain_and_its_receipt(self, writer: Any) -> None:
        results = await asyncio.gather(*(writer.put("a", "") for _ in range(1025)))
        self.assertEqual([each["operation"] for each in results[-2:]], [1023, 0])
        exact = 45_000 - 74 - 6 * 8 - 5 * 8000
        for last, index in (exact, 5), (exact + 1, 0):
            results = await asyncio.gather(*(writer.put("a", bytes(size)) for size in [8000] * 5 + [last]))
            self.assertEqual(results[-1]["operation"], index)

    @with_async_writer
    async def test_transactions_fit_the_quota_and_follow_a_lower_one(self, writer: Any) -> None:
        async def put_all(keys: str, *sizes: int) -> list[Any]:
            answers = await asyncio.gather(*map(writer.put, keys, map(bytes, sizes)), return_exceptions=True)
            return [each["operation"] if isinstance(each, dict) else type(each) for each in answers]

        self.enterContext(patch("creto._writer_core.QUOTA_SECONDS", 600))
        self.quota = 74 + 2 * 108 + 2423
        self.assertEqual(await put_all("xyz", 100, 209, 100), [0, Refused, 0])
        self.assertEqual(await put_all("abcd", 100, 209, 100, 100), [0, NodeError, 1, 0])
        self.quota -= 1
        self.assertEqual(await put_all("ab", 100, 100), [Refused, Refused])
        self.assertEqual(await put_all("cd", 100, 100), [0, 0])

    @with_async_writer
    async def test_no_quota_stops_the_registrar(self, writer: Any) -> None:
        self.quota, self.is_exempt = 3000, True
        results = await asyncio.gather(*(writer.put("a", bytes(size)) for size in (1, 6000, 6000, 1)))
        self.assertEqual([(each["result"], each["operation"]) for each in results], [("ok", 0)] * 4)

    @with_async_writer
    async def test_a_cancelled_call_is_dropped_or_keeps_its_place(self, writer: Any) -> None:
        signed = asyncio.create_task(writer.put("slow", "signed"))
        neighbour = asyncio.create_task(writer.put("b", "neighbour"))
        await asyncio.to_thread(self.is_holding.wait, 60)
        dropped, later = (asyncio.create_task(writer.put("slow", value)) for value in ("dropped", "later"))
        flush = asyncio.create_task(writer.flush())
        await writer.put("c", "free")
        self.assertTrue(signed.cancel() and dropped.cancel() and flush.cancel())
        await writer.put("c", "free again")
        self.released.set()
        await writer.close()
        self.assertEqual(self.sent_values(), ["signed", "neighbour", "free", "free again", "later"])
        self.assertEqual([each.result()["result"] for each in (neighbour, later)], ["ok", "ok"])

    @with_async_writer
    async def test_no_caller_hangs_when_the_tasks_of_the_writer_are_cancelled(self, writer: Any) -> None:
        signed = asyncio.create_task(writer.put("slow", "1"))
        await asyncio.to_thread(self.is_holding.wait, 60)
        held = asyncio.create_task(writer.put("slow", "2"))
        await asyncio.sleep(0)
        for task in asyncio.all_tasks() - {signed, held, asyncio.current_task()}:
            task.cancel()
        await writer.close()
        self.assertEqual([type(each.exception()) for each in (signed, held)], [OutcomeOpen, NodeError])

    def test_a_full_queue_lets_a_call_wait(self) -> None:
        for limit in {"calls_max": 1}, {"bytes_max": 15}:
            self.released.clear()
            with self.client(self.answer).writer(KEY, **limit) as writer, ThreadPoolExecutor() as pool:
                writer.put("slow", "1")
                call = pool.submit(writer.put, "b", "2")
                self.assertFalse(wait([call], 0.1).done)
                self.released.set()
            self.assertEqual(call.result().result(0)["result"], "ok")
            self.assertRaisesRegex(ValueError, "closed", writer.put, "a", "3")

    @patch("creto._write_queue.STALLED_MAX", 2)
    def test_a_refused_transaction_holds_its_records_until_it_has_an_outcome(self) -> None:
        writer, self.refusal = self.client(self.answer).writer(KEY), "fee-unpaid"
        errors = [writer.put(key, b"\xff").exception(60) for key in (b"a", "a", "b", "c")]
        self.assertEqual([error.result for error in errors], ["fee-unpaid", "earlier-open"] * 2)
        self.refusal, self.sent = "", []
        self.assertEqual(writer.put("a", "new").result(60)["result"], "ok")
        self.assertEqual((self.sent[0], self.sent_values()), (errors[0].transaction, [{"hex": "ff"}, "new"]))

    def test_a_record_is_free_when_its_transaction_cannot_execute_any_more(self) -> None:
        """The node never tells the outcome, like one that has pruned those commits."""
        writer, self.refusal = self.client(self.answer).writer(KEY), "fee-unpaid"
        last_commit = writer.put("a", "old").exception(60).transaction.valid_until_commit
        for commit, values in (last_commit, ["old"]), (last_commit + 1, ["old", "new"]):
            with patch.dict(STATUS, commit_index=commit):
                writer.put("a", "new").exception(60)
            self.assertEqual(self.sent_values(), values)

    def test_nothing_is_signed_for_an_unknown_account(self) -> None:
        writer = self.client(self.answer).writer(KEY, account="ef" * 32)
        self.assertEqual((writer.put("a", "1").exception(60).result, self.sent), ("unknown-account", []))

    def test_older_nodes_need_not_agree_on_the_balance(self) -> None:
        writer = self.client(*[self.answer] * 3, agree=2).writer(KEY)
        self.assertEqual(writer.put("a", "1").result(60)["result"], "ok")
