# SPDX-License-Identifier: Apache-2.0
"""A mirror goes on while too few nodes answer, and checks their word later."""
import io
import sqlite3
import tempfile
import warnings
from contextlib import closing, redirect_stderr, redirect_stdout
from typing import Any
from unittest.mock import patch

from creto._events import parse_id
from creto._trust import ERA_EPOCHS
from creto.mirror import main
from mock_node import NodeTest, problem
from test_mirror import ALICE, commit, put
from test_reads import down, status


def ledger(values: str, pruned: int = 0, era: int = 0, **forged: Any) -> Any:
    """A node at which each commit writes the next of these letters to one record."""
    summary = {"transactions": 1}
    events = [{"id": f"{index}.{position}", "event": data.pop("event"),
               "data": data | (summary if position else forged)}
              for index, value in enumerate(values, 1) for position, data in enumerate(commit(index, put("k", value)))]

    def answer(request: Any) -> Any:
        index = int(request.query.get("at", request.query.get("from", len(values))))
        if request.path.startswith("/v1/state"):
            record = {"key": "k", "value": values[index - 1], "owner": ALICE, "version": index}
            return 200, {"commit_index": index, "records": [record]}, {}
        if request.path.startswith("/v1/commits"):
            hashes = dict.fromkeys(("digest", "effects_digest"), f"{index:064x}")
            return 200, {"commits": [{"index": index, "timestamp_ms": 0, **summary, **hashes}]}, {}
        after, _ = parse_id(request.query.get("after", str(index)))
        if after[0] < pruned:
            return problem(410, "pruned")(request)
        later = [event for event in events if parse_id(event["id"])[0] > after]
        return 200, {"events": later, "next": f"{index}.999999999", "era": era}, {}
    return status(len(values), other=answer)


def recovered(values: str, kept_commit: int, era: int = ERA_EPOCHS) -> Any:
    """A node of the next era. Its commits with a capital letter have new digests."""
    def answer(request: Any) -> Any:
        if request.query.get("after", "").count(".") == 2:
            return problem(409, "recovered", kept_commit=kept_commit)(request)
        code, body, headers = ledger(values, era=era)(request)
        for each in body.get("commits", []):
            if values[each["index"] - 1].isupper():
                each["digest"] = "ff" * 32
        return code, body, headers
    return answer


