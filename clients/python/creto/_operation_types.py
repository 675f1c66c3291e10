# SPDX-License-Identifier: Apache-2.0
# Written by `make golden`, from tools/write_operation_types.py. Do not edit.
from collections.abc import Mapping, Sequence
from typing import Literal, NotRequired, TypedDict

from ._bytes import Text


class RegisterOperation(TypedDict):
    op: Literal["register"]


class TransferOperation(TypedDict):
    op: Literal["transfer"]
    to: str
    amount: int


class PutOperation(TypedDict):
    op: Literal["put"]
    key: Text | bytes
    value: Text | bytes


class DeleteOperation(TypedDict):
    op: Literal["delete"]
    key: Text | bytes


class EvidenceOperation(TypedDict):
    op: Literal["evidence"]
    hex: str


class ValidatorAddOperation(TypedDict):
    op: Literal["validator-add"]
    stake: int
    name: str
    address: NotRequired[str]
    consensus_key: str
    transport_key: str
    consensus_algorithm: NotRequired[str]
    transport_algorithm: NotRequired[str]


class ValidatorStakeOperation(TypedDict):
    op: Literal["validator-stake"]
    stake: int
    validator: str


class ValidatorStandbyOperation(TypedDict):
    op: Literal["validator-standby"]
    stake: int
    validator: str


class CheckOperation(TypedDict):
    op: Literal["check"]
    key: Text | bytes
    absent: NotRequired[Literal[True]]
    version: NotRequired[int]
    value: NotRequired[Text | bytes]


class GroupOperation(TypedDict):
    op: Literal["group"]
    salt: NotRequired[str]
    threshold: int
    members: Sequence[Mapping[str, object]]


class ProposeOperation(TypedDict):
    op: Literal["propose"]
    transaction: str


class ApproveOperation(TypedDict):
    op: Literal["approve"]
    proposal: str
    withdraw: NotRequired[bool]


class KeyOperation(TypedDict):
    op: Literal["key"]
    account: str
    key: NotRequired[Mapping[str, str]]
    proof: NotRequired[str]
    recovery: NotRequired[str]
    lock: NotRequired[bool]
    cancel: NotRequired[bool]


class ProfileOperation(TypedDict):
    op: Literal["profile"]
    validator: str
    profile: NotRequired[Mapping[str, object] | str]
    proof: NotRequired[str]
    owner: NotRequired[str]


class SettingsOperation(TypedDict):
    op: Literal["settings"]
    settings: Mapping[str, int]


class DeciderOperation(TypedDict):
    op: Literal["decider"]
    account: str
    registrar: NotRequired[str]


class QuotaOperation(TypedDict):
    op: Literal["quota"]
    account: str
    transactions: NotRequired[int]
    bytes: NotRequired[int]
    accounts: NotRequired[int]


class EnrolOperation(TypedDict):
    op: Literal["enrol"]
    key: Mapping[str, str]
    proof: NotRequired[str]


class PrefixOperation(TypedDict):
    op: Literal["prefix"]
    prefix: Text | bytes
    account: str


class GiveOperation(TypedDict):
    op: Literal["give"]
    key: Text | bytes
    account: str


class LeaveOperation(TypedDict):
    op: Literal["leave"]
    account: str


class ReleaseOperation(TypedDict):
    op: Literal["release"]
    prefix: Text | bytes


class JoinOperation(TypedDict):
    op: Literal["join"]
    profile: Mapping[str, object] | str
    proof: str
    amount: int


class BondOperation(TypedDict):
    op: Literal["bond"]
    validator: str
    amount: int


class UnbondOperation(TypedDict):
    op: Literal["unbond"]
    validator: str
    amount: NotRequired[int]
    all: NotRequired[bool]


class WithdrawOperation(TypedDict):
    op: Literal["withdraw"]
    validator: str


class UnjailOperation(TypedDict):
    op: Literal["unjail"]
    validator: str


class ClaimOperation(TypedDict):
    op: Literal["claim"]
    validator: str


class CommissionOperation(TypedDict):
    op: Literal["commission"]
    validator: str
    account: str
    share_bps: int


class PardonOperation(TypedDict):
    op: Literal["pardon"]
    validator: str


class ReadyOperation(TypedDict):
    op: Literal["ready"]
    validator: str


class CodeOperation(TypedDict):
    op: Literal["code"]
    module: NotRequired[str | bytes]


class DeployOperation(TypedDict):
    op: Literal["deploy"]
    code: str
    owner: str
    notice_ms: int
    amount: NotRequired[int]
    fuel: int
    input: NotRequired[Text | bytes]


class CallOperation(TypedDict):
    op: Literal["call"]
    contract: str
    code: NotRequired[str]
    function: str
    amount: NotRequired[int]
    fuel: int
    input: NotRequired[Text | bytes]


class UpgradeOperation(TypedDict):
    op: Literal["upgrade"]
    contract: str
    code: NotRequired[str]
    owner: NotRequired[str]
    notice_ms: NotRequired[int]
    freeze: NotRequired[bool]
    fuel: int
    input: NotRequired[Text | bytes]


# An operation with exactly the fields of docs/reference/json-operations.md.
TypedOperation = (
    RegisterOperation
    | TransferOperation
    | PutOperation
    | DeleteOperation
    | EvidenceOperation
    | ValidatorAddOperation
    | ValidatorStakeOperation
    | ValidatorStandbyOperation
    | CheckOperation
    | GroupOperation
    | ProposeOperation
    | ApproveOperation
    | KeyOperation
    | ProfileOperation
    | SettingsOperation
    | DeciderOperation
    | QuotaOperation
    | EnrolOperation
    | PrefixOperation
    | GiveOperation
    | LeaveOperation
    | ReleaseOperation
    | JoinOperation
    | BondOperation
    | UnbondOperation
    | WithdrawOperation
    | UnjailOperation
    | ClaimOperation
    | CommissionOperation
    | PardonOperation
    | ReadyOperation
    | CodeOperation
    | DeployOperation
    | CallOperation
    | UpgradeOperation
)

# Why a write was rejected: a label of docs/reference/results.md, or "key-taken".
Reason = Literal[
    "malformed",
    "wrong-chain",
    "expired",
    "ttl-too-long",
    "duplicate",
    "unknown-account",
    "bad-signature",
    "overdraft",
    "unknown-receiver",
    "overflow",
    "not-owner",
    "no-such-key",
    "already-registered",
    "key-mismatch",
    "bad-evidence",
    "known-offence",
    "wrong-epoch",
    "unknown-validator",
    "not-operator",
    "known-validator",
    "stake-too-large",
    "validators-limit",
    "change-too-large",
    "check-failed",
    "needs-protocol",
    "bad-setting",
    "bad-group",
    "not-member",
    "too-many",
    "bad-proposal",
    "no-such-proposal",
    "known-key",
    "bad-proof",
    "account-locked",
    "not-admitted",
    "over-quota",
    "reserved",
    "bad-prefix",
    "no-such-organisation",
    "above-quota",
    "no-guardian",
    "guardian-decides",
    "no-such-prefix",
    "voided",
    "no-economy",
    "economy-on",
    "fee-unpaid",
    "below-minimum",
    "zero-amount",
    "tombstoned",
    "not-bonded",
    "too-early",
    "not-jailed",
    "nothing-to-claim",
    "not-invited",
    "expelled",
    "bad-module",
    "no-such-code",
    "no-such-contract",
    "no-such-function",
    "other-code",
    "contract-failed",
    "trapped",
    "out-of-fuel",
    "over-fuel",
    "is-contract",
    "frozen",
    "not-payable",
    "key-taken",
]
