# SPDX-License-Identifier: Apache-2.0
"""The writer for threads."""
import threading
from concurrent.futures import Future
from typing import Self

from ._bytes import Text
from ._core import Core
from ._key import Signer
from ._operations import Operation
from ._results import WriteResult
from ._transport import run
from ._write_queue import Write
from ._writer_core import WriterCore


class Writer(WriterCore):
    """Puts and deletes of one key that share signatures. Client.writer makes one, and threads may share it.

    A lone call leaves at once. Calls that arrive meanwhile become independent operations of one transaction.
    Writes to one record take effect in the order of the calls.
    """

    def __init__(self, core: Core, key: Signer, account: str | None, calls_max: int, bytes_max: int) -> None:
        super().__init__(core, key, account, calls_max, bytes_max)
        self._changed = threading.Condition(self._lock)

    def put(self, key: Text | bytes, value: Text | bytes) -> Future[WriteResult]:
        """Queues a put, and returns the future of its result. It waits while the queue is full.

        Raises ValueError for a wrong key or value or a closed writer, and SealError like Client.sign.
        The future raises OutcomeOpen if the put may still execute; after any other error it was not sent.
        If its `cancel()` returns True, the put is never signed. Its callbacks must not wait for this writer.

            is_done = writer.put("log/17", "door opened").result()["result"] == "ok"
        """
        return self._write({"op": "put", "key": key, "value": value})

    def delete(self, key: Text | bytes) -> Future[WriteResult]:
        """Queues a delete, like `put`."""
        return self._write({"op": "delete", "key": key})

    def flush(self) -> None:
        """Waits until each earlier call has its result or its error. It raises none of these; see `failed`."""
        self._check_process()
        with self._changed:
            last_number = self._calls
            self._changed.wait_for(lambda: self._has_answered(last_number))

    def close(self) -> None:
        """Refuses further calls, and flushes."""
        self._is_closed = True
        self.flush()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _write(self, operation: Operation) -> Future[WriteResult]:
        write = self._encode(operation)
        future: Future[WriteResult] = Future()
        write.future = future
        with self._changed:
            while not self._add(write):
                self._changed.wait()
        self._start_job(write)
        return future

    def _spawn_job(self) -> None:
        thread = threading.Thread(target=lambda: run(self._run_job()), name="creto writer", daemon=False)
        try:
            thread.start()
        except RuntimeError:  # the interpreter is exiting, or has no further thread
            thread.run()

    def _begin(self, write: Write) -> bool:
        return bool(write.future.set_running_or_notify_cancel())

    def _notify(self) -> None:
        self._changed.notify_all()
