# SPDX-License-Identifier: Apache-2.0
"""Turns a deploy, call or upgrade into operations by a dry run, and their outcome into a result
(docs/spec/client-rules.md, Contracts)."""
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from ._bytes import Text, demand, digest
from ._likeness import CONTRARY, PART, SAME
from ._nodes import Nodes
from ._operations import FUEL_MAX, Operation, changes_contract, effect_of_run, runs_code
from ._results import DryRun, Execution, Outcome, TraceStep
from ._transaction import Transaction
from ._trials import ContractError, DryTrial, run_dry

FUEL_LEAST = 200_000
DAY_MS = 86_400_000
NOBODY = "00" * 32

OnSigned = Callable[[Transaction], object]


class Intent(NamedTuple):
    """An operation that may lack its fuel, and the module that it needs."""

    operation: Operation
    module: bytes | None


class Sending(NamedTuple):
    """The arguments that deploy, call and upgrade share."""

    input: Text | bytes
    fuel: int | None
    once: Text | bytes | None
    account: str | None
    valid_until: int | None
    on_signed: OnSigned | None
    max_fee: int | None


def intend(op: str, code: bytes | str | None, **members: object) -> Intent:
    """`code` is a module or its hash. Members that are None are left out."""
    module = bytes(code) if isinstance(code, (bytes, bytearray)) else None
    members["code"] = code if module is None else digest(module).hex()
    return Intent({"op": op, **{name: value for name, value in members.items() if value is not None}}, module)


def intend_deploy(sender: str, code: bytes | str, owner: str | None, notice_ms: int, freeze: bool,
                  amount: int) -> Intent:
    demand(not freeze or owner is None, "a frozen contract has no owner")
    owner = NOBODY if freeze else sender if owner is None else owner
    return intend("deploy", code, owner=owner, notice_ms=notice_ms, amount=amount)


def intend_call(contract: str, function: str, code: str | None, amount: int) -> Intent:
    return intend("call", code, contract=contract, function=function, amount=amount)


def intend_upgrade(contract: str, code: bytes | str | None, owner: str | None, notice_ms: int | None, freeze: bool,
                   cancel: bool) -> Intent:
    intent = intend("upgrade", code, contract=contract, owner=owner, notice_ms=notice_ms, freeze=freeze)
    demand(changes_contract(intent.operation) != cancel,
           "upgrade needs some of code, owner, notice_ms and freeze, or else cancel")
    return intent


def fuel_for(step: TraceStep) -> int:
    return min(max(2 * step["fuel_used"], FUEL_LEAST), FUEL_MAX)


class TrialForSigning(DryTrial):
    """Outputs may depend on the time, so nodes need only agree on what is signed."""

    def compare(self, a: Any, b: Any) -> int:
        """An amount of fuel is enough for a run that has needed less than twice as much."""
        if {"quote", "needs_quote"} & {*a, *b}:
            return super().compare(a, b)
        if a["result"] != "ok" or b["result"] != "ok":
            return max(super().compare(a, b), PART) if a["result"] == b["result"] else CONTRARY
        ours, theirs = a["trace"][0], b["trace"][0]
        if [start["code"] for start in ours["actions"][:1]] != [start["code"] for start in theirs["actions"][:1]]:
            return CONTRARY
        ratio = fuel_for(theirs) / fuel_for(ours)
        return SAME if ratio == 1 else PART if 1 < ratio < 2 else CONTRARY


async def prepare(nodes: Nodes, intent: Intent, sending: Sending,
                  encode: Callable[[Sequence[Operation]], bytes]) -> list[Operation]:
    """The operations to sign. `encode` adds the check of `once`, which comes first. So a repeated call fails
    with "check-failed", whatever the contract would say to it."""
    operation = {**intent.operation, "input": sending.input}
    if sending.fuel is not None:
        operation["fuel"] = sending.fuel
    before: list[Operation] = []

    async def try_out() -> DryRun:
        return await run_dry(nodes, [*before, operation], encode, sending.max_fee, trial=TrialForSigning)

    run = await try_out()
    if run["result"] == "no-such-code" and intent.module is not None:
        before.append({"op": "code", "module": intent.module})
        run = await try_out()
    if run["result"] != "ok":
        raise ContractError(run["result"], run["trace"][0] if run["trace"] else {}, run["logs"])
    step = run["trace"][0]
    if operation["op"] == "call":
        operation["code"] = step["actions"][0]["code"]
    if sending.fuel is None:
        operation["fuel"] = run["quote"]["fuel"][0] if "quote" in run else fuel_for(step)
    return [*before, operation]


def find_run(transaction: Transaction) -> Operation:
    """Its one operation that runs code."""
    runs = list(filter(runs_code, transaction.operations))
    demand(len(runs) == 1, "execute takes one deploy, call or upgrade; use submit, and read its trace")
    return runs[0]


def execution_of(operation: Operation, outcome: Outcome) -> Execution:
    """The delivery has seen that the trace of a final outcome fits the transaction."""
    if outcome["state"] != "final":
        raise ContractError(outcome["result"], outcome["trace"][0] if "trace" in outcome else {}, outcome=outcome)
    step = outcome["trace"][0]
    if outcome.get("failed") and (result := outcome["operations"][step["operation"]]) != "ok":
        raise ContractError(result, step, outcome=outcome)
    actions = step["actions"]
    effect = effect_of_run(operation, actions)
    return Execution(id=outcome["id"], commit_index=outcome["commit_index"],
                     contract=(actions[0] if actions else operation)["contract"], effect=effect,
                     output=step["output"], fuel_used=step["fuel_used"], actions=actions)
