# SPDX-License-Identifier: Apache-2.0
"""The follower's rule gives what the shared vectors say, and a follower of changes gets positions."""
import asyncio
import json
import unittest
from itertools import islice
from pathlib import Path
from typing import Any

from creto import AsyncClient, ChangeBatch
from creto._changes import changes_of
from creto._events import parse_id
from creto._follow_rule import KEPT_OUTDATED, KEPT_UNNAMED, START, Source, Survey
from mock_node import NodeTest

VECTORS = json.loads((Path(__file__).parents[3] / "tests/vectors/follow.json").read_text())
ERA = 10 ** 9


def place_of(text: str) -> tuple[int, int]:
    return parse_id(text.split()[0])[0]


def source_of(node: dict[str, Any]) -> Source:
    get = node.get
    return Source(
        state=get("state", "refused" if "refuses" in node else "page" if "next" in node else "unasked"),
        weight=get("weight", 1), is_avoided=get("avoided", False), is_repeated=get("repeated", False),
        searched=place_of(get("searched", "0.0")), events=[(place_of(text), text) for text in get("events", [])],
        next=place_of(get("next", "0.0")), era=get("era", 0), more=get("more", False), is_stale=get("stale", False),
        kept_commit=KEPT_OUTDATED if get("kept") == "outdated" else get("kept", KEPT_UNNAMED),
        problem=get("refuses", ""))


class Vectors(unittest.TestCase):
    def test_rounds_have_the_shared_verdicts(self) -> None:
        self.assertTrue(VECTORS["rounds"])
        for vector in VECTORS["rounds"]:
            get, sources = vector.get, [source_of(node) for node in vector["nodes"]]
            after = None if "after" in vector else (1, 0)
            verdict = Survey(sources, get("needed", 2), get("strict", False), get("compares", True), after,
                             get("has_era", bool(after)), 5).judge()
            found = {"step": verdict.step, "node": verdict.node in sources and sources.index(verdict.node),
                     "count": verdict.taken, "wait": verdict.wait_seconds, "confirmed": verdict.is_confirmed,
                     "ahead": verdict.is_ahead, "more": verdict.more, "after": verdict.after,
                     "searched": [verdict.searched.get(source, START) for source in sources]}
            for name in "nodes", "overruled", "reports":
                found[name] = [sources.index(source) for source in getattr(verdict, name)]
            wanted = {"after": "0.0", "searched": ["0.0"] * len(sources), **vector["verdict"]}
            wanted.update(after=place_of(wanted["after"]), searched=[*map(place_of, wanted["searched"])])
            with self.subTest(vector["name"]):
                self.assertEqual({name: value for name, value in found.items() if value or name in wanted}, wanted)

    def test_events_have_the_shared_changes(self) -> None:
        vector = VECTORS["changes"]
        events = [event["data"] for event in vector["events"]]
        self.assertEqual(changes_of(events, vector["prefix"].encode()), vector["changes"])


def ledger(request: Any) -> Any:
    """Its present and its list are at commit 4. Each page searches two commits, and commit 7 has a change."""
    headers = {"Creto-Commit": 4, "Creto-Epoch": ERA + 3}
    if request.path.startswith("/v1/state"):
        return 200, {"commit_index": 4, "records": []}, headers
    after = int(request.query.get("after", "2").split(".")[0])
    data = {"commit_index": 7, "position": 0, "timestamp_ms": 1, "id": "1" * 64, "account": "2" * 64, "result": "ok",
            "operations": [{"op": "delete", "key": "other"}, {"op": "delete", "key": "a/1"}]}
    events = [{"id": "7.0", "event": "transaction", "data": data}] if after == 6 else []
    return 200, {"events": events, "next": str(after + 2), "era": ERA}, headers


def summarise(batch: ChangeBatch) -> tuple[list[Any], str]:
    return [change["key"] for change in batch.changes], batch.position


class Changes(NodeTest):
    BATCHES = [([], f"4.999999999.{ERA}"), ([], f"6.999999999.{ERA}"), (["a/1"], f"8.999999999.{ERA}")]

    def test_the_present_and_quiet_rounds_give_positions(self) -> None:
        batches = self.client(ledger, ledger, ledger).changes("a/")
        self.assertEqual([summarise(batch) for batch in islice(batches, 3)], self.BATCHES)
        self.assertIn("type=put%2Cdelete&prefix=a%2F", self.nodes[0].seen[-1][0])

    def test_changes_begin_where_a_list_ended(self) -> None:
        client = self.client(ledger, ledger, ledger)
        records = client.list("a/")
        self.assertRaises(ValueError, lambda: records.position)
        self.assertEqual(([*records], records.position), self.BATCHES[0])
        self.assertEqual(summarise(next(client.changes("a/", after=records.position))), self.BATCHES[1])

    def test_so_they_do_with_asyncio(self) -> None:
        async def follow() -> list[Any]:
            async with AsyncClient(self.serve(ledger).url) as client:
                records = client.list("a/")
                listed = [record async for record in records], records.position
                batches = await client.changes("a/", after=records.position)
                return [listed, summarise(await anext(batches)), summarise(await anext(batches))]

        self.assertEqual(asyncio.run(follow()), self.BATCHES)
