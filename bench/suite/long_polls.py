# SPDX-License-Identifier: Apache-2.0
"""long_polls.py PORT COUNT FILTER: followers of events. {} in the filter stands for the number of each. It prints a
line when all of them wait, one when each has got an event, and at SIGTERM how many requests have failed."""
import asyncio
import re
import signal
import sys


async def follow(port: int, query: str, waiting: asyncio.Barrier, served: set[object], failures: list[bytes]) -> None:
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    after = ""
    while True:
        writer.write(f"GET /v1/events?limit=100&{query}{after} HTTP/1.1\r\nHost: localhost\r\n"
                     "Prefer: wait=30\r\n\r\n".encode())
        head = await reader.readuntil(b"\r\n\r\n")
        body = await reader.readexactly(int(re.findall(rb"Content-Length: (\d+)", head)[0]))
        if not head.startswith(b"HTTP/1.1 200"):
            failures.append(head)
            continue
        if not after:
            await waiting.wait()
        if not body.startswith(b'{"events":[]'):
            served.add(writer)
        after = "&after=" + re.findall(rb'"next":"([\d.]+)"', body[-100:])[0].decode()


async def main(port: int, count: int, query: str) -> None:
    waiting, stop = asyncio.Barrier(count + 1), asyncio.Event()
    served: set[object] = set()
    failures: list[bytes] = []
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    tasks = [asyncio.create_task(follow(port, query.format(n), waiting, served, failures)) for n in range(count)]
    await waiting.wait()
    print("waiting", flush=True)
    while len(served) < count and not stop.is_set():
        await asyncio.sleep(0.1)
    print(f"served={len(served)}", flush=True)
    await stop.wait()
    print(f"failed={len(failures) + sum(task.done() for task in tasks)}", flush=True)


if __name__ == "__main__":
    asyncio.run(main(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3]))
