# SPDX-License-Identifier: Apache-2.0
"""Puts and deletes that share signatures, written once for Writer and AsyncWriter.

A job signs and submits one batch, in a thread or a task of its own. Only one job at a time forms its batch, and
meanwhile further calls join it. An operation is signed at most once.
"""
import copy
import math
import os
import threading
import time
from abc import ABC, abstractmethod
from collections.abc import Iterable

from ._bytes import demand, encode_id, to_bytes, to_text
from ._core import Core
from ._delivery import OutcomeOpen, Parcel, Refused
from ._errors import Error, NodeError
from ._key import Signer
from ._operations import Operation, encode_operation
from ._quota import find_bytes_max
from ._results import Outcome, WriteResult
from ._seal_guard import refusal_of
from ._seal_hazards import find_hazards
from ._terms import find_terms, is_confirmed_past
from ._transaction import HEAD_BYTES, OPERATIONS_MAX, overhead_of, sign_encoded
from ._write_queue import Batch, Write, WriteQueue

CALLS_USUAL, BYTES_USUAL = 8192, 16 << 20  # of calls without an answer
JOBS_MAX = 4
ROOM_MAX = 45_000 - HEAD_BYTES  # a receipt leaves out a larger signed part, and then proves no value
QUOTA_SECONDS = 10  # for which a quota that was read is used
Answer = WriteResult | Exception


def results_of(outcome: Outcome, count: int) -> list[WriteResult]:
    labels = outcome["operations"] if outcome["state"] == "final" else [outcome["result"]] * count
    return [{"id": outcome["id"], "commit_index": outcome.get("commit_index", 0), "operation": number, "result": label}
            for number, label in enumerate(labels)]


def about_operation(error: OutcomeOpen, number: int) -> OutcomeOpen:
    own = copy.copy(error)
    own.operation = number
    return own


