# SPDX-License-Identifier: Apache-2.0
"""Whether a receipt of the state is current. Its signatures prove only that it was true once."""
from typing import Any, NamedTuple

from ._contents import Proven
from ._likeness import APART, number_of
from ._nodes import Nodes, Reply
from ._reading import Reading


class DatedReading(Reading):
    """The nodes agree on the commit, too, so no liar has chosen it."""

    def relate(self, a: Reply[Any], b: Reply[Any]) -> int:
        is_together = a.height == b.height or not a.height[1] or not b.height[1]
        return super().relate(a, b) if is_together else min(super().relate(a, b), APART)


class Present(NamedTuple):
    commit: int = 0
    shown: dict[str, Any] | None = None  # by an agreed read; empty if it has found nothing

    def admits(self, proven: Proven) -> bool:
        return proven["commit_index"] >= self.commit or self.shown is not None and all(
            proven.get(name) == self.shown.get(name) for name in ("value", "owner", "version", "balance"))


async def find_present(nodes: Nodes, path: str) -> Present:
    """`path` reads the record or account."""
    if nodes.needed == 1 or nodes.is_narrow:
        return Present(nodes.floor[1] if nodes.is_narrow else 0)
    reading = DatedReading(nodes, path)
    shown = await reading.run("unknown-account" if path.startswith("/v1/accounts/") else "no-such-key")
    if reading.ruling.step != "accept":  # the caller has had a warning
        return Present()
    if not (commit := reading.ruling.height[1]):  # at older nodes, only a list names its commit
        commit = number_of(await Reading(nodes, "/v1/state?limit=1").run(), "commit_index")
    return Present(commit, shown or {})
