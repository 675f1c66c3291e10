# SPDX-License-Identifier: Apache-2.0
"""The form of a trust file (docs/spec/receipts.md)."""
import json
import re
from collections.abc import Callable
from typing import Any

from ._bytes import demand, little_endian

Committee = dict[str, Any]  # epoch, stakes, and perhaps last_commit, last_ms and kept_commit
SEATS_MAX = 128
ERA_EPOCHS = 10 ** 9
NAME = re.compile("[A-Za-z0-9][A-Za-z0-9_.-]{0,31}")
HOW_TO_CREATE = "'creto trust new' creates one"
NO_TRUST = f"not the contents of a trust file; {HOW_TO_CREATE}"


def era_of(epoch: int) -> int:
    return epoch - epoch % ERA_EPOCHS


def without_repeats(members: list[tuple[str, Any]]) -> dict[str, Any]:
    found: dict[str, Any] = {}
    for name, value in members:
        demand(name not in found, f'"{name}" is repeated')
        found[name] = value
    return found


def parse_integer(text: str) -> int:
    demand(-1 << 63 <= int(text) < 1 << 63, "an integer is too large")
    return int(text)


def parse_strictly(text: bytes) -> Any:
    """As creto-verify: no repeated member, no NUL, no NaN or Infinity, and integers of 64 bits."""
    demand(rb"\u0000" not in text.replace(rb"\\", b""), "a text has a NUL")
    value = json.loads(text, object_pairs_hook=without_repeats, parse_int=parse_integer, parse_constant=parse_integer)
    json.dumps(value, ensure_ascii=False, allow_nan=False).encode()  # refuses 1e999, and half a character
    return value


def is_committee(committee: Committee) -> bool:
    limits = [committee.get(name, 0) for name in ("last_commit", "last_ms", "kept_commit")]
    stakes = committee["stakes"].values()
    return (all(map(little_endian, [committee["epoch"], *limits, *stakes, sum(stakes)]))
            and min(stakes) > 0 and len(stakes) <= SEATS_MAX
            and all(NAME.fullmatch(signer.split("/")[0][:32]) for signer in committee["stakes"]))


def are_keys(keys: list[str]) -> bool:
    return isinstance(keys, list) and all(re.fullmatch("[0-9a-fA-F]{2624}", key) for key in keys)


MEMBERS: dict[str, Callable[[Any], object]] = {
    "chain": NAME.fullmatch,
    "genesis_id": lambda genesis_id: re.fullmatch("[0-9a-fA-F]{64}", genesis_id),
    "committees": lambda all_: all_[0] and all(map(is_committee, all_)),
    "earlier": lambda all_: isinstance(all_, list) and all(
        is_committee(each) and "kept_commit" in each for each in all_),
    "keys": lambda keys: all(map(are_keys, keys.values())),
}


def check_trust(file: Any) -> None:
    member = ""
    try:
        demand(file["format"] == "creto-trust-1", "another format")
        for member, is_whole in MEMBERS.items():
            demand(is_whole({"earlier": [], **file}[member]), "it is damaged")
    except (ValueError, LookupError, TypeError, AttributeError) as error:
        raise ValueError(f'"{member}" of the trust file is damaged; {HOW_TO_CREATE}' if member else NO_TRUST) from error
