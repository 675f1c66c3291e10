# SPDX-License-Identifier: Apache-2.0
"""The mirror with made-up events. MIRROR_POSTGRESQL=URL runs the tests of the tables there instead of in SQLite."""
import io
import json
import os
import secrets
import tempfile
import unittest
import warnings
from contextlib import closing, redirect_stderr, redirect_stdout
from itertools import count
from types import SimpleNamespace
from typing import Any
from unittest import mock

from creto.mirror import main
from creto.mirror._command import open_database, parse_arguments
from creto.mirror._errors import Failure, Overtaken
from creto.mirror._ledger import Head, follow_commits
from creto.mirror._recovery import find_last_kept
from creto.mirror._rows import Version
from creto.mirror._schema import TABLES
from creto.mirror._snapshot import version_of
from creto.mirror._store import Position, Store, Unconfirmed
from mock_node import GENESIS, NodeTest, lists

CHAIN, ALICE, BOB = "c" * 64, "a" * 64, "b" * 64
MOST = 2**63 - 1


def commit(index, *operations, sender=ALICE, movements=(), timestamp_ms=0):
    common = {"commit_index": index, "timestamp_ms": timestamp_ms}
    return [{**common, "event": "transaction", "position": 0, "id": f"{index:064x}", "account": sender, "result": "ok",
             "operations": operations},
            {**common, "event": "commit", "digest": f"{index:064x}", "movements": movements}]


def put(key, value):
    return {"op": "put", "key": key, "value": value}


def pay(account, amount):
    return {"op": "transfer", "to": account, "amount": amount}


class DatabaseTest(unittest.TestCase):
    def setUp(self):
        if url := os.environ.get("MIRROR_POSTGRESQL"):
            schema = "test_" + secrets.token_hex(8)
            with closing(open_database(url)) as database, database.transaction():
                database.execute(f"CREATE SCHEMA {schema}")
            name = f"{url}?options=-csearch_path%3D{schema},public"
        else:
            name = self.enterContext(tempfile.TemporaryDirectory()) + "/ledger.db"
        self.name = name
        self.database = self.enterContext(closing(open_database(name)))
        self.store = Store(self.database)

    def sql(self, statement):
        with self.database.transaction():
            return self.database.execute(statement)

    def dump(self):
        return {table: sorted(map(repr, self.sql(f"SELECT * FROM {table}"))) for table in TABLES}

    def add(self, *commits):
        return self.store.add_commits(self.store.open(CHAIN), sum(commits, []), 0)


