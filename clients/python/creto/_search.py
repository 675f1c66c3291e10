# SPDX-License-Identifier: Apache-2.0
"""Asks for what proves itself: receipts, certificates and keys."""
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from ._errors import NodeError, warn
from ._http import Steps
from ._likeness import APART
from ._nodes import Nodes, Peer, Reply
from ._reading import Check, Reading
from ._rule import Word
from ._transport import Flights


class Search(Reading):
    """Takes the first answer that `read` accepts. No refusal ends it."""

    def __init__(self, nodes: Nodes, path: str, read: Callable[[bytes], Any], wait: int = 0,
                 is_weak: Check | None = None) -> None:
        super().__init__(nodes, path, wait, is_weak=is_weak)
        self._read, self.is_compared, self.ages = read, False, self.subject.route.kind == "receipt"

    def parse(self, body: bytes) -> Any:
        return self._read(body)

    def word_of(self, reply: Reply[Any]) -> Word:
        return "doubt" if isinstance(reply.content, NodeError) else super().word_of(reply)

    def relate(self, a: Reply[Any], b: Reply[Any]) -> int:
        return super().relate(a, b) if a.stale or b.stale else APART

    def explain(self) -> NodeError:
        error = super().explain()
        absences = [voice.says for voice in self.poll.having("doubt") if voice.says.content.status == 404]
        if error.status == 404 and all(reply.stale for reply in absences):
            warn(absences[0].stale)
        return error


async def ask_all(nodes: Nodes, ask: Callable[[Peer], Steps[None]]) -> None:
    """Asks at the same time. Late nodes are left behind once enough have answered, and outweigh them."""
    weights, majority = [], sum(peer.weight for peer in nodes.all) // 2 + 1

    def attempt(peer: Peer) -> Steps[None]:
        with suppress(NodeError):
            yield from ask(peer)
            weights.append(peer.weight)

    async with Flights(nodes.transport, "prompt") as flights:
        for peer in nodes.all:
            if not nodes.is_avoided(peer):
                flights.start(peer, attempt(peer))
        while busy := [peer for peer in nodes.all if peer in flights.waits]:
            needed = max(nodes.needed, sum(peer.weight for peer in busy) + 1)
            if sum(weights) >= min(needed, majority):
                flights.hurry()
                if not any(map(flights.is_prompt, busy)):
                    break
            await flights.advance()
