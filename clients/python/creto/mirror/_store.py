# SPDX-License-Identifier: Apache-2.0
"""Reads and changes the tables. Each change is one database transaction, which also moves the position."""
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from .._results import Event
from ._database import Database, Row
from ._errors import CONFLICT, Failure, Overtaken
from ._insert import COLUMNS, insert
from ._migration import migrate
from ._records import find_record, rebuild_records, retry_refused, write_versions
from ._rows import Rows, Version
from ._schema import UNDONE_COLUMNS, create_mirror, create_unconfirmed, has_mirror, has_unconfirmed, has_undone

# The tables from which a rollback deletes rows, and the tables that keep these rows while it is unconfirmed.
UNDONE = {table: table.replace("creto_", "creto_undone_") for table in COLUMNS if table != "creto_records"}


class Position(NamedTuple):
    start: int  # the tables have the history after this commit; above 0 only with --from-now
    commit: int  # the tables show the ledger after this commit
    era: int


class Unconfirmed(NamedTuple):
    """Marks a commit that too few nodes have reported. At the start of a mirror it stands for the copied records."""

    commit: int
    digest: str  # of what was reported
    era: int
    previous_era: int  # of the position before it


class Undone(NamedTuple):
    """An unconfirmed recovery has undone the commits after `kept`, up to `commit`."""

    kept: int
    commit: int
    era: int  # before the recovery
    first_digest: str | None  # None: it has undone no commit


def commit_column_of(table: str) -> str:
    return "version" if table == "creto_versions" else "commit_index"


