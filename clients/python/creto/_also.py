# SPDX-License-Identifier: Apache-2.0
"""What a second receipt adds to the first (docs/spec/receipts.md)."""
from ._bytes import demand, to_bytes
from ._contents import Proven
from ._operations import actor_of

DATING_COMMITS = 6


def find_putter(tx: Proven, record: Proven) -> str | None:
    """The account that has put the value of this record in the transaction, if any."""
    if record["state"] != "present" or tx["commit_index"] > record["version"]:
        return None
    return next((actor_of(op, tx["account"]) for op in tx.get("operations", [])
                 if op["op"] == "put" and to_bytes(op["key"]) == to_bytes(record["key"])
                 and to_bytes(op["value"]) == to_bytes(record["value"])), None)


def add_second(first: Proven, second: Proven) -> None:
    written = first.get("version", first["commit_index"])
    commit, ms = second["commit_index"], second["timestamp_ms"]
    putter = find_putter(second, first)
    is_owner = first.get("owner") == putter
    if not putter:
        demand(commit >= written + DATING_COMMITS,
               "the second receipt shows no PUT of this record, and is too early to date it")
        first["existed_by_ms"] = min(ms, first.get("existed_by_ms", ms))
    elif commit + is_owner > first.get("put_commit", 0):
        first["put_by"], first["put_commit"] = putter, commit
        # Somebody else may have put and deleted the same value earlier in that commit.
        if is_owner and commit == written:
            first["writer"] = putter
    if "retired" in second:
        first["retired"] = True
