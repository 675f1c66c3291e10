# SPDX-License-Identifier: Apache-2.0
"""The calls of a client, written once for Client and AsyncClient."""
import inspect
import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, cast

from ._bytes import Text, demand, digest, encode_id, to_bytes
from ._contracts import Intent, Sending, execution_of, find_run, prepare
from ._delivery import add_operations, add_trace, deliver, outcome_of
from ._errors import NodeError, most_telling, warn
from ._events import Follower, query_of
from ._http import Stop, Transport
from ._key import Signer
from ._nodes import Node, Nodes
from ._operations import Operation
from ._reading import OnGap, Pages, Reading
from ._receipt_fetch import Receipts
from ._results import Account, Contract, DryRun, Execution, Outcome, Proposal, QueryResult, Record
from ._seal_guard import SealError, SealGuard, readers_of_heads
from ._steps import read_trace
from ._subject import path_of_key, percent, with_query
from ._tokens import TokenFile
from ._transaction import Transaction, build_signed_part, decode_signed_part
from ._trials import DryTrial, Query, add_fuel
from ._trust import Trust

TTL_USUAL, TTL_MAX = 20_000, 65_536  # commits
PROPOSAL_TTL_UNLIMITED = 1 << 40
CHECKED_MAX = 1024  # proposals for one approval


def take_proven_contents(proposal: dict[str, Any]) -> None:
    """A member approves the id, so the contents are taken from the bytes that have this hash."""
    if "transaction" in proposal:
        data = bytes.fromhex(proposal["transaction"])
        demand(digest(data).hex() == proposal["id"], "it has forged this proposal")
        contents, _ = decode_signed_part(data)
        proposal.update(group=contents.account, operations=contents.operations,
                        valid_until_commit=contents.valid_until_commit,
                        mode="independent" if contents.independent else "atomic")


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


class ProposedHeads(Reading):
    """The proposer of a head knows its secret, so it must be a reader (docs/spec/sealed.md, rule 5). The id does not
    prove the proposer, so one node's word is not enough for that."""

    def __init__(self, nodes: Nodes, proposal_id: str) -> None:
        super().__init__(nodes, "/v1/proposals/" + encode_id(proposal_id).hex(), check=self._add_verdict,
                         agree=nodes.agree_on_failure)

    @staticmethod
    def _add_verdict(proposal: dict[str, Any]) -> None:
        take_proven_contents(proposal)
        first = {proposal.get("proposer", ""), proposal.get("group", "")}
        verdicts = [bool(readers & makers) for op, makers in all_operations(proposal["operations"], first)
                    for readers in readers_of_heads([op])]
        proposal["is_proven"] = "transaction" in proposal and not verdicts
        proposal["is_allowed"] = all(verdicts)
        proposal["approved"] = approved_by(proposal["operations"])

    def needed_for(self, answer: Any) -> int:
        return 1 if answer["is_proven"] else self._agree

    def essence_of(self, answer: Any) -> str:
        return str((answer["is_allowed"], answer["approved"]))


async def check_proposed_heads(nodes: Nodes, ids: list[str]) -> None:
    """Checks these proposals, and all that they approve through nested groups."""
    waiting, seen = set(ids), set(ids)
    while waiting:
        proposal = await ProposedHeads(nodes, waiting.pop()).run()
        if not proposal["is_allowed"]:
            raise SealError("not-reader", f"the proposer of {proposal['id']} knows the secret of the new generation, "
                            "but is none of its readers")
        waiting |= set(proposal["approved"]) - seen
        seen |= waiting
        if len(seen) > CHECKED_MAX:
            raise SealError("too-many", "it approves too many proposals to check them")


