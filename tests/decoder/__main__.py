# SPDX-License-Identifier: Apache-2.0
"""Makes a chain with every kind of step, action, failure and entry, for tests/e2e/second_decoder.sh.

Usage: python3 tests/decoder CRETO HOME URL
"""
import struct
import sys
from pathlib import Path

from chain import Chain, same, wait_for
from formats import ACTIONS, RESULTS, TRAPS, ZEROS, Fields
from hashing import blake3
from modules import HOST, Module, Statement

REQUIRED = {
    *RESULTS.values(), *TRAPS.values(), *ACTIONS.values(),
    "deploy", "call", "upgrade", "failed deploy", "failed call", "failed upgrade", "atomic", "independent", "proposal",
    "nested call", "trap without function", "receipt without signed part", "module of several parts",
    "ACCOUNT.balance", "CODE.bytes", "CONTRACT.code", "CONTRACT.upgrade", "CONTRACTS.count", "CONTRACTS.id",
    "BUDGETS.seats", "WRITER.writer", "WRITER.last_commit", "PAUSE.time",
    "BUDGETS.codes", "emptied list", "PAUSE.total",
}
FUEL = 200_000
DAY_MS = 86_400_000
UNKNOWN = "77" * 32
BINARY = b"\xff\0\xff"  # 255 also separates the results from the trace.
ANY_CODE = 1024  # the address of 32 zeros
QUARTER = 32768 // 4 - 106  # an output that fills a quarter of a trace, with its START
READ_INPUT: Statement = ("input", [0, 256])

CRASHES: dict[str, list[Statement]] = {
    "stack-exhausted": [f"10 {len(HOST):02x}"],  # The first function calls itself.
    "unreachable": ["00"],
    "out-of-bounds": [("output", [65536, 1])],
    "division-by-zero": ["4101 4100 6d 1a"],  # 1 / 0
    "integer-overflow": ["43 0000807f a8 1a"],  # trunc of infinity
    "invalid-conversion": ["43 0000c07f a8 1a"],  # trunc of NaN
    "bad-indirect-call": ["4100 110000"],  # of the empty element 0
    "too-many-pages": ["41c000 4000 1a"],  # memory.grow by 64
    "bad-key": [("delete", [b""])],
    "bad-name": [("emit", [b"a b", b""])],
    "too-long": [("output", [range(8193)])],
    "bad-argument": [("transfer", [0, -1])],
}
MAIN = Module(CRASHES | {
    "init": [("amount", []), ("output", [b"new"])],
    "answer": [("output", [BINARY])],
    "write": [("amount", []), ("put", [b"k", BINARY]), ("delete", [b"k"]), ("delete", [b"k"]),
              ("emit", [b"A_z-0.9", b"data"]), ("output", [b"written"])],
    "pay": [READ_INPUT, ("transfer", [0, 3])],
    "nest": [READ_INPUT, ("call", [0, ANY_CODE, b"write", 2, b"", 0, 0]), ("emit", [b"back", b""])],
    "descend": [READ_INPUT, ("call", [0, ANY_CODE, b"descend", 0, range(32, 256), 0, 0])],
    "refuse": [("fail", [BINARY * 100])],
    "quarter": [("output", [range(QUARTER)])],
    "surplus": [("output", [range(QUARTER + 1)])],
    "flood": [("emit", [b"e", range(8192)])] * 4,
})
NEXT = Module({"migrate": [("put", [b"migrated", b""])], "descend": ["00"]}, size=2 * 8192)
WIDE = Module({"descend": []}, size=8192 + 1000, pages=64)


# ---- operations ----

def store(module: Module) -> Fields:
    return {"op": "code", "module": module.binary.hex()}


def deploy(code: str, owner: str, **fields: object) -> Fields:
    return {"op": "deploy", "code": code, "owner": owner, "notice_ms": 0, "fuel": FUEL, **fields}


