# SPDX-License-Identifier: Apache-2.0
"""The tables of a mirror. docs/reference/mirror.md describes their columns."""
from ._database import Database
from ._errors import CONFLICT, Failure

FIRST_FORMAT, FORMAT = "creto-mirror 1", "creto-mirror 2"

RECORD_TABLES = ("creto_records", "creto_versions")
RECORD_COLUMNS = """
    key {key},
    value TEXT,
    owner TEXT,
    version {integer} NOT NULL,
    time {time},
    transaction_id TEXT,
    key_bytes {bytes} NOT NULL,
    value_bytes {bytes}"""

# A new mirror is created in the first format, and then migrated like an old one.
TABLES = {
    "creto_mirror": """
        format TEXT PRIMARY KEY,
        genesis_id TEXT NOT NULL,
        start_commit {integer} NOT NULL,
        commit_index {integer} NOT NULL,
        era {integer} NOT NULL""",
    "creto_commits": """
        commit_index {integer} PRIMARY KEY,
        time {time},
        digest TEXT NOT NULL""",
    "creto_records": RECORD_COLUMNS + """,
        PRIMARY KEY (key_bytes)""",
    "creto_versions": RECORD_COLUMNS + """,
        deleted BOOLEAN NOT NULL,
        PRIMARY KEY (key_bytes, version)""",
    "creto_transactions": """
        commit_index {integer} NOT NULL,
        position {integer} NOT NULL,
        time {time},
        id TEXT NOT NULL,
        account TEXT NOT NULL,
        result TEXT NOT NULL,
        PRIMARY KEY (commit_index, position)""",
    "creto_operations": """
        commit_index {integer} NOT NULL,
        position {integer} NOT NULL,
        number {integer} NOT NULL,
        op TEXT NOT NULL,
        actor TEXT NOT NULL,
        details {json} NOT NULL,
        PRIMARY KEY (commit_index, position, number)""",
    "creto_payments": """
        commit_index {integer} NOT NULL,
        position {integer} NOT NULL,
        number {integer} NOT NULL,
        time {time},
        transaction_id TEXT,
        kind TEXT NOT NULL,
        account TEXT NOT NULL,
        amount {integer} NOT NULL,
        counterparty TEXT,
        PRIMARY KEY (commit_index, position, number)""",
}

# This table is created with its first row.
UNCONFIRMED_COLUMNS = """
    commit_index {integer} PRIMARY KEY,
    contents_digest TEXT NOT NULL,
    era {integer} NOT NULL,
    previous_era {integer} NOT NULL"""

# This table exists only while a recovery is unconfirmed. Its row has the position before that recovery.
UNDONE_COLUMNS = """
    kept_commit {integer} PRIMARY KEY,
    undone_commit {integer} NOT NULL,
    era {integer} NOT NULL"""

INDEXES = {
    "creto_records_key": "creto_records (key)",
    "creto_records_owner": "creto_records (owner)",
    "creto_versions_key": "creto_versions (key)",
    "creto_versions_version": "creto_versions (version)",
    "creto_transactions_id": "creto_transactions (id)",
    "creto_transactions_account": "creto_transactions (account)",
    # SQLite adds amounts in the order of this index, in which no partial sum overflows.
    "creto_payments_account": "creto_payments (account, commit_index, position, number)",
}

VIEWS = {"creto_balances": "SELECT account, sum(amount) AS balance FROM creto_payments GROUP BY account"}


def read_format(database: Database) -> str | None:
    rows = database.execute("SELECT format FROM creto_mirror")
    return rows[0][0] if len(rows) == 1 else None


def has_mirror(database: Database) -> bool:
    """False if the tables have yet to be created. Raises Failure if their names are used for something else."""
    taken = database.list_names() & {*TABLES, *INDEXES, *VIEWS}
    if not taken:
        return False
    has_marker = "creto_mirror" in taken and {"format", "genesis_id"} <= database.list_columns("creto_mirror")
    if not has_marker or read_format(database) not in (FIRST_FORMAT, FORMAT):
        raise Failure(f"the database has {min(taken)}, which this version of creto-mirror did not create; "
                      "nothing was changed. Use another database or schema", CONFLICT)
    if missing := TABLES.keys() - taken:
        raise Failure(f"the table {min(missing)} is missing; mirror into a new database or schema", CONFLICT)
    return True


def has_unconfirmed(database: Database) -> bool:
    return {"contents_digest", "previous_era"} <= database.list_columns("creto_unconfirmed")


def create_unconfirmed(database: Database) -> None:
    if "creto_unconfirmed" in database.list_names():
        raise Failure("the database has creto_unconfirmed, which creto-mirror did not create; rename it", CONFLICT)
    database.execute(f"CREATE TABLE creto_unconfirmed ({UNCONFIRMED_COLUMNS.format_map(database.types)})")


def has_undone(database: Database) -> bool:
    return {"kept_commit", "undone_commit"} <= database.list_columns("creto_undone")


def create_mirror(database: Database, genesis_id: str) -> None:
    for name, columns in TABLES.items():
        database.execute(f"CREATE TABLE {name} ({columns.format_map(database.types)})")
    for name, columns in INDEXES.items():
        database.execute(f"CREATE INDEX {name} ON {columns}")
    for name, query in VIEWS.items():
        database.execute(f"CREATE VIEW {name} AS {query}")
    database.execute("INSERT INTO creto_mirror VALUES (?, ?, 0, 0, 0)", (FIRST_FORMAT, genesis_id))