class Tables(DatabaseTest):
    def test_the_largest_amounts_add_up(self):
        self.store.add_opening_balances(self.store.open(CHAIN), {ALICE: MOST}, None)
        self.add(commit(1, pay(BOB, MOST)), commit(2, pay(BOB, MOST), pay(ALICE, MOST), sender=BOB),
                 commit(3, pay(BOB, MOST - 1), {"op": "quota", "bytes": 2**64 - 1}, timestamp_ms=MOST))
        self.assertEqual(dict(self.sql("SELECT * FROM creto_balances")), {ALICE: 1, BOB: MOST - 1})
        (details,), = self.sql("SELECT CAST(details AS TEXT) FROM creto_operations WHERE op = 'quota'")
        self.assertEqual(json.loads(details), {"bytes": 2**64 - 1})

    def test_the_end_of_an_epoch_pays_but_a_slash_changes_no_balance(self):
        self.add(commit(1, movements=[{"kind": "treasury", "account": ALICE, "amount": 5},
                                      {"kind": "slash", "account": BOB, "amount": -9}]))
        self.assertEqual(self.sql("SELECT kind, account, amount, transaction_id FROM creto_payments"),
                         [("treasury", ALICE, 5, None)])

    def test_a_give_keeps_the_value_of_this_batch_or_an_earlier_one(self):
        self.add(commit(1, put("a", "old"), put("b", "old")))
        self.add(commit(2, put("b", "new")), commit(3, *({"op": "give", "key": key, "account": BOB} for key in "ab")))
        self.assertEqual(self.sql("SELECT key, value, owner, version FROM creto_records ORDER BY key"),
                         [("a", "old", BOB, 3), ("b", "new", BOB, 3)])

    def test_a_crash_before_any_statement_leaves_nothing(self):
        position = self.add(commit(1, put("a", "1")))
        before = self.dump()

        def crash_at(step, call):
            def counted(*arguments):
                if next(calls) == step:
                    raise KeyboardInterrupt
                return call(*arguments)
            return counted

        for step in count():
            calls = count()
            try:
                with mock.patch.multiple(self.database, execute=crash_at(step, self.database.execute),
                                         execute_many=crash_at(step, self.database.execute_many)):
                    self.store.add_commits(position, commit(2, put("a", "2"), pay(BOB, 1)), 0)
                break
            except KeyboardInterrupt:
                self.assertEqual(self.dump(), before)
        self.assertGreater(step, 8)

    def test_an_overtaken_mirror_changes_nothing(self):
        old = self.add(commit(1, pay(BOB, 1)))
        self.add(commit(2, pay(BOB, 1)))
        before = self.dump()
        self.assertRaises(Overtaken, self.store.add_commits, old, commit(2, pay(BOB, 1)), 0)
        self.assertRaises(Overtaken, self.store.roll_back, old, 0)
        self.assertEqual(self.dump(), before)

    def test_unconfirmed_rollbacks_can_be_taken_back(self):
        position = self.add(commit(1, put("a", "1"), put("b", "1")), commit(2, {"op": "delete", "key": "a"}),
                            commit(3, put("c", "3"), pay(BOB, 1)))
        before = self.dump()
        for kept in 2, 1, 2:
            self.store.keep_undone(position)
            self.store.roll_back(position, kept)
            position = self.add(commit(kept + 1, put("b", "lie"), put("d", "lie"), pay(BOB, 9)))
        self.store.restore_undone(position)
        self.assertEqual(self.dump(), before)
        self.assertIsNone(self.store.find_undone())

    def test_a_rollback_restores_every_table(self):
        self.add(commit(1, *(put(key, "1") for key in "abcd")), commit(2, put("a", "2"), {"op": "delete", "key": "d"}))
        before = self.dump()
        position = self.add(commit(3, put("a", "3"), put("d", "3"), put("e", "3"), {"op": "delete", "key": "b"},
                                   {"op": "give", "key": "c", "account": BOB}, pay(BOB, 1)))
        self.store.roll_back(position, 2)
        self.assertEqual(self.dump(), before)

    def test_a_mark_goes_with_its_confirmation_or_its_commit(self):
        position, marks = self.store.open(CHAIN), [Unconfirmed(index, "d", 0, 0) for index in (1, 3, 4)]
        self.assertIsNone(self.store.find_first_unconfirmed())
        position = self.store.add_commits(position, sum(map(commit, range(1, 5)), []), 0, marks)
        self.assertEqual(self.store.list_unconfirmed(9, 9), marks[1:])
        self.assertIsNone(self.store.find_unconfirmed_recovery(0))
        self.store.confirm([marks[0], marks[1]._replace(digest="other")])
        self.store.roll_back(position, 3)
        self.assertEqual(self.sql("SELECT commit_index FROM creto_unconfirmed"), [(3,)])

    def test_a_rollback_to_a_pruned_value_is_refused(self):
        self.store.add_snapshot(self.store.open(CHAIN), (5, None, "d"), 0, [[Version(b"a", None, None, 1, None, None)]])
        self.assertRaisesRegex(Failure, "pruned", self.store.roll_back, self.add(commit(6, put("a", "2"))), 5)

    def test_a_snapshot_has_no_opening_balances(self):
        self.store.add_opening_balances(self.store.open(CHAIN), {ALICE: 1}, None)
        self.store.add_snapshot(self.store.open(CHAIN), (5, None, "d"), 0, [])
        self.assertEqual(self.sql("SELECT * FROM creto_balances"), [])

    def test_tables_of_the_user_are_refused_and_stay(self):
        for table in ("creto_records", "creto_mirror", "CRETO_BALANCES"):
            self.sql(f"CREATE TABLE {table} AS SELECT 42 AS mine")
            self.assertRaisesRegex(Failure, "did not create", self.store.open, CHAIN)
            self.assertEqual(self.sql(f"SELECT * FROM {table}"), [(42,)])
            self.sql(f"DROP TABLE {table}")

    def test_a_missing_table_and_another_chain_are_refused(self):
        self.store.open(CHAIN)
        self.assertRaisesRegex(Failure, "mirrors the chain cccc", self.store.open, "d" * 64)
        self.sql("DROP TABLE creto_versions")
        self.assertRaisesRegex(Failure, "creto_versions is missing", self.store.open, CHAIN)


