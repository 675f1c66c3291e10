# SPDX-License-Identifier: Apache-2.0
"""Bytes, text and numbers as the formats of Creto have them."""
import re

from blake3 import blake3

Text = str | dict[str, str]  # a key or value; {"hex": ...} if its bytes are not UTF-8


def demand(holds: object, why: str) -> None:
    if not holds:
        raise ValueError(why)


def digest(data: bytes) -> bytes:
    return blake3(data).digest()


def to_bytes(text: Text | bytes) -> bytes:
    if isinstance(text, str):
        return text.encode()
    if isinstance(text, (bytes, bytearray)):
        return bytes(text)
    demand(isinstance(text, dict) and list(text) == ["hex"], "it must be str, bytes or {'hex': ...}")
    return bytes.fromhex(text["hex"])


def to_text(data: bytes) -> Text:
    try:
        return data.decode()
    except UnicodeDecodeError:
        return {"hex": data.hex()}


def decode_file(file: str | bytes, strict: bool = False) -> str:
    """The text of a file in UTF-8 or UTF-16. Each invalid byte of UTF-8 is replaced, or with `strict` refused.
    Without a byte order mark, the zero byte of the first character reveals the byte order."""
    if not isinstance(file, str):
        is_big = re.match(rb"\xfe\xff|\0[^\0]", file)
        is_little = re.match(rb"\xff\xfe|[^\0]\0", file)
        encoding = "utf-16-be" if is_big else "utf-16-le" if is_little else "utf-8"
        half = len(file) % 2 if is_big or is_little else 0  # which a shell may have added
        errors = "replace" if is_big or is_little else "strict" if strict else "surrogateescape"
        file = re.sub("[\udc80-\udcff]", "\ufffd", file[:len(file) - half].decode(encoding, errors))
    return file.removeprefix("\ufeff")


def to_plain(file: str | bytes, strict: bool = False) -> bytes:
    """A file as it was before mail, editors or Windows changed its encoding, line ends and spaces."""
    text = re.sub(r"\r\n?", "\n", decode_file(file, strict))
    quoted_or_space = r'("[^"\\\n]*(?:\\.[^"\\\n]*)*"?)|[\u00a0\u202f\u200b\u3000]'
    return re.sub(quoted_or_space, lambda found: found[1] or " ", text).encode()


def little_endian(value: int, count: int = 8) -> bytes:
    bits = 8 * count if count < 8 else 63
    if type(value) is not int or value >> bits:
        raise ValueError(f"{value!r} is not a whole number from 0 to 2^{bits} - 1")
    return value.to_bytes(count, "little")


def sized(data: bytes, length_bytes: int) -> bytes:
    return little_endian(len(data), length_bytes) + data


def encode_id(text: str, count: int = 32) -> bytes:
    data = bytes.fromhex(text)
    demand(len(data) == count, f"an id has {2 * count} hexadecimal digits")
    return data


class Reader:
    def __init__(self, data: bytes) -> None:
        self._data, self._position = data, 0

    @property
    def rest(self) -> bytes:
        return self._data[self._position:]

    def continues_with(self, start: bytes) -> bool:
        return self._data.startswith(start, self._position)

    def take(self, count: int) -> bytes:
        taken = self._data[self._position:self._position + count]
        demand(len(taken) == count, "the bytes end too early")
        self._position += count
        return taken

    def number(self, count: int = 8) -> int:
        return int.from_bytes(self.take(count), "little")

    def sized(self, length_bytes: int) -> bytes:
        return self.take(self.number(length_bytes))

    def id(self) -> str:
        return self.take(32).hex()
