# SPDX-License-Identifier: Apache-2.0
"""Follows the events that enough nodes report, so that one node can neither invent nor hide one."""
import json
import math
import re
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple, cast
from urllib.parse import quote, urlencode

from ._bytes import demand
from ._errors import NodeError, most_telling, warn
from ._http import Request, Steps, Stop, Stopped
from ._likeness import APART, PART, SAME, canonical
from ._nodes import Nodes, Peer, Reply
from ._reading import Reading
from ._results import Event
from ._rule import Poll, Ruling, weight_of

Place = tuple[int, int]  # commit and position
START: Place = (0, 0)
LAST_POSITION = 999_999_999
WAIT_SECONDS = 5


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
    places: list[Place]
    next: Place
    era: int
    more: bool

    def text_at(self, index: int) -> str:
        return canonical([self.era, self.places[index:index + 1], self.events[index:index + 1]])


def read_page(after: Place | None, body: bytes) -> Page:
    page = {"events": [], **json.loads(body)}
    events = [{**each["data"], "event": each["event"]} for each in page["events"]]
    places, end = [parse_id(each["id"])[0] for each in page["events"]], parse_id(page["next"])[0]
    ordered = [after or START, *places]
    demand(ordered == sorted(set(ordered)) and end >= ordered[-1] and (after or not places),
           "its events are not in order")
    return Page(events, places, end, page["era"], page.get("more") is True)