class WriterCore(ABC):
    def __init__(self, core: Core, key: Signer, account: str | None, calls_max: int, bytes_max: int) -> None:
        demand(calls_max >= 1 and bytes_max >= 1, "calls_max and bytes_max must be 1 or more")
        self._core, self._key, self._overhead = core, key, overhead_of(key.algorithm)
        self._account = encode_id(key.account if account is None else core.id_of(account)).hex()
        self._calls_max, self._bytes_max, self._process = calls_max, bytes_max, os.getpid()
        self._room, self._quota_until = 0, -math.inf
        self._screened = 0  # the number of the last call that the guard has seen
        self._lock = threading.RLock()  # for all below; never held while a signer, a node or a callback is called
        self._queue = WriteQueue(self._claim)
        self._unanswered: dict[int, Write] = {}  # by number, the oldest first
        self._unanswered_bytes = self._calls = self._failed = self._jobs = 0
        self._is_forming = self._is_closed = False
        self._is_enforced = False  # only a refusal shows this: no quota stops the decider or the registrar

    @property
    def failed(self) -> int:
        """How many of the queued calls have ended with an error, or with another result than "ok"."""
        return self._failed

    @abstractmethod
    def _spawn_job(self) -> None:
        """Has `_run_job` run beside the callers."""

    @abstractmethod
    def _begin(self, write: Write) -> bool:
        """Returns False if the caller has cancelled the write. After this, a cancellation does not stop it."""

    @abstractmethod
    def _notify(self) -> None:
        """Wakes the callers that wait for room or for a flush."""

    # ---- calls ----

    def _check_process(self) -> None:
        if os.getpid() != self._process:
            raise ValueError("a forked child needs a writer of its own")

    def _encode(self, operation: Operation) -> Write:
        self._check_process()
        if self._core.guard.opened:
            self._core.guard.check_opened(find_hazards([operation], self._account))
        encoded = encode_operation(operation)
        key = operation["key"]
        if type(key) is str and type(operation.get("value", "")) is str:  # unlike a bytearray, these cannot change
            return Write(key.encode(), operation, encoded)
        shown = {name: text if type(text) is str else to_text(to_bytes(text)) for name, text in operation.items()}
        return Write(to_bytes(key), shown, encoded)

    def _add(self, write: Write) -> bool:
        """Returns False if there is no room for the write."""
        with self._lock:
            if self._is_closed:
                raise ValueError("the writer is closed")
            total = self._unanswered_bytes + len(write.encoded)
            if self._unanswered and (len(self._unanswered) >= self._calls_max or total > self._bytes_max):
                return False
            write.number = self._calls = self._calls + 1
            self._unanswered[write.number], self._unanswered_bytes = write, total
            self._queue.waiting.append(write)
            return True

    def _has_answered(self, last_number: int) -> bool:
        return next(iter(self._unanswered), math.inf) > last_number

    def _forget(self, write: Write) -> None:
        del self._unanswered[write.number]
        self._unanswered_bytes -= len(write.encoded)

    def _claim(self, write: Write) -> bool:
        if not (is_wanted := self._begin(write)):
            self._forget(write)
            self._notify()
        return is_wanted

    def _answer(self, writes: list[Write], answers: Iterable[Answer]) -> None:
        pairs = list(zip(writes, answers))
        with self._lock:
            self._failed += sum(isinstance(answer, Exception) or answer["result"] != "ok" for _, answer in pairs)
        for write, answer in pairs:
            if not write.future.done():
                (write.future.set_exception if isinstance(answer, Exception) else write.future.set_result)(answer)
        with self._lock:
            for write in writes:
                self._forget(write)
            self._notify()

    def _fail(self, writes: list[Write], error: Exception) -> None:
        """Each caller gets a copy where that is safe, because raising an error adds to its traceback."""
        self._answer(writes, (copy.copy(error) if isinstance(error, Error) else error for _ in writes))

    def _fail_waiting(self, error: Exception) -> None:
        with self._lock:
            writes = self._queue.remove(lambda write: True)
        self._fail(writes, error)

    # ---- jobs ----

    def _start_job(self, added: Write | None = None) -> None:
        """Starts one if that helps the added write, or else any that waits."""
        with self._lock:
            if self._is_forming or self._jobs == JOBS_MAX:
                return
            if not any(map(self._queue.can_advance, [added] if added else self._queue.waiting)):
                return
            self._is_forming = True
            self._jobs += 1
        self._spawn_job()

    async def _run_job(self) -> None:
        with self._lock:
            batch = self._queue.take_stalled()
        batch = batch or await self._form_batch()
        with self._lock:
            self._is_forming = False
        self._start_job()
        if batch and await self._has_run_out(batch):
            with self._lock:
                self._queue.release(batch)
        elif batch:
            await self._submit(batch)
        with self._lock:
            self._jobs -= 1
        self._start_job()

    async def _has_run_out(self, batch: Batch) -> bool:
        """For a batch whose callers have left. The nodes may have pruned its outcome, and would never tell it."""
        assert batch.transaction
        return not batch.writes and await is_confirmed_past(self._core.nodes, batch.transaction.valid_until_commit)

    async def _find_room(self) -> int:
        """The bytes for operations. A transaction above the quota would fail all its callers, and could not be split,
        because it can still execute when the quota is raised. A lone call has no other caller to fail."""
        is_lone = len(self._queue.waiting) == 1 and self._room == ROOM_MAX
        if time.monotonic() > self._quota_until and not is_lone:
            self._room = min(ROOM_MAX, await find_bytes_max(self._core.nodes, self._account) - self._overhead)
            self._quota_until = time.monotonic() + QUOTA_SECONDS
        return self._room

    async def _screen(self) -> None:
        """Fails the new calls that the guard refuses or cannot check."""
        with self._lock:
            writes = [write for write in self._queue.waiting if write.number > self._screened]
            last_number = self._calls
        hazards = find_hazards([write.operation for write in writes], self._account)
        errors: dict[Write, Error]
        try:
            errors = {writes[each.number]: refusal_of(each) for each in await self._core.guard.find_real(hazards)}
        except NodeError as error:
            errors = {writes[each.number]: copy.copy(error) for each in hazards}
        with self._lock:
            refused = self._queue.remove(errors.__contains__)
            self._screened = last_number
        self._answer(refused, (errors[write] for write in refused))

    async def _form_batch(self) -> Batch | None:
        try:
            room = await self._find_room()
            genesis_id, valid_until = await find_terms(self._core.nodes)
            await self._screen()
        except Exception as error:
            self._fail_waiting(error)
            return None
        with self._lock:
            too_large = self._queue.remove(lambda write: self._is_enforced and len(write.encoded) > room)
            batch = self._queue.take_batch(OPERATIONS_MAX, room, self._screened)
        self._fail(too_large, NodeError("the write was not sent, because it is larger than the quota of its "
                                        "organisation; have the registrar raise that", 422, "above-quota", True))
        if not batch.writes:
            return None
        try:
            batch.transaction = sign_encoded(self._key, [write.operation for write in batch.writes],
                                             b"".join([write.encoded for write in batch.writes]),
                                             genesis_id, valid_until, self._account)
        except Exception as error:
            with self._lock:
                self._queue.release(batch)
            self._fail(batch.writes, error)
            return None
        return batch

    async def _submit(self, batch: Batch) -> None:
        assert batch.transaction
        writes, batch.writes = batch.writes, []
        try:
            outcome, = await self._core.deliver([Parcel(batch.transaction, needs_two=False)])
        except OutcomeOpen as error:
            self._leave_open(batch, writes, error)
        except BaseException as error:  # whatever has ended the submission, a node may have the bytes
            self._leave_open(batch, writes, OutcomeOpen(batch.transaction, repr(error)))
            if not isinstance(error, Exception):
                raise
        else:
            with self._lock:
                self._queue.release(batch)
            self._answer(writes, results_of(outcome, len(writes)))

    def _leave_open(self, batch: Batch, writes: list[Write], error: OutcomeOpen) -> None:
        with self._lock:
            given_up = self._queue.stall(batch)
            if isinstance(error, Refused) and error.result == "above-quota":
                self._quota_until, self._is_enforced = -math.inf, True
        self._answer(writes, (about_operation(error, number) for number in range(len(writes))))
        self._fail(given_up, NodeError(f"the write was not sent, because the earlier transaction {error.transaction.id}"
                                       f" has no outcome yet ({error.reason}); try again later", result="earlier-open"))
