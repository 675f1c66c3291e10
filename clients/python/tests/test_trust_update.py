# SPDX-License-Identifier: Apache-2.0
"""Updates of the trust beside nodes that waste its time. The certificates are true ones."""
import json
import tempfile
import time
from pathlib import Path
from unittest.mock import patch

from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA65PrivateKey

from creto import Client, NodeError, trust_from_genesis
from creto._bytes import digest
from creto._trust_update import origin_of
from mock_node import NodeTest, record

KEYS = [MLDSA65PrivateKey.generate() for _ in range(4)]
PUBLIC = [key.public_key().public_bytes_raw().hex() for key in KEYS]
SEATS = [{"seat": seat, "name": "abcd"[seat], "address": "host:1", "stake": 100, "consensus_key": key,
          "transport_key": key} for seat, key in enumerate(PUBLIC)]
GENESIS = json.dumps({"chain": "test", "validators": SEATS})
CHAIN = digest(GENESIS.encode()).hex()
TRUST = json.dumps({**json.loads(trust_from_genesis(GENESIS, CHAIN)), "origin": CHAIN})


def certify(epoch, changes):
    """Each change adds one to the stake of the first validator."""
    summary = bytes(196)
    first = {**SEATS[0], "stake": 100 + sum(change <= epoch for change in changes)}
    certificate = {"epoch": epoch, "commit_index": 10 * epoch, "commit_digest": "00" * 32, "protocol": 4,
                   "effects_digest": digest(summary).hex(), "settings": "00" * 32, "summary": summary.hex(),
                   "validators": [first, *SEATS[1:]]}
    origin = origin_of(certificate, CHAIN)
    votes = [{"seat": seat, "consensus_key": PUBLIC[seat], "signature": key.sign(origin, b"creto/epoch/1").hex()}
             for seat, key in enumerate(KEYS)]
    return {**certificate, "votes": votes, "origin": origin.hex(), "genesis_id": CHAIN, "validators_hash": "00" * 32}


class Updates(NodeTest):
    def setUp(self):
        super().setUp()
        self.fetched = 0
        clock = self.enterContext(patch("creto._trust_update.time"))  # each certificate takes two seconds
        clock.monotonic.side_effect = lambda: time.monotonic() + 2 * self.fetched

    def node(self, changes, listed):
        def answer(request):
            if request.path.startswith("/v1/committees"):
                body = {"changes": [epoch for epoch in listed if epoch > int(request.query["after"])], "through": 99}
            elif request.path.startswith("/v1/epochs/"):
                self.fetched += 1
                body = certify(int(request.path.split("/")[3].split("?")[0]), changes)
            elif request.path.startswith("/v1/cosigners"):
                body = {"cosigners": []}
            else:
                body = record("x")(request)[1]
            return 200, body, {"Creto-Chain": CHAIN[:16], "Creto-Commit": 990, "Creto-Epoch": 99}
        return self.serve(answer).url

    def with_urls(self, urls):
        return self.enterContext(Client(urls, trust=TRUST, timeout=30))

    def with_context(self, urls):
        path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "network.json"
        nodes = [{"name": name, "url": url} for name, url in zip("abcd", urls)]
        path.write_text(json.dumps({"format": "creto-network-1", "nodes": nodes, "trust": json.loads(TRUST),
                                    "genesis": GENESIS}))
        return self.enterContext(Client(context=str(path), timeout=30))

    def test_invented_changes_hide_no_true_one(self):
        urls = [self.node([90], range(2, 100)), *[self.node([90], [90]) for _ in range(3)]]
        for client in self.with_urls(urls), self.with_context(urls):
            self.fetched = 0
            client.update_trust()
            self.assertEqual(client.trust.file["committees"][-1]["epoch"], 90)
            self.assertLess(self.fetched, 40)

    def test_each_true_change_gives_more_time(self):
        client = self.with_urls([self.node(range(2, 20), range(2, 20)) for _ in range(4)])
        client.update_trust()
        self.assertEqual(client.trust.file["committees"][-1]["epoch"], 19)

    def test_an_update_that_is_cut_short_fails_and_keeps_its_progress(self):
        urls = [self.node([90], range(2, 100)) for _ in range(4)]
        client = self.with_urls(urls)
        self.assertRaisesRegex(NodeError, "out of date", client.update_trust)
        self.assertGreater(client.trust.file["epoch"], 2)
        client = self.with_context(urls)
        for _ in range(2):
            self.assertRaisesRegex(NodeError, "out of date", client.get, "a")
