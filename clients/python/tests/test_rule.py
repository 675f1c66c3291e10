# SPDX-License-Identifier: Apache-2.0
"""The rule gives what the shared vectors say, and clients follow it with nodes that name their commits."""
import json
import unittest
from itertools import islice
from pathlib import Path
from typing import Any
from unittest.mock import patch

from creto import NodeError, OutcomeOpen
from creto._likeness import APART, CONTRARY, PART, SAME, likeness_of
from creto._present import Present
from creto._reading import ROUNDS_MAX
from creto._rule import Poll, Voice
from mock_node import GENESIS, KEY, PUT, NodeTest, lists, problem, record, sign
from test_events import ledger
from test_reads import down
from test_writes import item, refusal, results

VECTORS = json.loads((Path(__file__).parents[3] / "tests/vectors/rule.json").read_text())


def relate(a: str, b: str) -> int:
    if b.startswith(a):
        return SAME if a == b else PART
    return APART if "?" in (a[0], b[0]) else CONTRARY


def height_of(given: dict[str, Any]) -> tuple[int, int]:
    return given.get("era", 0), given.get("commit", 0)


def poll_of(vector: dict[str, Any]) -> Poll:
    get = vector.get
    poll = Poll([], get("needed", 2), get("rigour", "lenient"), (get("floor_era", 0), get("floor", 0)),
                get("fixed", False), get("round", 1), ROUNDS_MAX, get("quorum", 0))
    for given in vector["voices"]:
        state = given.get("state", "heard" if "says" in given else "unasked")
        poll.voices.append(Voice(given.get("weight", 1), given.get("avoided", False), state,
                                 height=height_of(given), pinned=given.get("pinned", 0),
                                 is_versioned=given.get("versioned", False)))
        if "says" in given:
            poll.hear(poll.voices[-1], given.get("word", "answer"), given["says"], relate)
    return poll


class Vectors(unittest.TestCase):
    def test_polls(self) -> None:
        for vector in VECTORS["polls"]:
            with self.subTest(vector["name"]):
                poll, right = poll_of(vector), vector["ruling"]
                ruling, numbers = poll.next(), {voice: number for number, voice in enumerate(poll.voices)}
                self.assertEqual((ruling.step, ruling.height), (right["step"], height_of(right)))
                self.assertEqual(numbers.get(ruling.chosen, 0), right.get("chosen", 0))
                self.assertEqual(ruling.is_current, right.get("current", False))
                for member in "voices", "overruled":
                    self.assertEqual([numbers[voice] for voice in getattr(ruling, member)], right.get(member, []))

    def test_likenesses(self) -> None:
        words = ["contrary", "apart", "part", "same"]
        for vector in VECTORS["likenesses"]:
            a, b, own = vector["a"], vector["b"], vector.get("own", "")
            self.assertEqual((words[likeness_of(a, b, own)], words[likeness_of(b, a, own)]),
                             (vector["forth"], vector["back"]), vector["name"])
        self.assertEqual(likeness_of({"a": 1}, {"a": True}), CONTRARY)

    def test_an_earlier_receipt_counts_only_if_nothing_has_changed(self) -> None:
        present = Present(9, {"value": "revoked", "version": 5})
        self.assertFalse(present.admits({"commit_index": 4, "value": "granted", "version": 3}))
        self.assertFalse(present.admits({"commit_index": 2, "state": "absent"}))
        self.assertTrue(present.admits({"commit_index": 6, "value": "revoked", "version": 5}))
        self.assertTrue(present.admits({"commit_index": 10, "value": "granted", "version": 10}))


def at(newest: int, answer: Any = None) -> Any:
    """A node at this commit, which reaches commit 10 if it is asked to. By default a value is its commit."""
    def serve(request: Any) -> Any:
        commit = int(request.query.get("at", newest))
        if commit > max(newest, 10):
            return problem(404, "no-such-commit", "unknown", {"Creto-Commit": newest})(request)
        status, body, headers = (answer or record(str(commit)))(request)
        return status, body, {**headers, "Creto-Commit": commit, "Creto-Epoch": 1}
    return serve


