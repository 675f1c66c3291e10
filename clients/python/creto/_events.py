# SPDX-License-Identifier: Apache-2.0
"""Follows events: sends the requests and checks the pages. _follow_rule.py says whom to ask, and what counts."""
import json
import math
import re
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple, Self, cast
from urllib.parse import quote, urlencode

from ._bytes import demand
from ._errors import NodeError, most_telling, warn
from ._follow_rule import KEPT_OUTDATED, KEPT_UNNAMED, START, Place, Source, Survey, Verdict
from ._http import Request, Steps, Stop, Stopped
from ._likeness import APART, SAME, canonical
from ._nodes import Nodes, Peer, Reply
from ._reading import Reading
from ._results import Event
from ._rule import Poll, Ruling, Voice

LAST_POSITION = 999_999_999
WAIT_SECONDS = 5


def write_id(place: Place, era: int | None) -> str:
    return f"{place[0]}.{place[1]}" + ("" if era is None else f".{era}")


def parse_id(text: str) -> tuple[Place, int | None]:
    """The place, and the era if the id has one."""
    parts = re.fullmatch(r"([0-9]+)(?:\.([0-9]+)(?:\.([0-9]+))?)?", text)
    if not parts:
        raise ValueError('an event_id is like "425.3.0"')
    return (int(parts[1]), int(parts[2] or LAST_POSITION)), int(parts[3]) if parts[3] else None


def query_of(filters: Mapping[str, str | Sequence[str] | None]) -> str:
    for name, values in filters.items():
        # An empty string is a prefix of every key.
        demand(values is None or len(values) > 0 or (name, values) == ("prefix", ""),
               f"{name} is empty; to follow all events, leave it out")
    given = {name: values for name, values in filters.items() if values is not None}
    return urlencode({"limit": "1000", **given}, doseq=True, quote_via=quote)


class Page(NamedTuple):
    events: list[dict[str, Any]]
    gists: list[tuple[Place, str]]  # the place and the canonical text of each
    next: Place
    era: int
    more: bool


def read_page(after: Place | None, body: bytes) -> Page:
    page = {"events": [], **json.loads(body)}
    events = [{**each["data"], "event": each["event"]} for each in page["events"]]
    places, end = [parse_id(each["id"])[0] for each in page["events"]], parse_id(page["next"])[0]
    ordered = [after or START, *places]
    demand(ordered == sorted(set(ordered)) and end >= ordered[-1] and (after or not places),
           "its events are not in order")
    return Page(events, list(zip(places, map(canonical, events))), end, page["era"], page.get("more") is True)


class Round(Reading):
    """Asks for the next events. Without a position it asks for the present."""

    verdict: Verdict

    def __init__(self, follower: "Follower") -> None:
        super().__init__(follower.nodes, "/v1/events?" + follower.query)
        self._follower, self.peers, self.lane = follower, self.nodes.in_turn(follower.first), "following"
        self.peer_of: dict[Source, Peer] = {}  # for the sources of `verdict`
        self._waits: dict[Peer, list[int]] = {peer: [] for peer in self.peers}  # the seconds of each request

    def begin_poll(self) -> Poll:
        return self.nodes.poll_of(self.peers)

    def compare(self, a: Page, b: Page) -> int:
        return SAME if a == b else APART

    def patience(self) -> float:
        return 1.5 if any(source.events for source in self.peer_of) else math.inf

    def voice_of(self, source: Source) -> Voice:
        return self.poll.voices[self.peers.index(self.peer_of[source])]

    def _describe(self, peer: Peer, voice: Voice) -> Source:
        source = Source("unasked", voice.weight, voice.is_avoided, len(self._waits[peer]) > 1,
                        self._follower.searched[peer])
        if voice.state == "heard":
            page: Page = voice.says.content
            source.state, source.is_stale = "page", voice.word == "stale"
            source.events, source.next, source.era, source.more = page.gists, page.next, page.era, page.more
        elif voice.state != "out":
            source.state = voice.state
        elif (error := self.failures[peer]).result == "recovered":
            kept = KEPT_UNNAMED if error.kept_commit is None else max(0, error.kept_commit)
            source.state, source.kept_commit = "recovered", kept if error.status else KEPT_OUTDATED
        else:
            source.state, source.problem = "failed" if error.is_transient else "refused", error.result
        return source

    def _next(self) -> Ruling:
        """The verdict, in the terms of a read. While nodes name different chains, no lone one is believed."""
        nodes, follower = self.nodes, self._follower
        self.peer_of = {self._describe(peer, voice): peer for peer, voice in zip(self.peers, self.poll.voices)}
        # A request has no era at first, so a node would wait for news at an abandoned position.
        is_recovered = follower.era is not None and follower.era < (nodes.era or 0)
        self.verdict = verdict = Survey(
            sources=list(self.peer_of), needed=2 if len(self.peers) == 2 and not nodes.keep_current else nodes.needed,
            is_strict=nodes.rigour == "strict" or nodes.are_divided(),
            compares=nodes.needed > 1 and not nodes.is_narrow,
            after=follower.after, has_era=follower.era is not None,
            wait_seconds=0 if is_recovered else WAIT_SECONDS).judge()
        voices = [self.voice_of(source) for source in verdict.nodes]
        if verdict.step == "ask":
            self._waits[self.peer_of[verdict.nodes[0]]].append(verdict.wait_seconds)
            return Ruling("add", voices)
        if verdict.step == "deliver":
            return Ruling("accept" if verdict.is_confirmed else "unconfirmed", voices, self.voice_of(verdict.node))
        return Ruling("wait" if verdict.step == "wait" else "too-few")

    def ask(self, peer: Peer, request: Request) -> Steps[Reply[Page]]:
        """Older nodes refuse an id with an era, so that is sent only to learn about a recovery."""
        follower, era = self._follower, self._follower.era
        after = follower.after and max(follower.after, follower.searched[peer])
        path, read = request.path + (f"&after={write_id(after, None)}" if after else ""), partial(read_page, after)
        reply = yield from self.nodes.ask(peer, Request(path, self._waits[peer][-1], stop=follower.stop), read)
        page = reply.value()
        if era is not None and page.era < era:
            raise NodeError(f"{peer.url} has not applied the last recovery")
        if era is not None and page.era > era:
            error = NodeError("a recovery may have abandoned events", 409, "recovered")
            with suppress(NodeError):
                told = (yield from self.nodes.ask(peer, Request(f"{path}.{era}", stop=follower.stop), read)).content
                error = told if isinstance(told, NodeError) and told.result == "recovered" else error
            raise error
        return reply

    def explain_reports(self) -> NodeError:
        """The recovery or refusal that the verdict passes on."""
        error = most_telling([self.failures[self.peer_of[source]] for source in self.verdict.reports])
        recovered = [peer for source, peer in self.peer_of.items() if source.state == "recovered"]
        error._is_confirmed = self.nodes.are_enough(recovered)
        error._backing = sum(source.weight for source in self.verdict.reports)
        return error


