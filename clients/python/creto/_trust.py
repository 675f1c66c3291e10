# SPDX-License-Identifier: Apache-2.0
"""The trust file, which says whose signatures make a quorum (docs/spec/receipts.md)."""
from typing import Any

from ._bytes import to_plain
from ._network import NETWORK_FORMAT, derive_trust, read_network
from ._trust_format import ERA_EPOCHS as ERA_EPOCHS  # noqa: F401 (released tests import it from here)
from ._trust_format import NO_TRUST, Committee, check_trust, parse_strictly


class Trust:
    """The contents of a trust file (`creto trust new`) or of a network file. Raises ValueError if it is damaged."""

    def __init__(self, text: str | bytes) -> None:
        try:
            file = parse_strictly(to_plain(text, strict=True))
            is_network = file["format"] == NETWORK_FORMAT
        except (ValueError, LookupError, TypeError, AttributeError, RecursionError) as error:
            raise ValueError(NO_TRUST) from error
        self.file: dict[str, Any] = derive_trust(read_network(text)) if is_network else file
        check_trust(self.file)
        self.chain: str = self.file["chain"]
        self.genesis_id: str = self.file["genesis_id"].lower()
        self.committees = [(each["epoch"], each["stakes"]) for each in self.file["committees"]]
        self.newest_first: list[Committee] = [
            *reversed(self.file["committees"]), *reversed(self.file.get("earlier", []))]
        self.keys = [(signer, bytes.fromhex(key))
                     for signer, keys in self.file["keys"].items() for key in keys]


def weigh(signers: set[str], committee: Committee) -> tuple[int, int]:
    """The stake of the signers, and that of all."""
    stakes = committee["stakes"]
    return sum(stakes.get(signer, 0) for signer in signers), sum(stakes.values())


def is_quorum(signers: set[str], committee: Committee) -> bool:
    stake, total = weigh(signers, committee)
    return 3 * stake > 2 * total
