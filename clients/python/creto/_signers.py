# SPDX-License-Identifier: Apache-2.0
"""The keys of validators: their names in a trust file, their signatures, and the cosigner keys that they endorse."""
from collections.abc import Iterable
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA65PublicKey

from ._bytes import digest, encode_id, little_endian

Json = dict[str, Any]


def key_of(text: str) -> bytes:
    """With its algorithm, ML-DSA-65."""
    return b"\2" + encode_id(text, 1952)


def ending_of(key: str, era: int) -> str:
    """Of the names in the trust file of the validator with this consensus key."""
    account = digest(b"CRACCT1\0" + key_of(key))
    return f"/{account.hex()}/{era}"


def signers_of(names: Iterable[str], key: str, era: int) -> list[str]:
    ending = ending_of(key, era)
    return [signer for signer in names if signer.endswith(ending)]


def is_signed(message: bytes, context: bytes, signed: Json) -> bool:
    key = MLDSA65PublicKey.from_public_bytes(bytes.fromhex(signed["consensus_key"]))
    try:
        key.verify(bytes.fromhex(signed["signature"]), message, context)
    except InvalidSignature:
        return False
    return True


def is_endorsed(endorsement: Json, genesis_id: str) -> bool:
    signed = encode_id(genesis_id) + little_endian(endorsement["era"]) + encode_id(endorsement["key"], 1312)
    return is_signed(digest(signed), b"creto/cosigner/1", endorsement)
