# SPDX-License-Identifier: Apache-2.0
"""Whether the calls on one record are linearizable (Herlihy and Wing, 1990), by the search of Wing and Gong."""
import math
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache


@dataclass(frozen=True)
class Call:
    client: str
    is_write: bool
    value: str | None  # None: the record is deleted, or absent
    began: float
    ended: float


def is_linearizable(history: Sequence[Call]) -> bool:
    """The record is absent at first."""
    @cache
    def can_order(left: frozenset[Call], value: str | None) -> bool:
        first_end = min((call.ended for call in left), default=math.inf)
        candidates = (call for call in left if call.began <= first_end and (call.is_write or call.value == value))
        return not left or any(can_order(left - {call}, call.value) for call in candidates)

    # A write that never ends and that no read has seen fits in last. Each one would double the search.
    seen = {call.value for call in history if not call.is_write}
    return can_order(frozenset(call for call in history if call.ended < math.inf or call.value in seen), None)


def describe(history: Sequence[Call]) -> str:
    calls = sorted(history, key=lambda call: call.began)
    return "\n".join(f"{call.began - calls[0].began:7.3f} to {call.ended - calls[0].began:7.3f}  {call.client} "
                     f"{'writes' if call.is_write else 'reads'} {call.value}" for call in calls)
