# SPDX-License-Identifier: Apache-2.0
"""Signing, and which answers count for a write."""
import pickle
import time
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

from creto import NodeError, OutcomeOpen, ReceiptError, Refused, Transaction
from mock_node import GENESIS, KEY, PUT, STALE, STATUS, NodeTest, problem, record, sign


def item(tx, **members):
    return {"id": tx.id, "state": "final", "result": "ok", "commit_index": 4, "position": 0, **members}


def results(*items, get=None):
    return lambda request: (200, {"results": items}, {}) if request.body else get(request)


def refusal(tx):
    return {"id": tx.id, "state": "rejected", "result": "unknown-account"}


class Writes(NodeTest):
    def test_a_failed_operation_needs_two_nodes(self):
        tx = sign(independent=True)
        lie, truth = results(item(tx, operations=["overdraft"])), results(item(tx, operations=["ok"]))
        self.assertEqual(self.client(lie, truth, truth).submit(tx)["failed"], 0)
        self.assertEqual(self.client(lie, lie, truth).submit(tx)["failed"], 1)

    def test_a_stale_node_may_have_missed_a_recovery(self):
        tx = sign()

        def stale(request):
            return 200, {"results": [item(tx)]} if request.body else item(tx), STALE

        current = results(item(tx, commit_index=8), get=problem(404, "unknown-transaction", "unknown"))
        self.assertIsNone(self.client(stale, current, current).outcome(tx.id))
        self.assertEqual(self.client(stale, current, current).submit(tx)["commit_index"], 8)

    def test_an_older_node_is_asked_for_the_operations(self):
        tx = sign(independent=True)
        client = self.client(results(item(tx), get=lambda request: (200, item(tx, operations=["not-owner"]), {})))
        self.assertEqual(client.submit(tx), item(tx, operations=["not-owner"], failed=1))

    def test_reads_begin_at_the_node_of_the_last_outcome(self):
        tx = sign()
        client = self.client(results(refusal(tx), get=record("old")), results(item(tx), get=record("new")))
        client.submit(tx)
        self.assertEqual(client.get("a")["value"], "new")

    def test_a_refusal_keeps_the_other_outcomes(self):
        first, second = sign(), sign()
        with self.assertRaisesRegex(Refused, "register") as caught:
            self.client(results(item(first), refusal(second))).submit_all([first, second.bytes])
        self.assertEqual((caught.exception.transaction, caught.exception.outcomes), (second, [item(first), None]))

    def test_one_refusal_of_three_nodes_leaves_the_outcome_open(self):
        tx, busy = sign(), problem(503, "unavailable", "unknown")
        with self.assertRaises(OutcomeOpen) as caught:
            self.client(results(refusal(tx)), busy, busy, timeout=0.3).submit(tx)
        self.assertNotIsInstance(caught.exception, Refused)

    def test_a_node_is_not_asked_again_before_its_retry_after(self) -> None:
        def recovers(request: Any) -> Any:
            times.append(time.monotonic())
            busy = problem(429, "overloaded", headers={"Retry-After": "1"})
            return (results(item(tx)) if len(times) > 1 else busy)(request)

        tx, times = sign(), []
        client = self.client(problem(503, "unavailable", headers={"Retry-After": "60"}), recovers)
        self.assertEqual(client.submit(tx), item(tx))
        self.assertGreaterEqual(times[1] - times[0], 1)
        self.assertEqual(len(self.nodes[0].seen), 1)

    @patch("creto._delivery.WAIT_SECONDS", 0)
    def test_the_second_of_two_nodes_overtakes_one_that_trickles(self) -> None:
        tx = sign()
        self.assertEqual(self.client(self.trickle, results(item(tx))).submit(tx), item(tx))
        self.assertFalse(self.has_trickled_to_the_end)

    def test_only_a_confirmed_status_with_a_long_life_is_kept(self) -> None:
        cases = (3, 65536, 600, True), (3, 65536, 0, False), (3, 64, 600, False), (1, 65536, 600, False)
        for count, ttl, seconds, is_kept in cases:
            shown = {**STATUS, "tx_ttl_max": ttl}
            client = self.client(*[lambda request: (200, shown, {})] * count)
            with patch("creto._terms.KEPT_SECONDS", seconds):
                first = client.sign(KEY, [PUT]).valid_until_commit
            shown["commit_index"] += 1
            self.assertEqual(client.sign(KEY, [PUT]).valid_until_commit, first if is_kept else first + 1)

    def test_errors_survive_pickling(self):
        for error in (OutcomeOpen(sign(), "why"), Refused(sign(), "fee-unpaid"), ReceiptError("quorum", "why"),
                      NodeError("why", 409, "recovered", True, 7)):
            copy = pickle.loads(pickle.dumps(error))
            self.assertEqual((type(copy), str(copy), vars(copy)), (type(error), str(error), vars(error)))

    def test_once_adds_a_check_and_a_record(self):
        self.assertEqual(sign(once="k").operations, [{"op": "check", "key": "k", "absent": True},
                                                     {"op": "put", "key": "k", "value": "put"}, PUT])
        self.assertRaises(ValueError, sign, once="k", independent=True)
        self.assertRaises(ValueError, sign, once="")

    def test_two_values_for_one_key_warn(self):
        sign([PUT, PUT])
        self.assert_warned()
        sign([PUT, {"op": "put", "key": b"a", "value": "c"}])
        self.assert_warned("only the last")

    def test_any_signer_can_sign(self):
        signer = SimpleNamespace(algorithm=KEY.algorithm, public_key=KEY.public_key, account=KEY.account,
                                 sign=lambda message, context: b"s" * 2420)
        self.assertEqual(Transaction.sign(signer, [PUT], genesis_id=GENESIS, valid_until=1).bytes[-2420:], b"s" * 2420)

    def test_a_passphrase_with_a_byte_order_mark_is_refused(self):
        self.assertRaisesRegex(ValueError, "byte order mark", KEY.to_pem, "\ufeffsecret")
