# SPDX-License-Identifier: Apache-2.0
"""A mirror among strangers' records and users' indexes. live_mirror_postgresql.py runs `Sharing` in PostgreSQL."""
import io
import os
import re
import sqlite3
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, redirect_stderr
from pathlib import Path
from random import Random
from unittest.mock import patch

from creto.mirror._errors import Failure, Unavailable
from creto.mirror._schema import create_mirror
from creto.mirror._snapshot import version_of
from creto.mirror._sqlite import Sqlite
from creto.mirror._store import Store
from test_mirror import ALICE, BOB, CHAIN, DatabaseTest, commit, put

PAGES = [Path(__file__).parents[3] / "docs" / page for page in ("guides/sql.md", "reference/mirror.md")]
LONG = Random(0).randbytes(3000).hex()  # too long for a B-tree of PostgreSQL


def give(key: str, account: str) -> dict[str, str]:
    return {"op": "give", "key": key, "account": account}


class Sharing(DatabaseTest):
    def setUp(self) -> None:
        super().setUp()
        self.errors = self.enterContext(redirect_stderr(io.StringIO()))
        self.enterContext(patch("creto.mirror._database.PAGE_ROWS", 2))

    def index_json_of(self, table: str, column: str) -> None:
        self.sql(f"CREATE INDEX by_{column} ON {table} ((CAST({column} AS {self.database.types['json']}) ->> 'a'))")

    def return_to_first_format(self) -> None:
        """tests/interop/mirror.sh migrates what the real version 0.4.0 has written."""
        for table in "creto_records", "creto_versions":
            self.sql(f"DROP INDEX {table}_refused")
            for column in "writer", "value_json", "refusal":
                self.sql(f"ALTER TABLE {table} DROP COLUMN {column}")
        self.sql("ALTER TABLE creto_mirror DROP COLUMN fence_commit")
        self.sql("UPDATE creto_mirror SET format = 'creto-mirror 1'")

    def test_a_given_record_keeps_its_writer_also_in_a_migration(self) -> None:
        self.add(commit(1, put("a", "1"), put("b", "x"), give("b", ALICE), sender=BOB))
        self.add(commit(2, give("a", ALICE), sender=BOB), commit(3, give("a", BOB), put("b", "2")),
                 commit(4, give("b", BOB)), commit(5, {"op": "delete", "key": "b"}, sender=BOB))
        self.assertEqual(self.sql("SELECT key, writer FROM creto_versions ORDER BY key, version"),
                         [("a", BOB)] * 3 + [("b", BOB), ("b", ALICE), ("b", ALICE), ("b", BOB)])
        before = self.dump()
        self.return_to_first_format()
        self.store.open(CHAIN)
        self.assertEqual(self.dump(), before)

    def test_the_owner_never_stands_in_for_an_unknown_writer(self) -> None:
        record = {"key": "a", "value": "1", "owner": ALICE, "version": 1}
        page = [version_of(None, each, 5) for each in (record, record | {"key": "b", "writer": BOB})]
        self.store.add_snapshot(self.store.open(CHAIN), (5, None, "d"), 0, [page])
        self.add(commit(6, give("a", BOB)))
        self.assertEqual(self.sql("SELECT writer FROM creto_records ORDER BY key"), [(None,), (BOB,)])

    def test_a_migration_leaves_a_column_of_the_user_alone(self) -> None:
        self.add(commit(1, put("a", "1")))
        self.return_to_first_format()
        self.sql("ALTER TABLE creto_versions ADD COLUMN Writer TEXT")
        before = self.dump()
        self.assertRaisesRegex(Failure, "your column creto_versions.writer", self.store.open, CHAIN)
        self.assertEqual(self.dump(), before)

    def test_only_what_both_databases_read_is_json(self) -> None:
        valid = ['{"a":1}', " null\r\n", r'"\ud83c\udfd4 \\u0000"', "9" * 8000, "-0.1E-999", "[" * 100 + "]" * 100]
        invalid = ["", "paid", "007", "NaN", "-Infinity", "1e999999", r'"\u0000"', r'{"\udc00":1}', r'["\ud800"]',
                   "{a:1}", "[1,]", '"\t"', '{"a":1,"a":2}', "\ufeff1", "1\u0661", "[" * 4000 + "]" * 4000]
        self.store.open(CHAIN)
        self.index_json_of("creto_records", "value_json")
        self.add(commit(1, *(put(f"{n:02}", value) for n, value in enumerate(valid + invalid))))
        self.assertEqual(self.sql("SELECT value, value_json IS NULL FROM creto_records ORDER BY key"),
                         [(value, value in invalid) for value in valid + invalid])

    def test_a_record_that_breaks_an_index_keeps_its_bytes_and_gets_its_text_later(self) -> None:
        self.store.open(CHAIN)
        self.index_json_of("creto_records", "value")
        self.index_json_of("creto_versions", "key")
        self.add(commit(1, put("1", "{}"), put("2", "paid"), put("x\x1b", "3")))
        self.assertEqual(self.sql("SELECT value, value_bytes, refusal IS NULL FROM creto_records ORDER BY key"),
                         [("{}", b"{}", True), (None, b"paid", False), ("3", b"3", True)])
        self.store.retry_refused()
        self.assertEqual(len(re.findall("record '2' of commit 1 .* trigger by_value", self.errors.getvalue())), 2)
        self.assertNotIn("\x1b", self.errors.getvalue())
        self.sql("DROP INDEX by_value")
        self.sql("DROP INDEX by_key")
        self.store.retry_refused()
        for table in "creto_records", "creto_versions":
            self.assertEqual(self.sql(f"SELECT key, value FROM {table} WHERE refusal IS NULL ORDER BY key"),
                             [("1", "{}"), ("2", "paid"), ("x\x1b", "3")])

    def test_a_rollback_brings_back_values_that_break_an_index(self) -> None:
        position = self.add(commit(1, *(put(key, "paid") for key in "abc")),
                            commit(2, *(put(key, "{}") for key in "abc")))
        self.index_json_of("creto_records", "value")
        self.store.roll_back(position, 1)
        self.assertEqual(self.sql("SELECT value, value_bytes FROM creto_records"), [(None, b"paid")] * 3)

    def test_a_constraint_is_not_evaded(self) -> None:
        self.add(commit(1, put("a", "1")))
        self.sql("CREATE UNIQUE INDEX once ON creto_records (value)")
        before = self.dump()
        self.assertRaisesRegex(Failure, "'c' of commit 2 .* once$", self.add, commit(2, put("b", "2"), put("c", "1")))
        self.sql("CREATE UNIQUE INDEX single ON creto_transactions (account)")
        self.assertRaisesRegex(Failure, "a row of commit 2 .* single$", self.add, commit(2))
        self.assertEqual(self.dump(), before)

    def test_the_queries_of_the_manual(self) -> None:
        other = "PostgreSQL" if isinstance(self.database, Sqlite) else "SQLite"
        text = "".join(page.read_text() for page in PAGES)
        blocks = re.findall(f"```sql\n(?!-- {other})(.*?)```", text, re.DOTALL)

        def run(block: str) -> list[tuple[object, ...]]:
            cursor = self.database._connection.execute(block.replace("fc6a2fd2...", ALICE))
            return cursor.fetchall() if cursor.description else []

        report, events, index, refused, age = blocks
        invoice = '{"customer":"Ada","total":1050}'
        self.add(commit(1, put("invoice/1", invoice), put("Invoice/2", invoice),
                        {"op": "event", "account": BOB, "name": "released", "data": "7"}))
        run(index)
        begun = time.time()
        self.add(commit(2, put("invoice/3", invoice), give("invoice/3", ALICE), put("invoice/4", "paid"),
                        put("invoice/5", f'{{"customer":"{LONG}","total":"x"}}'),
                        sender=BOB, timestamp_ms=int(begun - 600) * 1000))
        self.assertEqual([run(report), run(events), run(refused)], [[("Ada", 1050)], [(BOB, "7")], []])
        self.assertTrue(599 <= run(age)[0][0] <= 602 + time.time() - begun)


