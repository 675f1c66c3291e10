# SPDX-License-Identifier: Apache-2.0
"""Verifies receipts offline (docs/spec/receipts.md)."""
import base64
import re
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from hashlib import sha256
from itertools import islice
from typing import Literal

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.mldsa import MLDSA44PublicKey

from ._also import add_second
from ._bytes import demand, sized, to_plain
from ._contents import Proven, lacks_transaction, leaf_of, read_contents
from ._errors import Error
from ._expected import Expected, compare, read_expected
from ._trust import Trust, is_quorum, weigh
from ._trust_format import Committee

Step = Literal["format", "contents", "inclusion", "chain", "signatures", "quorum", "abandoned",
               "expected"]

SIGNATURES_MAX = 129  # of the log and the validators
ANYTHING = Expected()  # unlike None, no caller passes it by mistake
HASH = rb"([^\s=]{43}=)"
SIGNATURE = re.compile(rb"\xe2\x80\x94 ([!-~]{1,159}) ([^\s=]{3243}=)")
FOREIGN = re.compile(rb"\xe2\x80\x94 (?!creto/)[!-\xff]+ [!-\xff]+")  # such as a witness
RETIRED = ("its signers are retired, so a thief of their keys could have made it; "
           "'creto receipt renew' has it signed again")
ADVICE = ("ask for a newer network file. If you can query the nodes, run "
          "'creto trust update', or else 'creto receipt renew'")
NO_KEYS = ("the file was written before the nodes ran, and lacks their keys; "
           "ask a member to run 'creto context update FILE'")

# What it becomes in ASCII or a code page, and if it is read as code page 1252, 437, 850 or 866.
MANGLED_DASH = re.compile("^(--?|[?]|[?]{3}|\ufffd|â€”|ΓÇö|ÔÇö|тАФ) ".encode())


class ReceiptError(Error):
    """After the step "quorum", a newer trust file may help."""

    def __init__(self, step: Step, reason: str) -> None:
        super().__init__(f"{step}: {reason}")
        self.step = step


def from_base64(text: bytes) -> bytes:
    data = base64.b64decode(text)
    demand(base64.b64encode(data) == text, "invalid base64")
    return data


class Lines:
    """Without the blanks around each line, and the empty lines around all."""

    def __init__(self, file: str | bytes) -> None:
        lines = to_plain(file).strip(b" \t\n").split(b"\n")
        self.all = [MANGLED_DASH.sub("— ".encode(), line.strip(b" \t")) for line in lines]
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

    def next_number(self, label: bytes = b"") -> int:
        number = int(self.next(label + rb"(0|[1-9]\d{0,18})"))
        demand(number < 1 << 63, "it is too large")
        return number


class Receipt:
    def __init__(self, text: str | bytes) -> None:
        demand(len(text) <= 4 << 20, "it is too large to be a receipt")
        lines = Lines(text)
        try:
            lines.next(rb"c2sp\.org/tlog-proof@v1")
            self.extra = from_base64(lines.next(rb"extra (\S{1,61484})"))
            self.index = lines.next_number(b"index ")
            self.path: list[bytes] = []
            while lines.has_text() and len(self.path) < 64:
                self.path.append(from_base64(lines.next(HASH)))
            lines.next(b"")
            self.origin = lines.next(rb"[!-~]{1,159}")
            self.size = lines.next_number()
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


def find_committee(signers: set[str], unknown: bytes, trust: Trust) -> Committee:
    for committee in trust.newest_first:
        if is_quorum(signers, committee):
            return committee
    if trust.file["keys"] and not trust.keys:  # it lists signers, and none has a key
        raise ReceiptError("quorum", NO_KEYS)
    fault = (f"the trust file does not have this key of {unknown.decode()}" if unknown
             else "the signers have too little stake in every epoch of the trust file")
    raise ReceiptError("quorum", f"{fault}; {ADVICE}")


def are_retired(signers: set[str], proven: Proven, trust: Trust) -> bool:
    """Old keys prove nothing after their time. Raises if it has ended before this commit."""
    commit, ms = proven["commit_index"], proven["timestamp_ms"]
    for age, committee in enumerate(trust.newest_first):
        stake, total = weigh(signers, committee)
        if (commit <= committee.get("last_commit", commit) and ms <= committee.get("last_ms", ms)
                and 3 * stake >= total):
            return age > 0
    raise ReceiptError(
        "quorum", f"its signers were replaced before commit {commit} or its time; {ADVICE}")


@contextmanager
def during(step: Step) -> Iterator[None]:
    try:
        yield
    except ValueError as error:
        raise ReceiptError(step, str(error)) from None


def parse(receipt: bytes | str) -> Receipt:
    with during("format"):
        return Receipt(receipt)


def prove(parts: Receipt, trust: Trust, transaction: bytes = b"") -> Proven:
    """Everything but what the caller expects."""
    with during("contents"):
        proven = read_contents(parts.extra, transaction)
    if not parts.is_included():
        raise ReceiptError("inclusion", "the path does not lead to the tree head")
    state = "" if "id" in proven else f"/state/{proven['commit_index']}"
    if parts.origin.decode() != f"creto/{trust.chain}/{trust.genesis_id}{state}":
        raise ReceiptError("chain", f"the trust file is not for {parts.origin.decode()}")
    with during("signatures"):
        signers, unknown = parts.check_signatures(trust)
    everyone = set[str]().union(*signers.values())
    committee = find_committee(everyone, unknown, trust)
    kept = committee.get("kept_commit", proven["commit_index"])
    if proven["commit_index"] > kept:
        raise ReceiptError("abandoned", f"a recovery has undone all commits after {kept}")
    proven["epoch"] = committee["epoch"]
    if are_retired(everyone, proven, trust):
        proven["retired"] = True
    proven["signers"] = [name.decode().split("/")[2] for name in signers]
    return proven


def transaction_of(parts: Receipt, transaction: bytes) -> bytes:
    """Of several receipts, it is of the one that lacks it."""
    with during("contents"):
        return transaction if lacks_transaction(parts.extra) else b""


def verify_receipt(receipt: bytes | str, trust: Trust | bytes | str,
                   transaction: bytes = b"", *, expect: Expected = ANYTHING,
                   strict: bool = False, also: Sequence[bytes | str] = ()) -> Proven:
    """Returns what the receipt proves, or raises ReceiptError. Without `expect` that can be a
    rejection, or something else; a balance or contract must be expected. `transaction` is needed above 45,000
    bytes. `strict`, or an expected age, refuses a receipt whose signers are retired. `also` has
    second receipts: a later one proves by when it existed, that of a PUT who wrote a record."""
    wanted = None if expect is ANYTHING else read_expected(expect)
    demand(not isinstance(also, (str, bytes)), "also must be a list of receipts")
    trust = trust if isinstance(trust, Trust) else Trust(trust)
    parts = parse(receipt)
    proven = prove(parts, trust, transaction_of(parts, transaction) if also else transaction)
    for other in map(parse, also):
        second = prove(other, trust, transaction_of(other, transaction))
        with during("contents"):
            add_second(proven, second)
    if "retired" in proven and (strict or "age" in (wanted or {})):
        raise ReceiptError("quorum", RETIRED)
    if wanted is not None or proven["state"] in ("balance", "contract"):
        with during("expected"):
            compare(wanted or {}, proven, parts.extra)
    return proven
