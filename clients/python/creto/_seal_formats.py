# SPDX-License-Identifier: Apache-2.0
"""The file, the keys and the values of a collection (docs/spec/sealed.md)."""
import json
import os
import re
from contextlib import suppress
from hashlib import sha256
from typing import NamedTuple

from ._age import RECIPIENT_BYTES
from ._bytes import Reader, decode_file, demand, encode_id, little_endian
from ._nodes import MALFORMED
from ._seal_guard import SealError

VALUE_BYTES_MAX = 6453
READERS_MAX = 32
NO_PREVIOUS = bytes(32)
FORMAT = "creto-seal-1"
HEAD_TAG = b"CSH1"


def hash_of(data: bytes) -> str:
    return sha256(data).hexdigest()


def prefix_of_reader(account: str) -> str:
    return f"readers/{account}/"


def key_of_reader(account: str, key_hash: str) -> str:
    return prefix_of_reader(account) + key_hash[:32]


def new_key(prefix: str, generation: int) -> str:
    """Of a link or a grant. Nobody can take it first."""
    return f"{prefix}{generation}/{os.urandom(8).hex()}"


class Pins(NamedTuple):
    """What the file of a collection pins."""

    genesis_id: str
    name: str
    manager: str

    @property
    def key_of_head(self) -> bytes:
        return f"{self.name}/.seal".encode()

    @property
    def prefix_of_links(self) -> str:
        return f"{self.name}/.former/"

    def prefix_of_grants(self, key_hash: str) -> str:
        return f"{self.name}/.grant/{key_hash[:32]}/"

    def is_key_of_value(self, key: bytes) -> bool:
        prefix = f"{self.name}/".encode()
        return key.startswith(prefix) and not key.startswith(prefix + b".")


def check_pins(genesis_id: str, name: str, manager: str) -> Pins:
    demand(re.fullmatch("[^\0-\x1f\x7f-\x9f]+(?<!/)", name) and len(name.encode()) <= 100,
           "a name has 1 to 100 bytes, no control character, and no slash at its end")
    return Pins(encode_id(genesis_id).hex(), name, encode_id(manager).hex())


def read_pins(file: str | bytes) -> Pins:
    with suppress(*MALFORMED):  # such an error could hold an identity file that was given by mistake
        pins = json.loads(decode_file(file))
        if pins["format"] == FORMAT:
            return check_pins(pins["genesis_id"], pins["name"], pins["manager"])
    raise ValueError("not the contents of a collection file")


def write_file(form: str, pins: Pins, **more: object) -> str:
    return json.dumps({"format": form, **pins._asdict(), **more}, separators=(",", ":"), ensure_ascii=False) + "\n"


class HeadReader(NamedTuple):
    account: str
    key_hash: str
    version: int  # of the record with that key


class Head(NamedTuple):
    era: int
    generation: int
    previous: bytes
    recipient: bytes
    readers: list[HeadReader]

    @property
    def accounts(self) -> list[str]:
        return [reader.account for reader in self.readers]

    @property
    def link(self) -> bytes:
        return self.previous + sha256(self.recipient).digest()

    def encode(self) -> bytes:
        return b"".join([
            HEAD_TAG, little_endian(self.era), little_endian(self.generation, 4), self.previous, self.recipient,
            little_endian(len(self.readers), 1),
            *(bytes.fromhex(each.account + each.key_hash) + little_endian(each.version) for each in self.readers)])


def decode_head(data: bytes) -> Head:
    reader = Reader(data[len(HEAD_TAG):])
    try:
        head = Head(reader.number(), reader.number(4), reader.take(32), reader.take(RECIPIENT_BYTES),
                    [HeadReader(reader.id(), reader.id(), reader.number()) for _ in range(reader.number(1))])
        demand(head.encode() == data, "its tag or its length is wrong")
        demand(head.generation > 0, "generations count from 1")
        demand(head.generation > 1 or head.previous == NO_PREVIOUS, "generation 1 has no predecessor")
        demand(1 <= len(head.readers) <= READERS_MAX, "it must have 1 to 32 readers")
        demand(head.accounts == sorted(set(head.accounts)), "its readers are not in order")
    except ValueError as error:
        raise SealError("bad-head", f"the head is malformed: {error}") from None
    return head


def binding_of(genesis_id: str, sender: str, key: bytes) -> bytes:
    return f"creto-sealed-1 {hash_of(encode_id(genesis_id) + encode_id(sender) + key)}\n".encode()


def unbind(plaintext: bytes, binding: bytes) -> bytes | None:
    """The value after the binding, if the plaintext begins with that."""
    return plaintext[len(binding):] if plaintext.startswith(binding) else None


def skip_binding(plaintext: bytes) -> bytes | None:
    """The value after any binding."""
    rest = unbind(plaintext, b"creto-sealed-1 ")
    return rest[65:] if rest and len(rest) > 64 else None  # the digits and the line feed
