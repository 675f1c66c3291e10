# SPDX-License-Identifier: Apache-2.0
"""Follows the events that enough nodes report, so that one node can neither invent nor hide one."""
import json
import re
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple, cast
from urllib.parse import quote, urlencode

from ._bytes import demand
from ._errors import NodeError, most_telling, warn
from ._http import Request, Stop, Stopped
from ._nodes import Nodes, Peer, Reply, canonical
from ._results import Event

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


def read_page(after: Place | None, body: bytes) -> Page:
    page = json.loads(body)
    events = [{**each["data"], "event": each["event"]} for each in page["events"]]
    places, end = [parse_id(each["id"])[0] for each in page["events"]], parse_id(page["next"])[0]
    ordered = [after or START, *places]
    demand(ordered == sorted(set(ordered)) and end >= ordered[-1] and (after or not places)
           and type(page["era"]) is int, "its events are not in order")
    return Page(events, places, end, page["era"], page.get("more") is True)


class Round:
    """What the nodes have said since the last decision."""

    def __init__(self) -> None:
        self.pages: dict[Peer, Page] = {}
        self.current: dict[Peer, Page] = {}  # of nodes that are not stale
        self.failures: list[NodeError] = []
        self.recoveries: list[NodeError] = []
        self.warnings: dict[str, str] = {}  # by their kind
        self.is_confirmed = False

    def count_confirmed(self, page: Page, needed: int) -> int:
        """How many events at the beginning of this page enough nodes report."""
        same = [other for other in self.pages.values() if other.era == page.era]
        for index, (place, event) in enumerate(zip(page.places, page.events)):
            text = canonical(event)
            same = [other for other in same if other.places[index:index + 1] == [place]
                    and (other is page or canonical(other.events[index]) == text)]
            if len(same) < needed:
                return index
        return len(page.events)

    def count_quiet(self, era: int) -> int:
        return sum(not page.events and page.era == era for page in self.current.values())


