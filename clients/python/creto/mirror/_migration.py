# SPDX-License-Identifier: Apache-2.0
"""Brings tables of the first format, which version 0.4.0 wrote, to the current one.

It only adds columns, so views, indexes and grants stay. It asks no node, because they may have pruned the history."""
import json

from .._bytes import to_bytes
from ._database import Database, select_pages
from ._errors import CONFLICT, Failure, report
from ._json import json_of
from ._schema import FORMAT, RECORD_TABLES, read_format

NEW_COLUMNS = {
    **dict.fromkeys(RECORD_TABLES, {"writer": "TEXT", "value_json": "TEXT", "refusal": "TEXT"}),
    # A mirror of 0.4.0 that is running does not read the format again, and would leave an old writer beside a new
    # value. It does not move the fence, so its next transaction fails.
    "creto_mirror": {
        "fence_commit": "{integer} CONSTRAINT needs_a_newer_creto_mirror CHECK (fence_commit = commit_index)"},
}


def migrate(database: Database) -> None:
    """Runs within a transaction of the caller."""
    if read_format(database) == FORMAT:
        return
    for table, columns in NEW_COLUMNS.items():
        if taken := database.list_columns(table) & columns.keys():
            raise Failure(f"this version of creto-mirror needs the name of your column {table}.{min(taken)}; "
                          "nothing was changed. Rename that column", CONFLICT)
    with database.altering(list(NEW_COLUMNS)):
        for table, columns in NEW_COLUMNS.items():
            for name, definition in columns.items():
                database.execute(f"ALTER TABLE {table} ADD COLUMN {name} {definition.format_map(database.types)}")
        for table in RECORD_TABLES:
            database.execute(f"CREATE INDEX {table}_refused ON {table} (key_bytes, version) WHERE refusal IS NOT NULL")
        if database.execute("SELECT 1 FROM creto_versions LIMIT 1"):
            report("migrating the tables of version 0.4.0")
            fill_writers(database)
            fill_json(database)
            database.execute("""UPDATE creto_records AS r SET (writer, value_json) = (
                SELECT writer, value_json FROM creto_versions WHERE key_bytes = r.key_bytes AND version = r.version)""")
        database.execute("UPDATE creto_mirror SET format = ?, fence_commit = commit_index", (FORMAT,))


def fill_writers(database: Database) -> None:
    """The last put or delete of a commit counts. A version that was only given keeps the writer before it."""
    for page in select_pages(database, ["commit_index", "position", "number"], ["actor", "CAST(details AS TEXT)"],
                             "creto_operations WHERE op IN ('put', 'delete')"):
        database.execute_many("UPDATE creto_versions SET writer = ? WHERE key_bytes = ? AND version = ?",
                              [(actor, to_bytes(json.loads(details)["key"]), commit)
                               for commit, _, _, actor, details in page])
    database.execute("""UPDATE creto_versions AS v SET writer = (
                            SELECT writer FROM creto_versions
                            WHERE key_bytes = v.key_bytes AND version < v.version AND writer IS NOT NULL
                            ORDER BY version DESC LIMIT 1)
                        WHERE writer IS NULL""")


def fill_json(database: Database) -> None:
    for page in select_pages(database, ["key_bytes", "version"], ["value"], "creto_versions WHERE value IS NOT NULL"):
        database.execute_many("UPDATE creto_versions SET value_json = ? WHERE key_bytes = ? AND version = ?",
                              [(value, key, version) for key, version, value in page if json_of(value)])
