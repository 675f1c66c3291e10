# SPDX-License-Identifier: Apache-2.0
"""Sends the transactions of a collection: values, changes of readers, and grants."""
from collections.abc import Sequence
from typing import NamedTuple

from ._age import encrypt
from ._bytes import demand, encode_id
from ._core import Core
from ._key import Signer
from ._operations import Operation
from ._results import Outcome
from ._seal_changes import Change, Wish, describe_head, make_grant, plan_change
from ._seal_formats import VALUE_BYTES_MAX, Head, binding_of
from ._seal_generations import Generation, Generations
from ._seal_guard import SealError
from ._seal_heads import Heads
from ._seal_reader_keys import find_reader_key
from ._transaction import Transaction

PUT_ATTEMPTS = 4
GRANTS_MAX = 100  # in one transaction


class Sender(NamedTuple):
    """A key, and the account for which it signs."""

    key: Signer
    account: str


def sender_of(key: Signer, account: str | None) -> Sender:
    return Sender(key, encode_id(key.account if account is None else account).hex())


def need_final(outcome: Outcome) -> Outcome:
    if outcome["state"] != "final":
        raise SealError(outcome["result"], f"the transaction {outcome['id']} is {outcome['state']}")
    return outcome


class Writes:
    def __init__(self, core: Core, heads: Heads, generations: Generations) -> None:
        self._core, self._heads, self._generations, self._pins = core, heads, generations, heads.pins

    async def _submit(self, transaction: Transaction) -> Outcome:
        """One node's word is not enough: it could pretend that a reader was removed."""
        return (await self._core.submit_all([transaction], needs_two=True))[0]

    async def _send(self, sender: Sender, operations: Sequence[Operation]) -> Outcome:
        return await self._submit(await self._core.sign(sender.key, operations, account=sender.account))

    async def seal(self, sender: str, key: bytes, value: bytes) -> list[Operation]:
        demand(len(value) <= VALUE_BYTES_MAX, "a sealed value has at most 6,453 bytes")
        plaintext = binding_of(self._pins.genesis_id, sender, key) + value
        head, version = await self._heads.for_writer()
        return [{"op": "check", "key": self._pins.key_of_head, "version": version},
                {"op": "put", "key": key, "value": encrypt(head.recipient, plaintext)}]

    async def _put_once(self, sender: Sender, key: bytes, value: bytes) -> Outcome:
        operations = await self.seal(sender.account, key, value)
        return (await self._core.submit_all([await self._core.sign(sender.key, operations, account=sender.account)]))[0]

    async def put(self, sender: Sender, key: bytes, value: bytes) -> Outcome:
        """A rejected transaction can never execute, so it is safe to seal again for the new head."""
        outcome = await self._put_once(sender, key, value)
        for _ in range(PUT_ATTEMPTS - 1):
            if outcome["result"] != "check-failed":
                break
            await self._heads.prove_for_writer(outcome.get("commit_index", 0))
            outcome = await self._put_once(sender, key, value)
        return need_final(outcome)

    async def change(self, sender: Sender, wish: Wish) -> Change:
        core, manager = self._core, self._pins.manager
        if sender.account != manager and "members" not in (await core.account(manager) or {}):
            raise SealError("not-manager", f"only {manager} can change the readers")
        head, grants, operations = await plan_change(self._heads, sender.account, wish)
        need_final(await self._send(sender, grants))
        if sender.account != manager:  # a member must not be able to delete them after its removal
            gives = [{"op": "give", "key": grant["key"], "account": manager} for grant in grants]
            need_final(await self._send(sender, gives))
        transaction = await (core.sign(sender.key, operations, account=manager) if sender.account == manager
                             else core.propose(sender.key, manager, operations, sender.account, False, None))
        found, _ = await self._heads.for_manager(need_final(await self._submit(transaction))["commit_index"])
        if found and found.head == head:
            return describe_head(head)
        if not transaction.proposal_id:
            raise SealError("replaced", "the chain has another head than this change")
        proposal = await core.proposal(transaction.proposal_id)
        if proposal and proposal["state"] == "failed":
            raise SealError(str(proposal.get("last_result")), "the proposal has failed")
        return {**describe_head(head), "proposal": transaction.proposal_id}

    async def add(self, sender: Sender, accounts: list[str], history: bool) -> Change:
        if history:
            await self._find_grantable((await self._heads.for_reader())[0])
        change = await self.change(sender, Wish(add=accounts))
        for account in accounts if history and "proposal" not in change else []:
            await self.grant(sender, account)
        return change

    async def _find_grantable(self, head: Head) -> list[Generation]:
        if generations := await self._generations.find(head):
            return generations
        raise SealError("no-key", "the identities open no generation of this collection")

    async def grant(self, sender: Sender, account: str) -> list[int]:
        """The head that shows the reader also limits the generations, so a removal cannot slip between."""
        head = (await self._heads.prove_for_writer()).head
        if account not in head.accounts:
            raise SealError("not-reader", f"{account} is not a reader")
        generations = await self._find_grantable(head)
        key = await find_reader_key(self._heads.proofs, account, head)
        for start in range(0, len(generations), GRANTS_MAX):
            batch = generations[start:start + GRANTS_MAX]
            need_final(await self._send(sender, [make_grant(self._pins, each, key) for each in batch]))
        return sorted(generation.number for generation in generations)
