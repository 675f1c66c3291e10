# SPDX-License-Identifier: Apache-2.0
"""Shows one sealed value to somebody who is not a reader (docs/spec/sealed.md, Disclosure)."""
import re
from typing import NoReturn, TypedDict

from ._age import decrypt
from ._bytes import Text, decode_file, demand, to_text
from ._contents import Proven
from ._expected import Expected
from ._receipt import ANYTHING, verify_receipt
from ._seal_formats import binding_of, unbind
from ._seal_guard import SealError
from ._seal_proofs import last_puts
from ._trust import Trust


class Disclosure:
    """What opens one record. Its repr does not show the secret, and it cannot be pickled.

    receipt: that of the PUT. The command names this file X.tlog-proof.
    secret: the text of the file X.secret.
    transaction: what verify_disclosure also needs if that has more than 45,000 bytes; else empty.
    """

    __slots__ = ("receipt", "secret", "transaction")

    def __init__(self, file_key: bytes, receipt: bytes, transaction: bytes) -> None:
        self.receipt, self.secret, self.transaction = receipt, file_key.hex() + "\n", transaction

    def __reduce__(self) -> NoReturn:
        raise TypeError("a disclosure has a secret; store its attributes")


class Disclosed(TypedDict):
    key: Text
    value: Text
    sender: str
    proven: Proven  # what the receipt proves, with the commit, the time and the signers


def verify_disclosure(receipt: bytes | str, secret: bytes | str, trust: Trust | bytes | str, transaction: bytes = b"",
                      *, expect: Expected = ANYTHING, strict: bool = False) -> Disclosed:
    """Opens a disclosed value without a network, and returns its key, the value, and who has put it.

    receipt, secret: the contents of the two files. The other arguments are those of verify_receipt.

    It does not prove that the readers could read the value. Raises ReceiptError if the receipt is false, and
    ValueError if the secret or `trust` is malformed. Raises SealError "no-key" if the secret opens no PUT that took
    effect and is the last write of its key, or "binding" if the value was sealed for another sender, key or chain.

        value = verify_disclosure(receipt, secret, trust)["value"]
    """
    digits = decode_file(secret).strip()
    demand(re.fullmatch("[0-9a-fA-F]{32}", digits), "a secret has 32 hexadecimal digits")
    trust = trust if isinstance(trust, Trust) else Trust(trust)
    proven = verify_receipt(receipt, trust, transaction, expect=expect, strict=strict)
    failure = SealError("no-key", "the secret opens no value that this receipt proves")
    for put in last_puts(proven):
        if (plaintext := decrypt(bytes.fromhex(digits), put.value)) is None:
            continue
        if (value := unbind(plaintext, binding_of(trust.genesis_id, put.author, put.key))) is not None:
            return {"key": to_text(put.key), "value": to_text(value), "sender": put.author, "proven": proven}
        failure = SealError("binding", "the value was sealed for another sender, key or chain")
    raise failure
