# SPDX-License-Identifier: Apache-2.0
"""The secret key of a reader, or of one generation of a collection."""
import os
from hashlib import sha256
from typing import NoReturn

from ._age import expand, unwrap, write_recipient
from ._bech32 import from_bech32, to_bech32
from ._bytes import decode_file, demand, encode_id
from ._operation_types import PutOperation
from ._seal_formats import key_of_reader

PREFIX = "AGE-SECRET-KEY-PQ-"
IDENTITIES_MAX = 16


class Identity:
    """An age identity with ML-KEM-768 and X25519. Only `to_file` shows its secret, and it cannot be pickled.

    secret: 32 bytes; ValueError for another length. Default: random ones.
    key_hash: the SHA-256 of its recipient. The first 32 digits are the key name.

        identity = Identity()
    """

    __slots__ = ("_secret", "_private", "_recipient", "key_hash")

    def __init__(self, secret: bytes | None = None) -> None:
        self._secret = os.urandom(32) if secret is None else secret
        demand(isinstance(self._secret, bytes) and len(self._secret) == 32, "the secret of an identity has 32 bytes")
        self._private, self._recipient = expand(self._secret)
        self.key_hash = sha256(self._recipient).hexdigest()

    def __repr__(self) -> str:
        return f"<Identity {self.key_hash[:32]}>"

    def __reduce__(self) -> NoReturn:
        raise TypeError("an identity is secret; store it with to_file")

    @classmethod
    def from_file(cls, file: str | bytes) -> list["Identity"]:
        """Returns the 1 to 16 identities in the contents of a file of `creto seal key` or `age-keygen -pq`.
        Raises ValueError with the number of the line that is wrong.

            identities = Identity.from_file(Path("a.age").read_bytes())
        """
        secrets = []
        for number, line in enumerate(map(str.strip, decode_file(file).splitlines()), 1):
            try:
                if line and not line.startswith("#"):
                    secrets.append(from_bech32(PREFIX, line, 32))
            except ValueError:
                raise ValueError(f"line {number} is not an identity, {PREFIX}1...") from None
        demand(1 <= len(secrets) <= IDENTITIES_MAX, f"an identity file has 1 to {IDENTITIES_MAX} identities")
        return [cls(secret) for secret in secrets]

    @property
    def recipient(self) -> str:
        """The public half, age1pq1..."""
        return write_recipient(self._recipient)

    def to_file(self) -> str:
        """Returns the secret, as one line of an identity file.

            with open(os.open("a.age", os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w") as file:
                file.write(identity.to_file())
        """
        return to_bech32(PREFIX, self._secret) + "\n"

    def publication(self, account: str) -> PutOperation:
        """Returns the operation that publishes the recipient as a key of the reader `account`.

        That account must be the sender; a group sends it as a proposal. To retire the key, delete the record that
        it puts. Raises ValueError for a malformed id.

            client.write(key, [identity.publication(key.account)])
        """
        return {"op": "put", "key": key_of_reader(encode_id(account).hex(), self.key_hash), "value": self.recipient}

    def _unwrap(self, file: bytes) -> bytes | None:
        """The file key of an age file, if that is sealed to this identity."""
        return unwrap(self._private, file)
