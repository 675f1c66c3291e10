# SPDX-License-Identifier: Apache-2.0
"""An answer with a missing or mistyped member is a failure of its node."""
import copy
import json
import re
from pathlib import Path
from typing import Any

from creto import NodeError
from mock_node import NodeTest

VECTORS = json.loads((Path(__file__).parents[3] / "tests/vectors/shapes.json").read_text())


def spoil(answer: Any, member: str, *value: Any) -> Any:
    at = spoiled = copy.deepcopy(answer)
    *steps, last = (int(step) if step.isdigit() else step for step in re.findall(r"\w+", member))
    for step in steps:
        at = at[step]
    if value:
        at[last] = value[0]
    else:
        del at[last]
    return spoiled


def sends(answer: Any) -> Any:
    return lambda request: (200, answer, {})


class Shapes(NodeTest):
    def test_a_read_names_the_member(self) -> None:
        client = self.client(None)
        for vector in VECTORS:
            for fault in vector["faults"]:
                self.nodes[0].answer = sends(spoil(vector["answer"], *fault))
                with self.subTest(fault), self.assertRaisesRegex(NodeError, re.escape(f'"{fault[0]}" is ')):
                    client.read(vector["path"])

    def test_the_next_node_is_asked(self) -> None:
        for vector in VECTORS:
            client = self.client(sends(spoil(vector["answer"], *vector["faults"][-1])), sends(vector["answer"]))
            self.assertEqual(client.read(vector["path"]), vector["answer"])
