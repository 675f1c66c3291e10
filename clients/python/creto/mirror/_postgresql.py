# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL as the database. Only this module needs psycopg."""
import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo

from ._database import Row
from ._errors import USAGE, Failure, Unavailable

LOCK_CLASS = int.from_bytes(b"CRTO")  # of the advisory lock; its second key is the schema
# Without the keepalives, a server that vanishes would block the mirror for hours.
DEFAULTS = {"fallback_application_name": "creto-mirror", "keepalives_idle": "30", "keepalives_interval": "10",
            "keepalives_count": "3", "tcp_user_timeout": "60000"}


def parse_url(url: str) -> dict[str, str]:
    """The errors of libpq quote the URL, so they are not shown. libpq would also take the rest of a password
    with "@" or "/" for the host or the database, and name it in later errors."""
    invalid = Failure("invalid PostgreSQL URL; it is like postgresql://USER@HOST:PORT/DATABASE, with special "
                      "characters percent-encoded", USAGE)
    if re.search("[@/].*@", url.partition("://")[2], re.DOTALL):
        raise invalid
    try:
        given = {name: str(value) for name, value in conninfo_to_dict(url).items()}
    except (psycopg.Error, UnicodeError):
        raise invalid from None
    timeout = os.environ.get("PGCONNECT_TIMEOUT", "10")
    return {**DEFAULTS, "connect_timeout": timeout, **given, "client_encoding": "UTF8"}


class Postgresql:
    # The collation sorts keys as the ledger does, and lets LIKE 'prefix%' use the index.
    types: Mapping[str, str] = {"integer": "bigint", "bytes": "bytea", "key": 'text COLLATE "C"',
                                "time": "timestamptz", "json": "jsonb"}

    def __init__(self, url: str) -> None:
        self._conninfo = make_conninfo("", **parse_url(url))
        try:
            self._connect()
        except psycopg.Error as error:  # at the start, a wrong address or password is the likely cause
            raise Failure(describe(error)) from None

    def _connect(self) -> None:
        self._connection = psycopg.connect(self._conninfo, autocommit=True)
        # A transaction must see what the previous holder of the lock has written.
        self._connection.isolation_level = psycopg.IsolationLevel.READ_COMMITTED
        (encoding, schema), = self.execute("SELECT current_setting('server_encoding'), current_schema()")
        if encoding != "UTF8":
            raise Failure(f"the database has the encoding {encoding}; create one with UTF8", USAGE)
        if schema is None:
            raise Failure("no schema of the search_path exists, or this user may not use it", USAGE)

    @contextmanager
    def transaction(self) -> Iterator[None]:
        try:
            if self._connection.closed:
                self._connect()
            with self._connection.transaction():
                # A name must never resolve to a table of a later schema in the search path.
                self.execute("SELECT set_config('search_path', quote_ident(current_schema()), true), "
                             "pg_advisory_xact_lock(?, hashtext(current_schema()))", (LOCK_CLASS,))
                yield
        except psycopg.Error as error:
            # After a failover, the old primary may come back as a read-only standby.
            may_pass = isinstance(error, (psycopg.OperationalError, psycopg.errors.ReadOnlySqlTransaction))
            is_lost = self._connection.closed
            self.close()
            raise (Unavailable if may_pass or is_lost else Failure)(describe(error)) from None

    def execute(self, statement: str, parameters: Row = ()) -> list[Row]:
        cursor = self._connection.execute(statement.replace("?", "%s"), parameters)
        return cursor.fetchall() if cursor.description else []

    def execute_many(self, statement: str, rows: Sequence[Row]) -> None:
        if rows:
            self._connection.cursor().executemany(statement.replace("?", "%s"), rows)

    def list_names(self) -> set[str]:
        return {name for name, in self.execute(
            "SELECT relname FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace "
            "WHERE nspname = current_schema()")}

    def list_columns(self, table: str) -> set[str]:
        return {name for name, in self.execute("SELECT attname FROM pg_attribute WHERE attrelid = to_regclass(?)",
                                               (table,))}

    def close(self) -> None:
        self._connection.close()


def describe(error: psycopg.Error) -> str:
    """Only the first line: the others may quote the data."""
    return "PostgreSQL: " + " ".join(str(error).partition("\n")[0].split())
