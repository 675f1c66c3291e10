# SPDX-License-Identifier: Apache-2.0
"""The trace in the results of a receipt, and all that took effect (docs/spec/contracts.md, Traces)."""
from collections.abc import Sequence
from typing import NamedTuple

from ._bytes import Reader, demand, digest, to_text
from ._operations import Operation, decode_action, effect_of_run, numbers_of_runs
from ._results import TraceStep, Trap
from ._tables import RESULTS, TRAPS

MARK = b"\xff"
OPERATIONS_MAX, ACTIONS_MAX = 1024, 256
NO_FUNCTION = 2 ** 32 - 1
BYTES_MAX = 32_768 + 32 * (10 + 256)  # actions and outputs, and 32 steps with the longest message


class Step(NamedTuple):
    operation: int
    fuel_used: int
    output: bytes
    actions: list[Operation]


def split_results(field: bytes) -> tuple[bytes, bytes | None]:
    """The result of each operation, and the trace if there is one."""
    results, mark, trace = field.partition(MARK)
    return results, trace if mark else None


def read_step(reader: Reader) -> Step:
    return Step(reader.number(2), reader.number(4), reader.sized(2),
                [decode_action(reader) for _ in range(reader.number(2))])


def decode_trace(trace: bytes | None) -> list[Step]:
    if trace is None:
        return []
    reader, steps = Reader(trace), []
    try:
        demand(0 < len(trace) <= BYTES_MAX, "it has a wrong length")
        while reader.rest:
            steps.append(read_step(reader))
        numbers = [step.operation for step in steps]
        demand(numbers == sorted(set(numbers)) and numbers[-1] < OPERATIONS_MAX, "its steps are not in order")
        demand(sum(len(step.actions) for step in steps) <= ACTIONS_MAX, "it has too many actions")
    except ValueError as error:
        raise ValueError(f"the trace is malformed: {error}") from error
    return steps


def read_trap(output: bytes) -> Trap | None:
    """None: a later protocol may have further reasons."""
    if len(output) != 1 + 4 + 32 or output[0] not in TRAPS:
        return None
    reader = Reader(output)
    (reason, text), index = TRAPS[reader.number(1)], reader.number(4)
    trap = Trap(reason=reason, text=text, code=reader.id())
    return trap if index == NO_FUNCTION else {**trap, "function": index}


def describe_step(step: Step, results: bytes) -> TraceStep:
    """As a node shows it. The result of its operation says what the output means."""
    head, result = TraceStep(operation=step.operation, fuel_used=step.fuel_used), RESULTS.get(results[step.operation])
    if result == "ok":
        return {**head, "output": to_text(step.output), "actions": step.actions}
    if result == "contract-failed":
        return {**head, "message": to_text(step.output)}
    trap = read_trap(step.output) if result == "trapped" else None
    return {**head, "trap": trap} if trap else head


def without_module(operation: Operation) -> Operation:
    """A module is shown by its hash and its length."""
    if operation["op"] != "code":
        return operation
    module = bytes.fromhex(operation.get("module", ""))
    return {"op": "code", "code": digest(module).hex(), "bytes": len(module)}


def effects_of(operations: Sequence[Operation], results: bytes, steps: list[Step]) -> list[Operation]:
    """The operations that took effect, each followed by the actions of the contracts that it ran."""
    by_number = {step.operation: step for step in steps}
    demand(list(by_number) == numbers_of_runs(operations) and len(results) == len(operations),
           "the results are not those of the transaction")
    effects: list[Operation] = []
    for number, (operation, result) in enumerate(zip(operations, results)):
        if result != 0:
            continue
        if step := by_number.get(number):
            run = {**operation, "fuel_used": step.fuel_used, "output": to_text(step.output)}
            if operation["op"] == "upgrade":
                run["effect"] = effect_of_run(operation, step.actions)
            effects += [run, *step.actions]
        else:
            effects.append(without_module(operation))
    return effects
