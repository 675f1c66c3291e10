# SPDX-License-Identifier: Apache-2.0
"""Verifies receipts offline (docs/spec/receipts.md)."""
import base64
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from hashlib import sha256
from typing import Literal

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA44PublicKey

from ._bytes import demand, sized, to_bytes
from ._contents import Proven, leaf_of, read_contents

Step = Literal["format", "contents", "inclusion", "chain", "signatures", "quorum"]

FORM = re.compile(rb"c2sp\.org/tlog-proof@v1\nextra (\S{1,61484})\nindex (0|[1-9]\d{0,18})\n"
                  rb"((?:[^\s=]{43}=\n){0,64})\n"
                  rb"([!-~]{1,159})\n([1-9]\d{0,18})\n([^\s=]{43}=)\n\n(.*)", re.DOTALL)
LINE = re.compile(rb"\xe2\x80\x94 ([!-~]{1,159}) ([^\s=]{3243}=)")
ADVICE = "run 'creto trust update', or fetch the receipt again"


class ReceiptError(Exception):
    """After the step "quorum", a newer trust file may help."""

    def __init__(self, step: Step, reason: str) -> None:
        super().__init__(f"{step}: {reason}")
        self.step = step


class Trust:
    """The contents of the file of `creto trust new`."""

    def __init__(self, text: str | bytes) -> None:
        try:
            file = json.loads(to_bytes(text))
            demand(file["format"] == "creto-trust-1", "another format")
            self.chain: str = file["chain"]
            self.genesis_id: str = file["genesis_id"]
            self.committees: list[tuple[int, dict[str, int]]] = [
                (committee["epoch"], committee["stakes"]) for committee in file["committees"]]
            self.keys = [(signer, bytes.fromhex(key))
                         for signer, keys in file["keys"].items() for key in keys]
            demand(all(min(stakes.values()) > 0 for _, stakes in self.committees), "no stake")
        except (ValueError, LookupError, TypeError, AttributeError) as error:
            raise ValueError(
                "not the contents of a trust file; 'creto trust new' makes one") from error


def from_base64(text: bytes) -> bytes:
    data = base64.b64decode(text)
    demand(base64.b64encode(data) == text, "invalid base64")
    return data


class Receipt:
    def __init__(self, text: bytes) -> None:
        parts = FORM.fullmatch(text)
        if not parts:
            raise ValueError("it is not a receipt, or it was changed; its line ends must be LF")
        extra, index, path, self.origin, size, root, self.signatures = parts.groups()
        self.extra, self.root = from_base64(extra), from_base64(root)
        self.index, self.size = int(index), int(size)
        self.path = [from_base64(line) for line in path.split()]

    def is_included(self) -> bool:
        heights = [h for h in range(64) if (self.index >> h ^ 1) << h < self.size]
        node = sha256(b"\0" + leaf_of(self.extra)).digest()
        for height, sibling in zip(heights, self.path):
            pair = sibling + node if self.index >> height & 1 else node + sibling
            node = sha256(b"\1" + pair).digest()
        return self.index < self.size and len(heights) == len(self.path) and node == self.root

    def find_signers(self, name: bytes, value: bytes, trust: Trust) -> set[str]:
        """Those of the trust file who have made this signature. Any may sign for the log."""
        message = (b"subtree/v1\n\0" + sized(name, 1) + value[4:12] + sized(self.origin, 1)
                   + self.size.to_bytes(16, "big") + self.root)
        known = [(signer, key) for signer, key in trust.keys
                 if name in (self.origin, f"creto/{trust.chain}/{signer.split('/')[0]}".encode())
                 and sha256(name + b"\n\6" + key).digest()[:4] == value[:4]]
        if not known:
            raise ReceiptError(
                "quorum", f"the trust file does not have this key of {name.decode()}; {ADVICE}")
        signers = set()
        for signer, key in known:
            with suppress(InvalidSignature):
                MLDSA44PublicKey.from_public_bytes(key).verify(value[12:], message)
                signers.add(signer)
        demand(signers, f"that of {name.decode()} is false")
        return signers

    def check_signatures(self, trust: Trust) -> dict[bytes, set[str]]:
        signers: dict[bytes, set[str]] = {}
        *lines, rest = self.signatures.split(b"\n", 129)
        demand(not rest, "a line is malformed")
        for line in map(LINE.fullmatch, lines):
            if not line or bool(signers) == (line[1] == self.origin):
                raise ValueError("a line is malformed")
            demand(line[1] not in signers, f"that of {line[1].decode()} is repeated")
            signers[line[1]] = self.find_signers(line[1], from_base64(line[2]), trust)
        signers.pop(self.origin, None)
        return signers


def find_epoch(signers: set[str], trust: Trust) -> int:
    for epoch, stakes in reversed(trust.committees):
        if 3 * sum(stakes.get(signer, 0) for signer in signers) > 2 * sum(stakes.values()):
            return epoch
    raise ReceiptError(
        "quorum", f"the signers have too little stake in every epoch of the trust file; {ADVICE}")


@contextmanager
def during(step: Step) -> Iterator[None]:
    try:
        yield
    except ValueError as error:
        raise ReceiptError(step, str(error)) from None


def verify_receipt(receipt: bytes | str, trust: Trust | bytes | str,
                   transaction: bytes = b"") -> Proven:
    """Returns what the receipt proves, or raises ReceiptError. Compare that with what you expect:
    it can be a rejection, or about something else. `transaction` is needed above 45,000 bytes."""
    trust = trust if isinstance(trust, Trust) else Trust(trust)
    with during("format"):
        parts = Receipt(to_bytes(receipt))
    with during("contents"):
        proven = read_contents(parts.extra, transaction)
    if not parts.is_included():
        raise ReceiptError("inclusion", "the path does not lead to the tree head")
    state = f"/state/{proven['commit_index']}" if "key" in proven else ""
    if parts.origin.decode() != f"creto/{trust.chain}/{trust.genesis_id}{state}":
        raise ReceiptError("chain", f"the trust file is not for {parts.origin.decode()}")
    with during("signatures"):
        signers = parts.check_signatures(trust)
    proven["epoch"] = find_epoch(set().union(*signers.values()), trust)
    proven["signers"] = [name.decode().split("/")[2] for name in signers]
    return proven
