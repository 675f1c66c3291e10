# SPDX-License-Identifier: Apache-2.0
"""What the mirror needs of a database."""
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any, Protocol

Row = tuple[Any, ...]


class Database(Protocol):
    """Statements are constants of this package, with "?" for each parameter. Data is only ever a parameter."""

    types: Mapping[str, str]  # for the placeholders of the schema

    def transaction(self) -> AbstractContextManager[None]:
        """Connects if necessary, and excludes other mirrors until the block ends. All other calls are made
        inside it. Errors of the database leave it as Unavailable or Failure."""

    def execute(self, statement: str, parameters: Row = ()) -> list[Row]: ...

    def execute_many(self, statement: str, rows: Sequence[Row]) -> None: ...

    def list_names(self) -> set[str]:
        """The names of all tables, views and indexes."""

    def list_columns(self, table: str) -> set[str]: ...

    def close(self) -> None: ...
