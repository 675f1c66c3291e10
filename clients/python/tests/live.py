# SPDX-License-Identifier: Apache-2.0
"""Runs in the folder of the network of tests/interop/libraries.sh."""
import asyncio
import json
import os
import struct
import subprocess
import sys
import threading
import unittest
from pathlib import Path

from blake3 import blake3

from creto import AsyncClient, Client, Key, NodeWarning, Refused, enrolment, key_change, verify_receipt
from sealed_network import settle, start_liar

URLS = os.environ["NODES"].split(",")
TRUST = Path("trust.json").read_bytes()
KEY = Key.from_pem(Path("client.key").read_bytes())


def put(client, key):
    return client.submit(client.sign(KEY, [{"op": "put", "key": key, "value": key}]))


def unlucky():
    return Client([os.environ["DEAD"], os.environ["LIAR"], URLS[1]], trust=TRUST)


def register(client):
    key = Key()
    client.submit(client.sign(key, [{"op": "register"}]))
    return key


class Live(unittest.TestCase):
    def test_a_dead_node_and_a_liar_change_nothing(self):
        outcome = put(unlucky(), "python/lied")
        self.assertEqual(outcome["state"], "final")
        self.assertEqual(verify_receipt(unlucky().receipt(outcome["id"]), TRUST)["id"], outcome["id"])
        with self.assertWarnsRegex(NodeWarning, "too few"):  # no third node decides between the two
            self.assertEqual(next(unlucky().events(prefix="python/lied", after="0"))["id"], outcome["id"])

    def test_a_payment_that_all_nodes_get_is_made_once(self):
        client, shop = Client(URLS, trust=TRUST, agree=2), Key("ML-DSA-65")
        client.submit(client.sign(shop, [{"op": "register"}]))
        tx = client.sign(KEY, [{"op": "transfer", "to": shop.account, "amount": 5}])
        for url in URLS:
            self.assertEqual(Client(url).submit(tx.bytes)["state"], "final")
        self.assertEqual(client.account(shop.account)["balance"], 5)

    def test_a_writer_keeps_the_order_and_gives_each_call_its_result(self) -> None:
        client = Client(URLS, trust=TRUST)
        put(client, "python/foreign")
        with client.writer(register(client)) as writer:
            bad = writer.put("python/foreign", "x"), writer.delete("python/none")
            good = [writer.put(f"python/shared/{n % 7}", f"{n:1000}") for n in range(140)]
        self.assertEqual([each.result(0)["result"] for each in bad], ["not-owner", "no-such-key"])
        self.assertEqual(writer.failed, 2)
        self.assertEqual([int(each["value"]) for each in client.list("python/shared/")], list(range(133, 140)))
        middle = good[70].result(0)
        proven = verify_receipt(client.receipt(middle["id"]), TRUST)
        self.assertEqual(int(proven["operations"][middle["operation"]]["value"]), 70)

    def test_any_key_can_be_read_and_proven(self):
        client = Client(URLS)
        for key in "p?b#%41 +/..", {"hex": "01ff"}, "..", "p//a;b", "p\\":
            self.assertIsNone(client.get(key))
            self.assertEqual(Client(URLS[3]).get(key, put(client, key)["commit_index"])["value"], key)
            self.assertEqual([record["key"] for record in client.list(key)], [key])
            self.assertEqual([version["value"] for version in client.history(key)], [key])
            self.assertEqual(verify_receipt(client.record_receipt(key), TRUST)["value"], key)

    def test_who_knows_only_the_id_checks_a_large_transaction(self):
        client = Client(URLS, trust=TRUST)
        operations = [{"op": "put", "key": "python/large/" + name, "value": "x" * 8000} for name in "abcdef"]
        tx_id = client.submit(client.sign(KEY, operations))["id"]
        proven = verify_receipt(client.receipt(tx_id), TRUST, client.signed_part(tx_id), expect={"id": tx_id})
        self.assertEqual(proven["operations"], operations)

    def test_once_refuses_a_second_payment(self):
        client = Client(URLS, agree=2)
        shop = register(client).account
        first, second = (client.submit(client.sign(KEY, [{"op": "transfer", "to": shop, "amount": 7}],
                                                   once="python/once")) for _ in range(2))
        self.assertEqual((first["state"], second["result"]), ("final", "check-failed"))
        self.assertEqual(second["operations"][0], "check-failed")
        self.assertEqual(client.account(shop)["balance"], 7)
        self.assertEqual(client.get("python/once")["value"], "transfer")
        self.assertEqual(client.outcome(second["id"]), second)
        self.assertIsNone(client.outcome("00" * 32))

    def test_once_can_follow_a_registration(self):
        client = Client(URLS)
        tx = client.sign(Key(), [{"op": "register"}], once="python/registered")
        self.assertEqual(client.submit(tx)["state"], "final")

    def test_many_transactions_have_their_outcomes_in_order(self):
        client = Client(URLS)
        txs = [client.sign(KEY, [{"op": "put", "key": f"python/many/{n}", "value": "x" * 8000},
                                 {"op": "delete", "key": "python/absent"}], independent=n % 2 == 0)
               for n in range(110)]  # more than 1 MiB
        outcomes = client.submit_all(txs)
        self.assertEqual([outcome["id"] for outcome in outcomes], [tx.id for tx in txs])
        self.assertEqual([(outcome["state"], outcome.get("failed")) for outcome in outcomes],
                         [("final", 1), ("rejected", None)] * 55)
        self.assertEqual(outcomes[0]["operations"], ["ok", "no-such-key"])

    def test_a_key_that_is_not_registered_is_refused(self):
        client = Client([os.environ["DEAD"], *URLS])
        with self.assertRaisesRegex(Refused, "register the account") as caught:
            client.submit(client.sign(Key(), [{"op": "put", "key": "python/nobody", "value": ""}]))
        self.assertEqual(caught.exception.result, "unknown-account")

    def test_history_has_all_pages(self):
        client = Client(URLS, agree=2)
        commits = [put(client, "python//history")["commit_index"] for _ in range(105)]
        self.assertIn("next", client.read("/v1/history/python//history"))
        self.assertEqual([version["version"] for version in client.history("python//history")], commits[::-1])
        self.assertEqual(list(client.history("python/absent")), [])

    def test_a_group_executes_what_its_members_approve(self):
        client = Client(URLS, agree=2)
        other = register(client)
        accounts = sorted([KEY.account, other.account])
        members = [{"account": account} for account in accounts]
        client.submit(client.sign(KEY, [{"op": "group", "salt": "00" * 16, "threshold": 2, "members": members}]))
        rule = b"".join(bytes.fromhex(account) + struct.pack("<I", 1) for account in accounts)
        group = blake3(b"CRGRP1\0" + bytes(16) + struct.pack("<QH", 2, 2) + rule).hexdigest()
        operations = [{"op": "put", "key": "python/decided", "value": "yes"}]
        tx = client.propose(KEY, group, operations)
        self.assertEqual(client.submit(tx)["state"], "final")
        self.assertIn(tx.proposal_id, [proposal["id"] for proposal in client.proposals()])
        proposal = client.proposal(tx.proposal_id)
        self.assertEqual((proposal["state"], proposal["group"], proposal["operations"]), ("open", group, operations))
        client.submit(client.approve(other, tx.proposal_id))
        self.assertEqual(client.get("python/decided")["owner"], group)
        self.assertEqual(client.proposal(tx.proposal_id)["state"], "executed")
        self.assertIsNone(client.proposal("00" * 32))

    def test_proofs_of_possession_are_accepted(self):
        client, new, employee = Client(URLS), Key("ML-DSA-65"), Key()
        firm, chain = register(client), client.genesis_id()
        quota = {"op": "quota", "account": firm.account, "transactions": 50, "bytes": 10 ** 6, "accounts": 5}
        for key, operation in ((KEY, quota),
                               (firm, enrolment(employee, organisation=firm.account, genesis_id=chain)),
                               (firm, key_change(new, account=firm.account, genesis_id=chain))):
            self.assertEqual(client.submit(client.sign(key, [operation]))["result"], "ok", operation["op"])
        self.assertEqual(client.account(employee.account)["organisation"], firm.account)
        account = client.account(firm.account)
        self.assertEqual(account.get("change", account)["key"], new.public_key.hex())

    def test_events_begin_at_the_call_and_can_be_stopped(self):
        client, stop = Client(URLS), threading.Event()
        events = client.events(prefix="python/event", stop=stop)
        tx_id = put(client, "python/event")["id"]
        self.assertEqual(next(events)["id"], tx_id)
        threading.Timer(0.2, stop.set).start()
        self.assertEqual(list(events), [])

    def test_asyncio_writes_reads_follows_and_proves(self):
        async def write(client, key):
            return await client.submit(await client.sign(KEY, [{"op": "put", "key": key, "value": "x"}]))

        async def main():
            async with AsyncClient([os.environ["DEAD"], *URLS], trust=TRUST, agree=2) as client:
                keys = [f"python/async/{n}" for n in range(8)]
                events = await client.events(prefix="python/async/")
                ids = [outcome["id"] for outcome in await asyncio.gather(*(write(client, key) for key in keys))]
                self.assertCountEqual([(await anext(events))["id"] for _ in keys], ids)
                self.assertEqual([record["key"] async for record in client.list("python/async/")], keys)
                self.assertEqual([version["transaction"] async for version in client.history(keys[0])], ids[:1])
                self.assertEqual((await client.outcome(ids[0]))["state"], "final")
                self.assertEqual(verify_receipt(await client.receipt(ids[0]), client.trust)["id"], ids[0])
                await client.update_trust()

        asyncio.run(main())

    def test_an_old_receipt_is_passed_over(self) -> None:
        client = Client(URLS, trust=TRUST)
        old = client.record_receipt("python/licence").decode()
        settle(put(client, "python/licence"))
        client = Client([start_liar(self, lambda request: "/receipts/" in request.url and old), *URLS[1:]])
        self.assertEqual(verify_receipt(client.record_receipt("python/licence"), TRUST)["state"], "present")

    def test_one_foreign_node_proves_what_all_agree_on(self) -> None:
        file = json.loads(Path("network.json").read_bytes())
        wide, narrow = Client(context=json.dumps(file)), Client(context=json.dumps(file | {"nodes": file["nodes"][:1]}))
        operations = [{"op": "put", "key": "python/narrow", "value": "x"}, {"op": "delete", "key": "python/absent"}]
        for independent in False, True:
            tx = wide.sign(KEY, operations, independent=independent)
            self.assertEqual(narrow.submit(tx), wide.submit(tx))
            self.assertEqual(narrow.outcome(tx.id), wide.outcome(tx.id))
        self.assertLess(narrow.get("python/narrow").items(), wide.get("python/narrow").items())
        self.assertIsNone(narrow.get("python/absent"))
        with self.assertWarns(NodeWarning):
            self.assertEqual(narrow.account(KEY.account), wide.account(KEY.account))

    def test_a_mirror_takes_a_context(self) -> None:
        command = [sys.executable, "-m", "creto.mirror", "python.db", "--once", "--from-now", "--context=network.json"]
        self.assertIn(b"mirrored up to", subprocess.check_output(command))

    def test_key_files_of_others_are_read(self):
        for name in "creto.locked", "openssl.locked", "openssl.plain", "js.locked", "js.plain":
            self.assertEqual(Key.from_pem(Path(name).read_bytes(), os.environ["PHRASE"]).account, KEY.account)
        self.assertRaises(ValueError, Key.from_pem, Path("creto.locked").read_bytes(), "wrong")
        Path("python.plain").write_text(KEY.to_pem())
        Path("python.locked").write_text(KEY.to_pem(os.environ["PHRASE"]))


unittest.main()
