# SPDX-License-Identifier: Apache-2.0
"""What contracts have done, as the answers of a node show it (docs/reference/http-contracts.md)."""
import re
from collections.abc import Sequence
from typing import Any, cast

from ._bytes import demand
from ._operations import Operation, numbers_of_runs
from ._results import TraceStep


def is_count(value: object) -> bool:
    return type(value) is int and value >= 0


def is_id(value: object) -> bool:
    return isinstance(value, str) and bool(re.fullmatch("[0-9a-f]{64}", value))


def is_text(value: object) -> bool:
    if isinstance(value, dict):
        return list(value) == ["hex"] and bool(re.fullmatch("(?:[0-9a-f]{2})*", str(value["hex"])))
    return isinstance(value, str)


def is_ending(ending: Any) -> bool:
    """Of a step or a query: how the code of a contract has ended."""
    trap = ending.get("trap", {"reason": ""}) if isinstance(ending, dict) else None
    return (isinstance(trap, dict) and isinstance(trap.get("reason"), str) and is_count(ending.get("fuel_used"))
            and is_text(ending.get("output", "")) and is_text(ending.get("message", "")))


def is_action(action: Any) -> bool:
    return (isinstance(action, dict) and isinstance(action.get("op"), str) and is_id(action.get("account"))
            and (action["op"] != "start" or is_id(action.get("contract")) and is_id(action.get("code"))))


def is_step(step: Any) -> bool:
    return (is_ending(step) and is_count(step.get("operation"))
            and isinstance(actions := step.get("actions", []), list) and all(map(is_action, actions)))


def read_trace(answer: dict[str, Any]) -> list[TraceStep]:
    """Empty: there is none, or the node has yet to fetch that part of the history."""
    trace = answer.get("trace", [])
    if trace == "unavailable":
        return []
    demand(isinstance(trace, list) and all(map(is_step, trace)), "its trace is malformed")
    return cast(list[TraceStep], trace)


def shows_effect(step: TraceStep, operation: Operation) -> bool:
    """What the step of an operation that took effect must show."""
    if "output" not in step or "actions" not in step:
        return False
    if not step["actions"]:
        return bool(operation["op"] == "upgrade")
    start = step["actions"][0]
    return start["op"] == "start" and all(
        start[name] == operation[name] for name in ("contract", "code") if name in operation)


def fits_operations(trace: list[TraceStep], operations: Sequence[Operation], results: Sequence[str] | None) -> bool:
    """Whether this can be the trace of a final transaction. Without `results`, all operations took effect."""
    results = results or ["ok"] * len(operations)
    return [step["operation"] for step in trace] == numbers_of_runs(operations) and all(
        shows_effect(step, operations[step["operation"]]) for step in trace if results[step["operation"]] == "ok")