class SqliteFile(DatabaseTest):
    def setUp(self) -> None:
        with patch("tempfile.tempdir", "/tmp"):  # which every user can reach
            super().setUp()

    def run_mirror(self) -> None:
        with closing(Sqlite(self.name)) as database:
            Store(database).open(CHAIN)

    def open_reader(self) -> sqlite3.Connection:
        reader = self.enterContext(closing(sqlite3.connect(f"file:{self.name}?mode=ro", uri=True)))
        reader.execute("BEGIN")
        self.assertEqual(reader.execute("SELECT genesis_id FROM creto_mirror").fetchall(), [(CHAIN,)])
        return reader

    @contextmanager
    def without_root(self) -> Iterator[None]:
        user, nobody = os.geteuid(), 65534
        os.chown(Path(self.name).parent, user or nobody, -1)
        os.chown(self.name, user or nobody, -1)
        os.setresuid(user or nobody, user or nobody, user)
        try:
            yield
        finally:
            os.setresuid(user, user, user)

    def test_a_reader_needs_no_right_to_write_and_does_not_block_the_next_run(self) -> None:
        with self.without_root():
            self.run_mirror()
            self.assertEqual(os.path.getsize(self.name + "-wal"), 0)
            Path(self.name).parent.chmod(0o500)
            self.open_reader()
            Path(self.name).parent.chmod(0o700)
            self.run_mirror()

    def test_read_only_side_files_are_replaced_when_nobody_uses_them(self) -> None:
        with self.without_root():
            self.run_mirror()
            reader = self.open_reader()
            for side in "-wal", "-shm":
                os.chmod(self.name + side, 0o444)
            self.assertRaisesRegex(Unavailable, "cannot write ledger.db-", self.run_mirror)
            reader.close()
            self.run_mirror()

    def test_side_files_get_new_permissions_of_the_database(self) -> None:
        for mode in 0o600, 0o640:
            os.chmod(self.name, mode)
            self.run_mirror()
            self.assertEqual([file.stat().st_mode & 0o777 for file in Path(self.name).parent.iterdir()], [mode] * 3)

    def test_a_migration_breaks_no_view_or_trigger(self) -> None:
        with self.database.transaction():
            create_mirror(self.database, CHAIN)
        self.sql("CREATE TABLE books (writer)")
        self.sql("CREATE TABLE copies AS SELECT * FROM creto_records")
        self.sql("CREATE VIEW broken AS SELECT * FROM missing")
        before = self.dump()
        for kind, body in (("view", "AS SELECT writer FROM books, creto_records"),
                           ("trigger", "UPDATE ON creto_records BEGIN INSERT INTO copies "
                                       "SELECT * FROM creto_records; END")):
            self.sql(f"CREATE {kind} mine {body}")
            self.assertRaisesRegex(Failure, f"would break .* {kind}", self.store.open, CHAIN)
            self.assertEqual(self.dump(), before)
            self.sql(f"DROP {kind} mine")
        self.store.open(CHAIN)
