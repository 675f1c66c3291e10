# SPDX-License-Identifier: Apache-2.0
"""Asks nodes as the rule says, until an answer counts (docs/spec/answers.md, Reads)."""
import json
import math
import time
from collections.abc import Callable, Sequence
from typing import Any

from ._bytes import demand
from ._errors import DENIALS, NodeError, NodeWarning, StaleWarning, most_telling, warn
from ._http import Request, Steps
from ._likeness import APART, CONTRARY, PART, SAME, likeness_of, number_of, result_of
from ._nodes import Nodes, Peer, Reply
from ._rule import Poll, Ruling, Voice, Word
from ._standing import blames_link
from ._subject import Subject, percent, with_query
from ._transport import Flights

ROUNDS_MAX, PAUSE_SECONDS = 20, 0.05  # for nodes that cannot answer for a given commit
QUORUM_SECONDS = 2  # late nodes have this long after the last word to complete a quorum
VERSIONED_ROUTES = "/v1/state/{key}", "/v1/transactions/{id}"
DATED_ROUTES = ("/v1/state", "/v1/state/{key}", "/v1/transactions/{id}", "/v1/proposals", "/v1/proposals/{id}",
                "/v1/offences")
Check = Callable[[Any], object]


def json_of(reply: Reply[Any]) -> Any:
    return reply.content._problem if isinstance(reply.content, NodeError) else reply.content


