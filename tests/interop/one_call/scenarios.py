# SPDX-License-Identifier: Apache-2.0
"""scenarios.py NODE_URL GATEWAY_PORT: each scenario runs with each library, in the folder of a local network.

The context of the libraries names a proxy, with which a scenario can disturb answers. The proxy never shows the
history of a record, so these clients know no more than after pruning.
"""
import itertools
import json
import sys
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import creto
from bed.commands import CRETO, Service, ending_services, wait_until
from bed.proxy import Answer, Request, Respond, listen, port_of
from blake3 import blake3
from clients import LIBRARIES, Call, Ending

NODE_URL, GATEWAY_PORT = sys.argv[1], int(sys.argv[2])
NODE = creto.Client(NODE_URL)
PAYER = creto.Key.from_pem(Path("client.key").read_bytes())
TOO_MUCH = 1 << 52
NUMBERS = itertools.count()


def problem(status: int, label: str, outcome: str) -> Answer:
    body = {"type": f"urn:creto:problem:{label}", "title": label, "status": status, "detail": label, "outcome": outcome}
    return Answer(status, [("Content-Type", "application/problem+json"), ("Creto-Level", "0")],
                  json.dumps(body).encode())


class Proxy:
    disturbances: dict[str, Respond] = {}  # by the start of the path

    @classmethod
    def answer(cls, request: Request) -> Answer | None:
        if request.path.startswith(("/v1/history", "/v1/events")):
            return problem(410, "pruned", "unknown")
        found = (each for start, each in cls.disturbances.items() if unquote(request.path).startswith(start))
        return next(found, Request.forward)(request)


def new_name() -> str:
    return f"name/{next(NUMBERS)}"


def new_key_file() -> tuple[creto.Key, str]:
    key, path = creto.Key(), Path(f"{next(NUMBERS)}.key")
    path.touch(0o600)
    path.write_text(key.to_pem())
    return key, str(path)


def new_account() -> creto.Key:
    key = creto.Key()
    NODE.write(key, [{"op": "register"}])
    return key


def balance_of(account: str) -> int:
    found = NODE.account(account)
    assert found
    return found["balance"]


def value_of(key: str) -> object:
    record = NODE.get(key)
    return record and record["value"]


