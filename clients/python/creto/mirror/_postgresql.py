# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL as the database. Only this module needs psycopg.

A pool may give each transaction another session, so no setting, lock or prepared statement outlives one."""
import os
import re
import select
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from itertools import chain

import psycopg
from psycopg.conninfo import conninfo_to_dict, make_conninfo

from ._database import Row, quote
from ._errors import USAGE, Failure, Refused, Unavailable, report

LOCK_CLASS = int.from_bytes(b"CRTO")  # of the advisory lock; its second key is the schema
LOCK_SECONDS = 2  # then the mirror says for whom it waits, and tries again
BEGIN_SECONDS = 10  # the same for a pool without a free session
FROZEN_SECONDS = 20  # for which another mirror may hold the lock without sending anything
INSERT_ROWS = 200  # in one statement
# Without the keepalives, a server that vanishes would block the mirror for hours.
DEFAULTS = {"fallback_application_name": "creto-mirror", "keepalives_idle": "30", "keepalives_interval": "10",
            "keepalives_count": "3", "tcp_user_timeout": "60000"}

BEFORE_TABLE = re.compile(r"\b(FROM|INTO|JOIN|ON|TABLE|UPDATE|VIEW) (?=creto_)")
ROW_OF_VALUES = re.compile(r"(?<=VALUES )\([?, ]+\)")
UNREADABLE = ("22", "54")  # the classes of SQLSTATE for invalid data and for exceeded limits
ENABLE_TRIGGER = {"O": "ENABLE", "A": "ENABLE ALWAYS", "R": "ENABLE REPLICA"}
IN_SCHEMA = "relnamespace = (SELECT oid FROM pg_namespace WHERE nspname = ?)"
TABLE_ID = f"(SELECT oid FROM pg_class WHERE {IN_SCHEMA} AND relname = ?)"
LOCK_HOLDERS = f"""
    SELECT pid, locktype = 'advisory',
           usename = current_user AND wait_event_type = 'Client' AND extract(epoch FROM now() - state_change) >= ?
    FROM pg_locks JOIN pg_stat_activity USING (pid)
    WHERE granted AND datname = current_database() AND (
        locktype = 'advisory' AND classid = {LOCK_CLASS} AND objid = pg_catalog.hashtext(?)::oid AND objsubid = 2
        OR relation IN (SELECT oid FROM pg_class WHERE {IN_SCHEMA} AND relname ~ '^creto_'))
    ORDER BY 2 DESC, mode = 'AccessShareLock', xact_start"""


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
                                "time": "timestamptz", "json": "jsonb", "time_as_text": "to_json(time) #>> '{}'"}

    def __init__(self, url: str, schema: str | None = None) -> None:
        self._conninfo, self._schema = make_conninfo("", **parse_url(url)), schema or ""
        try:
            self._connect()
        except psycopg.Error as error:  # at the start, a wrong address or password is the likely cause
            advice = "; behind a pool, choose the schema with --schema" if "startup parameter" in str(error) else ""
            raise Failure(describe(error) + advice) from None

    def _connect(self) -> None:
        self._connection = psycopg.connect(self._conninfo, autocommit=True, prepare_threshold=None,
                                           cursor_factory=psycopg.RawCursor)

    @contextmanager
    def transaction(self) -> Iterator[None]:
        try:
            if self._connection.closed:
                self._connect()
            with self._plain_transaction():
                self._enter_schema()
                self.execute("SELECT pg_catalog.pg_advisory_xact_lock(?, pg_catalog.hashtext(?))",
                             (LOCK_CLASS, self._schema))
                yield
        except psycopg.errors.LockNotAvailable:
            raise Unavailable(f"PostgreSQL: {self._resolve_lock()}") from None
        except psycopg.Error as error:
            kind = Unavailable if self._may_pass(error) else Failure
            self.close()
            raise kind(describe(error)) from None

    def _may_pass(self, error: psycopg.Error) -> bool:
        """After a failover, the old primary may come back as a read-only standby."""
        is_outage = isinstance(error, (psycopg.OperationalError, psycopg.errors.ReadOnlySqlTransaction))
        return self._connection.closed or is_outage and not is_unreadable(error)

    @contextmanager
    def _plain_transaction(self) -> Iterator[None]:
        try:
            self._begin()
        except BaseException:
            self.close()
            raise
        try:
            yield
        except BaseException:
            try:
                self._connection.rollback()
            except psycopg.Error:
                self.close()
            raise
        self._connection.commit()

    def _begin(self) -> None:
        """Uses libpq, because psycopg has no time limit. The isolation level lets a transaction see what the
        previous holder of the lock has written."""
        libpq = self._connection.pgconn
        libpq.send_query(f"BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = '{LOCK_SECONDS}s'".encode())
        while libpq.is_busy():
            if not select.select([libpq.socket], [], [], BEGIN_SECONDS)[0]:
                raise psycopg.OperationalError("the server does not answer, or its pool has no free connection")
            libpq.consume_input()
        while result := libpq.get_result():
            if result.error_message:
                raise psycopg.OperationalError(result.error_message.decode(errors="replace"))

    def _enter_schema(self) -> None:
        """The rest of the search path stays, for the triggers of the user."""
        self._schema = self._schema or self._choose_schema()
        (encoding, _, schema), = self.execute(
            "SELECT current_setting('server_encoding'), set_config('search_path', "
            "rtrim(? || ',' || current_setting('search_path'), ', '), true), current_schema()", (quote(self._schema),))
        if encoding != "UTF8":
            raise Failure(f"the database has the encoding {encoding}; create one with UTF8", USAGE)
        if schema != self._schema:
            raise Failure("the schema of the mirror does not exist, or this user may not use it; check --schema", USAGE)

    def _choose_schema(self) -> str:
        (first, with_mirror), = self.execute("""SELECT current_schema(), (
            SELECT nspname FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE c.oid = to_regclass('creto_mirror'))""")
        if first is None:
            raise Failure("no schema of the search_path exists, or this user may not use it", USAGE)
        if with_mirror not in (None, first):
            report(f"warning: beginning a new mirror in the schema {quote(first)}; to continue the one in "
                   f"{quote(with_mirror)}, name it with --schema")
        return str(first)

    def _resolve_lock(self) -> str:
        """Says who holds a lock, and disconnects a frozen mirror, which loses only its open transaction.
        The server's own limit for idle transactions misses a client that freezes within a batch of rows."""
        with suppress(psycopg.Error), self._plain_transaction():
            if holders := self.execute(LOCK_HOLDERS, (FROZEN_SECONDS, self._schema, self._schema)):
                pid, is_mirror, is_frozen = holders[0]
                if is_mirror and is_frozen:
                    self.execute("SELECT pg_catalog.pg_terminate_backend(?)", (pid,))
                    return f"disconnected another mirror, which was frozen in a transaction (server process {pid})"
                return f"another {'mirror' if is_mirror else 'program'} holds a lock (server process {pid})"
        return "another program holds a lock"

    @contextmanager
    def savepoint(self) -> Iterator[None]:
        self.execute("SAVEPOINT attempt")
        try:
            yield
        except psycopg.Error as error:
            if self._may_pass(error):
                raise
            self.execute("ROLLBACK TO attempt; RELEASE attempt")
            raise Refused(describe(error), is_unreadable(error)) from None
        self.execute("RELEASE attempt")

    @contextmanager
    def altering(self, tables: Sequence[str]) -> Iterator[None]:
        query = (f"SELECT tgname, tgenabled::text FROM pg_trigger WHERE tgrelid = {TABLE_ID} "
                 "AND NOT tgisinternal AND tgenabled <> 'D'")
        triggers = [(table, *row) for table in tables for row in self.execute(query, (self._schema, table))]
        try:
            self.execute("SET LOCAL statement_timeout = 0")
            for table, name, _ in triggers:
                self._connection.execute(f"ALTER TABLE {table} DISABLE TRIGGER {quote(name)}")
            yield
            for table, name, mode in triggers:
                self._connection.execute(f"ALTER TABLE {table} {ENABLE_TRIGGER[mode]} TRIGGER {quote(name)}")
        except psycopg.errors.InsufficientPrivilege as error:
            raise Failure(f"{describe(error)}; nothing was changed. Run the mirror once as the owner of its tables, "
                          "with the right to create in their schema") from None

    def _translate(self, statement: str) -> str:
        """Names the schema, so that a missing table never resolves to that of another mirror in the search path."""
        first, *rest = statement.split("?")
        numbered = first + "".join(f"${number}{text}" for number, text in enumerate(rest, 1))
        return BEFORE_TABLE.sub(lambda match: f"{match[0]}{quote(self._schema)}.", numbered)

    def execute(self, statement: str, parameters: Row = ()) -> list[Row]:
        cursor = self._connection.execute(self._translate(statement), parameters)
        return cursor.fetchall() if cursor.description else []

    def execute_many(self, statement: str, rows: Sequence[Row]) -> None:
        """The server plans each statement anew, so an INSERT takes many rows at once."""
        if values := ROW_OF_VALUES.search(statement):
            for start in range(0, len(rows), INSERT_ROWS):
                batch = rows[start:start + INSERT_ROWS]
                self.execute(statement.replace(values[0], ",".join([values[0]] * len(batch))), tuple(chain(*batch)))
        elif rows:
            self._connection.cursor().executemany(self._translate(statement), rows)

    def _list(self, query: str, *parameters: str) -> set[str]:
        return {name for name, in self.execute(query, (self._schema, *parameters))}

    def list_names(self) -> set[str]:
        return self._list(f"SELECT relname FROM pg_class WHERE {IN_SCHEMA}")

    def list_columns(self, table: str) -> set[str]:
        return self._list(f"SELECT attname FROM pg_attribute WHERE attrelid = {TABLE_ID}", table)

    def list_attached(self, table: str) -> set[str]:
        triggers = self._list(f"SELECT tgname FROM pg_trigger WHERE tgrelid = {TABLE_ID} AND NOT tgisinternal", table)
        return triggers | self._list("SELECT relname FROM pg_index JOIN pg_class ON oid = indexrelid "
                                     f"WHERE indrelid = {TABLE_ID} AND NOT indisprimary", table)

    def close(self) -> None:
        self._connection.close()


def is_unreadable(error: psycopg.Error) -> bool:
    return (error.sqlstate or "").startswith(UNREADABLE)


def describe(error: psycopg.Error) -> str:
    """Only the first line: the others may quote the data."""
    return "PostgreSQL: " + " ".join(str(error).partition("\n")[0].split())
