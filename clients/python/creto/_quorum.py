# SPDX-License-Identifier: Apache-2.0
"""When a client waits for more than two thirds of the stake (docs/spec/answers.md, Current results)."""
import logging
import time

from ._errors import StaleWarning, warn

PAUSE_SECONDS_MAX = 30


class Quorum:
    """Each warning is given once, and again after a call has reached a quorum."""

    def __init__(self) -> None:
        self.weight = 0  # 0: the client has no context, or a narrow one
        self.note_reached()

    def sought_weight(self) -> int:
        """0 during a pause."""
        return 0 if time.monotonic() < self._paused_until else self.weight

    def note_reached(self) -> None:
        self._pause, self._paused_until = 0, 0.0
        self._has_warned_of_read = self._has_warned_of_write = False

    def pause(self) -> None:
        """A call has waited for a quorum in vain, or nodes have denied it access. Concurrent calls count once."""
        if time.monotonic() >= self._paused_until:
            self._pause = min(2 * self._pause or 1, PAUSE_SECONDS_MAX)
            self._paused_until = time.monotonic() + self._pause

    def warn_of_read(self) -> None:
        """If the program has made warnings errors, each such read fails."""
        if not self._has_warned_of_read:
            warn("too few validators answer, so the value may be stale; 'creto context check' tests each node",
                 StaleWarning)
        self._has_warned_of_read = True

    def warn_of_write(self) -> None:
        """It is logged, because a warning may be an error, which would hide a definite outcome."""
        if not self._has_warned_of_write:
            logging.getLogger("creto").warning(
                "the outcome is definite, but too few validators report it, so other clients may not see it yet")
        self._has_warned_of_write = True
