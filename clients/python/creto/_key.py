# SPDX-License-Identifier: Apache-2.0
from typing import NoReturn, Protocol

from cryptography.hazmat.primitives.asymmetric import mldsa

from ._bytes import digest, encode_id, to_bytes
from ._operations import ALGORITHMS, encode_algorithm
from ._pkcs8 import read_pem, write_pem

SCHEMES = (mldsa.MLDSA44PrivateKey, mldsa.MLDSA65PrivateKey, mldsa.MLDSA87PrivateKey)


class Signer(Protocol):
    """What signs: a Key, or your own class for a key that is kept elsewhere, such as in an HSM."""

    @property
    def algorithm(self) -> str:
        """One of "ML-DSA-44", "ML-DSA-65" and "ML-DSA-87"."""

    @property
    def public_key(self) -> bytes:
        """In the encoding of FIPS 204."""

    @property
    def account(self) -> str:
        """The id of the account that it signs for."""

    def sign(self, message: bytes, context: str) -> bytes:
        """Returns the ML-DSA signature of `message`, with this context string."""


class Key:
    """A secret key. Its files are those of `creto key new` and of OpenSSL 3.5."""

    def __init__(self, algorithm: str = "ML-DSA-44", seed: bytes | None = None) -> None:
        """A new one, or that of a seed of 32 bytes."""
        tag = b"CRACCT1\0" + encode_algorithm(algorithm)
        scheme = SCHEMES[ALGORITHMS.index(algorithm)]
        self._secret = scheme.generate() if seed is None else scheme.from_seed_bytes(seed)
        self.algorithm = algorithm
        self.public_key = self._secret.public_key().public_bytes_raw()
        self.account = digest(tag + self.public_key).hex()  # the one that this key registers, or see for_account

    def __reduce__(self) -> NoReturn:
        raise TypeError("a Key is not pickled, because caches and queues would store its secret; "
                        "pass key.to_pem(), and read that with Key.from_pem")

    def __copy__(self) -> "Key":
        return self

    def __deepcopy__(self, memo: object) -> "Key":
        return self

    @classmethod
    def from_pem(cls, pem: str | bytes, passphrase: str | None = None) -> "Key":
        return cls(*read_pem(to_bytes(pem), passphrase))

    def for_account(self, account: str) -> "Key":
        """Returns the same key, which signs for the account with this id. Use it after that account has changed to
        this key. A key file does not store the account. Raises ValueError if the id is malformed."""
        key = Key(self.algorithm, self._secret.private_bytes_raw())
        key.account = encode_id(account).hex()
        return key

    def to_pem(self, passphrase: str | None = None) -> str:
        """Returns the text of a key file, encrypted if there is a passphrase. The command reads the file
        only if it has mode 0600. Raises ValueError if the passphrase is empty or begins with a byte
        order mark."""
        return write_pem(self.algorithm, self._secret.private_bytes_raw(), passphrase)

    def sign(self, message: bytes, context: str) -> bytes:
        return self._secret.sign(message, context.encode())
