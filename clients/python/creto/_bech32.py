# SPDX-License-Identifier: Apache-2.0
"""Bech32 of BIP 173 without its limit of length, as age uses it. No error quotes its input."""
import base64
from functools import reduce
from operator import xor

from ._bytes import demand

DIGITS = "qpzry9x8gf2tvdw0s3jn54khce6mua7l"
BASE32 = b"ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"  # which has the same groups of five bits
GENERATOR = (0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3)
# What the five bits that leave the checksum add to it.
FEEDBACK = [reduce(xor, (GENERATOR[bit] for bit in range(5) if top >> bit & 1), 0) for top in range(32)]


def checksum_of(prefix: str, words: list[int]) -> list[int]:
    codes = prefix.encode()
    total = 1
    for word in [*(code >> 5 for code in codes), 0, *(code & 31 for code in codes), *words, *[0] * 6]:
        total = (total & 0x1ffffff) << 5 ^ word ^ FEEDBACK[total >> 25]
    return [(total ^ 1) >> shift & 31 for shift in range(25, -1, -5)]


def to_bech32(prefix: str, data: bytes) -> str:
    """The text has the case of `prefix`."""
    words = list(base64.b32encode(data).rstrip(b"=").translate(bytes.maketrans(BASE32, bytes(range(32)))))
    text = prefix + "1" + "".join([DIGITS[word] for word in words + checksum_of(prefix.lower(), words)])
    return text.upper() if prefix.isupper() else text


def from_bech32(prefix: str, text: str, count: int) -> bytes:
    """Takes only the spelling that to_bech32 gives for `count` bytes."""
    digits = bytes([BASE32[DIGITS.find(digit)] for digit in text[len(prefix) + 1:2 * count + 64].lower()])
    data = base64.b32decode(digits + b"A" * (-len(digits) % 8))[:count]
    demand(len(data) == count and to_bech32(prefix, data) == text, f"it is not {prefix}1...")
    return data
