# SPDX-License-Identifier: Apache-2.0
"""Which events count."""
import asyncio
import threading
import time
from itertools import islice
from unittest.mock import patch

from creto import AsyncClient, NodeError
from mock_node import STALE, NodeTest, problem


def ledger(*commits, height=9, present=None, headers=None, text="true"):
    """A node with one event in each of these commits."""
    def answer(request):
        if "after" not in request.query:
            return 200, {"events": [], "next": f"{present or height}.999999999", "era": 0}, headers or {}
        after = int(request.query["after"].split(".")[0])
        events = [{"id": f"{commit}.0", "event": "transaction", "data": {"commit_index": commit, "id": text}}
                  for commit in commits if commit > after]
        return 200, {"events": events, "next": f"{max(height, after)}.999999999", "era": 0}, headers or {}
    return answer


def after_failures(count, failure, then):
    answers = [failure] * count
    return lambda request: (answers.pop() if answers else then)(request)


class Events(NodeTest):
    def take(self, client, count, after="0.0"):
        stop = threading.Event()
        timer = threading.Timer(10, stop.set)
        timer.start()
        self.addCleanup(timer.cancel)
        return [(event["commit_index"], event["id"]) for event in islice(client.events(after=after, stop=stop), count)]

    def test_one_node_can_neither_invent_nor_hide_nor_change_an_event(self):
        for liar in ledger(2, 3, 5), ledger(5), ledger(height=10 ** 9), ledger(3, 5, text="false"):
            for place in range(3):
                answers = [ledger(3, 5)] * 2
                answers.insert(place, liar)
                self.assertEqual(self.take(self.client(*answers), 2), [(3, "true"), (5, "true")])

    def test_nodes_that_were_late_are_asked_before_one_node_is_believed(self) -> None:
        client = self.client(ledger(2, 3), lambda request: None, ledger(3), ledger(3))
        for peer in client._core.nodes.all[2:]:
            peer.late_until = time.monotonic() + 60
        self.assertEqual(self.take(client, 1), [(3, "true")])

    @patch("creto._events.WAIT_SECONDS", 0)
    @patch("creto._http.PATIENCE", 2)
    def test_one_of_two_nodes_that_trickles_is_dropped_like_one_that_hangs(self) -> None:
        client = self.client(self.trickle, after_failures(1, ledger(height=1), ledger(3)))
        self.assertEqual(self.take(client, 1), [(3, "true")])
        self.assertFalse(self.has_trickled_to_the_end)
        self.assertTrue(client._core.nodes.all[0].late_until)
        self.assert_warned("too few")

    @patch("creto._events.Round.patience", lambda self: 0)
    def test_the_faster_of_two_nodes_cannot_hide_an_event(self) -> None:
        def slow(request):
            time.sleep(0.2)
            return ledger(3, 5)(request)

        self.assertEqual(self.take(self.client(ledger(5), slow), 2), [(3, "true"), (5, "true")])
        self.assert_warned("too few")

    def test_idle_rounds_keep_their_distance_although_the_only_node_claims_to_have_more(self):
        def liar(request):
            if len(self.nodes[0].seen) == 5:
                stop.set()
            return 200, {"events": [], "next": "9", "era": 0, "more": True}, {}

        stop, started = threading.Event(), time.monotonic()
        self.assertEqual(list(self.client(liar).events(after="9", stop=stop)), [])
        self.assertGreaterEqual(time.monotonic() - started, 0.3)

    def test_agree_needs_more_nodes(self):
        client = self.client(*[ledger(2, 3)] * 2, *[ledger(3)] * 3, agree=3)
        self.assertEqual(self.take(client, 1), [(3, "true")])

    def test_events_begin_at_the_middle_height(self):
        client = self.client(*[ledger(3, 5, 8, present=present) for present in (1, 7, 4)])
        self.assertEqual(self.take(client, 1, None), [(5, "true")])

    def test_the_position_is_taken_at_the_call(self):
        events = self.client(ledger(height=4)).events()
        self.nodes[0].answer = ledger(3, 5, 10, height=10)
        self.assertEqual(next(events)["event_id"], "5.0.0")

    def test_the_word_of_one_node_comes_with_one_warning(self):
        client = self.client(problem(410, "pruned", "unknown"),
                             after_failures(2, ledger(3, height=3), ledger(3, 5)))
        self.assertEqual(self.take(client, 2), [(3, "true"), (5, "true")])
        self.assert_warned("too few")

    def test_only_stale_nodes_give_one_warning(self):
        client = self.client(after_failures(3, ledger(height=1, headers=STALE), ledger(3)))
        self.assertEqual(self.take(client, 1), [(3, "true")])
        self.assert_warned("cut-off")

    def test_it_waits_while_a_node_fetches_its_history(self):
        client = self.client(after_failures(2, problem(503, "unavailable", "unknown"), ledger(3)))
        self.assertEqual(self.take(client, 1), [(3, "true")])
        self.assert_warned("no node serves")

    def test_it_ends_when_most_nodes_refuse(self):
        client = self.client(problem(410, "pruned"), problem(410, "pruned"), lambda request: None)
        self.assertRaisesRegex(NodeError, "410", self.take, client, 1)

    def test_a_recovery_needs_two_nodes_and_names_the_kept_commit(self):
        def recovered(request):
            if request.query["after"].count(".") == 2:
                return problem(409, "recovered", kept_commit=2)(request)
            return 200, {"events": [], "next": "9.0", "era": 10 ** 9}, {}
        self.assertEqual(self.take(self.client(recovered, ledger(3), ledger(3)), 1, "1.0.0"), [(3, "true")])
        with self.assertRaises(NodeError) as caught:
            self.take(self.client(recovered, recovered, ledger(3, headers=STALE)), 1, "1.0.0")
        self.assertEqual((caught.exception.result, caught.exception.kept_commit), ("recovered", 2))

    def test_one_recovery_of_three_ends_no_follower_beside_stale_nodes(self) -> None:
        recovered, stale = problem(409, "recovered", kept_commit=0), ledger(3, headers=STALE)
        self.assertEqual(self.take(self.client(recovered, stale, stale), 1, "1.0.0"), [(3, "true")])
        self.assert_warned("cut-off")
        returns = after_failures(1, lambda request: None, stale)
        self.assertEqual(self.take(self.client(recovered, stale, returns), 1, "1.0.0"), [(3, "true")])
        self.assert_warned("waits", "cut-off")

    def test_an_empty_filter_is_refused(self):
        for name in "account", "prefix", "type":
            self.assertRaisesRegex(ValueError, name, self.client(ledger()).events, **{name: []})

    def test_another_thread_stops_a_request_that_waits(self):
        async def follow(stop):
            async with AsyncClient(self.serve(self.hang).url) as client:
                return [event async for event in await client.events(after="0", stop=stop)]

        for call in (lambda stop: list(self.client(self.hang).events(after="0", stop=stop)),
                     lambda stop: asyncio.run(follow(stop))):
            stop, started = threading.Event(), time.monotonic()
            threading.Timer(0.4, stop.set).start()
            self.assertEqual(call(stop), [])
            self.assertLess(time.monotonic() - started, 4)
