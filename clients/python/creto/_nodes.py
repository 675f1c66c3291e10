# SPDX-License-Identifier: Apache-2.0
"""Requests to nodes, any of which may be down, behind or lying (docs/spec/client-rules.md)."""
import json
import logging
import math
import os
import re
import ssl
import time
from collections.abc import Awaitable, Callable, Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Generic

from ._bytes import demand
from ._errors import DENIALS, NodeError
from ._heights import Sighting, shows_present
from ._http import Clock, Request, Response, Steps, T
from ._likeness import PROBLEM, number_of, result_of
from ._older import is_behind
from ._proxy import choose_proxy
from ._quorum import Quorum
from ._rule import Height, Poll, Rigour, Voice
from ._shape import check_shape
from ._standing import Standing
from ._tokens import TokenFile, address_of
from ._transport import Transport
from ._trust_format import era_of

RETRY_SECONDS_MAX = 60
# A chain makes at most 2,000 commits a second. So a transaction keeps at least 8,000 of its 20,000 commits, even if a
# Byzantine node has chosen the height.
RECENT_SECONDS = 5
REQUEST_LOG = logging.getLogger("creto.requests")
# Of reading an answer that has another form.
MALFORMED = (ValueError, LookupError, TypeError, AttributeError, RecursionError, OverflowError)


@dataclass(frozen=True)
class Node:
    """A token goes only to its own node."""

    url: str
    token: str = field(default="", repr=False)


def staleness_of(response: Response) -> str:
    """Empty for a current node."""
    if (word := response.headers.get("creto-stale")) in ("starting", "cut-off", "halted"):
        return word
    return "behind" if word is not None or is_behind(response.number("creto-level")) else ""


def problem_of(url: str, response: Response) -> NodeError:
    """Only the problem of a node counts. For anything else it raises one with status 0, like no answer."""
    with suppress(*MALFORMED):
        problem = json.loads(response.body)
        is_problem = str(problem.get("type")).startswith(PROBLEM) or "because" in problem
        if (is_problem and response.status >= 400) or (response.status == 202 and "outcome" in problem):
            result, kept = result_of(problem), problem.get("kept_commit")
            pause = min(response.number("retry-after"), RETRY_SECONDS_MAX) if response.status in (429, 503) else 0
            is_definite = (problem.get("outcome") == "definite" and response.status < 500
                           and response.status != 429 and result not in ("no-such-resource", *DENIALS))
            detail = str(problem.get("detail", problem.get("because", problem.get("state"))))[:500]
            error = NodeError(f"{url} answers {response.status}: {detail!r}", response.status, result,
                              is_definite, kept if type(kept) is int else None, pause, number_of(problem, "next_epoch"))
            error._problem = problem
            return error
    raise NodeError(f"{url}: the answer {response.status} is not that of a node; is it a proxy's?")


def log_request(url: str, request: Request, end: str, begun: float) -> None:
    """`end` is the HTTP status, or why there is none. No header and no body is logged."""
    if REQUEST_LOG.isEnabledFor(logging.DEBUG):
        REQUEST_LOG.debug("%s %s%s: %s (%.0f ms)", "GET" if request.body is None else "POST", url, request.path,
                          re.sub("[^ -~]", "?", end), 1000 * (time.monotonic() - begun))


class Peer(Standing):
    """A node, and what the client has seen of it."""

    def __init__(self, node: Node) -> None:
        self.url, self.token = node.url.split("#")[0].rstrip("/"), node.token.strip()
        demand(re.fullmatch(r"https?://[^@?/\s][^@?\s]*", self.url), "a node is a URL like https://node.example:7443")
        demand(re.fullmatch("[!-~]*", self.token), "a token is one word")
        self.weight, self.proxy = 1, choose_proxy(self.url, os.environ)
        self.chain, self.epoch, self.names_commits, self.stale = "", 0, False, ""  # by its last answer
        self.sighting = Sighting()
        self.usual_epoch: int | None = None

    def demote(self) -> None:
        self.note("outvoted", time.monotonic())

    def overrule(self) -> None:
        """A warning may be an error, with which a liar could fail the call."""
        if self.note("overruled", time.monotonic()):
            logging.getLogger("creto").warning("%s is overruled by the other nodes; tell its operator", self.url)


@dataclass
class Reply(Generic[T]):
    """The answer of a node: a value, or a problem."""

    peer: Peer
    content: T | NodeError
    stale: str  # the warning, if its node may be behind
    warning: str  # of a gateway
    has_level: bool  # an older node may have none
    height: Height  # from an older node its commit is 0

    def value(self) -> T:
        if isinstance(self.content, NodeError):
            raise self.content
        return self.content


