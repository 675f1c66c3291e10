# SPDX-License-Identifier: Apache-2.0
"""A network file in place of a trust file, and the cosigner keys that it endorses."""
import json
import unittest
from pathlib import Path
from typing import Any

from creto import ReceiptError, Trust, verify_receipt
from creto._bytes import digest, little_endian
from creto._context import Context
from test_trust_update import CHAIN, GENESIS, KEYS, PUBLIC, TRUST

COSIGNER_KEY = "ab" * 1312
FIRST = next(iter(json.loads(TRUST)["keys"]))


def endorse(era: int = 0) -> dict[str, Any]:
    signed = digest(bytes.fromhex(CHAIN) + little_endian(era) + bytes.fromhex(COSIGNER_KEY))
    return {"era": era, "key": COSIGNER_KEY, "consensus_key": PUBLIC[0],
            "signature": KEYS[0].sign(signed, b"creto/cosigner/1").hex()}


def network_with(**fields: object) -> str:
    return json.dumps({"format": "creto-network-1", "nodes": [{"name": "a", "url": "https://a.example"}],
                       "trust": {**json.loads(TRUST), **fields}, "genesis": GENESIS})


class NetworkFiles(unittest.TestCase):
    def test_a_network_file_serves_as_a_trust_file_with_the_keys_that_it_endorses(self) -> None:
        expected = json.loads(TRUST)
        self.assertEqual(Trust(network_with(cosigners=[endorse(10 ** 9)])).file, expected)
        expected["keys"][FIRST] = [COSIGNER_KEY]
        self.assertEqual(Trust(network_with(cosigners=[endorse(), endorse()], candidates={})).file, expected)

    def test_a_bad_endorsement_is_refused(self) -> None:
        good = endorse()
        bad: list[object] = [[good, {**good, "key": "cd" * 1312}], [{**good, "era": 1}], [None], None, {},
                             [{**good, "key": f" {COSIGNER_KEY}"}], [good] * 1025]
        for cosigners in bad:
            for read in Trust, Context:
                self.assertRaisesRegex(ValueError, '"trust.cosigners" is damaged', read,
                                       network_with(cosigners=cosigners))

    def test_endorsed_keys_are_added_to_a_newer_trust_file(self) -> None:
        context = Context(network_with(cosigners=[endorse()]))
        context.take_trust(Trust(json.dumps({**json.loads(TRUST), "epoch": 7})))
        self.assertEqual((context.trust.file["epoch"], context.trust.keys), (7, [(FIRST, bytes.fromhex(COSIGNER_KEY))]))

    def test_a_file_without_keys_advises_an_update(self) -> None:
        vectors = json.loads((Path(__file__).parents[3] / "tests/vectors/receipts.json").read_text())
        four = vectors["trusts"]["four"]
        trust = json.dumps({**four, "keys": {signer: [] for signer in four["keys"]}})
        self.assertRaisesRegex(ReceiptError, "creto context update FILE", verify_receipt,
                               vectors["good"]["quorum"]["receipt"], trust)
