# SPDX-License-Identifier: Apache-2.0
"""Which answers count for a read."""
from itertools import count
from typing import Any
from unittest.mock import patch

from creto import NodeError, NodeWarning
from mock_node import GENESIS, KEY, PUT, STALE, NodeTest, lists, problem, record, sign


def status(commit, genesis=GENESIS, other=None):
    def answer(request):
        headers = {"Creto-Chain": genesis[:16]}
        if request.path != "/v1/node/status":
            return *other(request)[:2], headers
        return 200, {"genesis_id": genesis, "ready": True, "commit_index": commit, "tx_ttl_max": 65536}, headers
    return answer


def down(request):
    return None


class Reads(NodeTest):
    def test_a_page_must_have_the_prefix_that_its_cursor_names(self) -> None:
        client = self.client(lists(5))
        self.assertEqual(client.read("/v1/state?cursor=5.62.62.")["records"][0]["key"], "b")
        self.assertRaisesRegex(NodeError, "something else", client.read, "/v1/state?cursor=5.6161.61.")

    def test_the_404_of_a_proxy_is_no_absence(self):
        for page in b"<html>404</html>", b'{"result": "no-such-key", "outcome": "definite"}':
            self.assertRaisesRegex(NodeError, "proxy", self.client(lambda request: (404, page, {})).get, "a")
            self.assertEqual(self.client(lambda request: (404, page, {}), record("new")).get("a")["value"], "new")
        self.assertIsNone(self.client(problem(404, "no-such-key"), record("new")).get("a"))

    def test_one_archive_extends_a_pruned_history(self):
        def node(*versions, **more):
            items = [{"version": version, "deleted": True, "transaction": GENESIS} for version in versions]
            return lambda request: (200, {"key": "a", "versions": items, **more}, {})

        with patch("creto._reading.Reading.patience", lambda self: 60), self.assertWarns(NodeWarning):
            client = self.client(node(7, 1), node(7, first_commit=5), node(7, first_commit=5))
            for _ in range(2):
                self.assertEqual([each["version"] for each in client.history("a")], [7, 1])

    @patch("creto._http.Clock.is_late", lambda self: False)
    @patch("creto._reading.Reading.patience", lambda self: 60)
    def test_one_archive_adds_the_time_of_a_record_and_nothing_else(self) -> None:
        def node(value: str, **more: int) -> Any:
            return lambda request: (200, {"key": "a", "value": value, "owner": GENESIS, "version": 1, **more}, {})

        client = self.client(node("x", timestamp_ms=7), node("x"), node("x"))
        self.assertEqual([each.get("timestamp_ms") for each in (client.get("a"), client.read("/v1/state/a"))], [7, 7])
        self.assert_warned("not confirmed", "not confirmed")
        for value, agree in ("lie", 1), ("x", 2):
            client = self.client(node(value, timestamp_ms=7), node("x"), node("x"), agree=agree)
            self.assertNotIn("timestamp_ms", client.get("a"))

    def test_a_history_passes_a_gap_only_on_request(self):
        gap = {"first_commit": 5, "last_commit": 6, "cursor": "5"}
        pruned = {"type": "urn:creto:problem:pruned", "status": 410, "gap": gap}

        def page(version, **more):
            return {"key": "a", "versions": [{"version": version, "deleted": True, "transaction": GENESIS}], **more}

        def node(code, first):
            return self.client(lambda request: (200, page(1), {}) if "cursor=5" in request.path else (code, first, {}))

        def walk(client):
            seen = []
            for each in client.history("a", on_gap=lambda *commits: seen.append(commits)):
                seen.append(each["version"])
            return seen

        self.assertEqual(walk(node(200, page(7, gap=gap))), [7, (5, 6), 1])
        self.assertEqual(walk(node(410, pruned)), [(5, 6), 1])
        self.assertRaises(NodeError, list, node(410, pruned).history("a"))
        self.assertRaisesRegex(NodeError, "malformed gap", walk, self.client(lambda request: (410, pruned, {})))
        self.assertEqual(len(list(node(200, page(7, gap=gap)).history("a"))), 1)
        self.assert_warned("commits 5 to 6")

    def test_an_answer_about_another_key_is_passed_over(self):
        self.assertEqual(self.client(record("other", key="b"), record("own")).get("a")["value"], "own")

    def test_a_raw_list_has_only_keys_with_its_prefix(self) -> None:
        client = self.client(lists(5))
        self.assertRaisesRegex(NodeError, "something else", client.read, "/v1/state?limit=1&prefix=b")
        for query in "", "?prefix=%61", "?prefix=a#b":
            self.assertEqual(client.read("/v1/state" + query)["records"][0]["key"], "a")

    def test_the_second_of_two_nodes_overtakes_one_that_trickles(self) -> None:
        client = self.client(self.trickle, record("x"))
        self.assertEqual(client.get("a")["value"], "x")
        self.assertFalse(self.has_trickled_to_the_end)
        self.assertEqual(client._core.nodes.in_turn()[0].url, self.nodes[1].url)

    def test_a_key_travels_where_no_proxy_changes_it(self):
        client = self.client(problem(404, "no-such-key"))
        for key in "a/b", "a//b", "a/../b", "a\\":
            client.get(key, at=3)
        self.assertEqual([path.removeprefix("/v1/state/") for path, _, _ in self.nodes[0].seen],
                         ["a%2Fb?at=3", "a%2F%2Fb?key=a%2F%2Fb&at=3", "?key=a%2F..%2Fb&at=3", "?key=a%5C&at=3"])

    def test_one_node_of_three_neither_raises_nor_lowers_the_height(self):
        for lie in 999_999, 0:
            client = self.client(status(lie), status(50_000), status(50_000))
            self.assertEqual(client.sign(KEY, [PUT]).valid_until_commit, 70_000)

    def test_a_stale_node_comes_last(self):
        for stale in (record("old", STALE), record("old", {"Creto-Level": "3"}),
                      problem(404, "no-such-key", "unknown", STALE)):
            client = self.client(stale, record("new"))
            self.assertEqual([client.get("a")["value"] for _ in range(2)], ["new", "new"])
            self.assertEqual(len(self.nodes[0].seen), 1)

    def test_each_stale_read_warns_at_the_callers_line(self):
        client = self.client(record("old", STALE), down)
        self.assertEqual([client.get("a")["value"] for _ in range(2)], ["old", "old"])
        self.assertEqual({each.filename for each in self.caught if each.category is NodeWarning}, {__file__})
        self.assert_warned("cut-off", "cut-off")
        self.assertIsNone(self.client(problem(404, "no-such-key", "unknown", STALE)).get("a"))
        self.assert_warned("cut-off")

    def test_the_warning_of_a_gateway_is_passed_on(self):
        self.client(record("x", {"Creto-Warning": "not confirmed"})).get("a")
        self.assert_warned("not confirmed")

    def test_two_nodes_name_the_chain(self):
        client = self.client(status(1, "cd" * 32, record("foreign")), *[status(1, other=record("own"))] * 2,
                             genesis_id="")
        self.assertEqual(client.get("a")["value"], "own")
        self.assertEqual(client.genesis_id(), GENESIS)

    def test_agree_overrules_a_liar(self):
        self.assertEqual(self.client(record("lie"), record("x"), record("x"), agree=2).get("a")["value"], "x")
        self.assertRaisesRegex(NodeError, "different", self.client(record("lie"), record("x"), down, agree=2).get, "a")
        self.assertEqual(self.client(record("x"), down, down, agree=2).get("a")["value"], "x")
        self.assert_warned("not confirmed")

    def test_two_of_three_nodes_suffice_for_signing_and_a_liar_cannot_raise_the_height(self):
        client = self.client(status(10 ** 9), down, status(5), agree=2)
        self.assertEqual(client.sign(KEY, [PUT]).valid_until_commit, 20_005)

    def test_a_client_id_without_valid_until_warns(self):
        client = self.client(status(5))
        client.sign(KEY, [PUT], client_id="00" * 16, valid_until=7)
        self.assert_warned()
        client.sign(KEY, [PUT], client_id="00" * 16)
        self.assert_warned("second payment")

    @patch("creto._http.PATIENCE", 1.2)
    def test_a_hung_node_costs_one_timeout(self):
        client = self.client(self.hang, record("x"), down, agree=2)
        for _ in range(3):
            client.get("a")
        self.assertEqual(len(self.nodes[0].seen), 1)
        self.assert_warned(*["not confirmed"] * 3)

    def test_one_node_cannot_report_a_failure_as_the_outcome(self):
        def says(state, result):
            return lambda request: (200, {"id": GENESIS, "state": state, "result": result, "commit_index": 4,
                                          "position": 0}, {})
        client = self.client(says("rejected", "overdraft"), says("final", "ok"), says("final", "ok"))
        self.assertEqual(client.outcome(GENESIS)["state"], "final")
        unknown = problem(404, "unknown-transaction", "unknown")
        for bad in says("rejected", "overdraft"), problem(503, "unavailable", "unknown"):
            self.assertIsNone(self.client(bad, unknown, unknown).outcome(GENESIS))

    def test_a_forged_proposal_is_passed_over(self):
        def shows(tx):
            proof = {"transaction": tx.bytes[:-2423].hex()} if tx else {}
            return lambda request: (200, {"id": true.id, "state": "open", "operations": [], **proof}, {})
        true = sign()
        self.assertEqual(self.client(shows(sign()), shows(None), shows(true)).proposal(true.id)["operations"], [PUT])
        self.assertRaisesRegex(NodeError, "forged", self.client(shows(sign())).proposal, true.id)
        self.client(shows(None)).proposal(true.id)
        self.assert_warned("proves")


