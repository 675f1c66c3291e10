# SPDX-License-Identifier: Apache-2.0
"""A SQLite file as the database.

A file with a write-ahead log can be read only with its two side files. A reader without the right to write cannot
create them, or creates some that the mirror cannot write. So the mirror leaves its own behind."""
import os
import sqlite3
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing, contextmanager, suppress
from pathlib import Path

from ._database import Row, quote
from ._errors import CONFLICT, Failure, Refused, Unavailable

BUSY_SECONDS = 2
UNREADABLE = ("SQLITE_ERROR", "SQLITE_MISMATCH", "SQLITE_TOOBIG")  # malformed JSON is the first
ANY_READ = "PRAGMA schema_version"  # opens the side files


class Sqlite:
    types: Mapping[str, str] = {"integer": "INTEGER", "bytes": "BLOB", "key": "TEXT", "time": "TEXT", "json": "TEXT",
                                "time_as_text": "time"}

    def __init__(self, path: str) -> None:
        self._path = Path(os.path.realpath(path))  # SQLite gives some relative names a meaning, such as ":memory:"
        self._has_begun = False
        try:
            self._connection = sqlite3.connect(self._path, timeout=BUSY_SECONDS, isolation_level=None)
        except sqlite3.Error as error:
            raise Failure(f"SQLite: {error}; check that its folder exists and is writable") from None

    @contextmanager
    def transaction(self) -> Iterator[None]:
        try:
            if not self._has_begun:
                renew_side_files(self._path)
                self._has_begun = True
            # With a write-ahead log, readers do not block the mirror. An existing file keeps its mode.
            if self.execute("PRAGMA page_count") == [(0,)]:
                self.execute("PRAGMA journal_mode = WAL")
            with self._connection:
                self.execute("BEGIN IMMEDIATE")
                yield
        except sqlite3.Error as error:
            raise (Unavailable if name_of(error).startswith("SQLITE_BUSY") else Failure)(f"SQLite: {error}") from None

    @contextmanager
    def savepoint(self) -> Iterator[None]:
        self.execute("SAVEPOINT attempt")
        try:
            yield
        except sqlite3.Error as error:
            is_refusal = name_of(error) in UNREADABLE or isinstance(error, sqlite3.IntegrityError)
            if not is_refusal or not self._connection.in_transaction:  # a trigger can roll everything back
                raise
            self.execute("ROLLBACK TO attempt")
            self.execute("RELEASE attempt")
            raise Refused(f"SQLite: {error}", name_of(error) in UNREADABLE) from None
        self.execute("RELEASE attempt")

    @contextmanager
    def altering(self, tables: Sequence[str]) -> Iterator[None]:
        query = "SELECT name, sql FROM sqlite_master WHERE type = 'trigger' AND lower(tbl_name) = ? ORDER BY rowid"
        triggers = [row for table in tables for row in self.execute(query, (table,))]
        broken_before = self._find_broken(tables)
        for name, _ in triggers:
            self.execute(f"DROP TRIGGER {quote(name)}")
        yield
        for _, definition in triggers:
            self.execute(definition)
        for what, error in self._find_broken(tables).items():
            if what not in broken_before:
                raise Failure(f"new columns would break {what} ({error}); nothing was changed. "
                              "Let it name its columns, each with its table", CONFLICT)

    def _find_broken(self, tables: Sequence[str]) -> dict[str, sqlite3.Error]:
        """SQLite resolves "*" and the names in a view or trigger anew at each use."""
        uses = [(f"the view {quote(name)}", f"SELECT * FROM {quote(name)}")
                for name, in self.execute("SELECT name FROM sqlite_master WHERE type = 'view'")]
        for table in tables:
            columns = ", ".join(quote(row[1]) for row in self.execute(f"PRAGMA table_info({table})"))
            uses += [(f"a trigger of {table}", statement) for statement in (
                f"INSERT INTO {table} SELECT {columns} FROM {table}", f"UPDATE {table} SET ({columns}) = ({columns})",
                f"DELETE FROM {table}")]
        broken = {}
        for what, statement in uses:
            try:
                self.execute(f"{statement} WHERE 0")
            except sqlite3.Error as error:
                if name_of(error) != "SQLITE_ERROR":
                    raise
                broken[what] = error
        return broken

    def execute(self, statement: str, parameters: Row = ()) -> list[Row]:
        return self._connection.execute(statement, parameters).fetchall()

    def execute_many(self, statement: str, rows: Sequence[Row]) -> None:
        self._connection.executemany(statement, rows)

    def list_names(self) -> set[str]:
        return {name for name, in self.execute("SELECT lower(name) FROM sqlite_master")}

    def list_columns(self, table: str) -> set[str]:
        return {name for name, in self.execute("SELECT lower(name) FROM pragma_table_xinfo(?)", (table,))}

    def list_attached(self, table: str) -> set[str]:
        return {name for name, in self.execute(
            "SELECT name FROM sqlite_master WHERE lower(tbl_name) = ? AND type <> 'table' AND sql NOT NULL", (table,))}

    def close(self) -> None:
        """The last connection removes the side files, unless it is read-only."""
        with suppress(sqlite3.Error), closing(self._connection):
            self.execute("PRAGMA busy_timeout = 0")
            self.execute("PRAGMA wal_checkpoint(TRUNCATE)")
            with closing(sqlite3.connect(self._path.as_uri() + "?mode=ro", timeout=0, uri=True)) as last:
                last.execute(ANY_READ).fetchall()
                self._connection.close()


def name_of(error: sqlite3.Error) -> str:
    return getattr(error, "sqlite_errorname", "")


def renew_side_files(path: Path) -> None:
    """Removes side files that are read-only or have other permissions than the database, if they hold no data and
    nobody uses them. SQLite then creates new ones."""
    log, index = Path(f"{path}-wal"), Path(f"{path}-shm")

    def is_read_only(file: Path) -> bool:
        return file.exists() and not os.access(file, os.W_OK) and file.exists()  # it may vanish meanwhile

    if is_read_only(path):
        return
    with suppress(OSError, sqlite3.Error):
        if is_read_only(log) or is_read_only(index) or index.stat().st_mode != path.stat().st_mode:
            with closing(sqlite3.connect(path, timeout=0)) as only:
                only.execute("PRAGMA locking_mode = EXCLUSIVE")
                only.execute(ANY_READ).fetchall()
                if log.stat().st_size == 0:
                    index.unlink(missing_ok=True)
                    log.unlink()
    for file in filter(is_read_only, (log, index)):
        raise Unavailable(f"SQLite: cannot write {file.name}; close the program of the user who owns that file, "
                          "or make it writable")
