# SPDX-License-Identifier: Apache-2.0
"""Requests to nodes, any of which may be down, behind or lying (docs/reference/client-rules.md)."""
import json
import math
import os
import re
import ssl
import time
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any, Generic, TypeVar

from ._bytes import demand, encode_id
from ._errors import DENIALS, NodeError, most_telling, warn
from ._http import Clock, Exchange, Request, Response, Stop, Transport
from ._proxy import choose_proxy
from ._shape import check_shape
from ._tokens import TokenFile, address_of

T = TypeVar("T")
AVOID_SECONDS = 30
RETRY_SECONDS_MAX = 60
PROBLEM = "urn:creto:problem:"
STATUS = "/v1/node/status"
# Of reading an answer that has another form.
MALFORMED = (ValueError, LookupError, TypeError, AttributeError, RecursionError, OverflowError)


@dataclass(frozen=True)
class Node:
    """A token goes only to its own node."""

    url: str
    token: str = field(default="", repr=False)


def result_of(answer: dict[str, Any]) -> str:
    label = str(answer.get("result", answer.get("type"))).removeprefix(PROBLEM)
    return label if re.fullmatch("[a-z-]{1,40}", label) else ""


def canonical(value: object) -> str:
    """For comparing answers: to Python, 1 equals 1.0 and True."""
    return json.dumps(value, sort_keys=True)


def staleness_of(response: Response) -> str:
    """Empty for a current node. Version 0.3.0 has only the level."""
    word, level = response.headers.get("creto-stale"), response.headers.get("creto-level", "")
    if word in ("starting", "cut-off", "halted"):
        return word
    return "behind" if word is not None or re.fullmatch(r"[3-9]|[1-9]\d+", level) else ""


def retry_after_of(response: Response) -> int:
    seconds = re.fullmatch("[0-9]{1,9}", response.headers.get("retry-after", ""))
    return min(int(seconds[0]), RETRY_SECONDS_MAX) if seconds and response.status in (429, 503) else 0


def problem_of(url: str, response: Response) -> NodeError:
    """Only the problem of a node counts. Anything else has status 0, like no answer."""
    with suppress(*MALFORMED):
        problem = json.loads(response.body)
        is_problem = str(problem.get("type")).startswith(PROBLEM) or "because" in problem
        if (is_problem and response.status >= 400) or (response.status == 202 and "outcome" in problem):
            result, kept, epoch = result_of(problem), problem.get("kept_commit"), problem.get("next_epoch")
            is_definite = (problem.get("outcome") == "definite" and response.status < 500
                           and response.status != 429 and result not in ("no-such-resource", *DENIALS))
            detail = str(problem.get("detail", problem.get("because", problem.get("state"))))[:500]
            error = NodeError(f"{url} answers {response.status}: {detail!r}", response.status, result,
                              is_definite, kept if type(kept) is int else None, retry_after_of(response),
                              epoch if type(epoch) is int else 0)
            error._gap = problem.get("gap")
            return error
    return NodeError(f"{url}: the answer {response.status} is not that of a node; is it a proxy's?")


class Peer:
    """A node, and what the client has seen of it."""

    def __init__(self, node: Node) -> None:
        self.url, self.token = node.url.split("#")[0].rstrip("/"), node.token.strip()
        demand(re.fullmatch(r"https?://[^@?/\s][^@?\s]*", self.url),
               "a node is a URL like https://node.example:7443")
        demand(re.fullmatch("[!-~]*", self.token), "a token is one word")
        self.proxy = choose_proxy(self.url, os.environ)
        self.chain: str | None = None  # as it has named it
        self.failed_at = -math.inf  # or was stale
        self.late_at: float | None = None  # until it has recovered

    def demote(self) -> None:
        self.failed_at = time.monotonic()

    def was_late_recently(self) -> bool:
        return self.late_at is not None and time.monotonic() < self.late_at + AVOID_SECONDS

    def rank(self) -> tuple[float, bool]:
        return self.late_at or 0, time.monotonic() < self.failed_at + AVOID_SECONDS


@dataclass
class Reply(Generic[T]):
    """The answer of a node: a value, or a problem."""

    peer: Peer
    content: T | NodeError
    stale: str
    warning: str  # of a gateway
    has_level: bool  # version 0.1.0 has none

    def value(self) -> T:
        if isinstance(self.content, NodeError):
            raise self.content
        return self.content

    def stale_warning(self) -> str:
        return f"{self.peer.url} is stale ({self.stale}), so its answer may be old"

    def accept(self, ages: bool) -> T:
        """The value, with the warnings that it needs."""
        if self.warning:
            warn(self.warning)
        if self.stale and ages:
            warn(self.stale_warning())
        return self.value()


