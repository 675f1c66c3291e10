# SPDX-License-Identifier: Apache-2.0
"""The blocking client."""
import builtins
import os
import ssl
from collections.abc import Callable, Coroutine, Iterable, Iterator, Sequence
from typing import Any, Literal, Self, TypeVar, cast

from ._bytes import Text
from ._core import Core
from ._events import Follower
from ._http import Stop
from ._key import Signer
from ._nodes import Node
from ._operations import Operation
from ._reading import Pages
from ._results import Account, Event, Outcome, Proposal, Record, Version
from ._transaction import Transaction
from ._trust import Trust

T = TypeVar("T")


def run(call: Coroutine[Any, Any, T]) -> T:
    """The blocking transport never suspends, so one step completes a call, without an event loop."""
    try:
        call.send(None)
    except StopIteration as end:
        return cast(T, end.value)
    raise RuntimeError("a call of the blocking client has suspended")


def items_of(pages: Pages) -> Iterator[Any]:
    while not pages.has_ended:
        yield from run(pages.fetch())


def events_of(follower: Follower) -> Iterator[Event]:
    while not follower.has_ended:
        for event in run(follower.fetch()):
            if follower.has_ended:
                return
            yield event


class Client:
    """A client that keeps its connections. Threads may share one, and a forked child may go on using it.

    nodes: their URLs, which may have a path; or a Node with its token.
    genesis_id: nodes of another chain are passed over. Default: that of `trust`; else the one that two of
        three or more nodes name; else that of the first node.
    trust: a trust file. With it, a node that sends a false receipt is passed over.
    agree: how many nodes must give the same answer: one more than may lie. It needs 2 * agree - 1 nodes.
    timeout: seconds for an outcome or a receipt.
    tls: for an own authority or a client certificate.
    on_trust: gets the text of the trust file when the client has updated it. Store it for verify_receipt.
    token_file: has lines "URL TOKEN", for nodes without a token. It is read again when it changes.

    Raises ValueError for a wrong argument or HTTPS_PROXY, and OSError if token_file cannot be read.
    A result that may be old or is not confirmed comes with a NodeWarning.
    """

    def __init__(self, nodes: Node | str | Sequence[Node | str], *, genesis_id: str = "",
                 trust: Trust | bytes | str | None = None, agree: int = 1, timeout: float = 30,
                 tls: ssl.SSLContext | None = None, on_trust: Callable[[str], object] | None = None,
                 token_file: str | os.PathLike[str] | None = None) -> None:
        from ._transport import BlockingTransport  # offline use needs no HTTP library

        self._transport = BlockingTransport(tls or ssl.create_default_context())
        self._core = Core(self._transport, nodes, genesis_id, trust, agree, timeout, on_trust, token_file)

    def close(self) -> None:
        """Closes the kept connections. A later call opens new ones."""
        self._transport.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    @property
    def trust(self) -> Trust | None:
        """The trust file, with all that the client has added."""
        return self._core.receipts.trust

    def update_trust(self) -> None:
        """Adds the validators and keys that the nodes can prove to `trust`, and calls `on_trust` if
        there are any. A call for a receipt does so once an hour, and before it refuses a quorum.
        Raises ValueError if the client has no trust file."""
        run(self._core.receipts.update_trust())

    def genesis_id(self) -> str:
        """Returns the id of the chain. Raises NodeError if it must ask, and no node is ready."""
        return run(self._core.genesis_id())

    def sign(self, key: Signer, operations: Sequence[Operation], *, valid_until: int | None = None,
             account: str | None = None, client_id: str | None = None, independent: bool = False,
             once: Text | bytes | None = None) -> Transaction:
        """Returns a signed transaction, and submits nothing.

        The arguments are those of Transaction.sign. By default it is valid for the next 20,000 commits.
        Raises ValueError for a wrong operation, and NodeError if too few nodes are ready.
        """
        return run(self._core.sign(key, operations, valid_until, account, client_id, independent, once))

    def propose(self, key: Signer, group: str, operations: Sequence[Operation], *,
                account: str | None = None, independent: bool = False,
                once: Text | bytes | None = None) -> Transaction:
        """Returns a signed transaction in which the member with `key` proposes `operations` to `group`.

        Submit it; its `proposal_id` is what the other members approve. `account` is the member, if that
        has changed its key. `independent` and `once` apply to the group's operations, as in `sign`.
        Raises ValueError for a wrong operation or if `group` is none, and NodeError.
        """
        return run(self._core.propose(key, group, operations, account, independent, once))

    def approve(self, key: Signer, proposal_id: str, *, account: str | None = None,
                withdraw: bool = False) -> Transaction:
        """Returns a signed transaction in which the member with `key` approves a proposal.

        Look at `proposal(proposal_id)` first. `withdraw` takes an approval back. `account` and the errors
        are as in `sign`.
        """
        return run(self._core.approve(key, proposal_id, account, withdraw))

    def submit(self, transaction: Transaction | bytes) -> Outcome:
        """Sends a transaction, or its stored bytes, and returns its outcome.

        It executes at most once, however often it is submitted. Raises OutcomeOpen if the outcome is not
        known within `timeout`, and its subclass Refused if the nodes do not take the transaction.
        """
        return self.submit_all([transaction])[0]

    def submit_all(self, transactions: Iterable[Transaction | bytes]) -> builtins.list[Outcome]:
        """Sends many transactions, and returns their outcomes in the same order.

        They may execute in another order. A request takes 4,096 of them or 1 MiB, and each request has
        its own `timeout`. Raises like `submit`; the error's `outcomes` has those that are known.
        """
        return run(self._core.submit_all(transactions))

    def outcome(self, tx_id: str) -> Outcome | None:
        """Returns the outcome of the transaction with this id, with the result of each operation.

        None: no node knows one, so the transaction may still execute. Raises ValueError for a malformed
        id, and NodeError, for example with the result "pruned".
        """
        return run(self._core.outcome(tx_id))

    def read(self, path: str) -> Any:
        """Returns the JSON of any GET route, such as "/v1/validators".

        `agree` applies to records, accounts, outcomes and proposals. Raises NodeError, and ValueError if
        `path` is not percent-encoded.
        """
        return run(self._core.read(path))

    def get(self, key: Text | bytes, at: int | None = None) -> Record | None:
        """Returns the newest record of `key`, or that after commit `at`; None if there is none.
        Raises NodeError."""
        return run(self._core.get(key, at))

    def account(self, account: str) -> Account | None:
        """Returns the account or group with this id; None if there is none. Raises NodeError."""
        return run(self._core.account(account))

    def list(self, prefix: Text | bytes = "") -> Iterator[Record]:
        """Yields the records whose keys begin with `prefix`, in the order of their keys and all as of
        one commit. The iterator raises NodeError."""
        return items_of(self._core.records(prefix))

    def history(self, key: Text | bytes) -> Iterator[Version]:
        """Yields all versions of the record `key`, the newest first; none if it was never written.
        The iterator raises NodeError, for example with the result "pruned"."""
        return items_of(self._core.history(key))

    def proposal(self, proposal_id: str) -> Proposal | None:
        """Returns the proposal with this id; None if there is none.

        Its group, mode and operations are checked against the id; if no node allows that, it warns.
        Raises ValueError for a malformed id, and NodeError.
        """
        return run(self._core.proposal(proposal_id))

    def proposals(self) -> Iterator[Proposal]:
        """Yields the open proposals; one may come twice if others end meanwhile. Their contents are not
        checked, so call `proposal` before you approve. The iterator raises NodeError."""
        return items_of(self._core.proposals())

    def signed_part(self, tx_id: str) -> bytes:
        """Returns the signed part of an executed transaction. Above 45,000 bytes, verify_receipt needs
        it. Raises NodeError."""
        return run(self._core.receipts.signed_part(tx_id))

    def receipt(self, transaction: Transaction | str) -> bytes:
        """Returns the receipt of a transaction or of its id, for verify_receipt. Raises NodeError, with
        the result "bad-receipt" if the nodes send only false ones."""
        return run(self._core.receipts.of_transaction(transaction))

    def record_receipt(self, key: Text | bytes) -> bytes:
        """Returns a receipt that proves the record `key`, or that there is none. Check its time: a node
        can send an old one. Raises like `receipt`."""
        return run(self._core.receipts.of_record(key))

    def balance_receipt(self, account: str) -> bytes:
        """Returns a receipt that proves the balance of `account`. verify_receipt takes it if the account
        is expected. Raises like `receipt`."""
        return run(self._core.receipts.of_balance(account))

    def events(self, *, after: str | None = None, prefix: str | Sequence[str] | None = None,
               account: str | Sequence[str] | None = None, type: str | Sequence[str] | None = None,
               result: Literal["ok", "all"] = "ok", stop: Stop | None = None) -> Iterator[Event]:
        """Returns an iterator that yields each event once and in order, when two nodes report it.

        after: an earlier event_id; "0.0" replays all. By default, events begin at this call.
        prefix, account, type: one value, or several of which any counts.
        result: "all" also takes transactions without an effect.
        stop: a threading.Event. When another thread sets it, the iterator ends.

        It waits and warns while no node serves it. Raises ValueError for an empty filter or a malformed
        `after`. The call and the iterator raise NodeError if most nodes refuse the token or the filter, or
        have "pruned" the next event; and "recovered", with `kept_commit`, after a recovery.
        """
        filters = {"prefix": prefix, "account": account, "type": type, "result": result}
        return events_of(run(self._core.follow(after, filters, stop)))
