# SPDX-License-Identifier: Apache-2.0
import builtins
import os
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ._bytes import Reader, Text, demand, digest, encode_id, little_endian, sized, to_bytes, to_text
from ._errors import warn
from ._key import Signer
from ._operations import FUEL_MAX, Operation, decode_operation, encode_algorithm, encode_operation, runs_code

TAG = b"CTX1\1\0"
HEAD_BYTES, TX_BYTES_MAX, OPERATIONS_MAX = 74, 256 << 10, 1024
SIGNATURE_BYTES = {1: 2420, 2: 3309, 3: 4627}  # by the number of the algorithm
COUNT_OF_OPERATIONS = "a transaction has a list of 1 to 1,024 operations, of which `once` takes two"


@dataclass(frozen=True)
class Transaction:
    """Store `bytes` before they are sent. Sending the same bytes again is always safe."""

    id: str
    account: str
    valid_until_commit: int
    operations: list[Operation]
    bytes: builtins.bytes = field(repr=False)

    @property
    def independent(self) -> bool:
        """Whether each operation has its own result."""
        return bool(self.bytes[len(TAG)] & 1)

    @property
    def proposal_id(self) -> str | None:
        """The id of the first proposal that it makes, if any."""
        return next((digest(bytes.fromhex(op["transaction"])).hex()
                     for op in self.operations if op["op"] == "propose"), None)

    @staticmethod
    def sign(key: Signer, operations: Sequence[Operation], *, genesis_id: str, valid_until: int,
             account: str | None = None, client_id: str | None = None, independent: bool = False,
             once: Text | builtins.bytes | None = None) -> "Transaction":
        """Returns a transaction that `key` has signed for the chain `genesis_id`. It needs no network.

        operations: as in JSON; keys and values may be bytes.
        valid_until: the last commit that may execute it.
        account: the sender; needed if that has changed its key.
        client_id: 32 hexadecimal digits that tell equal transactions apart. Default: random ones.
        independent: each operation has its own result. Default: all take effect, or none.
        once: the key of a record. The transaction writes it, and is rejected with "check-failed" if it
            exists. So of all transactions with this key, only one takes effect.

        Raises ValueError for a wrong operation. Warns of two puts of one key with different values.
        """
        demand(isinstance(operations, Sequence), COUNT_OF_OPERATIONS)
        own = {"algorithm": key.algorithm, "key": key.public_key.hex()}
        data = build_signed_part([{**own, **op} if op.get("op") == "register" else op for op in operations],
                                 genesis_id, valid_until, key.account if account is None else account,
                                 client_id, independent, once)
        return Transaction.decode(add_signature(key, data))

    @staticmethod
    def decode(data: builtins.bytes) -> "Transaction":
        """For stored bytes. It does not verify the signature."""
        transaction, signature = decode_signed_part(bytes(data))
        length = SIGNATURE_BYTES.get(signature.number(1))
        demand(len(signature.sized(2)) == length and not signature.rest,
               "the signature is malformed")
        return transaction


def overhead_of(algorithm: str) -> int:
    """The bytes of a transaction besides its operations."""
    return HEAD_BYTES + 3 + SIGNATURE_BYTES[encode_algorithm(algorithm)[0]]


def add_signature(key: Signer, signed_part: bytes) -> bytes:
    algorithm, signature = encode_algorithm(key.algorithm), key.sign(digest(signed_part), "creto/tx/1")
    demand(len(signature) == SIGNATURE_BYTES[algorithm[0]], "the signature is malformed")
    data = signed_part + algorithm + sized(signature, 2)
    demand(len(data) <= TX_BYTES_MAX, "a transaction has at most 256 KiB")
    return data


