# SPDX-License-Identifier: Apache-2.0
"""The policy for connections (docs/spec/client-pool.md)."""
import asyncio
import pickle
import socket
import threading
import time
from typing import Any
from unittest.mock import patch

from creto import AsyncClient
from creto._proxy import choose_proxy
from mock_node import KEY, NodeTest, record
from test_events import ledger
from test_transport import BOTH, count_connections


class Pool(NodeTest):
    @patch("creto._http.Clock.is_late", lambda self: False)
    def test_nodes_are_asked_at_the_same_time(self) -> None:
        def meet(request: Any) -> Any:
            both.wait(20)
            return record("x")(request)

        for get in BOTH:
            both = threading.Barrier(2)
            self.assertEqual(get([self.serve(answer).url for answer in (meet, meet, record("lie"))]), ["x"])

    @patch("creto._http.PATIENCE", 600)
    def test_a_slow_node_is_left_behind(self) -> None:
        def slow(request: Any) -> Any:
            self.hang(request)
            return record("late")(request)

        for get in BOTH:
            self.assertEqual(get([self.serve(slow).url, self.serve(record("x")).url]), ["x"])

    @patch.dict("creto._transport.LANES", prompt=3)
    def test_many_calls_share_few_connections(self) -> None:
        async def read_all() -> Any:
            async with AsyncClient(node.url) as client:
                return await asyncio.gather(*(client.get("a") for _ in range(40)))

        node = self.serve(record("x"))
        self.assertEqual(len(asyncio.run(read_all())), 40)
        self.assertLessEqual(count_connections(node), 3)

    @patch("creto._http.PATIENCE", 2)
    def test_a_slow_look_up_and_a_dead_address_do_not_count(self) -> None:
        def look_up(*name: Any, flags: int = 0, **rest: Any) -> Any:
            if flags:
                raise socket.gaierror
            time.sleep(2.2)
            return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", each.getsockname()) for each in (dead, node.socket)]

        node, dead = self.serve(lambda request: time.sleep(0.05) or record("x")(request)), socket.socket()
        with dead, patch("socket.getaddrinfo", look_up):
            dead.bind(("127.0.0.1", 0))
            self.assertEqual(BOTH[0]("http://node.test"), ["x"])

    def test_a_follower_outlives_a_timeout(self) -> None:
        async def follow() -> Any:
            async with AsyncClient(node.url) as client:
                events = await client.events(after="0")
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(anext(events), 0.1)
                node.answer = ledger(3)
                return await anext(events)

        node = self.serve(self.hang)
        self.assertEqual(asyncio.run(follow())["commit_index"], 3)

    def test_the_variables_for_a_proxy(self) -> None:
        given = {"https_proxy": "", "no_proxy": "", "HTTPS_PROXY": "proxy.test"}
        self.assertIsNotNone(choose_proxy("https://a.test", given))
        for host, entry in ("a.test", "a.test:443"), ("a.test.", "a.test"), ("a.test", "a.test."):
            self.assertIsNone(choose_proxy("https://" + host, {**given, "NO_PROXY": entry}))

    def test_a_key_says_how_it_reaches_another_process(self) -> None:
        self.assertRaisesRegex(TypeError, "to_pem", pickle.dumps, KEY)
