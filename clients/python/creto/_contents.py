# SPDX-License-Identifier: Apache-2.0
"""What a receipt is about, checked against its leaf (docs/spec/receipts.md)."""
from typing import Any, Literal, TypedDict

from blake3 import blake3

from ._bytes import Reader, Text, demand, digest, to_text
from ._operations import Operation
from ._results import TraceStep
from ._tables import RESULTS
from ._trace import decode_trace, describe_step, effects_of, split_results
from ._transaction import Transaction, decode_signed_part

ACCOUNT, RECORD, CONTRACT = 1, 2, 41  # kinds of entries
NO_ID, NUMBER_STAYS = "00" * 32, 2**64 - 1


class Proven(TypedDict, total=False):
    state: Literal["final", "rejected", "present", "absent", "balance", "contract"]
    commit_index: int
    timestamp_ms: int
    signers: list[str]
    epoch: int
    retired: Literal[True]  # the signers were replaced, so a thief of their keys could have made it
    # of a transaction
    id: str
    position: int
    result: str
    account: str
    operations: list[Operation]  # what took effect, with the actions of contracts; see actor_of
    trace: list[TraceStep]  # a step for each deploy, call and upgrade, also with the message or trap of a failure
    # of a record
    key: Text
    value: Text
    owner: str
    version: int
    # of a balance, with `account`
    balance: int
    # of a contract, with `owner` if it has one
    contract: str
    code: str
    notice_ms: int
    frozen: bool
    upgraded_at: int
    upgrade: dict[str, Any]  # what an announcement would change; it may have lapsed
    # by second receipts
    existed_by_ms: int  # the write was signed before this time
    put_by: str  # who has put the value of this record
    put_commit: int
    writer: str  # the same account, if nothing has changed the record since


def leaf_of(extra: bytes) -> bytes:
    return extra[:86 if extra[0] == 1 else 41]


def entry_key(kind: int, name: bytes) -> bytes:
    return digest(b"CEK1" + bytes([kind]) + name)


def subject_of(extra: bytes) -> str | bytes:
    """The id of the transaction that a receipt claims to be about, or the key of the entry."""
    return extra[21:53].hex() if extra[0] == 1 else extra[41 + 196:41 + 196 + 32]


def field_of_results(extra: bytes) -> bytes:
    """Of a transaction: the results and the trace."""
    return Reader(extra[86:]).sized(2)


def results_of(extra: bytes) -> bytes:
    """Of a transaction: one for each operation."""
    return split_results(field_of_results(extra))[0]


def lacks_transaction(extra: bytes) -> bool:
    """Whether it is about a transaction that is too large for it."""
    return extra[0] == 1 and len(extra) == 86 + 2 + len(field_of_results(extra))


def id_of_given(data: bytes) -> str:
    """Only a whole signature may follow the signed part."""
    tx, signature = decode_signed_part(data)
    return Transaction.decode(data).id if signature.rest else tx.id


def read_transaction(extra: Reader, apart: bytes) -> Proven:
    proven = Proven(commit_index=extra.number(), position=extra.number(4),
                    timestamp_ms=extra.number(), id=extra.id(),
                    result=RESULTS.get(extra.number(1), "unknown"))
    of_results, field = extra.take(32), extra.sized(2)
    demand(extra.rest or apart, "the transaction is too large for its receipt: give its bytes, too")
    demand(not extra.rest or digest(extra.rest).hex() == proven["id"], "they do not fit the leaf")
    tx, _ = decode_signed_part(extra.rest or apart)
    demand(tx.id == proven["id"] and digest(field) == of_results, "they do not fit the leaf")
    demand(not apart or id_of_given(apart) == tx.id, "the given transaction is another one")
    results, trace = split_results(field)
    steps = decode_trace(trace)
    proven["operations"] = effects_of(tx.operations, results, steps)
    if steps:
        proven["trace"] = [describe_step(step, results) for step in steps]
    return {**proven, "state": "final" if proven["result"] == "ok" else "rejected", "account": tx.account}


