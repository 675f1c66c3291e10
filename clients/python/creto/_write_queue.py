# SPDX-License-Identifier: Apache-2.0
"""Which writes share a transaction, and which must wait. It has no clock, lock or network.

Transactions can execute in any order. So each record belongs to at most one batch, from the moment at which the
batch is taken until its outcome is known.
"""
import math
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from ._operations import Operation
from ._transaction import Transaction

STALLED_MAX = 64  # with so many, no new batch is taken


@dataclass(eq=False, slots=True)
class Write:
    key: bytes
    operation: Operation
    encoded: bytes
    future: Any = None  # of asyncio or of concurrent.futures
    number: int = 0  # in the order of the calls


@dataclass(eq=False)
class Batch:
    writes: list[Write] = field(default_factory=list)  # empty once their callers have an answer
    keys: set[bytes] = field(default_factory=set)
    transaction: Transaction | None = None
    is_under_way: bool = True


class WriteQueue:
    """`claim` gets each write that leaves the queue, and returns False if its caller has cancelled it."""

    def __init__(self, claim: Callable[[Write], bool]) -> None:
        self.waiting: list[Write] = []
        self._claim = claim
        self._holders: dict[bytes, Batch] = {}
        self._stalled: list[Batch] = []  # a submission has ended without their outcome

    def _obstacle_of(self, write: Write) -> Batch | None:
        return self._holders.get(write.key) or (self._stalled[0] if len(self._stalled) >= STALLED_MAX else None)

    def can_advance(self, write: Write) -> bool:
        """Whether `take_stalled` or `take_batch` can do something for this write."""
        obstacle = self._obstacle_of(write)
        return not (obstacle and obstacle.is_under_way)

    def take_stalled(self) -> Batch | None:
        """Returns a batch to submit again, because a write waits for its outcome."""
        for batch in map(self._obstacle_of, self.waiting if self._stalled else ()):
            if batch and not batch.is_under_way:
                batch.is_under_way = True
                return batch
        return None

    def take_batch(self, count_max: int, bytes_max: int, last_number: float = math.inf) -> Batch:
        """The batch may be empty. It ends at the first write that does not fit, so no later one overtakes that.
        A write above `bytes_max` goes alone, and one after `last_number` waits."""
        batch, room, left = Batch(), bytes_max, []
        for index, write in enumerate(self.waiting):
            if write.number > last_number or self._obstacle_of(write):
                left.append(write)
            elif len(batch.writes) == count_max or (batch.writes and len(write.encoded) > room):
                left += self.waiting[index:]
                break
            elif self._claim(write):
                batch.writes.append(write)
                batch.keys.add(write.key)
                room -= len(write.encoded)
        self.waiting = left
        self._holders |= dict.fromkeys(batch.keys, batch)
        return batch

    def remove(self, is_removed: Callable[[Write], bool]) -> list[Write]:
        """Returns those of the removed writes that were not cancelled."""
        removed = list(filter(is_removed, self.waiting))
        if removed:
            self.waiting = [write for write in self.waiting if not is_removed(write)]
        return list(filter(self._claim, removed))

    def release(self, batch: Batch) -> None:
        """The batch has an outcome, or was never signed."""
        for key in batch.keys:
            holder = self._holders.pop(key)
            assert holder is batch
        if batch in self._stalled:
            self._stalled.remove(batch)

    def stall(self, batch: Batch) -> list[Write]:
        """The outcome is still open. Removes and returns the writes for which the batch was submitted again."""
        assert batch.is_under_way and batch.transaction
        batch.is_under_way, given_up = False, []
        if batch in self._stalled:
            given_up = self.remove(lambda write: self._obstacle_of(write) is batch)
            self._stalled.remove(batch)
        self._stalled.append(batch)
        return given_up