class Scenarios:
    """What each library must do."""

    perform: Callable[[Call], Ending]

    def setUp(self) -> None:
        Proxy.disturbances = {}
        self.shop, self.once = new_account(), new_name()

    def expect(self, call: Call, status: str, **fields: object) -> Ending:
        ending = type(self).perform(call)
        assert ending.items() >= {"status": status, **fields}.items(), f"{call} ends with {str(ending):.300}"
        return ending

    def payment(self, amount: int = 5, **options: Any) -> Call:
        return Call("transfer", [self.shop.account, amount], **{"once": self.once, **options})

    def test_put_and_delete_change_the_record(self) -> None:
        name = new_name()
        ending = self.expect(Call("put", [name, "wörd"]), "done")
        assert value_of(name) == "wörd"
        assert (NODE.outcome(ending["id"]) or {}).get("commit_index") == ending["commit_index"]
        self.expect(Call("delete", [name]), "done")
        assert value_of(name) is None
        self.expect(Call("delete", [name]), "rejected", result="no-such-key", operation=0)

    def test_put_and_delete_take_once(self) -> None:
        name = new_name()
        NODE.put(PAYER, name, "first", once=self.once)
        self.expect(Call("put", [name, "second"], self.once), "done before")
        self.expect(Call("delete", [name], self.once), "done before")
        assert value_of(name) == "first"

    def test_all_clients_know_a_key_that_it_has_paid(self) -> None:
        commit_index = self.expect(self.payment(), "done")["commit_index"]
        for perform in LIBRARIES.values():
            ending = perform(self.payment())
            assert (ending["status"], ending["commit_index"]) == ("done before", commit_index), ending
        CRETO.run("transfer", self.shop.account, 5, "--once", self.once, "--key", "client.key",
                  "--context", "proxied.json", code=7)
        assert balance_of(self.shop.account) == 5

    def test_it_knows_a_key_that_the_cli_has_paid(self) -> None:
        CRETO.run("transfer", self.shop.account, 5, "--once", self.once, "--key", "client.key", "--api", NODE_URL)
        self.expect(self.payment(), "done before")
        assert balance_of(self.shop.account) == 5

    def test_it_knows_a_key_that_the_gateway_has_paid(self) -> None:
        assert pay_by_gateway(self.once, self.shop.account) == 200
        self.expect(self.payment(once="paid/" + blake3(self.once.encode()).hexdigest(16)), "done before")
        assert balance_of(self.shop.account) == 5

    def test_the_writer_decides_and_not_the_owner(self) -> None:
        NODE.put(self.shop, self.once, "transfer")
        self.expect(self.payment(), "rejected", result="key-taken", operation=-1)
        NODE.write(self.shop, [{"op": "give", "key": self.once, "account": PAYER.account}])
        wait_until("the index has the gift", lambda: "writer" in (NODE.get(self.once) or {}))
        self.expect(self.payment(), "rejected", result="key-taken", operation=-1)

    def test_a_rejection_names_the_operation_of_the_caller(self) -> None:
        holds = {"op": "check", "key": new_name(), "absent": True}
        fails = {"op": "check", "key": new_name(), "version": 1}
        overdraft = {"op": "transfer", "to": self.shop.account, "amount": TOO_MUCH}
        for once in None, self.once:
            self.expect(Call("write", [[holds, fails]], once), "rejected", result="check-failed", operation=1)
            self.expect(Call("write", [[holds, overdraft]], once), "rejected", result="overdraft", operation=1)
        self.expect(self.payment(), "done")  # a rejection leaves the key free

    def test_a_registration_stays_the_first_operation(self) -> None:
        key, file = new_key_file()
        register, overdraft = {"op": "register"}, {"op": "transfer", "to": self.shop.account, "amount": 1}
        self.expect(Call("write", [[register, overdraft]], self.once, file), "rejected", operation=1)
        self.expect(Call("write", [[register]], self.once, file), "done")
        self.expect(Call("write", [[register]], self.once, file), "done before")
        self.expect(Call("write", [[register]], new_name(), file), "rejected", result="already-registered", operation=0)

    def test_a_reserved_key_is_no_operation_of_the_caller(self) -> None:
        prefix = f"{self.shop.account[:8]}/"
        NODE.write(PAYER, [{"op": "prefix", "prefix": prefix, "account": self.shop.account}])
        self.expect(self.payment(once=prefix + "1"), "rejected", result="reserved", operation=-1)

    def test_a_refusal_is_open_unless_the_key_was_paid(self) -> None:
        with_wrong_key = self.payment(key=new_key_file()[1], account=PAYER.account)
        command = ("transfer", self.shop.account, 5, "--once", self.once, "--key", with_wrong_key.key,
                   "--account", PAYER.account, "--api", NODE_URL)
        advice = "sign with the new key"
        self.expect(with_wrong_key, "open")
        refused = CRETO.attempt(*command)
        assert refused.code == 1 and advice in refused.text, refused.text
        self.expect(self.payment(), "done")
        self.expect(with_wrong_key, "done before")
        repeated = CRETO.attempt(*command)
        assert repeated.code == 7 and "was used" in repeated.text and advice not in repeated.text, repeated.text

    def test_a_write_cannot_delete_its_own_record_of_once(self) -> None:
        pay = {"op": "transfer", "to": self.shop.account, "amount": 5}
        for key in self.once, {"hex": self.once.encode().hex()}:
            self.expect(Call("write", [[pay, {"op": "delete", "key": key}]], self.once), "invalid")
        assert balance_of(self.shop.account) == 0

    def test_a_lost_answer_pays_once(self) -> None:
        def lose_answer(request: Request) -> None:
            request.forward()

        Proxy.disturbances = {"/v1/transactions": lose_answer}
        self.expect(self.payment(timeout_ms=300), "open")
        unkeyed = self.expect(self.payment(100, once=None, timeout_ms=300), "open")
        Proxy.disturbances = {}
        assert type(self).perform(self.payment())["status"] in ("done", "done before")
        assert NODE.submit(bytes.fromhex(unkeyed["transaction"]))["state"] == "final"
        assert balance_of(self.shop.account) == 105

    def test_a_doubt_about_the_record_is_no_rejection(self) -> None:
        def hide_writer(request: Request) -> Answer:
            request.headers = {name: value for name, value in request.headers.items() if name.lower() != "prefer"}
            return request.forward()

        self.expect(self.payment(), "done")
        doubts: list[Respond] = [hide_writer, lambda _: problem(404, "no-such-key", "definite"),
                                 lambda _: problem(403, "forbidden", "definite")]
        for doubt in doubts:
            Proxy.disturbances = {f"/v1/state/{self.once}": doubt}
            self.expect(self.payment(), "open")

    def test_a_key_carries_its_account(self) -> None:
        new_key, file = new_key_file()
        account = self.shop.account
        NODE.write(self.shop, [creto.key_change(new_key, account=account, genesis_id=NODE.genesis_id())])
        wait_until("the key has changed", lambda: (NODE.account(account) or {}).get("key") == new_key.public_key.hex())
        for status in "done", "done before":
            self.expect(Call("put", [new_name(), "v"], self.once, file, account.upper()), status)

    def test_wrong_arguments_send_nothing(self) -> None:
        Proxy.disturbances = {"/v1/transactions": lambda _: None}
        for call in (self.payment(once=""), self.payment(once="k" * 257), self.payment(-1), Call("put", ["", "v"]),
                     Call("write", [[{"op": "pay"}]]), Call("write", [[{"op": "put", "key": "a"}]], self.once)):
            self.expect(call, "invalid")


def pay_by_gateway(idempotency_key: str, receiver: str) -> int:
    headers = {"Authorization": f"Bearer {TOKEN}", "Idempotency-Key": idempotency_key,
               "Content-Type": "application/json"}
    body = json.dumps({"op": "transfer", "to": receiver, "amount": 5}).encode()
    return Request(GATEWAY_PORT, "POST", "/v1/operations", headers, body).forward().status


def is_gateway_ready() -> bool:
    try:
        return Request(GATEWAY_PORT, "GET", "/readyz", {}).forward().status == 200
    except ConnectionError:
        return False


def write_proxied_context() -> None:
    network = json.loads(Path("network.json").read_text())
    network["nodes"][0]["url"] = listen(Proxy.answer, port_of(NODE_URL))
    Path("proxied.json").write_text(json.dumps(network))


def make_suite() -> unittest.TestSuite:
    classes = [type(name, (Scenarios, unittest.TestCase), {"perform": perform}) for name, perform in LIBRARIES.items()]
    return unittest.TestSuite(map(unittest.defaultTestLoader.loadTestsFromTestCase, classes))


TOKEN = CRETO.run("token", "new", "billing", "--right", "write", "--file", "callers").strip()
write_proxied_context()
with ending_services():
    Service(Path("gateway.log"), "gateway", "--context", "network.json", "--listen", f"127.0.0.1:{GATEWAY_PORT}",
            "--key", "client.key", "--callers", "callers", "--journal", "journal", "--once", "paid/").start()
    wait_until("the gateway is ready", is_gateway_ready)
    sys.exit(not unittest.TextTestRunner().run(make_suite()).wasSuccessful())