@patch("creto._http.Clock.is_late", lambda self: False)
@patch("creto._events.Round.patience", lambda self: 60)
class Unconfirmed(NodeTest):
    def setUp(self) -> None:
        super().setUp()
        self.path = self.enterContext(tempfile.TemporaryDirectory()) + "/ledger.db"

    def mirror(self, nodes: list[Any], *options: str, code: int = 0) -> tuple[str, list[int]]:
        """Returns the mirrored letters, and the commits that are unconfirmed."""
        urls = ",".join(self.serve(node).url for node in nodes)
        with patch("signal.signal"), warnings.catch_warnings():
            with redirect_stdout(io.StringIO()), redirect_stderr(io.StringIO()) as errors:
                ended = main([self.path, "--once", f"--timeout={0 if code else 30}", "--api", urls, *options])
        self.errors = errors.getvalue()
        self.assertEqual(ended, code, self.errors)
        with closing(sqlite3.connect(self.path)) as database:
            values = database.execute("SELECT value FROM creto_versions ORDER BY version").fetchall()
            has_marks = database.execute("PRAGMA table_info(creto_unconfirmed)").fetchall()
            marks = has_marks and database.execute("SELECT commit_index FROM creto_unconfirmed ORDER BY 1").fetchall()
        self.assertEqual("unconfirmed from commit" in self.errors, bool(marks), self.errors)
        return "".join(value for value, in values), [index for index, in marks]

    def test_an_honest_word_is_confirmed_later(self) -> None:
        self.assertEqual(self.mirror([ledger("X"), ledger("a"), ledger("a")]), ("a", []))
        self.assertEqual(self.mirror([ledger("abc"), down, down], "--agree=2"), ("abc", [2, 3]))
        for _ in range(2):
            self.assertEqual(self.mirror([ledger("abc"), down, down]), ("abc", [2, 3]))
        self.assertEqual(self.mirror([ledger("abcd")] * 3), ("abcd", []))
        self.assertNotIn("contradict", self.errors)

    def test_lies_and_invented_commits_are_undone(self) -> None:
        self.assertEqual(self.mirror([ledger("aXcYZ"), down, down]), ("aXcYZ", [1, 2, 3, 4, 5]))
        self.assertEqual(self.mirror([ledger("aXcYZ"), ledger("abcd"), ledger("abcd")]), ("abcd", []))
        self.assertIn("again after commit 1", self.errors)

    def test_an_invented_recovery_is_undone(self) -> None:
        self.assertEqual(self.mirror([ledger("aX", era=ERA_EPOCHS), down, down]), ("aX", [1, 2]))
        self.assertEqual(self.mirror([ledger("abc")] * 3), ("abc", []))

    def dump(self) -> list[str]:
        with closing(sqlite3.connect(self.path)) as database:
            return sorted(line for line in database.iterdump() if "CREATE TABLE creto_unconfirmed" not in line)

    def test_one_honest_node_leads_through_a_recovery(self) -> None:
        self.mirror([ledger("abc")] * 3)
        self.assertEqual(self.mirror([recovered("abCD", 2), down, down]), ("abCD", [3, 4]))
        self.assertIn("recovery is unconfirmed", self.errors)
        self.assertEqual(self.mirror([recovered("abCD", 2)] * 3), ("abCD", []))
        self.assertEqual(self.errors, "")
        self.assertNotIn("creto_undone", "".join(self.dump()))

    def test_what_one_node_has_undone_returns_even_if_all_nodes_have_pruned_it(self) -> None:
        def has_no_digests(request: Any) -> Any:
            return None if "commits" in request.path else recovered("abc", 3)(request)

        self.mirror([ledger("abc")] * 3)
        settled = self.dump()
        for lie, kept_commit, other in ("XYZ", 0, down), ("aYZ", 3, down), ("aYZ", 3, has_no_digests):
            self.assertEqual(self.mirror([recovered(lie, kept_commit), other, down])[0], lie)
            self.assertEqual(self.mirror([ledger("abc", pruned=3)] * 3), ("abc", []))
            self.assertEqual(self.dump(), settled)

    def test_rows_and_their_marks_return_after_two_invented_recoveries(self) -> None:
        self.mirror([ledger("ab")] * 3)
        self.mirror([ledger("abX"), down, down])
        self.mirror([recovered("abYZ", 2), down, down])
        self.assertEqual(self.mirror([recovered("TUVW", 0, 2 * ERA_EPOCHS), down, down]), ("TUVW", [1, 2, 3, 4]))
        self.assertEqual(self.mirror([ledger("abc", pruned=2)] * 3), ("abc", []))

    def test_a_false_kept_commit_of_a_true_recovery_is_corrected(self) -> None:
        for lie, kept_commit in ("aXYZ", 1), ("abcZ", 3):
            self.path += lie
            self.mirror([ledger("abc")] * 3)
            self.assertEqual(self.mirror([recovered(lie, kept_commit), down, down])[0], lie)
            self.assertEqual(self.mirror([recovered("abCD", 2)] * 3), ("abCD", []))
            self.assertIn("undid the commits 3 to 3", self.errors)

    def test_one_node_cannot_undo_more_than_a_recovery_has_abandoned(self) -> None:
        for kept_commit in 0, 2:
            self.path += str(kept_commit)
            self.mirror([ledger("abc")] * 3)
            self.assertEqual(self.mirror([recovered("abCD", kept_commit), recovered("abCD", 2), down]), ("abCD", []))
            self.assertIn("undid the commits 3 to 3", self.errors)

    def test_a_liar_cannot_add_to_a_settled_commit(self) -> None:
        self.mirror([ledger("a")] * 3)
        self.assertEqual(self.mirror([ledger("aX", commit_index=0), down, down], code=1), ("a", []))

    def test_what_only_one_archive_has_stays_unconfirmed(self) -> None:
        pruned = [ledger("abc", pruned=2)] * 2
        self.assertEqual(self.mirror([*pruned, ledger("abX")]), ("abX", [1, 2, 3]))
        self.assertEqual(self.mirror([*pruned, ledger("abX")]), ("abc", [1, 2]))
        self.assertEqual(self.mirror([ledger("abc")]), ("abc", []))

    def test_what_the_nodes_have_from_one_peer_stays_unconfirmed(self) -> None:
        for _ in range(2):
            self.assertEqual(self.mirror([ledger("ab", unconfirmed=True)] * 3), ("ab", [1, 2]))
        self.assertEqual(self.mirror([ledger("ab")] * 3), ("ab", []))
        self.assertNotIn("contradict", self.errors)

    def test_copied_records_are_confirmed_or_replaced(self) -> None:
        for letter in "bX":
            self.path += letter
            self.assertEqual(self.mirror([ledger("a" + letter), down, down], "--from-now"), (letter, [2]))
            self.assertEqual(self.mirror([ledger("abc")] * 3), ("bc", []))
            self.assertEqual("contradict" in self.errors, letter == "X")
