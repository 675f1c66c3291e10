# SPDX-License-Identifier: Apache-2.0
"""cost.py KEY_FILE URL URL URL URL: the processor time of a read and a write, with one node and with all of them."""
import statistics
import sys
import time
from collections.abc import Callable
from pathlib import Path

from creto import Client, Key

KEY, URLS = Key.from_pem(Path(sys.argv[1]).read_bytes()), sys.argv[2:]


def write(client: Client) -> object:
    return client.submit(client.sign(KEY, [{"op": "put", "key": "cost", "value": "x"}]))


def read(client: Client) -> object:
    return client.get("cost")


def measure_ms(call: Callable[[Client], object], client: Client, count: int) -> float:
    begun = time.process_time()
    for _ in range(count):
        call(client)
    return 1000 * (time.process_time() - begun) / count


clients = Client(URLS[0]), Client(URLS)
for call, count in (write, 20), (read, 100):
    runs = [[measure_ms(call, client, count) for client in clients] for _ in range(7)]
    plain, checked = map(statistics.median, zip(*runs))
    print(f"{call.__name__}: {plain:.2f} ms with one node, {checked:.2f} ms with all, {checked / plain:.2f} times")
