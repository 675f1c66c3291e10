# SPDX-License-Identifier: Apache-2.0
"""Verifies receipts offline (docs/spec/receipts.md)."""
import base64
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from hashlib import sha256
from itertools import islice
from typing import Literal

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA44PublicKey

from ._bytes import demand, little_endian, sized, to_plain
from ._contents import Proven, leaf_of, read_contents
from ._expected import Expected, compare, read_expected

Step = Literal["format", "contents", "inclusion", "chain", "signatures", "quorum", "expected"]

SIGNATURES_MAX = 129  # of the log and the validators
ANYTHING = Expected()  # unlike None, no caller passes it by mistake
HASH = rb"([^\s=]{43}=)"
SIGNATURE = re.compile(rb"\xe2\x80\x94 ([!-~]{1,159}) ([^\s=]{3243}=)")
FOREIGN = re.compile(rb"\xe2\x80\x94 (?!creto/)[!-\xff]+ [!-\xff]+")  # such as a witness
RETIRED = ("its signers are retired, so a thief of their keys could have made it; "
           "fetch the receipt again")
ADVICE = "run 'creto trust update', or fetch the receipt again"


class ReceiptError(Exception):
    """After the step "quorum", a newer trust file may help."""

    def __init__(self, step: Step, reason: str) -> None:
        super().__init__(f"{step}: {reason}")
        self.step = step


class Trust:
    """The contents of the file of `creto trust new`."""

    def __init__(self, text: str | bytes) -> None:
        member = ""
        try:
            file = json.loads(to_plain(text))
            demand(file["format"] == "creto-trust-1", "another format")
            member = "chain"
            self.chain: str = file[member]
            member = "genesis_id"
            self.genesis_id: str = file[member]
            member = "committees"
            self.committees: list[tuple[int, dict[str, int]]] = [
                (committee["epoch"], committee["stakes"]) for committee in file[member]]
            demand(all(min(stakes.values()) > 0 for _, stakes in self.committees), "no stake")
            self.last_commits: list[int] = [each.get("last_commit", 2 ** 63 - 1) for each in file[member]]
            demand(all(map(little_endian, self.last_commits)), "no commit")
            member = "keys"
            self.keys = [(signer, bytes.fromhex(key))
                         for signer, keys in file[member].items() for key in keys]
        except (ValueError, LookupError, TypeError, AttributeError) as error:
            fault = (f'"{member}" of the trust file is damaged' if member
                     else "not the contents of a trust file")
            raise ValueError(f"{fault}; 'creto trust new' makes one") from error


def from_base64(text: bytes) -> bytes:
    data = base64.b64decode(text)
    demand(base64.b64encode(data) == text, "invalid base64")
    return data


class Lines:
    """Without the blanks around each line, and the empty lines around all."""

    def __init__(self, file: str | bytes) -> None:
        self.all = [line.strip(b" \t") for line in to_plain(file).strip(b" \t\n").split(b"\n")]
        self.count = 0

    def has_text(self) -> bool:
        return self.count < len(self.all) and self.all[self.count] != b""

    def next(self, form: bytes) -> bytes:
        """Returns the last group of the pattern."""
        self.count += 1
        match = self.count <= len(self.all) and re.fullmatch(form, self.all[self.count - 1])
        if not match:
            raise ValueError("it has another form")
        return match[match.lastindex or 0]


