# SPDX-License-Identifier: Apache-2.0
"""Which requests a client with a context makes, how it logs them, and when it warns of its context."""
import asyncio
import io
import json
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import redirect_stdout
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

from creto import AsyncClient, Client, Node, NodeError, Transaction, Trust
from creto._heights import Sighting, recall_height
from creto._transport import Transport
from creto.mirror import main as run_mirror
from creto.mirror._genesis import Genesis
from mock_node import KEY, STALE, STATUS, problem, record
from test_contexts import CHAIN, FILE, ContextTest, member
from test_reads import down
from test_writes import item

HEIGHTS = json.loads((Path(__file__).parents[3] / "tests/vectors/heights.json").read_text())
PUT = {"op": "put", "key": "invoice/1", "value": "paid"}
PLAIN_PUT = {"op": "put", "key": "price", "value": "41"}  # the guard of sealed collections asks nothing about it
NEW_COMMITTEE = {"epoch": 5, "stakes": {**FILE["trust"]["committees"][0]["stakes"], "a/0a/0": 3, "e/0e/0": 1}}
TRUST_WITH_NEW_VALIDATOR = json.dumps({**FILE["trust"], "committees": [*FILE["trust"]["committees"], NEW_COMMITTEE]})


def validator(request: Any) -> Any:
    if request.path == "/v1/node/status":
        return 200, {**STATUS, "genesis_id": CHAIN, "epoch": 1}, {}
    if request.path.endswith("/outcomes"):
        return 200, {"results": [item(SimpleNamespace(id=request.body[:32].hex()))]}, {}
    if request.body:
        return 200, {"results": [item(Transaction.decode(request.body[4:]))]}, {}
    return problem(404, "no-such-key")(request)


