# SPDX-License-Identifier: Apache-2.0
"""Finds the last mirrored commit that a recovery has kept."""
from bisect import bisect_left
from collections.abc import Callable

from ._errors import CONFLICT, Failure
from ._store import Position


def find_last_kept(position: Position, kept_commit: int | None, is_on_chain: Callable[[int], bool]) -> int:
    """`is_on_chain` compares the digest of a mirrored commit with that of the nodes.

    `kept_commit` is only an upper bound, because the mirror may have other commits with these numbers: those of
    the losing branch of a fork, or of an era that a later recovery from an older backup has abandoned."""
    def is_abandoned(commit: int) -> bool:
        return commit > 0 and not is_on_chain(commit)

    last = position.commit if kept_commit is None else min(position.commit, kept_commit)
    if last >= position.start and not is_abandoned(last):
        return last

    # Digests are a hash chain, so all commits after an abandoned one are abandoned, too.
    kept_count = bisect_left(range(position.start, last), True, key=is_abandoned)
    if kept_count == 0:
        raise Failure(f"a recovery has abandoned commit {position.start}, with which this mirror began; "
                      "mirror into a new database", CONFLICT)
    return position.start + kept_count - 1