class Nodes:
    # These are set by a context.
    keep_current: Callable[[], Awaitable[None]] | None = None
    era: int | None = None
    is_narrow = False  # all of them together weigh too little
    advice = ""  # if too few answer

    def __init__(self, nodes: Sequence[Node], genesis_id: str, agree: int, transport: Transport,
                 tokens: TokenFile | None) -> None:
        self.all = [Peer(node) for node in nodes]
        demand(len({address_of(peer.url) for peer in self.all}) == (len(nodes) or 1),
               "name at least one node, and each once")
        demand(1 <= 2 * agree - 1 <= len(nodes), "agree=N needs 2 N - 1 nodes")
        self.transport, self._tokens = transport, tokens
        transport.load_authorities([peer.url for peer in self.all])
        self.needed = agree if agree > 1 else len(nodes) // 3 + 1  # weight
        self.rigour: Rigour = "agree" if agree > 1 else "lenient"
        self.floor: Height = (0, 0)
        self.quorum = Quorum()
        self.unconfirmed_reads = 0
        self.chain = genesis_id  # or its beginning, or empty
        self.first = self.all[0]  # it has reported the last outcome, so it has the caller's own writes
        self._first_commit, self._first_at = 0, -math.inf

    def in_turn(self, first: Peer | None = None) -> list[Peer]:
        start, now = self.all.index(first or self.first), time.monotonic()
        return sorted(self.all[start:] + self.all[:start], key=lambda peer: peer.rank(now))

    def is_avoided(self, peer: Peer) -> bool:
        return peer.is_avoided(self.all, time.monotonic())

    def are_enough(self, peers: Iterable[Peer]) -> bool:
        return sum(peer.weight for peer in peers) >= self.needed

    def poll_of(self, peers: list[Peer]) -> Poll:
        return Poll([Voice(peer.weight, self.is_avoided(peer)) for peer in peers], self.needed, self.rigour, self.floor)

    def remember(self, voices: Sequence[Voice], commit: int) -> None:
        """Later reads see this commit. A liar among those who confirm it cannot raise its era."""
        heights = [voice.says.height for voice in voices]
        if any(named for _, named in heights):
            self.floor = max(self.floor, (min(era if named else self.floor[0] for era, named in heights), commit))

    def note_outcome(self, peer: Peer, commit: int) -> None:
        """Outcomes of concurrent writes arrive in any order; the node with the latest has them all."""
        if commit > self._first_commit or time.monotonic() > self._first_at + 2:
            self.first, self._first_commit, self._first_at = peer, commit, time.monotonic()

    def note_chain(self, peer: Peer, chain: str) -> None:
        """Without a genesis id, the chain is the one that enough nodes name."""
        peer.chain = chain[:16]
        if not self.chain.startswith(chain[:len(self.chain)]):
            raise NodeError(f"{peer.url} serves another chain", 421, "wrong-chain")
        if not self.chain and self.needed > 1 and self.are_enough(p for p in self.all if p.chain == peer.chain):
            self.chain = peer.chain

    def are_divided(self) -> bool:
        return not self.chain and self.needed > 1 and len({peer.chain for peer in self.all} - {""}) > 1

    def _token_of(self, peer: Peer) -> str:
        return peer.token or (self._tokens and self._tokens.token_of(peer.url)) or ""

    def _fetch(self, peer: Peer, request: Request) -> Steps[Response]:
        clock, token = Clock(request), self._token_of(peer)
        begun, end = time.monotonic(), "cancelled"
        try:
            response = yield from self.transport.connections_to(peer.url, peer.proxy).request(request, token, clock)
            end = str(response.status)
        except (OSError, ValueError) as error:
            end = str(error)
            result = "certificate" if isinstance(error, ssl.SSLCertVerificationError) else "unavailable"
            raise NodeError(f"{peer.url}: {error}", 0, result) from None
        finally:
            log_request(peer.url, request, end, begun)
            if clock.is_late():
                peer.note("late", time.monotonic())
        if not clock.is_late():
            peer.note("stale" if staleness_of(response) else "answer", time.monotonic())
        is_replaced = response.status == 401 and self._token_of(peer) != token
        return (yield from self._fetch(peer, request)) if is_replaced else response

    def ask(self, peer: Peer, request: Request, read: Callable[[bytes], T]) -> Steps[Reply[T]]:
        """`read` takes the body of a success, and raises if it is wrong. Raises NodeError if nothing counts."""
        asked_at = time.monotonic()
        try:
            response = yield from self._fetch(peer, request)
            self.note_chain(peer, response.headers.get("creto-chain") or peer.chain)
            peer.epoch, commit = response.number("creto-epoch"), response.number("creto-commit")
            if self.era is not None and era_of(peer.epoch) > self.era:
                raise NodeError(f"{peer.url} reports a recovery; if so, run 'creto context update --trusted "
                                "NUMBER:ORIGIN', and restart", result="recovered")
            demand(not peer.epoch or self.era in (None, era_of(peer.epoch)), "it has not applied the last recovery")
            if is_success := response.status == 200 or response.status == 202 and request.body:
                check_shape(request.path, response.body)
            content: T | NodeError = read(response.body) if is_success else problem_of(peer.url, response)
        except (NodeError, *MALFORMED) as error:
            peer.note("failure", time.monotonic())
            why = str(error) if type(error) is ValueError else "its answer does not come from a node"
            raise error if isinstance(error, NodeError) else NodeError(f"{peer.url}: {why}") from None
        stale = staleness_of(response)
        peer.names_commits, peer.stale = commit > 0, stale
        if stale:
            peer.sighting = Sighting()
        elif self.keep_current and commit and shows_present(request):  # a gateway names no present commit
            peer.sighting = Sighting(peer.epoch, commit, asked_at + RECENT_SECONDS)
        if isinstance(content, NodeError) and (content.status >= 500 or content.result in DENIALS):
            peer.note("failure", time.monotonic())
        warning = re.sub("[^ -~]", "?", response.headers.get("creto-warning", ""))
        return Reply(peer, content, stale and f"{peer.url} is stale ({stale}), so its answer may be old",
                     warning and f"{peer.url}: {warning}", "creto-level" in response.headers,
                     (era_of(peer.epoch), commit))
