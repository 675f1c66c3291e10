# SPDX-License-Identifier: Apache-2.0
"""After two validators have got new keys, a client with the old trust file still gets receipts."""
import json
import os
import unittest
from pathlib import Path

from creto import Client, Key, ReceiptError, trust_from_genesis, verify_receipt

TRUST = Path("trust.json").read_bytes()
KEY = Key.from_pem(Path("client.key").read_bytes())


class LiveTrust(unittest.TestCase):
    def test_a_client_follows_the_validators_also_past_a_liar(self):
        stored = []
        client = Client([os.environ["LIAR"], *os.environ["NODES"].split(",")], trust=TRUST, on_trust=stored.append)
        outcome = client.submit(client.sign(KEY, [{"op": "put", "key": "python/rotated", "value": "yes"}]))
        receipt = client.receipt(outcome["id"])
        self.assertRaisesRegex(ReceiptError, "^quorum", verify_receipt, receipt, TRUST)
        self.assertEqual(verify_receipt(receipt, stored[-1], strict=True)["state"], "final")
        self.assertEqual(json.loads(stored[-1])["committees"], json.loads(Path("new.json").read_text())["committees"])

        proven = verify_receipt(client.balance_receipt(KEY.account), stored[-1], expect={"account": KEY.account})
        self.assertEqual(proven["balance"], client.account(KEY.account)["balance"])

    def test_a_client_completes_the_trust_file_of_a_genesis(self) -> None:
        genesis, newest = Path("genesis.json").read_bytes(), json.loads(Path("new.json").read_bytes())
        self.assertRaisesRegex(ValueError, "this id", trust_from_genesis, genesis + b" ", newest["genesis_id"])
        client = Client(os.environ["NODES"].split(","), trust=trust_from_genesis(genesis, newest["genesis_id"]))
        self.assertEqual(verify_receipt(client.record_receipt("python/none"), client.trust)["state"], "absent")
        self.assertEqual(client.trust.file["committees"], newest["committees"])

    def test_a_context_follows_the_validators_before_its_first_read(self) -> None:
        client = Client(context="network.json")
        self.assertIsNone(client.get("python/none"))
        self.assertEqual(client.trust.file["committees"], json.loads(Path("new.json").read_bytes())["committees"])


unittest.main()
