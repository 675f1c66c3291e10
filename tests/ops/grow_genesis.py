# SPDX-License-Identifier: Apache-2.0
"""grow_genesis.py FILE ACCOUNTS [VALIDATORS]: fills a genesis up to these numbers, with the largest kind of key."""
import json
import sys
from pathlib import Path
from random import Random

from blake3 import blake3

random = Random(1)


def new_key() -> str:
    return random.randbytes(1952).hex()


def id_of(account: dict[str, str]) -> bytes:
    algorithm = 1 + ["ML-DSA-44", "ML-DSA-65", "ML-DSA-87"].index(account["algorithm"])
    return blake3(b"CRACCT1\0" + bytes([algorithm]) + bytes.fromhex(account["key"])).digest()


path = Path(sys.argv[1])
genesis = json.loads(path.read_bytes())
accounts, validators = genesis["accounts"], genesis["validators"]
while len(accounts) < int(sys.argv[2]):
    accounts.append({"algorithm": "ML-DSA-87", "balance": 1, "key": random.randbytes(2592).hex()})
while len(sys.argv) > 3 and len(validators) < int(sys.argv[3]):
    name = f"member{len(validators)}"
    validators.append(validators[0] | {"name": name, "address": f"{name}.example:7000",
                                       "consensus_key": new_key(), "transport_key": new_key()})
accounts.sort(key=id_of)
validators.sort(key=lambda validator: validator["consensus_key"])
path.write_text(json.dumps(genesis, sort_keys=True, separators=(",", ":")) + "\n")
