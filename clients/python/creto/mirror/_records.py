# SPDX-License-Identifier: Apache-2.0
"""Writes creto_records and creto_versions, within a transaction of the caller.

Any account can write a record that an index or trigger of the user cannot read. That must not stop the mirror, so
such a record is stored like a binary one: with its bytes, but without their text."""
from collections.abc import Sequence

from ._database import Database, Row, select_pages
from ._errors import Failure, Refused, report
from ._insert import COLUMNS, RECORD, explain, reason_of, try_insert
from ._json import json_of
from ._rows import Version, text_of
from ._schema import RECORD_TABLES

AS_VERSION = "key_bytes, value_bytes, owner, version, {time_as_text}, transaction_id, FALSE, writer"
OR_UPDATE = ("ON CONFLICT (key_bytes) DO UPDATE SET "
             + ", ".join(f"{column} = excluded.{column}" for column in RECORD.split(", ")))


def texts_of(key: bytes, value: bytes | None) -> Row:
    """The columns key, value and value_json."""
    text = text_of(value)
    return text_of(key), text, json_of(text)


def row_of(version: Version) -> Row:
    return (*texts_of(version.key, version.value), None, version.key, version.value, version.owner, version.commit,
            version.time, version.transaction_id, version.writer)


def name_record(key: bytes, version: int) -> str:
    return f"the record {text_of(key) or key!r} of commit {version}"


def find_record(database: Database, key: bytes) -> Version | None:
    columns = AS_VERSION.format_map(database.types)
    rows = database.execute(f"SELECT {columns} FROM creto_records WHERE key_bytes = ?", (key,))
    return Version(*rows[0]) if rows else None


def write_versions(database: Database, versions: Sequence[Version], newest: Sequence[Version]) -> None:
    """`newest` are those of the versions that become current."""
    rows = {version: row_of(version) for version in versions}
    write_rows(database, "creto_versions", [(*rows[version], version.deleted) for version in versions])
    write_rows(database, "creto_records", [rows[version] for version in newest if not version.deleted], OR_UPDATE)
    database.execute_many("DELETE FROM creto_records WHERE key_bytes = ?",
                          [(version.key,) for version in newest if version.deleted])


def rebuild_records(database: Database, written_after: int, as_of: int) -> None:
    """Each record that was written after the one commit gets its version as of the other."""
    database.execute("DELETE FROM creto_records WHERE key_bytes IN "
                     "(SELECT key_bytes FROM creto_versions WHERE version > ?)", (written_after,))
    last = "(SELECT max(version) FROM creto_versions WHERE key_bytes = v.key_bytes)"
    kept = f"""SELECT {AS_VERSION.format_map(database.types)} FROM creto_versions AS v WHERE NOT deleted AND version = (
                   SELECT max(version) FROM creto_versions WHERE key_bytes = v.key_bytes AND version <= ?)"""
    for page in select_pages(database, ["version", "key_bytes"], [last], "creto_versions AS v WHERE version > ?",
                             (written_after,)):
        if keys := [key for version, key, last_version in page if version == last_version]:
            rows = database.execute(f"{kept} AND key_bytes IN ({', '.join('?' for _ in keys)})", (as_of, *keys))
            write_rows(database, "creto_records", [row_of(Version(*row)) for row in rows])


def write_rows(database: Database, table: str, rows: Sequence[Row], on_conflict: str = "") -> None:
    def is_taken(columns: dict[str, object]) -> bool:
        return not any(try_insert(database, table, [tuple(columns.values())], on_conflict))

    for number, (row, refused) in enumerate(try_insert(database, table, rows, on_conflict)):
        columns = dict(zip(COLUMNS[table].split(", "), row))
        record = name_record(columns["key_bytes"], columns["version"])
        columns |= {"value": None, "value_json": None, "refusal": reason_of(refused)}
        if not (refused.is_unreadable and (is_taken(columns) or is_taken(columns | {"key": None}))):
            raise Failure(explain(database, table, record, refused))
        if number == 0:
            warn_of(database, table, record, refused)


def retry_refused(database: Database) -> None:
    """Restores the texts that the database accepts by now, and warns if others remain."""
    for table in RECORD_TABLES:
        has_warned = False
        update = (f"UPDATE {table} SET key = ?, value = ?, value_json = ?, refusal = NULL "
                  "WHERE key_bytes = ? AND version = ?")
        source = f"{table} WHERE refusal IS NOT NULL"
        for page in select_pages(database, ["key_bytes", "version"], ["value_bytes"], source):
            for key, version, value in page:
                try:
                    with database.savepoint():
                        database.execute(update, (*texts_of(key, value), key, version))
                except Refused as refused:
                    if not has_warned:
                        warn_of(database, table, name_record(key, version), refused)
                    has_warned = True


def warn_of(database: Database, table: str, record: str, refused: Refused) -> None:
    report(f"warning: {explain(database, table, record, refused)}. Such rows have their value only in value_bytes; "
           "list them with WHERE refusal IS NOT NULL")