class Nodes:
    def __init__(self, nodes: Sequence[Node], genesis_id: str, agree: int, transport: Transport,
                 tokens: TokenFile | None) -> None:
        self.all = [Peer(node) for node in nodes]
        demand(len({address_of(peer.url) for peer in self.all}) == (len(nodes) or 1),
               "name at least one node, and each once")
        demand(1 <= 2 * agree - 1 <= len(nodes), "agree=N needs 2 N - 1 nodes")
        self.agree, self.transport, self._tokens = agree, transport, tokens
        # After a failure the caller pays again.
        self.agree_on_failure = max(agree, 2 if len(nodes) >= 3 else 1)
        self.chain = genesis_id  # or its beginning, or empty
        self.first = self.all[0]  # it has reported the last outcome, so it has the caller's own writes
        self._first_commit, self._first_at = 0, -math.inf

    def in_turn(self, first: Peer | None = None) -> list[Peer]:
        start = self.all.index(first or self.first)
        return sorted(self.all[start:] + self.all[:start], key=Peer.rank)

    def is_avoided(self, peer: Peer) -> bool:
        """Whether not to wait for its confirmation. If most nodes are late, the fault is the link's."""
        return peer.was_late_recently() and 2 * sum(map(Peer.was_late_recently, self.all)) <= len(self.all)

    def note_outcome(self, peer: Peer, commit: int) -> None:
        """Outcomes of concurrent writes arrive in any order; the node with the latest has them all."""
        if commit > self._first_commit or time.monotonic() > self._first_at + 2:
            self.first, self._first_commit, self._first_at = peer, commit, time.monotonic()

    def _token_of(self, peer: Peer) -> str:
        return peer.token or (self._tokens and self._tokens.token_of(peer.url)) or ""

    async def _fetch(self, peer: Peer, request: Request, token: str) -> Response:
        headers = {"Prefer": f"wait={request.wait}"}
        if request.body is not None:
            headers["Content-Type"] = "application/octet-stream"
        if token:
            headers["Authorization"] = "Bearer " + token
        clock = Clock(request)
        try:
            response = await self.transport.request(
                Exchange(peer.url + request.path, headers, request.body, peer.proxy, clock))
        except (OSError, ValueError) as error:
            if isinstance(error, TimeoutError) and time.monotonic() < request.deadline or clock.is_late():
                peer.late_at = time.monotonic()
            is_certificate = isinstance(error, ssl.SSLCertVerificationError)
            raise NodeError(f"{peer.url}: {error}", 0,
                            "certificate" if is_certificate else "unavailable") from None
        if clock.is_late():
            peer.late_at = time.monotonic()
        elif not peer.was_late_recently():
            peer.late_at = None
        return response

    def _check_chain(self, peer: Peer, chain: str) -> None:
        if not self.chain.startswith(chain[:len(self.chain)]):
            raise NodeError(f"{peer.url} serves another chain", 421, "wrong-chain")

    def _read(self, peer: Peer, request: Request, response: Response,
              read: Callable[[bytes], T]) -> T | NodeError:
        chain = response.headers.get("creto-chain")
        if chain and not (peer.chain or "").startswith(chain):
            peer.chain = chain
        self._check_chain(peer, chain or peer.chain or "")
        if response.status != 200 and not (response.status == 202 and request.body):
            problem = problem_of(peer.url, response)
            if problem.status == 0:
                raise problem
            return problem
        try:
            check_shape(request.path, response.body)
            return read(response.body)
        except MALFORMED as error:
            why = str(error) if type(error) is ValueError else "its answer is not that of a node"
            raise NodeError(f"{peer.url}: {why}") from None

    async def ask(self, peer: Peer, request: Request, read: Callable[[bytes], T]) -> Reply[T]:
        """`read` takes the body of a success, and raises if it is wrong.
        Raises NodeError if the answer does not count."""
        try:
            token = self._token_of(peer)
            response = await self._fetch(peer, request, token)
            if response.status == 401 and self._token_of(peer) != token:  # replaced while it was waiting
                response = await self._fetch(peer, request, self._token_of(peer))
            content = self._read(peer, request, response, read)
        except NodeError:
            peer.demote()
            raise
        stale = staleness_of(response)
        if stale or isinstance(content, NodeError) and (content.status >= 500 or content.result in DENIALS):
            peer.demote()
        else:
            peer.failed_at = -math.inf
        warning = re.sub("[^ -~]", "?", response.headers.get("creto-warning", ""))
        return Reply(peer, content, stale, warning and f"{peer.url}: {warning}",
                     "creto-level" in response.headers)

    async def ask_any(self, request: Request, read: Callable[[bytes], T], ages: bool = False) -> T:
        """For what proves itself: no refusal ends the search. `ages`: a stale node's answer may be old."""
        failures: list[NodeError] = []
        stale = []
        absences = []  # of stale nodes, which may not know it yet
        for peer in self.in_turn():
            if self.is_avoided(peer) and any(error.status == 202 for error in failures):
                continue
            try:
                reply = await self.ask(peer, request, read)
                if reply.stale and isinstance(reply.content, NodeError) and reply.content.status == 404:
                    absences.append(reply)
                reply.value()
            except NodeError as error:
                failures.append(error)
                continue
            if not (ages and reply.stale):
                return reply.accept(ages)
            stale.append(reply)
        pending = [error for error in failures if error.status == 202]
        if stale and not pending:
            return stale[0].accept(ages)
        failure = most_telling(pending or failures)
        if absences and len(absences) == sum(error.status == 404 for error in failures) and failure.status == 404:
            warn(absences[0].stale_warning())
        raise failure

    async def ask_status(self, peer: Peer, stop: Stop | None = None) -> Reply[dict[str, Any]]:
        def read(body: bytes) -> dict[str, Any]:
            status = dict(json.loads(body))
            peer.chain = status["genesis_id"] = encode_id(status["genesis_id"]).hex()
            self._check_chain(peer, peer.chain)
            return status

        return await self.ask(peer, Request(STATUS, stop=stop), read)

    async def confirm_chain(self, stop: Stop | None = None) -> None:
        """Without a genesis id, and with three nodes or more, the chain is the one that two of them name."""
        if self.chain or len(self.all) < 3:
            return
        for peer in self.in_turn():
            if not peer.chain and not self.is_avoided(peer):
                with suppress(NodeError):
                    await self.ask_status(peer, stop)
            if peer.chain and sum(other.chain == peer.chain for other in self.all) >= max(2, self.agree):
                self.chain = peer.chain
                return
        if len({peer.chain[:16] for peer in self.all if peer.chain}) > 1:
            raise NodeError("the nodes that answer serve different chains; give genesis_id or trust")
