# SPDX-License-Identifier: Apache-2.0
"""The heights that nodes have recently shown, so that a signer need not ask for the status
(docs/spec/answers.md, Recent heights). Pure."""
from collections.abc import Sequence
from typing import NamedTuple, Protocol

from ._http import Request

SPREAD_COMMITS = 2000


class Sighting(NamedTuple):
    epoch: int = 0
    commit: int = 0
    until: float = 0.0


class Witness(Protocol):
    weight: int
    sighting: Sighting
    usual_epoch: int | None  # of its last status, if that allows the usual life of a transaction


def shows_present(request: Request) -> bool:
    """Other answers may name an earlier commit."""
    if request.body is not None:
        return request.path.startswith("/v1/transactions")
    return request.path.startswith("/v1/state/") and "at=" not in request.path


def recall_height(witnesses: Sequence[Witness], needed: int, now: float) -> int | None:
    """The highest commit that enough nodes confirm, in an epoch that allows the usual life."""
    recent = [(each.weight, seen) for each in witnesses if now < (seen := each.sighting).until]

    def is_confirmed(low: Sighting) -> bool:
        usual = sum(each.weight for each in witnesses if each.usual_epoch == low.epoch)
        near = sum(weight for weight, seen in recent
                   if seen.epoch == low.epoch and 0 <= seen.commit - low.commit <= SPREAD_COMMITS)
        return min(usual, near) >= needed

    return max((seen.commit for _, seen in recent if is_confirmed(seen)), default=None)