class Reading:
    """One question. `check` raises if an answer is false. An answer that `is_weak` comes last. An internal look-up
    that `may_be_old` needs no quorum."""

    def __init__(self, nodes: Nodes, path: str, wait: int = 0, check: Check | None = None,
                 is_weak: Check | None = None, body: bytes | None = None, may_be_old: bool = False) -> None:
        self.nodes, self.subject, self._check, self._is_weak = nodes, Subject(path), check, is_weak
        self.request, self.lane = Request(self.subject.path, wait, body), "waiting" if wait else "prompt"
        self.peers, self.is_compared = nodes.in_turn(), self.subject.route.kind == "compared"
        self.ages = self.subject.route.kind != "local"  # the answer of a stale node may be old
        self.failures: dict[Peer, NodeError] = {}
        self._at = self._time_ms = 0  # that this round asks for
        self._without_at: set[Voice] = set()
        self._may_be_old = may_be_old or self.subject.is_fixed or self.subject.route.path == "/v1/trials"
        self._wants_quorum = self._has_missed_nodes = False  # the latter: that were late, or have denied access
        self._heard_at = 0.0

    def parse(self, body: bytes) -> Any:
        self.subject.check(answer := json.loads(body))
        if self._check:
            self._check(answer)
        return answer

    def begin_poll(self) -> Poll:
        poll = self.nodes.poll_of(self.peers)
        self._wants_quorum = self.is_compared and self.nodes.quorum.weight > 0 and not self._may_be_old
        poll.quorum = self.nodes.quorum.sought_weight() if self._wants_quorum else 0
        poll.is_fixed, poll.rounds_max = self.subject.is_fixed or max(poll.needed, poll.quorum) == 1, ROUNDS_MAX
        return poll if self.is_compared else Poll([Voice(1, voice.is_avoided) for voice in poll.voices], 1, "lenient")

    def ask(self, peer: Peer, request: Request) -> Steps[Reply[Any]]:
        return self.nodes.ask(peer, request, self.parse)

    def word_of(self, reply: Reply[Any]) -> Word:
        if isinstance(said := reply.content, NodeError):
            if said.status >= 429 or said.result in ("no-such-resource", *DENIALS):
                raise said
            if not (said.is_definite and said.result != "not-indexed" or reply.stale and said.status == 404):
                return "doubt"
        elif self.subject.route.shape == "FoundOutcome" and said["state"] not in ("final", "rejected", "expired"):
            if result_of(said):  # one node's doubt can be the result of a call
                raise NodeError(f"{reply.peer.url} names an outcome that it doubts")
            return "doubt"
        elif self._is_weak and self._is_weak(reply.content):
            return "stale"
        return "stale" if reply.stale and self.ages else "answer"

    def compare(self, a: Any, b: Any) -> int:
        return likeness_of(a, b, self.subject.route.own)

    def relate(self, a: Reply[Any], b: Reply[Any]) -> int:
        ours, theirs, statuses = json_of(a), json_of(b), {getattr(each.content, "status", 200) for each in (a, b)}
        if not self.is_compared:  # a current node that does not have it says more than a stale one
            return CONTRARY if statuses & {202, 404} and not (a.stale and b.stale) else APART
        if statuses != {200}:
            return likeness if (likeness := likeness_of(ours, theirs)) < PART or len(statuses) == 1 else CONTRARY
        early, late = number_of(ours, "commit_index"), number_of(theirs, "commit_index")
        if self.subject.is_list and not self.subject.is_fixed and not b.height[1] and early < late:
            cursor = {"next": theirs["next"].replace(f"{late}.", f"{early}.", 1)} if "next" in theirs else {}
            return min(PART, likeness_of(ours, {**theirs, "commit_index": early, **cursor}))  # it may ignore `at`
        return self.compare(ours, theirs)

    def patience(self) -> float:
        """The seconds that a node has after another one has answered, or if it is asked alone. If so many are late
        that one of them is honest, the link is slow, and further requests would only share it."""
        late = [peer.weight for peer, voice in zip(self.peers, self.poll.voices) if voice.state == "late"]
        is_alone = len(self.poll.having("asked")) == 1 and not blames_link(late, self.nodes.needed)
        seconds = 1 + max(self.request.wait, self.poll.round > 1)
        return seconds if is_alone or self.poll.having("answer", "doubt") else math.inf

    def _hear(self, voice: Voice) -> Steps[None]:
        """At older nodes only a list of records takes `at`, and no route takes a time."""
        peer, request = self.peers[self.poll.voices.index(voice)], self.request
        if at := 0 if voice in self._without_at or voice.says and not voice.height[1] else self._at:
            clock = f"&time={self._time_ms}" if peer.names_commits or not voice.says else ""
            request = request._replace(path=with_query(request.path.removesuffix("?"), f"at={at}{clock}"))
        try:
            waits = at or voice.says and self.subject.is_fixed
            reply = yield from self.ask(peer, request._replace(wait=1) if waits else request)
            word, voice.state = self.word_of(reply), "heard"
        except NodeError as error:
            self.failures[peer], voice.state = error, "out"
            return
        if at and isinstance(reply.content, NodeError) and reply.height[1] != at:  # its earlier word stands
            return self._without_at.add(voice) if reply.content.status == 400 else None
        if at:
            json_of(reply).pop("at", None)
        is_listed = self.subject.is_list and not reply.height[1]
        voice.height = (self.poll.floor[0], number_of(reply.content, "commit_index")) if is_listed else reply.height
        voice.pinned, self._heard_at = at, time.monotonic()
        voice.is_versioned = self.subject.route.path in VERSIONED_ROUTES and not isinstance(reply.content, NodeError)
        self.poll.hear(voice, word, reply, self.relate)
        if word == "doubt" and self.poll.rigour != "strict":  # as after an answer, a hung node is not waited for
            for other in self.poll.having("unasked"):
                other.state = "out" if other.is_avoided else "unasked"

    def _give_up_quorum(self, late: Sequence[Voice]) -> Ruling:
        """The late nodes get some more time first. On a slow link all nodes are late."""
        if late and time.monotonic() < self._heard_at + QUORUM_SECONDS:
            return Ruling("wait")
        self._has_missed_nodes = bool(late) or any(error.result in DENIALS for error in self.failures.values())
        self.poll.quorum = 0
        return self.poll.next()

    def _next(self) -> Ruling:
        """If equal answers name different chains, further nodes must say which one is meant."""
        ruling = self.poll.next()
        if ruling.step == "relax":
            ruling = self._give_up_quorum(ruling.voices)
        if ruling.step != "accept" or not self.nodes.are_divided():
            return ruling
        if self.poll.having("unasked") and not self.poll.having("asked"):
            return ruling._replace(step="add", voices=self.poll.having("unasked"))
        return ruling._replace(step="wait", voices=[]) if self.poll.having("asked", "late") else ruling

    async def _ask_until_ruled(self, flights: Flights) -> Ruling:
        poll, late_at = self.poll, {}
        while (ruling := self._next()).step in ("wait", "add", "round"):
            if ruling.step == "round":
                poll.round += 1
                if self._at != ruling.height[1]:
                    self._at, self._time_ms = ruling.height[1], time.time_ns() // 10 ** 6
                if any(voice.says and not voice.says.height[1] for voice in ruling.voices):
                    await self.nodes.transport.sleep(PAUSE_SECONDS)
            for voice in ruling.voices[:1] if ruling.step == "add" else ruling.voices:
                voice.state, late_at[voice] = "asked", math.inf
            if ruling.step == "wait":
                # A node that has shown the target comes last: dropping a needless request costs its connection.
                due = [v for v in poll.having("asked") if not 0 < v.height[1] == self._at] or poll.having("asked")
                for voice in (v for v in due if v not in flights.waits):
                    flights.start(voice, self._hear(voice))
                if self.nodes.needed == 1 and poll.having("answer", "stale"):
                    flights.hurry()
                await flights.advance()
                for voice in (v for v in due if v.state == "asked"):
                    late_at[voice] = min(late_at[voice], time.monotonic() + self.patience())
                    voice.state = "asked" if flights.is_prompt(voice) and time.monotonic() < late_at[voice] else "late"
        return ruling

    async def decide(self) -> Ruling:
        if self.nodes.keep_current and self.is_compared:
            await self.nodes.keep_current()
        async with Flights(self.nodes.transport, self.lane) as flights:
            self.poll = self.begin_poll()
            self.ruling = ruling = await self._ask_until_ruled(flights)
        if ruling.step == "accept":
            if ruling.is_current:
                self.nodes.quorum.note_reached()
            elif self._has_missed_nodes:
                self.nodes.quorum.pause()
            if not self.poll.is_fixed:
                self.nodes.remember(ruling.voices, ruling.height[1])
            right = [*ruling.voices, *self.poll.fuller_than(ruling.chosen)]  # an archive keeps its turn
            for peer, voice in zip(self.peers, self.poll.voices):
                if voice in ruling.overruled:
                    peer.overrule()
                elif voice.state == "late" or voice.says and self.poll.round > 2 and voice not in right:
                    peer.demote()
        return ruling

    def explain(self) -> NodeError:
        """Why no answer counts."""
        recovered = [peer for peer, error in self.failures.items() if error.result == "recovered"]
        if recovered and self.nodes.are_enough(recovered):
            return self.failures[recovered[0]]
        errors = [v.says.content for v in self.poll.having("doubt") if isinstance(v.says.content, NodeError)]
        unknown = [error for error in errors if error.status == 202 or error.status == 404 and self.is_compared]
        best = most_telling(unknown or [*errors, *self.failures.values()] or [NodeError("no further node is left")])
        if self.nodes.are_divided():
            return NodeError("the nodes that answer serve different chains; give genesis_id or trust")
        if self.ruling.step == "differ":
            return NodeError("the nodes give different answers; try again, or name further nodes")
        if self.ruling.step == "too-few" and self.poll.having("heard") and best.result not in DENIALS:
            return NodeError(f"too few validators answer{self.nodes.advice}; {best}")
        return best

    async def run(self, absence: str | None = None) -> Any:
        """The answer, with the warnings that it needs. None if the problem is `absence`."""
        ruling = await self.decide()
        is_problem = ruling.step == "doubt" and isinstance(ruling.chosen.says.content, NodeError)
        if not ruling.voices or is_problem and len(ruling.voices) == 1 or self.nodes.are_divided():
            raise self.explain()
        same = [voice for voice in ruling.voices if self.poll.likeness[voice, ruling.chosen] > PART]
        reply: Reply[Any] = min([ruling.chosen, *same], key=lambda voice: voice.word == "stale").says
        if all(voice.says.warning for voice in ruling.voices) and (self.is_compared or self.nodes.needed == 1):
            warn(reply.warning)
        if self.ages and reply.stale:
            warn(reply.stale, StaleWarning if self.nodes.quorum.weight else NodeWarning)
        elif self._wants_quorum and ruling.step == "accept" and not ruling.is_current:
            self.nodes.quorum.warn_of_read()
        if ruling.step == "unconfirmed":
            self.nodes.unconfirmed_reads += 1
            warn(f"the answer of {reply.peer.url} is not confirmed by enough other nodes")
        if isinstance(reply.content, NodeError):
            return None if reply.content.result == absence and ruling.step != "doubt" else reply.value()
        if "commit_index" in self.subject.route.own and "commit_index" in reply.content and ruling.height[1]:
            reply.content["commit_index"] = ruling.height[1]  # it is not compared, so a liar could choose it
        return reply.content