def usual_end_of(url: str, status: dict[str, Any]) -> int:
    """The last commit for a transaction that is signed now."""
    commit, most = status.get("commit_index"), status.get("tx_ttl_max", TTL_MAX)
    if type(commit) is not int or type(most) is not int or not 0 <= commit < 1 << 62 or most <= 0:
        raise NodeError(f"{url}: its status is malformed")
    if not status.get("ready"):
        raise NodeError(f"{url}: the node is not ready")
    return commit + min(TTL_USUAL, most - most // 16)


class Core:
    def __init__(self, transport: Transport, nodes: Node | str | Sequence[Node | str], genesis_id: str,
                 trust: Trust | bytes | str | None, agree: int, timeout: float,
                 on_trust: Callable[[str], object] | None, token_file: str | os.PathLike[str] | None) -> None:
        demand(not inspect.iscoroutinefunction(on_trust), "on_trust must be a plain function")
        nodes = [nodes] if isinstance(nodes, (Node, str)) else nodes
        trust = trust if trust is None or isinstance(trust, Trust) else Trust(trust)
        genesis_id = genesis_id or (trust.genesis_id if trust else "")
        self._nodes = Nodes([Node(node) if isinstance(node, str) else node for node in nodes],
                            genesis_id and encode_id(genesis_id).hex(), agree, transport,
                            None if token_file is None else TokenFile(token_file))
        self._timeout = timeout
        self.receipts = Receipts(self._nodes, trust, on_trust, timeout)
        self.guard = SealGuard()

    @property
    def nodes(self) -> Nodes:
        return self._nodes

    @property
    def timeout(self) -> float:
        return self._timeout

    # ---- signing ----

    async def _find_terms(self) -> tuple[str, int]:
        """The genesis id, and the latest valid_until that enough nodes allow. A liar who raised it could
        submit the refused transaction later, when the caller has paid again."""
        nodes = self._nodes
        await nodes.confirm_chain()
        terms: list[tuple[int, str]] = []
        failures = []
        needed, least = nodes.agree_on_failure, 0  # an earlier end loses half of the transaction's life
        for peer in nodes.in_turn():
            are_near = all(end >= least for end, _ in terms)
            if len(terms) >= (needed if are_near else 2 * needed - 1):
                break
            if len(terms) >= nodes.agree and nodes.is_avoided(peer):
                break
            try:
                status = (await nodes.ask_status(peer)).value()
                terms.append((usual_end_of(peer.url, status), status["genesis_id"]))
                least = max(least, (status["commit_index"] + terms[-1][0]) // 2)
            except NodeError as error:
                failures.append(error)
        if len(terms) < nodes.agree:
            raise most_telling(failures)
        end, genesis_id = sorted(terms)[-min(needed, len(terms))]
        if nodes.chain or len(nodes.all) < 3:  # else a second node has yet to confirm it
            nodes.chain = genesis_id
        return genesis_id, end

    async def genesis_id(self) -> str:
        return self._nodes.chain if len(self._nodes.chain) == 64 else (await self._find_terms())[0]

    async def sign(self, key: Signer, operations: Sequence[Operation], valid_until: int | None = None,
                   account: str | None = None, client_id: str | None = None, independent: bool = False,
                   once: Text | bytes | None = None) -> Transaction:
        self.guard.check(operations, once)
        if valid_until is not None:
            genesis_id = await self.genesis_id()
        else:
            if client_id is not None and once is None:
                warn("client_id without valid_until does not prevent a second payment, because "
                     "each call signs another transaction; use once")
            genesis_id, valid_until = await self._find_terms()
        return Transaction.sign(key, operations, genesis_id=genesis_id, valid_until=valid_until,
                                account=account, client_id=client_id, independent=independent, once=once)

    async def propose(self, key: Signer, group: str, operations: Sequence[Operation], account: str | None,
                      independent: bool, once: Text | bytes | None) -> Transaction:
        self.guard.check(operations, once)
        found = await self.account(encode_id(group).hex())
        if not found or "members" not in found:
            raise ValueError(f"{group} is not a group")
        genesis_id, valid_until = await self._find_terms()
        # Where a time ends a proposal, no number of commits shall end it earlier.
        ttl = PROPOSAL_TTL_UNLIMITED if "proposal_ttl_ms" in found else found.get("proposal_ttl_max", 0)
        proposal = build_signed_part(operations, genesis_id, valid_until + max(0, ttl - TTL_MAX), group,
                                     None, independent, once)
        await check_proposed_heads(self._nodes, approved_by(operations))
        return Transaction.sign(key, [{"op": "propose", "transaction": proposal.hex()}],
                                genesis_id=genesis_id, valid_until=valid_until, account=account)

    async def approve(self, key: Signer, proposal_id: str, account: str | None, withdraw: bool) -> Transaction:
        if not withdraw:
            await check_proposed_heads(self._nodes, [proposal_id])
        return await self.sign(key, [{"op": "approve", "proposal": proposal_id, "withdraw": withdraw}],
                               account=account)

    # ---- writing ----

    async def submit_all(self, transactions: Iterable[Transaction | bytes], agree: int = 0) -> list[Outcome]:
        decoded = [each if isinstance(each, Transaction) else Transaction.decode(each) for each in transactions]
        for transaction in decoded:
            self.guard.check(transaction.operations)
        return await deliver(self._nodes, decoded, self._timeout, agree or self._nodes.agree)

    async def outcome(self, tx_id: str) -> Outcome | None:
        tx_id = encode_id(tx_id).hex()
        try:
            answer = await Reading(self._nodes, "/v1/transactions/" + tx_id, check=read_trace).run()
        except NodeError as error:
            if error.result == "unknown-transaction":
                return None
            raise
        if outcome := outcome_of(tx_id, answer):
            add_operations(outcome, answer)
            add_trace(outcome, answer)
        return outcome

    # ---- contracts ----

    async def run(self, key: Signer, intent: Intent, sending: Sending) -> Execution:
        demand(not inspect.iscoroutinefunction(sending.on_signed), "on_signed must be a plain function")
        sender = key.account if sending.account is None else sending.account
        genesis_id, valid_until = (await self._find_terms() if sending.valid_until is None
                                   else (await self.genesis_id(), sending.valid_until))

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
        return await Query(self._nodes, contract, function, input).fetch()

    async def dry_run(self, account: str, operations: Sequence[Operation], independent: bool,
                      once: Text | bytes | None) -> DryRun:
        self.guard.check(operations, once)
        genesis_id, valid_until = await self._find_terms()
        signed_part = build_signed_part(add_fuel(operations), genesis_id, valid_until, account, None, independent, once)
        return await DryTrial(self._nodes, signed_part).fetch()

    async def contract(self, contract: str) -> Contract | None:
        reading = Reading(self._nodes, "/v1/contracts/" + encode_id(contract).hex())
        return cast(Contract | None, await reading.find("no-such-contract"))

    # ---- reading ----

    async def read(self, path: str) -> Any:
        return await Reading(self._nodes, path).run()

    async def get(self, key: Text | bytes, at: int | None) -> Record | None:
        path = with_query(path_of_key("/v1/state/", key), "" if at is None else f"at={at}")
        return cast(Record | None, await Reading(self._nodes, path, 0 if at is None else 2).find("no-such-key"))

    async def account(self, account: str) -> Account | None:
        reading = Reading(self._nodes, "/v1/accounts/" + percent(account))
        return cast(Account | None, await reading.find("unknown-account"))

    async def proposal(self, proposal_id: str) -> Proposal | None:
        found = await Reading(self._nodes, "/v1/proposals/" + encode_id(proposal_id).hex(),
                              check=take_proven_contents,
                              is_weak=lambda answer: "transaction" not in answer).find("no-such-proposal")
        if found and "transaction" not in found:
            warn("no node proves the contents of this proposal; ask a newer one before you approve")
        return cast(Proposal | None, found)

    def records(self, prefix: Text | bytes) -> Pages:
        start = to_bytes(prefix)
        return Pages(self._nodes, "/v1/state", "prefix=" + percent(prefix), "records",
                     fits=lambda record: to_bytes(record["key"]).startswith(start))

    def history(self, key: Text | bytes, on_gap: OnGap | None) -> Pages:
        return Pages(self._nodes, path_of_key("/v1/history/", key), "", "versions", absence="no-such-key",
                     on_gap=on_gap)

    def proposals(self) -> Pages:
        return Pages(self._nodes, "/v1/proposals?state=open", "", "proposals")

    async def follow(self, after: str | None, filters: Mapping[str, str | Sequence[str] | None],
                     stop: Stop | None) -> Follower:
        follower = Follower(self._nodes, query_of(filters), after, stop)
        await follower.begin()
        return follower
