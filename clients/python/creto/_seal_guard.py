# SPDX-License-Identifier: Apache-2.0
"""Keeps plain values out of sealed collections, and their own records whole (docs/spec/sealed-guard.md). It needs no
cryptography."""
import re
import time
from collections.abc import Sequence
from contextlib import suppress

from ._bytes import Text, encode_id, to_bytes
from ._errors import Error, NodeError, warn
from ._nodes import Nodes
from ._operations import Operation
from ._receipt_fetch import Receipts
from ._seal_hazards import HEAD_START, Hazard
from ._seal_survey import FoundHead, SealSurvey, readers_of

KEPT_SECONDS = 1
RENEWAL_SECONDS = 0.8  # then one check asks again, or all of many callers would ask at the end
CLEARED_MAX = 16_384
KEYS_READ_MAX = 16
ADVICE = {"not-sealed": "use its call put",
          "damages-collection": "only its calls may change its head, links and grants",
          "wrong-collection": "the value is sealed for a wider collection, so use this collection's file"}
# The last digit of canonical base64 has no stray bits.
BASE64_OF_1120 = rb"([A-Za-z0-9+/]{1493}[AQgw])"
BASE64_OF_32 = rb"([A-Za-z0-9+/]{42}[AEIMQUYcgkosw048])"
# The only header that is allowed. The groups are the encapsulated key, the wrapped file key and the HMAC.
AGE_HEADER = re.compile(
    rb"age-encryption\.org/v1\n-> mlkem768x25519 %s\n%s\n--- %s\n" % (BASE64_OF_1120, BASE64_OF_32, BASE64_OF_32))


class SealError(Error):
    """A rule of sealed records forbids the call, or the ledger has rejected its transaction.

    result: a label such as "not-manager", or the result of the transaction.
    """

    def __init__(self, result: str, reason: str) -> None:
        super().__init__(f"{result}: {reason}")
        self.result = result


def to_secret_bytes(value: Text | bytes) -> bytes:
    """Like to_bytes, whose UnicodeEncodeError would hold the whole text."""
    with suppress(UnicodeError):
        return to_bytes(value)
    raise ValueError("the text has half of a surrogate pair")


def readers_of_heads(operations: Sequence[Operation]) -> list[set[str]]:
    """For each head that these operations write, the accounts of its readers."""
    values = [to_bytes(op["value"]) for op in operations
              if op["op"] == "put" and to_bytes(op["key"]).endswith(b"/.seal")]
    return [readers for head in values if head.startswith(HEAD_START) and (readers := readers_of(head))]


def refusal_of(hazard: Hazard) -> SealError:
    return SealError(hazard.label, f"{hazard.name.decode(errors='replace')} is a sealed collection; "
                     f"{ADVICE[hazard.label]}. A client with the option unguarded does not check this")


def is_tolerated(hazard: Hazard) -> bool:
    """Older programs set a head in this way, on purpose."""
    return hazard.is_lone_head and len(hazard.accounts) == 1


async def concerns(survey: SealSurvey, hazard: Hazard, head: FoundHead) -> bool:
    if head.writer in (accounts := [encode_id(each).hex() for each in hazard.accounts]):
        return True
    if await survey.is_reserved_for(hazard.name, head.writer):
        return True
    if hazard.sealed_for:  # a stranger's head within a collection must not stop those who seal to it
        outer = (await survey.find_heads([hazard.sealed_for])).get(hazard.sealed_for)
        if outer and outer.writer == head.writer:
            return True
        if not outer or head.writer not in outer.readers:
            return False
    for account in accounts:
        try:
            if await survey.takes_part(hazard.name, head, account):
                return True
        except NodeError as error:  # without lists, only the record itself shows that the account writes plain values
            if not (error.result == "not-indexed" and hazard.key
                    and await survey.has_plain_value_of(hazard.key, account)):
                raise
    return False


class SealGuard:
    """Decides which hazards are real."""

    def __init__(self, nodes: Nodes, receipts: Receipts, is_off: bool) -> None:
        self._nodes, self._receipts, self._is_off = nodes, receipts, is_off
        self.opened: set[bytes] = set()  # the names of the collections that the client has opened
        self.cleared: set[str] = set()  # recent transactions that have passed, so that their submission asks nothing
        self._survey = self._newest = SealSurvey(nodes, receipts)

    def add(self, name: str) -> None:
        if not self._is_off:
            self.opened.add(name.encode())

    def clear(self, tx_id: str) -> None:
        if len(self.cleared) >= CLEARED_MAX:
            self.cleared = set()
        self.cleared.add(tx_id)

    def check_opened(self, hazards: list[Hazard]) -> None:
        """Raises what is certain without a node."""
        for hazard in hazards:
            if hazard.name in self.opened and not hazard.receiver and not is_tolerated(hazard):
                raise refusal_of(hazard)

    async def check(self, hazards: list[Hazard]) -> None:
        await self.refuse(await self.find_real(hazards))

    async def refuse(self, real: list[Hazard]) -> None:
        """A warning has the head that is replaced, because the nodes may prune it."""
        for hazard in real:
            if not is_tolerated(hazard):
                raise refusal_of(hazard)
            head = (await SealSurvey(self._nodes, self._receipts).find_heads([hazard.name])).get(hazard.name)
            undoing = f". To undo this put, put these bytes under the same key: {head.value.hex()}" if head else ""
            warn(f"{refusal_of(hazard)}{undoing}")

    def _choose_survey(self) -> SealSurvey:
        now, survey = time.monotonic(), self._survey
        if now - self._newest.begun > RENEWAL_SECONDS:
            survey = self._newest = SealSurvey(self._nodes, self._receipts)
        return survey if now - survey.begun <= KEPT_SECONDS else self._newest

    async def find_real(self, hazards: list[Hazard]) -> list[Hazard]:
        """Raises NodeError if a question has no answer."""
        if self._is_off or not hazards:
            return []
        survey, real, keys_read = self._choose_survey(), [], 0
        heads = await survey.find_heads([hazard.name for hazard in hazards])
        for hazard in hazards if heads or self.opened else ():
            head = heads.get(hazard.name)
            if hazard.receiver and (not head or head.owner == hazard.receiver):
                continue
            if hazard.name in self.opened or head and await concerns(survey, hazard, head):
                real.append(hazard)
            elif head and hazard.key and keys_read < KEYS_READ_MAX:
                if await survey.has_ciphertext(hazard.key):
                    real.append(hazard)
                else:
                    keys_read += 1
        if survey is self._newest:
            self._survey = survey
        return real