class LookUps(ContextTest):
    """No node is late, and the look-ups age only when a test moves `now`."""

    def setUp(self) -> None:
        super().setUp()
        self.now = 1.0
        self.enterContext(patch("creto._http.Clock.is_late", lambda self: False))
        self.enterContext(patch("creto._reading.Reading.patience", lambda self: 60))
        for module in "keeper", "nodes", "terms", "seal_guard", "seal_survey":
            self.enterContext(patch(f"creto._{module}.time", SimpleNamespace(monotonic=lambda: self.now)))

    def start(self, answer: Any = member(validator)) -> Client:
        self.open(*[answer] * 4)
        return self.enterContext(Client(context="trade"))

    def take_requests(self) -> Counter[str]:
        """By the second part of their paths."""
        paths = [node.seen.pop()[0] for node in self.nodes for _ in list(node.seen)]
        return Counter(path.split("?")[0].split("/")[2] for path in paths)

    def put(self, client: Client, operation: Any, after: float) -> Counter[str]:
        self.now += after
        self.assertEqual(client.submit(client.sign(KEY, [operation]))["state"], "final")
        return self.take_requests()

    def test_sightings_confirm_the_shared_heights(self) -> None:
        for vector in HEIGHTS:
            nodes = [SimpleNamespace(weight=1, sighting=Sighting(), usual_epoch=None) for _ in range(4)]
            for node, (epoch, commit, *is_old) in zip(nodes, vector["sightings"]):
                node.sighting, node.usual_epoch = Sighting(epoch, commit, 10 if is_old else 11), epoch
            for node, epoch in zip(nodes, vector.get("usual", [])):
                node.usual_epoch = epoch
            self.assertEqual(recall_height(nodes, 2, 10), vector["height"], vector["name"])

    def test_a_lone_put_makes_fewer_than_six_requests(self) -> None:
        client = self.start()
        first = self.put(client, PUT, 0)
        self.assertEqual((first["committees"], first["state"], first["node"]), (4, 2, 2))
        for operation, after, statuses in (PUT, 2, 0), (PUT, 10, 0), (PLAIN_PUT, 4, 0), (PLAIN_PUT, 6, 2):
            later = self.put(client, operation, after)
            self.assertEqual(later["node"], statuses)
            self.assertLess(later.total(), 6)

    def test_old_states_and_stale_nodes_show_no_height(self) -> None:
        def partly_stale(request: Any) -> Any:
            status, body, headers = member(validator)(request)
            return status, body, headers | (STALE if "stale" in request.path else {})

        client = self.start(partly_stale)
        self.put(client, PLAIN_PUT, 0)
        self.now += 6
        client.get("a", at=5)
        self.assertEqual(self.put(client, PLAIN_PUT, 0)["node"], 2)
        client.get("stale")
        self.assert_warned("stale")
        self.assertEqual(self.put(client, PLAIN_PUT, 0)["node"], 2)

    def test_tasks_share_their_look_ups(self) -> None:
        async def sign_all() -> None:
            async with AsyncClient(context="trade") as client:
                await asyncio.gather(*(client.sign(KEY, [PUT]) for _ in range(40)))

        self.start()
        asyncio.run(sign_all())
        self.assertEqual(self.take_requests(), {"committees": 4, "state": 2, "node": 2})

    def test_threads_share_their_look_ups(self) -> None:
        def answer_when_all_wait(request: Any) -> Any:
            have_joined.wait(20)
            return validator(request)

        async def wait_briefly(transport: Transport, event: threading.Event) -> None:
            waiting.add(threading.get_ident())
            if len(waiting) == 7:
                have_joined.set()
            event.wait(0.1)

        waiting, have_joined = set(), threading.Event()
        client = self.start(member(answer_when_all_wait))
        with patch.object(Transport, "_wait_briefly", wait_briefly), ThreadPoolExecutor(8) as threads:
            list(threads.map(lambda _: client.sign(KEY, [PLAIN_PUT]), range(8)))
        self.assertEqual(self.take_requests(), {"committees": 4, "node": 2})

    def test_a_cancelled_task_leaves_the_look_up_to_the_next(self) -> None:
        async def cancel_first() -> Transaction:
            async with AsyncClient(context="trade") as client:
                first, second = [asyncio.create_task(client.sign(KEY, [PLAIN_PUT])) for _ in range(2)]
                await asyncio.sleep(0)
                first.cancel()
                return await second

        self.start()
        self.assertEqual(asyncio.run(cancel_first()).valid_until_commit, 20_005)

    def test_each_task_gets_the_failure_of_a_shared_look_up(self) -> None:
        async def sign_all() -> Any:
            async with AsyncClient(context="trade") as client:
                return await asyncio.gather(*(client.sign(KEY, [PLAIN_PUT]) for _ in range(5)), return_exceptions=True)

        self.start(member(problem(503, "unavailable")))
        self.assertEqual([type(result) for result in asyncio.run(sign_all())], [NodeError] * 5)
        self.assertEqual(self.take_requests()["node"], 4)

    def test_only_a_new_validator_without_a_url_causes_one_warning(self) -> None:
        self.open(*[member(record("x"))] * 3)  # the file has never had the URL of d
        trust = Trust(TRUST_WITH_NEW_VALIDATOR)
        with Client(context="trade", trust=trust) as client, self.assertLogs("creto") as logs:
            for self.now in 1, 100:
                client.get("a")
        self.assertEqual(len(logs.output), 1)
        self.assertIn("'creto context update --node e=URL'", logs.output[0])

    def test_with_tls_the_advice_includes_the_ca_certificate(self) -> None:
        self.open(*[member(record("x"))] * 4)
        path = self.folder / "network.json"
        path.write_text(path.read_text().replace(self.nodes[3].url, self.nodes[3].url.replace("http:", "https:")))
        with Client(context="trade", trust=Trust(TRUST_WITH_NEW_VALIDATOR)) as client, self.assertLogs("creto") as logs:
            client.get("a")
        self.assertIn("'creto context update --validator FILE'", logs.output[0])

    def test_no_node_waits_for_events_if_the_client_knows_of_a_later_recovery(self) -> None:
        era = 10 ** 9
        self.open(*[member(lambda _: (200, {"events": [], "next": "9.0", "more": False, "era": era}, {}), era)] * 4)
        committee = {**FILE["trust"]["committees"][0], "epoch": era}
        trust = Trust(json.dumps({**FILE["trust"], "epoch": era, "committees": [committee]}))
        with Client(context="trade", trust=trust) as client, self.assertRaisesRegex(NodeError, "recovery"):
            next(client.events(after="9.0.0"))
        self.assertNotIn("wait=5", [headers["Prefer"] for node in self.nodes for _, headers, _ in node.seen])

    def test_the_mirror_warns_once_of_a_new_validator(self) -> None:
        def with_head(request: Any) -> Any:
            return 200, {"events": [], "next": "5.4294967295", "more": False, "era": 0}, {}

        self.open(*[member(with_head)] * 3)
        (self.folder / "trust.json").write_text(TRUST_WITH_NEW_VALIDATOR)
        for name in "signal.signal", "warnings.showwarning", "logging.basicConfig":
            self.enterContext(patch(name))
        self.enterContext(patch("creto.mirror._mirror.Mirror._follow"))
        self.enterContext(patch("creto.mirror._command.read_genesis", lambda file: Genesis(CHAIN, 0, {})))
        with redirect_stdout(io.StringIO()), self.assertLogs("creto") as logs:
            self.assertEqual(run_mirror([str(self.home / "ledger.db"), "--once", "--context", "trade"]), 0)
        self.assertEqual(len(logs.output), 1)

    def test_the_log_shows_each_request_and_no_token(self) -> None:
        urls = [self.serve(answer).url for answer in (down, record("x"))]
        with Client([Node(url, "secret") for url in urls]) as client, self.assertLogs("creto", "DEBUG") as logs:
            client.get("a")
        self.assertRegex(logs.output[0], rf"^DEBUG:creto.requests:GET {urls[0]}/v1/state/a: \D.* \(\d+ ms\)$")
        self.assertRegex(logs.output[1], rf"^DEBUG:creto.requests:GET {urls[1]}/v1/state/a: 200 \(\d+ ms\)$")
        self.assertNotIn("secret", "".join(logs.output))
