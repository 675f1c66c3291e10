# SPDX-License-Identifier: Apache-2.0
import builtins
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ._bytes import Reader, demand, digest, encode_id, little_endian, sized
from ._key import Key
from ._operations import Operation, decode_operation, encode_algorithm, encode_operation

TAG = b"CTX1\1\0"


@dataclass(frozen=True)
class Transaction:
    """Store `bytes` before they are sent. Sending the same bytes again is always safe."""

    id: str
    account: str
    valid_until_commit: int
    operations: list[Operation]
    bytes: builtins.bytes = field(repr=False)

    @staticmethod
    def sign(key: Key, operations: Sequence[Operation], *, genesis_id: str, valid_until: int,
             account: str | None = None, client_id: str | None = None,
             independent: bool = False) -> "Transaction":
        """Needs no network. `valid_until` is the last commit that may execute it. `account` is
        needed if that has changed its key. `client_id` tells equal transactions apart."""
        demand(isinstance(operations, Sequence) and 1 <= len(operations) <= 1024,
               "a transaction has a list of 1 to 1,024 operations")
        own = {"algorithm": key.algorithm, "key": key.public_key.hex()}
        data = encode_signed_part({
            "chain": encode_id(genesis_id)[:8].hex(),
            "account": key.account if account is None else account,
            "client_id": os.urandom(16).hex() if client_id is None else client_id,
            "valid_until_commit": valid_until,
            "mode": "independent" if independent else "atomic",
            "operations": [{**own, **op} if op.get("op") == "register" else op for op in operations]})
        data += encode_algorithm(key.algorithm) + sized(key.sign(digest(data), "creto/tx/1"), 2)
        demand(len(data) <= 256 * 1024, "a transaction has at most 256 KiB")
        return Transaction.decode(data)

    @staticmethod
    def decode(data: builtins.bytes) -> "Transaction":
        """For stored bytes. It does not verify the signature."""
        transaction, signature = decode_signed_part(bytes(data))
        length = {1: 2420, 2: 3309, 3: 4627}.get(signature.number(1))
        demand(len(signature.sized(2)) == length and not signature.rest,
               "the signature is malformed")
        return transaction


def encode_signed_part(form: Mapping[str, Any]) -> bytes:
    """`form` is a transaction as the routes of a node show it (docs/reference/json-operations.md)."""
    return b"".join([
        TAG, little_endian(int(form["mode"] == "independent"), 2), encode_id(form["chain"], 8),
        encode_id(form["account"]), encode_id(form["client_id"], 16),
        little_endian(form["valid_until_commit"]), little_endian(len(form["operations"]), 2),
        *map(encode_operation, form["operations"])])


def decode_signed_part(data: bytes) -> tuple[Transaction, Reader]:
    reader = Reader(data)
    demand(reader.take(len(TAG)) == TAG, "it is not a transaction")
    _flags, _chain, account, _client_id = map(reader.take, (2, 8, 32, 16))
    valid_until = reader.number()
    operations = [decode_operation(reader) for _ in range(reader.number(2))]
    signed = data[:len(data) - len(reader.rest)]
    return Transaction(digest(signed).hex(), account.hex(), valid_until, operations, data), reader
