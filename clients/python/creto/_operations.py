# SPDX-License-Identifier: Apache-2.0
"""Operations in their binary form (docs/spec/transactions.md)."""
import re
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Any, Literal, NamedTuple

from ._bytes import Reader, Text, demand, encode_id, little_endian, sized, to_bytes, to_text
from ._governance import read_profile, read_settings, write_profile, write_settings
from ._tables import ACTIONS, OPERATIONS, RUNS_CODE

# As in docs/reference/json-operations.md.
Operation = Mapping[str, Any]

ALGORITHMS = ["ML-DSA-44", "ML-DSA-65", "ML-DSA-87"]
FUEL_MAX = 10_000_000  # of a transaction
# By the kind of a member: the least and the most bytes, and the size of the field that has their number.
LENGTHS = {"text": (1, 256, 2), "value": (0, 8192, 4), "data": (0, 8192, 2)}

Form = tuple[bytes, list[list[str]]]


def parse_form(row: str) -> Form:
    tag, *members = row.split()
    return bytes.fromhex(tag), [re.split("([:?])", member) for member in members]


FORMS = {op: parse_form(row) for op, row in OPERATIONS.items()}
MEMBER_NAMES = {op: {"op", *(name for name, _, _ in members)} for op, (_, members) in FORMS.items()}
FORMS_OF_ACTIONS = {op: parse_form(row) for op, row in ACTIONS.items()}


def runs_code(operation: Operation) -> bool:
    return operation.get("op") in RUNS_CODE


def changes_contract(upgrade: Operation) -> bool:
    return any(upgrade.get(name) for name in ("code", "owner", "freeze")) or "notice_ms" in upgrade


def effect_of_run(run: Operation, actions: Sequence[Operation]) -> Literal["done", "announced", "cancelled"]:
    """An upgrade has the result "ok" also if the contract stays as it is. Then it has no actions."""
    if actions:
        return "done"
    return "announced" if changes_contract(run) else "cancelled"


def numbers_of_runs(operations: Sequence[Operation]) -> list[int]:
    return [number for number, operation in enumerate(operations) if runs_code(operation)]


def actor_of(effect: Operation, sender: str) -> str:
    """Returns who has done an entry of `operations`. `sender` is the `account` of its event or receipt.

    Some operations have a member `account`, too, but there it is the one that they are about.

        is_ours = op["op"] == "transfer" and actor_of(op, event["account"]) == contract
    """
    return str(effect.get("account", sender)) if effect["op"] in ACTIONS else sender


def check_label(label: object) -> str:
    demand(isinstance(label, str) and re.fullmatch("[A-Za-z0-9_.-]{1,64}", label),
           "a name has 1 to 64 letters, digits, '_', '-' and '.'")
    return str(label)


def write_text(kind: str, text: Text | bytes) -> bytes:
    least, most, length_bytes = LENGTHS[kind]
    data = text.encode() if type(text) is str else to_bytes(text)
    if not least <= len(data) <= most:
        raise ValueError(f"it must have {least} to {most} bytes")
    return len(data).to_bytes(length_bytes, "little") + data


def write_module(module: str | bytes) -> bytes:
    return sized(bytes.fromhex(module) if isinstance(module, str) else module, 4)


def encode_algorithm(name: str) -> bytes:
    demand(name in ALGORITHMS, f"the algorithms are {ALGORITHMS}")
    return bytes([ALGORITHMS.index(name) + 1])


def read_algorithm(reader: Reader) -> str:
    number = reader.number(1)
    demand(1 <= number <= len(ALGORITHMS), "unknown algorithm")
    return ALGORITHMS[number - 1]


def write_flag(flag: bool) -> bytes:
    demand(isinstance(flag, bool), "it must be True or False")
    return bytes([flag])


def write_key(key: Mapping[str, str]) -> bytes:
    return sized(encode_algorithm(key["algorithm"]) + bytes.fromhex(key["hex"]), 2)


def read_key(reader: Reader) -> dict[str, str]:
    key = Reader(reader.sized(2))
    return {"algorithm": read_algorithm(key), "hex": key.rest.hex()}


def write_members(members: list[Mapping[str, Any]]) -> bytes:
    each = (encode_id(m["account"]) + little_endian(m.get("weight", 1), 4) for m in members)
    return sized(b"".join(sorted(each)), 2)


