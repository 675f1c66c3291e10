# SPDX-License-Identifier: Apache-2.0
"""The standing of nodes passes the vectors that all clients share."""
import json
import unittest
from pathlib import Path

from creto._standing import Standing, blames_link

VECTORS = json.loads((Path(__file__).parents[3] / "tests/vectors/standing.json").read_text())


class Standings(unittest.TestCase):
    def test_histories_give_the_shared_standings(self) -> None:
        self.assertTrue(VECTORS["histories"])
        for history in VECTORS["histories"]:
            nodes, now = [Standing() for _ in range(history["nodes"])], history["at"]
            reports = sum(nodes[node].note(event, second) for second, node, event in history["events"])
            got = {"order": sorted(range(len(nodes)), key=lambda i: nodes[i].rank(now)),
                   "avoided": [i for i, node in enumerate(nodes) if node.is_avoided(nodes, now)],
                   "reports": reports}
            wanted = {"avoided": [], "reports": 0, **history["standing"], **history.get("python", {})}
            self.assertEqual(got, wanted, history["name"])

    def test_only_several_slow_nodes_blame_the_link(self) -> None:
        self.assertTrue(VECTORS["links"])
        for link in VECTORS["links"]:
            self.assertEqual(blames_link(link["slow"], link["needed"]), link["blamed"], link["name"])
