# SPDX-License-Identifier: Apache-2.0
"""Operations in which a new key proves that its holder consents (docs/spec/accounts.md)."""
from ._bytes import digest, encode_id
from ._key import Signer
from ._operations import FORMS, Operation


def prove_possession(key: Signer, genesis_id: str, holder: str, purpose: bytes) -> Operation:
    proof = key.sign(digest(encode_id(genesis_id) + encode_id(holder) + purpose), "creto/possession/1")
    return {"key": {"algorithm": key.algorithm, "hex": key.public_key.hex()}, "proof": proof.hex()}


def key_change(new_key: Signer, *, account: str, genesis_id: str) -> Operation:
    """Returns the operation that gives `account` the key `new_key`, on the chain `genesis_id`.

    The account signs it with its current key. Once the change holds, sign with `new_key` and
    `account=`. Raises ValueError if an id is malformed.
    """
    return {"op": "key", "account": account, **prove_possession(new_key, genesis_id, account, b"")}


def enrolment(new_key: Signer, *, organisation: str, genesis_id: str) -> Operation:
    """Returns the operation that creates the account of `new_key` in `organisation`, on the chain
    `genesis_id`.

    The organisation signs it, and becomes the account's guardian. Raises ValueError if an id is malformed.
    """
    return {"op": "enrol", **prove_possession(new_key, genesis_id, organisation, FORMS["enrol"][0])}
