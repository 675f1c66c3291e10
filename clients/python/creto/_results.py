# SPDX-License-Identifier: Apache-2.0
"""The forms of results. They are plain dictionaries, and newer nodes may add members."""
from typing import Any, Literal, NotRequired, TypedDict

from ._bytes import Text
from ._operations import Operation


class Trap(TypedDict):
    reason: str  # a label such as "unreachable"
    text: str
    code: str  # that was running
    function: NotRequired[int]  # its index, if one ran
    name: NotRequired[Text]  # of that function; only dry runs and queries have it, if the module has names


class TraceStep(TypedDict):
    """What one deploy, call or upgrade has done."""

    operation: int  # its number in the transaction, from 0
    fuel_used: int
    output: NotRequired[Text]  # if it took effect
    actions: NotRequired[list[Operation]]  # likewise; the `account` of each is the one that has acted
    message: NotRequired[Text]  # with the result "contract-failed"
    trap: NotRequired[Trap]  # with the result "trapped"


class Outcome(TypedDict):
    """After "rejected" and "expired" the transaction can never take effect. An independent transaction
    is "final" even if its operations have failed, so look at `failed`."""

    id: str
    state: Literal["final", "rejected", "expired"]
    result: str
    commit_index: NotRequired[int]
    position: NotRequired[int]
    operations: NotRequired[list[str]]  # the result of each: if independent, or after "check-failed"
    failed: NotRequired[int]  # how many independent operations have failed
    # A step for each deploy, call and upgrade. `submit` has it for each final transaction with these.
    # `outcome` lacks it while the nodes have yet to fetch that part of the history.
    trace: NotRequired[list[TraceStep]]


class WriteResult(TypedDict):
    """Of a put or delete of a writer. With another result than "ok" it has no effect, and never will."""

    id: str  # of the transaction, for `receipt`
    commit_index: int  # 0 if no commit has executed the transaction
    operation: int  # its number in the transaction, from 0
    result: str  # that of the operation, such as "not-owner"; or that of the transaction, such as "expired"


class Execution(TypedDict):
    """What a final deploy, call or upgrade has done."""

    id: str  # of the transaction, for `receipt`
    commit_index: int
    contract: str
    effect: Literal["done", "announced", "cancelled"]  # only an upgrade can be other than "done"
    output: Text
    fuel_used: int
    actions: list[Operation]


class Quote(TypedDict):
    fee: int  # in units
    fuel: list[int]  # to sign, for each operation without one


class DryRun(TypedDict):
    """What a transaction would do now."""

    result: str  # "ok", or why it would be rejected
    operations: list[str]  # the result of each; empty if the transaction is refused as a whole
    commit_index: NotRequired[int]  # the state on which it ran
    trace: list[TraceStep]  # a new contract does not have its real id here
    logs: list[Text]  # the first 64 lines that the contracts have logged
    quote: NotRequired[Quote]  # may be missing if it is free or fails; older nodes never send it


class QueryResult(TypedDict):
    output: Text
    fuel_used: int
    commit_index: int  # the state on which it ran
    logs: list[Text]


class Upgrade(TypedDict):
    """An announced one: when it can take effect, as estimates, and what would change."""

    from_ms: int
    until_ms: int
    input_hash: str
    code: NotRequired[str]
    owner: NotRequired[str]
    notice_ms: NotRequired[int]
    freeze: NotRequired[bool]


class Contract(TypedDict):
    id: str
    code: str  # the hash of its module
    code_bytes: int
    owner: NotRequired[str]  # absent if it never had one
    notice_ms: int  # how long an upgrade is announced before it can take effect
    frozen: bool
    balance: int
    deployed_at: int  # a commit
    upgraded_at: NotRequired[int]  # the commit that has last changed the code
    commit_index: int  # the state that this shows
    upgrade: NotRequired[Upgrade]


class Record(TypedDict):
    key: Text
    value: Text
    owner: str
    writer: NotRequired[str]  # the account that put the value; absent if unknown. Anybody can be made the owner
    version: int
    timestamp_ms: NotRequired[int]
    at: NotRequired[int]


class Version(TypedDict):
    """What one commit has left of a record."""

    version: int
    value: NotRequired[Text]
    owner: NotRequired[str]
    writer: NotRequired[str]  # the account that put the value, or deleted the record; absent if unknown
    deleted: NotRequired[bool]
    given: NotRequired[bool]
    transaction: NotRequired[str]
    timestamp_ms: NotRequired[int]


class Member(TypedDict):
    account: str
    weight: int
    is_group: bool


class KeyChange(TypedDict, total=False):
    from_epoch: int
    by_guardian: bool
    algorithm: str
    key: str
    recovery: str
    recovery_from_ms: int


class Account(TypedDict):
    """A group has `threshold` and `members` in place of `algorithm` and `key`."""

    id: str
    balance: int
    registered_at: int
    algorithm: NotRequired[str]
    key: NotRequired[str]
    organisation: NotRequired[str]
    recovery: NotRequired[str]
    locked: NotRequired[bool]
    change: NotRequired[KeyChange]
    may_leave_from_ms: NotRequired[int]
    contract: NotRequired[bool]  # it has no key; Client.contract says more
    threshold: NotRequired[int]
    members: NotRequired[list[Member]]
    proposal_ttl_ms: NotRequired[int]
    proposal_ttl_max: NotRequired[int]


class Approval(TypedDict):
    account: str
    commit_index: int


class Proposal(TypedDict):
    """An executed one has `commit_index` and `position` in place of `weight` and `threshold`."""

    id: str
    group: str
    proposer: str
    mode: Literal["atomic", "independent"]
    operations: list[Operation]
    approvals: list[Approval]
    valid_until_commit: int
    state: Literal["open", "executed", "failed", "expired"]
    last_result: NotRequired[str | None]
    expires_ms: NotRequired[int]
    weight: NotRequired[int]
    threshold: NotRequired[int]
    commit_index: NotRequired[int]
    position: NotRequired[int]
    transaction: NotRequired[str]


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
    operations: list[Operation]  # what took effect, with the actions of contracts; see actor_of
    digest: str
    transactions: int
    movements: list[dict[str, Any]]  # money that no operation states, such as a fee
    unconfirmed: bool  # only one peer has supplied the movements, so they may be false or incomplete
    epoch: int
