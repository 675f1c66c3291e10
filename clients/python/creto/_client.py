# SPDX-License-Identifier: Apache-2.0
"""The blocking client."""
import builtins
import os
import ssl
from collections.abc import Callable, Coroutine, Generator, Iterable, Iterator, Sequence
from typing import Any, Literal, Self

from ._bytes import Text
from ._changes import ChangeBatch, ChangeFeed, position_of
from ._context import Context, Place
from ._contracts import DAY_MS, OnSigned, Sending, intend_call, intend_deploy, intend_upgrade
from ._core import Core
from ._events import Follower
from ._http import Stop
from ._key import Signer
from ._nodes import Node
from ._operation_types import TypedOperation
from ._operations import Operation
from ._reading import OnGap, Pages
from ._results import Account, Contract, DryRun, Event, Execution, Outcome, Proposal, QueryResult, Record, Version
from ._transaction import Transaction
from ._transport import Transport, run
from ._trust import Trust
from ._write import Written, write
from ._writer import Writer
from ._writer_core import BYTES_USUAL, CALLS_USUAL


def items_of(pages: Pages) -> Generator[Any, None, None]:
    while not pages.has_ended:
        yield from run(pages.fetch())


class Listing(Iterator[Record]):
    """The records of `Client.list`."""

    def __init__(self, pages: Pages) -> None:
        self._pages, self._records = pages, items_of(pages)
        self.close = self._records.close

    def __next__(self) -> Record:
        record: Record = next(self._records)
        return record

    @property
    def position(self) -> str:
        """After the loop, pass it to `changes` as `after`. Raises ValueError before the loop."""
        return position_of(self._pages)


def events_of(follower: Follower | ChangeFeed) -> Iterator[Any]:
    fetch: Callable[[], Coroutine[Any, Any, Sequence[Any]]] = follower.fetch
    while not follower.has_ended:
        for event in run(fetch()):
            if follower.has_ended:
                return
            yield event


