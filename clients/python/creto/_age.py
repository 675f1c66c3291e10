# SPDX-License-Identifier: Apache-2.0
"""The age files of docs/spec/sealed.md: one stanza of the type mlkem768x25519, and one chunk."""
import base64
import hmac
import os
from hashlib import shake_256

from cryptography.exceptions import InternalError, InvalidTag
from cryptography.hazmat.primitives import hpke
from cryptography.hazmat.primitives.asymmetric.mlkem import MLKEM768PrivateKey, MLKEM768PublicKey
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

from ._bech32 import from_bech32, to_bech32
from ._seal_guard import AGE_HEADER, SealError

RECIPIENT_BYTES = 1216
SUITE = hpke.Suite(hpke.KEM.MLKEM768_X25519, hpke.KDF.HKDF_SHA256, hpke.AEAD.CHACHA20_POLY1305)
INFO = b"age-encryption.org/mlkem768x25519"
LAST_CHUNK = bytes(11) + b"\1"  # the nonce of chunk 0
NONCE_BYTES = 16
REFUSALS = (InvalidTag, InternalError, ValueError)

PrivateKey = hpke.MLKEM768X25519PrivateKey


def write_recipient(recipient: bytes) -> str:
    return to_bech32("age1pq", recipient)


def read_recipient(text: str) -> bytes:
    return from_bech32("age1pq", text, RECIPIENT_BYTES)


def expand(secret: bytes) -> tuple[PrivateKey, bytes]:
    """The private key of an identity, and its recipient."""
    seeds = shake_256(secret).digest(96)
    lattice, curve = MLKEM768PrivateKey.from_seed_bytes(seeds[:64]), X25519PrivateKey.from_private_bytes(seeds[64:])
    return PrivateKey(lattice, curve), lattice.public_key().public_bytes_raw() + curve.public_key().public_bytes_raw()


def to_base64(data: bytes) -> bytes:
    return base64.b64encode(data).rstrip(b"=")


def from_base64(text: bytes) -> bytes:
    return base64.b64decode(text + b"=" * (-len(text) % 4))


def derive(file_key: bytes, salt: bytes, label: bytes) -> bytes:
    return HKDF(SHA256(), 32, salt, label).derive(file_key)


def mac_of(file_key: bytes, header: bytes) -> bytes:
    """`header` ends with the three dashes."""
    return hmac.digest(derive(file_key, b"", b"header"), header, "sha256")


def encrypt(recipient: bytes, plaintext: bytes) -> bytes:
    file_key, nonce = os.urandom(16), os.urandom(NONCE_BYTES)
    try:
        public = hpke.MLKEM768X25519PublicKey(MLKEM768PublicKey.from_public_bytes(recipient[:-32]),
                                              X25519PublicKey.from_public_bytes(recipient[-32:]))
        wrapped = SUITE.encrypt(file_key, public, INFO)
    except REFUSALS:
        raise SealError("bad-key", "the recipient is not a valid key of ML-KEM-768 and X25519") from None
    header = b"age-encryption.org/v1\n-> mlkem768x25519 %s\n%s\n---" % (
        to_base64(wrapped[:-32]), to_base64(wrapped[-32:]))
    payload = ChaCha20Poly1305(derive(file_key, nonce, b"payload")).encrypt(LAST_CHUNK, plaintext, None)
    return header + b" " + to_base64(mac_of(file_key, header)) + b"\n" + nonce + payload


def is_authentic(file_key: bytes, file: bytes) -> bool:
    header = AGE_HEADER.match(file)
    return header is not None and hmac.compare_digest(
        from_base64(header[3]), mac_of(file_key, file[:header.start(3) - 1]))


def unwrap(private: PrivateKey, file: bytes) -> bytes | None:
    """The file key. None: the header has another form, is for another identity, or has a false HMAC."""
    header = AGE_HEADER.match(file)
    try:
        file_key = header and SUITE.decrypt(from_base64(header[1]) + from_base64(header[2]), private, INFO)
    except REFUSALS:
        return None
    return file_key if file_key and is_authentic(file_key, file) else None


def decrypt(file_key: bytes, file: bytes) -> bytes | None:
    """None: the header has another form, or the HMAC or the payload does not verify."""
    header = AGE_HEADER.match(file)
    if not header or not is_authentic(file_key, file):
        return None
    nonce, payload = file[header.end():][:NONCE_BYTES], file[header.end() + NONCE_BYTES:]
    try:
        return ChaCha20Poly1305(derive(file_key, nonce, b"payload")).decrypt(LAST_CHUNK, payload, None)
    except InvalidTag:
        return None