class Round(Reading):
    """Asks for the next event. Without a position it asks for the present: the latest that enough have reached."""

    def __init__(self, follower: "Follower") -> None:
        super().__init__(follower.nodes, "/v1/events?" + follower.query)
        self._follower, self.peers, self.lane = follower, self.nodes.in_turn(follower.first), "following"

    def begin_poll(self) -> Poll:
        poll = self.nodes.poll_of(self.peers)
        poll.round = 2  # the first difference brings in all nodes
        poll.needed = 2 if len(self.peers) == 2 and not self.nodes.keep_current else poll.needed
        return poll

    def compare(self, a: Page, b: Page) -> int:
        if self._follower.after:
            return SAME if a.text_at(0) == b.text_at(0) else APART
        return SAME if (a.era, a.next) == (b.era, b.next) else PART if (a.era, a.next) < (b.era, b.next) else APART

    def pages(self, *words: str) -> dict[Peer, Page]:
        return {voice.says.peer: voice.says.content for voice in self.poll.having(*words)}

    def patience(self) -> float:
        return 1.5 if any(page.events for page in self.pages("answer").values()) else math.inf

    def _next(self) -> Ruling:
        """Nodes that were once late are asked, too, before an event counts unconfirmed."""
        ruling, spare = super()._next(), self.poll.having("unasked")
        is_lone = ruling.step == "unconfirmed" and self.nodes.needed > 1 and ruling.chosen.says.content.events
        return Ruling("add", spare) if is_lone and spare else ruling

    def ask(self, peer: Peer, request: Request) -> Steps[Reply[Page]]:
        """Older nodes refuse an id with an era, so that is sent only to learn about a recovery."""
        follower, era = self._follower, self._follower.era
        after = follower.after and max(follower.after, follower.searched[peer])
        wait = 0 if not after else 1 if self.pages("answer", "stale") else WAIT_SECONDS
        path, read = request.path + (f"&after={after[0]}.{after[1]}" if after else ""), partial(read_page, after)
        reply = yield from self.nodes.ask(peer, Request(path, wait, stop=follower.stop), read)
        page = reply.value()
        if era is not None and page.era < era:
            raise NodeError(f"{peer.url} has not applied the last recovery")
        if era is not None and page.era > era:
            error = NodeError("a recovery may have abandoned events", 409, "recovered")
            with suppress(NodeError):
                told = (yield from self.nodes.ask(peer, Request(f"{path}.{era}", stop=follower.stop), read)).content
                error = told if isinstance(told, NodeError) and told.result == "recovered" else error
            raise error
        if after and not page.events and (era is not None or not reply.stale):  # else its era may be abandoned
            follower.searched[peer] = page.next
        return reply

    def count_confirmed(self, page: Page) -> int:
        same = self.ruling.voices
        for index, text in enumerate(map(page.text_at, range(len(page.events)))):
            same = [voice for voice in same if voice.says.content is page or voice.says.content.text_at(index) == text]
            if weight_of(same) < self.poll.needed:
                return index
        return len(page.events)

    def recoveries(self) -> dict[Peer, NodeError]:
        return {peer: error for peer, error in self.failures.items() if error.result == "recovered"}

    def explain_recovery(self) -> NodeError:
        """The report whose kept commit has the most weight, and then the lowest one."""
        recovered = self.recoveries()
        for error in recovered.values():
            error._is_confirmed = self.nodes.are_enough(recovered)
            error._backing = sum(p.weight for p in recovered if recovered[p].kept_commit == error.kept_commit)
        return min(recovered.values(), key=lambda e: (e.kept_commit is None, -e._backing, e.kept_commit or 0))

    def raise_if_over(self) -> None:
        """A node that has missed a recovery still answers, as a stale one."""
        is_strict, recovered = self.poll.rigour == "strict", self.recoveries()
        needed = 1 if self.nodes.is_narrow else self.nodes.needed
        if self.nodes.are_enough(later := [peer for peer in recovered if recovered[peer].status == 0]):
            raise recovered[later[0]]  # the context is outdated, so only a liar can have named a kept commit
        if sum(peer.weight for peer in recovered) >= (self.poll.needed if self.pages("answer") else needed):
            raise self.explain_recovery()
        refusals = {p: error for p, error in self.failures.items() if not error.is_transient and p not in recovered}
        is_hopeless = self.nodes.are_enough(refusals) if is_strict else not self.pages("answer", "stale")
        if is_hopeless and 2 * len(refusals) > len(self.peers):
            raise most_telling(list(refusals.values()))
        if recovered and self._follower.checks_recoveries and not is_strict and not self.pages("answer"):
            raise self.explain_recovery()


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

    async def fetch(self) -> list[Event]:
        """The events of one round, which may be none. A state that lasts gets one warning."""
        started, before, round_ = time.monotonic(), self.after, Round(self)
        warnings: dict[str, str] = {}  # by their kind
        try:
            ruling = await round_.decide()
        except Stopped:
            return []
        events = self._conclude(round_, warnings)
        self.is_unconfirmed = ruling.step != "accept" and self.nodes.needed > 1
        for kind in sorted(warnings.keys() - self._warned):
            warn(warnings[kind])
        self._warned = {*warnings, *(() if ruling.step == "accept" else self._warned & {"unconfirmed", "ahead"})}
        pause = 1 if "unserved" in warnings else 0.1
        while before == self.after and not self.has_ended and time.monotonic() < started + pause:
            await self.nodes.transport.sleep(0.05)
        return events

    def _conclude(self, round_: Round, warnings: dict[str, str]) -> list[Event]:
        ruling, pages = round_.ruling, round_.pages("answer") or round_.pages("stale")
        if ruling.step != "accept" or not round_.pages("answer"):
            round_.raise_if_over()
        is_doubtful = self.nodes.are_divided() or round_.recoveries() and not round_.pages("answer")
        if ruling.step != "accept" and (not pages or round_.poll.rigour == "strict" or is_doubtful):
            warnings["unserved"] = f"no node serves events that count, so the follower waits: {round_.explain()}"
            return []
        for kind in "warning", "stale":
            if ruling.voices and all(getattr(voice.says, kind) for voice in ruling.voices):
                warnings[kind] = getattr(ruling.chosen.says, kind)
        if ruling.step == "accept":
            return self._take(round_, ruling.chosen.says.peer, round_.count_confirmed(ruling.chosen.says.content))
        # The earliest event counts, with a warning, unless another node has yet to come that far.
        peer, first = min(pages.items(), key=lambda each: (not each[1].places, each[1].places[:1], each[1].next))
        behind = [page for page in pages.values() if not page.events and [page.next] < first.places[:1]]
        if not all(page.more for page in behind):
            warnings["ahead"] = f"{peer.url} reports an event that no other node has yet"
        elif first.events and not behind:
            warnings["unconfirmed"] = f"{peer.url} reports events that too few other nodes confirm"
        return self._take(round_, peer, 0 if behind else len(first.events) if len(pages) == 1 else 1)

    def _take(self, round_: Round, peer: Peer, count: int) -> list[Event]:
        """Takes so many events of this node, and moves on to where enough nodes have searched."""
        page, searched = round_.pages("answer", "stale")[peer], self.searched
        places = page.places[:count]
        for other, its in round_.pages("answer").items() if places else ():
            if its.places == places:
                searched[other] = its.next
            if its.next >= places[0] and its.text_at(0) != page.text_at(0):
                searched[other] = START
                (other.overrule if round_.ruling.step == "accept" else other.demote)()
        if places and round_.ruling.step == "accept":
            self.nodes.remember(round_.ruling.voices, places[-1][0])
        reached = (place for place in searched.values()
                   if sum(other.weight for other in searched if searched[other] >= place) >= round_.poll.needed)
        self.after, self.era = max([self.after or page.next, *places[-1:], *reached]), page.era
        # A node without news may hold requests, or be behind without knowing.
        self.first = peer if places else round_.peers[1 % len(round_.peers)]
        return [cast(Event, {**event, "event_id": f"{commit}.{position}.{page.era}"})
                for (commit, position), event in zip(places, page.events)]