def call(contract: str, function: str, *ids: str, **fields: object) -> Fields:
    return {"op": "call", "contract": contract, "function": function, "input": bytes.fromhex("".join(ids)),
            "fuel": FUEL, **fields}


def upgrade(contract: str, **fields: object) -> Fields:
    return {"op": "upgrade", "contract": contract, "fuel": FUEL, **fields}


def put(key: bytes, value: bytes) -> Fields:
    return {"op": "put", "key": key, "value": value}


def give(key: bytes, account: str) -> Fields:
    return {"op": "give", "key": key, "account": account}


# ---- expected actions and steps ----

def start(caller: str, contract: str, function: str, module: Module = MAIN) -> Fields:
    return {"op": "start", "account": caller, "contract": contract, "code": module.code, "function": function}


def transfer(payer: str, to: str, amount: int) -> Fields:
    return {"op": "transfer", "account": payer, "to": to, "amount": amount}


def event(contract: str, name: str, data: bytes) -> Fields:
    return {"op": "event", "account": contract, "name": name, "data": data}


def action_bytes(action: Fields) -> int:
    fixed = {"transfer": 40, "put": 6, "delete": 2, "event": 4, "start": 66}[action["op"]]
    return 33 + fixed + sum(len(action.get(name, "")) for name in ("key", "value", "name", "data", "function"))


def ok(fuel: int = 0, *actions: Fields, output: bytes = b"") -> Fields:
    """Adds the fuel for the bytes in the trace."""
    fuel += 16 * (len(output) + sum(map(action_bytes, actions)))
    return {"result": "ok", "fuel_used": fuel, "output": output, "actions": list(actions)}


def failed(result: str, fuel: int = 0, *undone: Fields) -> Fields:
    return {"result": result, "fuel_used": ok(fuel, *undone)["fuel_used"]}


def trapped(reason: str, function: str | None, module: Module = MAIN, fuel: int = FUEL) -> Fields:
    index: Fields = {"function": module.index[function]} if function else {}
    return failed("trapped", fuel) | {"trap": {"reason": reason, "code": module.code, **index}}


def no_step(result: str = "ok") -> Fields:
    return {"result": result}


