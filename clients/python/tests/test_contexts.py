# SPDX-License-Identifier: Apache-2.0
"""Network files and stored contexts."""
import copy
import json
import os
import tempfile
from pathlib import Path
from typing import Any
from unittest.mock import patch

from creto import Client, NodeError, OutcomeOpen, Trust
from creto._context import Context
from mock_node import KEY, STALE, NodeTest, problem, record, sign
from test_reads import down
from test_shapes import spoil
from test_writes import item, results

VECTORS = json.loads((Path(__file__).parents[3] / "tests/vectors/contexts.json").read_text())
FILE = VECTORS["file"]
CHAIN, SHOP = FILE["trust"]["genesis_id"], "77" * 32


def member(answer: Any, epoch: int = 1, changes: Any = ()) -> Any:
    """A node of the chain of the vectors, which proves nothing."""
    def serve(request: Any) -> Any:
        if request.path.startswith("/v1/committees"):
            said = 200, {"changes": list(changes), "through": epoch}
        elif any(word in request.path for word in ("epochs", "cosigners", "receipt")):
            said = problem(410, "pruned")(request)
        else:
            said = answer(request)
        return said and (*said[:2], {"Creto-Chain": CHAIN[:16], "Creto-Commit": 5, "Creto-Epoch": epoch})
    return serve


