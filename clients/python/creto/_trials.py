# SPDX-License-Identifier: Apache-2.0
"""Dry runs and queries: code that a node runs on its newest state, without keeping anything."""
from collections.abc import Mapping, Sequence
from typing import Any

from ._bytes import Text, demand, encode_id, to_bytes
from ._errors import Error
from ._likeness import result_of
from ._nodes import Nodes
from ._operations import FUEL_MAX, Operation, check_label, runs_code
from ._reading import Reading
from ._results import Outcome, QueryResult, Trap
from ._steps import fits_operations, is_ending, is_text, read_trace
from ._transaction import decode_signed_part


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

    def __init__(self, nodes: Nodes, signed_part: bytes) -> None:
        super().__init__(nodes, "/v1/trials", check=self._complete, body=signed_part)
        self._transaction = decode_signed_part(signed_part)[0]

    def _complete(self, answer: dict[str, Any]) -> None:
        complete_trial(answer)
        tx, results, answer["trace"] = self._transaction, answer["operations"], read_trace(answer)
        demand(answer["result"] != "ok"
               or len(results) == len(tx.operations) and (tx.independent or set(results) == {"ok"})
               and fits_operations(answer["trace"], tx.operations, results), "its answer is about something else")


async def query(nodes: Nodes, contract: str, function: str, input: Text | bytes) -> QueryResult:
    def complete(answer: dict[str, Any]) -> None:
        complete_trial(answer)
        demand(is_ending(answer), "its answer is not that of a query")

    demand(check_label(function) not in (".", ".."), f"a URL cannot name the function {function}")
    path = f"/v1/contracts/{encode_id(contract).hex()}/query/{function}"
    answer = await Reading(nodes, path, check=complete, body=to_bytes(input)).run()
    if answer["result"] != "ok":
        raise ContractError(answer["result"], answer, answer["logs"])
    return QueryResult(output=answer["output"], fuel_used=answer["fuel_used"],
                       commit_index=answer["commit_index"], logs=answer["logs"])
