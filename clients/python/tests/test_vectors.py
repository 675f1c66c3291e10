# SPDX-License-Identifier: Apache-2.0
import base64
import json
import threading
import unittest
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from blake3 import blake3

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
            key_id_of_log = data.index(b" ", data.index("—".encode()) + 4) + 1  # another one is unknown
            for at in range(len(data) if name == "put" else data.index("—".encode())):
                if key_id_of_log <= at < key_id_of_log + 6 or data[at] == 0xe2:  # mail may break a dash
                    continue
                changed = data[:at] + bytes([data[at] ^ 1 << at % 8]) + data[at + 1:]
                self.assertRaises(ReceiptError, verify_receipt, changed, trust)

    def test_bad_receipts(self):
        vectors = load("receipts")
        for vector in vectors["bad"]:
            message = f"^{vector['step']}.*{vector['says']}"
            with self.subTest(vector["name"]), self.assertRaisesRegex(ReceiptError, message):
                verify_receipt(vectors["good"]["quorum"]["receipt"].replace(*vector["replace"], 1),
                               json.dumps(vectors["trusts"]["four"] | vector["trust"]))

    def test_traces(self):
        vectors = load("receipts")
        good, trust = vectors["good"]["call"]["receipt"], json.dumps(vectors["trusts"]["contracts"])
        old = good.split()[2]
        extra = base64.b64decode(old)
        signed_part = extra[88 + int.from_bytes(extra[86:88], "little"):]
        for vector in vectors["traces"]:
            field = bytes.fromhex(vector["results"] + vector["then"] * vector["times"])
            changed = extra[:54] + blake3(field).digest() + len(field).to_bytes(2, "little") + field + signed_part
            with self.subTest(vector["name"]), self.assertRaisesRegex(ReceiptError, "^" + vector["step"]):
                verify_receipt(good.replace(old, base64.b64encode(changed).decode()), trust)

    def test_harmless_changes(self):
        vectors = load("receipts")
        good, trust = vectors["good"]["quorum"], json.dumps(vectors["trusts"]["four"])
        for vector in vectors["harmless"]:
            text = vector["before"] + good["receipt"].replace(*vector["replace"]) + vector["after"]
            with self.subTest(vector["name"]):
                self.assertEqual(verify_receipt(text.encode(), trust), good["proves"])
        for encoding in "utf-16", "utf-16-le", "utf-16-be":
            files = good["receipt"].rstrip().encode(encoding), trust.encode(encoding)
            self.assertEqual(verify_receipt(*files), good["proves"])
            self.assertEqual(verify_receipt(files[0] + b"\n", files[1]), good["proves"])
        self.assertRaisesRegex(ReceiptError, "too large", verify_receipt, good["receipt"] + "\n" * (4 << 20), trust)

    def test_a_damaged_trust_file_names_its_member(self):
        for member in "chain", "genesis_id", "committees", "keys":
            file = load("receipts")["trusts"]["four"]
            del file[member]
            self.assertRaisesRegex(ValueError, f'"{member}"', Trust, json.dumps(file))

    def test_a_trust_file_that_creto_verify_refuses_is_refused(self) -> None:
        text = ('{"format":"creto-trust-1","chain":"c","genesis_id":"%s",'
                '"committees":[{"epoch":1,"stakes":{"a":1}}],"keys":{}}' % ("00" * 32))
        Trust(text)
        for old, odd in (
                ('"epoch":1', '"epoch":1.0'),
                ('"epoch":1', '"epoch":1e0'),
                ('"epoch":1', '"epoch":{"$integer":"1"}'),
                ('"epoch":1', '"epoch":2,"epoch":1'),
                ('"epoch":1', '"epoch":1,"x":NaN'),
                ('"a":1', '"a":1,"b":9223372036854775807'),
                ('"a":1', '"a b":1'),
                ('"c"', '"c!"'),
                ('"c"', '1.0'),
                ('"c"', '"c","x":9223372036854775808'),
                ('"c"', '"c","x":"\\u0000"'),
                ('"keys":{}', '"keys":7'),
                ('"a":1', ",".join(f'"a{n}":1' for n in range(129)))):
            with self.subTest(odd):
                self.assertRaises(ValueError, Trust, text.replace(old, odd))

    def test_a_given_transaction_ends_with_its_signed_part_or_signature_and_fits_no_record(self) -> None:
        def verify(name: str, given: bytes) -> None:
            vector = vectors["good"][name]
            verify_receipt(vector["receipt"], json.dumps(vectors["trusts"][vector["trust"]]), given)

        vectors = load("receipts")
        extra = base64.b64decode(vectors["good"]["put"]["receipt"].split()[2])
        part, signature = extra[extra.index(b"CTX1"):], sign({"op": "register"}).bytes[-2423:]
        verify("put", part)
        verify("put", part + signature)
        for name, given in ("put", part + b"\1"), ("put", part + signature + b"\1"), ("present", part):
            self.assertRaisesRegex(ReceiptError, "^contents", verify, name, given)

    def test_ends_of_committees(self):
        vectors = load("receipts")
        for vector in vectors["ends"]:
            trust = json.dumps(vectors["trusts"]["four"] | {"committees": vector["committees"],
                                                            "earlier": vector.get("earlier", [])})
            files = vectors["good"]["quorum"]["receipt"], trust
            with self.subTest(vector["name"]):
                if vector["verdict"] == "abandoned":
                    self.assertRaisesRegex(ReceiptError, "^abandoned", verify_receipt, *files)
                    continue
                if vector["verdict"] == "refused":
                    self.assertRaisesRegex(ReceiptError, "^quorum: its signers were replaced", verify_receipt, *files)
                else:
                    self.assertEqual("retired" if "retired" in verify_receipt(*files) else "current", vector["verdict"])
                for options in {"strict": True}, {"expect": {"age": 4 * 10 ** 9}}:
                    if vector["verdict"] == "current":
                        verify_receipt(*files, **options)
                    else:
                        self.assertRaisesRegex(ReceiptError, "^quorum", verify_receipt, *files, **options)

    def test_an_empty_transaction_is_none(self) -> None:
        vectors = load("receipts")
        for vector in vectors["attached"]:
            good = vectors["good"][vector["receipt"]]
            files = good["receipt"], json.dumps(vectors["trusts"][good["trust"]]), bytes.fromhex(vector["transaction"])
            with self.subTest(vector["name"]):
                if "step" in vector:
                    self.assertRaisesRegex(ReceiptError, "^" + vector["step"], verify_receipt, *files)
                else:
                    self.assertEqual(verify_receipt(*files), good["proves"])

    def test_second_receipts(self):
        vectors = load("receipts")
        for vector in vectors["together"]:
            files = vectors["texts"][vector["receipt"]], json.dumps(vectors["trusts"]["bank"])
            options = {"expect": vector["expect"], "also": [vectors["texts"][name] for name in vector["also"]]}
            with self.subTest(vector["name"]):
                if "step" in vector:
                    self.assertRaisesRegex(ReceiptError, "^" + vector["step"], verify_receipt, *files, **options)
                else:
                    self.assertEqual(verify_receipt(*files, **options), vector["proves"])

    def test_expectations(self):
        vectors = load("receipts")
        for vector in vectors["expectations"]:
            good = vectors["good"][vector["receipt"]]
            files = good["receipt"], json.dumps(vectors["trusts"][good["trust"]])
            with self.subTest(vector["name"]):
                if vector["verdict"] == "meets":
                    self.assertEqual(verify_receipt(*files, expect=vector["expect"]), good["proves"])
                elif vector["verdict"] == "usage":
                    self.assertRaises(ValueError, verify_receipt, *files, expect=vector["expect"])
                else:
                    self.assertRaisesRegex(ReceiptError, "^expected", verify_receipt, *files, expect=vector["expect"])
        for name in "state", "id", "key", "age":
            self.assertRaises(ValueError, verify_receipt, *files, expect={name: None})
        self.assertRaises(ValueError, verify_receipt, *files, expect=None)

    def test_settings_and_profiles_are_also_taken_as_hexadecimal_bytes(self):
        first, second = "11" * 1952, "22" * 1952
        tx = sign({"op": "settings", "settings": "2d000700000000000000"},
                  {"op": "settings", "settings": "ff000700000000000000"},
                  {"op": "validator-add", "stake": 1, "profile": "016103623a31" + first + second})
        self.assertEqual(tx.operations, [
            {"op": "settings", "settings": {"fee_kib": 7}},
            {"op": "settings", "settings": {"hex": "ff000700000000000000"}},
            {"op": "validator-add", "stake": 1, "name": "a", "address": "b:1", "consensus_key": first,
             "transport_key": second}])

    def test_answers(self):
        tx = sign({"op": "register"})
        for vector in load("answers"):
            client, bodies = self.serve([
                f"HTTP/1.0 {answer['status']} -\r\nCreto-Level: 0\r\n\r\n"
                + json.dumps({"results": [{"id": tx.id} | answer["item"]]})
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
                                for era in (0, 10 ** 9, 10 ** 9)])
        self.assertRaisesRegex(NodeError, "recovery", next, client.events())


class KeyFiles(unittest.TestCase):
    def test_a_key_in_a_hardware_module_is_recognised(self):
        text = (TESTS / "fuzz/corpus/key_file_fuzz/pkcs11").read_bytes()
        self.assertRaisesRegex(ValueError, "hardware module", Key.from_pem, text)
