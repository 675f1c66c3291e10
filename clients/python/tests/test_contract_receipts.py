# SPDX-License-Identifier: Apache-2.0
import json
import unittest
from pathlib import Path

from creto import ReceiptError, verify_receipt
from creto._event_data import has_data

VECTORS = json.loads((Path(__file__).parents[3] / "tests/vectors/contract_receipts.json").read_bytes())
TRUST = json.dumps(VECTORS["trusts"]["one"])


class ContractReceipts(unittest.TestCase):
    def test_expectations(self) -> None:
        for vector in VECTORS["expectations"]:
            good, expect = VECTORS["good"][vector["receipt"]], vector["expect"]
            files = good["receipt"], TRUST
            with self.subTest(vector["name"]):
                if vector["verdict"] == "meets":
                    self.assertEqual(verify_receipt(*files, expect=expect), good["proves"])
                elif vector["verdict"] == "usage":
                    self.assertRaises(ValueError, verify_receipt, *files, expect=expect)
                else:
                    self.assertRaisesRegex(ReceiptError, "^expected", verify_receipt, *files, expect=expect)

    def test_a_contract_must_be_expected(self) -> None:
        self.assertRaisesRegex(ReceiptError, "^expected", verify_receipt, VECTORS["good"]["frozen"]["receipt"], TRUST)

    def test_data_of_events(self) -> None:
        for vector in VECTORS["data"]:
            self.assertEqual(has_data(vector["event"].encode(), vector["wanted"].encode()), vector["meets"], vector)
