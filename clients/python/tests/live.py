# SPDX-License-Identifier: Apache-2.0
"""Runs in the folder of the network of tests/interop/libraries.sh."""
import os
import unittest
from pathlib import Path

from creto import Client, Key, verify_receipt

URLS = os.environ["NODES"].split(",")
TRUST = Path("trust.json").read_bytes()
KEY = Key.from_pem(Path("client.key").read_bytes())


def put(client, key):
    return client.submit(client.sign(KEY, [{"op": "put", "key": key, "value": key}]))


def unlucky():
    return Client([os.environ["DEAD"], os.environ["LIAR"], URLS[1]], trust=TRUST)


class Live(unittest.TestCase):
    def test_a_dead_node_and_a_liar_change_nothing(self):
        outcome = put(unlucky(), "python/lied")
        self.assertEqual(outcome["state"], "final")
        self.assertEqual(verify_receipt(unlucky().receipt(outcome["id"]), TRUST)["id"], outcome["id"])
        self.assertEqual(next(unlucky().events(prefix="python/lied", after="0"))["id"], outcome["id"])

    def test_a_payment_that_all_nodes_get_is_made_once(self):
        client, shop = Client(URLS, trust=TRUST, agree=2), Key("ML-DSA-65")
        client.submit(client.sign(shop, [{"op": "register"}]))
        tx = client.sign(KEY, [{"op": "transfer", "to": shop.account, "amount": 5}])
        for url in URLS:
            self.assertEqual(Client(url).submit(tx.bytes)["state"], "final")
        self.assertEqual(client.account(shop.account)["balance"], 5)

    def test_any_key_can_be_read_and_proven(self):
        client = Client(URLS)
        for key in "p?b#%41 +/..", {"hex": "01ff"}:
            self.assertIsNone(client.get(key))
            self.assertEqual(Client(URLS[3]).get(key, put(client, key)["commit_index"])["value"], key)
            self.assertEqual([record["key"] for record in client.list(key)], [key])
            self.assertEqual(verify_receipt(client.record_receipt(key), TRUST)["value"], key)

    def test_who_knows_only_the_id_checks_a_large_transaction(self):
        client = Client(URLS, trust=TRUST)
        operations = [{"op": "put", "key": "python/large/" + name, "value": "x" * 8000} for name in "abcdef"]
        tx_id = client.submit(client.sign(KEY, operations))["id"]
        proven = verify_receipt(client.receipt(tx_id), TRUST, client.signed_part(tx_id), expect={"id": tx_id})
        self.assertEqual(proven["operations"], operations)

    def test_key_files_of_others_are_read(self):
        for name in "creto.locked", "openssl.locked", "openssl.plain", "js.locked", "js.plain":
            self.assertEqual(Key.from_pem(Path(name).read_bytes(), os.environ["PHRASE"]).account, KEY.account)
        self.assertRaises(ValueError, Key.from_pem, Path("creto.locked").read_bytes(), "wrong")
        Path("python.plain").write_text(KEY.to_pem())
        Path("python.locked").write_text(KEY.to_pem(os.environ["PHRASE"]))


unittest.main()
