# SPDX-License-Identifier: Apache-2.0
"""Proposed heads and lists of grants, from nodes that a test scripts."""
from typing import Any
from unittest.mock import patch

from creto import NodeError, SealError
from creto._age import encrypt, read_recipient
from creto._http import Request
from creto._transport import run
from creto._seal_formats import Head, HeadReader, Pins
from creto._seal_generations import Generations
from creto._seal_source import Source
from creto._search import ask_all
from creto.sealed import Identity
from mock_node import GENESIS, KEY, NodeTest, problem, sign

ANN, BOB, EVE, GROUP = (digit * 64 for digit in "abef")
IDENTITY = Identity()
HEAD = Head(0, 1, bytes(32), read_recipient(IDENTITY.recipient), [])


def without_records(*nodes: Any) -> list[Any]:
    def wrap(node: Any) -> Any:
        return lambda request: (problem(404, "no-such-key") if "/v1/state/" in request.path else node)(request)
    return [wrap(node) for node in nodes]


def says(answer: Any) -> Any:
    status = {"genesis_id": GENESIS, "ready": True, "commit_index": 1}
    return lambda request: (200, status if request.path == "/v1/node/status" else answer, {})


@patch("creto._http.Clock.is_late", lambda self: False)
class SealedNodes(NodeTest):
    def test_a_head_is_approved_only_if_its_proposer_or_group_reads_whatever_one_node_says(self) -> None:
        def approve(reader: str, proposer: str, lie: Any = None, withdraw: bool = False) -> None:
            head = HEAD._replace(readers=[HeadReader(account, EVE, 1) for account in (ANN, reader)])
            tx = sign([{"op": "put", "key": "d/.seal", "value": head.encode()}], account=GROUP)
            truth = {"id": tx.id, "state": "open", "proposer": proposer, "transaction": tx.bytes[:-2423].hex()}
            liar = says(lie(truth)) if lie else problem(404, "no-such-proposal")
            self.client(*without_records(liar, says(truth), says(truth))).approve(KEY, tx.id, withdraw=withdraw)

        approve(BOB, BOB)
        approve(GROUP, EVE)
        approve(BOB, EVE, withdraw=True)
        for lie in (None, lambda truth: truth | {"proposer": ANN},
                    lambda truth: {"id": truth["id"], "state": "open", "operations": []}):
            self.assertRaisesRegex(SealError, "^not-reader", approve, BOB, EVE, lie)

    def test_a_head_is_checked_through_nested_groups(self) -> None:
        known: dict[str, Any] = {GROUP: {"id": GROUP, "balance": 0, "members": []}, "status": {}}

        def store(proposer: str, *operations: Any) -> str:
            tx = sign(operations, account=GROUP)
            known[tx.id] = {"id": tx.id, "state": "open", "proposer": proposer, "transaction": tx.bytes[:-2423].hex()}
            return str(tx.id)

        def honest(request: Any) -> Any:
            name = request.path.split("/")[-1]
            return (says(known[name]) if name in known else problem(404, "no-such-proposal"))(request)

        def liar(request: Any) -> Any:
            empty = says({"id": request.path[-64:], "state": "open", "operations": []})
            return (empty if "proposals" in request.path else honest)(request)

        def approval(proposal: str, withdraw: bool = False) -> Any:
            return {"op": "approve", "proposal": proposal, "withdraw": withdraw}

        def inner(proposal: str) -> Any:
            return {"op": "propose", "transaction": known[proposal]["transaction"]}

        put = {"op": "put", "key": "d/.seal", "value": HEAD._replace(readers=[HeadReader(ANN, EVE, 1)]).encode()}
        client, good, bad = self.client(*without_records(liar, honest, honest)), store(ANN, put), store(EVE, put)
        client.approve(KEY, store(EVE, approval(good), approval(bad, True)))
        client.approve(KEY, store(ANN, inner(good)))
        client.propose(KEY, GROUP, [approval(good)])
        nested = store(ANN, approval(good), approval(bad))
        for refused in nested, store(ANN, approval(nested)), store(ANN, inner(nested)), store(EVE, inner(bad)):
            self.assertRaisesRegex(SealError, "^not-reader", client.approve, KEY, refused)
        self.assertRaisesRegex(SealError, "^not-reader", client.propose, KEY, GROUP, [approval(bad)])
        self.assertRaises(NodeError, client.approve, KEY, store(ANN, approval(EVE)))

    def test_a_grant_is_found_behind_70_pages_of_false_ones_also_beside_a_liar(self) -> None:
        def grants_at(last: int) -> Any:
            def answer(request: Any) -> Any:
                n = int(request.query.get("cursor", "1.0")[2:])
                record = {"key": f"{pins.prefix_of_grants(IDENTITY.key_hash)}1/{1000 + n}", "version": 1,
                          "value": {"hex": grant.hex()} if n == last else ""}
                return 200, {"commit_index": 1, "records": [record]} | ({} if n == last else {"next": f"1.{n + 1}"}), {}
            return answer

        pins, grant = Pins(GENESIS, "d", GROUP), encrypt(HEAD.recipient, IDENTITY.to_file().encode())
        hides, endless = says({"commit_index": 1, "records": []}), grants_at(-1)
        for answers in [grants_at(70)], [hides, grants_at(17), grants_at(17)], [endless, grants_at(0)]:
            generations = Generations(Source(self.client(*answers)._core), pins, [IDENTITY])
            self.assertEqual(len(run(generations.find(HEAD))), 1)


@patch("creto._seal_source.WAIT_SECONDS", 0)
class Trickling(NodeTest):
    def count_lists(self, *answers: Any) -> int:
        self.source = Source(self.client(self.trickle, *answers)._core)
        lists = run(self.source.lists("keys/"))
        self.assertFalse(self.has_trickled_to_the_end)
        return len(lists)

    def test_another_node_takes_the_place_of_one_that_trickles(self) -> None:
        self.assertEqual(self.count_lists(*[says({"commit_index": 1, "records": []})] * 2), 2)
        self.assertGreater(self.source.nodes.all[0].demoted_until, 0)

    @patch("creto._http.PATIENCE", 2)
    def test_one_of_two_nodes_that_trickles_is_dropped_like_one_that_hangs(self) -> None:
        self.assertEqual(self.count_lists(says({"commit_index": 1, "records": []})), 1)

    def test_the_keys_of_cosigners_do_not_wait_for_a_node_that_trickles(self) -> None:
        nodes = self.client(self.trickle, *[says({"cosigners": []})] * 2)._core.nodes
        run(ask_all(nodes, lambda peer: nodes.ask(peer, Request("/v1/cosigners"), len)))
        self.assertFalse(self.has_trickled_to_the_end)
