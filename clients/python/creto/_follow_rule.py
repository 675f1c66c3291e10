# SPDX-License-Identifier: Apache-2.0
"""Whom a follower asks next, and which events it delivers (docs/spec/following.md).
Pure; tests/vectors/follow.json binds it."""
import math
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from typing import Literal, NamedTuple

Place = tuple[int, int]  # commit and position
START: Place = (0, 0)
# In place of a kept commit: the client's context is older than the recovery, or the node names no commit.
# Their order is that in which reports are preferred.
KEPT_OUTDATED, KEPT_UNNAMED = -1, math.inf
State = Literal["unasked", "asked", "late", "page", "recovered", "refused", "failed"]


@dataclass(eq=False)
class Source:
    """A node, and what it has said in this round."""

    state: State = "unasked"
    weight: int = 1
    is_avoided: bool = False  # it has hung in an earlier call
    is_repeated: bool = False  # it was asked twice in this round
    searched: Place = START  # by its earlier pages, it has no further event up to here
    events: Sequence[tuple[Place, str]] = ()  # each with a text that is equal for equal events
    next: Place = START
    era: int = 0
    more: bool = False
    is_stale: bool = False
    kept_commit: float = KEPT_UNNAMED  # of a recovery
    problem: str = ""  # of a refusal

    def agrees_at(self, other: "Source", index: int) -> bool:
        """Whether both have the same event at this index, or both have none."""
        return self.era == other.era and self.events[index:index + 1] == other.events[index:index + 1]

    def is_marked(self) -> bool:
        """Honest nodes differ in an event that some of them have from only one peer."""
        return any('"unconfirmed":' in gist for _, gist in self.events[:1])


class Verdict(NamedTuple):
    step: Literal["ask", "wait", "deliver", "unserved", "recovered", "refused"]
    nodes: Sequence[Source] = ()  # to ask one of, or by whose word `node` counts
    node: Source = Source()
    taken: int = 0  # of the events of `node`
    is_confirmed: bool = False
    is_ahead: bool = False  # `node` has an event that another node has yet to reach
    wait_seconds: int = 0  # for which the asked node may hold the request
    after: Place = START  # the new position, in the era of `node`
    more: bool = False
    overruled: Sequence[Source] = ()
    reports: Sequence[Source] = ()  # whose recovery or refusal the caller may pass on
    searched: Mapping[Source, Place] = {}  # for the next round


def find_earliest(pages: Iterable[Source]) -> Source:
    """The page with the earliest event, or else with the earliest end."""
    return min(pages, key=lambda page: (not page.events, page.events[0][0] if page.events else page.next))


def has_news(pages: Iterable[Source]) -> bool:
    return any(page.events for page in pages)


def find_behind(pages: list[Source]) -> list[Source]:
    """The nodes that have yet to reach the earliest event of the others."""
    first = find_earliest(pages).events[0][0] if has_news(pages) else START
    return [page for page in pages if page.next < first]


def agreeing(among: Iterable[Source], page: Source, index: int = 0) -> list[Source]:
    return [other for other in among if other.agrees_at(page, index)]