def read_members(reader: Reader) -> list[dict[str, Any]]:
    each = Reader(reader.sized(2))
    return [{"account": each.id(), "weight": each.number(4)} for _ in range(len(each.rest) // 36)]


class Kind(NamedTuple):
    write: Callable[[Any], bytes]
    read: Callable[[Reader], object]
    absent: bytes = bytes(2)


KINDS = {
    "id": Kind(encode_id, Reader.id, bytes(32)),
    "number": Kind(little_endian, Reader.number, bytes(8)),
    "limit": Kind(little_endian, Reader.number, b"\xff" * 8),
    "flag": Kind(write_flag, lambda r: r.number(1) == 1, bytes(1)),
    "algorithm": Kind(encode_algorithm, read_algorithm),
    "text": Kind(partial(write_text, "text"), lambda r: to_text(r.sized(2))),
    "data": Kind(partial(write_text, "data"), lambda r: to_text(r.sized(2))),
    "label": Kind(lambda label: sized(check_label(label).encode(), 2), lambda r: check_label(to_text(r.sized(2)))),
    "module": Kind(write_module, lambda r: r.sized(4).hex(), bytes(4)),
    "value": Kind(partial(write_text, "value"), lambda r: to_text(r.sized(4))),
    "hex": Kind(lambda text: sized(bytes.fromhex(text), 2), lambda r: r.sized(2).hex()),
    "evidence": Kind(lambda text: sized(bytes.fromhex(text), 4), lambda r: r.sized(4).hex()),
    "key": Kind(write_key, read_key),
    "members": Kind(write_members, read_members),
    "newcomer": Kind(write_profile, read_profile),
    "profile": Kind(lambda profile: sized(write_profile(profile), 2),
                    lambda r: read_profile(Reader(r.sized(2)))),
    "settings": Kind(lambda settings: sized(write_settings(settings), 2),
                     lambda r: read_settings(r.sized(2))),
}


def has_one_condition(check: Operation) -> bool:
    """Without a condition, the binary form of a check would mean an empty value."""
    given = [name for name in ("absent", "version", "value") if name in check]
    return given == ["value"] or (len(given) == 1 and bool(check[given[0]]))


def encode_operation(operation: Operation) -> bytes:
    op = operation.get("op", "")
    if op not in FORMS:
        raise ValueError(f"unknown operation {op!r}")
    if op == "validator-add" and "profile" not in operation:  # it stands beside the stake
        operation = {"stake": operation.get("stake"), "profile": operation}
    data, members = FORMS[op]
    if not MEMBER_NAMES[op].issuperset(operation):
        raise ValueError(f"{op} has no field {', '.join(operation.keys() - MEMBER_NAMES[op])}")
    if op == "check" and not has_one_condition(operation):
        raise ValueError("check needs one of absent, version and value")
    for name, mark, kind in members:
        try:
            if name in operation:
                data += KINDS[kind].write(operation[name])
            else:
                demand(mark == "?", "it is missing")
                data += KINDS[kind].absent
        except (ValueError, TypeError, KeyError) as error:
            raise ValueError(f"{name} of {op}: {error}") from error
    return data


def read_form(forms: dict[str, Form], reader: Reader, what: str) -> dict[str, Any]:
    op = next((op for op, (tag, _) in forms.items() if reader.continues_with(tag)), "")
    demand(op, f"unknown {what}; a newer version of this library may know it")
    tag, members = forms[op]
    reader.take(len(tag))
    operation: dict[str, object] = {"op": op}
    for name, mark, kind in members:
        if mark == "?" and reader.continues_with(KINDS[kind].absent):
            reader.take(len(KINDS[kind].absent))
        elif kind == "newcomer":
            operation |= read_profile(reader)
        else:
            operation[name] = KINDS[kind].read(reader)
    return operation


def decode_operation(reader: Reader) -> Operation:
    operation = read_form(FORMS, reader, "operation")
    if operation["op"] == "check" and not has_one_condition(operation):
        operation["value"] = ""
    return operation


def decode_action(reader: Reader) -> Operation:
    account, action = reader.id(), read_form(FORMS_OF_ACTIONS, reader, "action")
    for name, _, kind in FORMS_OF_ACTIONS[action["op"]][1]:
        if name in action and kind in LENGTHS:
            write_text(kind, action[name])  # checks its length
    return {**action, "account": account}
