# SPDX-License-Identifier: Apache-2.0
"""The genesis file, which is the only source of the opening balances."""
import json
from pathlib import Path
from typing import Any, NamedTuple

from .._bytes import digest
from .._operations import encode_algorithm
from ._errors import USAGE, Failure


class Genesis(NamedTuple):
    id: str
    timestamp_ms: int
    balances: dict[str, int]


def id_of(account: dict[str, Any]) -> str:
    return digest(b"CRACCT1\0" + encode_algorithm(account["algorithm"]) + bytes.fromhex(account["key"])).hex()


def read_genesis(file: str | bytes) -> Genesis:
    """`file` is a path, or the contents."""
    try:
        data = file if isinstance(file, bytes) else Path(file).read_bytes()
        genesis = json.loads(data)
        balances = {id_of(account): account["balance"] for account in genesis["accounts"]}
        return Genesis(digest(data).hex(), genesis["timestamp_ms"], balances)
    except OSError as error:
        raise Failure(f"cannot read the --genesis file: {error.strerror}", USAGE) from None
    except (ValueError, LookupError, TypeError):
        raise Failure("the --genesis file is not a genesis.json", USAGE) from None
