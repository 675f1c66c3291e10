# SPDX-License-Identifier: Apache-2.0
"""The forms of results. They are plain dictionaries, and newer nodes may add members."""
from typing import Any, Literal, NotRequired, TypedDict

from ._bytes import Text
from ._operations import Operation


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


class Record(TypedDict):
    key: Text
    value: Text
    owner: str
    version: int
    timestamp_ms: NotRequired[int]
    at: NotRequired[int]


class Version(TypedDict):
    """What one commit has left of a record."""

    version: int
    value: NotRequired[Text]
    owner: NotRequired[str]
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
    operations: list[Operation]
    digest: str
    transactions: int
    movements: list[dict[str, Any]]  # money that no operation states, such as a fee
    epoch: int