def state_node(pair: bytes, is_leaf: bool = False) -> bytes:
    """A digest of the state tree (docs/spec/state-tree.md)."""
    node = blake3(pair, key=b"creto/state/2".ljust(32, b"\0")).digest()
    return bytes([node[0] | 128 if is_leaf else node[0] & 127]) + node[1:]


def state_root(key: bytes, entry: bytes, proof: Reader) -> bytes:
    tag, (kind, count) = proof.take(4), proof.take(2)
    demand(tag == b"CSP2" and kind in ((1,) if entry else (2, 3)), "the proof is of another kind")
    node = state_node(key + digest(b"CSE2" + entry), True) if entry else bytes(32)
    if kind == 2:
        demand(not proof.continues_with(key), "the record exists")
        node = state_node(proof.take(64), True)
    demand(len(proof.rest) == 32 * count, "the proof has a wrong length")
    for depth in reversed(range(count)):
        sibling = proof.take(32)
        node = state_node(sibling + node if key[depth // 8] << depth % 8 & 128 else node + sibling)
    return node


def read_upgrade(entry: Reader) -> dict[str, Any]:
    stays = {"code": NO_ID, "owner": NO_ID, "notice_ms": NUMBER_STAYS, "freeze": False}
    fields = {"code": entry.id(), "owner": entry.id(), "notice_ms": entry.number(), "freeze": entry.number(1) != 0,
              "input_hash": entry.id()}
    return {name: value for name, value in fields.items() if value != stays.get(name)}


def read_contract(entry: Reader) -> Proven:
    demand(entry.take(2) == bytes([CONTRACT, 1]), "the contract has an unknown format")
    proven = Proven(state="contract", contract=entry.sized(2).hex(), code=entry.id())
    entry.take(4)  # the length of the code
    if upgraded_at := entry.number():
        proven["upgraded_at"] = upgraded_at
    if (owner := entry.id()) != NO_ID:
        proven["owner"] = owner
    proven["notice_ms"], proven["frozen"] = entry.number(), entry.number(1) != 0
    if entry.number():  # the ledger time at which it is due
        proven["upgrade"] = read_upgrade(entry)
    demand(not entry.rest, "the contract has an unknown format")
    return proven


def read_state(extra: Reader) -> Proven:
    """The entry key tells records, accounts and contracts apart."""
    commit, effects, summary, key = map(extra.take, (8, 32, 196, 32))
    name, proof = extra.sized(2), Reader(extra.sized(2))
    is_account = key == entry_key(ACCOUNT, name) and len(name) == 32 and len(extra.rest) > 0
    is_contract = key == entry_key(CONTRACT, name) and len(name) == 32 and len(extra.rest) > 0
    demand(digest(summary) == effects and commit == summary[36:44], "they do not fit the leaf")
    demand((is_account or is_contract or key == entry_key(RECORD, name))
           and state_root(key, extra.rest, proof) == summary[164:],
           "the record does not match the state")
    proven = Proven(commit_index=Reader(commit).number(), timestamp_ms=Reader(summary[76:]).number())
    if is_contract:
        return {**proven, **read_contract(extra)}
    if not extra.rest:
        return {**proven, "state": "absent", "key": to_text(name)}
    demand(extra.take(2) in ((b"\1\1", b"\1\2") if is_account else (b"\2\1",)),
           "the record has an unknown format")
    if is_account:
        return {**proven, "state": "balance", "account": name.hex(),
                "balance": Reader(extra.rest[1 + 8:]).number()}
    owner, version, _ = extra.id(), extra.number(), extra.sized(2)
    return {**proven, "state": "present", "key": to_text(name), "value": to_text(extra.rest),
            "owner": owner, "version": version}


def read_contents(extra: bytes, transaction: bytes) -> Proven:
    reader = Reader(extra)
    kind = reader.number(1)
    demand(kind in (1, 2), "the leaf is of an unknown kind")
    demand(kind == 1 or not transaction, "the receipt is not of the given transaction")
    return read_transaction(reader, transaction) if kind == 1 else read_state(reader)
