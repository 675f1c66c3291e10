# SPDX-License-Identifier: Apache-2.0
"""What the mirror needs of a database."""
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any, Protocol

Row = tuple[Any, ...]
PAGE_ROWS = 500


class Database(Protocol):
    """Statements are constants of this package, with "?" for each parameter. Data is only ever a parameter."""

    types: Mapping[str, str]  # for the placeholders in statements

    def transaction(self) -> AbstractContextManager[None]:
        """Connects if necessary, and excludes other mirrors until the block ends. All other calls are made
        inside it. Errors of the database leave it as Unavailable or Failure."""

    def savepoint(self) -> AbstractContextManager[None]:
        """If the database refuses a statement, undoes the block and raises Refused. The transaction goes on."""

    def altering(self, tables: Sequence[str]) -> AbstractContextManager[None]:
        """For a block that adds and fills columns: no trigger of these tables fires, and no view may break."""

    def execute(self, statement: str, parameters: Row = ()) -> list[Row]: ...

    def execute_many(self, statement: str, rows: Sequence[Row]) -> None: ...

    def list_names(self) -> set[str]:
        """The names of all tables, views and indexes."""

    def list_columns(self, table: str) -> set[str]: ...

    def list_attached(self, table: str) -> set[str]:
        """The names of its triggers and indexes, without the primary key."""

    def close(self) -> None: ...


def quote(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def select_pages(database: Database, order: Sequence[str], others: Sequence[str], source: str,
                 parameters: Row = ()) -> Iterator[list[Row]]:
    """Reads any number of rows in bounded memory. The columns `order` come first, and identify a row. `source` is
    a table with its WHERE clause."""
    key, marks = ", ".join(order), ", ".join("?" for _ in order)
    query, limit = f"SELECT {', '.join([*order, *others])} FROM {source}", f"ORDER BY {key} LIMIT {PAGE_ROWS}"
    page = database.execute(f"{query} {limit}", parameters)
    while page:
        yield page
        page = database.execute(f"{query} AND ({key}) > ({marks}) {limit}", parameters + page[-1][:len(order)])
