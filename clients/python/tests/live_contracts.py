# SPDX-License-Identifier: Apache-2.0
"""Runs in the network of tests/interop/contracts.sh, with the contract of tests/interop/till.py."""
import asyncio
import json
import os
import subprocess
import unittest
from pathlib import Path

from blake3 import blake3

from creto import AsyncClient, Client, ContractError, Key, NodeError, actor_of, verify_receipt

URLS = os.environ["NODES"].split(",")
TRUST = Path("trust.json").read_bytes()
KEY = Key.from_pem(Path("client.key").read_bytes())
SMALL, LARGE = Path("python-1.wasm").read_bytes(), Path("python-2.wasm").read_bytes()
CODE = blake3(SMALL).hexdigest()

client = Client(URLS, trust=TRUST, agree=2)
signed = []
deployed = client.deploy(KEY, SMALL, "first", amount=20, on_signed=signed.append)
contract = deployed["contract"]


class Contracts(unittest.TestCase):
    def prove(self, tx_id, **expect):
        """What the receipt proves. creto-verify must say the same."""
        receipt, transaction = client.receipt(tx_id), client.signed_part(tx_id)
        Path("python.r").write_bytes(receipt)
        Path("python.tx").write_bytes(transaction)
        of_c = subprocess.check_output([os.environ["CRETO_BIN_DIR"] + "/creto-verify", "python.r", "--json",
                                        "--trust", "trust.json", "--transaction", "python.tx"])
        proven = verify_receipt(receipt, TRUST, transaction, expect=expect)
        self.assertEqual(proven, json.loads(of_c))
        return proven

    def fail_with(self, result, call, *arguments, **options):
        with self.assertRaises(ContractError) as caught:
            call(*arguments, **options)
        self.assertEqual(caught.exception.result, result)
        return caught.exception

    def test_a_module_is_sent_only_once_and_the_receipt_proves_the_id(self):
        second = client.deploy(KEY, SMALL, freeze=True, on_signed=signed.append)
        self.assertEqual([[op["op"] for op in tx.operations] for tx in (signed[0], signed[-1])],
                         [["code", "deploy"], ["deploy"]])
        self.assertTrue(client.contract(second["contract"])["frozen"])
        found = client.contract(contract)
        self.assertEqual((found["owner"], found["notice_ms"]), (KEY.account, 86_400_000))
        self.assertIsNone(client.contract(KEY.account))
        stored, _, start, *_ = self.prove(deployed["id"], receiver=contract, amount=20)["operations"]
        self.assertEqual(stored, {"op": "code", "code": CODE, "bytes": len(SMALL)})
        self.assertEqual((start["contract"], start["code"]), (contract, CODE))

    def test_a_call_signs_the_code_and_twice_the_fuel(self):
        done, value = client.call(KEY, contract, "add", b"\xff", on_signed=signed.append), {"hex": "ff"}
        self.assertEqual(done["actions"], [
            {"op": "start", "contract": contract, "code": CODE, "function": "add", "account": KEY.account},
            {"op": "put", "key": contract + "/note", "value": value, "account": contract},
            {"op": "event", "name": "added", "data": value, "account": contract}])
        call = {"op": "call", "contract": contract, "code": CODE, "function": "add", "fuel": 200_000, "input": value}
        self.assertEqual(self.prove(done["id"], key=contract + "/note", value=value)["operations"],
                         [{**call, "fuel_used": done["fuel_used"], "output": value}, *done["actions"]])
        self.assertEqual(client.query(contract, "show")["output"], value)
        self.assertEqual(client.execute(signed[-1].bytes), done)

        fuel_used = client.call(KEY, contract, "count", on_signed=signed.append)["fuel_used"]
        self.assertGreater(fuel_used, 100_000)
        self.assertEqual(signed[-1].operations[0]["fuel"], 2 * fuel_used)

    def test_a_contract_is_the_writer_of_its_record_and_the_payer_of_its_payment(self):
        put = client.receipt(client.call(KEY, contract, "add", "written")["id"])
        self.assertEqual(verify_receipt(client.record_receipt(contract + "/note"), TRUST, also=[put])["writer"],
                         contract)
        paid = client.call(KEY, contract, "pay", bytes.fromhex(KEY.account))
        proven = self.prove(paid["id"], receiver=KEY.account, amount=7)
        self.assertEqual([actor_of(op, proven["account"]) for op in proven["operations"]],
                         [KEY.account, KEY.account, contract])
        with self.assertRaisesRegex(Exception, "pays this receiver 0 units"):
            self.prove(paid["id"], sender=KEY.account, receiver=KEY.account, amount=7)

    def test_a_failure_has_the_message_or_trap_of_the_contract(self):
        for error in (self.fail_with("contract-failed", client.call, KEY, contract, "refuse", "no"),
                      self.fail_with("contract-failed", client.query, contract, "refuse", "no")):
            self.assertEqual((error.contract_message, error.logs, error.outcome), ("no", ["no"], None))
        self.assertEqual(self.fail_with("trapped", client.call, KEY, contract, "crash").trap["reason"], "unreachable")
        self.assertIn("write-in-query", str(self.fail_with("trapped", client.query, contract, "add")))
        self.fail_with("out-of-fuel", client.call, KEY, contract, "count", fuel=9000)
        self.fail_with("other-code", client.call, KEY, contract, "add", code=contract)
        self.fail_with("bad-module", client.deploy, KEY, b"\1")
        self.assertRaises(NodeError, client.query, KEY.account, "show")

        tx = client.sign(KEY, [{"op": "call", "contract": contract, "function": "refuse", "input": "no",
                                "fuel": 100_000}])
        error = self.fail_with("contract-failed", client.execute, tx)
        self.assertEqual((error.contract_message, error.outcome["id"]), ("no", tx.id))
        self.assertEqual(client.outcome(tx.id)["trace"], error.outcome["trace"])
        self.assertEqual(self.prove(tx.id, state="rejected")["operations"], [])

    def test_with_once_a_second_call_fails(self):
        client.call(KEY, contract, "add", once="python/once")
        self.fail_with("check-failed", client.call, KEY, contract, "refuse", once="python/once")

    def test_an_upgrade_is_announced_and_cancelled_or_takes_effect(self):
        new_code = blake3(LARGE).hexdigest()
        announced = client.upgrade(KEY, contract, LARGE)
        self.assertEqual(self.prove(announced["id"])["operations"][0]["bytes"], len(LARGE))
        self.assertEqual(client.contract(contract)["upgrade"]["code"], new_code)
        self.fail_with("too-early", client.upgrade, KEY, contract, LARGE)
        cancelled = client.upgrade(KEY, contract, cancel=True)
        done = client.upgrade(KEY, client.deploy(KEY, CODE, notice_ms=0)["contract"], new_code, "moved")
        self.assertEqual((done["output"], done["actions"][0]["code"]), ("moved", new_code))
        for effect, execution in {"announced": announced, "cancelled": cancelled, "done": done}.items():
            proven = [op["effect"] for op in self.prove(execution["id"])["operations"] if op["op"] == "upgrade"]
            self.assertEqual([execution["effect"], *proven], [effect, effect])

    def test_a_dry_run_of_several_calls_shows_their_trace(self):
        calls = [{"op": "call", "contract": contract, "function": name, "input": name} for name in ("add", "refuse")]
        run = client.dry_run(KEY.account, calls, independent=True)
        self.assertEqual((run["operations"], run["logs"]), (["ok", "contract-failed"], ["add", "refuse"]))
        tx = client.sign(KEY, [{**call, "fuel": 100_000} for call in calls], independent=True)
        self.assertEqual(client.submit(tx)["trace"], run["trace"])

    def test_asyncio_and_the_filter_of_events(self):
        async def main():
            async with AsyncClient(URLS, trust=TRUST, agree=2) as other:
                own = (await other.deploy(KEY, CODE, notice_ms=0))["contract"]
                counted = await other.call(KEY, own, "count")
                added = await other.call(KEY, own, "add", "late", on_signed=signed.append)
                events = await other.events(event="added", account=own, after=str(counted["commit_index"] - 1))
                self.assertEqual((await anext(events))["id"], added["id"])
                self.assertEqual(await other.execute(signed[-1]), added)
                self.assertEqual((await other.query(own, "show"))["output"], "late")
                await other.upgrade(KEY, own, freeze=True)
                self.assertTrue((await other.contract(own))["frozen"])
                self.assertEqual((await other.dry_run(KEY.account, [{"op": "upgrade", "contract": own}]))["result"],
                                 "frozen")

        asyncio.run(main())


unittest.main()
