# SPDX-License-Identifier: Apache-2.0
import copy
import json
import re
import ssl
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any, Literal, NotRequired, TypedDict, cast
from urllib.parse import quote, urlencode

from ._bytes import Text, demand, encode_id, to_bytes
from ._contents import ACCOUNT, RECORD, entry_key, lacks_transaction, subject_of
from ._delivery import Outcome, deliver
from ._key import Key
from ._nodes import Node, NodeError, Nodes, Request
from ._operations import Operation
from ._receipt import Receipt, ReceiptError, prove
from ._transaction import Transaction, decode_signed_part, encode_signed_part
from ._trust import Trust
from ._trust_update import update_trust

HOUR = 3600
UPDATES_MAX = 3  # for one receipt
UPDATE_LOCK = threading.RLock()  # not of a client, so that one can be copied


class Record(TypedDict):
    key: Text
    value: Text
    owner: str
    version: int
    timestamp_ms: NotRequired[int]


class Event(TypedDict, total=False):
    """docs/reference/http-events.md says which members each kind has."""

    event: Literal["transaction", "commit", "epoch"]
    event_id: str
    commit_index: int
    timestamp_ms: int
    id: str
    position: int
    account: str
    result: str
    operations: list[Operation]
    digest: str
    transactions: int
    movements: list[dict[str, Any]]  # money that no operation states, such as a fee
    epoch: int


def percent(text: Text | bytes) -> str:
    return quote(to_bytes(text), safe="")


def rank_of(event_id: str | None) -> tuple[int, ...]:
    return tuple(map(int, ((event_id or "0.0") + ".999999999").split(".")[:2]))


def read_events(body: bytes, after: str | None, era: int | None) -> tuple[list[Event], str, int]:
    page = json.loads(body)
    demand(page["era"] >= (era or 0), "it has not applied the last recovery")
    if era not in (None, page["era"]):
        raise NodeError("a recovery may have abandoned events", 409, "recovered")
    events = [cast(Event, {**e["data"], "event": e["event"], "event_id": e["id"]})
              for e in page["events"]]
    *ranks, last = map(rank_of, [after, *(event["event_id"] for event in events), page["next"]])
    demand(ranks == sorted(set(ranks)) and last >= ranks[-1], "its events are not in order")
    return events, page["next"], page["era"]