class Receipt:
    def __init__(self, text: str | bytes) -> None:
        demand(len(text) <= 4 << 20, "it is too large to be a receipt")
        lines = Lines(text)
        try:
            lines.next(rb"c2sp\.org/tlog-proof@v1")
            self.extra = from_base64(lines.next(rb"extra (\S{1,61484})"))
            self.index = int(lines.next(rb"index (0|[1-9]\d{0,18})"))
            self.path: list[bytes] = []
            while lines.has_text() and len(self.path) < 64:
                self.path.append(from_base64(lines.next(HASH)))
            lines.next(b"")
            self.origin = lines.next(rb"[!-~]{1,159}")
            self.size = int(lines.next(rb"[1-9]\d{0,18}"))
            self.root = from_base64(lines.next(HASH))
            lines.next(b"")
        except ValueError as error:
            raise ValueError(f"line {lines.count} is not that of a receipt") from error
        ours = ((number, line) for number, line in enumerate(lines.all, 1)
                if number > lines.count and not FOREIGN.fullmatch(line))
        self.signatures = list(islice(ours, SIGNATURES_MAX + 1))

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
        signers = set()
        for signer, key in known:
            with suppress(InvalidSignature):
                MLDSA44PublicKey.from_public_bytes(key).verify(value[12:], message)
                signers.add(signer)
        demand(signers or not known, f"that of {name.decode()} is false")
        return signers

    def check_signatures(self, trust: Trust) -> tuple[dict[bytes, set[str]], bytes]:
        """Lines of unknown keys do not count. Also returns the name of one that is not of the log."""
        signers: dict[bytes, set[str]] = {}
        unknown = b""
        for i, (number, text) in enumerate(self.signatures):
            line = SIGNATURE.fullmatch(text)
            if not line or i >= SIGNATURES_MAX or (i == 0) != (line[1] == self.origin):
                raise ValueError(f"line {number} is malformed")
            found = self.find_signers(line[1], from_base64(line[2]), trust)
            if i > 0 and found:
                demand(line[1] not in signers, f"that of {line[1].decode()} is repeated")
                signers[line[1]] = found
            elif i > 0:
                unknown = line[1]
        return signers, unknown


def find_epoch(signers: set[str], unknown: bytes, trust: Trust) -> int:
    for epoch, stakes in reversed(trust.committees):
        if 3 * sum(stakes.get(signer, 0) for signer in signers) > 2 * sum(stakes.values()):
            return epoch
    fault = (f"the trust file does not have this key of {unknown.decode()}" if unknown
             else "the signers have too little stake in every epoch of the trust file")
    raise ReceiptError("quorum", f"{fault}; {ADVICE}")


def are_retired(signers: set[str], commit: int, trust: Trust) -> bool:
    """Old keys prove nothing after their time. Raises if it has ended before this commit."""
    newest_first = zip(reversed(trust.committees), reversed(trust.last_commits))
    for age, ((_, stakes), last_commit) in enumerate(newest_first):
        stake = sum(stakes.get(signer, 0) for signer in signers)
        if commit <= last_commit and 3 * stake >= sum(stakes.values()):
            return age > 0
    raise ReceiptError("quorum", f"its signers were replaced before commit {commit}; {ADVICE}")


@contextmanager
def during(step: Step) -> Iterator[None]:
    try:
        yield
    except ValueError as error:
        raise ReceiptError(step, str(error)) from None


def verify_receipt(receipt: bytes | str, trust: Trust | bytes | str,
                   transaction: bytes = b"", *, expect: Expected = ANYTHING,
                   strict: bool = False) -> Proven:
    """Returns what the receipt proves, or raises ReceiptError. Without `expect` that can be a
    rejection, or something else. `transaction` is needed above 45,000 bytes. `strict`, or an
    expected age, refuses a receipt whose signers are retired."""
    wanted = None if expect is ANYTHING else read_expected(expect)
    trust = trust if isinstance(trust, Trust) else Trust(trust)
    with during("format"):
        parts = Receipt(receipt)
    with during("contents"):
        proven = read_contents(parts.extra, transaction)
    if not parts.is_included():
        raise ReceiptError("inclusion", "the path does not lead to the tree head")
    state = f"/state/{proven['commit_index']}" if "key" in proven else ""
    if parts.origin.decode() != f"creto/{trust.chain}/{trust.genesis_id}{state}":
        raise ReceiptError("chain", f"the trust file is not for {parts.origin.decode()}")
    with during("signatures"):
        signers, unknown = parts.check_signatures(trust)
    everyone = set[str]().union(*signers.values())
    proven["epoch"] = find_epoch(everyone, unknown, trust)
    if are_retired(everyone, proven["commit_index"], trust):
        if strict or "age" in (wanted or {}):
            raise ReceiptError("quorum", RETIRED)
        proven["retired"] = True
    proven["signers"] = [name.decode().split("/")[2] for name in signers]
    if wanted is not None:
        with during("expected"):
            compare(wanted, proven, parts.extra)
    return proven
