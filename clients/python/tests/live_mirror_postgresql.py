# SPDX-License-Identifier: Apache-2.0
"""The tests with made-up events in the PostgreSQL of tests/interop/mirror.sh. MIRROR_POSTGRESQL is its URL, and
MIRROR_POOL that of a PgBouncer with one session."""
import os
import unittest
from contextlib import closing
from unittest.mock import patch

import psycopg

import test_mirror_sharing
from creto.mirror._errors import Failure, Unavailable
from creto.mirror._postgresql import Postgresql
from creto.mirror._store import Store
from test_mirror import CHAIN, Tables, commit, put  # noqa: F401

POOL = os.environ["MIRROR_POOL"]


class Sharing(test_mirror_sharing.Sharing):
    def connect(self, url: str) -> psycopg.Connection:
        return self.enterContext(closing(psycopg.connect(url, autocommit=True)))

    def open_store(self, url: str, schema: str | None = None) -> Store:
        return Store(self.enterContext(closing(Postgresql(url, schema))))

    def test_a_value_that_is_too_long_for_an_index_is_no_outage(self) -> None:
        self.store.open(CHAIN)
        self.sql("CREATE INDEX by_value ON creto_records (value)")
        self.add(commit(1, put("a", test_mirror_sharing.LONG)))
        self.assertIn("by_value", self.sql("SELECT refusal FROM creto_records")[0][0])

    def test_a_trigger_has_the_search_path_and_does_not_fire_in_a_migration(self) -> None:
        self.store.open(CHAIN)
        self.connect(self.name).execute("""
            CREATE TABLE public.seen (key text);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN INSERT INTO seen VALUES (NEW.key); RETURN NEW; END';
            CREATE TRIGGER "100% on?" AFTER INSERT OR UPDATE ON creto_records FOR EACH ROW EXECUTE FUNCTION note();
            CREATE TRIGGER disabled AFTER INSERT ON creto_records FOR EACH ROW EXECUTE FUNCTION note();
            ALTER TABLE creto_records DISABLE TRIGGER disabled""")
        self.add(commit(1, put("a", "1")))
        self.return_to_first_format()
        self.add(commit(2, put("b", "1")))
        self.assertEqual(self.sql("SELECT key FROM seen ORDER BY key"), [("a",), ("b",)])
        self.sql("DROP TABLE seen")
        self.assertRaisesRegex(Failure, "record 'c' .* trigger 100% on", self.add, commit(3, put("c", "1")))

    def test_a_mirror_later_in_the_search_path_is_left_alone(self) -> None:
        self.store.open(CHAIN)
        before, user = self.dump(), self.connect(self.name)
        user.execute('CREATE SCHEMA "A ""%?"')
        first = self.open_store(self.name, 'A "%?')
        position = first.open(CHAIN)
        user.execute('DROP TABLE "A ""%?".creto_commits')
        self.assertRaisesRegex(Failure, "does not exist", first.add_commits, position, commit(1), 0)
        self.assertRaisesRegex(Failure, "check --schema", self.open_store(self.name, "missing").open, CHAIN)
        self.assertEqual(self.dump(), before)
        user.execute("CREATE SCHEMA newer")
        self.open_store(self.name.replace("%3D", "%3Dnewer,")).find_chain()
        self.assertIn('new mirror in the schema "newer"', self.errors.getvalue())

    def test_a_rollback_keeps_times_in_any_style_of_dates(self) -> None:
        self.add(commit(1, put("a", "1")))
        before = self.dump()
        store = self.open_store(self.name + "%20-cDateStyle%3DSQL%20-cTimeZone%3DAsia%2FKolkata")
        store.roll_back(self.add(commit(2, put("a", "2"))), 1)
        self.assertEqual(self.dump(), before)

    @patch.multiple("creto.mirror._postgresql", LOCK_SECONDS=0.05, FROZEN_SECONDS=0)
    def test_another_program_with_a_lock_is_named_and_stays_connected(self) -> None:
        self.store.open(CHAIN)
        user = self.connect(self.name)
        with user.transaction():
            user.execute("LOCK creto_records IN SHARE MODE")
            self.assertRaisesRegex(Unavailable, f"program holds a lock .* {user.info.backend_pid}",
                                   self.add, commit(1, put("a", "1")))

    def test_only_a_frozen_mirror_is_disconnected(self) -> None:
        def find_obstacle(frozen_seconds: int) -> str:
            with patch.multiple("creto.mirror._postgresql", LOCK_SECONDS=0.05, FROZEN_SECONDS=frozen_seconds):
                try:
                    second.open(CHAIN)
                except Unavailable as error:
                    return str(error)
            return ""

        position, second = self.store.open(CHAIN), self.open_store(self.name)
        with self.assertRaises(Unavailable), self.database.transaction():
            self.database.execute("UPDATE creto_mirror SET era = 9")
            self.assertIn("another mirror holds a lock", find_obstacle(3600))
            self.assertIn("", (find_obstacle(0) for _ in range(1000)))
        self.assertEqual(self.store.open(CHAIN), position)

    def test_a_session_of_a_pool_is_left_as_it_was(self) -> None:
        state = """SELECT current_setting('search_path'), current_setting('lock_timeout'),
                          (SELECT count(*) FROM pg_prepared_statements)"""
        user, schema = self.connect(POOL), self.sql("SELECT current_schema()")[0][0]
        before = user.execute(state).fetchall()
        for index in 1, 2:
            store = self.open_store(POOL, schema)
            store.add_commits(store.open(CHAIN), commit(index, put("a", "1")), 0)
        self.assertEqual(user.execute(state).fetchall(), before)
        with user.transaction(), patch("creto.mirror._postgresql.BEGIN_SECONDS", 0.05):
            self.assertRaisesRegex(Unavailable, "no free connection", store.open, CHAIN)
        self.assertEqual(store.open(CHAIN).commit, 2)


if __name__ == "__main__":
    unittest.main()