class Client:
    """Threads may share one.

    genesis_id: nodes of another chain are passed over. Default: of `trust`, or of the first node.
    trust: a trust file. With it, a node that sends a false receipt is passed over.
    on_trust: gets the text of that file when the client has updated it. Store it for verify_receipt.
    agree: how many nodes must report the same outcome: one more than may lie.
    timeout: seconds for an outcome or a receipt.
    """

    def __init__(self, nodes: Node | str | Sequence[Node | str], *, genesis_id: str = "",
                 trust: Trust | bytes | str | None = None, agree: int = 1, timeout: float = 30,
                 tls: ssl.SSLContext | None = None,
                 on_trust: Callable[[str], object] | None = None) -> None:
        nodes = [nodes] if isinstance(nodes, (Node, str)) else nodes
        self._trust = trust if trust is None or isinstance(trust, Trust) else Trust(trust)
        genesis_id = genesis_id or (self._trust.genesis_id if self._trust else "")
        self._nodes = Nodes([Node(node) if isinstance(node, str) else node for node in nodes],
                            genesis_id and encode_id(genesis_id).hex(), tls)
        demand(1 <= 2 * agree - 1 <= len(nodes) and (agree == 1 or genesis_id),
               "agree=N needs 2 N - 1 nodes, and genesis_id or trust")
        self._agree, self._timeout = agree, timeout
        self._on_trust, self._updated_at = on_trust, time.monotonic()

    @property
    def trust(self) -> Trust | None:
        """The trust file, with all that the client has added."""
        return self._trust

    def update_trust(self) -> None:
        """Adds the validators and keys that the nodes can prove to `trust`, and calls `on_trust` if
        there are any. A call for a receipt does so once an hour, and before it refuses a quorum.
        Raises ValueError if the client has no trust file."""
        with UPDATE_LOCK:
            if self._trust is None:
                raise ValueError("this client has no trust file")
            text = update_trust(copy.copy(self._nodes), self._trust, self._timeout)
            trust = Trust(text)
            if self._on_trust and trust.file != self._trust.file:
                self._on_trust(text)
            self._trust, self._updated_at = trust, time.monotonic()

    def read(self, path: str) -> Any:
        """The JSON of any GET route, as one node says it."""
        return self._nodes.ask_any(Request(path), json.loads)

    def sign(self, key: Key, operations: Sequence[Operation], *, valid_until: int | None = None,
             account: str | None = None, client_id: str | None = None,
             independent: bool = False) -> Transaction:
        """Signs for the next 20,000 commits. It sends nothing."""
        usual = 0 if valid_until and self._nodes.genesis_id else self._find_valid_until()
        return Transaction.sign(key, operations, genesis_id=self._nodes.genesis_id,
                                valid_until=usual if valid_until is None else valid_until,
                                account=account, client_id=client_id, independent=independent)

    def _read_valid_until(self, body: bytes) -> int:
        status = json.loads(body)
        demand(status["ready"], "the node is not ready")
        most = status["tx_ttl_max"]
        end: int = status["commit_index"] + min(20_000, most - most // 16)
        demand(type(end) is int, "its status is malformed")
        self._nodes.genesis_id = self._nodes.genesis_id or encode_id(status["genesis_id"]).hex()
        return end

    def _find_valid_until(self) -> int:
        """The median of enough nodes that liars cannot choose it."""
        ends, failures = [], []
        request = Request("/v1/node/status")
        for node in self._nodes.in_turn():
            try:
                ends.append(self._nodes.ask(node, request, self._read_valid_until))
            except NodeError as error:
                failures.append(error)
                continue
            if len(ends) == 1:
                self._nodes.first = node
            if len(ends) == 2 * self._agree - 1:
                return sorted(ends)[self._agree - 1]
        raise failures[-1]

    def submit(self, transaction: Transaction | bytes) -> Outcome:
        """It executes at most once, however often it is submitted. Raises OutcomeOpen."""
        if not isinstance(transaction, Transaction):
            transaction = Transaction.decode(transaction)
        return deliver(self._nodes, transaction, self._agree, time.monotonic() + self._timeout)

    def _find(self, request: Request, absence: str) -> dict[str, Any] | None:
        try:
            return self._nodes.ask_any(request, lambda body: dict(json.loads(body)))
        except NodeError as error:
            if error.is_definite and error.result == absence:
                return None
            raise

    def get(self, key: Text | bytes, at: int | None = None) -> Record | None:
        """The newest record, or that after commit `at`."""
        path = "/v1/state/" + percent(key)
        request = Request(path) if at is None else Request(f"{path}?at={at}", 2)
        return cast(Record | None, self._find(request, "no-such-key"))

    def account(self, account: str) -> dict[str, Any] | None:
        return self._find(Request("/v1/accounts/" + percent(account)), "unknown-account")

    def list(self, prefix: Text | bytes = "") -> Iterator[Record]:
        """In the order of their keys, all as of one commit."""
        query = "prefix=" + percent(prefix)
        while query:
            page = self.read("/v1/state?" + query)
            yield from page["records"]
            query = "cursor=" + percent(page["next"]) if "next" in page else ""

    def signed_part(self, tx_id: str) -> bytes:
        """Of an executed transaction. Above 45,000 bytes, verify_receipt needs it."""
        def read(body: bytes) -> bytes:
            answer = json.loads(body)
            data = (bytes.fromhex(answer["binary"]) if "binary" in answer
                    else encode_signed_part(answer["transaction"]))
            decoded, signature = decode_signed_part(data)
            demand(decoded.id == tx_id.lower(), "it sends another transaction")
            return data[:len(data) - len(signature.rest)]

        return self._ask_patiently(f"/v1/transactions/{percent(tx_id)}/contents", read)

    def receipt(self, transaction: Transaction | str) -> bytes:
        """For verify_receipt."""
        tx_id, data = ((transaction.lower(), b"") if isinstance(transaction, str)
                       else (transaction.id, transaction.bytes))
        return self._fetch_receipt(f"/v1/transactions/{percent(tx_id)}/receipt", tx_id, data)

    def record_receipt(self, key: Text | bytes) -> bytes:
        """Proves the record, or that there is none. Check its time: a node can send an old one."""
        return self._fetch_receipt("/v1/receipts/" + percent(key),
                                   entry_key(RECORD, to_bytes(key)), b"")

    def balance_receipt(self, account: str) -> bytes:
        """Proves the balance. verify_receipt takes it if the account is expected."""
        return self._fetch_receipt(f"/v1/accounts/{percent(account)}/receipt",
                                   entry_key(ACCOUNT, encode_id(account)), b"")

    def _fetch_receipt(self, path: str, subject: str | bytes, transaction: bytes) -> bytes:
        """New validators may have signed it. Their certificate can come some seconds later."""
        steps: list[str] = []

        def read(body: bytes) -> bytes:
            try:
                parts = Receipt(body)
                demand(subject_of(parts.extra) == subject, "it is about something else")
                if self._trust and not transaction and lacks_transaction(parts.extra):
                    return b""
                if self._trust:
                    prove(parts, self._trust, transaction)
                return body
            except (ValueError, ReceiptError) as error:
                steps.append(getattr(error, "step", "format"))
                raise NodeError(f"a node's receipt fails: {error}", 200, "bad-receipt") from None

        if self._trust and time.monotonic() > self._updated_at + HOUR:
            self.update_trust()
        updates = 0
        while True:
            steps.clear()
            try:
                return (self._ask_patiently(path, read)
                        or self._fetch_receipt(path, subject, self.signed_part(str(subject))))
            except NodeError:
                if "quorum" not in steps or updates == UPDATES_MAX:
                    raise
            time.sleep(updates / 2)
            self.update_trust()
            updates += 1

    def _ask_patiently(self, path: str, read: Callable[[bytes], bytes]) -> bytes:
        deadline = time.monotonic() + self._timeout
        while True:
            try:
                return self._nodes.ask_any(Request(path, 2), read, doubts=True)
            except NodeError as error:
                if not error.is_transient or time.monotonic() > deadline:
                    raise
            time.sleep(0.25)

    def _explain_recovery(self, error: NodeError, era: int | None) -> NodeError:
        """A node of version 0.3.0 does not name the last kept commit."""
        try:
            self.read(f"/v1/events?limit=1&after=0.0.{era}")
        except NodeError as answer:
            return answer if answer.result == "recovered" else error
        return error

    def events(self, *, after: str | None = None, prefix: str | Sequence[str] = (),
               account: str | Sequence[str] = (), type: str | Sequence[str] = (),
               result: Literal["ok", "all"] = "ok") -> Iterator[Event]:
        """Each event once and in order, from whichever node runs. It waits while none does.
        `after` is an event_id; "0.0" replays all. Default: from the next commit on.
        Raises NodeError "recovered" if a recovery has come since the last event."""
        nodes = copy.copy(self._nodes)
        searched: dict[int, str] = {}  # a node's word that there were no events counts only there
        era: int | None = None
        if stored := re.fullmatch(r"(\d+\.\d+)\.(\d+)", after or ""):
            after, era = stored[1], int(stored[2])

        def request(node: int) -> Request:
            query = {"limit": "1000", "prefix": prefix, "account": account, "type": type,
                     "result": result, "after": max(after, searched.get(node), key=rank_of) or ()}
            return Request("/v1/events?" + urlencode(query, doseq=True, quote_via=quote), 5)

        while True:
            try:
                events, end, era = nodes.ask_any(
                    request, lambda body: read_events(body, after, era), doubts=True)
            except NodeError as error:
                if error.result == "recovered":
                    raise self._explain_recovery(error, era) from None
                if not error.is_transient:
                    raise
                time.sleep(0.5)
                continue
            searched[nodes.first] = end
            after = events[-1]["event_id"] if events else after or end
            if not events:
                nodes.first += 1  # this one may be cut off from the others
            for event in events:
                yield {**event, "event_id": f"{event['event_id']}.{era}"}
