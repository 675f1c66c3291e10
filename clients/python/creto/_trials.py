# SPDX-License-Identifier: Apache-2.0
"""Dry runs and queries: code that a node runs on its newest state, without keeping anything."""
from collections.abc import Callable, Mapping, Sequence
from typing import Any, cast

from ._bytes import Text, demand, encode_id, to_bytes
from ._errors import Error, NodeError
from ._likeness import result_of
from ._nodes import Nodes, Reply
from ._older import older_refusal
from ._operations import FUEL_MAX, Operation, check_label, runs_code
from ._reading import Reading
from ._results import DryRun, Outcome, QueryResult, Trap
from ._rule import Word
from ._steps import fits_operations, is_ending, is_text, read_trace
from ._transaction import decode_signed_part

RULE_OPERATIONS_MAX = 32


def explain(result: str, ending: Mapping[str, Any]) -> str:
    if "message" in ending:
        return f"{result}: {ending['message']!r}"
    if "trap" not in ending:
        return result
    trap = ending["trap"]
    place = f" in function {trap.get('name', trap['function'])!r}" if "function" in trap else ""
    text = f"{result}: {trap['reason']}{place} ({trap.get('text')})"
    return "".join(char if char.isprintable() else "?" for char in text)


class ContractError(Error):
    """A deploy, call, upgrade or query has failed, and has had no effect.

    result: a label such as "contract-failed", "trapped", "out-of-fuel" or "check-failed".
    contract_message: with "contract-failed", what the contract has said.
    trap: with "trapped", why and where.
    logs: of a dry run or query.
    outcome: of the transaction. None: a dry run or query has failed, and nothing was signed.
    """

    def __init__(self, result: str, ending: Mapping[str, Any], logs: Sequence[Text] = (),
                 outcome: Outcome | None = None) -> None:
        super().__init__(explain(result, ending))
        self.result, self.logs, self.outcome = result, list(logs), outcome
        self.contract_message: Text | None = ending.get("message")
        self.trap: Trap | None = ending.get("trap")


def add_fuel(operations: Sequence[Operation]) -> list[Operation]:
    """Operations without `fuel` share what the others leave."""
    fuels = [op.get("fuel") for op in operations if runs_code(op)]
    left = FUEL_MAX - sum(fuel for fuel in fuels if isinstance(fuel, int))
    share = max(0, left) // max(1, fuels.count(None))
    return [{"fuel": share, **op} if runs_code(op) else op for op in operations]


def complete_trial(answer: dict[str, Any]) -> None:
    """Raises if the answer is malformed, and adds the member that a node may leave out."""
    demand(answer["result"] == result_of(answer) != "" and all(map(is_text, answer.setdefault("logs", []))),
           "its answer is malformed")


class DryTrial(Reading):
    """Asks what this signed part would do."""

    def __init__(self, nodes: Nodes, signed_part: bytes, parameters: str = "", open_count: int | None = None) -> None:
        super().__init__(nodes, "/v1/trials" + parameters, check=self._complete, body=signed_part)
        self._transaction = decode_signed_part(signed_part)[0]
        self._open_count = open_count

    def _complete(self, answer: dict[str, Any]) -> None:
        complete_trial(answer)
        demand("quote" not in answer or len(answer["quote"]["fuel"]) == self._open_count, "its quote does not fit")
        tx, results, answer["trace"] = self._transaction, answer["operations"], read_trace(answer)
        demand(answer["result"] != "ok"
               or len(results) == len(tx.operations) and (tx.independent or set(results) == {"ok"})
               and fits_operations(answer["trace"], tx.operations, results), "its answer is about something else")


class QuotingTrial(DryTrial):
    """Passes over older nodes, which make no quotes."""

    def word_of(self, reply: Reply[Any]) -> Word:
        if isinstance(reply.content, dict) and "quote" not in reply.content:
            raise NodeError(f"{reply.peer.url} makes no quote")
        return super().word_of(reply)

    async def find_confirmed(self) -> DryRun:
        ruling = await self.decide()
        if ruling.step != "accept" or ruling.chosen.word != "answer" or self.nodes.are_divided():
            raise older_refusal("/v1/trials?quote", "max_fee or skip_notice")
        return cast(DryRun, ruling.chosen.says.value())


def find_open(given: Sequence[Operation], signed_part: bytes) -> list[int]:
    """The numbers of the operations without fuel. They are not those of `given`, because `once` adds some."""
    operations = decode_signed_part(signed_part)[0].operations[:RULE_OPERATIONS_MAX]
    numbers = [number for number, op in enumerate(operations) if runs_code(op)]
    return [number for number, op in zip(numbers, filter(runs_code, given)) if op.get("fuel") is None]


async def run_dry(nodes: Nodes, operations: Sequence[Operation], encode: Callable[[Sequence[Operation]], bytes],
                  max_fee: int | None, skip_notice: bool = False, trial: type[DryTrial] = DryTrial) -> DryRun:
    """Asks for a quote if an option or the first answer calls for one."""
    demand(max_fee is None or type(max_fee) is int and 0 <= max_fee < 2**63, "max_fee is from 0 to 2**63 - 1")
    signed_part = encode(add_fuel(operations))
    insists = max_fee is not None or skip_notice
    if not insists and not (plain := await trial(nodes, signed_part).run()).get("needs_quote"):
        return cast(DryRun, plain)
    numbers = find_open(operations, signed_part)
    values = {"open": ".".join(map(str, numbers)) or None, "max_fee": max_fee,
              "notice": "skip" if skip_notice else None}
    parameters = "".join(f"&{name}={value}" for name, value in values.items() if value is not None)
    run = cast(DryRun, await trial(nodes, signed_part, "?quote=1" + parameters, len(numbers)).run())
    if insists and run["result"] == "ok":
        if "quote" not in run:
            run = await QuotingTrial(nodes, signed_part, "?quote=1" + parameters, len(numbers)).find_confirmed()
        if max_fee is not None and run["quote"]["fee"] > max_fee:
            run["result"] = "fee-too-high"
    return run


async def query(nodes: Nodes, contract: str, function: str, input: Text | bytes) -> QueryResult:
    def complete(answer: dict[str, Any]) -> None:
        complete_trial(answer)
        demand(is_ending(answer), "its answer is not a query result")

    demand(check_label(function) not in (".", ".."), f"a URL cannot name the function {function}")
    path = f"/v1/contracts/{encode_id(contract).hex()}/query/{function}"
    answer = await Reading(nodes, path, check=complete, body=to_bytes(input)).run()
    if answer["result"] != "ok":
        raise ContractError(answer["result"], answer, answer["logs"])
    return QueryResult(output=answer["output"], fuel_used=answer["fuel_used"],
                       commit_index=answer["commit_index"], logs=answer["logs"])