@patch("creto._http.Clock.is_late", lambda self: False)
class ListsWithAgree(NodeTest):
    def assert_commit(self, commit: int, *answers: Any) -> None:
        records = self.client(*answers, agree=2).list()
        self.assertEqual([(each["value"], each["timestamp_ms"]) for each in records], [("first", 7), (str(commit), 7)])

    def test_a_false_commit_or_a_missing_time_is_overruled(self) -> None:
        for liar in (lists(99), lists(1), lists(5, lambda page: page.update(next="99.62..")),
                     lists(5, lambda page: page["records"][0].pop("timestamp_ms"))):
            self.assert_commit(5, liar, lists(5), lists(5))

    def test_a_page_keeps_the_commit_of_its_cursor(self) -> None:
        client = self.client(lists(5, lambda page: page.update(commit_index=6)), lists(6), lists(6), agree=2)
        self.assertEqual(client.read("/v1/state?cursor=5.62..")["commit_index"], 5)

    def test_a_node_that_lags_is_waited_for_also_one_of_version_0_3_0(self) -> None:
        def lags(request: Any) -> Any:
            return (problem(400, "malformed") if is_old and "at" in request.query else lists(next(commits)))(request)

        for is_old in False, True:
            commits = count(5, 2)
            self.assert_commit(8, lists(8), lags, down)
