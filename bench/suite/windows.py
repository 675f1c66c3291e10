# SPDX-License-Identifier: Apache-2.0
"""The window of a closed loop: how many calls are open at a time. Too small a one hides what a system can do."""
import os
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from .experiment import Failed, Figures, Rows, Unavailable, notes


@dataclass(frozen=True)
class Way:
    name: str
    measure: Callable[[int], Figures]  # with this window, on new servers
    window: int  # the best one, by `tools/report windows`
    is_extra: bool = False  # a comparison of two builds leaves it out
    is_peer: bool = False  # another system: it is left out there too, and its failure is not the product's


def measure_ways(ways: Iterable[Way]) -> Rows:
    for way in ways:
        if (way.is_extra or way.is_peer) and "SUITE_ALONE" in os.environ:
            continue
        try:
            yield way.name, {"open": way.window, **way.measure(way.window)}
        except (Unavailable, Failed) as cause:
            if isinstance(cause, Failed) and not way.is_peer:
                raise Failed(f"{way.name}: {cause}")
            notes.append(f"{way.name}: {cause}")
