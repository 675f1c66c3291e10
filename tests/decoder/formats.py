# SPDX-License-Identifier: Apache-2.0
"""The bytes of docs/spec/contracts.md: operations, traces and entries.

This is written from the specification alone. If it disagrees with the node, correct the specification first, and
then follow its text. Values have the names of docs/reference/http-contracts.md; ids are hexadecimal.
"""
import base64
import re
import struct
from dataclasses import dataclass
from typing import Any

from hashing import blake3

Fields = dict[str, Any]
Name = tuple[str, str | bytes | int | tuple[str, int] | None]  # the kind of an entry, and its decoded name

ZEROS = "00" * 32
SAME_NOTICE = 2**64 - 1
NO_FUNCTION = 2**32 - 1
FUEL_MAX = 10_000_000
PART_BYTES = 8192
RESULTS = {
    0: "ok", 8: "overdraft", 9: "unknown-receiver", 11: "not-owner", 15: "aborted", 20: "not-operator", 36: "too-many",
    71: "too-early", 80: "bad-module", 81: "no-such-code", 82: "no-such-contract", 83: "no-such-function",
    84: "other-code", 85: "contract-failed", 86: "trapped", 87: "out-of-fuel", 89: "is-contract", 90: "frozen",
    91: "not-payable",
}
TRAPS = {  # 23, write-in-query, is in no trace.
    1: "unreachable", 2: "out-of-bounds", 3: "division-by-zero", 4: "integer-overflow", 5: "invalid-conversion",
    6: "bad-indirect-call", 7: "stack-exhausted", 8: "too-many-pages", 16: "bad-key", 17: "bad-name", 18: "too-long",
    19: "bad-argument", 20: "too-many-actions", 21: "too-deep", 22: "reentry",
}
ACTIONS = {2: "transfer", 3: "put", 4: "delete", 128: "event", 129: "start"}
KINDS = {31: "CLOCK", 40: "CODE", 41: "CONTRACT", 42: "CONTRACTS", 43: "BUDGETS", 44: "WRITER", 45: "PAUSE"}


class Malformed(Exception):
    pass


def require(condition: object, rule: str) -> None:
    if not condition:
        raise Malformed(rule)


class Reader:
    def __init__(self, data: bytes) -> None:
        self.rest = data

    def take(self, count: int) -> bytes:
        require(0 <= count <= len(self.rest), "a field lies within the bytes")
        taken, self.rest = self.rest[:count], self.rest[count:]
        return taken

    def number(self, width: int, least: int = 0, most: int = 2**64 - 1) -> int:
        value = int.from_bytes(self.take(width), "little", signed=least < 0)
        require(least <= value <= most, f"{value} is from {least} to {most}")
        return value

    def sized(self, width: int, least: int = 0, most: int = 8192) -> bytes:
        return self.take(self.number(width, least, most))

    def id(self) -> str:
        return self.take(32).hex()

    def flag(self) -> bool:
        return bool(self.number(1, most=1))

    def label(self, least: int) -> str:
        text = self.sized(2, least, 64)
        require(re.fullmatch(rb"[\w.-]*", text), "a label has letters, digits, _, - and .")
        return text.decode()

    def choice(self, names: dict[int, str]) -> str:
        code = self.number(1)
        require(code in names, f"{code} is one of {names}")
        return names[code]

    def end(self) -> None:
        require(not self.rest, "no bytes are left over")


# ---- operations ----

def encode_operation(op: Fields) -> bytes:
    def ids(*names: str) -> bytes:
        return b"".join(bytes.fromhex(op.get(name, ZEROS)) for name in names)

    def u64(name: str, default: int = 0) -> bytes:
        return struct.pack("<Q", op.get(name, default))

    def sized(width: int, data: bytes) -> bytes:
        return len(data).to_bytes(width, "little") + data

    run = u64("fuel") + sized(2, op.get("input", b""))
    match op["op"]:
        case "put":
            return bytes([3]) + sized(2, op["key"]) + sized(4, op["value"])
        case "code":
            return bytes([64]) + sized(4, bytes.fromhex(op["module"]))
        case "deploy":
            return bytes([65]) + ids("code", "owner") + u64("notice_ms") + u64("amount") + run
        case "call":
            return bytes([66]) + ids("contract", "code") + sized(2, op["function"].encode()) + u64("amount") + run
        case "upgrade":
            freeze = bytes([op.get("freeze", False)])
            return bytes([67]) + ids("contract", "code", "owner") + u64("notice_ms", SAME_NOTICE) + freeze + run
    raise ValueError(op["op"])


def contract_id(commit_digest: str, transaction: str, operation: int) -> str:
    return blake3(b"CRCON1\0" + bytes.fromhex(commit_digest + transaction) + struct.pack("<H", operation)).hex()


# ---- traces ----

def decode_action(reader: Reader) -> Fields:
    action: Fields = {"account": reader.id(), "op": reader.choice(ACTIONS)}
    match action["op"]:
        case "transfer":
            action.update(to=reader.id(), amount=reader.number(8, most=2**63 - 1))
        case "put":
            action.update(key=reader.sized(2, 66, 256), value=reader.sized(4))
        case "delete":
            action.update(key=reader.sized(2, 66, 256))
        case "event":
            action.update(name=reader.label(1), data=reader.sized(2))
        case "start":
            action.update(contract=reader.id(), code=reader.id(), function=reader.label(0))
    if "key" in action:
        require(action["key"].startswith(f"{action['account']}/".encode()), "a contract writes its own records")
    return action