class Store:
    """A change takes the position that it is based on, and raises Overtaken if the database has another one."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def find_chain(self) -> str | None:
        """The genesis id; None if the database has no mirror yet."""
        with self._database.transaction():
            return self._read_chain() if has_mirror(self._database) else None

    def open(self, genesis_id: str) -> Position:
        """Creates or migrates the tables if necessary."""
        with self._database.transaction():
            if not has_mirror(self._database):
                create_mirror(self._database, genesis_id)
            if (chain := self._read_chain()) != genesis_id:
                raise Failure(f"the database mirrors the chain {chain[:16]}, not {genesis_id[:16]}; "
                              "use another database", CONFLICT)
            migrate(self._database)
            return self._read_position()

    def retry_refused(self) -> None:
        with self._database.transaction():
            retry_refused(self._database)

    def count_refused(self) -> int:
        with self._database.transaction():
            (count,), = self._database.execute("SELECT count(*) FROM creto_records WHERE refusal IS NOT NULL")
            return int(count)

    def get_digest(self, position: Position, commit: int) -> str:
        with self._transaction_at(position):
            (digest,), = self._database.execute("SELECT digest FROM creto_commits WHERE commit_index = ?", (commit,))
            return str(digest)

    def add_opening_balances(self, position: Position, balances: Mapping[str, int], time: str | None) -> None:
        """Does nothing if the tables have them already."""
        with self._transaction_at(position):
            rows = [(0, 0, number, time, None, "genesis", account, amount, None)
                    for number, (account, amount) in enumerate(balances.items())]
            insert(self._database, "creto_payments", rows, "ON CONFLICT DO NOTHING")

    def find_first_unconfirmed(self) -> Unconfirmed | None:
        return min(self._select_unconfirmed("ORDER BY commit_index LIMIT 1"), default=None)

    def find_unconfirmed_recovery(self, era: int) -> Unconfirmed | None:
        """The commit with which the mirror has gone beyond this era."""
        return min(self._select_unconfirmed("WHERE previous_era <= ? AND era > ?", era, era), default=None)

    def list_unconfirmed(self, last: int, count: int) -> list[Unconfirmed]:
        """The newest ones up to `last` that follow each other without a gap, in ascending order."""
        marks = self._select_unconfirmed("WHERE commit_index <= ? ORDER BY commit_index DESC LIMIT ?", last, count)
        return sorted(mark for distance, mark in enumerate(marks) if mark.commit == marks[0].commit - distance)

    def confirm(self, marks: Sequence[Unconfirmed]) -> None:
        with self._database.transaction():
            self._database.execute_many("DELETE FROM creto_unconfirmed WHERE commit_index = ? AND contents_digest = ?",
                                        [(mark.commit, mark.digest) for mark in marks])

    def add_snapshot(self, position: Position, commit: Row, era: int, pages: Iterable[list[Version]],
                     get_marks: Callable[[], Sequence[Unconfirmed]] = list) -> Position:
        """Replaces all rows by the records after `commit`, which is a row of creto_commits."""
        with self._transaction_at(position):
            self._drop_undone()
            self._database.execute("DELETE FROM creto_records")
            self._delete_history_after(-1)  # opening balances would make the sums look complete
            insert(self._database, "creto_commits", [commit])
            for page in pages:
                write_versions(self._database, page, page)
            self._mark(get_marks())
            return self._write_position(Position(commit[0], commit[0], era))

    def add_commits(self, position: Position, events: Sequence[Event], era: int,
                    marks: Sequence[Unconfirmed] = ()) -> Position:
        """`events` are those of the whole commits that follow the position."""
        with self._transaction_at(position):
            rows = Rows(lambda key: find_record(self._database, key))
            for event in events:
                rows.add_event(event)
            insert(self._database, "creto_commits", rows.commits)
            insert(self._database, "creto_transactions", rows.transactions)
            insert(self._database, "creto_operations", rows.operations)
            insert(self._database, "creto_payments", rows.payments)
            write_versions(self._database, list(rows.versions.values()), list(rows.newest.values()))
            self._mark(marks)
            return self._write_position(Position(position.start, events[-1]["commit_index"], era))

    def roll_back(self, position: Position, kept: int, era: int | None = None) -> Position:
        """Undoes all commits after `kept`, and returns to `era` if that is given."""
        execute = self._database.execute
        with self._transaction_at(position):
            if (undone := self._read_undone()) and kept < undone.kept:
                for table, copy in UNDONE.items():
                    execute(f"INSERT INTO {copy} SELECT {COLUMNS[table]} FROM {table} "
                            f"WHERE {commit_column_of(table)} BETWEEN ? AND ?", (kept + 1, undone.kept))
                execute("UPDATE creto_undone SET kept_commit = ?", (kept,))
            rebuild_records(self._database, written_after=kept, as_of=kept)
            if position.start > 0 and execute("SELECT 1 FROM creto_records WHERE value_bytes IS NULL LIMIT 1"):
                raise Failure("a recovery has brought back a value that was pruned before the mirror began; "
                              "mirror into a new database", CONFLICT)
            self._delete_history_after(kept)
            return self._write_position(Position(position.start, kept, position.era if era is None else era))

    def keep_undone(self, position: Position) -> None:
        """From now on, rollbacks keep what is needed to return to this position. An earlier call takes precedence."""
        database = self._database
        with self._transaction_at(position):
            if has_undone(database):
                return
            if not has_unconfirmed(database):
                create_unconfirmed(database)
            database.execute(f"CREATE TABLE creto_undone ({UNDONE_COLUMNS.format_map(database.types)})")
            database.execute("INSERT INTO creto_undone VALUES (?, ?, ?)",
                             (position.commit, position.commit, position.era))
            for table, copy in UNDONE.items():
                database.execute(f"CREATE TABLE {copy} AS SELECT {COLUMNS[table]} FROM {table} LIMIT 0")

    def find_undone(self) -> Undone | None:
        with self._database.transaction():
            return self._read_undone()

    def restore_undone(self, position: Position) -> None:
        """Returns to the position of `keep_undone`."""
        with self._transaction_at(position):
            if not (undone := self._read_undone()):
                raise Overtaken
            rebuild_records(self._database, written_after=undone.kept, as_of=undone.kept)
            self._delete_history_after(undone.kept)
            for table, copy in UNDONE.items():
                self._database.execute(f"INSERT INTO {table} ({COLUMNS[table]}) SELECT {COLUMNS[table]} FROM {copy}")
            rebuild_records(self._database, written_after=undone.kept, as_of=undone.commit)
            self._drop_undone()
            self._write_position(Position(position.start, undone.commit, undone.era))

    def drop_undone(self, position: Position) -> None:
        with self._transaction_at(position):
            self._drop_undone()

    def _read_undone(self) -> Undone | None:
        if not has_undone(self._database):
            return None
        rows = self._database.execute("""SELECT kept_commit, undone_commit, era, digest FROM creto_undone
                                         LEFT JOIN creto_undone_commits ON commit_index = kept_commit + 1""")
        return Undone(*rows[0]) if rows else None

    def _drop_undone(self) -> None:
        if has_undone(self._database):
            for table in "creto_undone", *UNDONE.values():
                self._database.execute(f"DROP TABLE {table}")

    def _delete_history_after(self, kept: int) -> None:
        self._database.execute("DELETE FROM creto_versions WHERE version > ?", (kept,))
        optional = ["creto_unconfirmed"] if has_unconfirmed(self._database) else []
        for table in ("creto_commits", "creto_transactions", "creto_operations", "creto_payments", *optional):
            self._database.execute(f"DELETE FROM {table} WHERE commit_index > ?", (kept,))

    def _mark(self, marks: Sequence[Unconfirmed]) -> None:
        if marks:
            if not has_unconfirmed(self._database):
                create_unconfirmed(self._database)
            self._database.execute("DELETE FROM creto_unconfirmed WHERE commit_index >= ?", (marks[0].commit,))
            insert(self._database, "creto_unconfirmed", marks)

    def _select_unconfirmed(self, clauses: str, *parameters: int) -> list[Unconfirmed]:
        with self._database.transaction():
            if not has_unconfirmed(self._database):
                return []
            query = f"SELECT {COLUMNS['creto_unconfirmed']} FROM creto_unconfirmed {clauses}"
            rows = self._database.execute(query, parameters)
            return [Unconfirmed(*row) for row in rows]

    @contextmanager
    def _transaction_at(self, position: Position) -> Iterator[None]:
        with self._database.transaction():
            if self._read_position() != position:
                raise Overtaken
            yield

    def _read_chain(self) -> str:
        return str(self._database.execute("SELECT genesis_id FROM creto_mirror")[0][0])

    def _read_position(self) -> Position:
        return Position(*self._database.execute("SELECT start_commit, commit_index, era FROM creto_mirror")[0])

    def _write_position(self, position: Position) -> Position:
        self._database.execute("UPDATE creto_mirror SET start_commit = ?, commit_index = ?, era = ?, fence_commit = ?",
                               (*position, position.commit))
        return position
