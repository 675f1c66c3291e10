# SPDX-License-Identifier: Apache-2.0
"""How early a client asks a node, and whether it waits for the node (docs/spec/client-pool.md). Pure;
tests/vectors/standing.json binds it."""
from collections.abc import Sequence
from typing import Literal

AVOID_SECONDS, OVERRULED_SECONDS = 30, 3600
Event = Literal["answer", "stale", "failure", "late", "outvoted", "overruled"]


class Standing:
    """Only `note` changes it."""

    late_until = 0.0  # it stays above 0 until the node answers in time
    stale_until = demoted_until = overruled_until = 0.0

    def note(self, event: Event, now: float) -> bool:
        """Returns whether to tell the user, which is true for one overruled answer in an hour."""
        match event:
            case "answer":
                self.late_until = self.stale_until = 0
            case "stale":
                self.late_until, self.stale_until = 0, now + AVOID_SECONDS
            case "late":
                self.late_until = now + AVOID_SECONDS
            case "failure" | "outvoted":
                self.demoted_until = now + AVOID_SECONDS
            case "overruled" if now >= self.overruled_until:
                self.overruled_until = now + OVERRULED_SECONDS
                return True
        return False

    def rank(self, now: float) -> tuple[float, bool, bool, bool]:
        """A client asks the nodes of a lower rank first."""
        return self.late_until, now < self.overruled_until, now < self.demoted_until, now < self.stale_until

    def is_avoided(self, among: Sequence["Standing"], now: float) -> bool:
        """Whether not to wait for its confirmation. If most nodes are late, the fault is the link's."""
        return now < self.late_until and 2 * sum(now < other.late_until for other in among) <= len(among)


def blames_link(slow_weights: Sequence[int], needed: int) -> bool:
    """One slow answer does not show whether the link or the node is slow."""
    return len(slow_weights) >= 2 and sum(slow_weights) >= needed
