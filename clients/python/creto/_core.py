# SPDX-License-Identifier: Apache-2.0
"""The calls of a client, written once for Client and AsyncClient."""
import inspect
import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any, cast

from ._bytes import Text, demand, digest, encode_id, to_bytes
from ._changes import ChangeFeed
from ._context import Context, Place
from ._contracts import Intent, Sending, execution_of, find_run, prepare
from ._delivery import Parcel, deliver, outcome_of
from ._errors import NodeError, warn
from ._events import Follower, query_of
from ._http import Stop
from ._keeper import Keeper
from ._key import Signer
from ._nodes import Node, Nodes
from ._operations import Operation
from ._reading import ArchiveReading, OnGap, Pages, Reading
from ._receipt_fetch import Receipts
from ._results import Account, Contract, DryRun, Execution, Outcome, Proposal, QueryResult, Record
from ._seal_gate import admit
from ._seal_guard import SealError, SealGuard, readers_of_heads
from ._seal_hazards import Hazard, find_hazards
from ._steps import read_trace
from ._subject import path_of_key, percent, with_query
from ._terms import TTL_MAX, confirm_chain, find_terms
from ._tokens import TokenFile
from ._transaction import Transaction, build_signed_part, decode_signed_part
from ._transport import Transport
from ._trials import query, run_dry
from ._trust import Trust
from ._withdrawals import warn_of_waiting_approvals

PROPOSAL_TTL_UNLIMITED = 1 << 40
CHECKED_MAX = 1024  # proposals for one approval
PROVEN_BY_ID = dict.fromkeys(("transaction", "group", "operations", "valid_until_commit", "mode"))
NAMED = "to", "account", "contract", "owner", "group"  # members of an operation that take one of the user's names


def take_proven_contents(proposal: dict[str, Any]) -> None:
    """A member approves the id, so the contents are taken from the bytes that have this hash."""
    if "transaction" in proposal:
        data = bytes.fromhex(proposal["transaction"])
        demand(digest(data).hex() == proposal["id"], "it has forged this proposal")
        contents, _ = decode_signed_part(data)
        proposal.update(group=contents.account, operations=contents.operations,
                        valid_until_commit=contents.valid_until_commit,
                        mode="independent" if contents.independent else "atomic")
    demand("operations" in proposal, "it does not show what is proposed")


def all_operations(operations: Sequence[Operation], makers: set[str]) -> Iterator[tuple[Operation, set[str]]]:
    """Also those inside each PROPOSE. Its makers are the proposer and the groups that it acts for."""
    for op in operations:
        if op["op"] == "propose":
            inner, _ = decode_signed_part(bytes.fromhex(op["transaction"]))
            yield from all_operations(inner.operations, makers | {inner.account})
        else:
            yield op, makers


def approved_by(operations: Sequence[Operation]) -> list[str]:
    return [encode_id(op["proposal"]).hex() for op, _ in all_operations(operations, set())
            if op["op"] == "approve" and not op.get("withdraw")]


class ProposalReading(ArchiveReading):
    """What the id proves needs no confirmation. Older nodes do not send the bytes for that."""

    def __init__(self, nodes: Nodes, proposal_id: str) -> None:
        super().__init__(nodes, "/v1/proposals/" + encode_id(proposal_id).hex(), check=take_proven_contents,
                         is_weak=lambda answer: "transaction" not in answer)

    def compare(self, a: Any, b: Any) -> int:
        proven = PROVEN_BY_ID if "transaction" in a or "transaction" in b else {}
        return super().compare(a | proven, b | proven)


async def check_approvals(nodes: Nodes, guard: SealGuard, sender: str, ids: list[str]) -> None:
    """Checks these proposals, and all that they approve through nested groups. The proposer of a head knows its
    secret, so it must be a reader (docs/spec/sealed.md, rule 5)."""
    waiting, seen = set(ids), set(ids)
    while waiting:
        proposal = await ProposalReading(nodes, waiting.pop()).run()
        first = {proposal.get("proposer", ""), proposal.get("group", "")}
        if not all(readers & makers for op, makers in all_operations(proposal["operations"], first)
                   for readers in readers_of_heads([op])):
            raise SealError("not-reader", f"the proposer of {proposal['id']} knows the secret of the new generation, "
                            "but is none of its readers")
        hazards = find_hazards(proposal["operations"], sender, proposal.get("group", sender))
        await guard.check([each for each in hazards if not each.is_lone_head])
        waiting |= set(approved_by(proposal["operations"])) - seen
        seen |= waiting
        if len(seen) > CHECKED_MAX:
            raise SealError("too-many", "it approves too many proposals to check them")