class Following(unittest.TestCase):
    def test_a_commit_that_spans_pages_comes_whole(self):
        events = commit(1) + commit(2)
        follower = SimpleNamespace(fetch=mock.AsyncMock(side_effect=[events[:1], events[1:3], events[3:]]))
        client = SimpleNamespace(_core=SimpleNamespace(follow=mock.AsyncMock(return_value=follower)))
        batches = follow_commits(client, Head(0, 0))
        self.assertEqual([next(batches) for _ in range(3)], [[], events[:2], events[2:]])

    def test_the_last_kept_commit_is_the_last_with_the_digest_of_the_chain(self):
        for start in (0, 3):
            for common in range(start, 10):
                for kept in (None, *range(common, 12)):
                    self.assertEqual(find_last_kept(Position(start, 9, 0), kept, lambda n: n <= common), common)
        self.assertRaises(Failure, find_last_kept, Position(3, 9, 0), 2, lambda n: True)
        self.assertRaises(Failure, find_last_kept, Position(3, 9, 0), 5, lambda n: n <= 2)

    def test_a_pruned_value_is_the_current_one_only_after_gives(self):
        def find_value(*versions):
            client = SimpleNamespace(get=lambda key: {"value": "now"}, history=lambda key: iter(versions))
            return version_of(client, {"key": "a", "version": 1, "pruned": True}, 5).value

        self.assertEqual(find_value({"version": 7, "given": True}, {"version": 1}), b"now")
        self.assertIsNone(find_value({"version": 7, "given": True}, {"version": 6}))


@mock.patch("creto._http.Clock.is_late", lambda self: False)
class FromNowWithAgree(NodeTest):
    def assert_copied(self, *listers: Any) -> None:
        """The command must copy both records as of commit 5 from nodes that list in these ways."""
        def start_node(lister: Any) -> str:
            return self.serve(lambda request: lister(request) if request.path.startswith("/v1/state") else (200, {
                "genesis_id": GENESIS, "ready": True, "commit_index": 5, "era": 0, "next": "5.4294967295",
                "commits": [{"index": int(request.query.get("from", 0)), "timestamp_ms": 7, "digest": "d"}]}, {})).url

        name = self.enterContext(tempfile.TemporaryDirectory()) + "/ledger.db"
        nodes = ",".join(map(start_node, listers))
        with mock.patch("signal.signal"), redirect_stdout(io.StringIO()):
            self.assertEqual(main([name, "--from-now", "--agree=2", "--once", "--timeout=0", "--api", nodes]), 0)
        with closing(open_database(name)) as database:
            self.assertEqual(Store(database).open(GENESIS), Position(5, 5, 0))
            with database.transaction():
                records = database.execute("SELECT key, value FROM creto_records ORDER BY key")
        self.assertEqual(records, [("a", "first"), ("b", "5")])

    def test_a_liar_chooses_neither_the_commit_nor_a_value(self) -> None:
        for liar in lists(99), lists(5, lambda page: page["records"][0].update(value="false")):
            self.assert_copied(liar, lists(5), lists(5))

    @mock.patch("creto._reading.ROUNDS_MAX", 1)
    def test_pages_get_shorter_until_the_nodes_end_them_alike(self) -> None:
        def ends_at(cursor: str) -> Any:
            cut = lists(5, lambda page: page.update(next=cursor))
            return lambda request: (lists(5) if request.query["limit"] == "1" else cut)(request)

        self.assert_copied(*(ends_at(f"5.610{n}..") for n in range(3)))


class Command(unittest.TestCase):
    def test_an_option_that_does_not_count_gets_a_warning(self):
        for arguments, warning in (("--agree 2 --agree=1", "--agree is given more than once"),
                                   ("--timeout 5", "--timeout has no effect"),
                                   ("--ca-file a --api http://127.0.0.1:1", "--ca-file has no effect"),
                                   ("--once --timeout 5 --ca-file a --api https://127.0.0.1:1", "^$")):
            with self.subTest(arguments), redirect_stderr(io.StringIO()) as errors:
                parse_arguments(["a.db", *arguments.split()])
                self.assertRegex(errors.getvalue(), warning)

    def test_no_mistake_shows_the_password_or_creates_a_file(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder)
        self.enterContext(mock.patch("signal.signal"))
        self.enterContext(warnings.catch_warnings())
        server, url = "127.0.0.1:1", "postgresql://me:s3cret@127.0.0.1:1/db"
        for arguments in ([f"postgresql://me:a@s3cret@{server}/db"], [f"postgresql://me:s3cret/a@{server}/db"],
                          [f"postgresql://me:s3cret%zz@{server}/db"], ["postgresql://me:s3cret@[::1/db"],
                          [url.replace("ql:", "qk:")], [url.replace("//", "/")], ["user=me password=s3cret"],
                          ["a.db", url], ["a.db", "--agree", url], ["a.db", "--api", url], ["a.db", "--genesis", url],
                          ["a.db", "--token-file", url], ["a.db", "--ca-file", url], ["a.db", "--once=" + url]):
            with self.subTest(arguments), redirect_stderr(io.StringIO()) as errors:
                self.assertEqual(main(["--once", "--timeout=0", f"--api=http://{server}", *arguments]), 2)
                self.assertNotIn("s3cret", errors.getvalue())
                self.assertEqual(os.listdir(), [])


if __name__ == "__main__":
    unittest.main()