class Client:
    """A client that keeps its connections. Threads may share one, and a forked child may go on using it.

    context: the name of a stored context, or the path or the contents of a network file. It takes the place of
        `nodes`, `genesis_id`, `trust` and `agree`. An answer then needs more than a third of the stake.
    nodes: their URLs, which may have a path; or a Node with its token.
    genesis_id: nodes of another chain are passed over. Default: that of `trust`; else the one that enough nodes name.
    trust: a trust file or a network file. With it, a node that sends a false receipt is passed over.
    agree: how many nodes must give the same answer: one more than may lie. It needs 2 * agree - 1 nodes.
        Answers that differ then fail. Default: more than a third of the nodes, or else a warning.
    timeout: seconds for an outcome or a receipt.
    tls: for an own authority or a client certificate.
    on_trust: gets the text of the trust file when the client has updated it. Store it for verify_receipt.
    token_file: has lines "URL TOKEN", for nodes without a token. It is read again when it changes.
    unguarded: lets the client write plain values into sealed collections, and delete their own records.

    Raises ValueError for a wrong argument or HTTPS_PROXY, and OSError if a file cannot be read.
    A result that may be old or is not confirmed comes with a NodeWarning.
    """

    def __init__(self, nodes: Node | str | Sequence[Node | str] = (), *, genesis_id: str = "",
                 trust: Trust | bytes | str | None = None, agree: int = 1, timeout: float = 30,
                 tls: ssl.SSLContext | None = None, on_trust: Callable[[str], object] | None = None,
                 token_file: str | os.PathLike[str] | None = None, context: Context | Place | None = None,
                 unguarded: bool = False) -> None:
        self._transport = Transport(tls)
        self._core = Core(self._transport, nodes, genesis_id, trust, agree, timeout, on_trust, token_file, context,
                          unguarded)

    def close(self) -> None:
        """Closes the kept connections. A later call opens new ones."""
        self._transport.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    @property
    def names(self) -> dict[str, str]:
        """The ids of the user's own names in the context. Calls and operations take a name in place of an id."""
        return dict(self._core.names)

    @property
    def trust(self) -> Trust | None:
        """The trust file, with all that the client has added."""
        return self._core.receipts.trust

    def update_trust(self) -> None:
        """Adds the validators and keys that the nodes can prove to `trust`, and calls `on_trust` if
        there are any. A call for a receipt does so once an hour, and before it refuses a quorum.
        Raises ValueError if the client has no trust file, and NodeError if no node answers, or if the nodes
        list more than they prove in time. A repetition goes on from what was proven."""
        run(self._core.receipts.update_trust(needs_answer=True))

    def genesis_id(self) -> str:
        """Returns the id of the chain. Raises NodeError if it must ask, and no node is ready."""
        return run(self._core.genesis_id())

    def write(self, key: Signer, operations: Sequence[TypedOperation], *, once: Text | bytes | None = None) -> Written:
        """Signs and submits operations, which take effect together or not at all. The `status` of the result is
        "done" or "done before".

        once: the key of a record that names this task, such as "shop/order/17". The transaction also writes that
            record, so the task takes effect only once, whichever program or machine repeats it.

        Raises Rejected if the transaction had no effect. Raises OutcomeOpen if the operations may have taken effect,
        or may still: with `once`, repeat the call; without it, give the error's `transaction` to `submit`. After the
        errors of `sign`, nothing was sent.

            client.write(key, [{"op": "check", "key": "a", "absent": True}, {"op": "put", "key": "a", "value": "1"}])
        """
        return run(write(self._core, key, operations, once))

    def put(self, key: Signer, record_key: Text | bytes, value: Text | bytes, *,
            once: Text | bytes | None = None) -> Written:
        """Creates or changes a record. The result and the errors are those of `write`."""
        return self.write(key, [{"op": "put", "key": record_key, "value": value}], once=once)

    def delete(self, key: Signer, record_key: Text | bytes, *, once: Text | bytes | None = None) -> Written:
        """Deletes a record. The result and the errors are those of `write`."""
        return self.write(key, [{"op": "delete", "key": record_key}], once=once)

    def transfer(self, key: Signer, to: str, amount: int, *, once: Text | bytes | None = None) -> Written:
        """Pays `amount` units to the account `to`. The result and the errors are those of `write`."""
        return self.write(key, [{"op": "transfer", "to": to, "amount": amount}], once=once)

    def sign(self, key: Signer, operations: Sequence[Operation], *, valid_until: int | None = None,
             account: str | None = None, client_id: str | None = None, independent: bool = False,
             once: Text | bytes | None = None) -> Transaction:
        """Returns a signed transaction, and submits nothing.

        The arguments are those of Transaction.sign. By default it is valid for the next 20,000 commits.
        Raises ValueError for a wrong operation, and NodeError if too few nodes are ready. Raises SealError for
        a plain value in a sealed collection, or damage to it; so does each call that signs or sends. With
        `valid_until`, `sign` knows only the collections that are open, and `submit` asks about the others.
        """
        return run(self._core.sign(key, operations, valid_until, account, client_id, independent, once))

    def propose(self, key: Signer, group: str, operations: Sequence[Operation], *,
                account: str | None = None, independent: bool = False,
                once: Text | bytes | None = None) -> Transaction:
        """Returns a signed transaction in which the member with `key` proposes `operations` to `group`.

        Submit it; its `proposal_id` is what the other members approve. `account` is the member, if that
        has changed its key. `independent` and `once` apply to the group's operations, as in `sign`.
        Raises ValueError for a wrong operation or if `group` is none, and NodeError. Each proposal that the
        operations approve is checked as in `approve`.
        """
        return run(self._core.propose(key, group, operations, account, independent, once))

    def approve(self, key: Signer, proposal_id: str, *, account: str | None = None,
                withdraw: bool = False) -> Transaction:
        """Returns a signed transaction in which the member with `key` approves a proposal.

        Look at `proposal(proposal_id)` first. `withdraw` takes an approval back. `account` and the errors
        are as in `sign`. An approval also raises NodeError "no-such-proposal", or SealError "not-reader" if the
        proposal writes a sealed head whose readers have neither the proposer nor the group. The proposals that
        it makes or approves are checked, too.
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

    def writer(self, key: Signer, *, account: str | None = None, calls_max: int = CALLS_USUAL,
               bytes_max: int = BYTES_USUAL) -> Writer:
        """Returns a writer, whose puts and deletes share the signatures of `key`. Close it before the client.

        account: as in `sign`.
        calls_max, bytes_max: of the calls that have no answer yet. Further calls wait.
        """
        return Writer(self._core, key, account, calls_max, bytes_max)

    def outcome(self, tx_id: str) -> Outcome | None:
        """Returns the outcome of the transaction with this id, with the result of each operation.

        None: no node knows one, so the transaction may still execute. Raises ValueError for a malformed
        id, and NodeError, for example with the result "pruned".
        """
        return run(self._core.outcome(tx_id))

    def read(self, path: str) -> Any:
        """Returns the JSON of any GET route, such as "/v1/validators".

        What a node says about itself, and proofs, are the word of one node. Raises NodeError, and
        ValueError if `path` is not percent-encoded.
        """
        return run(self._core.read(path))

    def get(self, key: Text | bytes, at: int | None = None) -> Record | None:
        """Returns the newest record of `key`, or that after commit `at`; None if there is none.
        Raises NodeError."""
        return run(self._core.get(key, at))

    def account(self, account: str) -> Account | None:
        """Returns the account or group with this id; None if there is none. Raises NodeError."""
        return run(self._core.account(account))

    def list(self, prefix: Text | bytes = "", *, writer: str | None = None) -> Listing:
        """Yields the records whose keys begin with `prefix`, in the order of their keys and all as of
        one commit. With `writer`, it yields only those whose values this account has put.
        The iterator raises NodeError; with the result "pruned" if that filter meets an unknown writer."""
        return Listing(self._core.records(prefix, writer))

    def history(self, key: Text | bytes, *, on_gap: OnGap | None = None) -> Iterator[Version]:
        """Yields all versions of the record `key`, the newest first; none if it was never written.
        Where missing commits may hide versions, it calls `on_gap(first_commit, last_commit)` and goes on before them.
        Without `on_gap` it warns and ends there.
        The iterator raises NodeError, for example with the result "pruned"."""
        return items_of(self._core.history(key, on_gap))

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

    def deploy(self, key: Signer, code: bytes | str, input: Text | bytes = b"", *, owner: str | None = None,
               notice_ms: int = DAY_MS, freeze: bool = False, amount: int = 0,
               fuel: int | None = None, once: Text | bytes | None = None, account: str | None = None,
               valid_until: int | None = None, on_signed: OnSigned | None = None,
               max_fee: int | None = None) -> Execution:
        """Creates a contract, and runs its `init`. In the result, `contract` is its id.

        code: a WebAssembly module, which is sent only if the chain does not have it; or the hash of one.
        owner: who may upgrade it. Default: the sender.
        notice_ms: how long an upgrade is announced before it can take effect. Default: a day.
        freeze: it has no owner, and never changes.

        The other arguments and the errors are those of `call`. Without `once`, each call of this creates
        another contract.

            contract = client.deploy(key, Path("escrow.wasm").read_bytes())["contract"]
        """
        intent = intend_deploy(account or key.account, code, owner, notice_ms, freeze, amount)
        return run(self._core.run(key, intent, Sending(input, fuel, once, account, valid_until, on_signed, max_fee)))

    def call(self, key: Signer, contract: str, function: str, input: Text | bytes = b"", *,
             amount: int = 0, code: str | None = None,
             fuel: int | None = None, once: Text | bytes | None = None, account: str | None = None,
             valid_until: int | None = None, on_signed: OnSigned | None = None,
             max_fee: int | None = None) -> Execution:
        """Calls a function of a contract, and returns its output, the fuel that it has used, and its actions.

        After a dry run it signs the hash of the code that ran and twice the fuel that it used, and submits that.

        input: at most 8,192 bytes.
        amount: what the caller pays to the contract.
        code: the hash of the only code that may run. Default: the one that ran in the dry run.
        fuel: the sender pays for all of it. Default: twice that of the dry run, from 200,000 to 10 M.
        max_fee: the highest fee, in units. Above it nothing is signed: ContractError "fee-too-high".
        once, account, valid_until: as in `sign`.
        on_signed: gets the transaction before it is sent. Store its `bytes` there, and give them to `execute`
            after a crash. If it raises, nothing is sent.

        Raises ContractError if the dry run or the transaction fails; "check-failed" is that of `once`. Raises
        OutcomeOpen like `submit`: give its `transaction` to `execute`, because calling this again would sign
        another one. After ValueError and NodeError nothing was sent.

            output = client.call(key, contract, "open", "7", amount=250)["output"]
        """
        intent = intend_call(contract, function, code, amount)
        return run(self._core.run(key, intent, Sending(input, fuel, once, account, valid_until, on_signed, max_fee)))

    def upgrade(self, key: Signer, contract: str, code: bytes | str | None = None, input: Text | bytes = b"",
                *, owner: str | None = None, notice_ms: int | None = None, freeze: bool = False,
                cancel: bool = False,
                fuel: int | None = None, once: Text | bytes | None = None, account: str | None = None,
                valid_until: int | None = None, on_signed: OnSigned | None = None,
                max_fee: int | None = None) -> Execution:
        """Changes the code, owner or notice of a contract, or freezes it. A new code runs its `migrate`.

        What is left out stays as it is. `cancel` takes back the announced upgrade. If `effect` of the result is
        "announced", repeat the upgrade after the notice; until then it raises ContractError with "too-early".
        The other arguments and errors are those of `deploy` and `call`.

            effect = client.upgrade(key, contract, Path("v2.wasm").read_bytes())["effect"]
        """
        intent = intend_upgrade(contract, code, owner, notice_ms, freeze, cancel)
        return run(self._core.run(key, intent, Sending(input, fuel, once, account, valid_until, on_signed, max_fee)))

    def execute(self, transaction: Transaction | bytes) -> Execution:
        """Submits a signed transaction with one deploy, call or upgrade, or its stored bytes, without a dry run.

        So it goes on after OutcomeOpen or a crash, and the transaction executes at most once. Returns as `call`
        does, also if it has executed before. Raises ContractError if it has failed or expired, OutcomeOpen like
        `submit`, and ValueError for another transaction.

            output = client.execute(Path("pending.tx").read_bytes())["output"]
        """
        return run(self._core.execute(transaction))

    def query(self, contract: str, function: str, input: Text | bytes = b"") -> QueryResult:
        """Runs a function that only reads, and returns its output. It needs no key, and proves nothing.

        Raises ContractError if the function fails or tries to write; NodeError, for example with the result
        "no-such-contract"; and ValueError for a malformed id or name.

            output = client.query(contract, "show", "7")["output"]
        """
        return run(self._core.query(contract, function, input))

    def dry_run(self, account: str, operations: Sequence[Operation], *, independent: bool = False,
                once: Text | bytes | None = None, max_fee: int | None = None,
                skip_notice: bool = False) -> DryRun:
        """Returns what operations of `account` would do now, also if they would fail. Nothing is signed or kept.

        Those of a group run as its proposal would. Operations without `fuel` get what they need, and `quote` has
        that and the fee. Above `max_fee` the result is "fee-too-high". With `skip_notice` an upgrade runs as if its
        notice had passed. The other arguments and the errors are those of `sign`.

            result = client.dry_run(group, [{"op": "call", "contract": contract, "function": "pay"}])["result"]
        """
        return run(self._core.dry_run(account, operations, independent, once, max_fee, skip_notice))

    def contract(self, contract: str) -> Contract | None:
        """Returns the code, owner, balance and announced upgrade of the contract with this id; None if there is
        none. Raises ValueError for a malformed id, and NodeError.

            found = client.contract(contract)
        """
        return run(self._core.contract(contract))

    def signed_part(self, tx_id: str) -> bytes:
        """Returns the signed part of an executed transaction. Above 45,000 bytes, verify_receipt needs
        it. Raises NodeError."""
        return run(self._core.receipts.signed_part(tx_id))

    def receipt(self, transaction: Transaction | str) -> bytes:
        """Returns the receipt of a transaction or of its id, for verify_receipt. Raises NodeError, with
        the result "bad-receipt" if the nodes send only false ones."""
        return run(self._core.receipts.of_transaction(transaction))

    def record_receipt(self, key: Text | bytes) -> bytes:
        """Returns a receipt that proves the record `key`, or that there is none. It is as current as
        the result of `get`. Raises like `receipt`."""
        return run(self._core.receipts.of_record(key))

    def balance_receipt(self, account: str) -> bytes:
        """Returns a receipt that proves the balance of `account`. verify_receipt takes it if the account
        is expected. Raises like `receipt`."""
        return run(self._core.receipts.of_balance(self._core.id_of(account)))

    def events(self, *, after: str | None = None, prefix: str | Sequence[str] | None = None,
               account: str | Sequence[str] | None = None, type: str | Sequence[str] | None = None,
               result: Literal["ok", "all"] = "ok", stop: Stop | None = None,
               event: str | Sequence[str] | None = None,
               writer: str | Sequence[str] | None = None) -> Iterator[Event]:
        """Returns an iterator that yields each event once and in order, when enough nodes report it.

        after: an earlier event_id; "0.0" replays all. By default, events begin at this call.
        prefix, account, type: one value, or several of which any counts.
        event: likewise, names of events that a contract emits. Any contract can use any name, so give `account`, too.
        writer: likewise, accounts that put or delete a record.
        result: "all" also takes transactions without an effect.
        stop: a threading.Event. When another thread sets it, the iterator ends.

        It waits and warns while no node serves it. Raises ValueError for an empty filter or a malformed
        `after`. The call and the iterator raise NodeError if most nodes refuse the token or the filter, or
        have "pruned" the next event; and "recovered", with `kept_commit`, after a recovery.
        """
        filters = {"prefix": prefix, "account": account, "type": type, "event": event, "result": result,
                   "writer": writer}
        return events_of(run(self._core.follow(after, filters, stop)))

    def changes(self, prefix: Text | bytes = "", *, after: str | None = None,
                stop: Stop | None = None) -> Iterator[ChangeBatch]:
        """Returns an iterator over the puts and deletes below `prefix`, each once and in order.

        It yields batches `(changes, position)`, which never split a transaction. Store the position together with
        your results, also if the batch has no changes: then you can restart after the nodes have pruned your
        last change.

        after: the position of a batch or of a list; "0.0" replays all. By default, changes begin at this call.

        It stops, waits, warns and raises as `events` does.
        """
        return events_of(run(self._core.follow_changes(prefix, after, stop)))