class ArchiveReading(Reading):
    """What the agreeing nodes have pruned is like any other answer that only one archive has."""

    def _count_added(self, agreed: Any, fuller: Any) -> int:
        """The number of older versions in a history. Another answer counts 1 if it adds only times."""
        if "versions" in agreed and number_of(agreed, "first_commit") > 1:
            return len(fuller["versions"]) - len(agreed["versions"])
        may_miss_times = self.subject.route.path in DATED_ROUTES and "timestamp_ms" not in agreed
        return may_miss_times and likeness_of(agreed, fuller, "timestamp_ms") == SAME

    async def decide(self) -> Ruling:
        ruling = await super().decide()
        if ruling.step != "accept" or self.poll.rigour != "lenient" or not isinstance(ruling.chosen.says.content, dict):
            return ruling
        added = {voice: self._count_added(ruling.chosen.says.content, voice.says.content)
                 for voice in self.poll.fuller_than(ruling.chosen)}
        archive = max(added, key=lambda voice: added[voice], default=None)
        return Ruling("unconfirmed", [archive], archive) if archive and added[archive] else ruling


OnGap = Callable[[int, int], object]


class Pages:
    """The pages of a list. `route` and `query` ask for the first one, `route` and a cursor for the others."""

    def __init__(self, nodes: Nodes, route: str, query: str, member: str, *, absence: str = "",
                 on_gap: OnGap | None = None) -> None:
        self._nodes, self._route, self._query = nodes, route, query
        self._member, self._absence, self._prefix = member, absence, Subject(with_query(route, query)).prefix
        self._on_gap, self._crossed = on_gap, math.inf
        self._gap: object = None  # at which the last page has ended
        self.has_ended = False
        self.height: tuple[int | None, int] | None = None  # of a list of records; older nodes name no era

    def _check(self, page: Any) -> None:
        demand("next" not in page or "cursor=" + percent(page["next"]) != self._query, "it repeats a page")

    def _cross_gap(self) -> None:
        """Gaps must descend, so that a faulty node cannot lead in a circle."""
        match self._gap:
            case {"first_commit": int(first), "last_commit": int(last), "cursor": str(cursor)} if first < self._crossed:
                self._gap, self._crossed, self._query = None, first, "cursor=" + percent(cursor)
            case _:
                raise NodeError("a node names a malformed gap; ask another one")
        if self._on_gap:
            self._on_gap(first, last)
        else:
            self.has_ended = True
            warn(f"commits {first} to {last} are missing at the node; pass on_gap to get the older versions")

    async def fetch(self) -> list[Any]:
        if self._gap:
            self._cross_gap()
            return []
        reading = ArchiveReading(self._nodes, with_query(self._route, self._query), check=self._check)
        reading.subject.prefix = self._prefix  # a node could put another one into its cursor
        try:
            page = await reading.run(self._absence or None)
        except NodeError as error:
            if not (self._on_gap and error._problem.get("gap")):
                raise
            page = {self._member: [], "gap": error._problem["gap"]}
        self._absence = ""
        if reading.subject.is_list and "commit_index" in page:
            eras = [voice.says.height[0] for voice in reading.ruling.voices if voice.says.height[1]]
            self.height = self.height or (min(eras, default=None), page["commit_index"])
        if page and "next" in page:
            self._query = "cursor=" + percent(page["next"])
        else:
            self._gap = page and page.get("gap")
            self.has_ended = not self._gap
        return list(page[self._member]) if page else []
