# SPDX-License-Identifier: Apache-2.0
"""A recovery undoes the removal of a reader. tests/interop/sealed.sh runs one step at a time."""
import unittest
from pathlib import Path

from creto import NodeWarning, SealError
from sealed_network import contents, create, enrol, open_as, user_of

ANN, BOB = user_of(11), user_of(12)
FILE = {"name": "py/recovered", "manager": ANN.id}
REMEMBERED = Path("python.head")


class Step(unittest.TestCase):
    def create(self):
        enrol(11, 12)
        create(FILE["name"], ANN, [BOB]).put(ANN.key, "py/recovered/1", "one")

    def remove(self):
        open_as(ANN, **FILE, on_head=REMEMBERED.write_text).remove(ANN.key, BOB.id)

    def renew(self):
        deals = open_as(ANN, **FILE, remembered=REMEMBERED.read_bytes())
        self.assertRaisesRegex(SealError, "other-era", open_as(None, **FILE).put, ANN.key, "py/recovered/2", "")
        self.assertEqual(len(deals.head()["readers"]), 2)
        with self.assertWarnsRegex(NodeWarning, "left out again"):
            self.assertEqual(deals.renew(ANN.key), {"generation": 2, "readers": [ANN.id]})
        deals.put(ANN.key, "py/recovered/2", "two")
        self.assertEqual(contents(open_as(BOB, **FILE).list()), ["one", "no-key"])


if __name__ == "__main__":
    unittest.main()
