# SPDX-License-Identifier: Apache-2.0
"""What the guard asks, and what it does without an answer. tests/sealing tries its rule."""
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch
from urllib.parse import unquote, urlsplit

from creto import Client, NodeError, OutcomeOpen, SealError
from mock_node import KEY, STATUS, NodeTest, problem, sign


def put(key: str, value: str = "price") -> dict[str, str]:
    return {"op": "put", "key": key, "value": value}


TX = sign([put("d/1")])
FINAL = {"id": TX.id, "state": "final", "result": "ok", "commit_index": 3, "position": 0}
SEALED = {"state/d/.seal": {"key": "d/.seal", "value": "CSH1", "owner": KEY.account, "version": 1}}
USUAL = {"node/status": STATUS, "transactions": {"results": [FINAL]}, "seals": problem(404, "no-such-resource")}
PLANTED = {"state/d/.seal": SEALED["state/d/.seal"] | {"owner": "ab" * 32},
           "prefixes/d/": problem(404, "no-such-prefix")}
CIPHERTEXT = {"key": "d/sealed", "value": "age-encryption.org/v1\n", "owner": KEY.account, "version": 1}


class Guard(NodeTest):
    def start(self, answers: dict[str, Any], **options: Any) -> Client:
        """`answers` has the replies by path. The guard's clock is `self.now`."""
        def answer(request: Any) -> Any:
            name = unquote(urlsplit(request.path).path).removeprefix("/v1/")
            if name != "node/status":
                self.asked.append(name)
            reply = (USUAL | answers).get(name, problem(404, "no-such-key"))
            return reply(request) if callable(reply) else (200, reply, {})

        self.asked, self.now = [], 0.0
        for module in "guard", "survey":
            self.enterContext(patch(f"creto._seal_{module}.time", SimpleNamespace(monotonic=lambda: self.now)))
        return self.client(answer, **options)

    def test_the_writes_of_one_second_share_a_question(self) -> None:
        client = self.start(answers := {})
        for key in "d/1", "d/2", "flat":
            client.sign(KEY, [put(key)])
        self.assertEqual(self.asked, ["state/d/.seal"])
        answers |= SEALED
        self.now += 1.001
        self.assertRaisesRegex(SealError, "not-sealed", client.sign, KEY, [put("d/3")])

    def test_many_names_take_one_question_or_one_each_at_an_older_node(self) -> None:
        for seals, count in ({"seals": {"present": [3]}}, 2), ({}, 6):
            self.assertRaises(SealError, self.start(SEALED | seals).sign, KEY, [put(f"{name}/1") for name in "abcde"])
            self.assertEqual(len(self.asked), count)

    def test_without_an_answer_nothing_is_sent_and_stored_bytes_stay_open(self) -> None:
        client = self.start({"state/d/.seal": problem(503, "unavailable", "unknown")}, timeout=0.05)
        self.assertRaises(NodeError, client.sign, KEY, [put("d/1")])
        with patch("creto._writer_core.find_bytes_max", return_value=50_000), client.writer(KEY) as writer:
            self.assertEqual(writer.put("d/1", "price").exception().status, 503)
        self.assertRaises(OutcomeOpen, client.submit, TX)
        self.assertNotIn("transactions", self.asked)

    def test_a_retry_gets_the_outcome_of_a_transaction_from_before_the_collection(self) -> None:
        self.assertEqual(self.start(SEALED | {f"transactions/{TX.id}": FINAL}).submit(TX)["state"], "final")

    def test_a_head_that_is_put_alone_gets_a_warning(self) -> None:
        self.start(SEALED).sign(KEY, [put("d/.seal", "CSH1")])
        self.assert_warned("damages-collection")

    def test_without_an_index_only_own_plain_records_change(self) -> None:
        client = self.start(PLANTED | {"state": problem(404, "not-indexed", "unknown"), "state/d/sealed": CIPHERTEXT,
                                       "state/d/plain": CIPHERTEXT | {"key": "d/plain", "value": ""}})
        client.sign(KEY, [put("d/plain")])
        for key in "d/sealed", "d/new":
            self.assertRaises(NodeError, client.sign, KEY, [put(key)])

    def test_gifts_are_left_out_by_the_node_or_else_by_the_client(self) -> None:
        def list_records(request: Any) -> Any:
            if is_old and "writer=" in request.path:
                return problem(400, "malformed")(request)
            if ("cursor=" if is_old else "writer=") in request.path:
                return 200, {"commit_index": 1, "records": [CIPHERTEXT]}, {}
            return 200, {"commit_index": 1, "records": [], "next": "1.61.."}, {}

        for is_old in False, True:
            self.assertRaises(SealError, self.start(PLANTED | {"state": list_records}).sign, KEY, [put("d/1")])

    def test_an_unguarded_client_asks_nothing(self) -> None:
        self.start(SEALED, unguarded=True).submit(TX)
        self.assertEqual(set(self.asked), {"transactions"})
