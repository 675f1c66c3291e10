# SPDX-License-Identifier: Apache-2.0
"""The writer for asyncio."""
import asyncio
from typing import Self

from ._bytes import Text
from ._core import Core
from ._errors import NodeError
from ._key import Signer
from ._operations import Operation
from ._results import WriteResult
from ._write_queue import Write
from ._writer_core import WriterCore


class AsyncWriter(WriterCore):
    """Like Writer, for the tasks of one event loop. Calls are in the order in which they begin to run.

    A call that is cancelled before its transaction is signed has no effect. Otherwise it goes on without its caller.
    """

    def __init__(self, core: Core, key: Signer, account: str | None, calls_max: int, bytes_max: int) -> None:
        super().__init__(core, key, account, calls_max, bytes_max)
        self._changed = asyncio.Event()
        self._entrance = asyncio.Lock()  # it is fair, so calls that wait for room keep their order
        self._tasks: set[asyncio.Task[None]] = set()

    async def put(self, key: Text | bytes, value: Text | bytes) -> WriteResult:
        """Returns the result itself. See Writer.put."""
        return await self._write({"op": "put", "key": key, "value": value})

    async def delete(self, key: Text | bytes) -> WriteResult:
        """See Writer.delete."""
        return await self._write({"op": "delete", "key": key})

    async def flush(self) -> None:
        """See Writer.flush."""
        await self._flush(closes=False)

    async def close(self) -> None:
        """See Writer.close."""
        await self._flush(closes=True)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    async def _write(self, operation: Operation) -> WriteResult:
        write = self._encode(operation)
        future: asyncio.Future[WriteResult] = asyncio.Future()
        write.future = future
        await self._entrance.acquire()  # `async with` would create two more coroutines for each call
        try:
            while not self._add(write):
                await self._changed.wait()
        finally:
            self._entrance.release()
        self._start_job(write)
        return await future

    async def _flush(self, closes: bool) -> None:
        await asyncio.sleep(0)  # a task that was just created for a call has yet to make it
        async with self._entrance:
            last_number = self._calls
            self._is_closed |= closes
        while not self._has_answered(last_number):
            await self._changed.wait()

    def _spawn_job(self) -> None:
        task = asyncio.Task(self._run_job(), name="creto writer")  # an eager task would sign before others can join
        self._tasks.add(task)
        task.add_done_callback(self._end_task)

    def _end_task(self, task: asyncio.Task[None]) -> None:
        self._tasks.remove(task)
        if task.cancelled():  # as when the event loop shuts down
            self._is_closed = True
            self._fail_waiting(NodeError("the write was not sent, because a task of the writer was cancelled"))

    def _begin(self, write: Write) -> bool:
        return not write.future.cancelled()

    def _notify(self) -> None:
        self._changed.set()
        self._changed.clear()
