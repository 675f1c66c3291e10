# SPDX-License-Identifier: Apache-2.0
"""Keeps plain values out of sealed collections (docs/spec/sealed.md). It needs no cryptography."""
import re
from collections.abc import Sequence
from contextlib import suppress

from ._bytes import Text, to_bytes
from ._errors import Error
from ._operations import Operation
from ._transaction import decode_signed_part

HEAD_READERS_AT, HEAD_READER_BYTES = 1265, 72
# The last digit of canonical base64 has no stray bits.
BASE64_OF_1120 = rb"([A-Za-z0-9+/]{1493}[AQgw])"
BASE64_OF_32 = rb"([A-Za-z0-9+/]{42}[AEIMQUYcgkosw048])"
# The only header that is allowed. The groups are the encapsulated key, the wrapped file key and the HMAC.
AGE_HEADER = re.compile(
    rb"age-encryption\.org/v1\n-> mlkem768x25519 %s\n%s\n--- %s\n" % (BASE64_OF_1120, BASE64_OF_32, BASE64_OF_32))


class SealError(Error):
    """A rule of sealed records forbids the call, or the ledger has rejected its transaction.

    result: a label such as "not-manager", or the result of the transaction.
    """

    def __init__(self, result: str, reason: str) -> None:
        super().__init__(f"{result}: {reason}")
        self.result = result


def to_secret_bytes(value: Text | bytes) -> bytes:
    """Like to_bytes, whose UnicodeEncodeError would hold the whole text."""
    with suppress(UnicodeError):
        return to_bytes(value)
    raise ValueError("the text has half of a surrogate pair")


def is_allowed(key: bytes, value: bytes) -> bool:
    """Heads and links are the only records of a collection that are public."""
    if key.endswith(b"/.seal"):
        return value.startswith(b"CSH1")
    if re.search(rb"/\.former/[0-9]+/[0-9a-f]{16}\Z", key):
        return len(value) == 64
    return bool(AGE_HEADER.match(value))


def readers_of_heads(operations: Sequence[Operation]) -> list[set[str]]:
    """For each head that these operations write, the accounts of its readers."""
    values = [to_bytes(op["value"]) for op in operations
              if op["op"] == "put" and to_bytes(op["key"]).endswith(b"/.seal")]
    return [{head[at:at + 32].hex() for at in range(HEAD_READERS_AT, len(head), HEAD_READER_BYTES)}
            for head in values if head.startswith(b"CSH1") and len(head) > HEAD_READERS_AT]


class SealGuard:
    """The collections that one client has opened."""

    def __init__(self) -> None:
        self._names: set[str] = set()

    def add(self, name: str) -> None:
        self._names.add(name)

    def check(self, operations: Sequence[Operation], once: Text | bytes | None = None) -> None:
        """Also looks into proposals. It leaves operations that lack a member to their encoder."""
        if not self._names:
            return
        if once is not None:
            self._check_put(to_bytes(once), b"")
        for op in operations:
            if op.get("op") == "put" and "key" in op and "value" in op:
                self._check_put(to_bytes(op["key"]), to_secret_bytes(op["value"]))
            elif op.get("op") == "propose" and "transaction" in op:
                self.check(decode_signed_part(bytes.fromhex(op["transaction"]))[0].operations)

    def _check_put(self, key: bytes, value: bytes) -> None:
        for name in list(self._names):  # another thread may open one
            if key.startswith(f"{name}/".encode()) and not is_allowed(key, value):
                raise SealError("not-sealed", f"{name} is a sealed collection; use its call put")
