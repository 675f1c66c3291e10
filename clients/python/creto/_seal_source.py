# SPDX-License-Identifier: Apache-2.0
"""Reads records so that one hostile node can neither invent nor hide one. What proves itself is taken from several
nodes, and everything else needs nodes that agree."""
import json
import re
import time
from collections.abc import AsyncIterator, Callable
from typing import Any, Generic, cast

from ._bytes import demand, to_bytes
from ._core import Core
from ._errors import NodeError, most_telling
from ._http import Request, Steps, T
from ._nodes import Nodes, Peer
from ._older import may_refuse_parameter
from ._reading import Reading
from ._receipt_fetch import UPDATES_MAX
from ._results import Record
from ._seal_formats import hash_of
from ._steps import is_count, is_id, is_text
from ._subject import Subject, path_of_key, percent, with_query
from ._transport import Flights

WAIT_SECONDS = 2
SHORT_LIST_PAGES_MAX = 16
EMPTY_PAGES_MAX = 256  # in a row
FEW_NODES = 4  # so many may all send a page of hashes
AGREED_PAGE_ITEMS = 32  # a node ends a page after 20 ms, so nodes would disagree on long ones


def may_pass(error: NodeError) -> bool:
    """A node that lags may not have a record yet that another one has proven."""
    return error.is_transient or error.result in ("no-such-key", "no-such-commit")


def check_entry(entry: Any) -> None:
    """A record or a version has no value and no owner if it is pruned or deleted."""
    has_ids = all(is_id(entry[name]) for name in ("owner", "transaction", "value_sha256") if name in entry)
    demand(is_count(entry["version"]) and entry["version"] > 0 and is_text(entry.get("value", "")) and has_ids,
           "it sends a malformed record")


class Cursor:
    """The place in a list: `path` asks for the next page, `check` judges that, and `advance` moves behind it."""

    member: str
    path: str

    def __init__(self, hashes: bool) -> None:
        self.hashes = hashes  # an item may have value_sha256 in place of its value
        self.has_ended = False
        self._empty_pages = 0

    @property
    def full_path(self) -> str:
        return self.path + ("&hashes=1" if self.hashes else "")

    def give_up_hashes(self, error: NodeError) -> None:
        """Raises the error unless older nodes may have refused that parameter."""
        if not self.hashes or not may_refuse_parameter(error):
            raise error
        self.hashes = False

    def check(self, page: Any) -> None:
        demand(isinstance(page[self.member], list) and len(page[self.member]) <= 1000
               and isinstance(page.get("next", ""), str), "it sends no page of a list")
        page.pop("first_commit", None)  # nodes differ in how far back their history goes
        page.pop("gap", None)

    def advance(self, page: Any) -> list[Any]:
        items = list(page[self.member]) if page else []
        self.has_ended = not page or "next" not in page
        self._empty_pages = 0 if items else self._empty_pages + 1
        if self._empty_pages >= EMPTY_PAGES_MAX:
            raise NodeError("the list does not end", 200, "too-many")
        return items


class Records(Cursor):
    member = "records"

    def __init__(self, prefix: bytes, query: str = "", limit: int = AGREED_PAGE_ITEMS, hashes: bool = False) -> None:
        super().__init__(hashes)
        self._route = f"/v1/state?limit={limit}"
        self.path = f"{self._route}&prefix={percent(prefix)}{query}"
        self._prefix, self._last = prefix, b""

    def check(self, page: Any) -> None:
        super().check(page)
        last = self._last
        for record in page["records"]:
            check_entry(record)
            key = to_bytes(record["key"])
            demand(key.startswith(self._prefix), "its answer is about something else")
            demand(key > last, "its records are not in order")
            last = key

    def advance(self, page: Any) -> list[Any]:
        records = super().advance(page)
        self._last = to_bytes(records[-1]["key"]) if records else self._last
        self.path = "" if self.has_ended else self._route + "&cursor=" + percent(page["next"])
        return records


