# SPDX-License-Identifier: Apache-2.0
"""Begins a mirror with the current records, for --from-now."""
from collections.abc import Iterator
from contextlib import suppress
from itertools import takewhile
from typing import Any

from .._bytes import to_bytes
from .._client import Client
from .._errors import NodeError
from .._subject import percent
from ._ledger import extend_digest, read_commit, read_head
from ._rows import Version, time_of
from ._store import Position, Store, Unconfirmed


def copy_state(client: Client, store: Store, position: Position) -> Position:
    try:
        return Snapshot(client).copy(store, position)
    except NodeError as error:
        if error.result in ("pruned", "no-such-commit"):  # the next attempt takes another commit
            raise NodeError(str(error)) from None
        raise


def read_page(client: Client, query: str) -> Any:
    """Nodes cut a page short after some time, each at another record, and then do not agree. One record always fits."""
    for limit in 100, 10:
        with suppress(NodeError):
            return client.read(f"/v1/state?limit={limit}{query}")
    return client.read(f"/v1/state?limit=1{query}")


class Snapshot:
    """The records after a commit, by default the newest."""

    def __init__(self, client: Client, era: int | None = None, commit: int = 0) -> None:
        self._client, self._nodes = client, client._core.nodes
        self._unconfirmed_before = self._nodes.unconfirmed_reads
        self._era = read_head(client).era if era is None else era
        self._first_page = read_page(client, f"&at={commit}" if commit else "")
        self._index = commit or self._first_page["commit_index"]
        self.digest = ""  # of all that has been read
        if self._index:
            found = read_commit(client, self._index)
            self._commit = self._index, time_of(found["timestamp_ms"]), found["digest"]
            self.digest = extend_digest("", list(self._commit))

    def read_pages(self) -> Iterator[list[Version]]:
        page = self._first_page
        while True:
            for record in page["records"]:
                self.digest = extend_digest(self.digest, record)
            yield [version_of(self._client, record, self._index) for record in page["records"]]
            if "next" not in page:
                break
            page = read_page(self._client, f"&cursor={percent(page['next'])}")
        if read_head(self._client).era != self._era:
            raise NodeError("the network was recovered while the records were copied")

    def is_confirmed(self) -> bool:
        return self._nodes.needed == 1 or self._nodes.unconfirmed_reads == self._unconfirmed_before

    def copy(self, store: Store, position: Position) -> Position:
        if self._index == 0:
            return position
        return store.add_snapshot(position, self._commit, self._era, self.read_pages(), self._get_marks)

    def _get_marks(self) -> list[Unconfirmed]:
        return [] if self.is_confirmed() else [Unconfirmed(self._index, self.digest, self._era, 0)]


def version_of(client: Client, record: dict[str, Any], commit: int) -> Version:
    key = to_bytes(record["key"])
    value = find_pruned_value(client, key, commit) if record.get("pruned") else to_bytes(record["value"])
    return Version(key, value, record.get("owner"), record["version"], time_of(record.get("timestamp_ms")), None,
                   writer=record.get("writer"))


def find_pruned_value(client: Client, key: bytes, commit: int) -> bytes | None:
    """A node no longer has the value of an old record that has changed since `commit`. The event of a put or
    delete will replace it. A give keeps it, so then the current value is the one that is missing."""
    current = client.get(key)
    later = takewhile(lambda version: version["version"] > commit, client.history(key))
    return to_bytes(current["value"]) if current and all(version.get("given") for version in later) else None
