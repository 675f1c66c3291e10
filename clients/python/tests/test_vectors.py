# SPDX-License-Identifier: Apache-2.0
import json
import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from creto import Client, Key, NodeError, OutcomeOpen, ReceiptError, Transaction, Trust, verify_receipt

TESTS = Path(__file__).parents[3] / "tests"


def load(name):
    return json.loads((TESTS / "vectors" / f"{name}.json").read_bytes())


def sign(*operations):
    return Transaction.sign(Key(), operations, genesis_id="00" * 32, valid_until=1)


class Scripted(BaseHTTPRequestHandler):
    def do_POST(self):
        self.server.bodies.append(self.rfile.read(int(self.headers.get("Content-Length", 0)))[4:])
        self.wfile.write(self.server.answers.pop(0).encode())

    do_GET = do_POST


class Vectors(unittest.TestCase):
    def serve(self, answers):
        server = HTTPServer(("127.0.0.1", 0), Scripted)
        server.answers, server.bodies = answers, []
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return Client(f"http://127.0.0.1:{server.server_port}"), server.bodies

    def test_transactions(self):
        for vector in load("transactions"):
            form = vector["transaction"]
            tx = Transaction.sign(Key(vector["algorithm"], bytes.fromhex(vector["seed"])), form["operations"],
                                  genesis_id=vector["genesis_id"], valid_until=form["valid_until_commit"],
                                  client_id=form["client_id"], independent=form["mode"] == "independent")
            self.assertEqual(tx.id, vector["id"])
            self.assertEqual(Transaction.decode(bytes.fromhex(vector["binary"])).operations, form["operations"])

    def test_other_operations_are_encoded_as_they_were_decoded(self):
        for name in "evidence", "keys", "nested", "others", "staking", "validator-a":
            data = (TESTS / "fuzz/corpus/tx_fuzz" / name).read_bytes()
            self.assertIn(sign(*Transaction.decode(data).operations).bytes[72:-2423], data)

    def test_inexact_amounts_are_refused(self):
        for amount in -1, 0.5, 2 ** 64, "1":
            self.assertRaises((ValueError, TypeError), sign, {"op": "transfer", "to": "00" * 32, "amount": amount})

    def test_receipts_verify_but_with_no_changed_byte(self):
        vectors = load("receipts")
        for name, vector in vectors["good"].items():
            trust, data = Trust(json.dumps(vectors["trusts"][vector["trust"]])), vector["receipt"].encode()
            self.assertEqual(verify_receipt(data, trust), vector["proves"])
            for at in range(len(data) if name == "put" else data.index("—".encode())):
                changed = data[:at] + bytes([data[at] ^ 1 << at % 8]) + data[at + 1:]
                self.assertRaises(ReceiptError, verify_receipt, changed, trust)

    def test_bad_receipts(self):
        vectors = load("receipts")
        for vector in vectors["bad"]:
            with self.subTest(vector["name"]), self.assertRaisesRegex(ReceiptError, "^" + vector["step"]):
                verify_receipt(vectors["good"]["quorum"]["receipt"].replace(*vector["replace"], 1),
                               json.dumps(vectors["trusts"]["four"] | vector["trust"]))

    def test_answers(self):
        tx = sign({"op": "register"})
        for vector in load("answers"):
            client, bodies = self.serve([
                f"HTTP/1.0 {answer['status']} -\r\n\r\n" + json.dumps({"results": [{"id": tx.id} | answer["item"]]})
                for answer in vector["answers"]])
            if vector["outcome"] == "open":
                self.assertRaises(OutcomeOpen, client.submit, tx)
            else:
                self.assertEqual(client.submit(tx)["state"], vector["outcome"])
            self.assertEqual(bodies, [tx.bytes] * len(vector["answers"]))

    def test_negative_chunks(self):
        client, _ = self.serve([f"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n-{'f' * 20}\r\n"])
        self.assertRaises(NodeError, client.read, "/")

    def test_events_end_at_a_recovery(self):
        client, _ = self.serve(["HTTP/1.0 200 OK\r\n\r\n" + json.dumps({"events": [], "next": "9.0", "era": era})
                                for era in (0, 10 ** 9)])
        self.assertRaisesRegex(NodeError, "recovery", next, client.events())