class Versions(Cursor):
    """Those before `below`, or all of them."""

    member = "versions"

    def __init__(self, key: bytes, below: int = 0, limit: int = AGREED_PAGE_ITEMS, hashes: bool = False) -> None:
        super().__init__(hashes)
        self._route = with_query(path_of_key("/v1/history/", key), f"limit={limit}")
        self._go_below(below)

    def _go_below(self, below: int) -> None:
        self._below, self.path = below, self._route + (f"&cursor={below}" if below else "")

    def check(self, page: Any) -> None:
        super().check(page)
        below = self._below or 1 << 64
        demand(re.fullmatch("[0-9]{1,19}", page.get("next", "0")), "its cursor is malformed")
        for entry in page["versions"]:
            check_entry(entry)
            demand(entry["version"] < below, "its versions are not in order")
            below = entry["version"]

    def advance(self, page: Any) -> list[Any]:
        versions = super().advance(page)
        if not self.has_ended:
            self._go_below(versions[-1]["version"] if versions else int(page["next"]))
        return versions


class Gathering(Generic[T]):
    """Asks as many nodes at the same time as results are missing, and a further one for each that fails or is slow."""

    def __init__(self, nodes: Nodes, count: int, attempt: Callable[[Peer], Steps[T]]) -> None:
        self._nodes, self._count, self._attempt = nodes, count, attempt
        self._results: list[T] = []
        self._failures: dict[Peer, NodeError] = {}
        self._slow_at: dict[Peer, float] = {}  # of the nodes that have yet to answer

    def _ask(self, peer: Peer) -> Steps[None]:
        try:
            self._results.append((yield from self._attempt(peer)))
        except NodeError as error:
            self._failures[peer] = error
        del self._slow_at[peer]

    def _can_do_without_rest(self) -> bool:
        """A slow node may be the only archive. If many are slow, the fast one may be a liar."""
        nodes = self._nodes
        declining = [peer for peer, error in self._failures.items() if error.status and error.result != "pruned"]
        is_answered = bool(self._results) or nodes.are_enough(declining)
        return is_answered and (nodes.needed == 1 or not nodes.are_enough(self._slow_at))

    async def run(self) -> tuple[list[T], list[NodeError]]:
        nodes, spare = self._nodes, self._nodes.in_turn()
        async with Flights(nodes.transport, "waiting") as flights:
            while (missing := self._count - len(self._results)) > 0:
                prompt = sum(time.monotonic() < slow_at for slow_at in self._slow_at.values())
                if spare and prompt < missing and not (nodes.is_avoided(spare[0]) and (self._results or prompt)):
                    peer = spare.pop(0)
                    self._slow_at[peer] = time.monotonic() + WAIT_SECONDS + 1
                    flights.start(peer, self._ask(peer))
                elif flights.waits:
                    if all(map(nodes.is_avoided, spare)) and self._can_do_without_rest():
                        flights.hurry()
                    await flights.advance()
                else:
                    break
        for peer in *self._failures, *self._slow_at:
            peer.demote()
        return self._results, list(self._failures.values())


