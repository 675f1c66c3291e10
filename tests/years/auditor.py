# SPDX-License-Identifier: Apache-2.0
"""A customer who pays and keeps every receipt, and the auditor who gets them years later."""
import json
import time
from collections import Counter
from pathlib import Path

from bed.commands import BIN, CRETO, Program, wait_until

PRICE = 1050
ABANDONED = 4
RECOVERED = 7


def verify(receipt, trust, *options):
    return Program(BIN / "creto-verify").attempt(receipt, "--trust", trust, "--json", *options)


class Auditor:
    def __init__(self, network):
        self.network = network
        self.receipts = []
        self.abandoned = []
        self.payments = 0
        self.faults = {}  # the first one of each kind

    def expect(self, kind, holds, detail):
        if not holds:
            self.faults.setdefault(kind, detail.strip())

    def expect_code(self, kind, done, code=0):
        self.expect(kind, done.code == code, f"exit code {done.code}: {done.messages}")
        return done.code == code

    def ask(self, *words):
        return CRETO.attempt(*words, "--api", self.network.urls())

    def pay(self, number, *options):
        """The same command again is the rule while the outcome is open."""
        def has_paid():
            done = self.ask("transfer", "shop.key", PRICE, "--key", "decider.key", "--id", f"{number:032x}",
                            "--pending", "pending", *options)
            return done.code != 5 and done
        self.expect_code("a payment fails", wait_until("a payment has an outcome", has_paid))

    def keep_receipts(self):
        self.payments += 1
        paid, record = f"paid{self.payments}", f"record{self.payments}"
        signed_ms = time.time() * 1000
        self.pay(self.payments, "--receipt", paid)
        self.network.ask("put", "invoice", self.payments, "--key", "decider.key")
        wait_until("a record has a receipt",
                   lambda: self.ask("proof", "get", "invoice", "--receipt", record).code == 0)
        self.receipts += [(paid, signed_ms), (record, 0)]

    # ---- recoveries ----

    def pay_in_vain(self):
        self.payments += 1
        self.abandoned.append(f"lost{self.payments}")
        self.pay(self.payments, "--receipt", self.abandoned[-1])
        commit = self.network.keeper().status()["commit_index"]
        self.network.ask("put", "followed", "lost", "--key", "decider.key")
        event = self.network.ask("watch", "--after", f"{commit}.0", "--limit", 1)
        return self.payments, json.loads(event)["resume"]

    def check_loss(self, lost):
        number, event_id = lost
        self.pay(number)
        self.keep_receipts()
        followed = self.ask("watch", "--after", event_id, "--limit", 1, "--type", "commit")
        self.expect_code("a follower misses a recovery", followed, RECOVERED)

    # ---- the audit ----

    def trust(self, *words, recoveries):
        trusted = ["--trusted", ",".join(recoveries)] if recoveries else []
        starts = self.network.count_starts()
        done = self.ask("trust", *words, "--genesis", "genesis.json", *trusted)
        # A backup can end with the first commit of an epoch, whose certificate a recovery then loses.
        warnings = [line for line in done.messages.splitlines() if "warning" in line and "last validators" not in line]
        if warnings and self.network.count_starts() > starts:
            warnings = [line for line in warnings if "cannot read" not in line]
        self.expect("honest nodes give a warning", not warnings, done.messages)
        return self.expect_code("no trust file is made", done)

    def check_receipt(self, receipt, signed_ms):
        self.expect_code("an updated trust file refuses a true receipt", verify(receipt, "updated.json"))
        done = verify(receipt, "new.json")
        if not self.expect_code("a new trust file refuses a true receipt", done):
            return
        proven = json.loads(done.output)
        early_ms = signed_ms - proven["timestamp_ms"]
        self.expect("a payment is dated too early", early_ms <= 1000, f"{receipt}: by {early_ms:.0f} ms")
        text = Path(receipt).read_bytes()
        Path("mailed").write_bytes(text.replace(b"\n", b"\r\n"))
        self.expect_code("mail voids a receipt", verify("mailed", "new.json"))
        Path("witnessed").write_bytes(text + "— witness.example AAAA\n".encode())
        self.expect_code("a witness voids a receipt", verify("witnessed", "new.json"))
        if proven.get("retired"):
            renewed = f"{receipt}.renewed"
            if self.expect_code("a receipt is not renewed",
                                self.ask("receipt", "renew", receipt, "--trust", "new.json", "--out", renewed)):
                self.expect_code("a receipt is not renewed", verify(renewed, "new.json"))

    def check_certificates(self):
        changes = [entry["epoch"] for entry in json.loads(Path("new.json").read_text())["committees"]]
        for node in self.network.nodes:
            for epoch in {2, *changes} - {1}:
                self.expect("a certificate is lost", node.get(f"/v1/epochs/{epoch}"), f"{epoch} at {node.name}")

    def check_books(self):
        """Adds up the lines of the customer without the help of `creto reconcile`."""
        shop, customer = (CRETO.json("key", "show", key)["account"] for key in ("shop.key", "decider.key"))
        keeper = self.network.keeper()
        sums = Counter({shop: 1, customer: 1_000_000_000})
        for line in map(json.loads, CRETO.run("export", "--api", keeper.url).splitlines()):
            for op in line["operations"]:
                if op["op"] == "transfer":
                    sums[line["account"]] -= op["amount"]
                    sums[op["to"]] += op["amount"]
            for movement in line.get("movements", []):
                sums[movement["account"]] += movement["amount"]
        balances = {account: keeper.get(f"/v1/accounts/{account}")["balance"] for account in (shop, customer)}
        self.expect("a payment is not made once", balances[shop] == 1 + PRICE * self.payments,
                    f"{balances[shop]} units after {self.payments} payments")
        for account, balance in balances.items():
            self.expect("the export does not explain a balance", sums[account] == balance,
                        f"{sums[account]}, not {balance}")

    def reconcile(self):
        keys = ["shop.key", "decider.key"] + [node.owner for node in self.network.nodes + self.network.former]
        for node in self.network.nodes:
            if self.network.validators()[node.name]["pending"] > 0:
                self.network.ask("validator", "claim", node.name, "--key", node.owner)
        for key in keys:
            done = self.ask("account", "receipt", key, "--out", key + ".r")
            if not self.expect_code("a balance has no receipt", done):
                return
        self.network.pass_epochs(1)
        Path("export").write_text(CRETO.run("export", "--epoch-ends", "--api", self.network.keeper().url))
        self.expect_code("the books do not close", CRETO.attempt(
            "reconcile", "export", *(key + ".r" for key in keys), "--trust", "new.json", "--genesis", "genesis.json"))

    def audit(self):
        self.check_books()
        if not self.trust("new", "--out", "new.json", recoveries=self.network.recoveries):
            return
        for receipt, signed_ms in self.receipts:
            self.check_receipt(receipt, signed_ms)
        for receipt in self.abandoned:
            for trust in ("new.json", "updated.json"):
                self.expect_code("an abandoned receipt is not named so", verify(receipt, trust), ABANDONED)
        self.check_certificates()
        self.reconcile()
