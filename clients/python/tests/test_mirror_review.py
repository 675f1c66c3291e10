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


def recovered(values: str, kept_commit: int) -> Any:
    """A node of the next era. Its commits with a capital letter have new digests."""
    def answer(request: Any) -> Any:
        if request.query.get("after", "").count(".") == 2:
            return problem(409, "recovered", kept_commit=kept_commit)(request)
        code, body, headers = ledger(values, era=ERA_EPOCHS)(request)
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

    def test_one_node_cannot_undo_commits(self) -> None:
        def has_no_digests(request: Any) -> Any:
            return None if "commits" in request.path else recovered("abc", 3)(request)

        self.mirror([ledger("abc")] * 3)
        for liar, other in ((recovered("XYZ", 0), down), (recovered("aYZ", 3), down),
                            (recovered("aYZ", 3), has_no_digests)):
            self.assertEqual(self.mirror([liar, other, down], code=1), ("abc", []))
            self.assertRegex(self.errors, "waits: .*409|too few nodes confirm")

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

    def test_copied_records_are_confirmed_or_replaced(self) -> None:
        for letter in "bX":
            self.path += letter
            self.assertEqual(self.mirror([ledger("a" + letter), down, down], "--from-now"), (letter, [2]))
            self.assertEqual(self.mirror([ledger("abc")] * 3), ("bc", []))
            self.assertEqual("contradict" in self.errors, letter == "X")