class Source:
    def __init__(self, core: Core) -> None:
        self.nodes, self.receipts, self.timeout = core.nodes, core.receipts, core.timeout

    @property
    def witnesses(self) -> int:
        """How many nodes are enough to have an honest one among them, whichever they are."""
        lightest = sorted(self.nodes.all, key=lambda peer: peer.weight)
        return next((n for n in range(2, len(lightest)) if self.nodes.are_enough(lightest[:n])), len(lightest))

    # ---- what proves itself ----

    async def gather(self, count: int, attempt: Callable[[Peer], Steps[T]]) -> list[T]:
        """The results of `count` nodes, or of fewer if the others fail. There is at least one."""
        deadline, updates = time.monotonic() + self.timeout, 0
        await self.receipts.update_old_trust()
        while True:
            results, failures = await Gathering(self.nodes, count, attempt).run()
            if results:
                return results
            pruned = [error for error in failures if error.result == "pruned"]
            if 2 * len(pruned) > len(failures):
                raise pruned[0]
            # New validators may have signed. Their certificate can come some seconds later.
            if any(error.result == "no-quorum" for error in failures) and updates < UPDATES_MAX:
                await self.nodes.transport.sleep(updates / 2)
                await self.receipts.update_trust()
                updates += 1
            elif any(map(may_pass, failures)) and time.monotonic() < deadline:
                await self.nodes.transport.sleep(0.25)
            else:
                raise most_telling(failures)

    def ask(self, peer: Peer, path: str, read: Callable[[bytes], T]) -> Steps[T]:
        return (yield from self.nodes.ask(peer, Request(path, WAIT_SECONDS), read)).value()

    def ask_page(self, peer: Peer, cursor: Cursor) -> Steps[list[Any]]:
        def read(body: bytes) -> Any:
            page = json.loads(body)
            Subject(cursor.path).check(page)
            cursor.check(page)
            return page

        try:
            page = yield from self.ask(peer, cursor.full_path, read)
        except NodeError as error:
            cursor.give_up_hashes(error)
            page = yield from self.ask(peer, cursor.path, read)
        return cursor.advance(page)

    async def lists(self, prefix: str, query: str = "") -> list[AsyncIterator[Record]]:
        """The keys of a reader, links or grants, as each of two nodes lists them. Nothing is proven. Strangers can
        make a list long, and a node can make it endless. So a long one comes last, and is read on demand from nodes
        that agree."""
        async def read_short(records: list[Record]) -> AsyncIterator[Record]:
            for record in records:
                yield record

        async def read_long(cursor: Records) -> AsyncIterator[Record]:
            while not cursor.has_ended:
                for record in await self.fetch_page(cursor):
                    if "value" in record:
                        yield record

        found = await self._short_lists(prefix, query)
        short = [read_short(records) for records in found if records is not None]
        needs_agreement = None in found or len(found) < self.witnesses and self.nodes.rigour == "strict"
        return [*short, read_long(Records(prefix.encode(), query))] if needs_agreement else short

    async def _short_lists(self, prefix: str, query: str) -> list[list[Record] | None]:
        """None: the list of that node is long."""
        def attempt(peer: Peer) -> Steps[list[Record] | None]:
            cursor, records, deadline = Records(prefix.encode(), query, 1000), [], time.monotonic() + self.timeout
            for _ in range(SHORT_LIST_PAGES_MAX):
                page = yield from self.ask_page(peer, cursor)
                records += [record for record in page if "value" in record]
                if cursor.has_ended:
                    return records
                if time.monotonic() > deadline:
                    break
            peer.demote()
            return None

        return await self.gather(self.witnesses, attempt)

    # ---- what nodes agree on ----

    async def _find_agreed(self, path: str, check: Callable[[Any], object]) -> Any:
        return await Reading(self.nodes, path, WAIT_SECONDS, check).run("no-such-key")

    async def _find_agreed_once(self, cursor: Cursor) -> Any:
        """One node sends the records. The others get their hash, and leave them out if they agree."""
        def check(page: Any) -> None:
            if page.pop("known", False):
                page["records"] = json.loads(b"[" + known + b"]")
            cursor.check(page)

        if len(self.nodes.all) <= FEW_NODES or not cursor.hashes or cursor.member != "records":
            return await self._find_agreed(cursor.full_path, cursor.check)
        body = (await self.gather(1, lambda peer: self.ask(peer, cursor.full_path, bytes)))[0]
        known = body.partition(b"[")[2].rpartition(b"]")[0]
        return await self._find_agreed(f"{cursor.full_path}&known={hash_of(known)}", check)

    async def get(self, key: bytes, at: int | None = None) -> Record | None:
        path = with_query(path_of_key("/v1/state/", key), "" if at is None else f"at={at}")
        return cast(Record | None, await self._find_agreed(path, check_entry))

    async def _add_values(self, page: Any, cursor: Cursor) -> Any:
        """Adds the values of one node to a page of hashes. If one does not fit, nodes must agree on them."""
        def read(body: bytes) -> dict[str, Any]:
            sent = json.loads(body)
            cursor.check(sent)
            return {hash_of(to_bytes(item["value"])): item["value"] for item in sent[cursor.member] if "value" in item}

        if not (hashed := [item for item in page[cursor.member] if "value_sha256" in item]):
            return page
        values = (await self.gather(1, lambda peer: self.ask(peer, cursor.path, read)))[0]
        if any(item["value_sha256"] not in values for item in hashed):
            return await self._find_agreed(cursor.path, cursor.check)
        for item in hashed:
            item["value"] = values[item["value_sha256"]]
        return page

    async def fetch_page(self, cursor: Cursor, needs_values: bool = False) -> list[Any]:
        try:
            page = await self._find_agreed_once(cursor)
        except NodeError as error:
            cursor.give_up_hashes(error)
            page = await self._find_agreed(cursor.path, cursor.check)
        return cursor.advance(await self._add_values(page, cursor) if page and needs_values else page)
