# SPDX-License-Identifier: Apache-2.0
"""The chain and the height on which a transaction is built."""
import time
from typing import Any

from ._bytes import demand
from ._heights import Sighting, recall_height
from ._http import Request, Steps
from ._likeness import APART, CONTRARY, PART, SAME
from ._nodes import RECENT_SECONDS, Nodes, Peer, Reply
from ._rule import Poll
from ._shared_reading import SharedReading
from ._trust_format import era_of

TTL_USUAL, TTL_MAX = 20_000, 65_536  # commits
KEPT_SECONDS = 1  # without a context, which would tie the client to one era


def life_of(status: Any) -> int:
    most: int = status.get("tx_ttl_max", TTL_MAX)
    return min(TTL_USUAL, most - most // 16)


class Terms(SharedReading):
    """A height that is too low lets a transaction expire. With one that is too high the nodes refuse it, and a liar
    can submit it later, when the caller has paid again."""

    def __init__(self, nodes: Nodes) -> None:
        super().__init__(nodes, "/v1/node/status", check=self._check_status)
        self.is_compared = True

    @staticmethod
    def _check_status(status: Any) -> None:
        demand(status["commit_index"] < 1 << 62 and life_of(status) > 0, "its status is malformed")
        demand(status["ready"], "the node is not ready")

    def begin_poll(self) -> Poll:
        poll = self.nodes.poll_of(self.peers)
        poll.rigour = "strict" if poll.rigour == "agree" else poll.rigour
        return poll

    def ask(self, peer: Peer, request: Request) -> Steps[Reply[Any]]:
        until = time.monotonic() + (RECENT_SECONDS if self.nodes.keep_current else KEPT_SECONDS)
        peer.usual_epoch, peer.sighting = None, Sighting()
        reply = yield from super().ask(peer, request)
        status = reply.value()
        self.nodes.note_chain(peer, status["genesis_id"])  # older nodes name it only here
        if life_of(status) == TTL_USUAL and not (reply.stale or reply.warning):
            peer.usual_epoch = epoch = status.get("epoch", 0)
            peer.sighting = Sighting(epoch, status["commit_index"], until)
        return reply

    def compare(self, a: Any, b: Any) -> int:
        if len({(each["genesis_id"], life_of(each), era_of(each.get("epoch", 0))) for each in (a, b)}) > 1:
            return CONTRARY if a["genesis_id"] != b["genesis_id"] else APART
        lead = b["commit_index"] - a["commit_index"]
        return APART if lead < 0 else SAME if lead <= life_of(a) // 2 else PART

    async def find(self) -> tuple[str, int]:
        status = await self.run()
        if self.ruling.step == "accept":
            self.nodes.chain = status["genesis_id"]
        else:  # of unconfirmed heights, only the lowest cannot cause a second payment
            status = min((v.says.content for v in self.poll.having("answer")), key=lambda each: each["commit_index"])
        return status["genesis_id"], status["commit_index"] + life_of(status)


async def find_terms(nodes: Nodes) -> tuple[str, int]:
    """The genesis id, and the last commit for a transaction that is signed now. It asks no node if recent answers
    confirm a height."""
    is_compared = nodes.needed > 1 or nodes.keep_current
    height = recall_height(nodes.all, nodes.needed, time.monotonic()) if is_compared else None
    if height is None or len(nodes.chain) < 64:
        return await Terms(nodes).find()
    return nodes.chain, height + TTL_USUAL


async def is_confirmed_past(nodes: Nodes, commit: int) -> bool:
    """Whether enough nodes say that the chain is beyond this commit."""
    terms = Terms(nodes)
    try:
        height: int = (await terms.run())["commit_index"]
    except Exception:  # also a warning that the program has made an error
        return False
    return height > commit and terms.ruling.step == "accept"


async def confirm_chain(nodes: Nodes) -> None:
    """Comes before a question whose answers are not compared, so that it goes to no node of another chain."""
    if not nodes.chain and nodes.needed > 1:
        await Terms(nodes).decide()