class Follower:
    def __init__(self, nodes: Nodes, query: str, after: str | None, stop: Stop | None) -> None:
        self._nodes, self._query, self._stop = nodes, query, stop
        self._has_position = bool(after)
        self._after, self._era = parse_id(after) if after else (START, None)
        self._needed = min(max(2, nodes.agree), len(nodes.all))
        self._searched = dict.fromkeys(nodes.all, START)  # a node's word on absence counts only there
        self._first = nodes.first
        self._more = False
        self._warned: set[str] = set()

    @property
    def has_ended(self) -> bool:
        return bool(self._stop and self._stop.is_set())

    async def begin(self) -> None:
        while not self._has_position and not self.has_ended:
            await self.fetch()

    async def fetch(self) -> list[Event]:
        """The events of one round, which may be none."""
        started, before = time.monotonic(), (self._has_position, self._after)
        round_ = Round()
        try:
            events = await self._run_round(round_)
        except Stopped:
            return []
        self._give_warnings(round_)
        has_moved = before != (self._has_position, self._after)
        self._more = has_moved and any(page.more for page in round_.pages.values())
        while not has_moved and not self.has_ended and time.monotonic() < started + (0.1 if round_.pages else 1):
            await self._nodes.transport.sleep(0.05)
        return events

    def _give_warnings(self, round_: Round) -> None:
        """A state that lasts gets one warning."""
        new = [text for kind, text in round_.warnings.items() if kind not in self._warned]
        lasting = set() if round_.is_confirmed else self._warned & {"unconfirmed", "ahead"}
        self._warned = lasting | set(round_.warnings)
        for text in new:
            warn(text)

    # ---- asking ----

    def _choose_wait(self, round_: Round) -> int:
        """Only the first node waits for news. A further one waits a moment for an event to confirm."""
        if any(page.events for page in round_.pages.values()):
            return 1
        if round_.current or self._more or not self._has_position:
            return 0
        return 1 if round_.pages else WAIT_SECONDS

    async def _ask(self, peer: Peer, wait: int, era: str = "") -> Reply[Page]:
        """Version 0.3.0 refuses an id with an era, so that is sent only to learn about a recovery."""
        after = max(self._after, self._searched[peer]) if self._has_position else None
        path = f"/v1/events?{self._query}" + (f"&after={after[0]}.{after[1]}{era}" if after else "")
        return await self._nodes.ask(peer, Request(path, wait, stop=self._stop), partial(read_page, after))

    async def _explain_recovery(self, peer: Peer) -> NodeError:
        """A node of version 0.3.0 does not name the last kept commit."""
        with suppress(NodeError):
            problem = (await self._ask(peer, 0, f".{self._era}")).content
            if isinstance(problem, NodeError) and problem.result == "recovered":
                return problem
        return NodeError("a recovery may have abandoned events", 409, "recovered")

    async def _add_page(self, round_: Round, peer: Peer) -> Page | None:
        try:
            reply = await self._ask(peer, self._choose_wait(round_))
            page = reply.value()
            if self._era is not None and page.era > self._era:
                raise await self._explain_recovery(peer)
            if self._era is not None and page.era < self._era:
                raise NodeError(f"{peer.url} has not applied the last recovery")
        except NodeError as error:
            (round_.recoveries if error.result == "recovered" else round_.failures).append(error)
            return None
        round_.pages[peer] = page
        if reply.warning:
            round_.warnings[reply.warning] = reply.warning
        if not reply.stale:
            round_.current[peer] = page
            round_.warnings.pop("stale", None)
        elif not round_.current:
            round_.warnings["stale"] = reply.stale_warning()
        # A stale node may be of an abandoned era.
        if self._has_position and not page.events and (self._era is not None or not reply.stale):
            self._searched[peer] = page.next
        return page

    async def _run_round(self, round_: Round) -> list[Event]:
        try:
            await self._nodes.confirm_chain(self._stop)
        except NodeError as error:
            round_.warnings["unserved"] = f"no node serves events, so the follower waits: {error}"
            return []
        for peer in self._nodes.in_turn(self._first):
            if round_.current and self._nodes.is_avoided(peer):
                continue
            page = await self._add_page(round_, peer)
            if page and not self._has_position:
                if len(round_.current) >= 2 * self._needed - 1:
                    break
            elif page:
                count = round_.count_confirmed(page, self._needed)
                if count > 0 or (not page.events and round_.count_quiet(page.era) >= self._needed):
                    round_.is_confirmed = True
                    return self._decide(round_, peer, count)
        self._raise_if_over(round_)
        if not round_.pages:
            why = most_telling(round_.failures)
            round_.warnings["unserved"] = f"no node serves events, so the follower waits: {why}"
            return []
        if self._has_position:
            return self._settle_for_less(round_)
        self._begin_at_present(round_)
        return []

    # ---- deciding ----

    def _raise_if_over(self, round_: Round) -> None:
        # A node that has missed the recovery still answers, as a stale one.
        if len(round_.recoveries) >= (self._needed if round_.current else 1):
            kept = [error.kept_commit for error in round_.recoveries]
            raise min(round_.recoveries, key=lambda error: (
                error.kept_commit is None, -kept.count(error.kept_commit), error.kept_commit or 0))
        refusals = [error for error in round_.failures if not error.is_transient]
        if not round_.pages and 2 * len(refusals) > len(self._nodes.all):
            raise most_telling(refusals)

    def _begin_at_present(self, round_: Round) -> None:
        """The latest place that enough nodes have reached, or else the earliest."""
        ends = sorted((page.era, page.next) for page in (round_.current or round_.pages).values())
        self._era, self._after = ends[max(0, len(ends) - self._needed)]
        self._has_position = True

    def _settle_for_less(self, round_: Round) -> list[Event]:
        """The earliest event counts, with a warning, unless another node has yet to come that far."""
        pages = round_.current or round_.pages
        eventful = [peer for peer in pages if pages[peer].events]
        if not eventful:
            return self._decide(round_, min(pages, key=lambda peer: self._searched[peer]), 0)
        peer = min(eventful, key=lambda each: pages[each].places[0])
        behind = [page for other, page in pages.items()
                  if not page.events and self._searched[other] < pages[peer].places[0]]
        if behind:
            if not all(page.more for page in behind):
                round_.warnings["ahead"] = f"{peer.url} reports an event that no other node has yet"
            return self._decide(round_, peer, 0)
        round_.warnings["unconfirmed"] = f"{peer.url} reports events that too few other nodes confirm"
        return self._decide(round_, peer, len(pages[peer].events) if len(pages) == 1 else 1)

    def _decide(self, round_: Round, peer: Peer, count: int) -> list[Event]:
        """Takes so many events of this node, and moves on to where enough nodes have searched."""
        page, everyone = round_.pages[peer], self._nodes.all
        places = page.places[:count]
        if places:
            self._after, self._first = places[-1], peer
            self._note_searches(round_, places)
        else:  # a node without news may hold requests, or be behind without knowing
            asked_first = next(iter(round_.pages))
            self._first = everyone[(everyone.index(asked_first) + 1) % len(everyone)]
        self._era = page.era
        self._after = max(self._after, sorted(self._searched.values())[-self._needed])
        return [cast(Event, {**event, "event_id": f"{commit}.{position}.{page.era}"})
                for (commit, position), event in zip(places, page.events)]

    def _note_searches(self, round_: Round, taken: list[Place]) -> None:
        for peer, page in round_.pages.items():
            if page.places == taken:
                self._searched[peer] = page.next
            elif not page.events and self._searched[peer] >= taken[0]:  # it has hidden an event
                self._searched[peer] = START
                peer.demote()
