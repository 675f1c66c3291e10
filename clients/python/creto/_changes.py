# SPDX-License-Identifier: Apache-2.0
"""The puts and deletes below a prefix, out of events that list whole transactions."""
from collections.abc import Iterable
from typing import Any, Literal, NamedTuple, NotRequired, TypedDict

from ._bytes import Text, to_bytes
from ._events import LAST_POSITION, Follower, write_id
from ._reading import Pages


class Change(TypedDict):
    """A put or a delete that has taken effect."""

    op: Literal["put", "delete"]
    key: Text
    value: NotRequired[Text]  # of a put
    writer: str  # the account or contract that has done it
    transaction: str
    commit_index: int


class ChangeBatch(NamedTuple):
    """The changes of whole transactions, or none. Store `position` with their results, and continue after it."""

    changes: list[Change]
    position: str


def changes_of(events: Iterable[Any], prefix: bytes) -> list[Change]:
    """Pure; tests/vectors/follow.json binds it."""
    changes = []
    for event in events:
        for op in event.get("operations", []):
            if op["op"] in ("put", "delete") and to_bytes(op["key"]).startswith(prefix):
                change = Change(op=op["op"], key=op["key"], writer=op.get("account", event["account"]),
                                transaction=event["id"], commit_index=event["commit_index"])
                if op["op"] == "put":
                    change["value"] = op["value"]
                changes.append(change)
    return changes


def position_of(pages: Pages) -> str:
    """Where the changes to a list of records begin."""
    if not pages.height:
        raise ValueError("a list has its position only after it was read")
    era, commit = pages.height
    return write_id((commit, LAST_POSITION), era)


class ChangeFeed:
    """Gives a batch whenever the position of its follower differs from the one that the caller knows."""

    def __init__(self, follower: Follower, prefix: bytes, after: str | None) -> None:
        self._follower, self._prefix, self._known = follower, prefix, after
        self._owes_present = not after

    @property
    def has_ended(self) -> bool:
        return self._follower.has_ended

    async def fetch(self) -> list[ChangeBatch]:
        follower = self._follower
        events = [] if self._owes_present else await follower.fetch()
        self._owes_present = False
        if not follower.after or (position := write_id(follower.after, follower.era)) == self._known:
            return []
        self._known = position
        return [ChangeBatch(changes_of(events, self._prefix), position)]
