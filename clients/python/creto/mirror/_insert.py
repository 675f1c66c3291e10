# SPDX-License-Identifier: Apache-2.0
"""Inserts rows into tables to which users may have added columns, indexes, constraints and triggers."""
from collections.abc import Iterator, Sequence

from ._database import Database, Row
from ._errors import Failure, Refused
from ._schema import INDEXES

RECORD = "key, value, value_json, refusal, key_bytes, value_bytes, owner, version, time, transaction_id, writer"
COLUMNS = {
    "creto_commits": "commit_index, time, digest",
    "creto_records": RECORD,
    "creto_versions": RECORD + ", deleted",
    "creto_transactions": "commit_index, position, time, id, account, result",
    "creto_operations": "commit_index, position, number, op, actor, details",
    "creto_payments": "commit_index, position, number, time, transaction_id, kind, account, amount, counterparty",
    "creto_unconfirmed": "commit_index, contents_digest, era, previous_era",
}
REASON_LENGTH_MAX = 200


def try_insert(database: Database, table: str, rows: Sequence[Row], on_conflict: str) -> Iterator[tuple[Row, Refused]]:
    """Inserts the rows in their order, and yields each one that is refused before it goes on."""
    if not rows:
        return
    marks = ", ".join("?" for _ in rows[0])
    try:
        with database.savepoint():
            database.execute_many(f"INSERT INTO {table} ({COLUMNS[table]}) VALUES ({marks}) {on_conflict}", rows)
    except Refused as refused:
        if middle := len(rows) // 2:
            yield from try_insert(database, table, rows[:middle], on_conflict)
            yield from try_insert(database, table, rows[middle:], on_conflict)
        else:
            yield rows[0], refused


def insert(database: Database, table: str, rows: Sequence[Row], on_conflict: str = "") -> None:
    """For the tables whose first column is the commit."""
    for row, refused in try_insert(database, table, rows, on_conflict):
        raise Failure(explain(database, table, f"a row of commit {row[0]}", refused))


def reason_of(refused: Refused) -> str:
    """The message of the database may quote what a stranger has written."""
    return "".join(letter if letter.isprintable() else "?" for letter in str(refused)[:REASON_LENGTH_MAX])


def explain(database: Database, table: str, what: str, refused: Refused) -> str:
    """Neither database says in which index an expression has failed."""
    added = sorted(database.list_attached(table) - {*INDEXES, f"{table}_refused"})
    suspects = f"your index or trigger {' or '.join(added)}" if added else "its constraints, columns and grants"
    return f"{table} refuses {what} ({reason_of(refused)}); check {suspects}"
