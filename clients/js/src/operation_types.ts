// SPDX-License-Identifier: Apache-2.0
// Written by `make golden`, from tools/write_operation_types.py. Do not edit.
import type { Text } from "./bytes.js";
import type { Algorithm } from "./operations.js";

/** An operation with exactly the fields of docs/reference/json-operations.md. */
// biome-ignore format: generated
export type TypedOperation =
  | { op: "register" }
  | { op: "transfer"; to: string; amount: bigint | number }
  | { op: "put"; key: Text | Uint8Array; value: Text | Uint8Array }
  | { op: "delete"; key: Text | Uint8Array }
  | { op: "evidence"; hex: string }
  | { op: "validator-add"; stake: bigint | number; name: string; address?: string; consensus_key: string; transport_key: string; consensus_algorithm?: string; transport_algorithm?: string }
  | { op: "validator-stake"; stake: bigint | number; validator: string }
  | { op: "validator-standby"; stake: bigint | number; validator: string }
  | { op: "check"; key: Text | Uint8Array; absent?: true; version?: number; value?: Text | Uint8Array }
  | { op: "group"; salt?: string; threshold: bigint | number; members: { account: string; weight?: number }[] }
  | { op: "propose"; transaction: string }
  | { op: "approve"; proposal: string; withdraw?: boolean }
  | { op: "key"; account: string; key?: { algorithm: Algorithm; hex: string }; proof?: string; recovery?: string; lock?: boolean; cancel?: boolean }
  | { op: "profile"; validator: string; profile?: Record<string, unknown> | string; proof?: string; owner?: string }
  | { op: "settings"; settings: Record<string, bigint | number> }
  | { op: "decider"; account: string; registrar?: string }
  | { op: "quota"; account: string; transactions?: bigint | number; bytes?: bigint | number; accounts?: bigint | number }
  | { op: "enrol"; key: { algorithm: Algorithm; hex: string }; proof?: string }
  | { op: "prefix"; prefix: Text | Uint8Array; account: string }
  | { op: "give"; key: Text | Uint8Array; account: string }
  | { op: "leave"; account: string }
  | { op: "release"; prefix: Text | Uint8Array }
  | { op: "join"; profile: Record<string, unknown> | string; proof: string; amount: bigint | number }
  | { op: "bond"; validator: string; amount: bigint | number }
  | { op: "unbond"; validator: string; amount?: bigint | number; all?: boolean }
  | { op: "withdraw"; validator: string }
  | { op: "unjail"; validator: string }
  | { op: "claim"; validator: string }
  | { op: "commission"; validator: string; account: string; share_bps: bigint | number }
  | { op: "pardon"; validator: string }
  | { op: "ready"; validator: string }
  | { op: "code"; module?: string | Uint8Array }
  | { op: "deploy"; code: string; owner: string; notice_ms: bigint | number; amount?: bigint | number; fuel: bigint | number; input?: Text | Uint8Array }
  | { op: "call"; contract: string; code?: string; function: string; amount?: bigint | number; fuel: bigint | number; input?: Text | Uint8Array }
  | { op: "upgrade"; contract: string; code?: string; owner?: string; notice_ms?: bigint | number; freeze?: boolean; fuel: bigint | number; input?: Text | Uint8Array }

/** Why a write was rejected: a label of docs/reference/results.md, or "key-taken". */
export type Reason =
  | "malformed"
  | "wrong-chain"
  | "expired"
  | "ttl-too-long"
  | "duplicate"
  | "unknown-account"
  | "bad-signature"
  | "overdraft"
  | "unknown-receiver"
  | "overflow"
  | "not-owner"
  | "no-such-key"
  | "already-registered"
  | "key-mismatch"
  | "bad-evidence"
  | "known-offence"
  | "wrong-epoch"
  | "unknown-validator"
  | "not-operator"
  | "known-validator"
  | "stake-too-large"
  | "validators-limit"
  | "change-too-large"
  | "check-failed"
  | "needs-protocol"
  | "bad-setting"
  | "bad-group"
  | "not-member"
  | "too-many"
  | "bad-proposal"
  | "no-such-proposal"
  | "known-key"
  | "bad-proof"
  | "account-locked"
  | "not-admitted"
  | "over-quota"
  | "reserved"
  | "bad-prefix"
  | "no-such-organisation"
  | "above-quota"
  | "no-guardian"
  | "guardian-decides"
  | "no-such-prefix"
  | "voided"
  | "no-economy"
  | "economy-on"
  | "fee-unpaid"
  | "below-minimum"
  | "zero-amount"
  | "tombstoned"
  | "not-bonded"
  | "too-early"
  | "not-jailed"
  | "nothing-to-claim"
  | "not-invited"
  | "expelled"
  | "bad-module"
  | "no-such-code"
  | "no-such-contract"
  | "no-such-function"
  | "other-code"
  | "contract-failed"
  | "trapped"
  | "out-of-fuel"
  | "over-fuel"
  | "is-contract"
  | "frozen"
  | "not-payable"
  | "key-taken";