def sign_encoded(key: Signer, operations: list[Operation], encoded: bytes, genesis_id: str, valid_until: int,
                 account: str) -> Transaction:
    """For independent operations whose binary form the caller already has."""
    data = encode_head({"chain": genesis_id[:16], "account": account, "client_id": os.urandom(16).hex(),
                        "valid_until_commit": valid_until, "mode": "independent", "operations": operations}) + encoded
    return Transaction(digest(data).hex(), account, valid_until, operations, add_signature(key, data))


def add_once(operations: Sequence[Operation], once: Text | bytes) -> list[Operation]:
    """The same operations as those of the command's --once. A registration must stay the first."""
    start = int(operations[0].get("op") == "register")
    name = operations[min(start, len(operations) - 1)].get("op", "")
    return [*operations[:start], {"op": "check", "key": once, "absent": True},
            {"op": "put", "key": once, "value": name}, *operations[start:]]


def warn_of_lost_puts(operations: Sequence[Operation]) -> None:
    values: dict[bytes, bytes] = {}
    for key, value in ((to_bytes(op["key"]), to_bytes(op["value"])) for op in operations if op["op"] == "put"):
        if values.setdefault(key, value) != value:
            warn(f"the transaction puts different values under the key {to_text(key)!r}; only the last is kept")
            return


def build_signed_part(operations: Sequence[Operation], genesis_id: str, valid_until: int, account: str,
                      client_id: str | None, independent: bool, once: Text | bytes | None) -> bytes:
    demand(1 <= len(operations) <= OPERATIONS_MAX - (0 if once is None else 2), COUNT_OF_OPERATIONS)
    if once is not None:
        demand(not independent, "once cannot guard independent operations")
        operations = add_once(operations, once)
    data = encode_signed_part({
        "chain": encode_id(genesis_id)[:8].hex(),
        "account": account,
        "client_id": os.urandom(16).hex() if client_id is None else client_id,
        "valid_until_commit": valid_until,
        "mode": "independent" if independent else "atomic",
        "operations": operations})
    demand(sum(op["fuel"] for op in operations if runs_code(op)) <= FUEL_MAX,
           "the operations of a transaction declare at most 10,000,000 fuel together")
    warn_of_lost_puts(operations)
    return data


def encode_signed_part(form: Mapping[str, Any]) -> bytes:
    """`form` is a transaction as the routes of a node show it (docs/reference/json-operations.md)."""
    return encode_head(form) + b"".join(map(encode_operation, form["operations"]))


def encode_head(form: Mapping[str, Any]) -> bytes:
    return b"".join([
        TAG, little_endian(int(form["mode"] == "independent"), 2), encode_id(form["chain"], 8),
        encode_id(form["account"]), encode_id(form["client_id"], 16),
        little_endian(form["valid_until_commit"]), little_endian(len(form["operations"]), 2)])


def decode_signed_part(data: bytes) -> tuple[Transaction, Reader]:
    reader = Reader(data)
    demand(reader.take(len(TAG)) == TAG, "it is not a transaction")
    _flags, _chain, account, _client_id = map(reader.take, (2, 8, 32, 16))
    valid_until = reader.number()
    operations = [decode_operation(reader) for _ in range(reader.number(2))]
    signed = data[:len(data) - len(reader.rest)]
    return Transaction(digest(signed).hex(), account.hex(), valid_until, operations, data), reader


def signed_part_of(tx_id: str, contents: Mapping[str, Any]) -> bytes:
    """Reads the answer of GET /v1/transactions/{id}/contents, and checks it against the id."""
    shown = contents["transaction"]
    data = bytes.fromhex(contents["binary"]) if "binary" in contents else encode_signed_part(shown)
    decoded, signature = decode_signed_part(data)
    demand((decoded.id, decoded.account) == (tx_id.lower(), contents["account"]), "it sends another transaction")
    if "binary" in contents:  # then the id does not prove what is shown
        shown.update(account=decoded.account, operations=decoded.operations,
                     mode="independent" if decoded.independent else "atomic")
    return data[:len(data) - len(signature.rest)]
