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
from ._ledger import read_commit, read_head
from ._rows import Version, time_of
from ._store import Position, Store


def copy_state(client: Client, store: Store, position: Position) -> Position:
    try:
        return copy_newest_state(client, store, position)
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


def copy_newest_state(client: Client, store: Store, position: Position) -> Position:
    era = read_head(client).era
    first_page = read_page(client, "")
    index = first_page["commit_index"]
    if index == 0:
        return position
    commit = read_commit(client, index)

    def read_pages() -> Iterator[list[Version]]:
        page = first_page
        while True:
            yield [version_of(client, record, index) for record in page["records"]]
            if "next" not in page:
                break
            page = read_page(client, f"&cursor={percent(page['next'])}")
        if read_head(client).era != era:
            raise NodeError("the network was recovered while the records were copied")

    return store.add_snapshot(position, (index, time_of(commit["timestamp_ms"]), commit["digest"]), era, read_pages())


def version_of(client: Client, record: dict[str, Any], commit: int) -> Version:
    key = to_bytes(record["key"])
    value = find_pruned_value(client, key, commit) if record.get("pruned") else to_bytes(record["value"])
    return Version(key, value, record.get("owner"), record["version"], time_of(record.get("timestamp_ms")), None)


def find_pruned_value(client: Client, key: bytes, commit: int) -> bytes | None:
    """A node no longer has the value of an old record that has changed since `commit`. The event of a put or
    delete will replace it. A give keeps it, so then the current value is the one that is missing."""
    current = client.get(key)
    later = takewhile(lambda version: version["version"] > commit, client.history(key))
    return to_bytes(current["value"]) if current and all(version.get("given") for version in later) else None