@dataclass
class Survey:
    sources: list[Source]
    needed: int  # weight
    is_strict: bool  # unconfirmed events do not count
    compares: bool  # else the client believes one node in its reads
    after: Place | None  # None: the round finds the present
    has_era: bool
    wait_seconds: int  # for news

    def judge(self) -> Verdict:
        current = self._current()
        if self.after:
            found = self._find_confirmed(current, True) or self._find_confirmed(current, False)
        else:
            found = self._find_present(current, is_last=False)
        if found:
            return self._deliver(found)
        if candidates := self._find_candidates():
            return Verdict("ask", candidates, wait_seconds=self._seconds_to_wait())
        return Verdict("wait") if self._being("asked", "late") else self._end_round()

    def _being(self, *states: State) -> list[Source]:
        return [source for source in self.sources if source.state in states]

    def _current(self) -> list[Source]:
        return [page for page in self._being("page") if not page.is_stale]

    def _are_enough(self, sources: Iterable[Source]) -> bool:
        return sum(source.weight for source in sources) >= self.needed

    # ---- what counts ----

    def _find_present(self, pages: list[Source], is_last: bool) -> Verdict | None:
        """The latest present that enough nodes have reached, or else the earliest. If enough have not passed it
        either, it lies between those of honest nodes."""
        order = sorted(pages, key=lambda page: (page.era, page.next), reverse=True)
        if not order:
            return None
        present = next((page for count, page in enumerate(order, 1) if self._are_enough(order[:count])), order[-1])
        if is_last or self._are_enough(page for page in pages if (page.era, page.next) <= (present.era, present.next)):
            return Verdict("deliver", pages, present, is_confirmed=self._are_enough(pages))
        return None

    def _find_confirmed(self, among: list[Source], with_events: bool) -> Verdict | None:
        """Looks for a page that enough nodes confirm: for its first events, or for having none."""
        for page in among:
            if bool(page.events) == with_events and self._are_enough(nodes := agreeing(among, page)):
                taken, same = 0, nodes
                while taken < len(page.events) and self._are_enough(same := agreeing(same, page, taken)):
                    taken += 1
                return Verdict("deliver", nodes, page, taken, is_confirmed=True)
        return None

    def _find_last_resort(self, may_be_recovered: bool) -> Verdict | None:
        """What counts when no further node will answer."""
        pages = self._being("page")
        best = self._current() or pages
        if not pages or not self._are_enough(pages) and (self.is_strict or may_be_recovered):
            return None
        if not self.after:
            return self._find_present(best, is_last=True)
        if (found := self._find_confirmed(pages, True) or self._find_confirmed(best, False)) or self.is_strict:
            return found
        # The earliest event counts, unless another node has yet to come that far.
        page, behind = find_earliest(best), find_behind(best)
        taken = 0 if behind else len(page.events if len(best) == 1 else page.events[:1])
        return Verdict("deliver", [page], page, taken, is_ahead=not all(other.more for other in behind))

    # ---- moving on ----

    def _note_searched(self) -> dict[Source, Place]:
        """A node's word about absence counts only for that node. A stale one may be of an abandoned era."""
        quiet = [page for page in self._being("page") if not page.events and (self.has_era or not page.is_stale)]
        return {source: source.next if self.after and source in quiet else source.searched for source in self.sources}

    def _deliver(self, found: Verdict) -> Verdict:
        """Moves past the delivered events, and on to where enough nodes, or all, have searched."""
        pages, searched, overruled = self._being("page"), self._note_searched(), []
        events = found.node.events[:found.taken]
        for page in pages if events else ():
            if page.era == found.node.era and page.events == events:
                searched[page] = page.next
            elif not page.agrees_at(found.node, 0) and (page.events or page.next >= events[0][0]):
                searched[page] = START
                is_excused = page.is_stale or page.is_marked() or found.node.is_marked()
                overruled += [page] if found.is_confirmed and not is_excused else []
        reached = [place for place in searched.values()
                   if self._are_enough(source for source in searched if searched[source] >= place)]
        after = max(events[-1][0] if events else self.after or found.node.next, min(searched.values()), *reached)
        more = 0 < found.taken < len(found.node.events) or any(page.more for page in pages)
        return found._replace(after=after, more=more, overruled=overruled, searched=searched)

    # ---- whom to ask ----

    def _find_candidates(self) -> list[Source]:
        current, asked, unasked = self._current(), self._being("asked"), self._being("unasked")
        hopes = [asked, *(agreeing(current, page) + asked for page in current)]
        if self.after and any(map(self._are_enough, hopes)):
            return []
        fresh = [source for source in unasked if not source.is_avoided]
        behind = [page for page in find_behind(current) if not page.is_repeated and not page.more]
        return fresh or behind or (unasked if not asked and self._needs_avoided() else [])

    def _needs_avoided(self) -> bool:
        """Nodes that have hung are the last resort, also before an event would count unconfirmed."""
        pages = self._being("page")
        if not self._current():
            return True
        return not self._find_confirmed(pages, True) and (self.is_strict or self.compares and has_news(pages))

    def _seconds_to_wait(self) -> int:
        """Only the first nodes wait for news. A further one waits a moment for an event that it shall confirm."""
        pages = self._being("page")
        if has_news(pages):
            return 1
        if not self.after or self._current() or self._being("recovered"):
            return 0
        return min(1, self.wait_seconds) if pages else self.wait_seconds

    # ---- recoveries and refusals ----

    def _choose_recoveries(self) -> list[Source]:
        """The caller undoes what follows the kept commit. So a commit that enough nodes name goes first, and else
        the earliest."""
        reports = self._being("recovered")
        groups = [[other for other in reports if other.kept_commit == report.kept_commit] for report in reports]
        shared = [group for group in groups if group[0].kept_commit != KEPT_UNNAMED and self._are_enough(group)]
        return shared[0] if shared else min(groups, key=lambda group: group[0].kept_commit, default=[])

    def _choose_refusals(self) -> list[Source]:
        reports = self._being("refused")
        groups = ([other for other in reports if other.problem == report.problem] for report in reports)
        return next(filter(self._are_enough, groups), reports)

    def _end_round(self) -> Verdict:
        reports, refusing = self._choose_recoveries(), self._being("refused")
        may_be_recovered = bool(reports) and not self._current()  # a node that has missed it answers as a stale one
        believes_one = not self.is_strict and not self.compares
        end = Verdict("unserved", reports=reports, searched=self._note_searched())
        if self._are_enough(self._being("recovered")) or believes_one and may_be_recovered:
            return end._replace(step="recovered")
        if found := self._find_last_resort(may_be_recovered):
            return self._deliver(found._replace(reports=reports))
        if 2 * len(refusing) > len(self.sources) and (not self.is_strict or self._are_enough(refusing)):
            return end._replace(step="refused", reports=self._choose_refusals())
        return end