class Core:
    def __init__(self, transport: Transport, nodes: Node | str | Sequence[Node | str], genesis_id: str,
                 trust: Trust | bytes | str | None, agree: int, timeout: float,
                 on_trust: Callable[[str], object] | None, token_file: str | os.PathLike[str] | None,
                 context: Context | Place | None, unguarded: bool = False) -> None:
        demand(not inspect.iscoroutinefunction(on_trust), "on_trust must be a plain function")
        nodes = [nodes] if isinstance(nodes, (Node, str)) else nodes
        trust = trust if trust is None or isinstance(trust, Trust) else Trust(trust)
        context = context if context is None or isinstance(context, Context) else Context(context)
        if context:
            demand(not nodes and agree == 1, "a context takes the place of nodes and agree")
            demand(genesis_id.lower() in ("", context.trust.genesis_id), "the context is of another chain")
            context.take_trust(trust or context.trust)
            nodes, trust = [node["url"] for node in context.nodes], context.trust
            token_file = token_file or context.local.get("token_file")
            transport.tls_by_url = context.make_tls(transport.tls is not None)
        genesis_id = genesis_id or (trust.genesis_id if trust else "")
        self._nodes = Nodes([Node(node) if isinstance(node, str) else node for node in nodes],
                            genesis_id and encode_id(genesis_id).hex(), agree, transport,
                            None if token_file is None else TokenFile(token_file))
        self._timeout = timeout
        self.receipts = Receipts(self._nodes, trust, on_trust, timeout)
        self.guard = SealGuard(self._nodes, self.receipts, unguarded)
        self.names: dict[str, str] = context.local.get("names", {}) if context else {}
        if context and "own" not in context.local:
            self._nodes.keep_current = Keeper(context, self._nodes, self.receipts).keep_current

    def id_of(self, name: str) -> str:
        return self.names.get(name, name)

    def _with_ids(self, operations: Sequence[Operation]) -> Sequence[Operation]:
        if not self.names:
            return operations
        return [{**op, **{member: self.id_of(op[member]) for member in NAMED if isinstance(op.get(member), str)}}
                for op in operations]

    @property
    def nodes(self) -> Nodes:
        return self._nodes

    @property
    def timeout(self) -> float:
        return self._timeout

    # ---- signing ----

    async def genesis_id(self) -> str:
        return self._nodes.chain if len(self._nodes.chain) == 64 else (await find_terms(self._nodes))[0]

    async def _find_guarded_terms(self, hazards: list[Hazard]) -> tuple[str, int]:
        """The answers to the guard show the height. But without a genesis id, the terms must pin the chain first."""
        terms = await find_terms(self._nodes) if len(self._nodes.chain) < 64 else None
        await self.guard.check(hazards)
        return terms or await find_terms(self._nodes)

    async def sign(self, key: Signer, operations: Sequence[Operation], valid_until: int | None = None,
                   account: str | None = None, client_id: str | None = None, independent: bool = False,
                   once: Text | bytes | None = None) -> Transaction:
        operations, account = self._with_ids(operations), account and self.id_of(account)
        self.guard.check_opened(hazards := find_hazards(operations, account or key.account, once=once))
        is_checked = valid_until is None
        if valid_until is not None:
            genesis_id = await self.genesis_id()
        else:
            if client_id is not None and once is None:
                warn("client_id without valid_until does not prevent a second payment, because "
                     "each call signs another transaction; use once")
            genesis_id, valid_until = await self._find_guarded_terms(hazards)
        transaction = Transaction.sign(key, operations, genesis_id=genesis_id, valid_until=valid_until,
                                       account=account, client_id=client_id, independent=independent, once=once)
        if is_checked:
            self.guard.clear(transaction.id)
            await warn_of_waiting_approvals(self._nodes, transaction)
        return transaction

    async def propose(self, key: Signer, group: str, operations: Sequence[Operation], account: str | None,
                      independent: bool, once: Text | bytes | None) -> Transaction:
        operations, group, account = self._with_ids(operations), self.id_of(group), account and self.id_of(account)
        self.guard.check_opened(hazards := find_hazards(operations, account or key.account, group, once=once))
        found = await self.account(encode_id(group).hex())
        if not found or "members" not in found:
            raise ValueError(f"{group} is not a group")
        genesis_id, valid_until = await find_terms(self._nodes)
        # Where a time ends a proposal, no number of commits shall end it earlier.
        ttl = PROPOSAL_TTL_UNLIMITED if "proposal_ttl_ms" in found else found.get("proposal_ttl_max", 0)
        proposal = build_signed_part(operations, genesis_id, valid_until + max(0, ttl - TTL_MAX), group,
                                     None, independent, once)
        await self.guard.check(hazards)
        await check_approvals(self._nodes, self.guard, account or key.account, approved_by(operations))
        transaction = Transaction.sign(key, [{"op": "propose", "transaction": proposal.hex()}],
                                       genesis_id=genesis_id, valid_until=valid_until, account=account)
        await warn_of_waiting_approvals(self._nodes, transaction)
        return transaction

    async def approve(self, key: Signer, proposal_id: str, account: str | None, withdraw: bool) -> Transaction:
        if not withdraw:
            await check_approvals(self._nodes, self.guard, self.id_of(account or key.account), [proposal_id])
        return await self.sign(key, [{"op": "approve", "proposal": proposal_id, "withdraw": withdraw}],
                               account=account)

    # ---- writing ----

    async def submit_all(self, transactions: Iterable[Transaction | bytes], needs_two: bool = False) -> list[Outcome]:
        """With `needs_two`, not even a success is the unconfirmed word of one node."""
        decoded = [each if isinstance(each, Transaction) else Transaction.decode(each) for each in transactions]
        await admit(self.guard, self._nodes, decoded, self._timeout)
        return await self.deliver([Parcel(each, needs_two) for each in decoded])

    async def deliver(self, parcels: list[Parcel]) -> list[Outcome]:
        prove = self.receipts.prove_outcome if self.receipts.trust else None
        return await deliver(self._nodes, parcels, self._timeout, prove)

    async def outcome(self, tx_id: str) -> Outcome | None:
        tx_id = encode_id(tx_id).hex()
        reading = Reading(self._nodes, "/v1/transactions/" + tx_id, check=read_trace)
        try:
            if self._nodes.is_narrow:
                with suppress(NodeError):
                    return await self.receipts.prove_outcome(tx_id)
            outcome = outcome_of(tx_id, await reading.run())
        except NodeError as error:
            if error.result == "unknown-transaction":
                return None
            raise
        if self._nodes.is_narrow and outcome and "commit_index" in outcome:
            return await self.receipts.prove_outcome(tx_id)
        return outcome

    # ---- contracts ----

    async def run(self, key: Signer, intent: Intent, sending: Sending) -> Execution:
        demand(not inspect.iscoroutinefunction(sending.on_signed), "on_signed must be a plain function")
        sender = key.account if sending.account is None else self.id_of(sending.account)
        intent = intent._replace(operation=self._with_ids([intent.operation])[0])
        genesis_id, valid_until = (await find_terms(self._nodes) if sending.valid_until is None
                                   else (await self.genesis_id(), sending.valid_until))
        await self.guard.check(find_hazards([], sender, once=sending.once))

        def encode(operations: Sequence[Operation]) -> bytes:
            return build_signed_part(operations, genesis_id, valid_until, sender, None, False, sending.once)

        transaction = Transaction.sign(key, await prepare(self._nodes, intent, sending, encode), genesis_id=genesis_id,
                                       valid_until=valid_until, account=sender, once=sending.once)
        if sending.on_signed:
            sending.on_signed(transaction)
        return await self.execute(transaction)

    async def execute(self, transaction: Transaction | bytes) -> Execution:
        decoded = transaction if isinstance(transaction, Transaction) else Transaction.decode(transaction)
        operation = find_run(decoded)
        return execution_of(operation, (await self.submit_all([decoded]))[0])

    async def query(self, contract: str, function: str, input: Text | bytes) -> QueryResult:
        return await query(self._nodes, self.id_of(contract), function, input)

    async def dry_run(self, account: str, operations: Sequence[Operation], independent: bool,
                      once: Text | bytes | None, max_fee: int | None, skip_notice: bool) -> DryRun:
        operations, account = self._with_ids(operations), self.id_of(account)
        self.guard.check_opened(hazards := find_hazards(operations, account, once=once))
        genesis_id, valid_until = await self._find_guarded_terms(hazards)

        def encode(fuelled: Sequence[Operation]) -> bytes:
            return build_signed_part(fuelled, genesis_id, valid_until, account, None, independent, once)

        return await run_dry(self._nodes, operations, encode, max_fee, skip_notice)

    async def contract(self, contract: str) -> Contract | None:
        reading = Reading(self._nodes, "/v1/contracts/" + encode_id(self.id_of(contract)).hex())
        return cast(Contract | None, await reading.run("no-such-contract"))

    # ---- reading ----

    async def read(self, path: str) -> Any:
        reading = ArchiveReading(self._nodes, path)
        if not reading.is_compared:
            await confirm_chain(self._nodes)
        return await reading.run()

    async def get(self, key: Text | bytes, at: int | None) -> Record | None:
        if self._nodes.is_narrow and at is None:
            proven = self.receipts.prove(await self.receipts.of_record(key))
            record = {member: proven.get(member) for member in ("key", "value", "owner", "version")}
            return cast(Record, record) if proven["state"] == "present" else None
        path = with_query(path_of_key("/v1/state/", key), "" if at is None else f"at={at}")
        return cast(Record | None, await ArchiveReading(self._nodes, path, 0 if at is None else 2).run("no-such-key"))

    async def account(self, account: str) -> Account | None:
        found = await Reading(self._nodes, "/v1/accounts/" + percent(self.id_of(account))).run("unknown-account")
        if found and self._nodes.is_narrow:
            found["balance"] = self.receipts.prove(await self.receipts.of_balance(found["id"]))["balance"]
        return cast(Account | None, found)

    async def proposal(self, proposal_id: str) -> Proposal | None:
        found = await ProposalReading(self._nodes, proposal_id).run("no-such-proposal")
        if found and "transaction" not in found:
            warn("no node proves the contents of this proposal; ask a newer one before you approve")
        return cast(Proposal | None, found)

    def records(self, prefix: Text | bytes, writer: str | None = None) -> Pages:
        query = "prefix=" + percent(prefix) + ("" if writer is None else "&writer=" + percent(self.id_of(writer)))
        return Pages(self._nodes, "/v1/state", query, "records")

    def history(self, key: Text | bytes, on_gap: OnGap | None) -> Pages:
        return Pages(self._nodes, path_of_key("/v1/history/", key), "", "versions", absence="no-such-key",
                     on_gap=on_gap)

    def proposals(self) -> Pages:
        return Pages(self._nodes, "/v1/proposals?state=open", "", "proposals")

    async def follow(self, after: str | None, filters: Mapping[str, str | Sequence[str] | None],
                     stop: Stop | None) -> Follower:
        for name in "account", "writer":
            if accounts := filters.get(name):
                filters = {**filters, name: [*map(self.id_of, [accounts] if isinstance(accounts, str) else accounts)]}
        return await Follower(self._nodes, query_of(filters), after, stop).begin()

    async def follow_changes(self, prefix: Text | bytes, after: str | None, stop: Stop | None) -> ChangeFeed:
        if after is not None and not (isinstance(after, str) and after):
            raise ValueError("`after` is the position of a batch or of a list, or None to begin at the present")
        start = to_bytes(prefix)
        follower = Follower(self._nodes, query_of({"type": "put,delete"}) + "&prefix=" + percent(start), after, stop)
        return ChangeFeed(await follower.begin(), start, after)
