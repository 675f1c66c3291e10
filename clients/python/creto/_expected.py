# SPDX-License-Identifier: Apache-2.0
"""Compares what a receipt proves with what its reader expects (docs/spec/receipts.md)."""
import time
from collections.abc import Callable
from typing import Any, Literal, TypedDict

from ._bytes import Text, demand, encode_id, little_endian, to_bytes
from ._contents import Proven, results_of
from ._event_data import has_data

# Anybody can deploy the same code, or emit the same event.
NEEDS = {"value": "key", "code": "contract", "function": "contract", "event": "contract", "data": "event"}


class Expected(TypedDict, total=False):
    state: Literal["final", "rejected", "present", "absent", "balance", "contract"]  # default: final or present
    id: str
    sender: str  # of a record: its writer
    key: Text | bytes
    value: Text | bytes
    owner: str  # of the record, such as a contract; or of the contract
    receiver: str
    amount: int  # in units: the sum of all transfers to the receiver, less those from it
    account: str  # of a balance
    age: int  # at most, in seconds
    contract: str  # it has run; or, with the state "contract", the receipt is about it
    code: str
    function: str
    event: str
    data: Text | bytes  # of that event; of a JSON object, some members are enough
    notice: int  # the contract cannot change within so many seconds


def read_state(state: str) -> str:
    demand(state in ("final", "rejected", "present", "absent", "balance", "contract"), "there is no such state")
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
    "owner": read_id, "receiver": read_id, "amount": read_number, "account": read_id, "age": read_number,
    "contract": read_id, "code": read_id, "function": read_key, "event": read_key, "data": to_bytes,
    "notice": read_number}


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
    for name, needed in NEEDS.items():
        demand(name not in wanted or needed in wanted, f"expect: {name} needs {needed}")
    is_of_contract = wanted.get("state") == "contract"
    demand(not is_of_contract or "contract" in wanted, "expect: this state needs contract")
    demand("notice" not in wanted or is_of_contract, "expect: notice needs the state contract")
    demand("owner" not in wanted or "key" in wanted or is_of_contract, "expect: owner needs key")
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


def has_run(proven: Proven, wanted: dict[str, Any]) -> bool:
    """No contract runs within itself, so its events belong to its last start."""
    is_running = False
    for op in proven.get("operations", []):
        if op["op"] == "start" and op["contract"] == wanted["contract"]:
            start = {"code": op["code"], "sender": op["account"], "function": to_bytes(op.get("function", ""))}
            is_running = all(wanted.get(name, value) == value for name, value in start.items())
        if is_running and "event" not in wanted:
            return True
        if is_running and op["op"] == "event" and op["account"] == wanted["contract"]:
            data = to_bytes(op.get("data", ""))
            if to_bytes(op["name"]) == wanted["event"] and has_data(data, wanted.get("data", data)):
                return True
    return False


def compare_contract(wanted: dict[str, Any], proven: Proven) -> None:
    if proven["state"] != "contract" or "function" in wanted or "event" in wanted:
        ending = " with this event" if "event" in wanted else ""
        demand(has_run(proven, wanted), "it does not show such a call" + ending)
        return
    demand(wanted["contract"] == proven["contract"], "it is not about this contract")
    demand(wanted.get("code") in (None, proven["code"]), "the contract has other code")
    demand(wanted.get("owner") in (None, proven.get("owner")), "the contract does not have this owner")
    if "notice" in wanted and not proven["frozen"]:
        demand("upgrade" not in proven, "an upgrade was announced")
        demand(proven["notice_ms"] >= 1000 * wanted["notice"], "the notice is shorter")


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
    if "contract" in wanted:
        compare_contract(wanted, proven)
    demand(wanted.keys() & {"key", "receiver", "contract"} or state != "final" or not any(results_of(extra)),
           "some of its operations had no effect")
    demand(age <= wanted.get("age", age), f"it is {age} s old")