class Follower:
    after: Place | None
    era: int | None
    is_unconfirmed = False  # too few nodes report the events of the last round
    checks_recoveries = False  # its caller does so later, so an unconfirmed one ends it, too

    def __init__(self, nodes: Nodes, query: str, after: str | None, stop: Stop | None) -> None:
        self.nodes, self.query, self.stop, self.first = nodes, query, stop, nodes.first
        self.after, self.era = parse_id(after) if after else (None, None)
        self.searched = dict.fromkeys(nodes.all, START)  # a node's word on absence counts only there
        self._warned: set[str] = set()

    @property
    def has_ended(self) -> bool:
        return bool(self.stop and self.stop.is_set())

    async def begin(self) -> Self:
        """Takes the present, unless it has a position."""
        while not self.after and not self.has_ended:
            await self.fetch()
        return self

    async def fetch(self) -> list[Event]:
        """The events of one round, which may be none. A state that lasts gets one warning."""
        started, before, round_ = time.monotonic(), self.after, Round(self)
        try:
            await round_.decide()
        except Stopped:
            return []
        verdict = round_.verdict
        if verdict.step in ("recovered", "refused") or self._suspects_recovery(round_):
            raise round_.explain_reports()
        self.searched = {round_.peer_of[source]: place for source, place in verdict.searched.items()}
        events = self._take(round_) if verdict.step == "deliver" else []
        self.is_unconfirmed = not verdict.is_confirmed and self.nodes.needed > 1
        warnings = list_warnings(round_)
        for kind in sorted(warnings.keys() - self._warned):
            warn(warnings[kind])
        self._warned = {*warnings, *(() if verdict.is_confirmed else self._warned & {"unconfirmed", "ahead"})}
        pause = 1 if "unserved" in warnings else 0.1
        while before == self.after and not self.has_ended and time.monotonic() < started + pause:
            await self.nodes.transport.sleep(0.05)
        return events

    def _suspects_recovery(self, round_: Round) -> bool:
        has_current = any(source.state == "page" and not source.is_stale for source in round_.peer_of)
        is_strict = self.nodes.rigour == "strict"
        return self.checks_recoveries and bool(round_.verdict.reports) and not has_current and not is_strict

    def _take(self, round_: Round) -> list[Event]:
        verdict, reply = round_.verdict, round_.ruling.chosen.says
        page: Page = reply.content
        places = [place for place, _ in page.gists[:verdict.taken]]
        for source in verdict.overruled:
            round_.peer_of[source].overrule()
        if places and verdict.is_confirmed:
            self.nodes.remember(round_.ruling.voices, places[-1][0])
        self.after, self.era = verdict.after, page.era
        # A node without news may hold requests, or be behind without knowing.
        self.first = reply.peer if places else round_.peers[1 % len(round_.peers)]
        return [cast(Event, {**event, "event_id": write_id(place, page.era)})
                for place, event in zip(places, page.events)]


def list_warnings(round_: Round) -> dict[str, str]:
    """By their kind."""
    verdict, replies = round_.verdict, [voice.says for voice in round_.ruling.voices]
    if verdict.step != "deliver":
        return {"unserved": f"no node serves events that count, so the follower waits: {round_.explain()}"}
    chosen = round_.ruling.chosen.says
    warnings = {kind: getattr(chosen, kind) for kind in ("warning", "stale")
                if all(getattr(reply, kind) for reply in replies)}
    if verdict.is_ahead:
        warnings["ahead"] = f"{chosen.peer.url} reports an event that no other node has yet"
    if verdict.taken and not verdict.is_confirmed:
        warnings["unconfirmed"] = f"{chosen.peer.url} reports events that too few other nodes confirm"
    return warnings
