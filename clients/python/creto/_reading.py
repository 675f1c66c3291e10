# SPDX-License-Identifier: Apache-2.0
"""Reads from as many nodes as must agree, and from a stale one only if no other has an answer."""
import json
import math
import re
from collections.abc import Callable
from typing import Any

from ._bytes import demand
from ._errors import NodeError, most_telling, warn
from ._http import Request
from ._nodes import Nodes, Reply
from ._subject import Subject, percent, with_query

ROUNDS_MAX = 20  # nodes may differ because a record changes between their answers
LAG_PAUSES_MAX = 4  # for a node that has yet to execute a commit
Check = Callable[[Any], object]


def commit_of(reply: Reply[Any]) -> int:
    """The one at which further pages would be read."""
    answer = reply.content if isinstance(reply.content, dict) else {}
    digits = re.match("[0-9]{1,20}", str(answer.get("next") or answer.get("commit_index")))
    return int(digits[0]) if digits else 0


class Reading:
    """One question. `check` raises if an answer is false. An answer that `is_weak` comes last.
    `agree` takes the place of the client's."""

    def __init__(self, nodes: Nodes, path: str, wait: int = 0, check: Check | None = None,
                 is_weak: Check | None = None, body: bytes | None = None, agree: int = 0) -> None:
        self._nodes, self._subject = nodes, Subject(path)
        self._request, self._check, self._is_weak = Request(self._subject.path, wait, body), check, is_weak
        self._ages, self._agree = not self._subject.is_of_node, agree or nodes.agree
        # Of the current round:
        self._current: list[Reply[Any]] = []
        self._reserve: list[Reply[Any]] = []  # stale or weak
        self._failures: list[NodeError] = []
        self._commits_differ = False

    def _parse(self, body: bytes) -> Any:
        answer = json.loads(body)
        self._subject.check(answer)
        if self._check:
            self._check(answer)
        return answer

    def _is_open(self, reply: Reply[Any]) -> bool:
        return (self._subject.is_final and isinstance(reply.content, dict)
                and reply.content["state"] not in ("final", "rejected", "expired"))

    def needed_for(self, answer: Any) -> int:
        """How many nodes must give this answer."""
        if self._subject.is_final:
            results = answer.get("operations")
            if answer["state"] != "final" or isinstance(results, list) and results.count("ok") < len(results):
                return self._nodes.agree_on_failure
        return self._agree if self._subject.is_compared else 1

    def essence_of(self, answer: Any) -> str:
        """Equal for nodes that agree."""
        return self._subject.essence_of(answer)

    def _count_needed(self, reply: Reply[Any]) -> int:
        if isinstance(reply.content, NodeError):
            return self._agree if self._subject.is_compared or self._request.body is not None else 1
        return self.needed_for(reply.content)

    def _essence_of(self, reply: Reply[Any]) -> str:
        answer = reply.content
        return answer.result if isinstance(answer, NodeError) else self.essence_of(answer)

    async def _has_page_at(self, reply: Reply[Any], commit: int) -> bool:
        request = Request(with_query(self._request.path.removesuffix("?"), f"at={commit}"))
        for _ in range(LAG_PAUSES_MAX):
            try:
                again = await self._nodes.ask(reply.peer, request, self._parse)
                if again.value() and commit_of(again) >= commit:
                    return self._essence_of(again) == self._essence_of(reply)
            except NodeError as error:
                if error.status == 400:  # version 0.3.0 lists only as of its newest commit
                    request = self._request
                elif error.result != "no-such-commit":
                    break
            await self._nodes.transport.sleep(0.05)
        return False

    async def _agree_on_commit(self, same: list[Reply[Any]], needed: int) -> Reply[Any] | None:
        """Further pages are read at the commit of the first. It is not too high if enough nodes have this page at
        it, and not too low if as many name no later one."""
        for candidate in reversed(sorted(same, key=commit_of)[needed - 1:]):
            others = [reply for reply in same if commit_of(reply) != commit_of(candidate)]
            count = len(same) - len(others)
            for other in others:
                if count < needed and await self._has_page_at(other, commit_of(candidate)):
                    count += 1
            if count >= needed:
                return candidate
        self._commits_differ = True
        return None

    async def _take(self, reply: Reply[Any]) -> Reply[Any] | None:
        """Returns the answer if enough nodes have given it now."""
        answer = reply.content
        if isinstance(answer, NodeError) and not (answer.is_definite or reply.stale and answer.status == 404):
            self._failures.append(answer)
        elif (reply.stale and self._ages or self._is_open(reply)
              or self._is_weak and isinstance(answer, dict) and self._is_weak(answer)):
            self._reserve.append(reply)
        else:
            self._current.append(reply)
            same = [other for other in self._current if self._essence_of(other) == self._essence_of(reply)]
            if len(same) >= (needed := self._count_needed(reply)):
                if self._subject.is_first_page:
                    return await self._agree_on_commit(same, needed)
                return max(same, key=commit_of)
        return None

    async def _ask_round(self) -> Reply[Any] | None:
        self._current, self._reserve, self._failures = [], [], []
        self._commits_differ = False
        for peer in self._nodes.in_turn():
            if self._nodes.is_avoided(peer) and (self._current or self._count_doubters()) and not self._commits_differ:
                continue
            try:
                reply = await self._nodes.ask(peer, self._request, self._parse)
            except NodeError as error:
                self._failures.append(error)
                continue
            if agreed := await self._take(reply):
                return agreed
        return None

    def _count_doubters(self) -> int:
        """How many nodes have said that they know no outcome of the transaction."""
        return (sum(self._is_open(reply) and not reply.stale for reply in self._reserve)
                + sum(error.result == "unknown-transaction" for error in self._failures))

    def _settle_for_less(self) -> Any:
        reply = min(self._current or self._reserve, key=lambda each: bool(each.stale), default=None)
        # A current node that does not know it says more than a failure, or than a stale node,
        # which may have missed the transaction, or a recovery that has undone it.
        unknown = [error for error in self._failures if error.status == 404]
        if not reply or (not self._current and (reply.stale or isinstance(reply.content, NodeError)) and unknown):
            raise most_telling(unknown if unknown and (reply or self._subject.is_final) else self._failures)
        if self._current:
            warn(f"the answer of {reply.peer.url} is not confirmed by enough other nodes")
        return reply.accept(self._ages)

    async def run(self) -> Any:
        await self._nodes.confirm_chain()
        for number in range(ROUNDS_MAX + 1):
            agreed = await self._ask_round()
            # The first node may have the caller's own write before the others do.
            if agreed and (number > 0 or self._essence_of(agreed) == self._essence_of(self._current[0])):
                return agreed.accept(self._ages)
            if number > 0 and self._count_doubters() >= self._nodes.agree_on_failure:
                self._current = []
                return self._settle_for_less()
            differ = len(set(map(self._essence_of, self._current))) > 1 or (self._current and self._count_doubters())
            if not differ and not self._commits_differ and number == 0:
                return self._settle_for_less()
            await self._nodes.transport.sleep(0.05)
        raise NodeError("the nodes give different answers; try again, or name further nodes")

    async def find(self, absence: str) -> Any:
        """None if the problem is `absence`."""
        try:
            return await self.run()
        except NodeError as error:
            if error.result == absence and error not in self._failures:
                return None
            raise


OnGap = Callable[[int, int], object]


class Pages:
    """The pages of a list. `route` and `query` ask for the first one, `route` and a cursor for the others."""

    def __init__(self, nodes: Nodes, route: str, query: str, member: str, *, absence: str = "",
                 fits: Check = bool, on_gap: OnGap | None = None) -> None:
        self._nodes, self._route, self._query = nodes, route, query
        self._member, self._absence, self._fits = member, absence, fits
        self._on_gap, self._crossed = on_gap, math.inf
        self._gap: object = None  # at which the last page has ended
        self.has_ended = False

    def _check(self, page: Any) -> None:
        items = page[self._member]
        demand(isinstance(items, list) and all(map(self._fits, items)), "its answer is about something else")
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
        reading = Reading(self._nodes, with_query(self._route, self._query), check=self._check)
        try:
            page = await (reading.find(self._absence) if self._absence else reading.run())
        except NodeError as error:
            if not (self._on_gap and error._gap):
                raise
            page = {self._member: [], "gap": error._gap}
        self._absence = ""
        if page and "next" in page:
            self._query = "cursor=" + percent(page["next"])
        else:
            self._gap = page and page.get("gap")
            self.has_ended = not self._gap
        return list(page[self._member]) if page else []
