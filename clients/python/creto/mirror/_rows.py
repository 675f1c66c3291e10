# SPDX-License-Identifier: Apache-2.0
"""Turns events into the rows of the tables."""
import json
from collections.abc import Callable, Mapping
from datetime import datetime, timedelta
from typing import Any, NamedTuple

from .._bytes import to_bytes, to_text
from .._operations import Operation, actor_of
from .._results import Event
from ._database import Row

POSITION_OF_COMMIT = 999_999_998  # as in the ids of events


def text_of(data: bytes | None) -> str | None:
    """None unless both databases can hold these bytes as text."""
    text = None if data is None or b"\0" in data else to_text(data)
    return text if isinstance(text, str) else None


def time_of(timestamp_ms: int | None) -> str | None:
    """None for a time that is unknown, or after the year 9999."""
    if timestamp_ms is None:
        return None
    try:
        return (datetime(1970, 1, 1) + timedelta(milliseconds=timestamp_ms)).isoformat(timespec="milliseconds") + "Z"
    except OverflowError:
        return None


def without_nul(value: Any) -> Any:
    """PostgreSQL refuses NUL in JSON, so such text takes the form that binary data has."""
    if isinstance(value, str) and "\0" in value:
        return {"hex": value.encode().hex()}
    if isinstance(value, Mapping):
        return {name: without_nul(member) for name, member in value.items()}
    return [without_nul(item) for item in value] if isinstance(value, list) else value


def details_of(operation: Operation) -> str:
    """The value of a put is left out, because creto_versions has it."""
    left_out = ("op", "value") if operation["op"] == "put" else ("op",)
    members = {name: value for name, value in operation.items() if name not in left_out}
    return json.dumps(without_nul(members), ensure_ascii=False, separators=(",", ":"))


class Version(NamedTuple):
    key: bytes
    value: bytes | None
    owner: str | None
    commit: int
    time: str | None
    transaction_id: str | None
    deleted: bool = False
    writer: str | None = None


class Rows:
    """The rows of some whole commits. `find_record` returns a record as it was before them."""

    def __init__(self, find_record: Callable[[bytes], Version | None]) -> None:
        self._find_record = find_record
        self.commits: list[Row] = []
        self.transactions: list[Row] = []
        self.operations: list[Row] = []
        self.payments: list[Row] = []
        self.versions: dict[tuple[bytes, int], Version] = {}  # as in the ledger, the last write of a commit counts
        self.newest: dict[bytes, Version] = {}

    def add_event(self, event: Event) -> None:
        commit, time = event["commit_index"], time_of(event["timestamp_ms"])
        position = event.get("position", POSITION_OF_COMMIT)
        if event["event"] == "commit":
            self.commits.append((commit, time, event["digest"]))
        else:
            self.transactions.append((commit, position, time, event["id"], event["account"], event["result"]))

        # A slash takes stake, and changes no balance.
        payments: list[Row] = [(movement["kind"], movement["account"], movement["amount"], None)
                               for movement in event.get("movements", []) if movement["kind"] != "slash"]
        for number, operation in enumerate(event.get("operations", [])):
            actor = actor_of(operation, event["account"])
            self.operations.append((commit, position, number, operation["op"], actor, details_of(operation)))
            if operation["op"] == "transfer":
                payments += transfer_entries(actor, operation["to"], operation["amount"])
            elif operation["op"] in ("put", "delete", "give"):
                key = to_bytes(operation["key"])
                self._add_write(operation, Version(key, None, actor, commit, time, event["id"], writer=actor))
        self.payments += [(commit, position, number, time, event.get("id"), *payment)
                          for number, payment in enumerate(payments)]

    def _add_write(self, operation: Operation, version: Version) -> None:
        key = version.key
        if operation["op"] == "put":
            version = version._replace(value=to_bytes(operation["value"]))
        elif operation["op"] == "give":
            given = self.newest.get(key) or self._find_record(key)
            value, writer = (given.value, given.writer) if given else (None, None)
            version = version._replace(value=value, writer=writer, owner=operation["account"])
        else:
            version = version._replace(owner=None, deleted=True)
        self.newest[key] = self.versions[key, version.commit] = version


def transfer_entries(sender: str, receiver: str, amount: int) -> list[Row]:
    """One entry for each side, so that the sum of an account's entries is its balance."""
    return [("transfer", sender, -amount, receiver), ("transfer", receiver, amount, sender)]
