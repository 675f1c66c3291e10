# SPDX-License-Identifier: Apache-2.0
"""What operations would do to a sealed collection, if there were one (docs/spec/sealed-guard.md)."""
from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple

from ._bytes import Text, to_bytes
from ._operations import Operation
from ._transaction import decode_signed_part

NAME_BYTES_MAX, LINK_BYTES = 100, 64
HEAD_START, CIPHERTEXT_START = b"CSH1", b"age-encryption.org/v1\n"
MALFORMED = ValueError, TypeError, KeyError  # the encoder or the node refuses such an operation, and says why
Kind = Literal["plain", "ciphertext", "head", "link"]


class Hazard(NamedTuple):
    label: str
    name: bytes
    accounts: tuple[str, ...]  # the sender, and the groups for which it proposes
    number: int  # of the operation in the outermost transaction
    key: bytes = b""  # that gets a plain value
    receiver: str = ""  # the account that is given a grant
    sealed_for: bytes = b""  # the shorter name for which the value is sealed
    is_lone_head: bool = False  # the transaction only puts a head


def names_of(key: bytes) -> Iterator[bytes]:
    """The collections that a key could belong to, the shortest name first."""
    at = 0
    while (at := key.find(b"/", at + 1, NAME_BYTES_MAX + 1)) > 0:
        yield key[:at]


def kind_of(key: bytes, given: Text | bytes) -> Kind:
    value = given.encode("utf-8", "replace") if isinstance(given, str) else to_bytes(given)
    if value.startswith(CIPHERTEXT_START):
        return "ciphertext"
    if key.endswith(b"/.seal") and value.startswith(HEAD_START):
        return "head"
    return "link" if len(value) == LINK_BYTES and b"/.former/" in key else "plain"


class Accesses:
    """The operations of one transaction on records, and its proposals."""

    def __init__(self, operations: Sequence[Operation]) -> None:
        self._operations = operations
        self._records: list[tuple[int, bytes, Kind | None]] = []
        self._proposals: list[tuple[int, str, Accesses]] = []
        for number, op in enumerate(operations):
            try:
                if op["op"] in ("put", "check", "delete", "give"):
                    key, value = to_bytes(op["key"]), op.get("value")
                    self._records.append((number, key, None if value is None else kind_of(key, value)))
                elif op["op"] == "propose":
                    inner, _ = decode_signed_part(bytes.fromhex(op["transaction"]))
                    self._proposals.append((number, inner.account, Accesses(inner.operations)))
            except MALFORMED:
                continue
        self._checks = self._by_key("check")

    def _by_key(self, op: str) -> dict[bytes, Operation]:
        return {key: self._operations[n] for n, key, _ in self._records if self._operations[n]["op"] == op}

    def _changes_readers(self, name: bytes) -> bool:
        if not (check := self._checks.get(name + b"/.seal")):
            return False
        return bool(check.get("absent")) or any(key.startswith(name + b"/.former/") for key in self._by_key("put"))

    def _narrow(self, damage: Hazard, key: bytes, kind: Kind | None) -> Hazard | None:
        """What remains of a suspected damage, for an operation without a plain value."""
        op, rest = self._operations[damage.number], key[len(damage.name):]
        if op["op"] == "give" and rest.startswith(b"/.grant/"):
            return damage._replace(receiver=str(op.get("account")).lower())
        if op["op"] in ("give", "delete"):
            return damage if rest == b"/.seal" or rest.startswith((b"/.former/", b"/.grant/")) else None
        if op["op"] == "check":
            return None
        if rest == b"/.seal" and not (kind == "head" and self._changes_readers(damage.name)):
            return damage._replace(is_lone_head=kind == "head" and len(self._operations) == 1)
        checked = [name for name in names_of(key) if name + b"/.seal" in self._checks]
        if kind == "ciphertext" and checked and len(checked[-1]) < len(damage.name):
            return damage._replace(label="wrong-collection", sealed_for=checked[-1])
        return None

    def hazards(self, accounts: tuple[str, ...]) -> Iterator[Hazard]:
        for number, key, kind in self._records:
            for name in names_of(key):
                if kind == "plain":
                    yield Hazard("not-sealed", name, accounts, number, key)
                elif hazard := self._narrow(Hazard("damages-collection", name, accounts, number), key, kind):
                    yield hazard
        for number, group, inner in self._proposals:
            yield from (each._replace(number=number) for each in inner.hazards((*accounts, group)))


def find_hazards(operations: Sequence[Operation], *accounts: str, once: Text | bytes | None = None) -> list[Hazard]:
    if once:
        operations = [*operations, {"op": "put", "key": once, "value": ""}]
    return list(Accesses(operations).hazards(accounts))
