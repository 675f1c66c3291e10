# SPDX-License-Identifier: Apache-2.0
"""Signs, submits and judges a write in one call (docs/spec/client-rules.md, Writing in one call)."""
from collections.abc import Sequence
from contextlib import suppress
from typing import Any, Literal, NotRequired, TypedDict, cast

from ._bytes import Text, to_bytes
from ._core import Core
from ._delivery import OutcomeOpen, Refused
from ._errors import Error, NodeError, NodeWarning
from ._key import Signer
from ._operation_types import Reason, TypedOperation
from ._reading import ArchiveReading
from ._results import Outcome
from ._subject import path_of_key
from ._transaction import Transaction

# A program may have made warnings errors. After the submission, they must not look like a call that has sent nothing.
READ_FAILURES = NodeError, NodeWarning


class Written(TypedDict):
    """The operations have taken effect: by this call, or by an earlier transaction with the same `once`."""

    status: Literal["done", "done before"]
    commit_index: int  # with "done before", the version of the record of `once`
    id: NotRequired[str]  # only with "done": the transaction, for `receipt`


class Rejected(Error):
    """The transaction of a write had no effect, and never will.

    result: a label such as "overdraft", "check-failed" or "expired". "key-taken" means that another account has
        written the record of `once`.
    operation: the index of the failed operation in the list of the call. None if the transaction has failed as a
        whole or at the record of `once`, or if no node names the operation.
    outcome: the outcome of the transaction.
    """

    def __init__(self, result: str, culprit: str, operation: int | None, outcome: Outcome) -> None:
        super().__init__(f"{culprit} was rejected ({result}), so nothing was written")
        self.result, self.operation, self.outcome = cast(Reason, result), operation, outcome


def ask_to_repeat(transaction: Transaction, reason: str) -> OutcomeOpen:
    error = OutcomeOpen(transaction, reason)
    error.args = (f"it is not known whether the write is done ({reason}); repeat the call with the same `once`",)
    return error


async def read_record(core: Core, once: Text | bytes) -> dict[str, Any] | None:
    """Not by `get`, which takes the record from a receipt if the context is narrow. A receipt has no writer."""
    reading = ArchiveReading(core.nodes, path_of_key("/v1/state/", once))
    return cast(dict[str, Any] | None, await reading.run("no-such-key"))


async def find_failed(core: Core, outcome: Outcome) -> int | None:
    """The index of the failed operation in the transaction. Only a failed check comes with the outcome."""
    results = outcome.get("operations", [])
    if not results and "commit_index" in outcome:
        with suppress(*READ_FAILURES):
            results = (await core.outcome(outcome["id"]) or outcome).get("operations", [])
    return results.index(outcome["result"]) if outcome["result"] in results else None


def done_before(record: dict[str, Any]) -> Written:
    return Written(status="done before", commit_index=record["version"])


async def judge_record(core: Core, transaction: Transaction, once: Text | bytes, outcome: Outcome) -> Written | None:
    """None: the record does not exist. Anybody can write a free key and give the record away, so its writer decides."""
    try:
        record = await read_record(core, once)
    except READ_FAILURES as error:
        raise ask_to_repeat(transaction, f"the record of `once` cannot be read: {error}") from error
    if record is None:
        return None
    if "writer" not in record:
        raise ask_to_repeat(transaction, "the record of `once` exists, but no node names its writer")
    if record["writer"] != transaction.account:
        raise Rejected("key-taken", "the key of `once`, which another account has written,", None, outcome)
    return done_before(record)


async def explain_failure(core: Core, transaction: Transaction, has_once: bool, outcome: Outcome) -> Error:
    result, failed, operations = outcome["result"], await find_failed(core, outcome), transaction.operations
    start = int(operations[0]["op"] == "register")
    of_once = range(start, start + 2 * has_once)
    if has_once and result == "check-failed" and failed in (None, start):
        return ask_to_repeat(transaction, "the key of `once` was taken, but the nodes do not show its record")
    if failed is None or failed >= len(operations):
        return Rejected(result, "the transaction", None, outcome)
    if failed in of_once:
        return Rejected(result, "the record of `once`", None, outcome)
    index = failed if failed < start else failed - len(of_once)
    return Rejected(result, f"operation {index}, a {operations[failed]['op']},", index, outcome)


def deletes(transaction: Transaction, key: Text | bytes) -> bool:
    return any(op["op"] == "delete" and to_bytes(op["key"]) == to_bytes(key) for op in transaction.operations)


async def write(core: Core, key: Signer, operations: Sequence[TypedOperation], once: Text | bytes | None) -> Written:
    """An earlier payment can cause any failure, for example by leaving no money for the fee of this transaction."""
    transaction = await core.sign(key, operations, once=once)
    if once is not None and deletes(transaction, once):
        raise ValueError("a write must not delete the record of `once`; choose another key")
    try:
        [outcome] = await core.submit_all([transaction])
    except Refused:
        with suppress(*READ_FAILURES):
            if once is not None and (record := await read_record(core, once)):
                if record.get("writer") == transaction.account:
                    return done_before(record)
        raise
    except OutcomeOpen as error:
        if once is None:
            raise
        raise ask_to_repeat(transaction, error.reason) from None
    if outcome["state"] == "final":
        return Written(status="done", commit_index=outcome["commit_index"], id=outcome["id"])
    if once is not None and (written := await judge_record(core, transaction, once, outcome)):
        return written
    raise await explain_failure(core, transaction, once is not None, outcome)
