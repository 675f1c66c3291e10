#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""relay.py PORT TARGET-PORT ROUND-TRIP-MS: delays UDP on the loopback, for one client at a time."""
import asyncio
import sys

Address = tuple[str, int]


class Relay(asyncio.DatagramProtocol):
    out: asyncio.DatagramTransport
    client: Address

    def __init__(self, target: Address, delay_s: float) -> None:
        self.target, self.delay_s = target, delay_s

    def datagram_received(self, data: bytes, addr: Address) -> None:
        if addr != self.target:
            self.client = addr
        to = self.client if addr == self.target else self.target
        asyncio.get_running_loop().call_later(self.delay_s, self.out.sendto, data, to)


async def main(port: int, target_port: int, round_trip_ms: int) -> None:
    relay = Relay(("127.0.0.1", target_port), round_trip_ms / 2000)
    loop = asyncio.get_running_loop()
    relay.out, _ = await loop.create_datagram_endpoint(lambda: relay, ("127.0.0.1", port))
    await loop.create_future()


asyncio.run(main(*map(int, sys.argv[1:])))
