# SPDX-License-Identifier: Apache-2.0
"""Sealed records on a real network: the calls, and "What the rules allow" of docs/spec/sealed.md."""
import asyncio
import json
import re
import struct
import time
import unittest
from unittest import mock

from blake3 import blake3

from creto import AsyncClient, NodeError, NodeWarning, SealError, Transaction
from creto._age import encrypt, read_recipient
from creto._bytes import to_bytes
from creto._seal_formats import binding_of, decode_head
from creto.sealed import AsyncCollection, verify_disclosure
from sealed_network import RAW, TLS, TRUST, URLS, contents, create, enrol, open_as, send, settle, start_liar, user_of

ANN, BOB, CY, DEE, EVE = enrol(1, 2, 3, 4, 5)


def put(key, value):
    return {"op": "put", "key": key, "value": value}


def give(key, user):
    return {"op": "give", "key": key, "account": user.id}


def stored(key):
    return to_bytes(RAW.get(key)["value"])


def seal_to(user, plaintext):
    return encrypt(read_recipient(user.identity.recipient), plaintext)


def bound(user, key):
    return binding_of(RAW.genesis_id(), user.id, key.encode())


class Sealed(unittest.TestCase):
    def refuses(self, result, call, *given, **named):
        with self.assertRaises((SealError, NodeError)) as caught:
            call(*given, **named)
        self.assertEqual(caught.exception.result, result, caught.exception)

    def test_readers_get_values_with_their_senders_and_unreadable_ones_end_no_list(self):
        deals = create("py/a", ANN, [BOB])
        writer, reader = open_as(None, deals.file), open_as(BOB, deals.file)
        first = writer.put(EVE.key, "py/a/1", "plaintext 1")
        send(EVE, [{"op": "delete", "key": "py/a/1"}])
        writer.put(CY.key, "py/a/1", "")
        version = send(CY, [give("py/a/1", EVE)])["commit_index"]
        self.assertEqual(reader.get("py/a/1"), {"key": "py/a/1", "version": version, "sender": CY.id, "value": ""})
        self.assertEqual(reader.get("py/a/1", first["commit_index"])["value"], "plaintext 1")
        self.assertEqual(contents(reader.history("py/a/1")), ["", "", "deleted", "plaintext 1"])
        self.assertIsNone(reader.get("py/a/0"))

        good = writer.operations(EVE.id, "py/a/5", "plaintext 5")[1]["value"]
        send(EVE, [put("py/a/2", "garbage"), put("py/a/3", seal_to(BOB, bound(EVE, "py/a/3"))), put("py/a/4", good),
                   put("py/a/5", good[:-1] + bytes([good[-1] ^ 1])), *writer.operations(EVE.id, "py/a/6", b"\xff"),
                   put("py/ab", "outside")])
        expected = ["not-sealed", "no-key", "binding", "damaged", {"hex": "ff"}]
        self.assertEqual(contents(reader.list()), ["", *expected])
        self.assertEqual(reader.get("py/a/2")["sender"], EVE.id)
        event = next(RAW.events(prefix="py/a/", after=str(version)))
        self.assertEqual(contents(reader.open_event({**event, "account": ANN.id})), expected)

    def test_a_disclosure_opens_one_record_and_no_copy(self):
        def verify(outcome):
            verify_disclosure(RAW.receipt(outcome["id"]), made.secret, TRUST)

        bids, large = create("py/b", ANN), "plaintext".ljust(6453)
        operations = [op for n in range(1, 7) for op in bids.operations(BOB.id, f"py/b/{n}", large)]
        other = bids.put(BOB.key, "py/b/7", "plaintext 7")
        send(BOB, operations)
        made = bids.disclose("py/b/2")
        disclosed = verify_disclosure(made.receipt, made.secret, TRUST, made.transaction)
        self.assertEqual([disclosed[name] for name in ("key", "value", "sender")], ["py/b/2", large, BOB.id])

        bid = operations[3]
        self.refuses("no-key", verify, other)
        self.refuses("no-key", verify, send(BOB, [bid, {"op": "delete", "key": "py/b/2"}]))
        self.refuses("no-key", verify, send(BOB, [bid, {"op": "check", "key": "py/b/1", "absent": True}]))
        self.refuses("binding", verify, send(EVE, [bid]))
        self.refuses("binding", bids.disclose, "py/b/2")
        self.refuses("no-such-key", bids.disclose, "py/b/0")

    def test_readers_are_added_and_removed_and_a_lost_key_is_replaced(self):
        deals = create("py/c", ANN, [BOB])
        writer = open_as(None, deals.file)
        writer.put(EVE.key, "py/c/1", "one")
        self.refuses("no-key", writer.add, ANN.key, CY.id, history=True)
        deals.add(ANN.key, CY.id, history=True)
        deals.add(ANN.key, DEE.id)
        self.assertEqual(deals.remove(ANN.key, BOB.id), {"generation": 4, "readers": sorted([ANN.id, CY.id, DEE.id])})
        writer.put(EVE.key, "py/c/2", "two")
        self.assertEqual(contents(open_as(BOB, deals.file).list()), ["one", "no-key"])
        self.assertEqual(contents(open_as(DEE, deals.file).list()), ["no-key", "two"])

        renewed = user_of(6)
        send(DEE, [renewed.identity.publication(DEE.id)])
        self.assertEqual(open_as(CY, deals.file).grant(CY.key, DEE.id), [1, 2, 3, 4])
        self.assertEqual(contents(open_as(renewed, deals.file).list()), ["one", "two"])
        self.refuses("not-reader", deals.grant, ANN.key, BOB.id)
        self.refuses("not-reader", deals.remove, ANN.key, BOB.id)
        self.refuses("not-reader", deals.remove, ANN.key, ANN.id)
        self.refuses("not-manager", deals.renew, CY.key)
        self.refuses("exists", deals.create, ANN.key, [ANN.id])
        self.refuses("no-reader-key", deals.add, ANN.key, "77" * 32)

    def test_a_strangers_head_readers_key_or_grant_does_not_count(self):
        planted, grant = EVE.identity.publication(BOB.id), f"py/d/.grant/{BOB.identity.key_hash[:32]}/1/0"
        send(EVE, [planted, give(planted["key"], BOB), put(grant, seal_to(BOB, EVE.identity.to_file().encode())),
                   put("py/d/1", seal_to(EVE, bound(EVE, "py/d/1")))])
        deals = create("py/d", ANN, [BOB])
        deals.put(ANN.key, "py/d/2", "two")
        self.assertEqual(contents(open_as(BOB, deals.file).list()), ["no-key", "two"])
        self.assertEqual(contents(open_as(EVE, deals.file).list()), ["no-key", "no-key"])

        send(EVE, [put("py/e/.seal", stored("py/d/.seal")), give("py/e/.seal", ANN)])
        self.refuses("not-manager", open_as(None, name="py/e", manager=ANN.id).put, BOB.key, "py/e/1", "")
        self.refuses("no-head", open_as(None, name="py/none", manager=ANN.id).head)

    def test_a_change_fails_if_the_head_or_a_readers_key_changes_before_it(self):
        def delay(request):
            if request.body and waiting:
                waiting.pop()()

        gus, = enrol(7)
        deals = create("py/f", ANN, [gus])
        for meanwhile in lambda: deals.renew(ANN.key), lambda: send(gus, [gus.identity.publication(gus.id)]):
            waiting = [meanwhile]
            self.refuses("check-failed", open_as(ANN, deals.file, start_liar(self, delay)).renew, ANN.key)

    def test_a_writer_needs_a_young_receipt_and_never_goes_back(self):
        heads = []
        deals = create("py/g", ANN, on_head=heads.append)
        first = decode_head(stored("py/g/.seal"))
        deals.renew(ANN.key)
        deals.put(ANN.key, "py/g/1", "one")
        with mock.patch("time.time", lambda: time.time_ns() / 1e9 + 121):
            self.refuses("too-old", deals.put, ANN.key, "py/g/2", "")

        for head in first, decode_head(stored("py/g/.seal"))._replace(recipient=first.recipient):
            send(ANN, [put("py/g/.seal", head.encode())])
            self.refuses("went-back", open_as(ANN, deals.file, remembered=heads[-1]).put, ANN.key, "py/g/2", "")
            self.refuses("went-back", deals.renew, ANN.key)

        send(ANN, [put("py/g/.seal", list(RAW.history("py/g/.seal"))[2]["value"])])
        with self.assertWarns(NodeWarning) as caught:
            send(ANN, [put("py/g/.seal", first.encode())])
        send(ANN, [put("py/g/.seal", bytes.fromhex(str(caught.warning).split()[-1]))])
        deals.put(ANN.key, "py/g/2", "two")
        self.assertEqual([open_as(ANN, deals.file).get(f"py/g/{n}")["value"] for n in (1, 2)], ["one", "two"])

    def test_one_lying_node_neither_fools_nor_stops_a_client(self):
        def replay(request):
            if request.url.startswith("/v1/state?"):
                return '{"records":[]}'
            if not request.body:
                return older_receipts.get(request.url.removeprefix("/v1/receipts/"))
            return json.dumps({"results": [{"id": Transaction.decode(request.body[4:]).id, "state": "final",
                                            "result": "ok", "commit_index": 1, "position": 0}]})

        def invent(request):
            if request.url.startswith("/v1/state?"):
                return '{"records":[],"next":"1.00"}'
            if request.url.startswith("/v1/receipts/"):
                return RAW.record_receipt("another").decode()
            if request.url.startswith("/v1/history/"):
                return re.sub(r'"transaction":"\w+"', f'"transaction":"{old["id"]}"', request.truth()[1])

        deals = create("py/h", ANN, [BOB, CY])
        old = deals.put(ANN.key, "py/h/1", "old")
        older_receipts = {key: RAW.record_receipt(key).decode() for key in ("py/h/.seal", "py/h/1")}
        deals.remove(ANN.key, CY.id)
        deals.put(ANN.key, "py/h/1", "new")
        for lie in replay, invent:
            place = deals.file, [start_liar(self, lie), *URLS]
            self.assertEqual(open_as(BOB, *place).get("py/h/1")["value"], "new")
            self.assertEqual(len(open_as(ANN, *place).head()["readers"]), 2)
            # As with any put, only `agree` keeps one node from inventing an outcome.
            open_as(None, *place, agree=2).put(EVE.key, "py/h/2", lie.__name__)
            self.assertEqual(contents(open_as(BOB, *place).list()), ["new", lie.__name__])
            self.assertEqual(contents(open_as(BOB, *place).history("py/h/1")), ["new", "old"])
            self.assertEqual(open_as(ANN, *place).renew(ANN.key), deals.head())
        self.refuses("too-many", contents, open_as(BOB, deals.file, start_liar(self, invent)).list())

    def test_a_value_is_sealed_again_if_a_node_has_hidden_the_new_head(self):
        deals = create("py/i", ANN, [BOB])
        shown = {"/v1/state/py/i/.seal": json.dumps(RAW.get("py/i/.seal"))}
        writer = open_as(None, deals.file, start_liar(self, lambda request: shown.get(request.url)))
        writer.put(EVE.key, "py/i/1", "one")
        deals.remove(ANN.key, BOB.id)
        writer.put(EVE.key, "py/i/2", "two")
        self.assertEqual(contents(open_as(BOB, deals.file).list()), ["one", "no-key"])

    def test_after_pruning_values_open_only_unproven_and_writers_wait_for_a_new_head(self):
        def prune(request):
            if request.url.startswith("/v1/history/"):
                page = json.loads(request.truth()[1])
                for entry in page["versions"]:
                    if entry["version"] <= last:
                        del entry["transaction"]
                return json.dumps(page)

        deals = create("py/j", ANN)
        last = deals.put(EVE.key, "py/j/1", "one")["commit_index"]
        pruned = start_liar(self, prune)
        strict, lenient = open_as(ANN, deals.file, pruned), open_as(ANN, deals.file, pruned, unproven=True)
        self.assertEqual(contents(strict.list()), ["pruned"])
        self.assertEqual(lenient.get("py/j/1"),
                         {"key": "py/j/1", "version": last, "sender": EVE.id, "unproven": True, "value": "one"})
        self.refuses("pruned", lenient.disclose, "py/j/1")
        self.refuses("pruned", lenient.put, EVE.key, "py/j/2", "")
        self.refuses("pruned", strict.renew, ANN.key)
        lenient.renew(ANN.key)
        strict.put(EVE.key, "py/j/2", "two")
        self.assertEqual(contents(strict.list()), ["pruned", "two"])

    def test_a_group_manages_a_collection_and_writes_to_it(self):
        def approve(proposal):
            send(BOB, RAW.approve(BOB.key, proposal).operations)

        ids = sorted([ANN.id, BOB.id])
        rule = struct.pack("<16xQH", 2, 2) + b"".join(bytes.fromhex(each + "01000000") for each in ids)
        group = blake3(b"CRGRP1\0" + rule).hexdigest()
        send(ANN, [{"op": "group", "salt": "00" * 16, "threshold": 2, "members": [{"account": each} for each in ids]}])
        deals = open_as(ANN, name="py/k", manager=group)
        change = deals.create(ANN.key, [ANN.id])
        self.refuses("no-head", deals.head)
        approve(change["proposal"])
        proposed = RAW.propose(ANN.key, group, deals.operations(group, "py/k/1", "yes"))
        settle(RAW.submit(proposed))
        approve(proposed.proposal_id)
        self.assertEqual([deals.get("py/k/1")[name] for name in ("value", "sender")], ["yes", group])
        approve(deals.add(ANN.key, CY.id, history=True)["proposal"])
        self.assertEqual(contents(open_as(CY, deals.file).list()), ["no-key"])

    def test_asyncio_has_the_same_calls(self):
        async def main():
            async with AsyncClient(URLS, trust=TRUST, tls=TLS) as client:
                deals = AsyncCollection(client, name="py/l", manager=ANN.id, identities=ANN.identity)
                await deals.create(ANN.key, ANN.id)
                events = await client.events(prefix="py/l/1")
                settle(await asyncio.gather(*(deals.put(EVE.key, f"py/l/{n}", str(n)) for n in (1, 2))))
                await deals.add(ANN.key, BOB.id)
                self.assertEqual(await deals.grant(ANN.key, BOB.id), [1, 2])
                await deals.remove(ANN.key, BOB.id)
                self.assertEqual(await deals.renew(ANN.key), await deals.head())
                self.assertEqual(contents([each async for each in deals.list()]), ["1", "2"])
                self.assertEqual([each async for each in deals.history("py/l/1")], [await deals.get("py/l/1")])
                self.assertEqual(contents(await deals.open_event(await anext(events))), ["1"])
                self.assertEqual(len(await deals.operations(ANN.id, "py/l/3", "")), 2)
                made = await deals.disclose("py/l/2")
                self.assertEqual(verify_disclosure(made.receipt, made.secret, TRUST)["value"], "2")

        asyncio.run(main())


if __name__ == "__main__":
    unittest.main()