class ContextTest(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(patch.dict(os.environ, XDG_DATA_HOME=str(self.home)))
        self.folder = self.home / "creto/contexts/trade"
        self.folder.mkdir(parents=True)

    def open(self, *answers: Any, stakes: Any = (1, 1, 1, 1), **local: Any) -> Client:
        file, self.nodes = copy.deepcopy(FILE), [self.serve(answer) for answer in answers]
        file["nodes"] = [{"name": name, "url": node.url} for name, node in zip("abcd", self.nodes)]
        committee = file["trust"]["committees"][-1]
        committee["stakes"] = dict(zip(committee["stakes"], stakes))
        (self.folder / "network.json").write_text(json.dumps(file))
        (self.folder / "local.json").write_text(json.dumps(local))
        return self.enterContext(Client(context="trade", timeout=1))


@patch("creto._http.PATIENCE", 60)
class SlowNodes(ContextTest):
    has_hung_to_the_end = False

    def hang(self, request: Any) -> None:
        self.has_hung_to_the_end = not self.ended.wait(15)

    def test_the_timeout_of_a_write_covers_the_check_of_the_validators(self) -> None:
        tx = sign()
        self.assertRaises(OutcomeOpen, self.open(self.hang, down, member(results(item(tx)))).submit, tx)
        self.assertFalse(self.has_hung_to_the_end)

    def test_the_timeout_of_a_write_covers_the_search_for_a_receipt(self) -> None:
        def hangs_on_receipts(request: Any) -> Any:
            return (self.hang if "receipt" in request.path else member(down))(request)

        tx = sign()
        self.assertRaises(OutcomeOpen, self.open(hangs_on_receipts, down, member(results(item(tx)))).submit, tx)
        self.assertFalse(self.has_hung_to_the_end)

    def test_two_validators_suffice_beside_one_that_is_slow_and_one_that_is_down(self) -> None:
        for slow in self.hang, self.trickle:
            self.assertEqual(self.open(slow, down, *[member(record("x"))] * 2).get("a")["value"], "x")
            self.assert_warned("may be stale")
        self.assertEqual((self.has_hung_to_the_end, self.has_trickled_to_the_end), (False, False))


@patch("creto._http.Clock.is_late", lambda self: False)
@patch("creto._reading.Reading.patience", lambda self: 60)
class Contexts(ContextTest):
    def test_a_damaged_file_names_its_member(self) -> None:
        for bad in VECTORS["bad"]:
            file = spoil(FILE, ".".join(map(str, bad["path"])), *([bad["value"]] if "value" in bad else []))
            with self.subTest(bad), self.assertRaises(ValueError) as caught:
                Context(json.dumps(file))
            self.assertIn(f'"{bad["member"]}"', str(caught.exception))

    def test_a_file_survives_mail_and_editors(self) -> None:
        path = self.home / "network.json"
        path.write_bytes(json.dumps(FILE, indent="\u00a0").replace("\n", "\r\n").encode("utf-16"))
        for place in path, str(path), path.read_bytes():
            self.assertEqual(Client(context=place).genesis_id(), CHAIN)

    def test_the_shared_weights(self) -> None:
        for vector in VECTORS["weights"]:
            trust = Trust(json.dumps({**FILE["trust"], "committees": FILE["trust"]["committees"] + vector["later"]}))
            file = {**FILE, "nodes": vector.get("nodes", FILE["nodes"])}
            nodes = Client(context=json.dumps(file), trust=trust)._core.nodes
            self.assertEqual(([peer.weight for peer in nodes.all], nodes.needed, nodes.is_narrow),
                             (vector["weights"], vector["needed"], vector["narrow"]), vector["name"])

    def test_stakes_count_and_too_few_answers_fail(self) -> None:
        lie, truth, tx = member(record("lie")), member(record("x")), sign()
        self.assertEqual(self.open(lie, lie, truth, truth, stakes=(1, 1, 4, 4)).get("a")["value"], "x")
        self.assertRaisesRegex(NodeError, "too few.*no URL of d", self.open(truth, down, down).get, "a")
        self.assertRaises(OutcomeOpen, self.open(member(results(item(tx))), down, down).submit, tx)
        self.assertRaisesRegex(NodeError, "--trusted", self.open(*[member(record("x"), 10 ** 9 + 1)] * 4).get, "a")

    def test_a_node_that_is_not_back_yet_hides_no_recovery(self) -> None:
        for late in (down, problem(503, "unavailable"), member(record("abandoned"))):
            with self.assertRaisesRegex(NodeError, "context update --trusted") as caught:
                self.open(late, *[member(record("x"), 10 ** 9 + 1)] * 3).get("k")
            self.assertEqual(caught.exception.result, "recovered")

    def test_a_recovery_ends_a_follower(self) -> None:
        client = self.open(*[member(record("x"), 10 ** 9 + 1)] * 4)
        with self.assertRaisesRegex(NodeError, "--trusted") as caught:
            next(client.events(after="1.0.0"))
        self.assertEqual(caught.exception.result, "recovered")

    def test_more_than_two_thirds_rule_out_a_change(self) -> None:
        def stale(request: Any) -> Any:
            status, body, headers = honest(request)
            return status, body, headers | STALE

        honest = member(record("x"))
        for last in honest, stale, down:
            self.open(member(record("x"), 3, [2]), honest, honest, last)
            self.enterContext(Client(context="trade")).get("a")
            self.assertEqual(any("epochs" in path for path, _, _ in self.nodes[0].seen), last is not honest)

    def test_all_nodes_are_asked_for_changes_every_30_seconds(self) -> None:
        client = self.open(*[member(record("x"))] * 4)
        with patch("creto._keeper.time") as clock:
            for now, checks in (1, 1), (30, 1), (32, 2):
                clock.monotonic.return_value = now
                client.get("a")
                self.assertEqual(len(self.nodes[3].seen), checks)

    def test_invented_changes_cost_few_requests(self) -> None:
        self.open(member(record("x"), 5000, range(2, 5000)), *[member(record("x"))] * 2, down)
        self.assertEqual(self.enterContext(Client(context="trade")).get("a")["value"], "x")
        self.assertLess(len(self.nodes[1].seen), 20)

    @patch("creto._trust_update.DOUBT_SECONDS", 0)
    def test_an_invented_gap_has_little_time_and_causes_a_pause(self) -> None:
        def liar(request: Any) -> Any:
            status, body, headers = member(record("x"), 900, [800])(request)
            if "state" in request.path:
                return status, body, headers
            return status, {**body, "next_epoch": 801}, {**headers, "Creto-Epoch": 1}
        self.open(liar, *[member(record("x"))] * 2, down)
        client = self.enterContext(Client(context="trade"))
        with patch("creto._keeper.time") as clock:
            clock.monotonic.return_value = 1
            self.assertEqual([client.get("a")["value"] for _ in range(8)], ["x"] * 8)
        self.assertLess(len(self.nodes[1].seen), 20)

    def test_one_node_names_no_kept_commit_to_an_outdated_context(self) -> None:
        client = self.open(member(problem(409, "recovered", kept_commit=5)), *[member(record("x"), 10 ** 9 + 1)] * 3)
        self.assertRaisesRegex(NodeError, "--trusted", next, client.events(after="9.0.0"))

    def test_the_own_node_is_believed_and_names_stand_for_ids(self) -> None:
        client = self.open(down, member(record("x")), down, own="b", names={"shop": SHOP})
        self.assertEqual((client.get("a")["value"], self.nodes[0].seen), ("x", []))
        tx = client.sign(KEY, [{"op": "transfer", "to": "shop", "amount": 1}], valid_until=9)
        self.assertEqual(tx.operations[0]["to"], SHOP)

    def test_one_foreign_node_needs_receipts(self) -> None:
        tx = sign()
        client = self.open(member(results(item(tx), get=record("x"))))
        self.assertRaises(NodeError, client.get, "a")
        self.assertRaises(OutcomeOpen, client.submit, tx)
        client.read("/v1/state/a")
        self.assert_warned("not confirmed")
