# SPDX-License-Identifier: Apache-2.0
"""Finds the approvals that a withdrawal leaves in force (docs/spec/senders.md, Withdrawals)."""
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from typing import Any

from ._errors import NodeError, logs_warnings, warn
from ._nodes import Nodes
from ._reading import Pages, Reading
from ._transaction import Transaction, decode_signed_part

LOOKUPS_MAX = 256  # for one search; beyond that, its answer is yes


def approvals_in(operations: Sequence[Any], sender: str, withdraw: bool) -> Iterator[tuple[str, str]]:
    """Each approval or each withdrawal, as its proposal and its sender; also those inside a PROPOSE."""
    for op in operations:
        if op["op"] == "approve" and bool(op.get("withdraw")) == withdraw:
            yield op["proposal"], sender
        elif op["op"] == "propose":
            try:
                inner, _ = decode_signed_part(bytes.fromhex(op["transaction"]))
            except (ValueError, KeyError):  # the ledger rejects it
                continue
            yield from approvals_in(inner.operations, inner.account, withdraw)


async def search(first: Iterable[str], goal: str, expand: Callable[[str], Awaitable[list[str]]]) -> bool:
    seen = list(dict.fromkeys(first))
    for each in seen:
        if goal in seen or len(seen) > LOOKUPS_MAX:
            return True
        seen += [new for new in dict.fromkeys(await expand(each)) if new not in seen]
    return False


def approved_by(proposal: dict[str, Any]) -> list[str]:
    return [each for each, _ in approvals_in(proposal["operations"], "", withdraw=False)]


async def find_waiting(nodes: Nodes, signer: str, withdrawn: str, sender: str) -> list[str]:
    async def members_of(account: str) -> list[str]:
        found = await Reading(nodes, "/v1/accounts/" + account).run("unknown-account")
        return [each["account"] for each in (found or {}).get("members", [])
                if each["is_group"] or each["account"] == signer]

    async def follow(proposal: str) -> list[str]:
        """A deleted proposal can be created again, and its contents are unknown."""
        found = await Reading(nodes, "/v1/proposals/" + proposal).run("no-such-proposal")
        return [withdrawn] if not found else approved_by(found) if found["state"] == "open" else []

    pages, waiting = Pages(nodes, "/v1/proposals?state=open", "", "proposals"), []
    while not pages.has_ended:
        for proposal in await pages.fetch():
            is_withdrawn = proposal["id"] == withdrawn
            approvers = {each["account"] for each in proposal["approvals"]} - ({sender} if is_withdrawn else set())
            if (proposal["state"] == "open" and (is_withdrawn or await search(approved_by(proposal), withdrawn, follow))
                    and await search(approvers, signer, members_of)):
                waiting.append(proposal["id"])
    return waiting


async def warn_of_waiting_approvals(nodes: Nodes, transaction: Transaction) -> None:
    """Anybody can list the signer in a group and so cause a warning, which must not stop the withdrawal."""
    for withdrawn, sender in approvals_in(transaction.operations, transaction.account, withdraw=True):
        before = logs_warnings.set(True)
        try:
            for each in await find_waiting(nodes, transaction.account, withdrawn, sender):
                warn(f"an approval by you or your group stays in the proposal {each}, and can count for "
                     f"{withdrawn}; withdraw it there, too")
        except NodeError as error:
            warn(f"no node says whether another approval of yours can still count for {withdrawn}: {error}")
        finally:
            logs_warnings.reset(before)