class Scenario:
    def __init__(self, chain: Chain) -> None:
        self.chain = chain
        self.me, self.other = chain.account_of("client"), chain.account_of("other")
        self.main = self.slow = self.quick = self.frozen = self.next = self.wide = self.group = ""

    def send_cases(self, *cases: tuple[Fields, Fields], mode: str = "independent") -> None:
        """Sends one transaction. A case is an operation and its expected step."""
        self.chain.send(*(op for op, _ in cases), mode=mode).expect(*(step for _, step in cases))

    def answered(self, caller: str) -> Fields:
        return ok(MAIN.fuel("answer"), start(caller, self.main, "answer"), output=BINARY)

    def change_protocol(self) -> None:
        chain = self.chain
        chain.write({"op": "register"}, key="other")
        chain.compare_entries(chain.write(put(b"old", b"1"), put(b"given", b"2"), give(b"given", self.other)))
        wait_for(lambda: chain.get("/v1/protocol")["next"]["stake"])
        last = chain.epoch_ends[chain.change_settings(protocol=3)]["commit_index"]
        chain.model["WRITER", None] = {"last_commit": last}
        chain.compare_entries(last)

    def give_records(self) -> None:
        chain = self.chain

        def expect_writer(key: bytes, writer: str, value: bytes, commit: int) -> None:
            chain.model["WRITER", key] = {"writer": writer, "version": commit, "value_hash": blake3(value).hex()}
            chain.compare_entries(commit)

        expect_writer(b"old", ZEROS, b"1", chain.write(give(b"old", self.other)))
        expect_writer(b"new", self.me, BINARY, chain.write(put(b"new", BINARY), give(b"new", self.other)))
        expect_writer(b"new", self.me, BINARY, chain.write(give(b"new", self.me), key="other"))
        chain.compare_entries(chain.write(put(b"new", b"3")))
        del chain.model["WRITER", b"new"]
        chain.compare_entries(chain.write({"op": "delete", "key": b"new"}))

    def deploy_contracts(self) -> None:
        me = self.me
        self.chain.send(store(MAIN), store(NEXT), store(WIDE)).expect(*[no_step()] * 3)
        self.chain.send(deploy(MAIN.code, me), key="other").expect(failed("not-operator"))
        outcome = self.chain.send(
            store(MAIN), deploy(MAIN.code, me, amount=1000, input=BINARY), deploy(MAIN.code, me, notice_ms=DAY_MS),
            deploy(MAIN.code, me, notice_ms=1), deploy(MAIN.code, ZEROS, notice_ms=5),
            deploy(NEXT.code, self.other), deploy(WIDE.code, me))
        self.main, self.slow, self.quick, self.frozen, self.next, self.wide = outcome.deployed.values()
        outcome.expect(
            no_step(),
            ok(MAIN.fuel("init"), start(me, self.main, "init"), transfer(me, self.main, 1000), output=b"new"),
            *(ok(MAIN.fuel("init"), start(me, contract, "init"), output=b"new")
              for contract in (self.slow, self.quick, self.frozen)),
            ok(NEXT.load_fuel, start(me, self.next, "", NEXT)),
            ok(WIDE.load_fuel, start(me, self.wide, "", WIDE)))

    def send_actions(self) -> None:
        me, main, callee = self.me, self.main, self.slow
        key = f"{callee}/k".encode()
        writes: list[Fields] = [put(key, BINARY) | {"account": callee}, {"op": "delete", "key": key, "account": callee},
                                event(callee, "A_z-0.9", b"data")]
        write_fuel = MAIN.fuel("write") + len(BINARY)
        self.send_cases(
            (call(callee, "write", amount=7, code=MAIN.code),
             ok(write_fuel, start(me, callee, "write"), transfer(me, callee, 7), *writes, output=b"written")),
            (put(b"between", b"steps"), no_step()),
            *((call(main, "pay", to), ok(MAIN.fuel("pay") + 32, start(me, main, "pay"), transfer(main, to, 3)))
              for to in (self.other, callee, main)),
            (call(main, "nest", callee),
             ok(MAIN.fuel("nest") + 32 + write_fuel + len(b"written"), start(me, main, "nest"),
                start(main, callee, "write"), transfer(main, callee, 2), *writes, event(main, "back", b""))),
            mode="atomic")

    def fail_operations(self) -> None:
        me, main = self.me, self.main
        payment, exact = transfer(me, main, 1), self.answered(me)["fuel_used"]
        self.send_cases(
            ({"op": "code", "module": "0061736d"}, no_step("bad-module")),
            (deploy(UNKNOWN, me), failed("no-such-code")),
            (deploy(MAIN.code, UNKNOWN), failed("unknown-receiver")),
            (deploy(MAIN.code, main), failed("is-contract")),
            (deploy(NEXT.code, me, amount=1), failed("not-payable", NEXT.load_fuel, start(me, UNKNOWN, ""), payment)),
            (call(UNKNOWN, "answer"), failed("no-such-contract")),
            (call(main, "answer", code=NEXT.code), failed("other-code")),
            (call(main, "init"), failed("no-such-function", MAIN.load_fuel)),
            (call(main, "answer", amount=2**62),
             failed("overdraft", MAIN.load_fuel, start(me, main, "answer"), payment)),
            (call(main, "answer", amount=1),
             failed("not-payable", MAIN.fuel("answer"), start(me, main, "answer"), payment)),
            (call(main, "pay", UNKNOWN),
             failed("unknown-receiver", MAIN.fuel("pay") + 32, start(me, main, "pay"), payment)),
            (call(main, "refuse"), failed("contract-failed", MAIN.fuel("refuse"), start(me, main, "refuse"))
             | {"message": (BINARY * 100)[:256]}),
            (call(main, "answer", fuel=exact), self.answered(me)),
            (call(main, "answer", fuel=exact - 1), failed("out-of-fuel", exact - 1)),
            (upgrade(self.frozen, notice_ms=1), failed("frozen")),
            (upgrade(self.next, notice_ms=1), failed("not-owner")))

    def trap_operations(self) -> None:
        main = self.main
        self.send_cases(
            *((call(main, reason), trapped(reason, reason)) for reason in CRASHES),
            (call(main, "flood", fuel=600_000), trapped("too-many-actions", "flood", fuel=600_000)),
            (call(main, "descend", main), trapped("reentry", "descend")),
            (call(main, "descend", self.slow, self.quick, self.frozen, self.next), trapped("too-deep", "descend")),
            (call(main, "descend", self.next), trapped("unreachable", "descend", NEXT)),
            (call(main, "descend", self.wide), trapped("too-many-pages", None, WIDE)))

    def abort_operations(self) -> None:
        answer = call(self.main, "answer")
        self.send_cases(
            (answer, failed("aborted", self.answered(self.me)["fuel_used"])),
            (call(self.main, "unreachable"), trapped("unreachable", "unreachable")),
            (answer, failed("aborted")),
            (store(MAIN), no_step("aborted")),
            mode="atomic")
        self.send_cases((store(MAIN), no_step("aborted")), *[(answer, failed("aborted"))] * 31,
                        (answer, failed("too-many")), (answer, failed("aborted")))

    def fill_trace(self) -> None:
        """Actions and outputs are one byte too long, and then just fit. After that not even a START does."""
        main = self.main
        quarter = call(main, "quarter"), ok(MAIN.fuel("quarter"), start(self.me, main, "quarter"),
                                            output=bytes(QUARTER))
        too_many = trapped("too-many-actions", None)
        self.send_cases(*[quarter] * 3, (call(main, "surplus"), too_many), quarter, (call(main, "answer"), too_many))

    def fill_receipt(self) -> None:
        """The signed part just fits, and then is one byte too long."""
        step = self.answered(self.me)
        trace_bytes = 10 + len(BINARY) + action_bytes(step["actions"][0])
        ops = [call(self.main, "answer"), *[put(b"filler", b"x" * 8192)] * 5]
        room = 45_000 - 1 - trace_bytes - len(self.chain.encode([*ops, put(b"filler", b"")], "atomic", ZEROS, "", 0))
        for size in room, room + 1:
            self.chain.send(*ops, put(b"filler", b"x" * size)).expect(step, *[no_step()] * 6)

    def upgrade_contracts(self) -> None:
        chain, me, quick = self.chain, self.me, self.quick
        everything = upgrade(self.slow, code=NEXT.code, owner=self.other, notice_ms=9, freeze=True, input=BINARY)
        migration = upgrade(quick, code=NEXT.code, notice_ms=0)
        self.send_cases((everything, ok()), (everything, failed("too-early")), (migration, ok()))
        due = chain.model["CONTRACT", quick]["upgrade"]["due"]
        wait_for(lambda: chain.ledger_time(chain.get("/v1/node/status")["commit_index"]) >= due)
        self.send_cases(
            (upgrade(self.slow), ok()),
            (migration, ok(NEXT.fuel("migrate"), start(me, quick, "migrate", NEXT),
                           put(f"{quick}/migrated".encode(), b"") | {"account": quick})),
            (upgrade(quick, code=NEXT.code), ok(NEXT.load_fuel, start(me, quick, "", NEXT))),
            (upgrade(quick, code=MAIN.code), ok(MAIN.load_fuel, start(me, quick, ""))),
            (upgrade(quick, owner=self.other, freeze=True), ok(MAIN.load_fuel, start(me, quick, ""))))
        self.send_cases((upgrade(self.slow, owner=me), ok()))

    def execute_proposal(self) -> None:
        chain, members = self.chain, sorted([self.me, self.other])
        rule = struct.pack("<QH", 2, 2) + b"".join(struct.pack("<32sI", bytes.fromhex(one), 1) for one in members)
        self.group = blake3(b"CRGRP1\0" + bytes(16) + rule).hex()
        chain.groups.add(self.group)
        chain.write({"op": "group", "salt": "00" * 16, "threshold": 2,
                    "members": [{"account": one} for one in members]})
        chain.change_settings(deployers=0)
        ops = call(self.main, "answer"), deploy(MAIN.code, self.group)
        signed = chain.propose(self.group, *ops)
        chain.approve(signed)
        outcome = chain.compare_transaction(blake3(signed).hex(), signed, ops)
        outcome.expect(self.answered(self.group),
                       ok(MAIN.fuel("init"), start(self.group, outcome.deployed[1], "init"), output=b"new"))

    def pause_and_overdraw(self) -> None:
        """Proposals overdraw the budget, because a call would wait in the mempool."""
        chain, fuel = self.chain, 7_000_000
        crashes = [chain.propose(self.group, call(self.main, "unreachable", fuel=fuel)) for _ in range(4)]
        chain.change_settings(fuel_per_second=0)
        epoch = chain.change_settings(fuel_per_second=77)
        chain.model["PAUSE", None] = chain.state.entries["CLOCK", epoch]
        chain.compare_entries(chain.state.commit)
        self.send_cases((upgrade(self.slow, owner=self.me), ok()))  # The pause has ended the same announcement.
        commit = chain.approve(*crashes)
        # After three the seat is below 0. A commit that closes an epoch has reached its own limit after two.
        is_closing = chain.epoch_of(commit + 1) > chain.epoch_of(commit)
        chain.charge_budgets(commit, (2 if is_closing else 3) * fuel)
        chain.compare_entries(commit)

    def pause_in_protocol_4(self) -> None:
        chain, entries = self.chain, self.chain.state.entries
        wait_for(lambda: chain.get("/v1/protocol")["next"]["stake"])
        chain.change_settings(protocol=4)
        before, last = chain.change_settings(fuel_per_second=0), chain.change_settings(fuel_per_second=10**9)
        chain.model["PAUSE", None] = entries["CLOCK", last]
        chain.model["PAUSE", b"total"] = {"total": entries["CLOCK", last]["time"] - entries["CLOCK", before]["time"]}
        chain.compare_entries(chain.state.commit)

    def list_modules(self) -> None:
        """A failure lists the first module, and the 33rd empties the list."""
        answer = call(self.main, "answer")
        self.send_cases((call(self.main, "unreachable"), trapped("unreachable", "unreachable")))
        modules = [Module({f"f{number}": []}) for number in range(32)]
        self.chain.send(*map(store, modules))
        for half in modules[:16], modules[16:]:
            self.chain.send(answer, *(deploy(module.code, self.me) for module in half), answer, answer)

    def limit_reads(self) -> None:
        chain = self.chain
        chain.change_settings(reads_per_second=100)
        for count in 200, 1, 7:
            commit = chain.write(*({"op": "put", "key": f"read/{number}", "value": "x"} for number in range(count)))
            chain.charge_budgets(commit, 1000 * (4 + count), b"reads")
            chain.compare_entries(commit)


def main() -> None:
    creto, home, url = sys.argv[1:]
    scenario = Scenario(Chain(creto, Path(home), url))
    scenario.change_protocol()
    scenario.give_records()
    scenario.deploy_contracts()
    scenario.send_actions()
    scenario.fail_operations()
    scenario.trap_operations()
    scenario.abort_operations()
    scenario.fill_trace()
    scenario.fill_receipt()
    scenario.upgrade_contracts()
    scenario.execute_proposal()
    scenario.pause_and_overdraw()
    scenario.pause_in_protocol_4()
    scenario.list_modules()
    scenario.limit_reads()
    same("the kinds that were never seen", sorted(REQUIRED - scenario.chain.seen), [])


if __name__ == "__main__":
    main()