def decode_trap(output: bytes) -> Fields:
    reader = Reader(output)
    trap = {"reason": reader.choice(TRAPS), "function": reader.number(4), "code": reader.id()}
    reader.end()
    if trap["function"] == NO_FUNCTION:
        del trap["function"]
    return trap


def decode_step(reader: Reader, results: list[str]) -> Fields:
    step: Fields = {"operation": reader.number(2, most=len(results) - 1), "fuel_used": reader.number(4, most=FUEL_MAX)}
    output = reader.sized(2)
    actions = [decode_action(reader) for _ in range(reader.number(2, most=256))]
    result = results[step["operation"]]
    require(result == "ok" or not actions, "a step that has failed has no actions")
    match result:
        case "ok":
            require(not actions or actions[0]["op"] == "start", "the first action is START")
            step.update(output=output, actions=actions)
        case "contract-failed":
            require(len(output) <= 256, "a message has at most 256 bytes")
            step.update(message=output)
        case "trapped":
            step.update(trap=decode_trap(output))
        case _:
            require(not output, f"{result} has no output")
    return step


def decode_results(data: bytes) -> tuple[list[str], list[Fields]]:
    """Returns the result of each operation, and the steps."""
    codes, separator, trace = data.partition(b"\xff")
    require(trace or not separator, "a trace has a step")
    reader = Reader(codes + trace)
    results = [reader.choice(RESULTS) for _ in codes]
    steps = []
    while reader.rest:
        steps.append(decode_step(reader, results))
    numbers = [step["operation"] for step in steps]
    require(numbers == sorted(set(numbers)), "steps ascend by operation")
    return results, steps


@dataclass
class Receipt:
    leaf: Fields
    results: bytes
    signed: bytes


def decode_receipt(text: bytes) -> Receipt:
    """Decodes the line `extra` of a transaction's receipt (docs/spec/receipts.md). It verifies no signature."""
    reader = Reader(base64.b64decode(text.splitlines()[1].removeprefix(b"extra "), validate=True))
    require(reader.number(1) == 1, "the leaf is of a transaction")
    leaf = {"commit_index": reader.number(8), "position": reader.number(4), "timestamp_ms": reader.number(8),
            "id": reader.id(), "result": reader.choice(RESULTS)}
    digest, results = reader.take(32), reader.sized(2, most=65535)
    require(blake3(results) == digest, "the leaf has the hash of results and trace")
    return Receipt(leaf, results, reader.rest)


# ---- entries ----

def decode_contract(body: Reader) -> Fields:
    contract = {"code": body.id(), "code_bytes": body.number(4), "upgraded_at": body.number(8), "owner": body.id(),
                "notice_ms": body.number(8), "frozen": body.flag()}
    if due := body.number(8):
        contract["upgrade"] = {"due": due, "code": body.id(), "owner": body.id(), "notice_ms": body.number(8),
                               "freeze": body.flag(), "input_hash": body.id()}
    return contract


def decode_named(kind: str, name: Reader, body: Reader) -> tuple[Name, Fields]:
    match kind:
        case "CODE":
            code, part, size = name.id(), name.number(1), body.number(4, most=250_000)
            require(part * PART_BYTES < size, "no part is empty")
            return (kind, (code, part)), {"size": size, "bytes": body.take(min(PART_BYTES, size - part * PART_BYTES))}
        case "CONTRACT":
            return (kind, name.id()), decode_contract(body)
        case "CONTRACTS" if name.rest:
            return (kind, name.number(8)), {"id": body.id()}
        case "CONTRACTS":
            return (kind, None), {"count": body.number(8, least=1)}
        case "BUDGETS" if name.rest == b"loaded":
            return (kind, name.take(6)), {"bytes": body.number(4, most=1_000_000),
                                          "codes": [body.id() for _ in range(body.number(1, 1, 32))]}
        case "BUDGETS":
            return (kind, name.take(5) if name.rest == b"reads" else None), {
                "clock": body.number(8), "commit": body.number(8), "pool": body.number(8, most=FUEL_MAX),
                "seats": [body.number(8, -2**63, FUEL_MAX) for _ in range(body.number(2, 1, 128))]}
        case "WRITER" if name.rest:
            return (kind, name.take(len(name.rest))), {
                "writer": body.id(), "version": body.number(8), "value_hash": body.id()}
        case "WRITER":
            return (kind, None), {"last_commit": body.number(8)}
        case "PAUSE" if name.rest == b"total":
            return (kind, name.take(5)), {"total": body.number(8)}
        case "PAUSE":
            return (kind, None), {"time": body.number(8)}
        case "CLOCK":
            return (kind, name.number(8)), {"time": body.number(8)}
    raise ValueError(kind)


def decode_entry(key: bytes, entry: bytes) -> tuple[Name, Fields] | None:
    """Decodes the KINDS, and accounts without a key. Returns None for the other entries of protocol 2."""
    body = Reader(entry)
    kind, version = body.number(1, 1, max(KINDS)), body.number(1)
    if kind in KINDS:
        require(version == 1, "the version is 1")
        name = body.sized(2, most=256)
        name_reader = Reader(name)
        decoded = decode_named(KINDS[kind], name_reader, body)
        name_reader.end()
    elif kind == 1 and body.number(1) == 0:
        require(version == 2, "an account without a key has version 2")
        account = {"registered_at": body.number(8), "balance": body.number(8)}
        name = body.take(32)
        decoded = ("ACCOUNT", name.hex()), account
    else:
        return None
    body.end()
    require(key == blake3(b"CEK1" + bytes([kind]) + name), "the key is the hash of kind and name")
    return decoded
