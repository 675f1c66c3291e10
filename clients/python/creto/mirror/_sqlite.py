# SPDX-License-Identifier: Apache-2.0
"""A SQLite file as the database."""
import os
import sqlite3
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager

from ._database import Row
from ._errors import Failure, Unavailable

BUSY_SECONDS = 2


class Sqlite:
    types: Mapping[str, str] = {"integer": "INTEGER", "bytes": "BLOB", "key": "TEXT", "time": "TEXT", "json": "TEXT"}

    def __init__(self, path: str) -> None:
        try:
            # SQLite gives some relative names a meaning, such as ":memory:".
            self._connection = sqlite3.connect(os.path.abspath(path), timeout=BUSY_SECONDS, isolation_level=None)
        except sqlite3.Error as error:
            raise Failure(f"SQLite: {error}; check that its folder exists and is writable") from None

    @contextmanager
    def transaction(self) -> Iterator[None]:
        try:
            # With a write-ahead log, readers do not block the mirror. An existing file keeps its mode.
            if self.execute("PRAGMA page_count") == [(0,)]:
                self.execute("PRAGMA journal_mode = WAL")
            with self._connection:
                self.execute("BEGIN IMMEDIATE")
                yield
        except sqlite3.Error as error:
            is_busy = getattr(error, "sqlite_errorname", "").startswith("SQLITE_BUSY")
            raise (Unavailable if is_busy else Failure)(f"SQLite: {error}") from None

    def execute(self, statement: str, parameters: Row = ()) -> list[Row]:
        return self._connection.execute(statement, parameters).fetchall()

    def execute_many(self, statement: str, rows: Sequence[Row]) -> None:
        self._connection.executemany(statement, rows)

    def list_names(self) -> set[str]:
        return {name for name, in self.execute("SELECT lower(name) FROM sqlite_master")}

    def list_columns(self, table: str) -> set[str]:
        return {name for name, in self.execute("SELECT name FROM pragma_table_info(?)", (table,))}

    def close(self) -> None:
        self._connection.close()
