# SPDX-License-Identifier: Apache-2.0
"""Profiles of validators, and settings. Both are also taken as their bytes in hexadecimal."""
import struct
from collections.abc import Mapping
from typing import Any

from ._bytes import Reader, demand, little_endian, sized, to_bytes
from ._tables import SETTINGS

KEY_BYTES = 1952
ALGORITHM, ALGORITHM_NUMBER = "ML-DSA-65", b"\2"
ALGORITHM_MEMBERS = "consensus_algorithm", "transport_algorithm"
KEY_MEMBERS = "consensus_key", "transport_key"


def write_profile(profile: Mapping[str, Any] | str) -> bytes:
    """The long form begins with 0 and names the algorithms. Only it can be without an address."""
    if isinstance(profile, str):
        return bytes.fromhex(profile)
    algorithms = {profile[member] for member in ALGORITHM_MEMBERS if member in profile}
    keys = [bytes.fromhex(profile[member]) for member in KEY_MEMBERS]
    demand(profile["name"], "it has no name")
    demand(algorithms <= {ALGORITHM} and all(len(key) == KEY_BYTES for key in keys),
           f"its keys must be of {ALGORITHM}")
    texts = sized(to_bytes(profile["name"]), 1) + sized(to_bytes(profile.get("address", "")), 1)
    if algorithms or "address" not in profile:
        return b"\0" + texts + b"".join(ALGORITHM_NUMBER + key for key in keys)
    return texts + b"".join(keys)


def read_profile(reader: Reader) -> dict[str, object]:
    is_long = reader.continues_with(b"\0")
    reader.take(is_long)
    name, address = reader.sized(1).decode(), reader.sized(1).decode()
    profile: dict[str, object] = {"name": name, "address": address} if address else {"name": name}
    if is_long:
        profile |= dict.fromkeys(ALGORITHM_MEMBERS, ALGORITHM)
    for member in KEY_MEMBERS:
        profile[member] = reader.take(is_long + KEY_BYTES)[is_long:].hex()
    return profile


def write_settings(settings: Mapping[str, Any] | str) -> bytes:
    if isinstance(settings, str):
        return bytes.fromhex(settings)
    if list(settings) == ["hex"]:
        return bytes.fromhex(settings["hex"])
    unknown = set(settings) - set(SETTINGS.values())
    demand(not unknown, f"there is no setting {', '.join(unknown)}")
    demand(settings, "it names no setting")
    return b"".join(little_endian(number, 2) + little_endian(settings[name])
                    for number, name in SETTINGS.items() if name in settings)


def read_settings(data: bytes) -> Mapping[str, object]:
    """An unknown or repeated setting cannot be shown by name; then all are {"hex": ...}."""
    pairs = struct.iter_unpack("<Hq", data[:len(data) - len(data) % 10])
    settings = {SETTINGS[number]: value for number, value in pairs
                if number in SETTINGS and value >= 0}
    return settings if 10 * len(settings) == len(data) else {"hex": data.hex()}
