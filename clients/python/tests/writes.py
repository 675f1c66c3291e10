# SPDX-License-Identifier: Apache-2.0
"""writes.py URLS KEY_FILE plain|shared CALLERS SECONDS: the puts that an application with asyncio gets.

URLS has commas between the nodes, or is a context. Each caller puts 128 bytes under a new key, checks the result, and
goes on. With `plain` each put is a transaction; with `shared` the callers have one writer.
The time runs until the last result.
"""
import asyncio
import itertools
import json
import os
import sys
import time
from collections.abc import Awaitable, Callable, Mapping
from pathlib import Path

from creto import AsyncClient, Key

Put = Callable[[str, str], Awaitable[Mapping[str, object]]]


async def measure(put: Put, callers: int, seconds: float) -> dict[str, float]:
    prefix, value, numbers = os.urandom(6).hex(), os.urandom(64).hex(), itertools.count()
    latencies: list[float] = []

    async def keep_putting() -> None:
        while (called := time.monotonic()) < begun + seconds:
            result = await put(f"{prefix}/{next(numbers)}", value)
            if result["result"] != "ok" or not result["commit_index"]:
                raise RuntimeError(f"a put has failed: {result}")
            latencies.append(time.monotonic() - called)

    await put(f"{prefix}/first", value)
    begun = time.monotonic()
    await asyncio.gather(*(keep_putting() for _ in range(callers)))
    rate = len(latencies) / (time.monotonic() - begun)
    latencies.sort()
    return {"puts_per_second": round(rate, 1),
            "p50_ms": round(1000 * latencies[len(latencies) // 2], 2),
            "p99_ms": round(1000 * latencies[len(latencies) * 99 // 100], 2)}


async def main(urls: str, key_file: str, mode: str, callers: str, seconds: str) -> dict[str, float]:
    key = Key.from_pem(Path(key_file).read_bytes())

    async def put_alone(name: str, value: str) -> Mapping[str, object]:
        return await client.submit(await client.sign(key, [{"op": "put", "key": name, "value": value}]))

    async with (AsyncClient(urls.split(",")) if "://" in urls else AsyncClient(context=urls)) as client:
        if mode == "plain":
            return await measure(put_alone, int(callers), float(seconds))
        async with client.writer(key) as writer:
            return await measure(writer.put, int(callers), float(seconds))


if __name__ == "__main__":
    if len(sys.argv) != 6 or sys.argv[3] not in ("plain", "shared"):
        sys.exit(__doc__)
    print(json.dumps(asyncio.run(main(*sys.argv[1:]))))
