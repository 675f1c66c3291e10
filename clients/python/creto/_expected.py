# SPDX-License-Identifier: Apache-2.0
"""Compares what a receipt proves with what its reader expects (docs/spec/receipts.md)."""
import time
from collections.abc import Callable
from typing import Any, Literal, TypedDict

from ._bytes import Text, demand, encode_id, little_endian, to_bytes
from ._contents import Proven, results_of


class Expected(TypedDict, total=False):
    state: Literal["final", "rejected", "present", "absent", "balance"]  # default: final or present
    id: str
    sender: str  # of a record: its writer
    key: Text | bytes
    value: Text | bytes
    owner: str  # of the record, such as a contract
    receiver: str
    amount: int  # in units: the sum of all transfers to the receiver, less those from it
    account: str  # of a balance
    age: int  # at most, in seconds


def read_state(state: str) -> str:
    demand(state in ("final", "rejected", "present", "absent", "balance"), "there is no such state")
    return state


def read_id(text: str) -> str:
    return encode_id(text).hex()


def read_key(key: Text | bytes) -> bytes:
    demand(to_bytes(key), "it is empty")
    return to_bytes(key)


def read_number(value: int) -> int:
    demand(any(little_endian(value)), "it must be 1 or more")
    return value


READERS: dict[str, Callable[[Any], object]] = {
    "state": read_state, "id": read_id, "sender": read_id, "key": read_key, "value": to_bytes,
    "owner": read_id, "receiver": read_id, "amount": read_number, "account": read_id, "age": read_number}


def read_expected(expected: Expected) -> dict[str, Any]:
    """An unknown member or None is refused: it would let any receipt pass."""
    demand(isinstance(expected, dict), "expect must be a dict")
    wanted = {}
    for name, value in expected.items():
        try:
            demand(name in READERS, f"the members are {', '.join(READERS)}")
            wanted[name] = READERS[name](value)
        except (ValueError, TypeError) as error:
            raise ValueError(f"{name} of expect: {error}") from error
    demand("value" not in wanted or "key" in wanted, "expect: value needs key")
    demand("owner" not in wanted or "key" in wanted, "expect: owner needs key")
    demand(("receiver" in wanted) == ("amount" in wanted),
           "expect: receiver and amount need each other")
    return wanted


def has_record(proven: Proven, wanted: dict[str, Any]) -> bool:
    """Of a transaction, the last operation on the key counts."""
    key, value, owner = wanted["key"], wanted.get("value"), wanted.get("owner")
    if proven["state"] == "absent":
        return to_bytes(proven["key"]) == key and value is None and owner is None
    if proven["state"] == "present":
        return (to_bytes(proven["key"]) == key and value in (None, to_bytes(proven["value"]))
                and owner in (None, proven["owner"]))
    writer = owner or wanted.get("sender")  # anybody can call a contract that writes
    has = False
    for op in proven.get("operations", []):
        if op["op"] in ("put", "delete") and to_bytes(op["key"]) == key:
            has = (op["op"] == "put" and value in (None, to_bytes(op["value"]))
                   and writer in (None, op.get("account", proven["account"])))
    return has


def paid_to(proven: Proven, wanted: dict[str, Any]) -> int:
    """An expected sender must have paid itself: anybody can call a contract that pays. What the
    receiver pays is subtracted, or the same money could go in and out many times."""
    paid = 0
    for op in proven.get("operations", []):
        if op["op"] != "transfer":
            continue
        payer = op.get("account", proven["account"])
        if op["to"] == wanted.get("receiver") and wanted.get("sender", payer) == payer:
            paid += op["amount"]
        if payer == wanted.get("receiver"):
            paid -= op["amount"]
    return max(paid, 0)


def compare(wanted: dict[str, Any], proven: Proven, extra: bytes) -> None:
    state = proven["state"]
    usual = "balance" if "account" in wanted else "final" if "id" in proven else "present"
    sender = proven["account"] if "id" in proven else proven.get("writer")
    account = proven["account"] if state == "balance" else None
    age = int(time.time() - proven["timestamp_ms"] / 1000)
    paid = paid_to(proven, wanted)
    demand(state == wanted.get("state", usual), f"its state is {state}")
    demand("id" not in wanted or wanted["id"] == proven.get("id"), "it is not about this id")
    demand(wanted.get("sender", sender) == sender, "it does not show this sender")
    demand(wanted.get("account", account) == account, "it is not about this account")
    demand("key" not in wanted or has_record(proven, wanted), "it does not show this record")
    demand(paid == wanted.get("amount", 0), f"it pays this receiver {paid} units")
    demand("key" in wanted or "receiver" in wanted or state != "final" or not any(results_of(extra)),
           "some of its operations had no effect")
    demand(age <= wanted.get("age", age), f"it is {age} s old")