@patch("creto._http.Clock.is_late", lambda self: False)
@patch("creto._reading.Reading.patience", lambda self: 60)
class Calls(NodeTest):
    def counts(self) -> list[int]:
        return [len(node.seen) for node in self.nodes]

    def test_a_read_takes_one_round_and_a_busy_one_two(self) -> None:
        self.assertEqual(self.client(*[at(5)] * 4).get("a")["value"], "5")
        self.assertEqual(self.counts(), [1, 1, 0, 0])
        self.assertEqual(self.client(at(5), at(6), at(7), at(8)).get("a")["value"], "6")
        self.assertEqual(self.counts(), [2, 1, 0, 0])

    def test_a_liar_is_named_without_a_warning_and_then_asked_last(self) -> None:
        for commit in 1, 5:
            client = self.client(at(commit, record("lie")), *[at(5)] * 3)
            with self.assertLogs("creto") as logs:
                self.assertEqual(client.get("a")["value"], "5")
            self.assertIn(self.nodes[0].url, logs.output[0])
            self.assertEqual(client._core.nodes.in_turn()[-1].url, self.nodes[0].url)

    def test_one_node_adds_no_warning_and_does_not_raise_the_floor(self) -> None:
        client = self.client(at(999, record("5", {"Creto-Warning": "fail"})), *[at(5)] * 3)
        self.assertEqual([client.get("a")["value"] for _ in range(2)], ["5", "5"])

    def test_a_missing_header_does_not_keep_the_floor_down(self) -> None:
        tx = sign()
        honest = [lambda request: at(2, results(item(tx)) if request.body else None)(request)] * 2
        client = self.client(results(item(tx), get=record("2")), *honest)
        client.submit(tx)
        self.assertEqual(client.get("a")["value"], "4")

    def test_a_doubt_carries_no_outcome(self) -> None:
        tx = sign()
        lie = item(tx, state="received", result="expired", outcome="unknown")
        doubts = [problem(404, "unknown-transaction", "unknown", first_commit=commit) for commit in (2, 3)]
        self.assertIsNone(self.client(lambda request: (200, lie, {}), *doubts).outcome(tx.id))

    def test_a_true_answer_that_names_another_chain_fails_no_call(self) -> None:
        client = self.client(at(5, record("5", {"Creto-Chain": "00" * 8})), *[at(5)] * 3, genesis_id=None)
        self.assertEqual(client.get("a")["value"], "5")

    def test_a_client_does_not_go_back(self) -> None:
        client = self.client(*[at(8)] * 4)
        client.get("a")
        for node in self.nodes:
            node.answer = at(3)
        self.assertEqual(client.get("a")["value"], "8")

    def test_a_witness_gets_only_the_id_and_later_reads_see_the_write(self) -> None:
        tx = sign()
        client = self.client(*[lambda request: at(2, results(item(tx)) if request.body else None)(request)] * 4)
        client.get("a")
        self.assertEqual(client.submit(tx), item(tx))
        self.assertEqual([path for node in self.nodes for path, _, _ in node.seen[1:]],
                         ["/v1/transactions", "/v1/transactions/outcomes"])
        self.assertEqual(client.get("a")["value"], "4")

    def test_an_outcome_needs_more_than_a_third(self) -> None:
        tx = sign()
        final, failed = results(item(tx)), results(item(tx, state="rejected", result="overdraft"))
        with self.assertLogs("creto"):
            self.assertEqual(self.client(*[failed] * 2, *[final] * 5).submit(tx), item(tx))
        waits = results({"id": tx.id, "state": "received"})
        for answers in (final, waits), (final, results(refusal(tx))), (final, failed), (failed, down):
            self.assertRaises(OutcomeOpen, self.client(*answers, down, timeout=0.3).submit, tx)
        self.assertEqual(self.client(final, down, down).submit(tx), item(tx))
        self.assert_warned("not confirmed")

    def test_two_of_seven_invent_no_event(self) -> None:
        events = self.client(*[ledger(2, 3)] * 2, *[ledger(3)] * 5).events(after="0")
        self.assertEqual([event["commit_index"] for event in islice(events, 1)], [3])

    def test_one_node_shows_no_other_contents_or_keys(self) -> None:
        tx = sign(client_id="00" * 16)
        shown = {"chain": GENESIS[:16], "account": KEY.account, "client_id": "00" * 16, "valid_until_commit": 9,
                 "mode": "atomic", "operations": [PUT]}
        client = self.client(lambda request: (200, item(tx, account=KEY.account, transaction=shown), {}))
        self.assertEqual(client.read(f"/v1/transactions/{tx.id}/contents")["transaction"], shown)
        shown["operations"] = [{**PUT, "value": "false"}]
        self.assertRaisesRegex(NodeError, "another transaction", client.read, f"/v1/transactions/{tx.id}/contents")
        self.assertRaisesRegex(NodeError, "something else", list, self.client(lists(5)).list("a"))
