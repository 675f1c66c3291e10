# SPDX-License-Identifier: Apache-2.0
"""Sends transactions, and compares their decoded bytes with the node's JSON and with a model of the entries."""
import json
import os
import struct
import subprocess
import time
import urllib.request
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import formats
from formats import FUEL_MAX, PART_BYTES, SAME_NOTICE, ZEROS, Fields, Name
from hashing import blake3
from state import State

PATIENCE_SECONDS = 120
OMITTED_IF_EMPTY = {"start": "function", "event": "data"}
UNCHANGED = {"code": ZEROS, "owner": ZEROS, "notice_ms": SAME_NOTICE, "freeze": False}


def same(what: str, got: object, expected: object) -> None:
    if got != expected:
        texts = repr(got), repr(expected)
        at = max(0, len(os.path.commonprefix(texts)) - 200)
        raise AssertionError(f"{what}\n  got      {texts[0][at:]:.400}\n  expected {texts[1][at:]:.400}")


def wait_for(ask: Callable[[], Any]) -> Any:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not (answer := ask()):
        if time.monotonic() > deadline:
            raise TimeoutError
        time.sleep(0.02)
    return answer


def to_json(value: object) -> str:
    def show_bytes(data: bytes) -> object:
        try:
            return data.decode()
        except UnicodeDecodeError:
            return {"hex": data.hex()}
    return json.dumps(value, default=show_bytes, sort_keys=True)


def pick(fields: Fields, *names: str) -> Fields:
    return {name: fields[name] for name in names if name in fields}


@dataclass
class Outcome:
    results: list[str]
    steps: dict[int, Fields]
    deployed: dict[int, str]  # the ids by their formula, for each operation

    def expect(self, *expected: Fields) -> None:
        """Takes the result of each operation, with the members of its step."""
        for number, (result, fields) in enumerate(zip(self.results, expected, strict=True)):
            got = {"result": result, "operation": number} | self.steps.get(number, {})
            same("the step of what was sent", to_json(got), to_json({"operation": number} | fields))


