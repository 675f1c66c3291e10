# SPDX-License-Identifier: Apache-2.0
"""Compares the commits that too few nodes have confirmed with what enough nodes report now."""
import time
from contextlib import suppress

from .._client import Client
from .._errors import NodeError
from ._ledger import Head, digest_commits, follow_commits, read_confirmed_digest, read_confirmed_head
from ._snapshot import Snapshot
from ._store import Position, Store, Unconfirmed, Undone

COMMITS_MAX = 4096  # that are compared in one step
PATIENCE_SECONDS = 10  # for one commit


class Review:
    """It begins with the newest commits, because too many nodes may have pruned the oldest ones."""

    def __init__(self, client: Client, store: Store, position: Position) -> None:
        self._client, self._store, self._position = client, store, position

    def run(self) -> Position | None:
        """Goes as far as enough nodes answer. Returns the new position if it has undone something."""
        before = self._position
        with suppress(NodeError):
            head = read_confirmed_head(self._client)
            if invented := self._store.find_unconfirmed_recovery(head.era):
                self._undo(invented, head.era)
            count = 1
            while head.era == self._position.era and (marks := self._store.list_unconfirmed(head.commit, count)):
                if commits := [mark for mark in marks if mark.commit > self._position.start]:
                    self._compare_commits(commits)
                else:
                    self._compare_snapshot(marks[0])
                count = min(2 * count, COMMITS_MAX)
        return None if self._position is before else self._position

    def is_abandoned(self, undone: Undone) -> bool:
        """Whether a recovery has abandoned exactly these commits. Raises NodeError if too few nodes answer."""
        client, kept = self._client, undone.kept
        if read_confirmed_head(client).era <= undone.era:
            return False
        if kept > 0 and read_confirmed_digest(client, kept) != self._store.get_digest(self._position, kept):
            return False
        return undone.first_digest is None or read_confirmed_digest(client, kept + 1) != undone.first_digest

    def _compare_commits(self, marks: list[Unconfirmed]) -> None:
        after = marks[0].commit - 1
        unconfirmed: set[int] = set()
        commits = follow_commits(self._client, Head(self._position.era, after), unconfirmed)
        digests: dict[int, str] = {}
        progress_at = time.monotonic()
        while marks[-1].commit not in digests:
            events = next(commits)
            if unconfirmed:
                raise NodeError("too few nodes serve the commits")
            if events:
                digests |= digest_commits(events, after + len(digests))
                progress_at = time.monotonic()
            elif time.monotonic() > progress_at + PATIENCE_SECONDS:
                raise NodeError("the nodes do not deliver the next commit")
        self._store.confirm([mark for mark in marks if mark.digest == digests[mark.commit]])
        if false := [mark for mark in marks if mark.digest != digests[mark.commit]]:
            self._undo(false[0], self._position.era)

    def _compare_snapshot(self, mark: Unconfirmed) -> None:
        snapshot = Snapshot(self._client, self._position.era, mark.commit)
        for page in snapshot.read_pages():
            if not snapshot.is_confirmed():
                raise NodeError("too few nodes serve the records")
            if any(version.owner is None for version in page):
                raise NodeError("the nodes have pruned a record, of which the mirror may have the last copy")
        if snapshot.digest == mark.digest:
            self._store.confirm([mark])
        else:
            self._undo(mark, self._position.era)

    def _undo(self, mark: Unconfirmed, era: int) -> None:
        if mark.commit > self._position.start:
            self._position = self._store.roll_back(self._position, mark.commit - 1, mark.previous_era)
        else:
            self._position = Snapshot(self._client, era, mark.commit).copy(self._store, self._position)
