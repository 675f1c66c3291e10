# SPDX-License-Identifier: Apache-2.0
"""Key files. `cryptography` does not read those of OpenSSL, which have more than the seed."""
import base64
import hashlib
import os
import re
import textwrap

from cryptography.hazmat.primitives import padding
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

from ._bytes import Reader, demand
from ._operations import ALGORITHMS

OIDS = [bytes.fromhex(f"6086480165030403{last}") for last in (11, 12, 13)]
SCRYPT = bytes.fromhex("2b06010401da47040b")
PLAIN = "3034 020100 300b 0609{oid} 0422 8020{seed}"

# The DER of PBES2 with scrypt and AES-256-CBC, for a seed.
ENCRYPTED = ("30819b 3057 06092a864886f70d01050d 304a"
             "3029 06092b06010401da47040b 301c 0410{salt} 02024000 020108 020105"
             "301d 060960864801650304012a 0410{iv} 0440{data}")


def encrypt(info: bytes, passphrase: bytes) -> bytes:
    demand(passphrase, "the passphrase is empty")
    demand(not passphrase.startswith("\ufeff".encode()),
           "the passphrase begins with a byte order mark; read its file with encoding='utf-8-sig'")
    salt, iv = os.urandom(16), os.urandom(16)
    key = hashlib.scrypt(passphrase, salt=salt, n=2**14, r=8, p=5, dklen=32)
    padder = padding.PKCS7(128).padder()
    cipher = Cipher(algorithms.AES256(key), modes.CBC(iv)).encryptor()
    data = cipher.update(padder.update(info) + padder.finalize()) + cipher.finalize()
    return bytes.fromhex(ENCRYPTED.format(salt=salt.hex(), iv=iv.hex(), data=data.hex()))


def write_pem(algorithm: str, seed: bytes, passphrase: str | None) -> str:
    label, oid = "PRIVATE KEY", OIDS[ALGORITHMS.index(algorithm)]
    data = bytes.fromhex(PLAIN.format(oid=oid.hex(), seed=seed.hex()))
    if passphrase is not None:
        label, data = "ENCRYPTED " + label, encrypt(data, passphrase.encode())
    text = textwrap.fill(base64.b64encode(data).decode(), 64)
    return f"-----BEGIN {label}-----\n{text}\n-----END {label}-----\n"


def values_of(der: bytes) -> list[bytes]:
    """Without the sequences around them."""
    reader, values = Reader(der), []
    while reader.rest:
        tag, length = reader.take(2)
        length = int.from_bytes(reader.take(length - 128)) if length > 128 else length
        if tag != 0x30:
            values.append(reader.take(length))
    return values


def decrypt(der: bytes, passphrase: bytes) -> bytes:
    _pbes2, function, salt, *costs, _aes, iv, data = values_of(der)
    n, r, p, *_ = map(int.from_bytes, costs)
    demand((n * r * p if function == SCRYPT else n) < 1 << 24, "it would take too long")
    key = (hashlib.scrypt(passphrase, salt=salt, n=n, r=r, p=p, dklen=32) if function == SCRYPT
           else hashlib.pbkdf2_hmac("sha256", passphrase, salt, n))
    cipher = Cipher(algorithms.AES256(key), modes.CBC(iv)).decryptor()
    padder = padding.PKCS7(128).unpadder()
    return padder.update(cipher.update(data) + cipher.finalize()) + padder.finalize()


def read_pem(pem: bytes, passphrase: str | None) -> tuple[str, bytes]:
    demand(b"BEGIN CRETO PKCS11 KEY" not in pem,
           "this key is in a hardware module; use it through `creto gateway --key`, or write a Signer")
    is_encrypted = b"ENCRYPTED PRIVATE" in pem
    try:
        der = base64.b64decode(re.findall(rb"PRIVATE KEY-----([^-]+)-----END", pem)[0])
        _version, oid, secret, *_ = values_of(
            decrypt(der, (passphrase or "").encode()) if is_encrypted else der)
        seed = values_of(secret)[0]
        demand(len(seed) == 32, "it has no seed")
        return ALGORITHMS[OIDS.index(oid)], seed
    except (ValueError, IndexError) as error:
        raise ValueError("the passphrase is wrong, or the cipher is not AES-256" if is_encrypted
                         else "not an ML-DSA key with its seed, in PKCS#8 PEM") from error
