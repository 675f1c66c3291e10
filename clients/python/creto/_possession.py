# SPDX-License-Identifier: Apache-2.0
"""Operations in which a new key proves that its holder consents (docs/spec/accounts.md)."""
from ._bytes import digest, encode_id
from ._key import Signer
from ._operation_types import EnrolOperation, KeyOperation
from ._operations import FORMS


def describe_key(key: Signer) -> dict[str, str]:
    return {"algorithm": key.algorithm, "hex": key.public_key.hex()}


def prove_possession(key: Signer, genesis_id: str, holder: str, purpose: bytes) -> str:
    return key.sign(digest(encode_id(genesis_id) + encode_id(holder) + purpose), "creto/possession/1").hex()


def key_change(new_key: Signer, *, account: str, genesis_id: str) -> KeyOperation:
    """Returns the operation that gives `account` the key `new_key`, on the chain `genesis_id`.

    The account signs it with its current key. Once the change holds, sign with
    `new_key.for_account(account)`. Raises ValueError if an id is malformed.
    """
    proof = prove_possession(new_key, genesis_id, account, b"")
    return {"op": "key", "account": account, "key": describe_key(new_key), "proof": proof}


def enrolment(new_key: Signer, *, organisation: str, genesis_id: str) -> EnrolOperation:
    """Returns the operation that creates the account of `new_key` in `organisation`, on the chain
    `genesis_id`.

    The organisation signs it, and becomes the account's guardian. Raises ValueError if an id is malformed.
    """
    proof = prove_possession(new_key, genesis_id, organisation, FORMS["enrol"][0])
    return {"op": "enrol", "key": describe_key(new_key), "proof": proof}
