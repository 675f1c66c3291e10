# SPDX-License-Identifier: Apache-2.0
"""With a context, results wait for a quorum, and have a mere warning if there is none."""
import warnings
from typing import Any
from unittest.mock import AsyncMock, patch

from creto import Client, NodeWarning, OutcomeOpen, StaleWarning
from mock_node import KEY, PUT, STALE, STATUS, problem, record, sign
from test_contexts import CHAIN, ContextTest, member
from test_writes import item, results

TX = sign()
HONEST = member(results(item(TX, commit_index=6), get=record("x")))
DENYING = member(problem(401, "unauthorized"))


class QuorumTest(ContextTest):
    def open(self, *answers: Any, **options: Any) -> Client:
        super().open(*answers, **options)
        return self.enterContext(Client(context="trade"))

    def count_requests(self, part: str) -> int:
        return sum(part in path for node in self.nodes for path, _, _ in node.seen)


@patch("creto._http.Clock.is_late", lambda self: False)
@patch("creto._reading.Reading.patience", lambda self: 60)
class PromptNodes(QuorumTest):
    def test_a_read_and_a_write_ask_three_of_four_nodes_once(self) -> None:
        client = self.open(*[HONEST] * 4)
        client.get("a")
        self.assertEqual(self.count_requests("/v1/state/a"), 3)
        client.submit(TX)
        self.assertEqual(self.count_requests("/v1/transactions"), 3)

    def test_the_look_ups_of_a_signature_ask_two_nodes(self) -> None:
        def serve(request: Any) -> Any:
            is_status = "status" in request.path
            return (200, {**STATUS, "genesis_id": CHAIN}, {}) if is_status else problem(404, "no-such-key")(request)

        self.open(*[member(serve)] * 4).sign(KEY, [{**PUT, "key": "a/b"}])
        self.assertEqual([len(node.seen) for node in self.nodes[2:]], [1, 1])  # the check of the validators

    def test_tokens_for_half_of_the_nodes_cause_one_warning_and_a_pause(self) -> None:
        client = self.open(HONEST, HONEST, DENYING, DENYING)
        with patch("creto._quorum.time") as clock:
            for now, requests in (0, 4), (0.9, 6), (1, 10), (2.9, 12):
                clock.monotonic.return_value = now
                self.assertEqual((client.get("a")["value"], self.count_requests("/v1/state/a")), ("x", requests))
            self.assert_warned("may be stale")
            for answer in HONEST, DENYING:
                clock.monotonic.return_value = 3
                self.nodes[2].answer = answer
                client.get("a")
            self.assert_warned("may be stale")

    def test_nodes_that_are_cut_off_cause_the_same_kind_of_warning(self) -> None:
        def cut_off(request: Any) -> Any:
            status, body, headers = HONEST(request)
            return status, body, {**headers, **STALE}

        client = self.open(cut_off, cut_off, DENYING, DENYING)
        warnings.simplefilter("error", NodeWarning)
        self.assertRaisesRegex(StaleWarning, "cut-off", client.get, "a")

    def test_a_warning_after_the_submission_leaves_the_outcome_open(self) -> None:
        client = self.open(HONEST, HONEST, DENYING, DENYING)
        warnings.simplefilter("error", NodeWarning)
        with patch("creto._core.Core.sign", AsyncMock(return_value=TX)), \
                patch("creto._core.Core.submit_all", AsyncMock(return_value=[{"state": "rejected"}])):
            self.assertRaises(OutcomeOpen, client.put, KEY, "b", "x", once="a")

    def test_a_follower_refuses_an_empty_position(self) -> None:
        for position in "", b"", 0:
            self.assertRaises(ValueError, self.open(*[HONEST] * 4).changes, "a/", after=position)

    def test_a_program_can_refuse_stale_values_and_still_gets_its_outcome(self) -> None:
        client = self.open(HONEST, HONEST, DENYING, DENYING)
        warnings.simplefilter("error", NodeWarning)
        for _ in range(2):
            self.assertRaises(StaleWarning, client.get, "a")
        with self.assertLogs("creto") as logs:
            self.assertEqual([client.submit(TX)["state"] for _ in range(2)], ["final"] * 2)
        self.assertEqual(["may not see it yet" in line for line in logs.output], [True])

    def test_an_outcome_waits_for_a_lagging_node(self) -> None:
        def lagging(request: Any) -> Any:
            is_there = len(self.nodes[2].seen) > 3
            return (HONEST if is_there else member(results({"id": TX.id, "state": "received"})))(request)

        with self.assertNoLogs("creto"):
            self.open(HONEST, HONEST, lagging, DENYING).submit(TX)
        self.assertGreater(len(self.nodes[2].seen), 3)


class SlowNodes(QuorumTest):
    def test_a_node_that_trickles_or_is_silent_is_replaced(self) -> None:
        for slow in self.hang, self.trickle:
            self.assertEqual(self.open(member(slow), *[HONEST] * 3).get("a")["value"], "x")
        self.assertFalse(self.has_trickled_to_the_end)

    @patch("creto._delivery.QUORUM_SECONDS", 0.1)
    @patch("creto._reading.QUORUM_SECONDS", 0.1)
    def test_two_silent_nodes_block_neither_an_outcome_nor_a_read(self) -> None:
        client = self.open(HONEST, HONEST, *[member(self.hang)] * 2)
        self.assertEqual(client.get("a")["value"], "x")
        self.assert_warned("may be stale")
        client._core.nodes.quorum.note_reached()
        with self.assertLogs("creto"):
            self.assertEqual(client.submit(TX)["state"], "final")