class Chain:
    def __init__(self, creto: str, home: Path, url: str) -> None:
        self.creto, self.home, self.url = creto, home, url
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        self.state = State(home / "node0/data/state/00000001.dat")
        self.model: dict[Name, Fields] = {}
        self.groups = {blake3(b"creto/validators/1").hex()}
        self.settings: Fields = {}
        self.epoch_ends: dict[int, Fields] = {}
        self.cursor = "0.0"
        self.proposals = 0
        self.seen: set[str] = set()

    # ---- the node ----

    def fetch(self, path: str) -> bytes:
        def ask() -> Any:
            with self.opener.open(self.url + path, timeout=PATIENCE_SECONDS) as answer:
                return answer.status == 200 and answer.read()
        return bytes(wait_for(ask))

    def get(self, path: str) -> Any:
        return json.loads(self.fetch(path))

    def submit(self, *ops: Fields, key: str = "client", mode: str = "atomic") -> Any:
        done = subprocess.run(
            [self.creto, "tx", "submit", "-", "--json", "--api", self.url, "--key", f"{self.home}/{key}.key",
             "--pending", f"{self.home}/pending", "--timeout", f"{PATIENCE_SECONDS}s"],
            input=to_json({"mode": mode, "operations": ops}), capture_output=True, text=True)
        assert done.returncode in (0, 1) and "commit_index" in done.stdout, done.stdout + done.stderr
        return json.loads(done.stdout)

    def write(self, *ops: Fields, key: str = "client") -> int:
        """Sends operations that have no trace and must succeed. Returns their commit."""
        answer = self.submit(*ops, key=key)
        same("the result", answer["result"], "ok")
        return int(answer["commit_index"])

    def change_settings(self, **settings: int) -> int:
        """Returns the last epoch with the old settings, when it has ended."""
        commit = self.write({"op": "settings", "settings": settings})
        wait_for(lambda: pick(self.get("/v1/settings")["settings"], *settings) == settings)
        self.settings = self.get("/v1/settings")["settings"]
        epoch = self.epoch_of(commit)
        wait_for(lambda: self.read_epoch_ends() and epoch in self.epoch_ends)
        wait_for(lambda: self.state.advance_to(self.epoch_ends[epoch]["commit_index"]))
        return epoch

    def read_epoch_ends(self) -> int:
        """Returns the commit that the events have reached."""
        page = self.get(f"/v1/events?type=epoch&limit=1000&after={self.cursor}")
        self.epoch_ends |= {event["data"]["epoch"] - 1: event["data"] for event in page["events"]}
        self.cursor = page["next"]
        return int(self.cursor.split(".")[0])

    def epoch_of(self, commit: int) -> int:
        wait_for(lambda: self.read_epoch_ends() >= commit)
        return 1 + len([end for end in self.epoch_ends.values() if end["commit_index"] < commit])

    def get_commit(self, commit: int) -> Any:
        return wait_for(lambda: self.get(f"/v1/commits?from={commit}&limit=1")["commits"])[0]

    def ledger_time(self, commit: int) -> int:
        epoch = self.epoch_of(commit) - 1
        wait_for(lambda: self.state.advance_to(commit))
        passed = self.get_commit(commit)["timestamp_ms"] - self.epoch_ends[epoch]["timestamp_ms"]
        return int(self.state.entries["CLOCK", epoch]["time"] + passed)

    # ---- transactions with contracts ----

    def encode(self, ops: Sequence[Fields], mode: str, account: str, client_id: str, valid_until: int) -> bytes:
        head = struct.pack("<4sHH8s32s16sQH", b"CTX1", 1, mode == "independent", self.state.genesis_id,
                           bytes.fromhex(account), bytes.fromhex(client_id), valid_until, len(ops))
        return head + b"".join(map(formats.encode_operation, ops))

    def account_of(self, key: str) -> str:
        return str(json.loads((self.home / f"{key}.json").read_text())["account"])

    def send(self, *ops: Fields, key: str = "client", mode: str = "atomic") -> Outcome:
        answer = self.submit(*ops, key=key, mode=mode)
        signed = self.encode(ops, mode, self.account_of(key), answer["client_id"], answer["valid_until_commit"])
        self.seen.add(mode)
        return self.compare_transaction(answer["id"], signed, ops)

    def propose(self, group: str, *ops: Fields) -> bytes:
        self.proposals += 1
        signed = self.encode(ops, "atomic", group, f"{self.proposals:032x}", 2**40)
        self.write({"op": "propose", "transaction": signed.hex()})
        return signed

    def approve(self, *proposals: bytes) -> int:
        return self.write(*({"op": "approve", "proposal": blake3(signed).hex()} for signed in proposals), key="other")

    def compare_transaction(self, transaction: str, signed: bytes, ops: Sequence[Fields]) -> Outcome:
        receipt = formats.decode_receipt(self.fetch(f"/v1/transactions/{transaction}/receipt"))
        results, steps = formats.decode_results(receipt.results)
        fits = len(signed) + len(receipt.results) - len(results) <= 45_000
        same("the signed part", receipt.signed, signed if fits else b"")
        same("the operations with a step", [step["operation"] for step in steps],
             [number for number, op in enumerate(ops) if op["op"] in ("deploy", "call", "upgrade")])

        shown = self.get(f"/v1/transactions/{transaction}/contents")
        commit = self.get_commit(shown["commit_index"])
        for step in shown.get("trace", []):
            step.get("trap", {}).pop("text", None)
            for action in step.get("actions", []):
                if action["op"] in OMITTED_IF_EMPTY:
                    action.setdefault(OMITTED_IF_EMPTY[action["op"]], "")
        same("the leaf", receipt.leaf, pick(commit | shown, *receipt.leaf))
        same("the results in JSON", results, shown["operations"])
        same("the trace in JSON", to_json(steps), to_json(shown.get("trace", [])))

        self.seen.update(results, pick(shown, "proposal"), [] if fits else ["receipt without signed part"])
        for step in steps:
            self.note_step(ops[step["operation"]]["op"], step)
        outcome = Outcome(results, {step["operation"]: step for step in steps}, {
            number: formats.contract_id(commit["digest"], transaction, number)
            for number, op in enumerate(ops) if op["op"] == "deploy"})
        self.apply_transaction(commit["index"], ops, outcome)
        self.compare_entries(commit["index"])
        return outcome

    def note_step(self, operation: str, step: Fields) -> None:
        actions = [action["op"] for action in step.get("actions", [])]
        self.seen.update(actions, [operation if "output" in step else f"failed {operation}"])
        if actions.count("start") > 1:
            self.seen.add("nested call")
        if trap := step.get("trap"):
            self.seen.add(trap["reason"] if "function" in trap else "trap without function")

    # ---- the model ----

    def apply_transaction(self, commit: int, ops: Sequence[Fields], outcome: Outcome) -> None:
        for number, op in enumerate(ops):
            if outcome.results[number] != "ok":
                continue
            match op["op"]:
                case "code":
                    self.apply_code(bytes.fromhex(op["module"]))
                case "deploy":
                    self.apply_deploy(commit, op, outcome.deployed[number])
                case "upgrade":
                    self.apply_upgrade(commit, op, takes_effect=bool(outcome.steps[number]["actions"]))
            for action in outcome.steps.get(number, {}).get("actions", []):
                if action["op"] == "transfer":
                    self.add_balance(action["account"], -action["amount"])
                    self.add_balance(action["to"], action["amount"])
        module_bytes = sum(len(op.get("module", "")) // 2 for op in ops)
        used = sum(step["fuel_used"] for step in outcome.steps.values())
        listed_bytes = self.apply_runs(outcome) if self.settings["protocol"] == 4 else 0
        self.charge_budgets(commit, 8 * module_bytes + used - 4 * listed_bytes)

    def apply_runs(self, outcome: Outcome) -> int:
        """Returns the bytes that take nothing from the budgets. A failed step must be a trap of its only run."""
        loaded = self.model.setdefault(("BUDGETS", b"loaded"), {"bytes": 0, "codes": []})
        listed_bytes, was_emptied = 0, False
        for step in outcome.steps.values():
            for run in [step["trap"]] if "trap" in step else [one for one in step["actions"] if one["op"] == "start"]:
                size = self.model["CODE", (run["code"], 0)]["size"]
                if run["code"] in loaded["codes"]:
                    listed_bytes += 0 if was_emptied else size
                    continue
                if len(loaded["codes"]) == 32 or loaded["bytes"] + size > 1_000_000:
                    loaded.update(bytes=0, codes=[])
                    was_emptied = True
                    self.seen.add("emptied list")
                loaded["codes"].append(run["code"])
                loaded["bytes"] += size
        return listed_bytes

    def add_balance(self, account: str, amount: int) -> None:
        if ("ACCOUNT", account) in self.model:
            self.model["ACCOUNT", account]["balance"] += amount

    def apply_code(self, module: bytes) -> None:
        code = blake3(module).hex()
        for part, at in enumerate(range(0, len(module), PART_BYTES)):
            self.model["CODE", (code, part)] = {"size": len(module), "bytes": module[at:at + PART_BYTES]}
        same("the module", self.fetch(f"/v1/code/{code}"), module)

    def apply_deploy(self, commit: int, op: Fields, contract: str) -> None:
        contracts = self.model.setdefault(("CONTRACTS", None), {"count": 0})
        self.model["CONTRACTS", contracts["count"]] = {"id": contract}
        contracts["count"] += 1
        self.model["ACCOUNT", contract] = {"registered_at": commit, "balance": 0}
        self.model["CONTRACT", contract] = pick(op, "code", "owner", "notice_ms") | {
            "code_bytes": self.model["CODE", (op["code"], 0)]["size"], "upgraded_at": 0, "frozen": op["owner"] == ZEROS}

    def apply_upgrade(self, commit: int, op: Fields, takes_effect: bool) -> None:
        contract = self.model["CONTRACT", op["contract"]]
        contract.pop("upgrade", None)
        if takes_effect:
            if op.get("code", contract["code"]) != contract["code"]:
                contract["upgraded_at"] = commit
            contract.update(pick(op, "code", "owner", "notice_ms"), frozen=op.get("freeze", False))
            contract["code_bytes"] = self.model["CODE", (contract["code"], 0)]["size"]
        elif changes := pick(op, *UNCHANGED):
            contract["upgrade"] = UNCHANGED | changes | {
                "due": self.ledger_time(commit) + contract["notice_ms"],
                "input_hash": blake3(op.get("input", b"")).hex()}

    def charge_budgets(self, commit: int, fuel: int, name: bytes | None = None) -> None:
        """The only seat has all stake. The budgets of reads have a name."""
        now = 1000 * self.ledger_time(commit)
        rate = 1000 * self.settings["reads_per_second"] if name else self.settings["fuel_per_second"]
        old = self.model.get(("BUDGETS", name), {"clock": now, "commit": commit, "pool": FUEL_MAX, "seats": [FUEL_MAX]})
        clock = max(now, old["clock"] + (commit - old["commit"]) * self.settings["round_delay_us"])
        seat = old["seats"][0] + rate * clock // 10**6 - rate * old["clock"] // 10**6
        pool = min(FUEL_MAX, old["pool"] + max(0, seat - FUEL_MAX))
        self.model["BUDGETS", name] = {"clock": clock, "commit": commit, "pool": max(0, pool - fuel),
                                       "seats": [min(seat, FUEL_MAX) - max(0, fuel - pool)]}

    # ---- entries ----

    def compare_entries(self, commit: int) -> None:
        """The state has the entries of the model, and no others of their kinds."""
        wait_for(lambda: self.state.advance_to(commit))
        entries = self.state.entries
        for kind, name in entries | self.model:
            if kind != "CLOCK" and name not in self.groups:
                same(f"the entry {kind} {name!r}", entries.get((kind, name)), self.model.get((kind, name)))
                self.seen.update(f"{kind}.{field}" for field in entries[kind, name])
                if isinstance(name, tuple) and name[1] > 0:
                    self.seen.add("module of several parts")
        if ("CONTRACTS", None) in entries:
            ids = [entries["CONTRACTS", number]["id"] for number in range(entries["CONTRACTS", None]["count"])]
            for contract, shown in zip(ids, self.get("/v1/contracts?limit=100")["contracts"], strict=True):
                self.compare_contract(contract, shown)

    def compare_contract(self, contract: str, shown: Fields) -> None:
        entries = self.state.entries
        account = entries["ACCOUNT", contract]
        decoded = {name: value for name, value in entries["CONTRACT", contract].items() if value != ZEROS}
        decoded.update(id=contract, balance=account["balance"], deployed_at=account["registered_at"])
        if not decoded["upgraded_at"]:
            del decoded["upgraded_at"]
        upgrade = decoded.pop("upgrade", None)
        if upgrade and upgrade["due"] - decoded["notice_ms"] >= entries.get(("PAUSE", None), {"time": 0})["time"]:
            changed = [name for name, value in UNCHANGED.items() if upgrade[name] != value]
            decoded["upgrade"] = pick(upgrade, "input_hash", *changed) | pick(shown["upgrade"], "from_ms", "until_ms")
        same("the contract in JSON", decoded | pick(shown, "commit_index"), shown)
